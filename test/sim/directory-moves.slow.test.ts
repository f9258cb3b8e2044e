import assert from "node:assert/strict";
import { test } from "node:test";
import { applyRecovery, surveyCluster } from "../../src/admin/recovery/recovery.js";
import { SeededRandom } from "../../src/core/base/random.js";
import { directoryOf } from "../../src/core/metadata/partition.js";
import { DiskError } from "../../src/core/ports/index.js";
import { Apis } from "../../src/core/protocol/apis.js";
import { DiskDamage } from "../../src/sim/disk/damage.js";
import { DirectoryCluster, FROM, META, SMALL_SEGMENTS, TO } from "./directory-cluster.js";
import { TIERED } from "./tiered-cluster.js";

/** For tests that cut the power, which may lose records that were not synced. */
const DURABLE = { properties: { "holdfast.ack.after": "fsync" } };

function futurePath(cluster: DirectoryCluster): string {
  return `${TO}/${cluster.files(1, TO).find((name) => name.endsWith("-future"))}`;
}

function damage(cluster: DirectoryCluster): DiskDamage {
  return new DiskDamage(cluster.disk(1), new SeededRandom(1));
}

/** Ends the throttle, and checks that the move ends with every record from `start` on, also after a restart. */
function assertFinishes(cluster: DirectoryCluster, start = 0): void {
  cluster.throttle();
  cluster.untilIn(TO);
  cluster.shutdown(1);
  cluster.restart(1);
  cluster.assertReadable(start, 1);
}

/** Cuts the power when the metadata names the target, but the switch has not begun. */
function stopBeforeSwitch(cluster: DirectoryCluster): void {
  const target = cluster.node(1).logs?.directoryAt(TO).id;
  cluster.requestMove(TO);
  while (directoryOf(cluster.partition(), 1) !== target) cluster.simulation.step();
  cluster.kill(1, true);
  assert.deepEqual(cluster.folders(), [`${FROM}/t-0`, `${TO}/t-0.*-future`]);
}

test("impossible moves get Apache Kafka's errors, and a missing replica is later created where it was requested", () => {
  const cluster = new DirectoryCluster({ nodes: 2 }).open(1);
  cluster.createTopic(SMALL_SEGMENTS, [2], "elsewhere");
  assert.equal(cluster.alter({ "cordoned.log.dirs": META }, 4, "1"), null);
  assert.deepEqual(
    [cluster.move("/none", "x".repeat(214)), cluster.move("/none"), cluster.move(META), cluster.move(TO, "t", 1)],
    ["INVALID_TOPIC_EXCEPTION", "LOG_DIR_NOT_FOUND", "INVALID_REPLICA_ASSIGNMENT", "UNKNOWN_TOPIC_OR_PARTITION"],
  );
  assert.deepEqual([cluster.move(FROM), cluster.move(FROM, "elsewhere")], ["NONE", "REPLICA_NOT_AVAILABLE"]);
  const topics = [{ name: "elsewhere", partitions: [{ partitionIndex: 0, replicas: [1] }] }];
  cluster.request(1, Apis.AlterPartitionReassignments, 0, { topics, timeoutMs: 5000 });
  cluster.run(100);
  assert.deepEqual([cluster.folders(), cluster.folders("elsewhere-0")], [[`${FROM}/t-0`], [`${FROM}/elsewhere-0`]]);
});

test("moves share the throttle, and DescribeLogDirs shows their progress", () => {
  const cluster = new DirectoryCluster().open(100, { "index.interval.bytes": "1" });
  cluster.move(FROM, "u");
  cluster.createTopic(SMALL_SEGMENTS, [1], "u");
  cluster.produce(100, { topic: "u" });
  cluster.throttle(20_000);
  cluster.move(TO);
  cluster.run(2500);
  const { path, bytes, lag } = cluster.future() ?? assert.fail("no future log");
  assert.deepEqual([path, Math.round(bytes / 10_000)], [TO, 5]);
  assert.equal(lag, 100 - Math.floor(bytes / (cluster.log().sizeInBytes / 100)));
  cluster.move(TO, "u");
  const isDone = (): boolean => [...cluster.folders(), ...cluster.folders("u-0")].join() === "/to/t-0,/to/u-0";
  assert.equal(Math.round(cluster.until(isDone, 20_000, "both moves end") / 1000), 7);
  assert.equal(cluster.future(), undefined);
});

