import { assert } from "../../base/assert.ts";
import { attempt, type Task, TaskRunner, wait } from "../../base/tasks.ts";
import { DiskError } from "../../ports/index.ts";
import {
  BATCH_HEADER_BYTES,
  baseOffset,
  batchBytes,
  isCompacted,
  isTransactional,
  lastOffset,
  partitionLeaderEpoch,
} from "../../protocol/records/batch.ts";
import { type CompactionState, joined, mayMix, UNCOMPACTED } from "../compaction/tombstone-rules.ts";
import { hastenRecoveryPoint } from "../directories/log-checkpointer.ts";
import type { LogHole } from "../holes.ts";
import { requireReplayFrom } from "../loading/log-replay.ts";
import type { Log } from "../log.ts";
import type { Segment } from "../segment.ts";
import { NO_DAMAGE, type SegmentFlaw } from "./log-holes.ts";
import { findMissingSegments, restoreLostDirectory } from "./lost-files.ts";
import { findMovedBatch, type OtherBatches } from "./moved-batches.ts";
import { INDEX_REPAIR, recordRepair } from "./repair-stats.ts";
import { SegmentRewrite } from "./segment-rewrite.ts";
import { type IntactRun, SegmentSurvey } from "./segment-survey.ts";

const COPY_BYTES = 1048576;
const RECOVERY_POINT_POLL_MS = 10;
const MAX_SEGMENT_BYTES = 2147483647;

/** Batches for the start of a hole, which cover the offsets below `nextOffset`. */
export interface Filling {
  readonly batches: Uint8Array;
  readonly nextOffset: number;
  /** How the replica that sent the batches has compacted them; absent if none did. */
  readonly state?: CompactionState;
  /** Whether the records are given up, so that `batches` only stands in for their offsets. */
  readonly isLost?: boolean;
  /** Whether `batches` is this replica's own batch, with a flipped bit corrected. */
  readonly isCorrected?: boolean;
  /** Whether no other replica has these offsets of a replacement or comparison, so that `batches` is empty. */
  readonly isMissing?: boolean;
}

/**
 * Why a repair fetches batches. The log has some of the offsets of a `replacement` or a `comparison`, so those must not
 * be reported as lost.
 */
export type FetchPurpose = "hole" | "replacement" | "comparison";

/** Fetches batches for the offsets `[from, to)`. Calls `done` with null if there are none now. */
export type HoleSource = (
  from: number,
  to: number,
  done: (filling: Filling | null) => void,
  purpose: FetchPurpose,
) => void;

/** Ends a repair that cannot succeed now. */
class RepairEnded extends Error {}

/**
 * Repairs one segment: finds its intact batches, fetches the others, and replaces the segment. If
 * the source cannot fill a hole, nothing changes.
 *
 * If `mayMix` rejects the fetched batches, all compacted segments are replaced, and the damaged one last. Until then,
 * its hole stops readers and the cleaner, and makes an interrupted repair start again.
 */
export class SegmentRepair {
  private readonly log: Log;
  private readonly segment: Segment;
  private readonly flaw: SegmentFlaw;
  private readonly source: HoleSource;
  private readonly truncations: number;
  private rewrite: SegmentRewrite | null = null;
  private fetchedBytes = 0;
  private lostOffsets = 0;
  private correctedBatches = 0;
  private hasFetchedTransactions = false;
  private hasFetchedCompacted = false;
  private hasFetchedGap = false;
  private fetchedState: CompactionState = { ...UNCOMPACTED, cleanBelow: Number.MAX_SAFE_INTEGER };

  constructor(log: Log, segment: Segment, source: HoleSource) {
    this.log = log;
    this.segment = segment;
    this.flaw = log.holes.of(segment) ?? NO_DAMAGE;
    this.source = source;
    this.truncations = log.truncations;
  }

  /** Starts the repair. Calls `done` in a later turn, with whether the segment is now intact. */
  start(done: (isRepaired: boolean) => void): void {
    new TaskRunner(RepairEnded).run(attempt(this.orAbort(this.repair()), DiskError), (error) =>
      done(error === undefined),
    );
  }

  private *orAbort(task: Task): Task {
    try {
      yield* task;
    } catch (error) {
      if (error instanceof DiskError) this.log.fail(error, false);
      this.rewrite?.abort();
      throw error;
    }
  }

