import assert from "node:assert/strict";
import { test } from "node:test";
import { offsetName } from "../../../src/core/storage/files/file-names.ts";
import type { StoryCluster } from "../story/cluster.ts";
import { created, leadWithNode3, readOffsets, retentionCluster } from "./aged-topic.ts";

const FIRST_SEGMENT = `/data/t-0/${offsetName(0)}`;
const KEYS = [1, 1, 2, 1, 3, 4, 5, 6, 7, 8];
/** The offsets that compaction leaves. The first batch follows a gap. */
const COMPACTED = [2, 3, 4, 5, 6, 7, 8, 9];

function compacted(brokerIds?: number[]): StoryCluster {
  const cluster = created(retentionCluster(), { "cleanup.policy": "compact" }, brokerIds);
  for (const key of KEYS) cluster.write(new Uint8Array(300_000), { key: Uint8Array.of(key) });
  cluster.run(15_000);
  assert.deepEqual(readOffsets(cluster, KEYS.length), COMPACTED);
  return cluster;
}

function removeIndex(cluster: StoryCluster, id: number): void {
  cluster.disk(id).remove(`${FIRST_SEGMENT}.index`);
}

test("a batch that has moved within a gap is repaired, although its index is lost too", () => {
  const cluster = compacted();
  cluster.shutdown(3);
  const file = cluster.disk(3).requireFile(`${FIRST_SEGMENT}.log`);
  const bytes = file.contents();
  bytes[7] ^= 2;
  file.overwrite(bytes);
  removeIndex(cluster, 3);
  cluster.start(3);
  leadWithNode3(cluster);
  assert.deepEqual(readOffsets(cluster, KEYS.length), COMPACTED);
});

for (const brokerIds of [[3], [3, 1, 2]]) {
  test(`a compacted log is served if each of its ${brokerIds.length} replicas has lost an index`, () => {
    const cluster = compacted(brokerIds);
    for (const id of brokerIds) cluster.shutdown(id);
    for (const id of brokerIds) removeIndex(cluster, id);
    for (const id of brokerIds) cluster.start(id);
    leadWithNode3(cluster);
    assert.deepEqual(readOffsets(cluster, KEYS.length), COMPACTED);
  });
}

test("a leader that has lost an index serves its compacted log while the other replica is down", () => {
  const cluster = compacted([3, 1]);
  cluster.shutdown(1);
  removeIndex(cluster, 3);
  cluster.run(1000);
  cluster.shutdown(3);
  cluster.start(3);
  cluster.untilLeader(3, 20_000);
  cluster.run(5000);
  assert.deepEqual(readOffsets(cluster, KEYS.length), COMPACTED);
});
