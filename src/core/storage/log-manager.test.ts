import assert from "node:assert/strict";
import { test } from "node:test";
import { DiskError } from "../ports/index.ts";
import { ErrorCode } from "../protocol/errors.ts";
import { asciiBytes, asciiText } from "./files/checkpoint-file.ts";
import { DEFAULT_LOG_CONFIG, DEFAULT_STORAGE_CONFIG, type StorageConfig } from "./log-config.ts";
import { LogManager } from "./log-manager.ts";
import { OffsetLookup } from "./log-read.ts";
import { StorageError, type StorageErrorCode } from "./storage-error.ts";
import { batchOf, offsetsOf, readNow } from "./testing/batches.ts";
import { appendTexts, closeCleanly, openLog, openManager, reopenAfterCrash, TEST_TOPIC_ID } from "./testing/opened.ts";
import { TestPorts } from "./testing/ports.ts";

function readTextFile(ports: TestPorts, path: string): string {
  return asciiText(ports.disk.readFile(path));
}

function writeFile(ports: TestPorts, path: string, content: string): void {
  ports.disk.writeFileAtomicallySync(path, asciiBytes(content));
}

function openingError(ports: TestPorts, config: Partial<StorageConfig> = {}, paths = ["/data"]): StorageError {
  try {
    LogManager.open(ports, { ...DEFAULT_STORAGE_CONFIG, clusterId: "cluster-1", nodeId: 1, ...config }, paths, {
      onDirectoryFailed: () => {},
    });
  } catch (error) {
    assert.ok(error instanceof StorageError);
    return error;
  }
  throw new Error("the directory was accepted");
}

const OTHER_TOPIC_ID = "QZH3TQyVTOCWWpLhbxpxjQ";

test("an unusable data directory is rejected with an error that names the directory", () => {
  const cases: [StorageErrorCode, (ports: TestPorts) => StorageError][] = [
    ["FOREIGN_CLUSTER", (ports) => openingError(ports, { clusterId: "other" })],
    ["FOREIGN_NODE", (ports) => openingError(ports, { nodeId: 2 })],
    ["NOT_FORMATTED", (ports) => openingError(ports, { clusterId: null }, ["/empty"])],
    [
      "LATER_RELEASE",
      (ports) => {
        writeFile(ports, "/data/holdfast.version", "format=3\nrelease=9.0.0\n");
        return openingError(ports);
      },
    ],
    [
      "DAMAGED",
      (ports) => {
        writeFile(ports, "/data/meta.properties", "nonsense\n");
        // With these files, the node would write a new one.
        for (const name of ["holdfast.inventory", "holdfast.version"]) ports.disk.remove(`/data/${name}`);
        return openingError(ports);
      },
    ],
    [
      "IN_USE",
      (ports) => {
        ports.disk.lock("/data");
        return openingError(ports);
      },
    ],
    [
      "UNUSABLE",
      (ports) => {
        ports.disk.fail = (name, path) => (name === "readFile" ? new DiskError("EACCES", path, "no access") : null);
        return openingError(ports);
      },
    ],
    [
      "NOT_FORMATTED",
      (ports) => {
        ports.disk.makeDirectory("/empty/holdfast.restoring");
        const error = openingError(ports, {}, ["/empty"]);
        assert.match(error.message, /A restore into .* has not finished\. Repeat it/);
        return error;
      },
    ],
    [
      "DUPLICATE_DIRECTORY",
      (ports) => {
        ports.disk.makeDirectory("/copy");
        writeFile(ports, "/copy/meta.properties", readTextFile(ports, "/data/meta.properties"));
        return openingError(ports, {}, ["/data", "/copy"]);
      },
    ],
  ];
  for (const [code, run] of cases) {
    const opened = openLog();
    closeCleanly(opened);
    const error = run(opened.ports);
    assert.equal(error.code, code);
    assert.match(error.message, /\/(data|empty|copy)/);
    // A directory that was rejected must not stay locked.
    if (code !== "IN_USE") assert.equal(opened.ports.disk.locks.size, 0);
  }
});

