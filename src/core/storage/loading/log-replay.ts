import { batchBytes, computeCrc, crc, lastOffset, producerId } from "../../protocol/records/batch.ts";
import { BatchPlacement } from "../batch-placement.ts";
import type { Log } from "../log.ts";
import type { LogContext } from "../log-context.ts";
import type { LogDamage } from "../log-listener.ts";
import { SegmentScan } from "../log-scan.ts";
import { ProducerState } from "../producers/producer-state.ts";
import type { Segment } from "../segment.ts";

/**
 * Rebuilds the producer state up to the end of the log, from the newest snapshot and the batches
 * after it. If some of these are damaged, the log is damaged until they are repaired.
 */
export function rebuildProducers(log: Log): void {
  const end = log.appendEndOffset;
  const { producers, snapshots, context } = log;
  const { rememberedFrom } = producers;
  snapshots.removeAbove(end);
  snapshots.load(producers, end, log.localLogStartOffset);
  const from = producers.endOffset;
  for (let i = log.segments.indexFor(from); i < log.segments.all.length; i++) {
    const segment = log.segments.all[i];
    if (segment.baseOffset >= end) break;
    const isIntact = visitBatches(
      log,
      segment,
      from > segment.baseOffset ? segment.offsetIndex.positionFor(from) : 0,
      (bytes, at) => {
        if (lastOffset(bytes, at) >= from && producerId(bytes, at) >= 0) producers.update(bytes, at, context.cursor);
        producers.trimExpired(context, rememberedFrom);
      },
    );
    if (!isIntact) requireReplay(log, i);
  }
  producers.endOffset = end;
  producers.onHighWatermark(log.highWatermark);
}

/**
 * Limits the producers of a log that is being loaded. A replay from a recent snapshot brings back few, and keeps them
 * all. A long history might not fit into memory. Returns false if the load must wait for the config that expires them.
 */
export function trimLoaded(producers: ProducerState, context: LogContext): boolean {
  const hasRoom = context.replayedProducers <= context.config.maxReplayedProducers;
  producers.trimExpired(context, hasRoom ? 0 : Number.POSITIVE_INFINITY, true);
  return hasRoom || !producers.needsTrim;
}

/** Records that the state from the segment at `index` on lacks batches that could not be read. */
function requireReplay(log: Log, index: number): void {
  const segment = log.segments.all[index];
  const detail = `a batch that the producer state needs is damaged, in ${segment.path}`;
  log.holes.add(segment, { from: segment.baseOffset, to: log.segments.endOffsetOf(segment), detail }, false);
  requireReplayFrom(log, segment.baseOffset, detail);
}

/** Keeps the log out of service until `replayRepaired` has read the segments from `offset` on. */
export function requireReplayFrom(log: Log, offset: number, detail: string): void {
  for (const each of log.segments.all.slice(log.segments.indexFor(offset))) each.needsReplay = true;
  log.snapshots.isSuspended = true;
  if (log.damage === null) log.markDamaged({ offset, reason: "holes", expectedEnd: 0, detail });
}

/**
 * Marks the segments whose producer state or transaction index was loaded without a hole's batches.
 * Returns the damage that keeps the log out of service, or null if no segment needs a replay.
 */
export function requireReplayAfterHoles(log: Log, replayFrom: number, expectedEnd: number): LogDamage | null {
  const first = log.holes.segments.find((segment) => log.holes.of(segment)?.holes.some(({ to }) => to > replayFrom));
  if (first !== undefined) {
    for (const segment of log.segments.all.slice(log.segments.all.indexOf(first))) segment.needsReplay = true;
    log.snapshots.isSuspended = true;
  }
  const stale = log.segments.all.find(({ needsReplay }) => needsReplay);
  if (stale === undefined) return null;
  const { from: offset, detail } = log.holes.of(stale)?.holes[0] ?? { from: stale.baseOffset, detail: stale.path };
  return { offset, reason: "holes", expectedEnd, detail };
}

/**
 * Builds the transaction indexes and the producer state that were incomplete because of holes.
 * Call this function once the log has no more holes. Throws DiskError.
 */