  /** Waits until `start` reports whether it has succeeded. Throws RepairEnded if not, or if the log has changed. */
  private *step(start: (resume: (succeeded: boolean) => void) => void): Task {
    const { log, segment } = this;
    const succeeded = yield* wait(start);
    const isSwapped = this.rewrite !== null && log.segments.all.includes(this.rewrite.target);
    const isCurrent = isSwapped || (!segment.isRemoved && log.truncations === this.truncations && !log.isClosing);
    if (!succeeded || !isCurrent || log.failure !== null) throw new RepairEnded();
  }

  private nextTurn(delayMs = 0): Task {
    return this.step((resume) => this.log.context.ports.timers.schedule(delayMs, { onTimer: () => resume(true) }));
  }

  private *repair(): Task {
    const { log, segment, flaw } = this;
    yield* this.nextTurn();
    restoreLostDirectory(log);
    // Where one file is missing, others may be too.
    if (!log.context.ports.disk.exists(segment.path)) findMissingSegments(log);
    if (log.isTruncating) throw new RepairEnded();
    if (segment === log.activeSegment) {
      if (segment.baseOffset === log.appendEndOffset) {
        segment.offsetIndex.reset();
        log.holes.remove(segment);
        return;
      }
      log.roll();
    }
    yield* this.flush();
    // The cleaner does not start on a log with holes, but it may still be running.
    log.compaction?.abort();
    if (log.compaction !== null) throw new RepairEnded();
    // Ask for the known holes first, so that a retry does not read the segment again in vain.
    if (flaw.isSurveyed) for (const hole of flaw.holes) yield* this.fetch(hole.from, hole.to);
    const survey = yield* this.survey();
    flaw.holes = survey.holes;
    flaw.isSurveyed = true;
    const rewrite = yield* this.assemble(survey);
    // The intact batches of a file with another size may be those of an older version.
    const mayBeOutdated = survey.hasOtherSize && survey.parts.length > survey.holes.length;
    const fits = !mayBeOutdated && mayMix(this.mixedState, segment.baseOffset);
    const compacted = this.mayDifferInCompaction(survey, rewrite) && !fits ? yield* this.replaceableSegments() : [];
    if (compacted.length === 0) return yield* this.swap(survey, rewrite);
    rewrite.abort();
    flaw.isCut = true;
    for (const each of [...compacted.filter((other) => other !== segment), segment]) {
      yield* this.nextTurn();
      const repair = new SegmentRepair(log, each, this.source);
      yield* repair.orAbort(repair.replace());
    }
  }

  /** Finds the segment's holes. These include the batches that another replica has at other offsets. */
  private *survey(): Task<SegmentSurvey> {
    const { log, segment, flaw } = this;
    const moved: number[] = [];
    for (;;) {
      const survey = new SegmentSurvey(log, segment, flaw.isCut, moved);
      while (!survey.step()) yield* this.nextTurn();
      if (!log.holes.isUnconfirmed(segment) || survey.runs.length === 0) return survey;
      const position = yield* findMovedBatch(log, segment, survey.runs, (from) => this.fetchToCompare(from));
      if (position < 0) return survey;
      moved.push(position);
      const detail = `another replica has a batch at another offset, in ${segment.path} at ${position}`;
      // A start may have put that offset into the transaction index.
      if (log.segments.all.some(({ transactionIndex }) => transactionIndex.count > 0))
        requireReplayFrom(log, segment.baseOffset, detail);
    }
  }

  private *fetchToCompare(from: number): ReturnType<OtherBatches> {
    const filling = yield* this.fetch(from, this.log.segments.endOffsetOf(this.segment), "comparison");
    return filling.isMissing === true ? null : filling;
  }

  private *flush(): Task {
    const { log, segment } = this;
    if (log.flushedOffset < log.segments.endOffsetOf(segment))
      yield* this.step((resume) => log.flush({ onLogDone: () => resume(true) }));
  }

  /** A start accepts a gap at the end of a segment only below the recovery point, which the swap then saves. */
  private *passRecoveryPoint(): Task {
    const { log, segment } = this;
    for (hastenRecoveryPoint(log); log.checkpoint.recoveryPoint < log.segments.endOffsetOf(segment);) {
      yield* this.nextTurn(RECOVERY_POINT_POLL_MS);
      hastenRecoveryPoint(log);
    }
  }

  /** The log's state once it has the fetched batches. */
  private get mixedState(): CompactionState {
    const { log, segment } = this;
    return joined(log.offsets.gaps.state, this.fetchedState, segment.baseOffset, log.segments.endOffsetOf(segment));
  }