test("an empty log moves, and so do many logs at once", () => {
  const cluster = new DirectoryCluster();
  const topics = [{ name: "many", numPartitions: 100, replicationFactor: 1 }];
  cluster.request(1, Apis.CreateTopics, 7, { topics, timeoutMs: 5000 });
  const dirs = [{ path: TO, topics: [{ name: "many", partitions: [...Array(100).keys()] }] }];
  cluster.request(1, Apis.AlterReplicaLogDirs, 2, { dirs });
  const logs = () =>
    cluster
      .node(1)
      .partitions()
      .filter(({ topic }) => topic === "many");
  cluster.until(() => logs().every(({ log }) => log?.parentDirectory === TO), 2000, "all logs have moved");
  cluster.kill(1);
  cluster.restart(1);
  assert.ok(logs().every(({ log }) => log?.parentDirectory === TO));
  cluster.assertNoDamage();
});

test("a restarted broker keeps the intact part of a copy, and replaces the rest", () => {
  const cluster = new DirectoryCluster().open(100);
  cluster.moveHalfway(80_000);
  cluster.kill(1);
  damage(cluster).flip(`${futurePath(cluster)}/00000000000000000060.log`);
  const written = new Set<string>();
  cluster.watcher = (operation, path) => {
    if (operation === "write" && path.startsWith(TO) && path.endsWith(".log")) written.add(path.slice(-6, -4));
    return undefined;
  };
  cluster.restart(1);
  assertFinishes(cluster);
  assert.deepEqual([...written], ["60", "70", "80", "90"]);
  cluster.assertNoDamage();
});

test("a copy whose file is removed during the move is made again", () => {
  const cluster = new DirectoryCluster().open(40);
  cluster.moveHalfway();
  damage(cluster).remove(`${futurePath(cluster)}/00000000000000000000.log`);
  assertFinishes(cluster);
  cluster.assertNoDamage();
});

test("retention and DeleteRecords apply to the copy", () => {
  const cluster = new DirectoryCluster({ properties: { "log.retention.check.interval.ms": "200" } }).open(60);
  cluster.moveHalfway(35_000);
  cluster.deleteRecords(12);
  cluster.alter({ "retention.bytes": "35000" });
  cluster.until(() => cluster.log().logStartOffset === 20, 2000, "retention has run");
  cluster.deleteRecords(25);
  assertFinishes(cluster, 25);
  assert.equal(cluster.files(1, `${TO}/t-0`).sort()[0], "00000000000000000020.index");
  cluster.assertNoDamage();
});

for (const [ending, path] of [
  ["ends", TO],
  ["is cancelled", FROM],
]) {
  test(`compaction pauses until a move ${ending}, and its gaps are not taken for damage`, () => {
    const cluster = new DirectoryCluster({ properties: { "log.cleaner.backoff.ms": "200" } });
    cluster.open(0, { "cleanup.policy": "compact", "min.cleanable.dirty.ratio": "0" });
    const cleanedOffset = (): number => cluster.log().offsets.cleanedOffset;
    cluster.produce(35, { key: "k" });
    cluster.until(() => cleanedOffset() === 30, 60_000, "the log is compacted");
    cluster.moveHalfway(1000);
    cluster.produce(20, { key: "k" });
    cluster.run(60_000);
    assert.equal(cleanedOffset(), 30);
    const before = cluster.read(0);
    cluster.move(path);
    cluster.throttle();
    cluster.untilIn(path);
    if (path === TO) {
      cluster.kill(1, true);
      cluster.restart(1);
      assert.deepEqual(cluster.read(0), before);
    }
    cluster.until(() => cleanedOffset() === 50, 60_000, "the log is compacted again");
    cluster.assertNoDamage();
  });
}

