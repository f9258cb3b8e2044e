import assert from "node:assert/strict";
import { test } from "node:test";
import { setBaseOffset, setPartitionLeaderEpoch } from "../../protocol/records/batch.ts";
import { DAMAGE_FILE, QUORUM_STATE } from "../files/file-names.ts";
import { DEFAULT_LOG_CONFIG, DEFAULT_STORAGE_CONFIG } from "../log-config.ts";
import { LogManager } from "../log-manager.ts";
import { batchOf, readNow } from "../testing/batches.ts";
import {
  appendTexts,
  closeCleanly,
  crashAt,
  type OpenedLog,
  openLog,
  reopenAfterCrash,
  TEST_TOPIC_ID,
} from "../testing/opened.ts";
import { TestPorts } from "../testing/ports.ts";

const DAMAGE_PATH = `/data/t-0/${DAMAGE_FILE}`;

function closedLog(...texts: string[]): OpenedLog {
  const opened = openLog();
  for (const text of texts) appendTexts(opened.log, text);
  opened.ports.settle();
  closeCleanly(opened);
  return opened;
}

/** Replaces the file of a stopped log with that of another log, and opens the log again. */
function withFileOf(other: OpenedLog, { ports, log }: OpenedLog): OpenedLog {
  const { path } = log.activeSegment;
  ports.disk.writeFileAtomicallySync(path, other.ports.disk.readFile(path));
  return openLog({}, {}, ports);
}

test("the file of another log is noticed although it starts with the same batch", () => {
  const { log } = withFileOf(closedLog("same", "x", "y"), closedLog("same", "a", "b"));
  assert.deepEqual([log.damage?.offset, log.logEndOffset], [1, 1]);
});

test("the later segments of another log's folder do not count as this log's newest records", () => {
  const own = closedLog("a", "b");
  const other = openLog();
  appendTexts(other.log, "x", "y");
  other.log.roll();
  appendTexts(other.log, "z");
  other.ports.settle();
  const later = other.log.activeSegment.path;
  own.ports.disk.writeFileAtomicallySync(later, other.ports.disk.readFile(later));
  const { path } = own.log.activeSegment;
  own.ports.disk.writeFileAtomicallySync(path, other.ports.disk.readFile(path));
  const { log } = openLog({}, {}, own.ports);
  assert.deepEqual([log.damage?.offset, log.logEndOffset], [0, 0]);
});

/** Opens the partitions 0 and 1. Partition 1 has the segments [a] [b] [c], and partition 0 has none of their batches. */
function twoYoungLogs(): OpenedLog & { swap(): void } {
  const opened = openLog();
  const { ports, manager, log } = opened;
  const other = manager.create("t", log.topicId, 1, { config: log.config });
  for (const text of ["x", "y", "z", "!"]) appendTexts(log, text);
  for (const text of ["a", "b", "c"]) {
    if (text !== "a") other.roll();
    appendTexts(other, text);
    ports.settle();
  }
  const swap = () => {
    ports.disk.rename("/data/t-0", "/data/swapped");
    ports.disk.rename("/data/t-1", "/data/t-0");
    ports.disk.rename("/data/swapped", "/data/t-1");
  };
  return { ...opened, swap };
}

test("folders that were swapped before the inventory listed them keep none of each other's records", () => {
  const opened = twoYoungLogs();
  opened.swap();
  const { manager } = reopenAfterCrash(opened);
  for (const partition of [0, 1]) {
    const log = manager.log("t", partition);
    assert.deepEqual([log?.damage?.offset, log?.logEndOffset], [0, 0]);
  }
});

for (const sign of [`holdfast.owner.${TEST_TOPIC_ID}.1`, QUORUM_STATE]) {
  test(`a log whose records were all deleted adopts nothing from a folder with ${sign}`, () => {
    const own = openLog();
    own.log.truncateFullyAndStartAt(2, "leader-start");
    own.ports.settle();
    closeCleanly(own);
    const { ports, log } = closedLog("w", "x", "y", "z");
    for (const { name } of own.ports.disk.list("/data/t-0")) own.ports.disk.remove(`/data/t-0/${name}`);
    own.ports.disk.writeFileAtomicallySync(log.activeSegment.path, ports.disk.readFile(log.activeSegment.path));
    own.ports.disk.open(`/data/t-0/${sign}`, true).close();
    assert.equal(openLog({}, {}, own.ports).log.logEndOffset, 2);
  });
}

