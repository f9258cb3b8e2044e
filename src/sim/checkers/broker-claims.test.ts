import assert from "node:assert/strict";
import { test } from "node:test";
import { writeInt64 } from "../../core/base/bytes.ts";
import { buildBatch } from "../../core/protocol/records/builder.ts";
import { productionParts } from "../broker.ts";
import { METADATA_FOLDER } from "../data-directories.ts";
import { SIM_CODECS } from "../ports.ts";
import { scenarioWithoutMoves } from "../scenario.ts";
import { World } from "../world.ts";
import { checkTable } from "./compacted-log.ts";
import { readBatches } from "./disk-log.ts";
import { PartitionChecker } from "./partition-checker.ts";
import type { LogProbe, RaftProbe } from "./probes.ts";
import { RetentionChecker } from "./retention-checker.ts";

const SEGMENT = "/data/t-0/00000000000000000000.log";
const DAMAGE = { offset: 0, detail: "it says so" };
const LOG = {
  directory: "/data/t-0",
  logStartOffset: 0,
  localLogStartOffset: 0,
  logEndOffset: 1,
  appendEndOffset: 1,
  damage: null,
} as LogProbe;

function batchOf(value: number): Uint8Array {
  return buildBatch({ timestamp: 0 }, [{ key: Uint8Array.of(65), value: Uint8Array.of(value) }], SIM_CODECS);
}

/** Returns a node that has one committed batch of a compacted log. */
function setUp() {
  const world = new World(scenarioWithoutMoves(1), productionParts(), false);
  const [{ node, damage }] = world.checker.states;
  const disk = node.disk.portFor(world.simulation.startProcess(node.machine, "test"));
  disk.makeDirectory(LOG.directory);
  disk.writeFileAtomicallySync(SEGMENT, batchOf(1));
  const [batch] = readBatches(batchOf(1), [], true);
  const checker = new PartitionChecker("t-0", true);
  checker.onAppend(node.id, batch, true);
  checker.commit(checker.shadow(node.id), 1);
  return { world, metadata: world.checker.metadata, node, damage, disk, batch, checker };
}

test("a broker may call a log damaged only after a fault", () => {
  const { damage, checker } = setUp();
  const claim = (): void => damage.checkClaim(checker, { ...LOG, damage: DAMAGE });
  assert.throws(claim, /no fault caused/);
  damage.onDamaged([SEGMENT]);
  claim();
});

test("truncated records may vanish only if the metadata has removed their replica", () => {
  const { node, damage, checker } = setUp();
  damage.beforeTruncation(checker, LOG, 0);
  node.disk.removeTree(LOG.directory);
  assert.throws(() => damage.checkRemovals(), /deleted its intact copy/);
  checker.shadow(node.id).onMovedAway();
  damage.checkRemovals();
});

test("a truncation may delete a repair's new file only if the old one is still there", () => {
  for (const old of ["damaged", "intact", "gone"]) {
    const { node, damage, disk, checker } = setUp();
    if (old === "gone") node.disk.removeTree(LOG.directory);
    disk.makeDirectory(LOG.directory);
    if (old === "damaged") disk.writeFileAtomicallySync(SEGMENT, new Uint8Array(0));
    disk.writeFileAtomicallySync(`${SEGMENT}.swap`, batchOf(1));
    damage.beforeTruncation(checker, LOG, 0);
    node.disk.removeTree(LOG.directory);
    if (old === "damaged") damage.checkRemovals();
    else assert.throws(() => damage.checkRemovals(), /deleted its intact copy/, old);
  }
});

test("a segment that the broker does not list counts, unless a fault has brought it back", () => {
  const { node, disk, checker } = setUp();
  const stray = SEGMENT.replace("0.log", "1.log");
  disk.writeFileAtomicallySync(stray, batchOf(2));
  node.wasEverDamaged = true;
  const log = { ...LOG, segments: { all: [{ path: SEGMENT, transactionIndex: { transactions: () => [] } }] } };
  assert.throws(() => checkTable(node, checker, log), /instead of/);
  node.revivedFiles.add(stray);
  checkTable(node, checker, log);
});

test("a voter may start with a diverging log only if a fault has damaged it, and the voter has noticed", () => {
  const { metadata, node, batch } = setUp();
  metadata.log.onAppend(node.id, { ...batch, epoch: 1 }, true);
  metadata.log.onAppend(2, { ...batch, epoch: 2 }, true);
  metadata.log.commit(metadata.log.shadow(2), 1);
  const start = (damage: LogProbe["damage"]): void =>
    metadata.inspect(node, { epoch: 2, highWatermark: 1, log: { ...LOG, damage } } as RaftProbe);
  assert.throws(() => start(DAMAGE), /not committed/);
  metadata.onDamaged(node, [METADATA_FOLDER]);
  assert.throws(() => start(null), /not committed/);
  start(DAMAGE);
});

test("only the quorum's leader commits, at the latest while it resigns, and only with a majority", () => {
  const { metadata, node, batch } = setUp();
  metadata.log.onAppend(node.id, batch, true);
  const inspect = (isLeader: boolean, highWatermark: number): void =>
    metadata.inspect(node, { isLeader, epoch: 1, highWatermark, log: { ...LOG, durableOffset: 1 } } as RaftProbe);
  assert.throws(() => inspect(false, 1), /only 0 is committed/);
  inspect(true, 0);
  assert.throws(() => inspect(false, 1), /only the nodes \[1\]/);
  metadata.log.shadow(2).onFlushed(1);
  inspect(false, 1);
});

test("a log may start later without a limit or request only if the metadata has deleted its topic", () => {
  const raiseStart = (isDeleted: boolean): void => {
    const { world, node, checker } = setUp();
    checker.isDeleted = isDeleted;
    new RetentionChecker(world).inspect(node.id, checker, { ...LOG, topic: "t", logStartOffset: 1 });
  };
  assert.throws(() => raiseStart(false), /no config or request/);
  raiseStart(true);
});

test("a log may start after a young record only if a compaction has seen the record that replaces it", () => {
  const raiseStart = (compactedBelow: number, logStartOffset: number): void => {
    const { world, node, checker } = setUp();
    const bytes = batchOf(2);
    writeInt64(bytes, 0, 1);
    checker.onAppend(node.id, readBatches(bytes, [], true)[0], true);
    checker.commit(checker.shadow(node.id), 2);
    checker.compactedBelow = compactedBelow;
    new RetentionChecker(world).inspect(node.id, checker, { ...LOG, topic: "t", logStartOffset });
  };
  raiseStart(2, 1);
  assert.throws(() => raiseStart(1, 1), /lets offset 0 go/);
  assert.throws(() => raiseStart(2, 2), /lets offset 1 go/);
});

test("a broker may find a hole only after a fault", () => {
  const { damage } = setUp();
  const find = (): void => damage.onHole(LOG, `${SEGMENT} is missing or empty`);
  assert.throws(find, /no fault caused/);
  damage.onDamaged([SEGMENT]);
  find();
});