test("a leader that is replaced during its move truncates the copy too", () => {
  const cluster = new DirectoryCluster({ nodes: 3 }).open(5, {}, [1, 2, 3]);
  // Without a controller, the copy follows the log but cannot replace it.
  const undo = [2, 3].flatMap((id) => [cluster.cut(1, id), cluster.cut(id, 1)]);
  cluster.move(TO);
  cluster.produceOn(1, 12, "lost");
  cluster.run(1000);
  assert.deepEqual(cluster.future(), { path: TO, bytes: cluster.log(1).sizeInBytes, lag: 0 });
  const leader = (): number => cluster.node(2).image?.topics.byName.get("t")?.partitions[0].leader ?? -1;
  cluster.until(() => leader() > 1, 30_000, "another broker leads");
  cluster.produceOn(leader(), 12, "kept");
  const expected = cluster.read(0, leader()).values;
  // The switch must not come before the truncation.
  cluster.watcher = (operation, path) =>
    operation === "rename" && path === `${FROM}/t-0` && cluster.log(1).truncations === 0 ? "EBUSY" : undefined;
  for (const each of undo) each();
  cluster.untilIn(TO);
  cluster.until(() => cluster.partition().isr.length === 3, 30_000, "the ISR is full");
  cluster.shutdown(1);
  cluster.restart(1);
  cluster.run(1000);
  assert.deepEqual([cluster.read(0, 1).values, expected.length], [expected, 17]);
  cluster.assertNoDamage();
});

test("deleting the topic deletes the copy, also while the broker is down", () => {
  for (const isDown of [false, true]) {
    const cluster = new DirectoryCluster({ nodes: 3 }).open(30, {}, [1, 2, 3]);
    cluster.moveHalfway();
    if (isDown) cluster.kill(1);
    cluster.run(3000);
    cluster.deleteTopic();
    if (isDown) cluster.restart(1);
    cluster.run(1000);
    assert.deepEqual(cluster.folders(), isDown ? [`${FROM}/t-0.*-stray`] : []);
  }
});

test("a tiered log moves its local part, and goes on offloading", () => {
  const cluster = new DirectoryCluster({ properties: { "remote.log.storage.system.enable": "true" } });
  cluster.open(35, TIERED);
  cluster.untilOffloaded(30);
  cluster.moveHalfway(1000);
  cluster.produce(20);
  cluster.untilOffloaded(50);
  assertFinishes(cluster);
  assert.equal(cluster.log().localLogStartOffset, 50);
  cluster.produce(10);
  cluster.untilOffloaded(60);
  cluster.assertNoDamage();
});

test("a move is rejected or cancelled before it fills the target's disk", () => {
  const cluster = new DirectoryCluster({ properties: { "holdfast.disk.reserve.bytes": "100000" } }).open(60);
  const disk = cluster.disk(1);
  cluster.moveHalfway();
  disk.behaviour.capacityBytes = disk.usedBytes + 140_000;
  cluster.run(1100);
  cluster.throttle();
  cluster.untilIn(FROM);
  cluster.run(1100);
  assert.equal(cluster.move(TO), "KAFKA_STORAGE_ERROR");
  assert.doesNotMatch(cluster.transcript(), /A disk is nearly full|offline/);
  cluster.produce(1);
  cluster.assertReadable();
});

test("a target that runs out of space loses only the copy, and one that fails goes offline", () => {
  for (const code of ["ENOSPC", "EIO"]) {
    const cluster = new DirectoryCluster().open(30);
    cluster.moveHalfway();
    cluster.watcher = (operation, path) => (operation === "write" && path.includes("-future") ? code : undefined);
    cluster.throttle();
    cluster.run(500);
    assert.deepEqual(
      [cluster.future(), cluster.node(1).status.offlineLogDirs],
      [undefined, code === "EIO" ? [TO] : []],
    );
    cluster.produce(1);
    cluster.assertReadable();
    cluster.watcher = null;
    assert.equal(cluster.move(TO), code === "EIO" ? "KAFKA_STORAGE_ERROR" : "NONE");
  }
});

test("a switch waits while the log's folder is in use, as on Windows", () => {
  const cluster = new DirectoryCluster().open(0);
  let renames = 0;
  cluster.watcher = (operation, path) =>
    operation === "rename" && /\/t-0[^/]*$/.test(path) && ++renames % 3 > 0 ? "EPERM" : undefined;
  const stop = cluster.keepProducing(0, 1);
  cluster.move(TO);
  cluster.untilIn(TO);
  stop();
  assert.equal(renames, 6);
  assertFinishes(cluster);
  cluster.assertNoDamage();
});

test("a move waits for the repair of a segment that is missing", () => {
  const cluster = new DirectoryCluster({ nodes: 3 }).open(40, {}, [1, 2, 3]);
  cluster.moveHalfway();
  damage(cluster).cut(`${FROM}/t-0/00000000000000000020.log`);
  cluster.throttle();
  cluster.untilIn(TO);
  assert.match(cluster.transcript(), /A move waits.*A damaged segment was repaired.*A log was moved/s);
  cluster.assertReadable(0, 1);
});