  /** Returns the compacted segments and this one. Returns none unless the other replicas can supply them all. */
  private *replaceableSegments(): Task<Segment[]> {
    const { log, segment } = this;
    const limit = Math.max(log.offsets.gaps.end, segment.baseOffset + 1);
    const segments = log.segments.all.slice(0, -1).filter(({ baseOffset }) => baseOffset < limit);
    for (const [from, to] of segments.map((each) => [each.baseOffset, log.segments.endOffsetOf(each)])) {
      for (let offset = from, bytes = 0; offset < to;) {
        const { batches, nextOffset, isMissing } = yield* this.fetch(offset, to, "replacement");
        bytes += batches.length;
        if (isMissing === true || bytes > MAX_SEGMENT_BYTES) return [];
        offset = nextOffset;
      }
    }
    return segments;
  }

  /** Replaces the whole segment with fetched batches. */
  private *replace(): Task {
    const { log, segment, flaw } = this;
    if (segment.isRemoved) return;
    yield* this.flush();
    const survey = new SegmentSurvey(log, segment, flaw.isCut);
    const rewrite = new SegmentRewrite(log, segment);
    this.rewrite = rewrite;
    yield* this.fill(rewrite, { from: segment.baseOffset, to: log.segments.endOffsetOf(segment) }, "replacement");
    yield* this.swap(survey, rewrite);
  }

  private *swap(survey: SegmentSurvey, rewrite: SegmentRewrite): Task {
    const { log, segment, flaw } = this;
    if (this.hasFetchedGap) yield* this.passRecoveryPoint();
    const isMixed = this.mayDifferInCompaction(survey, rewrite);
    if (isMixed) log.offsets.onRefilled(segment.baseOffset, this.mixedState);
    // Compaction drops the index entries of aborted records, which only one of the two replicas may have done.
    const affectsIndex = this.hasFetchedTransactions || segment.transactionIndex.count > 0;
    if (isMixed && affectsIndex && !segment.needsReplay)
      requireReplayFrom(log, segment.baseOffset, `transactions were missing from ${segment.path}`);
    const corrected = this.correctedBatches > 0 ? "an operator had a flipped bit corrected" : null;
    const reason = this.lostOffsets > 0 ? "an operator gave up its damaged records" : corrected;
    yield* this.step((resume) => rewrite.finish(reason, resume));
    if (flaw === NO_DAMAGE) log.context.repairStats.repairedBytes += this.fetchedBytes;
    else if (flaw.isReindexed !== true || flaw.holes.length > 0) this.report();
  }

  /**
   * Returns whether the new segment may be compacted further or less far than the rest of the log. A record
   * could then outlive its tombstone or abort marker.
   */
  private mayDifferInCompaction({ hasOtherSize }: SegmentSurvey, { target }: SegmentRewrite): boolean {
    const { log, segment } = this;
    const wasCompacted =
      log.config.compact && (log.offsets.gaps.isCompactedAt(segment.baseOffset) || this.hasFetchedCompacted);
    return wasCompacted && this.lostOffsets === 0 && (hasOtherSize || target.size !== segment.size);
  }

  /** Copies the intact batches, and fetches the others. */
  private *assemble({ parts }: SegmentSurvey): Task<SegmentRewrite> {
    const rewrite = new SegmentRewrite(this.log, this.segment);
    this.rewrite = rewrite;
    for (const part of parts) yield* "from" in part ? this.fill(rewrite, part) : this.copy(rewrite, part);
    return rewrite;
  }

  private *copy(rewrite: SegmentRewrite, { position, end }: IntactRun): Task {
    for (let at = position; at < end;) {
      let bytes = this.read(at, Math.min(COPY_BYTES, end - at));
      let length = 0;
      while (length + BATCH_HEADER_BYTES <= bytes.length) {
        const size = batchBytes(bytes, length);
        if (size < BATCH_HEADER_BYTES || length + size > bytes.length) break;
        length += size;
      }
      if (length === 0) {
        length = batchBytes(bytes, 0);
        // The file has changed since the survey.
        if (length < BATCH_HEADER_BYTES || at + length > end) throw new RepairEnded();
        bytes = this.read(at, length);
      }
      yield* this.step((resume) => rewrite.append(bytes.subarray(0, length), resume));
      at += length;
    }
  }

  private read(position: number, length: number): Uint8Array {
    const bytes = new Uint8Array(length);
    this.segment.file.open(false).readSync(bytes, 0, length, position);
    return bytes;
  }