test("a clean shutdown writes the same files as Kafka, and the next startup reads them", () => {
  const opened = openLog();
  opened.log.startEpoch(0);
  for (let i = 0; i < 10; i++) appendTexts(opened.log, `r${i}`);
  opened.log.setHighWatermark(8);
  opened.log.advanceStart(3, "leader-start");
  opened.ports.settle();
  closeCleanly(opened, 42);
  const { ports } = opened;
  assert.equal(readTextFile(ports, "/data/.kafka_cleanshutdown"), '{"version":0,"brokerEpoch":42}');
  assert.equal(readTextFile(ports, "/data/recovery-point-offset-checkpoint"), "0\n1\nt 0 10\n");
  assert.equal(readTextFile(ports, "/data/replication-offset-checkpoint"), "0\n1\nt 0 8\n");
  assert.equal(readTextFile(ports, "/data/log-start-offset-checkpoint"), "0\n1\nt 0 3\n");
  assert.equal(readTextFile(ports, "/data/t-0/leader-epoch-checkpoint"), "0\n1\n0 3\n");
  assert.equal(readTextFile(ports, "/data/t-0/partition.metadata"), `version: 0\ntopic_id: ${TEST_TOPIC_ID}`);
  assert.match(readTextFile(ports, "/data/meta.properties"), /version=1[\s\S]*cluster.id=cluster-1/);
  assert.equal(ports.disk.openFiles, 0);
  const again = openLog({}, {}, ports);
  assert.equal(again.manager.brokerEpochs.previous, 42);
  assert.equal(again.log.topicId, TEST_TOPIC_ID);
  assert.equal(again.log.highWatermark, 8);
  assert.equal(again.log.logStartOffset, 3);
  assert.equal(again.log.appendEndOffset, 10);
  assert.ok(again.log.recovery.clean);
  assert.ok(!ports.disk.exists("/data/.kafka_cleanshutdown"));
});

test("the broker epoch survives an unclean shutdown only if no writes could have been lost", () => {
  for (const [flushAfterWrite, powerLost, expected] of [
    [false, false, 11],
    [false, true, -1],
    [true, true, 11],
  ] as const) {
    const opened = openLog({}, { flushAfterWrite });
    opened.manager.brokerEpochs.onRegistered(11);
    opened.manager.brokerEpochs.recordIfAlwaysFlushed();
    opened.ports.settle();
    assert.equal(reopenAfterCrash(opened, {}, { flushAfterWrite }, powerLost).manager.brokerEpochs.previous, expected);
  }
});

test("a broker that stops before registering keeps its previous epoch if no writes could have been lost", () => {
  for (const [flushAfterWrite, ends, expected] of [
    [false, ["stop", "stop"], 11],
    [false, ["stop", "kill"], 11],
    [false, ["kill", "stop"], 11],
    [false, ["reboot", "stop"], -1],
    // The first run stopped cleanly before the machine restarted, so nothing was lost.
    [false, ["stop, reboot", "kill"], 11],
    [false, ["stop, reboot", "reboot"], -1],
    [true, ["stop", "reboot"], 11],
    [true, ["reboot", "reboot"], 11],
  ] as const) {
    let opened = openLog({}, { flushAfterWrite });
    opened.manager.brokerEpochs.onRegistered(11);
    opened.manager.brokerEpochs.recordIfAlwaysFlushed();
    opened.ports.settle();
    for (const [run, end] of ends.entries()) {
      if (end.startsWith("stop")) closeCleanly(opened, run === 0 ? 11 : -1);
      opened = reopenAfterCrash(opened, {}, { flushAfterWrite }, end.endsWith("reboot"));
    }
    assert.equal(opened.manager.brokerEpochs.previous, expected, `${flushAfterWrite}: ${ends.join("; ")}`);
  }
});

test("the previous broker epoch is discarded if a run without fsync loses power before it registers", () => {
  const first = openLog({}, { flushAfterWrite: true });
  first.manager.brokerEpochs.onRegistered(11);
  first.manager.brokerEpochs.recordIfAlwaysFlushed();
  first.ports.settle();
  const second = reopenAfterCrash(first, {}, { flushAfterWrite: false });
  assert.equal(second.manager.brokerEpochs.previous, 11);
  assert.equal(reopenAfterCrash(second, {}, { flushAfterWrite: false }, true).manager.brokerEpochs.previous, -1);
});

