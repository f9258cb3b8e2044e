import type { Completion } from "./coordinator-result.ts";

interface DeferredEvent {
  /** Offset that the high watermark must reach for the operation to be committed. */
  readonly endOffset: number;
  readonly deadlineMs: number;
  readonly completion: Completion;
}

/**
 * Operations that wait for the log to be committed up to their offset (Kafka: DeferredEventQueue).
 * They are kept in log order, and each has its own deadline.
 */
export class DeferredEventQueue {
  /** Lower bound on the earliest deadline, in ms on the monotonic clock. */
  nextDeadlineMs: number = Number.POSITIVE_INFINITY;
  private waiting: DeferredEvent[] = [];
  private head = 0;

  get isEmpty(): boolean {
    return this.head === this.waiting.length;
  }

  add(endOffset: number, deadlineMs: number, completion: Completion): void {
    this.waiting.push({ endOffset, deadlineMs, completion });
    if (deadlineMs < this.nextDeadlineMs) this.nextDeadlineMs = deadlineMs;
  }

  complete(highWatermark: number): void {
    while (!this.isEmpty && this.waiting[this.head].endOffset <= highWatermark) this.shift().completion.onCommitted();
  }

  expire(nowMs: number, error: number): void {
    const expired: DeferredEvent[] = [];
    const remaining: DeferredEvent[] = [];
    let earliest = Number.POSITIVE_INFINITY;
    for (let i = this.head; i < this.waiting.length; i++) {
      const each = this.waiting[i];
      if (each.deadlineMs <= nowMs) expired.push(each);
      else {
        remaining.push(each);
        earliest = Math.min(earliest, each.deadlineMs);
      }
    }
    this.waiting = remaining;
    this.head = 0;
    this.nextDeadlineMs = earliest;
    for (const { completion } of expired) completion.onFailed(error, true);
  }

  failAll(error: number): void {
    while (!this.isEmpty) this.shift().completion.onFailed(error, true);
  }

  private shift(): DeferredEvent {
    const first = this.waiting[this.head++];
    if (this.head === this.waiting.length) this.nextDeadlineMs = Number.POSITIVE_INFINITY;
    // A completed operation holds on to its request and that request's receive buffer.
    if (this.head * 2 >= this.waiting.length) {
      this.waiting = this.waiting.slice(this.head);
      this.head = 0;
    }
    return first;
  }
}
