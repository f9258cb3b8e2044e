import type { ScenarioCluster } from "../scenario-cluster.ts";
import { checkTable } from "./compacted-log.ts";
import { readIntactBatches, readLogDirectory } from "./disk-log.ts";
import type { NodeState } from "./node-state.ts";
import type { PartitionChecker } from "./partition-checker.ts";
import type { LogProbe } from "./probes.ts";

/** Compares a log that was just loaded with the checker's copy, and then updates the copy. */
export function reconcileLoadedLog(
  world: ScenarioCluster,
  state: NodeState,
  log: LogProbe,
  checker: PartitionChecker,
): void {
  const shadow = checker.shadow(state.node.id);
  if (shadow.allowedDeletions > 0 && log.logEndOffset === 0 && shadow.end > 0) {
    shadow.allowedDeletions--;
    shadow.restartAt(0);
    world.count("replica moved back");
  }
  const { end, flushed } = shadow;
  if (shadow.batches.length > 0) world.count("log recovered");
  if (log.recovery.journalBytes > 0) world.count("records restored from the journal");
  // After a failed sync, the page cache may lose any page that was not durable yet.
  const [hole] = log.holes.all;
  if (hole !== undefined && state.node.damaged && hole.from >= flushed) state.damage.onDamaged([log.directory]);
  if (hasRegainedDamage(state, log, shadow.start)) state.damage.onDamaged([log.directory]);
  state.damage.onLoaded(checker, log);
  const isHit = state.damage.isHit(checker);
  if (isHit) {
    // A damaged log may have lost anything. The other checks see to it that the loss does no harm.
    const batches = state.damage.presumedBatches(checker, log);
    shadow.restartAt(log.localLogStartOffset);
    shadow.batches = batches;
    if (log.damage !== null || log.holes.all.length > 0) world.count("corruption found");
  } else reconcileIntactLog(state, log, checker);
  shadow.start = log.localLogStartOffset;
  shadow.end = log.logEndOffset;
  shadow.written = shadow.end;
  shadow.flushed = Math.min(Math.max(log.durableOffset, isHit ? 0 : flushed), shadow.end);
  if (!isHit) checkTable(state.node, checker, log);
  if (shadow.end < end) world.count("log tail lost in a restart");
}

/** A power loss can undo the removal of a segment, whose damage had counted as gone. */
function hasRegainedDamage({ node, damage, lostPower }: NodeState, log: LogProbe, formerStart: number): boolean {
  if (!damage.wasEverHit || !lostPower || log.localLogStartOffset >= formerStart) return false;
  let offset = log.localLogStartOffset;
  for (const { base, last } of readIntactBatches(node.disk, log.directory, offset)) {
    if (base > offset) break;
    offset = Math.max(offset, last + 1);
  }
  return offset < Math.min(formerStart, log.logEndOffset);
}

/** The log must contain every durable record, and no record that was never written. */
function reconcileIntactLog(state: NodeState, log: LogProbe, checker: PartitionChecker): void {
  const { node } = state;
  const shadow = checker.shadow(node.id);
  // Damage below the log start offset is never repaired, so the reader must skip it.
  const found = state.damage.wasEverHit
    ? readIntactBatches(node.disk, log.directory, log.localLogStartOffset).filter(({ last }) => last < log.logEndOffset)
    : readLogDirectory(node.disk, log.directory, log.logEndOffset);
  const lossy = state.lostPower || node.damaged;
  let required = lossy ? shadow.flushed : shadow.written;
  // A log that was emptied to restart at a higher offset has nothing to lose until its next write.
  // If the disk failed while the log was being emptied, the old records may still exist.
  if (shadow.batches.length === 0 || shadow.batches[0].base >= required) required = 0;
  if (log.logEndOffset < required) {
    checker.fail(
      14,
      `node ${node.id} restarted with log end ${log.logEndOffset}, but had ${lossy ? "fsynced" : "written"} up to ${required}`,
    );
  }
  const before = shadow.batches.slice();
  shadow.restartAt(log.localLogStartOffset);
  for (const stored of found) {
    const batch = checker.originalOf(stored) ?? stored;
    if (batch.last < log.localLogStartOffset) continue;
    checker.fillGap(shadow, batch.base);
    if (shadow.batches.length === 0) shadow.end = batch.base;
    if (batch.base < required) {
      const old = before.find((each) => each.base === batch.base);
      if (old !== undefined && (old.crc !== batch.crc || old.epoch !== batch.epoch)) {
        checker.fail(14, `node ${node.id} restarted with different bytes at offset ${batch.base}`);
      }
    }
    checker.onAppend(node.id, batch, false);
  }
  checker.fillGap(shadow, log.logEndOffset);
  if (shadow.end !== log.logEndOffset && found.length > 0) {
    checker.fail(14, `node ${node.id} restarted with log end ${log.logEndOffset}, but its files end at ${shadow.end}`);
  }
}