test("after the process is killed, only data after the last checkpoint is read again", () => {
  const opened = openLog();
  for (let i = 0; i < 200; i++) appendTexts(opened.log, "x".repeat(20000));
  opened.ports.settle();
  opened.ports.advance(2500);
  opened.ports.advance(2500);
  for (let i = 0; i < 3; i++) appendTexts(opened.log, "y".repeat(20000));
  opened.ports.settle();
  const ports = opened.ports.afterCrash();
  let bytes = 0;
  const open = ports.disk.open.bind(ports.disk);
  ports.disk.open = (path, create) => {
    const file = open(path, create);
    const readSync = file.readSync.bind(file);
    file.readSync = (into, at, length, position) => {
      const read = readSync(into, at, length, position);
      bytes += read;
      return read;
    };
    return file;
  };
  const { log } = openLog({}, {}, ports);
  assert.equal(log.appendEndOffset, 203);
  assert.ok(bytes < 200000, `${bytes} bytes were read of ${log.sizeInBytes}`);
});

test("missing and damaged indexes are rebuilt", () => {
  const config = { segmentBytes: 3000, indexIntervalBytes: 200 };
  for (const harm of ["remove", "rot"] as const) {
    const opened = openLog(config);
    for (let i = 0; i < 100; i++) appendTexts(opened.log, `record ${i}`);
    opened.ports.settle();
    closeCleanly(opened);
    const { disk } = opened.ports;
    for (const path of [...disk.files.keys()].filter((one) => one.endsWith(".index"))) {
      if (harm === "remove") disk.remove(path);
      else for (let i = 4; i < disk.node(path).length; i += 8) disk.flip(path, i + 3, 77);
    }
    const { ports, log } = openLog(config, {}, opened.ports);
    assert.equal(log.appendEndOffset, 100);
    for (let offset = 0; offset < 100; offset++) {
      assert.deepEqual(offsetsOf(readNow(ports, log, offset, 1))[0], [offset, offset], `${harm} ${offset}`);
    }
    assert.equal(log.damage, null);
  }
});

test("a failed write takes only its directory offline", () => {
  const ports = new TestPorts();
  const failed: string[] = [];
  const config = { ...DEFAULT_STORAGE_CONFIG, clusterId: "cluster-1", nodeId: 1 };
  const manager = LogManager.open(ports, config, ["/a", "/b"], {
    onDirectoryFailed: (directory, error) => failed.push(`${directory.path} ${error.code}`),
  });
  manager.load({ onLogsLoaded: () => {} });
  ports.advance(1);
  const [a, b] = manager
    .directories()
    .map((directory, index) =>
      manager.create("t", TEST_TOPIC_ID, index, { config: DEFAULT_LOG_CONFIG, directoryId: directory.id }),
    );
  appendTexts(a, "kept");
  appendTexts(b, "kept");
  ports.settle();
  const calls: string[] = [];
  a.listener = {
    onLogWritten: () => calls.push("written"),
    onLogFlushed: () => {},
    onLogFailed: (error) => calls.push(error.code),
    onLogDamaged: () => {},
  };
  ports.disk.fail = (name, path) =>
    name === "write" && path.startsWith("/a/") ? new DiskError("ENOSPC", path, "no space left") : null;
  appendTexts(a, "lost");
  appendTexts(b, "kept too");
  ports.settle();
  assert.deepEqual(calls, ["ENOSPC"]);
  assert.deepEqual(failed, ["/a ENOSPC"]);
  assert.equal(a.appendAsLeader(batchOf(["x"]), 0).error, ErrorCode.KAFKA_STORAGE_ERROR);
  assert.equal(readNow(ports, a, 0).error, ErrorCode.KAFKA_STORAGE_ERROR);
  assert.equal(b.logEndOffset, 2);
  assert.deepEqual(
    manager.directories().map((directory) => directory.online),
    [false, true],
  );
  const again = openManager(ports.afterCrash(), {}, ["/a", "/b"]);
  assert.equal(again.log("t", 0)?.appendEndOffset, 1);
});

