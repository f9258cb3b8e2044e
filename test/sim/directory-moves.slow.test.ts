import assert from "node:assert/strict";
import { test } from "node:test";
import { applyRecovery, surveyCluster } from "../../src/admin/recovery/recovery.ts";
import { SeededRandom } from "../../src/core/base/random.ts";
import { directoryOf } from "../../src/core/metadata/partition.ts";
import { DiskError } from "../../src/core/ports/index.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { DiskDamage } from "../../src/sim/disk/damage.ts";
import {
  assertNoDamage,
  directoryCluster,
  FROM,
  folders,
  futureLog,
  keepProducing,
  META,
  moveHalfway,
  moveTo,
  produceOn,
  requestMove,
  SMALL_SEGMENTS,
  TO,
  throttle,
  untilIn,
  watchDisk,
  withLog,
} from "./directories.ts";
import type { StoryCluster } from "./story/cluster.ts";
import { NO_UNDO, NOT_DURABLE } from "./story/options.ts";
import { TIERED, untilOffloaded } from "./story/tiers.ts";

function futurePath(cluster: StoryCluster): string {
  return `${TO}/${cluster.files(1, TO).find((name) => name.endsWith("-future"))}`;
}

function damage(cluster: StoryCluster): DiskDamage {
  return new DiskDamage(cluster.disk(1), new SeededRandom(1));
}

/** Ends the throttle, and checks that the move ends with every record from `start` on, also after a restart. */
function assertFinishes(cluster: StoryCluster, start = 0): void {
  throttle(cluster);
  untilIn(cluster, TO);
  cluster.shutdown(1);
  cluster.restart(1);
  cluster.assertReadable(start, 1);
}

/** Cuts the power when the metadata names the target, but the switch has not begun. */
function stopBeforeSwitch(cluster: StoryCluster): void {
  const target = cluster.node(1).logs?.directoryAt(TO).id;
  requestMove(cluster, TO);
  while (directoryOf(cluster.partition(), 1) !== target) cluster.simulation.step();
  cluster.kill(1, true);
  assert.deepEqual(folders(cluster), [`${FROM}/t-0`, `${TO}/t-0.*-future`]);
}

test("impossible moves get Apache Kafka's errors, and a missing replica is later created where it was requested", () => {
  const cluster = withLog(directoryCluster({ nodes: 2 }), 1);
  cluster.createTopic("elsewhere", [2], SMALL_SEGMENTS);
  cluster.setConfigs({ "cordoned.log.dirs": META }, 1);
  assert.deepEqual(
    [
      moveTo(cluster, "/none", "x".repeat(214)),
      moveTo(cluster, "/none"),
      moveTo(cluster, META),
      moveTo(cluster, TO, "t", 1),
    ],
    ["INVALID_TOPIC_EXCEPTION", "LOG_DIR_NOT_FOUND", "INVALID_REPLICA_ASSIGNMENT", "UNKNOWN_TOPIC_OR_PARTITION"],
  );
  assert.deepEqual([moveTo(cluster, FROM), moveTo(cluster, FROM, "elsewhere")], ["NONE", "REPLICA_NOT_AVAILABLE"]);
  cluster.reassign([1], "elsewhere");
  cluster.run(100);
  assert.deepEqual([folders(cluster), folders(cluster, "elsewhere-0")], [[`${FROM}/t-0`], [`${FROM}/elsewhere-0`]]);
});

test("moves share the throttle, and DescribeLogDirs shows their progress", () => {
  const cluster = withLog(directoryCluster(), 100, { "index.interval.bytes": "1" });
  moveTo(cluster, FROM, "u");
  cluster.createTopic("u", [1], SMALL_SEGMENTS);
  cluster.fill(100, { topic: "u" });
  throttle(cluster, 20_000);
  moveTo(cluster, TO);
  cluster.run(2500);
  const { path, bytes, lag } = futureLog(cluster) ?? assert.fail("no future log");
  assert.deepEqual([path, Math.round(bytes / 10_000)], [TO, 5]);
  assert.equal(lag, 100 - Math.floor(bytes / (cluster.log().sizeInBytes / 100)));
  moveTo(cluster, TO, "u");
  const isDone = (): boolean => [...folders(cluster), ...folders(cluster, "u-0")].join() === "/to/t-0,/to/u-0";
  assert.equal(Math.round(cluster.until(isDone, 20_000, "both moves end") / 1000), 7);
  assert.equal(futureLog(cluster), undefined);
});

