import type { DiskError, TurnTask } from "../ports/index.ts";
import type { LocalLog } from "./local-log.ts";

export interface LogCompletion {
  onLogDone(error: DiskError | null): void;
}

/** The callers of `Log.flush` that are waiting for the log to become durable up to an offset. */
export class PendingFlushes implements TurnTask {
  private readonly log: LocalLog;
  private flushes: { readonly target: number; readonly completion: LogCompletion }[] = [];
  private isScheduled = false;

  constructor(log: LocalLog) {
    this.log = log;
  }

  add(target: number, completion: LogCompletion): void {
    this.flushes.push({ target, completion });
    if (this.isDone(target)) this.completeAtTurnEnd();
  }

  /** Lowers the target offsets to the new end of the log after a truncation. */
  lowerTargets(end: number): void {
    if (this.flushes.length === 0) return;
    this.flushes = this.flushes.map(({ target, completion }) => ({ target: Math.min(target, end), completion }));
    this.completeAtTurnEnd();
  }

  /** Completes the flushes whose records are durable, or all flushes if the log has failed. */
  complete(): void {
    if (this.flushes.length === 0) return;
    const done = this.flushes.filter(({ target }) => this.isDone(target));
    if (done.length === 0) return;
    this.flushes = this.flushes.filter(({ target }) => !this.isDone(target));
    for (const { completion } of done) completion.onLogDone(this.log.failure);
  }

  completeAtTurnEnd(): void {
    if (this.isScheduled) return;
    this.isScheduled = true;
    this.log.context.ports.loop.atTurnEnd(this);
  }

  onTurnEnd(): void {
    this.isScheduled = false;
    this.complete();
  }

  private isDone(target: number): boolean {
    return this.log.failure !== null || this.log.offsets.flushedOffset >= target;
  }
}
