import assert from "node:assert/strict";
import { test } from "node:test";
import type { StoryCluster } from "../story/cluster.ts";
import {
  ALL_OFFSETS,
  fillDisk,
  filled,
  HOUR_MS,
  leadWithNode3,
  logStarts,
  readOffsets,
  retentionCluster,
} from "./aged-topic.ts";

const EXPIRES_SOON_MS = HOUR_MS - 30_000;

/** Stops node 3 with a full disk, and raises the retention before the records expire. */
function withOutdatedNode(properties: Record<string, string> = {}, brokerIds?: number[]): StoryCluster {
  const cluster = filled(retentionCluster(properties), { "retention.ms": String(HOUR_MS) }, EXPIRES_SOON_MS, brokerIds);
  cluster.shutdown(3);
  fillDisk(cluster, 3);
  cluster.run(3000);
  cluster.setConfigs({ "retention.ms": -1 });
  cluster.run(30_000);
  return cluster;
}

for (const reserve of ["-1", "0"]) {
  test(`a node that makes room by an outdated retention leads only with the records (reserve ${reserve})`, () => {
    const cluster = withOutdatedNode({ "holdfast.disk.reserve.bytes": reserve });
    cluster.start(3);
    cluster.untilReady();
    cluster.run(20_000);
    assert.match(cluster.transcript(2000), /topic=t partition=0 from=0 to=9 reason=made-room/);
    assert.equal(cluster.stopReason(3), null);
    assert.deepEqual(cluster.partition().isr.toSorted(), [1, 2]);

    cluster.disk(3).behaviour.capacityBytes *= 10;
    leadWithNode3(cluster);
    assert.deepEqual(readOffsets(cluster), ALL_OFFSETS);
    assert.deepEqual(logStarts(cluster), [0, 0, 0]);
  });
}

test("a node keeps the only copy of records that its outdated retention would delete", () => {
  const cluster = withOutdatedNode({ "min.insync.replicas": "1" }, [3]);
  try {
    cluster.start(3);
  } catch (error) {
    assert.match(String(error), /is full/);
  }
  cluster.run(1000);
  cluster.kill(3);
  cluster.disk(3).behaviour.capacityBytes *= 10;
  cluster.start(3);
  leadWithNode3(cluster);
  assert.deepEqual(readOffsets(cluster), ALL_OFFSETS);
});

test("one replica keeps the records if all have full disks and have missed a longer retention", () => {
  const replicas = [3, 2, 4];
  const cluster = retentionCluster({}, { nodes: 5, controllers: 1 });
  filled(cluster, { "retention.ms": String(HOUR_MS) }, EXPIRES_SOON_MS, replicas);
  for (const id of replicas) cluster.kill(id);
  for (const id of replicas) fillDisk(cluster, id);
  cluster.run(3000);
  cluster.setConfigs({ "retention.ms": -1 });
  cluster.run(30_000);
  for (const id of replicas) cluster.start(id);
  cluster.run(1000);
  cluster.kill(3);
  for (const id of replicas) cluster.disk(id).behaviour.capacityBytes *= 10;
  cluster.start(3);
  leadWithNode3(cluster);
  assert.deepEqual(readOffsets(cluster), ALL_OFFSETS);
});

for (const ids of [[3], [1, 2, 3]]) {
  test(`expired records make room for good after a start on full disks (nodes ${ids})`, () => {
    const cluster = filled(retentionCluster(), { "retention.ms": String(HOUR_MS) }, EXPIRES_SOON_MS);
    for (const id of ids) cluster.kill(id);
    for (const id of ids) fillDisk(cluster, id);
    cluster.run(30_000);
    for (const id of ids) cluster.start(id);
    leadWithNode3(cluster);
    assert.deepEqual(logStarts(cluster), [12, 12, 12]);
  });
}