export function replayRepaired(log: Log): void {
  const state = new ProducerState();
  let hasState = false;
  for (let index = 0; index < log.segments.all.length; index++) {
    const segment = log.segments.all[index];
    if (!segment.needsReplay) {
      hasState = false;
      continue;
    }
    segment.needsReplay = false;
    let first = index;
    if (!hasState) {
      log.snapshots.load(state, segment.baseOffset, log.localLogStartOffset);
      first = Math.min(index, log.segments.indexFor(state.endOffset));
    }
    hasState = true;
    segment.transactionIndex.reset();
    for (let i = first; i <= index; i++) {
      if (replaySegment(log, log.segments.all[i], state, i === index)) continue;
      requireReplay(log, i);
      return;
    }
    segment.saveIndexes();
  }
  log.snapshots.isSuspended = false;
  log.checkpoint.invalidate();
  rebuildProducers(log);
}

function replaySegment(log: Log, segment: Segment, state: ProducerState, isIndexed: boolean): boolean {
  const from = isIndexed ? 0 : state.endOffset;
  return visitBatches(log, segment, 0, (bytes, at) => {
    if (lastOffset(bytes, at) < from || producerId(bytes, at) < 0) return;
    const ended = state.update(bytes, at, log.context.cursor);
    state.trimExpired(log.context);
    if (!isIndexed || ended?.isAborted !== true) return;
    segment.transactionIndex.append(ended.producerId, ended.firstOffset, ended.lastOffset, ended.lastStableOffset);
  });
}

/**
 * Visits the batches from the last index entry on, possibly twice. An entry that leads to its intact batch is right, so
 * the whole index is checked only if it does not. Throws DiskError.
 */
export function visitLastBatches(log: Log, segment: Segment, visit: (bytes: Uint8Array, at: number) => void): void {
  const last = segment.offsetIndex.uncheckedLast;
  const isInside = last !== null && last.position >= 0 && last.position < segment.size;
  if (!isInside || !visitBatches(log, segment, last.position, visit, last.offset))
    visitBatches(log, segment, segment.offsetIndex.lastPosition, visit);
}

/**
 * Visits the batches of a segment from `position` onwards: first those that exist only in the file,
 * then those in memory. Returns false if it stopped at a damaged batch. Throws DiskError.
 */
export function visitBatches(
  log: Log,
  segment: Segment,
  position: number,
  visit: (bytes: Uint8Array, at: number) => void,
  indexedOffset?: number,
): boolean {
  // The file may have intact batches of another log, or of an earlier version of this one.
  if (log.holes.of(segment)?.holes.at(0)?.from === segment.baseOffset) return false;
  let memoryFrom = -1;
  for (let i = 0; i < log.tail.length && memoryFrom < 0; i++) if (log.tail.at(i).segment === segment) memoryFrom = i;
  const fileEnd =
    memoryFrom < 0
      ? Math.min(segment.size, segment.readableBytes)
      : Math.min(log.tail.at(memoryFrom).position, segment.size);
  if (position < fileEnd) {
    const scan = new SegmentScan(log.context, segment, position, fileEnd);
    const placement =
      position === 0
        ? new BatchPlacement(log, segment, segment.baseOffset)
        : new BatchPlacement(log, segment, -1, indexedOffset ?? segment.offsetIndex.offsetAtPosition(position));
    const endOffset = log.segments.endOffsetOf(segment);
    while (scan.next()) {
      if (placement.check(scan.bytes, scan.at, scan.position, endOffset) !== null) return false;
      if (crc(scan.bytes, scan.at) !== computeCrc(log.context.ports.digest, scan.bytes, scan.at)) return false;
      visit(scan.bytes, scan.at);
    }
    if (scan.flaw !== null) return false;
  }
  if (memoryFrom < 0) return true;
  for (let i = memoryFrom; i < log.tail.length; i++) {
    const entry = log.tail.at(i);
    if (entry.segment !== segment) break;
    for (let at = 0; at < entry.bytes.length; at += batchBytes(entry.bytes, at)) {
      if (entry.position + at >= position) visit(entry.bytes, at);
    }
  }
  return true;
}
