import assert from "node:assert/strict";
import { test } from "node:test";
import { batchPlaces } from "../../src/sim/disk/damage.ts";
import { StoryCluster } from "./story/cluster.ts";

// No checksum covers a batch's leader epoch, or says which log a file belongs to. These stories falsify both in the
// seconds before an inventory lists them.

/** Each segment has two batches. */
const SMALL_SEGMENTS = { "internal.segment.bytes": "500" };
const EPOCH_LOW_BYTE = 15;

const STOPS: Record<string, (cluster: StoryCluster, id: number) => void> = {
  "a kill": (cluster, id) => cluster.kill(id),
  "a power loss": (cluster, id) => cluster.kill(id, true),
  "a move to a copy of the disk": (cluster, id) => {
    cluster.kill(id);
    cluster.disk(id).replaceFiles(cluster.disk(id).copyFiles());
  },
};

function segmentPath(topic: string, baseOffset: number): string {
  return `/data/${topic}-0/${String(baseOffset).padStart(20, "0")}.log`;
}

function write(cluster: StoryCluster, topic: string, count: number): string[] {
  return Array.from({ length: count }, () => {
    const value = `${topic} at ${cluster.nowMs}`.padEnd(150, "-");
    cluster.write(value, { topic });
    return value;
  });
}

function restartAll(cluster: StoryCluster): void {
  cluster.disconnect();
  cluster.boot(20_000);
  cluster.run(3000);
  cluster.untilInSync();
}

/** Returns a cluster in which the topic `other` has a longer log than `t` will get. */
function clusterWithOtherLog(): StoryCluster {
  const cluster = new StoryCluster().boot();
  cluster.createTopic("other", [1, 2, 3], SMALL_SEGMENTS);
  cluster.run(100);
  write(cluster, "other", 6);
  cluster.run(6000);
  return cluster;
}

function createTopic(cluster: StoryCluster): void {
  cluster.createTopic("t", [1, 2, 3], SMALL_SEGMENTS);
  cluster.run(100);
}

/** Each of these leaves `t` with a last segment that no inventory lists, and returns its base offset and the records. */
const NEW_SEGMENTS: Record<string, (cluster: StoryCluster) => [number, string[]]> = {
  "the empty segment of a new log": () => [0, []],
  "the first segment of a new log": (cluster) => [0, write(cluster, "t", 1)],
  "a segment after its first write": (cluster) => {
    const listed = write(cluster, "t", 2);
    cluster.run(6000);
    return [2, [...listed, ...write(cluster, "t", 1)]];
  },
  "an empty later segment": (cluster) => {
    const listed = write(cluster, "t", 2);
    for (const id of cluster.ids) cluster.runOn(id, () => cluster.node(id).logs?.log("t", 0)?.roll());
    cluster.run(6000);
    return [2, listed];
  },
};

for (const [stopName, stop] of Object.entries(STOPS)) {
  for (const [segmentName, prepare] of Object.entries(NEW_SEGMENTS)) {
    test(`another log's file in place of ${segmentName} is not served after ${stopName}`, () => {
      const cluster = clusterWithOtherLog();
      createTopic(cluster);
      const [baseOffset, values] = prepare(cluster);
      for (const id of cluster.ids) stop(cluster, id);
      cluster.prepare(1, ({ disk }) =>
        disk.writeFileAtomicallySync(segmentPath("t", baseOffset), disk.readFile(segmentPath("other", baseOffset))),
      );
      restartAll(cluster);
      assert.deepEqual(cluster.read(), { values, errorCode: 0 });
    });
  }

  test(`new segments and epochs of healthy nodes are kept after ${stopName}`, () => {
    const cluster = new StoryCluster().open([1, 2, 3], SMALL_SEGMENTS);
    const values = write(cluster, "t", 3);
    cluster.shutdown(1);
    cluster.restart(1);
    cluster.untilInSync();
    values.push(...write(cluster, "t", 4));
    for (const id of cluster.ids) stop(cluster, id);
    restartAll(cluster);
    assert.deepEqual(cluster.read(), { values, errorCode: 0 });
    for (const id of cluster.ids) {
      const { logs } = cluster.node(id);
      assert.deepEqual([logs?.setAsideData, logs?.context.repairStats.logsDamaged], [[], 0]);
    }
  });
}

