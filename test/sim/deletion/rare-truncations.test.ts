import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../../src/core/base/random.ts";
import { offsetName } from "../../../src/core/storage/files/file-names.ts";
import { OWN_FILES } from "../../../src/core/storage/files/own-files.ts";
import { SEGMENTS_PER_TURN } from "../../../src/core/storage/segment-lifecycle.ts";
import { DiskDamage } from "../../../src/sim/disk/damage.ts";
import { directoryCluster, moveHalfway, TO, throttle, untilIn, watchDisk, withLog } from "../directories.ts";
import { StoryCluster } from "../story/cluster.ts";
import { NO_UNDO, NOT_DURABLE } from "../story/options.ts";
import { TIERED, tieredCluster } from "../story/tiers.ts";
import { ALL_OFFSETS, filled, leadWithNode3, RECORDS, retentionCluster, writeAged } from "./aged-topic.ts";
import { SMALL_SEGMENTS } from "./undo-steps.ts";

// Places that delete, but that random faults rarely reach (scripts/deletion-coverage.mjs).

const fileOf = (offset: number, suffix: string): string => `/data/t-0/${offsetName(offset)}${suffix}`;

/** The journal would restore, and the undo would keep, what these stories lose or delete. */
const UNPROTECTED = { ...NOT_DURABLE, ...NO_UNDO };

/** Returns three nodes with 25 records in segments of ten. Node 1 leads. */
function filledCluster(brokerIds = [1, 2, 3]): StoryCluster {
  const cluster = new StoryCluster({ properties: UNPROTECTED }).boot();
  cluster.createTopic("t", brokerIds, SMALL_SEGMENTS);
  cluster.fill(25);
  cluster.run(1000);
  return cluster;
}

function removeFiles(cluster: StoryCluster, id: number, pattern: RegExp): void {
  for (const folder of ["/data", "/data/t-0"])
    for (const name of cluster.files(id, folder)) if (pattern.test(name)) cluster.disk(id).remove(`${folder}/${name}`);
}

/** Waits until node 2 is in sync, stops node 1, and checks what node 2 serves as the leader. */
function assertNode2Serves(cluster: StoryCluster, start = 0): void {
  cluster.untilReady();
  cluster.until(
    () => cluster.partition().isr.includes(2) && cluster.log(2).damage === null,
    20_000,
    "node 2 is in sync",
  );
  cluster.shutdown(1);
  cluster.untilLeader(2, 5000);
  cluster.run(1000);
  cluster.assertReadable(start);
}

test("a replica whose epoch checkpoint has gone back in time rebuilds it, even if its stop looks clean", () => {
  const cluster = filled(retentionCluster(), {}, 0);
  cluster.shutdown(3);
  cluster.start(3);
  leadWithNode3(cluster);
  writeAged(
    cluster,
    ALL_OFFSETS.map((offset) => RECORDS + offset),
    0,
  );
  const epochs = structuredClone(cluster.node(3).logs?.log("t", 0)?.epochs.entries);
  cluster.shutdown(3);
  // A marker of another run makes the inventory look outdated, as if Apache Kafka had used the directory.
  const files = {
    "t-0/leader-epoch-checkpoint": "0\n1\n0 0\n",
    ".kafka_cleanshutdown": '{"version":0,"brokerEpoch":1}',
  };
  cluster.prepare(3, ({ disk }) => {
    for (const [name, text] of Object.entries(files)) disk.writeFileAtomicallySync(`/data/${name}`, Buffer.from(text));
  });
  cluster.start(3);
  cluster.untilReady();
  assert.deepEqual(cluster.node(3).logs?.log("t", 0)?.epochs.entries.slice(0, 2), epochs);
});

test("a follower that has lost its leader epochs fetches its uncommitted records again", () => {
  const cluster = filledCluster();
  cluster.runOn(2, () => cluster.log(2).roll());
  cluster.shutdown(2);
  // Without its version stamp, the directory looks like Apache Kafka's, whose closed segments are not read again.
  removeFiles(cluster, 2, /inventory|version|leader-epoch|replication-offset/);
  cluster.start(2);
  assertNode2Serves(cluster);
  assert.match(cluster.transcript(500), /node-2 .* from=0 to=25 reason=unknown-epoch/);
});

