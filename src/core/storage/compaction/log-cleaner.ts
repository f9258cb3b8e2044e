import { contain, workOn } from "../../base/containment.ts";
import type { Timer, TimerTask } from "../../ports/index.ts";
import type { Log } from "../log.ts";
import type { LogConfig } from "../log-config.ts";
import type { LogContext } from "../log-context.ts";
import { type CleaningPlan, planCleaning } from "./cleaning-plan.ts";
import { Compaction, type CompactionOwner } from "./compaction.ts";
import { DueCleanings } from "./due-cleanings.ts";

/** The part of `LogManager` that the cleaner uses. */
export interface CleanerOwner {
  logs(): Iterable<Log>;
  /** Raises the recovery points of these logs as far as possible, without waiting for the timer. */
  raiseRecoveryPoints(logs: readonly Log[]): void;
}

interface Cleaning {
  readonly log: Log;
  readonly plan: CleaningPlan;
  /** Reference time of the cleaning, in ms since 1970. */
  readonly atMs: number;
}

/** Why the last cleaning of a log did not finish. */
interface Setback {
  readonly offset: number;
  readonly reason: string;
  /** Config with which the log is not cleaned again; null if the cleaning was only interrupted. */
  readonly failedConfig: LogConfig | null;
  /** Whether the cleaning has failed, or was interrupted more than once in a row. */
  readonly isStuck: boolean;
}

/**
 * Cleans the logs of compacted topics one at a time, starting with the log that has the highest
 * dirty ratio (Kafka: LogCleaner, LogCleanerManager). If there is nothing to clean, it checks again
 * after `log.cleaner.backoff.ms`.
 */
export class LogCleaner implements CompactionOwner, TimerTask {
  /** Number of finished cleanings. */
  cleanings = 0;
  readonly due: DueCleanings;
  private readonly owner: CleanerOwner;
  private readonly context: LogContext;
  private readonly setbacks = new WeakMap<Log, Setback>();
  /** Logs whose cleaning was interrupted. They are retried after all other logs. */
  private readonly postponed = new Set<Log>();
  private timer: Timer | null = null;
  private running: Compaction | null = null;
  /** The memory for many keys, which all cleanings share once one of them has needed it. */
  private keyBuffer: ArrayBufferLike | null = null;
  private isStopped = false;

  constructor(owner: CleanerOwner, context: LogContext) {
    this.due = new DueCleanings(context);
    this.owner = owner;
    this.context = context;
  }

  /** Size of the buffer for keys; 0 until a cleaning has needed it. */
  get keyBytes(): number {
    return this.running?.keyBytes ?? this.keyBuffer?.byteLength ?? 0;
  }

  start(): void {
    if (this.context.config.cleaner.isEnabled) this.scheduleCheck(this.context.config.cleaner.backoffMs);
  }

  stop(): void {
    this.isStopped = true;
    this.timer?.cancel();
    this.timer = null;
    this.running?.abort();
  }

  /** Reschedules the next check, because `log.cleaner.backoff.ms` has changed. */
  onBackoffChanged(): void {
    if (this.timer === null) return;
    this.timer.cancel();
    this.scheduleCheck(this.context.config.cleaner.backoffMs);
  }

  /**
   * Starts the cleanings that would have happened during skipped time. Returns whether all of them
   * are done. Call this method repeatedly until it returns true.
   */
  cleanDueLogs(): boolean {
    if (this.isStopped || !this.context.config.cleaner.isEnabled) return true;
    this.due.noticeSkip(this.owner.logs());
    const waiting = [...this.owner.logs()].filter((log) => this.due.needsCheckpoint(log));
    if (waiting.length > 0) this.owner.raiseRecoveryPoints(waiting);
    const next = this.findDueLog();
    if (next !== null && this.running === null) {
      this.timer?.cancel();
      this.timer = null;
      this.clean(next);
    }
    // A cleaning reports its delete horizons only in the turn after it has ended.
    return waiting.length === 0 && next === null && this.running?.isComplete !== true;
  }