test("a damaged log whose folder is emptied as well still knows how long it was", () => {
  const opened = withFileOf(closedLog("x", "y"), closedLog("a", "b"));
  closeCleanly(opened);
  const { ports } = opened;
  for (const { name } of ports.disk.list("/data/t-0")) ports.disk.remove(`/data/t-0/${name}`);
  assert.equal(openLog({}, {}, ports).log.damage?.expectedEnd, 2);
});

test("a running log takes over a folder that has replaced its own, and sets the other log's segments aside", () => {
  const { ports, log, swap } = twoYoungLogs();
  swap();
  log.roll();
  const names = ports.disk.list("/data/t-0").map(({ name }) => name);
  assert.deepEqual(
    names.filter((name) => name.startsWith("holdfast.owner")),
    [`holdfast.owner.${log.topicId}.0`],
  );
  const [{ path }] = log.context.retained.list();
  assert.ok(ports.disk.exists(`${path}/00000000000000000002.log`));
});

test("a log that was empty at a clean stop does not adopt another log's records", () => {
  const empty = openLog();
  empty.log.activeSegment.file.open(true);
  empty.ports.settle();
  closeCleanly(empty);
  const opened = withFileOf(closedLog("x"), empty);
  for (const { log } of [opened, reopenAfterCrash(opened)])
    assert.deepEqual([log.damage?.offset, log.logEndOffset], [0, 0]);
});

test("after a kill, the file of another log is noticed in a segment that is too new for the inventory", () => {
  const own = openLog();
  appendTexts(own.log, "a");
  own.ports.settle();
  const { log } = withFileOf(closedLog("x", "y"), { ...own, ports: own.ports.afterCrash() });
  assert.deepEqual([log.damage?.offset, log.logEndOffset], [0, 0]);
});

test("no batch of another log's file is adopted, although its later offsets would fit", () => {
  const own = openLog();
  appendTexts(own.log, "a", "b");
  own.log.roll();
  for (const text of ["c", "d", "e"]) appendTexts(own.log, text);
  own.log.roll();
  appendTexts(own.log, "f");
  own.ports.settle();
  const other = closedLog("u", "v", "w", "x", "y");
  const { path } = own.log.segments.all[1];
  own.ports.disk.writeFileAtomicallySync(path, other.ports.disk.readFile(other.log.activeSegment.path));
  const { log } = reopenAfterCrash(own);
  assert.deepEqual(
    log.holes.all.map(({ from, to }) => [from, to]),
    [[2, 5]],
  );
});

test("a log that was empty at a kill does not adopt another log's records", () => {
  const { ports, log, manager } = openLog();
  log.activeSegment.file.open(true);
  ports.settle();
  manager.checkpointNow();
  ports.settle();
  const opened = withFileOf(closedLog("x"), { log, manager, ports: ports.afterCrash() });
  assert.deepEqual([opened.log.logEndOffset, opened.log.isUnverified], [0, true]);
  assert.equal(opened.manager.setAsideData.length, 1);
});

test("a log that a truncation has emptied adopts no other log's records, but keeps its own next ones", () => {
  for (const isWritten of [false, true]) {
    const { ports, log, manager } = openLog({}, { flushAfterWrite: true });
    appendTexts(log, "a");
    ports.settle();
    log.truncateTo(0, "diverged");
    ports.settle();
    manager.checkpointNow();
    ports.settle();
    if (isWritten) appendTexts(log, "b");
    ports.settle();
    const crashed = ports.afterCrash();
    crashed.disk.boot = "boot-2";
    const opened = isWritten ? openLog({}, {}, crashed) : withFileOf(closedLog("x"), { log, manager, ports: crashed });
    assert.equal(opened.log.logEndOffset, isWritten ? 1 : 0);
  }
});

