import assert from "node:assert/strict";
import { test } from "node:test";
import type { StoryCluster } from "./story/cluster.ts";
import { ROUND_MS } from "./story/options.ts";
import { storedSegments, TIERED, tieredCluster, untilOffloaded } from "./story/tiers.ts";

const BOTH_TIERS = { ...TIERED, "local.retention.bytes": "-2" };

function withLostSegment(): StoryCluster {
  const cluster = tieredCluster();
  cluster.createTopic("t", [1], BOTH_TIERS);
  cluster.fill(45);
  cluster.run(4 * ROUND_MS);
  cluster.store.segments.delete(storedSegments(cluster)[2].info.id);
  return cluster;
}

test("a running leader uploads a lost segment again", () => {
  const cluster = withLostSegment();
  cluster.run(60 * ROUND_MS);
  assert.deepEqual(
    storedSegments(cluster).map(({ info }) => info.startOffset),
    [0, 10, 20, 30],
  );
});

test("a lost segment that is due to leave the disk is uploaded again at once", () => {
  const cluster = withLostSegment();
  cluster.setConfigs({ "local.retention.bytes": "1" });
  cluster.run(5 * ROUND_MS);
  assert.ok(cluster.log().localLogStartOffset >= 30);
  cluster.assertReadable();
});

test("a broker writes nothing into the empty directory of a store that is not mounted", () => {
  const cluster = tieredCluster();
  cluster.createTopic("t", [1], TIERED);
  cluster.fill(25);
  untilOffloaded(cluster, 20);
  cluster.shutdown(1);
  cluster.store.segments.clear();
  cluster.store.objects.clear();
  cluster.restart(1);
  cluster.run(10 * ROUND_MS);
  assert.deepEqual([...cluster.store.objects.keys()], []);
});