test("a failed sync is never retried", () => {
  const opened = openLog({}, { flushAfterWrite: true });
  let syncs = 0;
  opened.ports.settle();
  opened.ports.disk.fail = (name, path) => {
    if (name !== "sync" || !path.endsWith(".log")) return null;
    syncs++;
    return new DiskError("EIO", path, "input/output error");
  };
  appendTexts(opened.log, "a");
  opened.ports.settle();
  opened.ports.advance(60000);
  assert.equal(syncs, 1);
  assert.equal(opened.log.flushedOffset, 0);
  assert.ok(opened.manager.directories()[0].syncFailed);
});

test("data is rewritten on the first startup after a failed sync, and after a kill that may have hidden one", () => {
  const rewritten = (failsSync: boolean, flushAfterWrite: boolean): string[][] => {
    const first = openLog({}, { flushAfterWrite });
    first.ports.settle();
    first.ports.disk.fail = (name, path) =>
      failsSync && name === "sync" ? new DiskError("EIO", path, "input/output error") : null;
    appendTexts(first.log, "a");
    first.ports.settle();
    const runs: string[][] = [];
    let before = first;
    for (let run = 0; run < 2; run++) {
      const paths: string[] = [];
      const ports = before.ports.afterCrash();
      ports.disk.fail = (name, path) => {
        if (name === "writeSync" && path.endsWith(".log")) paths.push(path);
        return null;
      };
      before = openLog({}, { flushAfterWrite }, ports);
      assert.equal(before.log.appendEndOffset, 1);
      runs.push(paths);
    }
    return runs;
  };
  for (const failsSync of [true, false])
    assert.deepEqual(rewritten(failsSync, true), [["/data/t-0/00000000000000000000.log"], []]);
  assert.deepEqual(rewritten(false, false), [[], []]);
});

test("time-based and size-based retention remove whole segments below the high watermark", () => {
  const config = { segmentBytes: 1000, retentionMs: 1000, fileDeleteDelayMs: 100 };
  const opened = openLog(config);
  const { ports, log, manager } = opened;
  for (let i = 0; i < 40; i++) appendTexts(log, `record ${i}`);
  ports.settle();
  log.removeOldSegments();
  assert.equal(log.logStartOffset, 0);
  log.setHighWatermark(25);
  ports.clock.wall += 3600000;
  log.removeOldSegments();
  const start = log.logStartOffset;
  assert.ok(start > 10 && start <= 25, `${start}`);
  assert.equal(readNow(ports, log, start - 1).error, ErrorCode.OFFSET_OUT_OF_RANGE);
  assert.deepEqual(offsetsOf(readNow(ports, log, start, 1)), [[start, start]]);
  log.setHighWatermark(40);
  log.removeOldSegments();
  ports.settle();
  assert.equal(log.logStartOffset, 40);
  assert.equal(log.segments.all.length, 1);
  ports.advance(1000);
  const files = ports.disk.list("/data/t-0").map((entry) => entry.name);
  assert.ok(!files.some((name) => name.includes(".deleted")), files.join());
  appendTexts(log, "next");
  ports.settle();
  closeCleanly({ ports, manager });
  const again = openLog({ ...config, retentionMs: -1, retentionBytes: 2000 }, {}, ports);
  assert.equal(again.log.logStartOffset, 40);
  again.log.updateConfig({ ...DEFAULT_LOG_CONFIG, segmentBytes: 1000, retentionMs: -1, retentionBytes: 2000 });
  for (let i = 0; i < 60; i++) appendTexts(again.log, `record ${i}`);
  ports.settle();
  again.log.setHighWatermark(101);
  again.log.removeOldSegments();
  assert.ok(again.log.sizeInBytes >= 2000 && again.log.sizeInBytes < 3000, `${again.log.sizeInBytes}`);
});