test("an empty log moves, and so do many logs at once", () => {
  const cluster = directoryCluster();
  cluster.createTopic("many", { partitions: 100 });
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
  assertNoDamage(cluster);
});

test("a restarted broker keeps the intact part of a copy, and replaces the rest", () => {
  const cluster = withLog(directoryCluster(), 100);
  moveHalfway(cluster, 80_000);
  cluster.kill(1);
  damage(cluster).flip(`${futurePath(cluster)}/00000000000000000060.log`);
  const written = new Set<string>();
  watchDisk(cluster, (operation, path) => {
    if (operation === "write" && path.startsWith(TO) && path.endsWith(".log")) written.add(path.slice(-6, -4));
    return undefined;
  });
  cluster.restart(1);
  assertFinishes(cluster);
  assert.deepEqual([...written], ["60", "70", "80", "90"]);
  assertNoDamage(cluster);
});

test("a copy whose file is removed during the move is made again", () => {
  const cluster = withLog(directoryCluster(), 40);
  moveHalfway(cluster);
  damage(cluster).remove(`${futurePath(cluster)}/00000000000000000000.log`);
  assertFinishes(cluster);
  assertNoDamage(cluster);
});

test("retention and DeleteRecords apply to the copy", () => {
  const cluster = withLog(
    directoryCluster({ properties: { ...NO_UNDO, "log.retention.check.interval.ms": "200" } }),
    60,
  );
  moveHalfway(cluster, 35_000);
  cluster.deleteRecords(12);
  cluster.setConfigs({ "retention.bytes": "35000" });
  cluster.until(() => cluster.log().logStartOffset === 20, 2000, "retention has run");
  cluster.deleteRecords(25);
  assertFinishes(cluster, 25);
  assert.equal(cluster.files(1, `${TO}/t-0`).sort()[0], "00000000000000000020.index");
  assertNoDamage(cluster);
});

for (const [ending, path] of [
  ["ends", TO],
  ["is cancelled", FROM],
]) {
  test(`compaction pauses until a move ${ending}, and its gaps are not taken for damage`, () => {
    const cluster = directoryCluster({ properties: { ...NOT_DURABLE, "log.cleaner.backoff.ms": "200" } });
    withLog(cluster, 0, { "cleanup.policy": "compact", "min.cleanable.dirty.ratio": "0" });
    const cleanedOffset = (): number => cluster.log().offsets.cleanedOffset;
    cluster.fill(35, { key: "k" });
    cluster.until(() => cleanedOffset() === 30, 60_000, "the log is compacted");
    moveHalfway(cluster, 1000);
    cluster.fill(20, { key: "k" });
    cluster.run(60_000);
    assert.equal(cleanedOffset(), 30);
    const before = cluster.read(0);
    moveTo(cluster, path);
    throttle(cluster);
    untilIn(cluster, path);
    if (path === TO) {
      cluster.kill(1, true);
      cluster.restart(1);
      const { values, errorCode } = cluster.read(0);
      // The cleaner may already have run again, which leaves the last record of the closed segments.
      const first = values[29] === undefined ? 49 : 0;
      assert.deepEqual([values.slice(first), errorCode], [before.values.slice(first), 0]);
    }
    cluster.until(() => cleanedOffset() === 50, 60_000, "the log is compacted again");
    assertNoDamage(cluster);
  });
}