test("a follower fetches a batch again whose leader epoch lies in the future", () => {
  const cluster = filledCluster();
  cluster.fill(6);
  cluster.shutdown(2);
  removeFiles(cluster, 2, /inventory|leader-epoch/);
  const file = cluster.disk(2).requireFile(fileOf(30, ".log"));
  const bytes = Buffer.from(file.contents());
  bytes.writeInt32BE(64, 12);
  file.overwrite(bytes);
  cluster.start(2);
  assertNode2Serves(cluster);
  assert.match(cluster.transcript(500), /node-2 .* from=30 to=31 reason=unknown-epoch/);
});

test("a damaged follower whose leader has deleted the damaged records continues at the leader's start", () => {
  const cluster = filledCluster();
  cluster.pause(2);
  cluster.until(() => !cluster.partition().isr.includes(2), 20_000, "node 2 leaves the ISR");
  cluster.deleteRecords(15);
  cluster.resume(2);
  cluster.runOn(2, () =>
    cluster.log(2).markDamaged({ offset: 5, reason: "bad bytes", expectedEnd: 25, detail: "rot" }),
  );
  assertNode2Serves(cluster, 15);
});

test("a follower starts within a batch if its leader does", () => {
  const cluster = filledCluster();
  cluster.shutdown(2);
  const values = ["a", "b", "c"];
  cluster.write(values);
  cluster.written.push(...values);
  cluster.deleteRecords(26);
  cluster.start(2);
  assertNode2Serves(cluster, 26);
});