  private *fill(rewrite: SegmentRewrite, hole: Pick<LogHole, "from" | "to">, purpose: FetchPurpose = "hole"): Task {
    const { log } = this;
    for (let offset = hole.from; offset < hole.to;) {
      const filling = yield* this.fetch(offset, hole.to, purpose);
      const { batches, nextOffset, state, isLost, isCorrected, isMissing } = filling;
      if (isMissing === true) throw new RepairEnded();
      assert(nextOffset > offset && nextOffset <= hole.to, "a repair must advance, and stay within its hole");
      if (isLost === true) this.lostOffsets += nextOffset - offset;
      else if (isCorrected === true) this.correctedBatches++;
      else {
        this.fetchedBytes += batches.length;
        learnEpochs(log, batches);
      }
      this.hasFetchedTransactions ||= hasTransactions(batches);
      this.hasFetchedCompacted ||= isCompacted(batches, offset);
      if (state !== undefined) this.fetchedState = joined(this.fetchedState, state, offset, nextOffset);
      if (purpose === "replacement" && rewrite.target.size + batches.length > MAX_SEGMENT_BYTES)
        throw new RepairEnded();
      // Without an inventory, the transaction indexes may have been built or accepted across this hole.
      if (log.offsets.gaps.isInheritedAt(offset) && !this.segment.needsReplay && this.hasFetchedTransactions)
        requireReplayFrom(log, offset, `transactions were missing from ${this.segment.path}`);
      if (batches.length > 0) yield* this.step((resume) => rewrite.append(batches, resume));
      // Above the log's start, a gap means that the other replica has compacted these offsets.
      const gapsEnd = endOfGaps(batches, offset, nextOffset);
      log.offsets.gaps.allowBelow(gapsEnd > log.localLogStartOffset ? nextOffset : gapsEnd);
      this.hasFetchedGap ||= gapsEnd > 0;
      offset = nextOffset;
    }
  }

  private *fetch(from: number, to: number, purpose: FetchPurpose = "hole"): Task<Filling> {
    const start = Math.max(from, this.log.localLogStartOffset);
    let filling: Filling | null = { batches: new Uint8Array(0), nextOffset: to };
    if (start < to) {
      yield* this.step((resume) =>
        this.source(
          start,
          to,
          (result) => {
            filling = result;
            resume(result !== null);
          },
          purpose,
        ),
      );
    }
    return filling;
  }

  private report(): void {
    const { log, segment, flaw, fetchedBytes, lostOffsets } = this;
    const { repairStats, ports } = log.context;
    const { topic, partition } = log;
    const offset = flaw.holes[0]?.from ?? segment.baseOffset;
    if (flaw.holes.length === 0) repairStats.indexesRebuilt++;
    else if (lostOffsets === 0) repairStats.holesRepaired++;
    repairStats.repairedBytes += fetchedBytes;
    const fields = { topic, partition, offset, path: segment.path, fetchedBytes };
    if (lostOffsets === 0) ports.logger.info("A damaged segment was repaired.", fields);
    else ports.logger.error("Damaged records were given up at an operator's request.", { ...fields, lostOffsets });
    if (flaw.holes.length === 0) {
      recordRepair(log, INDEX_REPAIR);
      return;
    }
    const source = this.correctedBatches > 0 ? "corrected from its CRC" : "fetched from another replica";
    const remedy = lostOffsets === 0 ? source : "given up by an operator";
    const [{ detail }] = flaw.holes;
    const damage = flaw.holes.length === 1 ? detail : `${flaw.holes.length} ranges, the first: ${detail}`;
    recordRepair(log, { from: offset, to: flaw.holes[flaw.holes.length - 1].to, damage, remedy, lostOffsets });
  }
}

/** Without its inventory, a log may have lost epochs together with their records, and would reject those records. */
function learnEpochs({ epochs, offsets }: Log, batches: Uint8Array): void {
  for (let at = 0; at < batches.length; at += batchBytes(batches, at)) {
    const first = Math.max(baseOffset(batches, at), offsets.localLogStartOffset);
    if (offsets.gaps.isInheritedAt(first)) epochs.insert(partitionLeaderEpoch(batches, at), first);
  }
}

function hasTransactions(batches: Uint8Array): boolean {
  for (let at = 0; at < batches.length; at += batchBytes(batches, at)) if (isTransactional(batches, at)) return true;
  return false;
}

/** Returns the offset after the last gap that `batches` leaves in `[from, to)`; 0 if there is none. */
function endOfGaps(batches: Uint8Array, from: number, to: number): number {
  let next = from;
  let end = 0;
  for (let at = 0; at < batches.length; at += batchBytes(batches, at)) {
    if (baseOffset(batches, at) > next) end = baseOffset(batches, at);
    next = lastOffset(batches, at) + 1;
  }
  return next < to ? to : end;
}
