import { test } from "node:test";
import { StoryCluster } from "../story/cluster.ts";
import { ALL_BROKERS } from "../story/topics.ts";

test("logs are compacted although a backup reports to the cluster more often than the cleaner checks", () => {
  const cluster = new StoryCluster({ nodes: 1 }).boot();
  cluster.createTopic("t", [1], { "cleanup.policy": "compact", "internal.segment.bytes": "10000" });
  cluster.fill(15, { key: "key" });
  for (let report = 0; report < 6; report++) {
    cluster.run(10_000);
    cluster.setConfigs({ "holdfast.backup.time.ms": cluster.wallMs }, ALL_BROKERS);
  }
  cluster.until(() => cluster.read().values[0] === undefined, 0, "the first record is compacted away");
});
