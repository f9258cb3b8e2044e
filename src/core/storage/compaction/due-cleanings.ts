import type { Log } from "../log.ts";
import type { LogContext } from "../log-context.ts";
import { rollLog } from "../segment-lifecycle.ts";
import {
  awaitedOffset,
  type CleaningPlan,
  hasMaxLag,
  isActiveOverdue,
  planAwaitedCleaning,
  planCleaning,
} from "./cleaning-plan.ts";

/** The state of a compacted log at the moment when the clock skipped ahead. */
interface SkippedLog {
  /** Log end offset at the time of the skip. Later records are left to the regular cleanings. */
  readonly end: number;
  /** Base offset of the segment that was rolled because of the skip; −1 if none was. */
  rolledAt: number;
}

interface DueCleaning {
  readonly plan: CleaningPlan;
  readonly atMs: number;
}

/**
 * Finds the cleanings for which tombstones wait, and those that would have happened during skipped time. After a skip, a
 * segment is rolled and cleaned as of the moment when it became due, so the delete horizon of its tombstones may also
 * fall within the skip. In that case, a second cleaning removes the tombstones. `min.cleanable.dirty.ratio` is ignored,
 * so that the result does not depend on record sizes.
 */
export class DueCleanings {
  private readonly context: LogContext;
  private logs = new WeakMap<Log, SkippedLog>();
  /** Earliest delete horizon that the last cleaning left in each log, in ms since 1970. */
  private readonly horizons = new WeakMap<Log, number>();
  /** Total skipped time detected so far, in ms. */
  private skippedMs: number;
  /** Start and end of the last skip, in ms since 1970. */
  private fromMs = 0;
  private toMs = 0;

  constructor(context: LogContext) {
    this.context = context;
    this.skippedMs = context.ports.clock.skippedMs();
  }

  /**
   * Rolls the active segments that have become too old, if time has been skipped since the last
   * call.
   */
  noticeSkip(logs: Iterable<Log>): void {
    const { clock } = this.context.ports;
    if (clock.skippedMs() === this.skippedMs) return;
    this.toMs = clock.wallMs();
    this.fromMs = this.toMs - (clock.skippedMs() - this.skippedMs);
    this.skippedMs = clock.skippedMs();
    this.logs = new WeakMap();
    for (const log of logs) {
      if (!log.config.compact || !isHealthy(log) || log.isTruncating) continue;
      const skipped = { end: log.appendEndOffset, rolledAt: -1 };
      this.logs.set(log, skipped);
      log.guard(() => {
        const rollMs = log.activeSegment.rollTimeMs(log.config, clock);
        if (rollMs < this.toMs) skipped.rolledAt = rollLog(log, Math.max(rollMs, this.fromMs), skipped.end).baseOffset;
      });
    }
  }

  /**
   * Returns whether segments from before the skip must wait for a checkpoint before they can be
   * cleaned.
   */
  needsCheckpoint(log: Log): boolean {
    const skipped = this.logs.get(log);
    if (skipped === undefined || !isHealthy(log)) return false;
    return log.checkpoint.recoveryPoint < Math.min(skipped.end, log.activeSegment.baseOffset);
  }

  /** Returns whether a segment that was rolled because of the skip is not yet fully replicated. */
  needsReplication(log: Log): boolean {
    const rolledAt = this.logs.get(log)?.rolledAt ?? -1;
    return isHealthy(log) && log.highWatermark < Math.min(rolledAt, log.appendEndOffset);
  }

  /**
   * Returns the next cleaning of the log and its time, or null if none is due. Throws DiskError.
   */
  next(log: Log): DueCleaning | null {
    return this.nextAfterSkip(log) ?? nextAwaited(log) ?? this.nextExpiry(log);
  }

  /** A tombstone still has its key, so a log with `max.compaction.lag.ms` loses it without waiting for more records. */
  private nextExpiry(log: Log): DueCleaning | null {
    const horizonMs = this.horizonOf(log);
    const plan = hasMaxLag(log) && horizonMs < this.context.ports.clock.wallMs() ? planCleaning(log, true) : null;
    return plan === null || plan.limits.nowMs <= horizonMs ? null : { plan, atMs: plan.limits.nowMs };
  }

  private horizonOf(log: Log): number {
    // The horizons that were written before this broker started are unknown.
    return this.horizons.get(log) ?? (log.offsets.cleanedOffset > 0 ? 0 : Number.POSITIVE_INFINITY);
  }

  private nextAfterSkip(log: Log): DueCleaning | null {
    const skipped = this.logs.get(log);
    if (skipped === undefined) return null;
    const plan = planCleaning(log);
    if (plan !== null && plan.firstDirtyOffset < skipped.end) {
      return { plan, atMs: Math.min(plan.limits.nowMs, Math.max(this.fromMs, this.cleanableSinceMs(log, plan))) };
    }
    const horizonMs = this.horizonOf(log);
    const again = horizonMs <= this.toMs ? planCleaning(log, true) : null;
    return again === null || again.limits.nowMs < horizonMs ? null : { plan: again, atMs: again.limits.nowMs };
  }

  onCleaned(log: Log, earliestHorizonMs: number): void {
    this.horizons.set(log, earliestHorizonMs);
  }

  /**
   * Returns the earliest time at which all segments of the plan were both rolled and old enough to
   * clean.
   */
  private cleanableSinceMs(log: Log, { end, limits }: CleaningPlan): number {
    const { clock } = this.context.ports;
    const { minCompactionLagMs } = limits;
    const index = log.segments.indexFor(end);
    let sinceMs = log.segments.all[index].createdMs;
    for (let i = 0; minCompactionLagMs > 0 && i < index; i++) {
      sinceMs = Math.max(sinceMs, clock.clusterTimeOf(log.segments.all[i].newestTimestamp()) + minCompactionLagMs);
    }
    return sinceMs;
  }
}

function nextAwaited(log: Log): DueCleaning | null {
  if (!isHealthy(log) || log.isTruncating) return null;
  if (log.tombstones.dropOutside(log.logStartOffset, log.appendEndOffset)) log.listener?.onCleaningChanged?.();
  // Replicas roll at different offsets, and an idle log would never roll again.
  const offset = awaitedOffset(log);
  if ((offset > log.activeSegment.baseOffset && offset <= log.highWatermark) || isActiveOverdue(log)) log.roll();
  const plan = planAwaitedCleaning(log);
  return plan === null ? null : { plan, atMs: plan.limits.nowMs };
}

function isHealthy(log: Log): boolean {
  return log.failure === null && log.damage === null && !log.isClosing;
}