test("another log's file that has the same first batch as a new segment is not served after a power loss", () => {
  const cluster = new StoryCluster().open([1, 2, 3]);
  cluster.createTopic("other", [1, 2, 3]);
  cluster.run(100);
  for (const topic of ["t", "other"]) for (const value of ["same", topic]) cluster.write(value, { topic });
  const foreign = cluster.disk(1).requireFile(segmentPath("other", 0)).contents();
  cluster.cutPower();
  cluster.disk(1).requireFile(segmentPath("t", 0)).overwrite(foreign);
  restartAll(cluster);
  assert.deepEqual(cluster.read(), { values: ["same", "t"], errorCode: 0 });
});

test("a replica that has lost its announcements fetches its newest segments again, and reports no loss", () => {
  const cluster = new StoryCluster().boot();
  cluster.createTopic("t", [1, 2, 3], SMALL_SEGMENTS);
  const values = write(cluster, "t", 2);
  cluster.run(70_000);
  const path = "/data/holdfast.announcements";
  let earlier: Uint8Array = new Uint8Array();
  cluster.prepare(3, ({ disk }) => (earlier = disk.readFile(path).slice()));
  cluster.shutdown(1);
  cluster.untilLeader(2);
  values.push(...write(cluster, "t", 6));
  cluster.kill(3);
  cluster.prepare(3, ({ disk }) => disk.writeFileAtomicallySync(path, earlier));
  cluster.start(1);
  // The second start meets the batch that the first one has rejected.
  const heal = cluster.isolate(3);
  for (let start = 0; start < 2; start++) {
    cluster.start(3);
    cluster.run(500);
    assert.deepEqual(cluster.node(3).logs?.log("t", 0)?.holes.all, []);
    cluster.kill(3);
  }
  heal();
  cluster.restart(3);
  cluster.untilInSync();
  assert.deepEqual(cluster.read().values, values);
  assert.doesNotMatch(cluster.transcript(2000), /No replica has an intact copy/);
});

test("a follower compares a new log with its leader's if it has neither listed nor announced it", () => {
  const cluster = clusterWithOtherLog();
  createTopic(cluster);
  write(cluster, "t", 2);
  cluster.kill(3, true);
  const [own, foreign] = ["t", "other"].map((topic) => segmentPath(topic, 0));
  cluster.disk(3).requireFile(own).overwrite(cluster.disk(3).requireFile(foreign).contents());
  cluster.disk(3).removeTree("/data/holdfast.announcements");
  cluster.restart(3);
  cluster.run(3000);
  cluster.untilInSync();
  assert.deepEqual(cluster.disk(3).requireFile(own).contents(), cluster.disk(1).requireFile(own).contents());
});

for (const secondFault of ["", "holdfast.announcements"]) {
  const also = secondFault === "" ? "" : `, even without ${secondFault}`;
  test(`a raised epoch in the last batch that a power loss has left wins no election${also}`, () => {
    const cluster = new StoryCluster().open([1, 2, 3]);
    cluster.run(6000);
    const values = write(cluster, "t", 4);
    // The next epoch gets a leader, but no records.
    cluster.reassign([2, 1, 3]);
    cluster.electPreferred();
    cluster.untilLeader(2);
    const { leaderEpoch } = cluster.partition();
    cluster.cutPower();
    const file = cluster.disk(3).requireFile(segmentPath("t", 0));
    const bytes = file.contents().slice(0, batchPlaces(file.contents())[0].size);
    assert.deepEqual([bytes[EPOCH_LOW_BYTE], leaderEpoch], [0, 1]);
    bytes[EPOCH_LOW_BYTE] ^= 1;
    file.overwrite(bytes);
    if (secondFault !== "") cluster.disk(3).removeTree(`/data/${secondFault}`);
    restartAll(cluster);
    assert.deepEqual(cluster.read(), { values, errorCode: 0 });
  });
}
