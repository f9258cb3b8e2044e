import assert from "node:assert/strict";
import { test } from "node:test";
import { readInventory } from "./inventory/inventory-file.ts";
import { DEFAULT_LOG_CONFIG } from "./log-config.ts";
import { batchOf } from "./testing/batches.ts";
import { appendTexts, closeCleanly, openLog, openManager, reopenAfterCrash, TEST_TOPIC_ID } from "./testing/opened.ts";
import { TestPorts } from "./testing/ports.ts";

function manyLogs(count: number) {
  const ports = new TestPorts();
  const manager = openManager(ports);
  const logs = Array.from({ length: count }, (_, i) =>
    manager.create("t", TEST_TOPIC_ID, i, { config: DEFAULT_LOG_CONFIG }),
  );
  for (const log of logs) appendTexts(log, "first");
  return { ports, manager, logs };
}

function run(ports: TestPorts, ms: number, stepMs: number): void {
  for (let at = 0; at < ms; at += stepMs) ports.advance(stepMs);
}

test("the first records of many logs create few folders in one turn, and a stop keeps them all", () => {
  const { ports, manager, logs } = manyLogs(300);
  assert.ok(logs.filter((log) => log.hasDirectory).length < 100);
  closeCleanly({ ports, manager });
  const ends = [...openManager(ports.afterCrash()).logs()].map((log) => log.logEndOffset);
  assert.deepEqual(ends, new Array(300).fill(1));
});

test("thousands of logs are all written and listed, but one record a tick rewrites their inventory less often", () => {
  const { ports, logs } = manyLogs(2100);
  run(ports, 200, 1);
  assert.ok(logs.every((log) => log.logEndOffset === 1));
  run(ports, 12_000, 100);
  assert.equal(readInventory(ports.disk, "/data")?.logs.size, 2100);
  let rewrites = 0;
  ports.disk.fail = (name, path) => {
    if (name === "rename" && path.includes("holdfast.inventory")) rewrites++;
    return null;
  };
  for (let tick = 0; tick < 10; tick++) {
    appendTexts(logs[0], "more");
    run(ports, 2000, 100);
  }
  assert.ok(rewrites >= 3 && rewrites <= 5, `${rewrites}`);
});

test("a trickle of records does not rewrite a log's idle producers, which a restart still knows", () => {
  const opened = openLog();
  const { ports, log } = opened;
  const sendAs = (producerId: number) => batchOf(["x"], { producerId, producerEpoch: 0, baseSequence: 0 });
  for (let producerId = 0; producerId < 5000; producerId++) log.appendAsLeader(sendAs(producerId), 0);
  run(ports, 6000, 500);
  const snapshots = () => [...ports.disk.files.keys()].filter((path) => path.endsWith(".snapshot"));
  const before = snapshots();
  for (let producerId = 5000; producerId < 5010; producerId++) {
    log.appendAsLeader(sendAs(producerId), 0);
    run(ports, 2000, 500);
  }
  assert.deepEqual([before.length, snapshots()], [1, before]);
  const reopened = reopenAfterCrash(opened).log;
  for (const producerId of [0, 5009]) assert.equal(reopened.appendAsLeader(sendAs(producerId), 0).isDuplicate, true);
});

const ANNOUNCEMENTS = "/data/holdfast.announcements";

function emptyDurableLogs(count: number) {
  const ports = new TestPorts();
  const manager = openManager(ports, { flushAfterWrite: true, journalBytes: 0 });
  const logs = Array.from({ length: count }, (_, i) =>
    manager.create("t", TEST_TOPIC_ID, i, { config: DEFAULT_LOG_CONFIG }),
  );
  /** Returns the slow disk operations on the last log's files until a record is durable. */
  const firstWrite = (): string[] => {
    const operations: string[] = [];
    ports.disk.fail = (name, path) => {
      if (/^sync|Atomically/.test(name) && path !== ANNOUNCEMENTS) operations.push(name);
      return null;
    };
    appendTexts(logs[count - 1], "first");
    ports.settle();
    assert.equal(logs[count - 1].durableOffset, 1);
    return operations;
  };
  return { ports, manager, logs, firstWrite };
}

test("many durable logs get their files in the background, so that a first record waits for only one sync", () => {
  const { ports, logs, firstWrite } = emptyDurableLogs(300);
  assert.ok(logs.filter((log) => log.hasDirectory).length < 100);
  ports.settle();
  assert.deepEqual(firstWrite(), ["sync"]);
});