test("retention removes a producer's last batch only after the snapshot that replaces it is synced", () => {
  const { ports, log } = openLog({ retentionMs: 1000 });
  log.appendAsLeader(batchOf(["a"], { producerId: 7, producerEpoch: 0, baseSequence: 0 }), 0);
  ports.settle();
  log.setHighWatermark(1);
  const startsAtSync: number[] = [];
  ports.disk.fail = (name, path) => {
    if (name === "sync" && path.endsWith("01.snapshot")) startsAtSync.push(log.logStartOffset);
    return null;
  };
  ports.clock.wall += 3_600_000;
  log.removeOldSegments();
  ports.settle();
  assert.deepEqual([startsAtSync, log.logStartOffset], [[0], 1]);
});

test("a read just past removed segments returns the next record, even if only later records are in memory", () => {
  const { ports, log, manager } = openLog({ segmentBytes: 1000, retentionMs: 1000 });
  const evictAll = () => {
    ports.settle();
    for (let tick = 0; tick < 20; tick++) manager.context.tail.tick();
    assert.equal(log.tail.length, 0);
  };
  for (let i = 0; i < 3; i++) appendTexts(log, `old ${i}`);
  evictAll();
  assert.equal(readNow(ports, log, 0).nextOffset, 3);
  log.setHighWatermark(3);
  ports.clock.wall += 3_600_000;
  log.removeOldSegments();
  ports.settle();
  assert.equal(log.logStartOffset, 3);
  appendTexts(log, "first");
  evictAll();
  appendTexts(log, "second");
  assert.deepEqual(offsetsOf(readNow(ports, log, 3))[0], [3, 3]);
});

test("a new log does not inherit the checkpointed offsets of a deleted log with the same name", () => {
  for (const restarts of [false, true]) {
    let opened = openLog();
    for (let i = 0; i < 9; i++) appendTexts(opened.log, `old ${i}`);
    opened.ports.settle();
    opened.log.setHighWatermark(9);
    opened.log.advanceStart(5, "leader-start");
    for (let i = 0; i < 4; i++) opened.ports.advance(2500);
    opened.manager.delete("t", 0, "topic-deleted");
    if (restarts) {
      const ports = opened.ports.afterCrash();
      opened = { ports, manager: openManager(ports), log: opened.log };
    }
    const log = opened.manager.create("t", OTHER_TOPIC_ID, 0, { config: DEFAULT_LOG_CONFIG });
    appendTexts(log, "new");
    // The process is killed before the next checkpoint.
    opened.ports.settle();
    const again = reopenAfterCrash({ ...opened, log }).log;
    assert.equal(again.damage, null);
    assert.deepEqual([again.logStartOffset, again.appendEndOffset, again.highWatermark], [0, 1, 0]);
  }
});

test("a kill at any moment after a topic is recreated does not give its log the old one's id or damage", () => {
  for (let steps = 0, isWritten = false; !isWritten; steps++) {
    assert.ok(steps < 50, "the new record is written");
    const { ports, manager, log } = openLog();
    appendTexts(log, "old");
    for (let i = 0; i < 4; i++) ports.advance(2500);
    manager.delete("t", 0, "topic-deleted");
    appendTexts(manager.create("t", OTHER_TOPIC_ID, 0, { config: DEFAULT_LOG_CONFIG }), "new");
    for (let i = 0; i < steps; i++) {
      ports.loop.endTurn();
      ports.disk.runOne();
    }
    const found = openManager(ports.afterCrash()).log("t", 0);
    if (found !== undefined) assert.deepEqual([found.topicId === TEST_TOPIC_ID, found.damage], [false, null]);
    isWritten = found?.appendEndOffset === 1;
  }
});

test("a stray log is reported as set aside only if it has records", () => {
  for (const isEmptied of [false, true]) {
    const { log, ports, manager } = openLog();
    appendTexts(log, "a");
    if (isEmptied) log.truncateTo(0, "diverged");
    ports.settle();
    manager.setAside("t", 0);
    const strays = [manager.context.retained.list(), manager.setAsideData].map(
      (copies) => copies.filter(({ kind }) => kind === "stray").length,
    );
    assert.deepEqual(strays, [1, isEmptied ? 0 : 1]);
  }
});