test("once the ends are lost, a start that is killed at any step neither drops nor trusts a log's last records", () => {
  for (let steps = 0, hasMore = true; hasMore; steps++) {
    const first = openLog();
    first.log.activeSegment.file.open(true);
    first.ports.settle();
    first.manager.checkpointNow();
    first.ports.settle();
    appendTexts(first.log, "a");
    first.ports.settle();
    const ports = first.ports.afterCrash();
    ports.disk.remove("/data/holdfast.ends");
    const config = { ...DEFAULT_STORAGE_CONFIG, clusterId: "cluster-1", nodeId: 1 };
    LogManager.open(ports, config, ["/data"], { onDirectoryFailed: () => {} }).load({ onLogsLoaded: () => {} });
    for (let step = 0; step < steps; step++) hasMore = ports.disk.runOne();
    const { log } = openLog({}, {}, ports.afterCrash());
    assert.deepEqual([log.logEndOffset, log.damage, log.isUnverified], [1, null, true], `after ${steps} steps`);
  }
});

test("a log that was listed as empty keeps its first records if the ends file is cut or has flipped bits", () => {
  for (const damage of [
    (bytes: Uint8Array) => bytes.subarray(0, 45),
    (bytes: Uint8Array) => bytes.map((byte, at) => (at % 32 === 20 && at > 32 ? byte ^ 1 : byte)),
  ]) {
    const first = openLog({}, {}, closedLog().ports);
    appendTexts(first.log, "a");
    first.ports.settle();
    const ports = first.ports.afterCrash();
    ports.disk.writeFileAtomicallySync("/data/holdfast.ends", damage(ports.disk.readFile("/data/holdfast.ends")));
    const { log } = openLog({}, {}, ports);
    assert.deepEqual([log.logEndOffset, log.damage, log.isUnverified], [1, null, true]);
  }
});

test("a copy of the ends file is not believed, because it may be outdated", () => {
  const withIdentity = (ports: TestPorts, identity: string) => {
    const open = ports.disk.open.bind(ports.disk);
    ports.disk.open = (path, create) =>
      Object.assign(open(path, create), { identity: () => (path.endsWith(".ends") ? identity : "") });
    return openLog({}, {}, ports);
  };
  for (const identity of ["original", "copy"]) {
    const { ports, log } = withIdentity(new TestPorts(), "original");
    appendTexts(log, "a");
    ports.settle();
    const crashed = ports.afterCrash();
    crashed.disk.open(log.activeSegment.path, false).truncate(0);
    const { damage, isUnverified } = withIdentity(crashed, identity).log;
    assert.deepEqual([damage?.expectedEnd, isUnverified], [identity === "copy" ? undefined : 1, true]);
  }
});

test("a truncation removes the holes above it", () => {
  const { ports, log } = openLog({}, {}, closedLog("a", "b", "c").ports);
  ports.disk.flip(log.activeSegment.path, log.activeSegment.size - 2);
  readNow(ports, log, 0);
  assert.equal(log.holes.all.length, 1);
  log.truncateTo(2, "diverged");
  appendTexts(log, "new");
  assert.deepEqual(log.holes.all, []);
});

test("a damaged log keeps its damage file until the bytes that it rejected are durably gone", () => {
  const { ports, log } = withFileOf(closedLog("x", "y"), closedLog("a", "b"));
  const state = () => [ports.disk.readFile(log.activeSegment.path).length > 0, ports.disk.exists(DAMAGE_PATH)];
  log.truncateTo(0, "diverged");
  log.clearDamage();
  assert.deepEqual(state(), [true, true]);
  ports.settle();
  assert.deepEqual(state(), [false, false]);
});

test("a shutdown that begins while the logs are loading does not claim to be clean", () => {
  const opened = openLog();
  appendTexts(opened.log, "never synced");
  opened.ports.settle();
  const ports = opened.ports.afterCrash();
  const config = { ...DEFAULT_STORAGE_CONFIG, clusterId: "cluster-1", nodeId: 1 };
  const manager = LogManager.open(ports, config, ["/data"], { onDirectoryFailed: () => {} });
  manager.load({ onLogsLoaded: () => {} });
  ports.settle();
  closeCleanly({ ports, manager });
  assert.equal(ports.disk.exists("/data/.kafka_cleanshutdown"), false);
  assert.equal(openLog({}, {}, ports).log.logEndOffset, 1);
});