test("a first record is synced together with its announcement, and is durable only after both", () => {
  const { ports, logs } = emptyDurableLogs(1);
  ports.settle();
  appendTexts(logs[0], "first");
  ports.loop.endTurn();
  const [announcement] = ports.disk.waiting.splice(0, 1);
  assert.deepEqual([announcement.name, announcement.path], ["sync", ANNOUNCEMENTS]);
  ports.settle();
  assert.deepEqual([logs[0].activeSegment.dirty, logs[0].durableOffset], [false, 0]);
  announcement.run();
  assert.equal(logs[0].durableOffset, 1);
});

test("a journaled record of a new epoch is durable only after its announcement, and later ones need none", () => {
  const { ports, log } = openLog({}, { flushAfterWrite: true });
  for (const text of ["synced", "journaled"]) {
    appendTexts(log, text);
    ports.settle();
  }
  log.appendAsLeader(batchOf(["announced"]), 1);
  ports.loop.endTurn();
  const [announcement] = ports.disk.waiting.splice(0, 1);
  assert.equal(announcement.path, ANNOUNCEMENTS);
  ports.settle();
  assert.equal(log.durableOffset, 2);
  announcement.run();
  assert.deepEqual([log.durableOffset, log.flushedOffset], [3, 1]);
  log.appendAsLeader(batchOf(["next"]), 1);
  ports.loop.endTurn();
  assert.ok(ports.disk.waiting.every(({ path }) => path !== ANNOUNCEMENTS));
});

test("the file of announcements stops growing, and a power loss keeps the epochs that reuse its slots", () => {
  const opened = openLog({}, { flushAfterWrite: true, journalBytes: 0 });
  const { ports, log } = opened;
  const epochs = 3000;
  for (let epoch = 0; epoch < epochs; epoch++) {
    if (epoch % 100 === 0) for (let tick = 0; tick < 3; tick++) ports.advance(2000);
    log.appendAsLeader(batchOf(["x"]), epoch);
    ports.settle();
  }
  assert.ok(ports.disk.readFile(ANNOUNCEMENTS).length < 50_000);
  assert.equal(reopenAfterCrash(opened, {}, {}, true).log.logEndOffset, epochs);
});

for (const writer of ["an earlier release", "Apache Kafka"]) {
  test(`the epochs that ${writer} has written before a crash need no announcements`, () => {
    const opened = openLog();
    const { ports, manager, log } = opened;
    if (writer === "an earlier release") log.writer.announcer.from = Number.POSITIVE_INFINITY;
    ports.settle();
    manager.checkpointNow();
    for (const epoch of [0, 1]) log.appendAsLeader(batchOf(["x"]), epoch);
    ports.settle();
    if (writer === "Apache Kafka") {
      ports.disk.remove(ANNOUNCEMENTS);
      const emptyIndex = new Uint8Array(DEFAULT_LOG_CONFIG.segmentIndexBytes);
      ports.disk.writeFileAtomicallySync(log.activeSegment.offsetIndex.path, emptyIndex);
    }
    const first = reopenAfterCrash(opened, {}, {}, true);
    first.ports.settle();
    const second = reopenAfterCrash(first, {}, {}, true);
    assert.deepEqual([first.log.logEndOffset, second.log.logEndOffset], [2, 2]);
  });
}

test("a log that is emptied during its announcement needs another one", () => {
  const { ports, logs } = emptyDurableLogs(1);
  const { waiting } = ports.disk;
  const takeAnnouncement = () =>
    waiting.splice(
      waiting.findIndex(({ path }) => path === ANNOUNCEMENTS),
      1,
    )[0];
  ports.settle();
  appendTexts(logs[0], "first");
  ports.loop.endTurn();
  const outdated = takeAnnouncement();
  ports.settle();
  logs[0].truncateTo(0, "diverged");
  appendTexts(logs[0], "second");
  ports.settle();
  outdated.run();
  const current = takeAnnouncement();
  assert.equal(current.path, ANNOUNCEMENTS);
  ports.settle();
  assert.equal(logs[0].durableOffset, 0);
  current.run();
  ports.settle();
  assert.equal(logs[0].durableOffset, 1);
});

test("if a durable log's empty file has vanished, its first record also waits for the new name", () => {
  const { ports, logs, firstWrite } = emptyDurableLogs(1);
  ports.settle();
  ports.disk.remove(logs[0].activeSegment.path);
  assert.deepEqual(firstWrite(), ["sync", "syncDirectory"]);
});

test("a stop does not wait for the folders of empty durable logs, but keeps a record that came before its folder", () => {
  const { ports, manager, logs } = emptyDurableLogs(300);
  appendTexts(logs[299], "first");
  closeCleanly({ ports, manager });
  const reopened = openManager(ports.afterCrash());
  assert.ok([...reopened.logs()].length < 100);
  assert.equal(reopened.log("t", 299)?.logEndOffset, 1);
});