test("a leader that is replaced during its move truncates the copy too", () => {
  const cluster = withLog(directoryCluster({ nodes: 3 }), 5, {}, [1, 2, 3]);
  // Without a controller, the copy follows the log but cannot replace it.
  const heal = cluster.isolate(1);
  moveTo(cluster, TO);
  produceOn(cluster, 1, 12, "lost");
  cluster.run(1000);
  assert.deepEqual(futureLog(cluster), { path: TO, bytes: cluster.log(1).sizeInBytes, lag: 0 });
  const leader = (): number => cluster.leaderOf("t", 2);
  cluster.until(() => leader() > 1, 30_000, "another broker leads");
  produceOn(cluster, leader(), 12, "kept");
  const expected = cluster.read(0, { broker: leader() }).values;
  // The switch must not come before the truncation.
  watchDisk(cluster, (operation, path) =>
    operation === "rename" && path === `${FROM}/t-0` && cluster.log(1).truncations === 0 ? "EBUSY" : undefined,
  );
  heal();
  untilIn(cluster, TO);
  cluster.until(() => cluster.partition().isr.length === 3, 30_000, "the ISR is full");
  cluster.shutdown(1);
  cluster.restart(1);
  cluster.run(1000);
  assert.deepEqual([cluster.read(0, { broker: 1 }).values, expected.length], [expected, 17]);
  assertNoDamage(cluster);
});

test("deleting the topic deletes the copy, also while the broker is down", () => {
  for (const isDown of [false, true]) {
    const cluster = withLog(directoryCluster({ nodes: 3, properties: NO_UNDO }), 30, {}, [1, 2, 3]);
    moveHalfway(cluster);
    if (isDown) cluster.kill(1);
    cluster.run(3000);
    cluster.deleteTopic();
    if (isDown) cluster.restart(1);
    cluster.run(1000);
    assert.deepEqual(folders(cluster), isDown ? [`${FROM}/t-0.*-stray`] : []);
  }
});

test("a tiered log moves its local part, and goes on offloading", () => {
  const cluster = directoryCluster({ tiered: true });
  withLog(cluster, 35, TIERED);
  untilOffloaded(cluster, 30);
  moveHalfway(cluster, 1000);
  cluster.fill(20);
  untilOffloaded(cluster, 50);
  assertFinishes(cluster);
  assert.equal(cluster.log().localLogStartOffset, 50);
  cluster.fill(10);
  untilOffloaded(cluster, 60);
  assertNoDamage(cluster);
});

test("a move is rejected or cancelled before it fills the target's disk", () => {
  const cluster = withLog(directoryCluster({ properties: { "holdfast.disk.reserve.bytes": "100000" } }), 60);
  const disk = cluster.disk(1);
  moveHalfway(cluster);
  disk.behaviour.capacityBytes = disk.usedBytes + 140_000;
  cluster.run(1100);
  throttle(cluster);
  untilIn(cluster, FROM);
  cluster.run(1100);
  assert.equal(moveTo(cluster, TO), "KAFKA_STORAGE_ERROR");
  assert.doesNotMatch(cluster.transcript(), /A disk is nearly full|offline/);
  cluster.fill(1);
  cluster.assertReadable();
});

test("a target that runs out of space loses only the copy, and one that fails goes offline", () => {
  for (const code of ["ENOSPC", "EIO"]) {
    const cluster = withLog(directoryCluster(), 30);
    moveHalfway(cluster);
    watchDisk(cluster, (operation, path) => (operation === "write" && path.includes("-future") ? code : undefined));
    throttle(cluster);
    cluster.run(500);
    assert.deepEqual(
      [futureLog(cluster), cluster.node(1).status.offlineLogDirs],
      [undefined, code === "EIO" ? [TO] : []],
    );
    cluster.fill(1);
    cluster.assertReadable();
    watchDisk(cluster, null);
    assert.equal(moveTo(cluster, TO), code === "EIO" ? "KAFKA_STORAGE_ERROR" : "NONE");
  }
});