test("a stray partition's directory is renamed and kept, while a deleted partition stays deleted after a crash", () => {
  const opened = openLog();
  appendTexts(opened.log, "a");
  opened.ports.settle();
  opened.manager.setAside("t", 0);
  const names = (): string[] =>
    opened.ports.disk
      .list("/data")
      .filter((one) => one.isDirectory)
      .map((one) => one.name);
  assert.match(names()[0], /^t-0\.[0-9a-f]{32}-stray$/);
  opened.manager.create("t", TEST_TOPIC_ID, 0, { config: DEFAULT_LOG_CONFIG });
  opened.ports.settle();
  opened.manager.delete("t", 0, "topic-deleted");
  const again = openManager(opened.ports.afterCrash());
  opened.ports.settle();
  assert.deepEqual([...again.logs()], []);
});

test("a timestamp lookup finds the first record at or after the timestamp, in memory and on disk", () => {
  for (const onDisk of [false, true]) {
    const config = { segmentBytes: 2000, indexIntervalBytes: 100 };
    const opened = openLog(config);
    const base = 1_700_000_000_000;
    const times = Array.from({ length: 80 }, (_, i) => base + i * 10 - (i % 5) * 15);
    for (const [i, timestamp] of times.entries()) {
      assert.equal(opened.log.appendAsLeader(batchOf([`r${i}`], { timestamp }), 0).error, 0);
    }
    opened.ports.settle();
    if (onDisk) closeCleanly(opened);
    const { ports, log } = onDisk ? openLog(config, {}, opened.ports) : opened;
    for (const wanted of [base - 100, base, base + 95, base + 333, base + 750, base + 10000]) {
      const lookup = new Lookup(wanted);
      if (!log.offsetForTimestamp(lookup)) ports.settle();
      const expected = times.findIndex((time) => time >= wanted);
      assert.equal(lookup.offset, expected, `time ${wanted - base}`);
      assert.equal(lookup.foundTimestamp, expected < 0 ? -1 : times[expected]);
    }
    const newest = new Lookup(0);
    if (!log.offsetOfMaxTimestamp(newest)) ports.settle();
    assert.equal(newest.offset, times.indexOf(Math.max(...times)));
  }
});

class Lookup extends OffsetLookup {
  constructor(timestamp: number) {
    super();
    this.timestamp = timestamp;
  }

  override onOffsetFound(): void {}
}

test("the memory tail is limited, and small batches do not keep their receive buffer in memory", () => {
  const opened = openLog({}, { memoryTailBytes: 10000 });
  const { ports, log, manager } = opened;
  for (let i = 0; i < 20; i++) appendTexts(log, "x".repeat(1000));
  assert.ok(manager.context.tail.isBackedUpFor(log));
  ports.settle();
  assert.ok(!manager.context.tail.isBackedUpFor(log));
  assert.ok(manager.context.tail.bytes <= 10000);
  assert.deepEqual(offsetsOf(readNow(ports, log, 0, 1)), [[0, 0]]);
  const frame = new Uint8Array(100000);
  const batch = batchOf(["small"]);
  frame.set(batch, 500);
  const view = frame.subarray(500, 500 + batch.length);
  assert.equal(log.appendAsLeader(view, 0).error, 0);
  frame.fill(0);
  ports.settle();
  const read = readNow(ports, log, 20);
  assert.ok(asciiText(read.chunks[0]).includes("small"));
});

test("a follower keeps the leader's offsets and epochs, and rejects inconsistent batches", () => {
  const { ports, log } = openLog();
  const leader = openLog();
  for (let i = 0; i < 5; i++) assert.equal(leader.log.appendAsLeader(batchOf([`r${i}`, "x"]), i).error, 0);
  const all = readNow(leader.ports, leader.log, 0);
  const bytes = Uint8Array.from(all.chunks.flatMap((chunk) => [...chunk]));
  const result = log.appendAsFollower(bytes.slice(0, bytes.length - 3));
  assert.equal(result.error, 0);
  assert.equal(log.appendEndOffset, 8);
  assert.deepEqual(
    log.epochs.entries.map((entry) => entry.startOffset),
    [0, 2, 4, 6],
  );
  assert.equal(log.appendAsFollower(bytes.slice()).error, ErrorCode.OFFSET_OUT_OF_RANGE);
  const rotten = batchOf(["z"], { baseOffset: 8, leaderEpoch: 4 });
  rotten[rotten.length - 1] ^= 1;
  assert.equal(log.appendAsFollower(rotten).error, ErrorCode.CORRUPT_MESSAGE);
  assert.equal(log.appendAsFollower(batchOf(["z"], { baseOffset: 8, leaderEpoch: 9 }), 8).bytes, 0);
  assert.equal(log.appendEndOffset, 8);
  log.truncateFullyAndStartAt(50, "leader-start");
  assert.equal(log.appendAsFollower(batchOf(["z"], { baseOffset: 50, leaderEpoch: 9 })).error, 0);
  ports.settle();
  assert.equal(log.logStartOffset, 50);
  assert.equal(log.logEndOffset, 51);
});

