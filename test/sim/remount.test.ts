import assert from "node:assert/strict";
import { test } from "node:test";
import { clusterStatus } from "../../src/admin/status.ts";
import { SeededRandom } from "../../src/core/base/random.ts";
import { batchPlaces, DiskDamage } from "../../src/sim/disk/damage.ts";
import { StoryCluster } from "./story/cluster.ts";
import { NO_UNDO } from "./story/options.ts";
import { ALL_BROKERS } from "./story/topics.ts";

const SEGMENT = "/data/t-0/00000000000000000000.log";

function volumeCluster(ackAfter: string, nodes = 3, seed = 1): StoryCluster {
  const properties = { "holdfast.ack.after": ackAfter, "min.insync.replicas": "2" };
  return new StoryCluster({ nodes, seed, properties }).open();
}

function writeMany(cluster: StoryCluster, count: number, bytes = 2000): void {
  for (let i = 0; i < count; i++) assert.equal(cluster.offer(bytes), "NONE");
}

/** The volume loses unsynced data, and is mounted again without a reboot. */
function remount(cluster: StoryCluster, id: number): void {
  cluster.disconnect();
  cluster.kill(id, true, false);
}

function restartAll(cluster: StoryCluster): void {
  for (const id of cluster.ids) {
    cluster.start(id);
    cluster.run(1000);
  }
  cluster.untilReady(30_000);
  cluster.untilInSync();
  cluster.run(1000);
}

function readable(cluster: StoryCluster): number {
  return batchPlaces(cluster.fetch(0, { partitionMaxBytes: 1 << 24 }).records ?? new Uint8Array()).length;
}

function setAsideOffsets(cluster: StoryCluster, id: number): number[] {
  const files = [...cluster.disk(id).filesBelow("/data")].filter(([path]) => /-stray\/\d+\.log$/.test(path));
  return files.flatMap(([, file]) => batchPlaces(file.contents()).map(({ baseOffset }) => baseOffset));
}

for (const [when, early, waitMs] of [
  ["its first records", 0, 0],
  ["records that no checkpoint has", 3, 0],
  ["records that the inventory lists", 3, 6000],
] as const) {
  test(`a lone durable node keeps ${when} when its volume is mounted again`, () => {
    for (let seed = 1; seed <= 6; seed++) {
      const node = volumeCluster("fsync", 1, seed);
      writeMany(node, early);
      node.run(4100);
      node.disk(1).writeBack();
      writeMany(node, 10);
      node.run(waitMs);
      // Intact indexes must not vouch for the records.
      if (seed % 2 === 0) node.disk(1).writeBack((path) => path !== SEGMENT);
      remount(node, 1);
      restartAll(node);
      assert.equal(readable(node), early + 10, `seed ${seed}`);
      assert.doesNotMatch(node.transcript(2000), /is damaged/);
    }
  });
}

for (const syncs of ["work", "hang"])
  test(`durable records survive a change to ack.after=write, while syncs ${syncs}`, () => {
    for (let seed = 1; seed <= 6; seed++) {
      const node = volumeCluster("fsync", 1, seed);
      const disk = node.disk(1);
      writeMany(node, 10);
      const acknowledged = Buffer.from(disk.requireFile(SEGMENT).contents());
      if (syncs === "hang")
        disk.behaviour.gray = { operations: ["sync"], directory: SEGMENT, extraUs: Infinity, untilUs: 1e9 };
      node.setConfigs({ "holdfast.ack.after": "write" }, ALL_BROKERS);
      writeMany(node, 3);
      disk.writeBack((path) => path !== SEGMENT);
      remount(node, 1);
      disk.behaviour.gray = undefined;
      node.start(1);
      node.run(3000);
      assert.ok(Buffer.from(disk.requireFile(SEGMENT).contents()).includes(acknowledged), `seed ${seed}`);
    }
  });

test("status reports a segment that was cut after a kill, although the journal restores it", async () => {
  const node = volumeCluster("fsync", 1);
  writeMany(node, 5);
  node.kill(1);
  const file = node.disk(1).requireFile(SEGMENT);
  file.overwrite(file.contents().slice(0, batchPlaces(file.contents())[3].position));
  restartAll(node);
  const { repairs } = await node.admin((admin) => clusterStatus(admin));
  const [{ from, to, remedy }] = repairs[0].recent;
  assert.deepEqual([readable(node), from, to, remedy], [5, 3, 5, "restored from the journal"]);
});

