import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../src/core/protocol/apis.js";
import { errorName } from "../../src/core/protocol/errors.js";
import { SimulatedCluster } from "./simulated-cluster.js";

function createTopic(cluster: SimulatedCluster, name: string): string {
  const topics = [{ name, numPartitions: 1, replicationFactor: 1 }];
  return errorName(cluster.request(1, Apis.CreateTopics, 7, { topics, timeoutMs: 5000 }).topics[0].errorCode);
}

test("placement follows a cordon without waiting for the broker's next regular heartbeat", () => {
  const properties = { "broker.heartbeat.interval.ms": "20000", "broker.session.timeout.ms": "60000" };
  const cluster = new SimulatedCluster({ nodes: 1, properties });
  cluster.startAll();
  cluster.untilReady();
  const outcomes = ["*", ""].map((value, index) => {
    const resources = [{ resourceType: 4, resourceName: "1", configs: [{ name: "cordoned.log.dirs", value }] }];
    assert.equal(cluster.request(1, Apis.IncrementalAlterConfigs, 1, { resources }).responses[0].errorCode, 0);
    cluster.run(100);
    return createTopic(cluster, `topic-${index}`);
  });
  assert.deepEqual(outcomes, ["INVALID_REPLICATION_FACTOR", "NONE"]);
});

test("a directory is reported as cordoned only if the metadata version has cordons", () => {
  const outcomes = [29, 30].map((metadataVersion) => {
    const cluster = new SimulatedCluster({ nodes: 1, properties: { "cordoned.log.dirs": "*" } });
    cluster.format(1, new Map([["metadata.version", metadataVersion]]));
    cluster.startAll();
    cluster.untilReady();
    return [
      cluster.request(1, Apis.DescribeLogDirs, 5, { topics: null }).results[0].isCordoned,
      createTopic(cluster, "t"),
    ];
  });
  assert.deepEqual(outcomes, [
    [false, "NONE"],
    [true, "INVALID_REPLICATION_FACTOR"],
  ]);
});
