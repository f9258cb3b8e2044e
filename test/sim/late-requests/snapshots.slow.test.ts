import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../../src/core/protocol/apis.ts";
import { StoryCluster } from "../story/cluster.ts";
import { keep } from "./late-requests.ts";

test("a broker returns to the quorum's leader after a reset during its download of a metadata snapshot", () => {
  const properties = {
    "metadata.log.max.record.bytes.between.snapshots": "2000",
    "metadata.max.retention.bytes": "0",
  };
  const cluster = new StoryCluster({ nodes: 4, voters: [1, 2, 3], properties }).boot();
  // The search for the leader begins with node 1.
  cluster.shutdown(1);
  cluster.run(1000);
  cluster.start(1);
  cluster.untilReady();
  cluster.shutdown(4);
  for (let count = 0; count < 5; count++) cluster.createTopic(`t${count}`, { partitions: 20 });
  cluster.run(65_000);
  keep(cluster, Apis.FetchSnapshot, () => cluster.start(4)).disconnectSender();
  cluster.untilReady(15_000);
  assert.ok(cluster.node(4).image?.topics.byName.has("t4"));
});