  /** Returns the compacted logs that cannot be cleaned. */
  stuckLogs(): (Setback & { readonly log: Log })[] {
    return [...this.owner.logs()].flatMap((log) => {
      const setback = this.setbacks.get(log);
      return setback?.isStuck === true && log.config.compact ? { ...setback, log } : [];
    });
  }

  private scheduleCheck(ms: number): void {
    this.timer = this.context.ports.timers.schedule(Math.max(1, ms), this);
  }

  onTimer(): void {
    this.timer = null;
    const next = this.findDueLog() ?? this.findFilthiestLog();
    if (next === null) {
      this.postponed.clear();
      this.scheduleCheck(this.context.config.cleaner.backoffMs);
      return;
    }
    this.clean(next);
  }

  private clean({ log, plan, atMs }: Cleaning): void {
    this.prepare(log, () => {
      this.running = new Compaction(log, plan, atMs, this, this.keyBuffer);
    });
    const { running } = this;
    if (running === null) this.scheduleCheck(1);
    else running.run(() => running.start());
  }

  /** Runs a step before a cleaning, which only reads the log. */
  private prepare(log: Log, step: () => void): void {
    try {
      log.guard(step);
    } catch (error) {
      const offset = log.offsets.cleanedOffset;
      contain(this.context.ports, error, workOn(log, "compaction", offset));
      this.giveUp(log, offset, String(error));
    }
  }

  private giveUp(log: Log, offset: number, error: string): void {
    const { topic, partition, config } = log;
    this.setbacks.set(log, { offset, reason: error, failedConfig: config, isStuck: true });
    const message = "A log cannot be compacted; the next start or change of its configs will try again.";
    this.context.ports.logger.warn(message, { topic, partition, offset, error });
  }

  private mayClean(log: Log): boolean {
    return log.config.compact && this.setbacks.get(log)?.failedConfig !== log.config && !this.postponed.has(log);
  }

  private findDueLog(): Cleaning | null {
    let found: Cleaning | null = null;
    for (const log of this.owner.logs()) {
      if (!this.mayClean(log)) continue;
      this.prepare(log, () => {
        const next = this.due.next(log);
        if (next !== null) found = { log, ...next };
      });
      if (found !== null) break;
    }
    return found;
  }

  private findFilthiestLog(): Cleaning | null {
    let best: Cleaning | null = null;
    for (const log of this.owner.logs()) {
      if (!this.mayClean(log)) continue;
      let plan: CleaningPlan | null = null;
      this.prepare(log, () => {
        plan = planCleaning(log);
      });
      const found = plan as CleaningPlan | null;
      if (found === null || (!found.isOverdue && found.dirtyRatio <= log.config.minCleanableDirtyRatio)) continue;
      if (best === null || found.dirtyRatio > best.plan.dirtyRatio)
        best = { log, plan: found, atMs: found.limits.nowMs };
    }
    return best;
  }

  onCompacted(log: Log, error: string | null): void {
    const { running } = this;
    this.running = null;
    this.keyBuffer = running?.keyBuffer ?? null;
    const { logger } = this.context.ports;
    if (error !== null) {
      this.giveUp(log, running?.offset ?? log.offsets.cleanedOffset, error);
    } else if (running !== null && running.interruption !== null) {
      this.postponed.add(log);
      const { offset, interruption: reason } = running;
      this.setbacks.set(log, { offset, reason, failedConfig: null, isStuck: this.setbacks.has(log) });
      const { topic, partition } = log;
      logger.warn("A compaction was interrupted and will be retried.", { topic, partition, reason });
    } else if (running?.isComplete) {
      this.cleanings++;
      this.setbacks.delete(log);
      this.due.onCleaned(log, running.earliestHorizonMs);
      const { topic, partition } = log;
      const offset = log.offsets.cleanedOffset;
      const { events } = this.context;
      if (events?.active) events.emit({ kind: "compacted", topic, partition, offset, detail: { ...running.result } });
      logger.info("A log was compacted.", { topic, partition, cleanedOffset: offset, ...running.result });
    }
    if (!this.isStopped) this.scheduleCheck(running?.isComplete === true ? 1 : this.context.config.cleaner.backoffMs);
  }
}