test("the metadata log is not listed among the partitions, and is always synced", () => {
  const opened = openLog();
  const log = opened.manager.openMetadataLog("/data", DEFAULT_LOG_CONFIG);
  log.startEpoch(1);
  const result = log.appendAsLeader(Uint8Array.from([...batchOf(["a"]), ...batchOf(["b", "c"])]), 1, "raft");
  assert.deepEqual([result.firstOffset, result.lastOffset], [0, 2]);
  opened.ports.settle();
  assert.equal(log.flushedOffset, 3);
  assert.equal(opened.manager.log("__cluster_metadata", 0), undefined);
  closeCleanly(opened);
  const again = openLog({}, {}, opened.ports);
  assert.equal([...again.manager.logs()].length, 1);
  assert.equal(again.manager.openMetadataLog("/data", DEFAULT_LOG_CONFIG).appendEndOffset, 3);
});

test("the first retention check runs soon after startup", () => {
  const opened = openLog({ segmentBytes: 1000, retentionMs: 1000 }, { firstRetentionCheckMs: 30_000 });
  const { ports, log } = opened;
  for (let i = 0; i < 40; i++) appendTexts(log, `record ${i}`);
  ports.settle();
  log.setHighWatermark(40);
  ports.advance(29_000);
  assert.equal(log.logStartOffset, 0);
  ports.advance(2000);
  assert.equal(log.logStartOffset, 40);
});

test("a cordoned directory gets new logs only if no other directory is available", () => {
  const ports = new TestPorts();
  const manager = openManager(ports, { cordonedDirectories: ["/a"] }, ["/a", "/b"]);
  const directories = () => [...manager.logs()].map((log) => log.parentDirectory);
  const create = (partition: number) => manager.create("t", TEST_TOPIC_ID, partition, { config: DEFAULT_LOG_CONFIG });
  create(0);
  create(1);
  assert.deepEqual(directories(), ["/b", "/b"]);
  const { cleaner, producerIdExpirationMs } = DEFAULT_STORAGE_CONFIG;
  manager.reconfigure({ diskReserveBytes: -1, cleaner, producerIdExpirationMs, cordonedDirectories: ["/a", "/b"] });
  create(2);
  assert.deepEqual(directories(), ["/b", "/b", "/a"]);
  assert.deepEqual(
    manager.directories().map(({ cordoned }) => cordoned),
    [true, true],
  );
});

test("if many logs are created at once, most defer creating their directory until the first append", () => {
  const ports = new TestPorts();
  const manager = openManager(ports);
  for (let i = 0; i < 1000; i++) manager.create("many", TEST_TOPIC_ID, i, { config: DEFAULT_LOG_CONFIG });
  const directories = () => ports.disk.list("/data").filter(({ name }) => name.startsWith("many-")).length;
  ports.settle();
  const few = directories();
  assert.ok(few < 100, `${few} have a directory`);
  const last = manager.log("many", 999);
  assert.ok(last !== undefined);
  appendTexts(last, "x");
  ports.settle();
  assert.equal(directories(), few + 1);
  assert.equal(readTextFile(ports, "/data/many-999/partition.metadata"), `version: 0\ntopic_id: ${TEST_TOPIC_ID}`);
  manager.delete("many", 998, "topic-deleted");
  closeCleanly({ ports, manager });
  const again = openManager(ports);
  assert.equal([...again.logs()].length, few + 1);
  assert.equal(again.log("many", 999)?.appendEndOffset, 1);
});
