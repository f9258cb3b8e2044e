import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../src/core/protocol/apis.ts";
import { errorName } from "../../src/core/protocol/errors.ts";
import { StoryCluster } from "./story/cluster.ts";

function createTopic(cluster: StoryCluster, name: string): string {
  return errorName(cluster.tryCreateTopic(name, { partitions: 1, replicationFactor: 1 }).errorCode);
}

test("placement follows a cordon without waiting for the broker's next regular heartbeat", () => {
  const properties = { "broker.heartbeat.interval.ms": "20000", "broker.session.timeout.ms": "60000" };
  const cluster = new StoryCluster({ nodes: 1, properties }).boot();
  const outcomes = ["*", ""].map((value, index) => {
    cluster.setConfigs({ "cordoned.log.dirs": value }, 1);
    cluster.run(100);
    return createTopic(cluster, `topic-${index}`);
  });
  assert.deepEqual(outcomes, ["INVALID_REPLICATION_FACTOR", "NONE"]);
});

test("a directory is reported as cordoned only if the metadata version has cordons", () => {
  const outcomes = [29, 30].map((metadataVersion) => {
    const cluster = new StoryCluster({ nodes: 1, properties: { "cordoned.log.dirs": "*" } });
    cluster.format(1, new Map([["metadata.version", metadataVersion]]));
    cluster.boot();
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
