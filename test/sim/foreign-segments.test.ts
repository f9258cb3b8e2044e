import assert from "node:assert/strict";
import { test } from "node:test";
import { StoryCluster } from "./story/cluster.ts";

/** Each segment has two batches. */
const CONFIGS = { "internal.segment.bytes": "500" };

/** Returns a cluster whose topics `t` and `other` have these numbers of batches, all of the same size and epoch. */
function clusterWith(own: number, other: number, properties: Record<string, string> = {}): StoryCluster {
  const cluster = new StoryCluster({ properties }).open([1, 2, 3], CONFIGS);
  cluster.createTopic("other", [1, 2, 3], CONFIGS);
  cluster.run(100);
  for (let i = 0; i < own; i++) assert.equal(cluster.offer(150), "NONE");
  for (let i = 0; i < other; i++) cluster.write(new Uint8Array(150).fill(7), { topic: "other" });
  return cluster;
}

/** Replaces the segment of `t` at `baseOffset` with that of `other`, on the stopped node 3. */
function copySegment(cluster: StoryCluster, baseOffset: number): void {
  const name = `${String(baseOffset).padStart(20, "0")}.log`;
  cluster.prepare(3, ({ disk }) =>
    disk.writeFileAtomicallySync(`/data/t-0/${name}`, disk.readFile(`/data/other-0/${name}`)),
  );
}

/** Stops node 3, and removes its inventory. The segment of `t` at `baseOffset` becomes that of `other`. */
function damage(cluster: StoryCluster, baseOffset: number | null): void {
  cluster.shutdown(3);
  if (baseOffset !== null) copySegment(cluster, baseOffset);
  cluster.disk(3).removeTree("/data/holdfast.inventory");
}

function assertSameRecords(cluster: StoryCluster): void {
  cluster.untilReady();
  cluster.run(3000);
  cluster.untilInSync();
  const [leader, follower] = [1, 3].map((id) => {
    const files = [...cluster.disk(id).filesBelow("/data/t-0")].filter(([path]) => path.endsWith(".log"));
    return Buffer.concat(files.sort(([a], [b]) => a.localeCompare(b)).map(([, file]) => file.contents()));
  });
  assert.ok(leader.length > 0 && leader.equals(follower), "node 3 has the leader's records");
}

for (const [which, own, other, baseOffset] of [
  ["a longer file in place of the only segment", 1, 2, 0],
  ["a shorter file in place of the only segment", 2, 1, 0],
  ["a file of the same size in place of the first segment", 6, 6, 0],
  ["a file of the same size in place of a middle segment", 6, 6, 2],
  ["a shorter file in place of a middle segment", 6, 3, 2],
] as const) {
  test(`a follower without its inventory replaces another log's records: ${which}`, () => {
    const cluster = clusterWith(own, other);
    damage(cluster, baseOffset);
    cluster.start(3);
    assertSameRecords(cluster);
  });
}

test("a new inventory does not vouch for segments that no leader has confirmed", () => {
  const cluster = clusterWith(6, 6);
  damage(cluster, 2);
  const unblock = cluster.block(3, 1, "drop", 9092);
  cluster.start(3);
  cluster.run(3000);
  cluster.shutdown(3);
  assert.ok(cluster.files(3, "/data").includes("holdfast.inventory"));
  unblock();
  cluster.start(3);
  assertSameRecords(cluster);
});

test("a follower without its inventory learns the start of an idle log that has nothing to compare", () => {
  const cluster = clusterWith(2, 6);
  damage(cluster, null);
  cluster.run(1000);
  cluster.deleteRecords(2);
  cluster.start(3);
  const log = () => cluster.node(3).logs?.log("t", 0);
  cluster.until(() => log()?.logStartOffset === 2, 5000, "node 3 follows the leader's start");
});

test("a follower that has lost only its inventory fetches nothing again", () => {
  const cluster = clusterWith(6, 6);
  damage(cluster, null);
  cluster.start(3);
  assertSameRecords(cluster);
  assert.equal(cluster.node(3).logs?.context.repairStats.logsDamaged, 0);
});

/** Returns a cluster in which all nodes have listed the folder of `t`, which has no records. */
function clusterWithEmptyLog(ackAfter: string): StoryCluster {
  const cluster = clusterWith(0, 1, { "holdfast.ack.after": ackAfter });
  cluster.run(6000);
  for (const id of cluster.ids) assert.ok(cluster.files(id, "/data").includes("t-0"));
  return cluster;
}

const STOPS: Record<string, (cluster: StoryCluster, id: number) => void> = {
  "a kill": (cluster, id) => cluster.kill(id),
  "a power loss": (cluster, id) => cluster.kill(id, true),
  "the loss of a volume": (cluster, id) => cluster.kill(id, true, false),
  "a move to a copy of the disk": (cluster, id) => {
    cluster.kill(id);
    cluster.disk(id).replaceFiles(cluster.disk(id).copyFiles());
  },
};

function restartAll(cluster: StoryCluster): number[] {
  cluster.disconnect();
  cluster.boot(20_000);
  cluster.run(3000);
  cluster.untilInSync();
  return cluster.ids.map((id) => cluster.node(id).logs?.log("t", 0)?.logEndOffset ?? -1);
}

for (const [name, stop] of Object.entries(STOPS)) {
  for (const ackAfter of ["fsync", "write"])
    test(`another log's file in an empty log is not served after ${name}, with ${ackAfter}`, () => {
      const cluster = clusterWithEmptyLog(ackAfter);
      for (const id of cluster.ids) stop(cluster, id);
      copySegment(cluster, 0);
      assert.deepEqual(restartAll(cluster), [0, 0, 0]);
    });

  test(`a first record that no inventory lists yet is kept after ${name}`, () => {
    const cluster = clusterWithEmptyLog("fsync");
    assert.equal(cluster.offer(150), "NONE");
    for (const id of cluster.ids) stop(cluster, id);
    assert.deepEqual(restartAll(cluster), [1, 1, 1]);
    for (const id of cluster.ids) assert.deepEqual(cluster.node(id).logs?.setAsideData, []);
  });
}

test("a follower replaces another log's file that has taken the place of its first, unlisted record", () => {
  const cluster = clusterWithEmptyLog("fsync");
  assert.equal(cluster.offer(150), "NONE");
  cluster.kill(3, true);
  copySegment(cluster, 0);
  cluster.start(3);
  cluster.untilReady(20_000);
  assertSameRecords(cluster);
});
