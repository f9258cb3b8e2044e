import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../src/core/protocol/apis.ts";
import { StoryCluster } from "./story/cluster.ts";
import { ALL_BROKERS } from "./story/topics.ts";

/** Returns a cluster whose topic `orders` has one very old record, and is led by broker 1. */
function start(properties: Record<string, string> = {}): StoryCluster {
  const cluster = new StoryCluster({ properties }).boot();
  cluster.createTopic("orders", [1, 2, 3], { "retention.ms": "-1" });
  cluster.write(null, { topic: "orders", broker: 1, timestamp: 1 });
  return cluster;
}

const logsOf = (cluster: StoryCluster) => cluster.ids.map((id) => cluster.node(id).logs?.log("orders", 0));

const LIMITS: readonly Record<string, string>[] = [
  { "max.connections.per.ip": "0", "max.connections.per.ip.overrides": "192.0.2.1:5" },
  { "max.connections": "1" },
];
for (const limits of LIMITS) {
  test(`the lowest ${Object.keys(limits)[0]} and connection quota lock out clients, but no node`, () => {
    const cluster = start();
    cluster.setConfigs(limits, ALL_BROKERS);
    assert.equal(typeof cluster.tryRequest(2, Apis.ApiVersions, 0, {}, 1000), "string");
    const entries = [
      { entity: [{ entityType: "ip", entityName: null }], ops: [{ key: "connection_creation_rate", value: 1 }] },
    ];
    assert.equal(cluster.request(1, Apis.AlterClientQuotas, 1, { entries }).entries[0].errorCode, 0);
    for (const id of [2, 3]) {
      cluster.kill(id);
      cluster.start(id);
      cluster.untilReady(30_000);
      cluster.run(2000);
    }
    cluster.write(null, { topic: "orders", broker: 1, timestamp: 1 });
    cluster.until(
      () => logsOf(cluster).every((log) => log?.highWatermark === 2),
      10_000,
      "all replicas have the record",
    );
  });
}

test("a forced retention deletes nothing", () => {
  const cluster = start({ "holdfast.force.configs": "topic/orders:retention.ms=1" });
  cluster.skipTime(3_600_000);
  for (const log of logsOf(cluster)) assert.deepEqual([log?.config.retentionMs, log?.logStartOffset], [1, 0]);
});