test("a replica stays offline while its log's directory is, even if the metadata names the copy's", () => {
  const cluster = new DirectoryCluster(DURABLE).open(15);
  stopBeforeSwitch(cluster);
  cluster.watcher = (_, path) => (path.startsWith(FROM) ? "EIO" : undefined);
  cluster.start(1);
  cluster.untilReady();
  cluster.run(500);
  assert.deepEqual([cluster.partition().leader, cluster.log(1)], [-1, null]);
  cluster.shutdown(1);
  cluster.watcher = null;
  cluster.restart(1);
  assertFinishes(cluster);
  cluster.assertNoDamage();
});

test("the copy of an only replica replaces a log whose disk was lost just before the switch", () => {
  const cluster = new DirectoryCluster(DURABLE).open(15);
  stopBeforeSwitch(cluster);
  damage(cluster).remove(FROM);
  cluster.restart(1);
  assertFinishes(cluster);
});

test("a replica whose disk was lost just before the switch is fetched again, and its copy is set aside", () => {
  const cluster = new DirectoryCluster({ ...DURABLE, nodes: 3 }).open(15, {}, [1, 2, 3]);
  stopBeforeSwitch(cluster);
  damage(cluster).remove(FROM);
  cluster.restart(1);
  cluster.until(() => cluster.partition().isr.length === 3, 30_000, "the ISR is full");
  assert.match(cluster.transcript(2000), /lost while it was moving/);
  assert.deepEqual(cluster.folders().sort(), [`${TO}/t-0`, `${TO}/t-0.*-stray`]);
  assert.deepEqual(cluster.read(0, 1).values, cluster.written);
});

test("of two folders with the partition's name, the one that the metadata names is the log", () => {
  const cluster = new DirectoryCluster().open(5);
  const outdated = cluster.disk(1).parentOf(`${FROM}/t-0/file`).copy();
  cluster.move(TO);
  cluster.untilIn(TO);
  cluster.produce(5);
  cluster.shutdown(1);
  cluster.disk(1).parentOf(`${FROM}/t-0`).set("t-0", outdated);
  cluster.restart(1);
  assert.deepEqual(cluster.folders(), [`${FROM}/t-0.*-stray`, `${TO}/t-0`]);
  cluster.assertReadable();
});

test("the partial copy of an only replica is set aside when its source fails", () => {
  const cluster = new DirectoryCluster().open(30);
  cluster.moveHalfway();
  cluster.watcher = (_, path) => (path.startsWith(FROM) ? "EIO" : undefined);
  const { logs } = cluster.node(1);
  cluster.runOn(1, () => logs?.fail(logs.directoryAt(FROM), new DiskError("EIO", FROM, "the disk is gone"), false));
  cluster.run(1000);
  assert.deepEqual(cluster.folders(), [`${FROM}/t-0`, `${TO}/t-0.*-stray`]);
  assert.ok((logs?.setAsideData[0].bytes ?? 0) >= 10_000);
});

for (const home of [FROM, TO]) {
  test(`an only replica gets its log back from ${home}, which was absent for one start`, async () => {
    const cluster = new DirectoryCluster().open(15);
    cluster.move(home);
    cluster.untilIn(home);
    cluster.shutdown(1);
    const disk = cluster.disk(1).parentOf(`${home}/file`).copy();
    damage(cluster).remove(home);
    cluster.start(1);
    cluster.untilReady();
    cluster.run(500);
    const scope = { topics: null, without: [] };
    const [absent] = (await cluster.admin((admin) => surveyCluster(admin, scope))).partitions;
    assert.match(absent.says, /If a disk is only unmounted, mount it and restart broker 1 instead/);
    cluster.shutdown(1);
    cluster.disk(1).parentOf(home).set(home.slice(1), disk);
    cluster.start(1);
    cluster.untilReady();
    cluster.run(500);
    const { partitions } = await cluster.admin((admin) => surveyCluster(admin, scope));
    assert.deepEqual(
      partitions.map(({ lostEnd }) => lostEnd),
      [null],
    );
    await cluster.admin((admin) => applyRecovery(admin, scope, partitions));
    cluster.run(500);
    cluster.assertReadable();
  });
}