test("a switch waits while the log's folder is in use, as on Windows", () => {
  const cluster = withLog(directoryCluster(), 0);
  let renames = 0;
  watchDisk(cluster, (operation, path) =>
    operation === "rename" && /\/t-0[^/]*$/.test(path) && ++renames % 3 > 0 ? "EPERM" : undefined,
  );
  const stop = keepProducing(cluster, 0, 1);
  moveTo(cluster, TO);
  untilIn(cluster, TO);
  stop();
  assert.equal(renames, 6);
  assertFinishes(cluster);
  assertNoDamage(cluster);
});

test("a move waits for the repair of a segment that is missing", () => {
  const cluster = withLog(directoryCluster({ nodes: 3 }), 40, {}, [1, 2, 3]);
  moveHalfway(cluster);
  damage(cluster).cut(`${FROM}/t-0/00000000000000000020.log`);
  throttle(cluster);
  untilIn(cluster, TO);
  assert.match(cluster.transcript(), /A move waits.*A damaged segment was repaired.*A log was moved/s);
  cluster.assertReadable(0, 1);
});

test("a replica stays offline while its log's directory is, even if the metadata names the copy's", () => {
  const cluster = withLog(directoryCluster(), 15);
  stopBeforeSwitch(cluster);
  watchDisk(cluster, (_, path) => (path.startsWith(FROM) ? "EIO" : undefined));
  cluster.start(1);
  cluster.untilReady();
  cluster.run(500);
  assert.deepEqual([cluster.partition().leader, cluster.log(1)], [-1, null]);
  cluster.shutdown(1);
  watchDisk(cluster, null);
  cluster.restart(1);
  assertFinishes(cluster);
  assertNoDamage(cluster);
});

test("the copy of an only replica replaces a log whose disk was lost just before the switch", () => {
  const cluster = withLog(directoryCluster(), 15);
  stopBeforeSwitch(cluster);
  damage(cluster).remove(FROM);
  cluster.restart(1);
  assertFinishes(cluster);
});

test("a replica whose disk was lost just before the switch is fetched again, and its copy is set aside", () => {
  const cluster = withLog(directoryCluster({ nodes: 3 }), 15, {}, [1, 2, 3]);
  stopBeforeSwitch(cluster);
  damage(cluster).remove(FROM);
  cluster.restart(1);
  cluster.until(() => cluster.partition().isr.length === 3, 30_000, "the ISR is full");
  assert.match(cluster.transcript(2000), /lost while it was moving/);
  assert.deepEqual(folders(cluster).sort(), [`${TO}/t-0`, `${TO}/t-0.*-stray`]);
  assert.deepEqual(cluster.read(0, { broker: 1 }).values, cluster.written);
});

test("of two folders with the partition's name, the one that the metadata names is the log", () => {
  const cluster = withLog(directoryCluster(), 5);
  const outdated = cluster.disk(1).parentOf(`${FROM}/t-0/file`).copy();
  moveTo(cluster, TO);
  untilIn(cluster, TO);
  cluster.fill(5);
  cluster.shutdown(1);
  cluster.disk(1).parentOf(`${FROM}/t-0`).set("t-0", outdated);
  cluster.restart(1);
  assert.deepEqual(folders(cluster), [`${FROM}/t-0.*-stray`, `${TO}/t-0`]);
  cluster.assertReadable();
});

test("the partial copy of an only replica is set aside when its source fails", () => {
  const cluster = withLog(directoryCluster(), 30);
  moveHalfway(cluster);
  watchDisk(cluster, (_, path) => (path.startsWith(FROM) ? "EIO" : undefined));
  const { logs } = cluster.node(1);
  cluster.runOn(1, () => logs?.fail(logs.directoryAt(FROM), new DiskError("EIO", FROM, "the disk is gone"), false));
  cluster.run(1000);
  assert.deepEqual(folders(cluster), [`${FROM}/t-0`, `${TO}/t-0.*-stray`]);
  assert.ok((logs?.setAsideData[0].bytes ?? 0) >= 10_000);
});

for (const home of [FROM, TO]) {
  test(`an only replica gets its log back from ${home}, which was absent for one start`, async () => {
    const cluster = withLog(directoryCluster(), 15);
    moveTo(cluster, home);
    untilIn(cluster, home);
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