test("an empty follower that starts beyond the end of an uncleanly elected leader continues at that end", () => {
  const cluster = new StoryCluster({ nodes: 4, controllers: 1 }).boot();
  cluster.createTopic("t", [2, 3, 4], { "unclean.leader.election.enable": "true", "min.insync.replicas": "1" });
  cluster.fill(5);
  cluster.shutdown(3);
  cluster.shutdown(4);
  cluster.fill(5);
  cluster.deleteRecords(10);
  cluster.start(3);
  cluster.until(() => cluster.partition().isr.includes(3), 20_000, "node 3 is in sync");
  cluster.shutdown(3);
  cluster.shutdown(2);
  cluster.start(4);
  cluster.untilLeader(4);
  cluster.start(3);
  cluster.until(() => cluster.partition().isr.includes(3), 20_000, "node 3 is in sync");
  assert.equal(cluster.log(3).appendEndOffset, 5);
  assert.match(cluster.transcript(500), /node-3 .*truncated to the leader's end/);
});

test("bytes after the last batch of a closed segment are removed, and the next segments stay", () => {
  const cluster = filledCluster([1]);
  cluster.kill(1);
  removeFiles(cluster, 1, /inventory|recovery-point|ends/);
  const file = cluster.disk(1).requireFile(fileOf(0, ".log"));
  file.overwrite(Buffer.concat([file.contents(), Buffer.alloc(100, 7)]));
  cluster.start(1);
  cluster.untilReady();
  cluster.untilLeader(1, 5000);
  cluster.assertReadable();
  assert.match(cluster.transcript(500), /Removed extra bytes/);
});

test("one check of retention deletes more segments than fit into a turn", () => {
  const cluster = filledCluster([1]);
  const end = 25 + 10 * (SEGMENTS_PER_TURN + 5);
  cluster.fill(end - 25);
  cluster.deleteRecords(end - 1);
  const segments = () => cluster.files(1, "/data/t-0").filter((name) => name.endsWith(".log"));
  cluster.until(() => segments().length === 1, 40_000, "only the active segment is left");
  cluster.assertReadable(end - 1);
});

test("a producer's retry is recognized after its segment was deleted and the power failed", () => {
  const cluster = filledCluster([1]);
  const produce = () => cluster.write(new Uint8Array(1), { producerId: 5, producerEpoch: 0, baseSequence: 0 });
  assert.equal(produce(), 25);
  const segment = cluster.disk(1).requireFile(fileOf(20, ".log")).contents();
  cluster.deleteRecords(26);
  cluster.until(() => cluster.log(1).segments.first.baseOffset === 26, 40_000, "the segment is deleted");
  cluster.kill(1, true);
  // The removal was not synced, so the file may be back.
  cluster.prepare(1, ({ disk }) => disk.writeFileAtomicallySync(fileOf(20, ".log"), segment));
  cluster.disconnect();
  cluster.start(1);
  cluster.untilReady();
  cluster.untilLeader(1);
  assert.equal(produce(), 25);
});

test("a follower whose files end below its log start offset continues at that offset", () => {
  const cluster = filledCluster();
  cluster.deleteRecords(23);
  cluster.run(1000);
  cluster.shutdown(2);
  cluster.disk(2).requireFile(fileOf(20, ".log")).overwrite(new Uint8Array(0));
  cluster.start(2);
  assertNode2Serves(cluster, 23);
});

test("a start cuts a torn log although the disk has no room for a copy of the tail, and leaves no part of it", () => {
  const cluster = new StoryCluster({ properties: { ...UNPROTECTED, "holdfast.disk.reserve.bytes": "0" } }).open([
    1, 2, 3,
  ]);
  for (const bytes of [1000, 300_000, 300_000]) cluster.offer(bytes);
  cluster.kill(2);
  const disk = cluster.disk(2);
  const names = () => disk.list("/data").map(({ name }) => name);
  for (const name of names()) if (/inventory|recovery-point|ends/.test(name)) disk.remove(`/data/${name}`);
  assert.notEqual(new DiskDamage(disk, new SeededRandom(1)).flip(fileOf(0, ".log"), 200), null);
  disk.behaviour.capacityBytes = disk.usedBytes + 300_000;
  cluster.start(2);
  cluster.untilReady();
  cluster.untilInSync();
  assert.match(cluster.transcript(500), /no room for a copy/);
  assert.deepEqual(
    names().filter((name) => name.startsWith("t-0")),
    ["t-0"],
  );
});

for (const when of ["runs", "is stopped"])
  test(`two partitions whose folders are swapped while their node ${when} take them over, and are repaired`, () => {
    const cluster = filledCluster();
    cluster.createTopic("other", [1, 2, 3], SMALL_SEGMENTS);
    cluster.fill(15, { topic: "other", label: "other" });
    cluster.run(6000);
    const owners = () => cluster.files(2, "/data/t-0").filter((name) => name.startsWith(OWN_FILES.owner.name));
    const [own] = owners();
    if (when === "is stopped") cluster.kill(2);
    new DiskDamage(cluster.disk(2), new SeededRandom(1)).swap("/data/t-0", "/data/other-0");
    assert.notDeepEqual(owners(), [own]);
    if (when === "is stopped") cluster.start(2);
    cluster.until(() => owners().includes(own), 60_000, "t has its folder again");
    assert.deepEqual(owners(), [own]);
    assertNode2Serves(cluster);
  });

test("a start removes the metadata snapshots that were being written or deleted, and keeps the complete one", () => {
  const properties = { "metadata.log.max.record.bytes.between.snapshots": "2000" };
  const cluster = new StoryCluster({ nodes: 1, properties }).open();
  const folder = "/data/__cluster_metadata-0";
  const snapshots = () => cluster.files(1, folder).filter((name) => name.includes(".checkpoint"));
  cluster.createTopic("wide", { partitions: 50, replicationFactor: 1 });
  cluster.run(1000);
  cluster.kill(1);
  const latest = snapshots().at(-1) as string;
  for (const suffix of [".part", ".deleted"])
    cluster.disk(1).add(`${folder}/${latest}${suffix}`, cluster.disk(1).requireFile(`${folder}/${latest}`).copy());
  cluster.restart(1);
  assert.deepEqual(
    snapshots().filter((name) => name.startsWith(latest)),
    [latest],
  );
  assert.ok(cluster.node(1).image?.topics.byName.has("wide"));
});

test("a producer snapshot replaces a longer file of the same name completely", () => {
  const cluster = filledCluster([1]);
  const { disk } = cluster.log(1).context.ports;
  cluster.runOn(1, () => disk.writeFileAtomicallySync(fileOf(30, ".snapshot"), new Uint8Array(500)));
  cluster.fill(10);
  const [earlier, replaced] = [20, 30].map((offset) => cluster.disk(1).requireFile(fileOf(offset, ".snapshot")));
  assert.deepEqual(replaced.contents(), earlier.contents());
});

test("after a failed sync in the target directory, a move copies all segments again", () => {
  const cluster = withLog(directoryCluster(), 100);
  moveHalfway(cluster, 80_000);
  cluster.kill(1);
  cluster.disk(1).remove(`${TO}/holdfast.syncs-hold`);
  const written = new Set<string>();
  watchDisk(cluster, (operation, path) => {
    if (operation === "write" && path.startsWith(TO) && path.endsWith(".log")) written.add(path);
    return undefined;
  });
  cluster.restart(1);
  throttle(cluster);
  untilIn(cluster, TO);
  assert.equal(written.size, 10);
  cluster.assertReadable();
});

test("a follower of an idle partition learns the leader's start after it has truncated", () => {
  const cluster = filledCluster([3, 1, 2]);
  const heal = cluster.isolate(3);
  cluster.write(null, { broker: 3, acks: 1 });
  cluster.until(() => cluster.partition().leader !== 3, 20_000, "another node leads");
  cluster.run(1000);
  cluster.deleteRecords(15);
  heal();
  cluster.until(() => cluster.partition().isr.includes(3), 20_000, "node 3 is in sync");
  cluster.run(2000);
  assert.deepEqual([cluster.log(3).logStartOffset, cluster.log(3).appendEndOffset], [15, 25]);
});

test("a follower whose sync has failed has all records after a restart", () => {
  const cluster = filledCluster();
  const { behaviour } = cluster.disk(2);
  Object.assign(behaviour, { failOneOf: 1, failOnlySyncs: true });
  cluster.runOn(2, () => cluster.log(2).flush());
  cluster.until(() => !cluster.running().includes(2), 20_000, "node 2 has stopped");
  behaviour.failOneOf = 0;
  cluster.start(2);
  assertNode2Serves(cluster);
});

test("a former leader removes an upload that its successor has given up", () => {
  const cluster = tieredCluster({ nodes: 3, properties: UNPROTECTED });
  cluster.createTopic("t", cluster.ids, TIERED);
  cluster.fill(15);
  let id: string | undefined;
  cluster.store.onChange = (_, uploaded) => {
    id ??= uploaded?.info.id;
  };
  cluster.until(() => id !== undefined, 20_000, "node 1 uploads");
  cluster.pause(1);
  cluster.run(30_000);
  cluster.resume(1);
  cluster.run(20_000);
  assert.equal(cluster.store.segments.has(id as string), false);
  assert.match(cluster.transcript(10_000), /node-1 .*Removing a remote segment.*left over/);
  cluster.assertReadable();
});

test("a first segment that is lost before its first sync does not raise the log start offset", () => {
  const cluster = new StoryCluster({ properties: UNPROTECTED }).boot();
  cluster.createTopic("t", cluster.ids, SMALL_SEGMENTS);
  cluster.fill(5);
  cluster.run(6000);
  cluster.disk(2).remove(fileOf(0, ".log"));
  Object.assign(cluster.disk(2).behaviour, { failOneOf: 1, failOnlySyncs: true });
  cluster.runOn(2, () => cluster.log(2).roll());
  cluster.until(() => !cluster.running().includes(2), 20_000, "node 2 has stopped");
  cluster.disk(2).behaviour.failOneOf = 0;
  cluster.start(2);
  assertNode2Serves(cluster);
});

test("an offloaded segment that returns with an old folder does not hide the gap after it", () => {
  const cluster = tieredCluster({ nodes: 3, properties: UNPROTECTED });
  cluster.createTopic("t", cluster.ids, TIERED);
  cluster.fill(5);
  const older = cluster.disk(2).root.clone();
  cluster.fill(20);
  cluster.until(() => cluster.log(2).localLogStartOffset === 20, 20_000, "node 2 has offloaded");
  cluster.run(6000);
  cluster.kill(2);
  new DiskDamage(cluster.disk(2), new SeededRandom(1)).rollBack("/data/t-0", older);
  const repairs = [1, 3].map((id) => cluster.cut(2, id));
  cluster.start(2);
  cluster.run(200);
  cluster.kill(2);
  cluster.start(2);
  cluster.run(200);
  assert.equal(cluster.node(2).logs?.log("t", 0)?.localLogStartOffset, 20);
  for (const repair of repairs) repair();
  assertNode2Serves(cluster);
});