test("the loss of records that still waited for their sync is not damage", () => {
  const node = volumeCluster("fsync", 1);
  writeMany(node, 3);
  const synced = node.disk(1).requireFile(SEGMENT).contents();
  node.disk(1).behaviour.gray = { operations: ["sync"], directory: SEGMENT, extraUs: Infinity, untilUs: 1e9 };
  assert.equal(node.offer(40_000), "REQUEST_TIMED_OUT");
  node.run(6000);
  node.disk(1).writeBack();
  remount(node, 1);
  node.disk(1).requireFile(SEGMENT).overwrite(synced);
  node.disk(1).behaviour.gray = undefined;
  restartAll(node);
  assert.equal(readable(node), 3);
});

for (const ackAfter of ["fsync", "write"]) {
  test(`killed followers keep what a leader has lost without a trace: ${ackAfter}`, () => {
    const cluster = volumeCluster(ackAfter);
    writeMany(cluster, 2);
    cluster.run(4100);
    const older = cluster.disk(1).root.clone();
    writeMany(cluster, 2);
    cluster.kill(3);
    cluster.until(() => cluster.partition().isr.length === 2, 20_000, "the ISR shrinks");
    writeMany(cluster, 2);
    for (const id of [1, 2]) cluster.kill(id);
    for (const name of ["t-0", "holdfast.ends", "holdfast.inventory", "holdfast.journal"])
      new DiskDamage(cluster.disk(1), new SeededRandom(1)).rollBack(`/data/${name}`, older);
    for (const id of [1, 3]) cluster.start(id);
    cluster.run(15_000);
    cluster.start(2);
    cluster.untilInSync();
    cluster.run(1000);
    assert.equal(readable(cluster), 6);
  });
}

test("a start sets aside the intact batches after a torn one", () => {
  const node = volumeCluster("write", 1);
  writeMany(node, 5);
  node.kill(1);
  node.disk(1).machine.boot++;
  const file = node.disk(1).requireFile(SEGMENT);
  file.corrupt(batchPlaces(file.contents())[2].position + 100, 1);
  restartAll(node);
  assert.deepEqual([readable(node), setAsideOffsets(node, 1)], [2, [3, 4]]);
});

for (const lost of [SEGMENT, "/data/t-0"]) {
  test(`a start sets aside the journal's records if it cannot replay them without ${lost}`, () => {
    const node = volumeCluster("fsync", 1);
    writeMany(node, 5);
    node.run(2500);
    node.kill(1);
    new DiskDamage(node.disk(1), new SeededRandom(1)).remove(lost);
    node.start(1);
    node.run(3000);
    assert.deepEqual([node.disk(1).find("/data/holdfast.journal"), setAsideOffsets(node, 1)], [null, [1, 2, 3, 4]]);
  });
}

test("a failover keeps the truncated records silently, until their topic is deleted", async () => {
  const cluster = new StoryCluster({ properties: NO_UNDO }).open();
  writeMany(cluster, 2);
  const restores = [2, 3].map((id) => cluster.cut(1, id));
  assert.notEqual(cluster.offer(100), "NONE");
  cluster.kill(1);
  cluster.until(() => cluster.partition().leader > 1, 20_000, "another broker leads");
  for (const id of [2, 3]) cluster.reset(1, id);
  for (const restore of restores) restore();
  cluster.run(500);
  writeMany(cluster, 1);
  cluster.start(1);
  cluster.untilReady(20_000);
  cluster.untilInSync();
  assert.deepEqual([readable(cluster), setAsideOffsets(cluster, 1)], [3, [2]]);
  assert.doesNotMatch(cluster.transcript(2000), /set aside/);
  assert.doesNotMatch(JSON.stringify(await cluster.admin((admin) => clusterStatus(admin))), /-stray|set-aside/);
  cluster.deleteTopic();
  cluster.run(1000);
  assert.deepEqual(setAsideOffsets(cluster, 1), []);
});
