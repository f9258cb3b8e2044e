import assert from "node:assert/strict";
import { test } from "node:test";
import type { StoryCluster } from "../story/cluster.ts";
import { TIERED, tieredCluster, untilOffloaded } from "../story/tiers.ts";

const END = 30;

/** How a leader loses all local records while a follower is away. */
const REMOVALS: Record<string, (cluster: StoryCluster) => void> = {
  deleted: (cluster) => cluster.deleteRecords(END),
  offloaded: (cluster) => {
    cluster.setConfigs({ "local.retention.ms": "1" });
    untilOffloaded(cluster, END);
  },
};

function moveLeadershipToNode2(cluster: StoryCluster): void {
  cluster.reassign([2, 1, 3]);
  cluster.electPreferred();
  cluster.untilLeader(2, 1000);
}

for (const [removal, remove] of Object.entries(REMOVALS))
  for (const isLeaderReplaced of [false, true])
    for (const own of [0, 5])
      test(`a follower with ${own} records that skips ${removal} ones joins the ISR of ${isLeaderReplaced ? "another" : "its"} leader only when that is durable`, () => {
        const properties = { "metadata.log.dir": "/metadata" };
        const cluster = tieredCluster({ nodes: 3, properties });
        cluster.createTopic("t", [1, 2, 3], removal === "offloaded" ? TIERED : {});
        cluster.fill(own);
        cluster.shutdown(3);
        cluster.fill(END - own);
        remove(cluster);
        const untilUs = (cluster.nowMs + 20_000) * 1000;
        cluster.disk(3).behaviour.gray = {
          operations: ["write", "sync"],
          directory: "/data",
          extraUs: 200_000,
          untilUs,
        };
        cluster.start(3);
        const log = () => cluster.node(3).logs?.log("t", 0);
        cluster.until(() => log()?.appendEndOffset === END, 20_000, "node 3 has skipped the records");
        if (isLeaderReplaced) moveLeadershipToNode2(cluster);
        cluster.until(() => cluster.partition().isr.includes(3), 20_000, "node 3 is in sync");

        cluster.cutPower();
        cluster.run(20_000);
        // Alone, the replica cannot learn anything from another one.
        cluster.start(3);
        cluster.until(() => log() !== undefined, 5000, "the log is loaded");
        const start = removal === "offloaded" ? 0 : END;
        assert.deepEqual([log()?.logStartOffset, log()?.appendEndOffset, log()?.damage], [start, END, null]);
        // Remote segments are found by their epochs.
        if (removal === "offloaded") assert.equal(log()?.epochs.epochForOffset(0), 0);
      });
