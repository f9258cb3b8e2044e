import assert from "node:assert/strict";
import { test } from "node:test";
import { batchBytes } from "../../../src/core/protocol/records/batch.ts";
import { offsetName } from "../../../src/core/storage/files/file-names.ts";
import type { StoryCluster } from "../story/cluster.ts";
import { TIERED, tieredCluster, untilOffloaded } from "../story/tiers.ts";
import { ALL_OFFSETS, filled, HOUR_MS, leadWithNode3, logStarts, readOffsets, retentionCluster } from "./aged-topic.ts";

// Without an inventory, a segment that is lost or cut looks like the work of compaction or retention.

const LOG = "/data/t-0";
/** A compacted topic whose records are too young to be compacted. */
const COMPACTED = { "cleanup.policy": "compact", "min.compaction.lag.ms": String(HOUR_MS) };

function removeSegment(cluster: StoryCluster, baseOffset: number): void {
  for (const name of cluster.files(3, LOG))
    if (name.startsWith(offsetName(baseOffset))) cluster.disk(3).remove(`${LOG}/${name}`);
}

const INVENTORIES: Record<string, (cluster: StoryCluster, id: number) => void> = {
  "a lost": (cluster, id) => cluster.disk(id).remove("/data/holdfast.inventory"),
  "an outdated": (cluster, id) =>
    cluster.disk(id).requireFile("/data/.kafka_cleanshutdown").overwrite(Buffer.from('{"version":0,"brokerEpoch":1}')),
};

const LOSSES: Record<string, (cluster: StoryCluster) => void> = {
  "first segment is lost": (cluster) => removeSegment(cluster, 0),
  "second segment is lost": (cluster) => removeSegment(cluster, 3),
  "second segment is cut after a batch": (cluster) => {
    const file = cluster.disk(3).requireFile(`${LOG}/${offsetName(3)}.log`);
    file.overwrite(file.contents().slice(0, batchBytes(file.contents(), 0)));
  },
};

/** Returns a cluster whose compaction has removed the last record of a segment. */
function withGapFromCompaction(brokerIds: number[]): StoryCluster {
  const cluster = filled(retentionCluster(), {}, 0, brokerIds);
  for (const key of [2, 3, 4, 5, 6, 7, 4, 8, 9, 10])
    cluster.write(new Uint8Array(300_000), { key: Uint8Array.of(key) });
  cluster.setConfigs({ "cleanup.policy": "compact" });
  cluster.run(10_000);
  return cluster;
}

for (const [state, spoil] of Object.entries(INVENTORIES)) {
  for (const [loss, damage] of Object.entries(LOSSES)) {
    test(`a compacted log whose ${loss} gets its records back, despite ${state} inventory`, () => {
      const cluster = filled(retentionCluster(), COMPACTED, 0);
      cluster.shutdown(3);
      spoil(cluster, 3);
      damage(cluster);
      cluster.start(3);
      leadWithNode3(cluster);
      assert.deepEqual(readOffsets(cluster), ALL_OFFSETS);
      assert.deepEqual(logStarts(cluster), [0, 0, 0]);
    });
  }

  test(`the only replica of a tiered topic still serves its remote records with ${state} inventory`, () => {
    const cluster = tieredCluster();
    cluster.createTopic("t", [1], TIERED);
    cluster.fill(35);
    untilOffloaded(cluster, 20);
    cluster.shutdown(1);
    spoil(cluster, 1);
    cluster.start(1);
    cluster.untilReady();
    cluster.run(10_000);
    cluster.assertReadable();
  });

  for (const brokerIds of [[3], [3, 1, 2]]) {
    test(`a gap from compaction stays readable if each of ${brokerIds.length} replicas has ${state} inventory`, () => {
      const cluster = withGapFromCompaction(brokerIds);
      const offsets = readOffsets(cluster, 22);
      assert.deepEqual(offsets, [11, 12, 13, 15, 16, 17, 18, 19, 20, 21]);
      for (const id of [1, 2, 3]) cluster.shutdown(id);
      for (const id of brokerIds) spoil(cluster, id);
      // This run has no quorum, so the next one must remember that the gap may be harmless.
      cluster.start(3);
      cluster.run(6000);
      cluster.kill(3);
      cluster.startAll();
      leadWithNode3(cluster);
      assert.deepEqual(readOffsets(cluster, 22), offsets);
    });
  }
}
