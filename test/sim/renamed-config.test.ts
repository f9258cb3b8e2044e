import assert from "node:assert/strict";
import { test } from "node:test";
import { ConfigResource } from "../../src/core/metadata/image.ts";
import { StoryCluster } from "./story/cluster.ts";
import { ALL_BROKERS } from "./story/topics.ts";

const REMOVED = "holdfast.unread.answers.max.bytes";

test("a cluster that has stored a config under a removed name opens, and keeps the value", () => {
  const cluster = new StoryCluster().open();
  cluster.setConfigs({ [REMOVED]: "3000000" }, ALL_BROKERS);
  cluster.write("before");
  cluster.cutPower();
  cluster.boot(20_000).until(() => cluster.leaderOf() > 0, 20_000, "the partition has a leader");
  cluster.untilInSync();
  cluster.write("after");
  assert.deepEqual(cluster.read().values, ["before", "after"]);
  for (const id of cluster.ids)
    assert.equal(cluster.node(id).image?.configs.of(ConfigResource.broker, ALL_BROKERS).get(REMOVED), "3000000");
});
