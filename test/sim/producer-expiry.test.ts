import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../src/core/protocol/apis.ts";
import { StoryCluster } from "./story/cluster.ts";

test("an idle producer is forgotten at the first check after producer.id.expiration.ms", () => {
  const properties = { "producer.id.expiration.ms": "4000", "producer.id.expiration.check.interval.ms": "1000" };
  const cluster = new StoryCluster({ nodes: 1, properties }).open();
  cluster.write("x", { producerId: 7, producerEpoch: 0, baseSequence: 0 });
  const producersAfter = (ms: number) => {
    cluster.run(ms);
    const { topics } = cluster.request(1, Apis.DescribeProducers, 0, {
      topics: [{ name: "t", partitionIndexes: [0] }],
    });
    return topics[0].partitions[0].activeProducers.map(({ producerId }) => producerId);
  };
  assert.deepEqual([producersAfter(2000), producersAfter(3500)], [[7], []]);
});