test("a crash while a log restarts at a higher offset is not mistaken for damage", () => {
  const opened = openLog();
  appendTexts(opened.log, "old");
  opened.ports.settle();
  opened.log.truncateFullyAndStartAt(100, "leader-start");
  assert.equal(reopenAfterCrash(opened).log.damage, null);
});

test("without an inventory, a raised leader epoch costs only its own batch", () => {
  const opened = openLog();
  for (const epoch of [0, 0, 0, 5, 5]) opened.log.appendAsLeader(batchOf(["x"]), epoch);
  const { ports, log } = opened;
  ports.settle();
  closeCleanly(opened);
  ports.disk.remove("/data/holdfast.inventory");
  ports.disk.flip(log.activeSegment.path, log.activeSegment.size / 5 + 15, 8);
  const reopened = openLog({}, {}, ports).log;
  assert.deepEqual(
    reopened.holes.all.map(({ from, to }) => [from, to]),
    [[1, 2]],
  );
  assert.equal(reopened.logEndOffset, 5);
});

test("the scrubber finds a changed leader epoch in metadata from before the last restart", () => {
  const opened = openLog();
  const { ports } = opened;
  const written = opened.manager.openMetadataLog("/data", DEFAULT_LOG_CONFIG);
  for (const epoch of [3, 3, 4, 4, 6]) written.appendAsLeader(batchOf(["x"]), epoch, "raft");
  ports.settle();
  closeCleanly(opened);
  const log = openLog({}, { scrubIntervalMs: 1000 }, ports).manager.openMetadataLog("/data", DEFAULT_LOG_CONFIG);
  const holeStartsAfterScrub = (): number[] => {
    for (let i = 0; i < 3; i++) ports.advance(1000);
    return log.holes.all.map(({ from }) => from);
  };
  assert.deepEqual(holeStartsAfterScrub(), []);
  ports.disk.flip(log.activeSegment.path, (2 * log.activeSegment.size) / 5 + 15, 4);
  assert.deepEqual(holeStartsAfterScrub(), [2]);
});

test("the scrubber checks the file even if the records are still in memory", () => {
  const { ports, log } = openLog({}, { scrubIntervalMs: 1000 });
  appendTexts(log, "a");
  ports.settle();
  ports.disk.flip(log.activeSegment.path, 65);
  for (let i = 0; i < 3; i++) ports.advance(1000);
  assert.deepEqual([log.tail.startOffset, log.holes.all.at(0)?.from], [0, 0]);
});

test("a truncation does not index a batch whose offset is damaged", () => {
  const opened = openLog({ indexIntervalBytes: 1 });
  for (let i = 0; i < 8; i++) opened.log.appendAsLeader(batchOf(["x"], { timestamp: 1000 + i }), 0);
  opened.ports.settle();
  closeCleanly(opened);
  const { ports, log } = openLog({ indexIntervalBytes: 1 }, {}, opened.ports);
  const { path, size } = log.activeSegment;
  ports.disk.flip(path, (size / 8) * 5 + 7, 4);
  log.truncateTo(6, "diverged");
  assert.deepEqual([log.damage?.reason, log.activeSegment.offsetOfMaxTimestamp], ["holes", 5]);
});

test("no flipped bit in the version stamp makes a directory look like a later release's", () => {
  const path = "/data/holdfast.version";
  const { ports } = closedLog("a");
  const stamp = ports.disk.readFile(path);
  for (let bit = 0; bit < 8 * stamp.length; bit++) {
    const flipped = stamp.map((byte, at) => (at === bit >> 3 ? byte ^ (1 << (bit & 7)) : byte));
    ports.disk.writeFileAtomicallySync(path, flipped);
    const opened = openLog({}, {}, ports);
    assert.equal(opened.log.logEndOffset, 1, `bit ${bit}`);
    closeCleanly(opened);
  }
});

test("a directory whose meta.properties and inventory are both ruined still opens with its records", () => {
  const { ports } = closedLog("a");
  for (const name of ["meta.properties", "holdfast.inventory"])
    ports.disk.writeFileAtomicallySync(`/data/${name}`, new Uint8Array(40));
  assert.equal(openLog({}, {}, ports).log.logEndOffset, 1);
});

test("a gap above the recovery point is compaction in a killed Apache Kafka's log, and a torn write in ours", () => {
  for (const isKafka of [true, false]) {
    const opened = openLog();
    for (const text of ["a", "b", "c"]) {
      opened.log.roll();
      appendTexts(opened.log, text);
    }
    opened.ports.settle();
    const ports = opened.ports.afterCrash();
    const { disk } = ports;
    disk.boot = "another boot";
    disk.remove(opened.log.segments.all[1].path);
    for (const { name } of disk.list("/data"))
      if (isKafka && name.startsWith("holdfast.")) disk.remove(`/data/${name}`);
    const { log, manager } = openLog({ compact: true }, {}, ports);
    const setAside = manager.setAsideData.map(({ fromOffset, toOffset }) => [fromOffset, toOffset]);
    assert.deepEqual([log.logEndOffset, log.damage, setAside], isKafka ? [3, null, []] : [1, null, [[2, 3]]]);
  }
});

/** Ways to lose whole batches of the segments [0 2] [4 6] [8 10] [12], and the offsets that are then missing. */
const LOSSES: Record<string, { lose(disk: TestPorts["disk"], paths: string[]): void; missing: number[] }> = {
  nothing: { lose: () => {}, missing: [] },
  "its first segment's bytes": {
    lose: (disk, [path]) => disk.writeFileAtomicallySync(path, new Uint8Array(0)),
    missing: [0, 2],
  },
  "a whole segment": { lose: (disk, [, path]) => disk.remove(path), missing: [4, 6] },
  "a segment's last batch": {
    lose: (disk, [, path]) => disk.writeFileAtomicallySync(path, disk.readFile(path).slice(0, batchOf(["x"]).length)),
    missing: [6],
  },
};

for (const [loss, { lose, missing }] of Object.entries(LOSSES))
  test(`a follower that has just copied a compacted log knows that it has lost ${loss}`, () => {
    const offsets = [0, 2, 4, 6, 8, 10, 12];
    for (const checkpointBefore of offsets) {
      const opened = openLog({ compact: true });
      for (const offset of offsets) {
        if (offset % 4 === 0) opened.log.roll();
        if (offset === checkpointBefore) for (let i = 0; i < 7; i++) opened.ports.advance(1000);
        const batch = batchOf(["x"]);
        setBaseOffset(batch, 0, offset);
        setPartitionLeaderEpoch(batch, 0, 0);
        assert.equal(opened.log.appendAsFollower(batch).error, 0);
      }
      opened.ports.settle();
      const ports = opened.ports.afterCrash();
      const paths = opened.log.segments.all.map(({ path }) => path);
      lose(ports.disk, paths);
      const { log } = openLog({ compact: true }, {}, ports);
      const isKnown = (offset: number) => log.holes.all.some(({ from, to }) => from <= offset && offset < to);
      const where = `checkpoint before ${checkpointBefore}`;
      assert.deepEqual([log.logEndOffset, log.holes.all.length > 0], [13, missing.length > 0], where);
      assert.deepEqual(missing.filter(isKnown), missing, where);
    }
  });

test("an empty log does not inherit the records of a folder that replaces its own while it runs", () => {
  const opened = openLog({}, { flushAfterWrite: true });
  const { ports, manager, log } = opened;
  const other = manager.create("t", TEST_TOPIC_ID, 1, { config: log.config });
  appendTexts(other, "foreign");
  ports.advance(5000);
  ports.disk.rename(log.directory, "/away");
  ports.disk.rename(other.directory, log.directory);
  log.restoreLostDirectory();
  const restarted = reopenAfterCrash(opened, {}, { flushAfterWrite: true });
  assert.deepEqual([restarted.log.logEndOffset, restarted.log.damage], [0, null]);
});

test("a crash while a truncated segment has rolled, but still has its full length, leaves no hole", () => {
  const { ports, log } = openLog();
  for (const text of ["a", "b", "c"]) appendTexts(log, text);
  ports.advance(120_000);
  const hasCrashed = crashAt(ports, "truncate", log.segments.first.path);
  log.truncateTo(2, "diverged");
  log.roll();
  ports.advance(1000);
  assert.ok(hasCrashed());
  const again = openLog({}, {}, ports.afterCrash()).log;
  assert.deepEqual([again.holes.all, again.damage, again.appendEndOffset >= 2], [[], null, true]);
});
