import { ErrorCode } from "../../protocol/errors.ts";
import type { AppendOperation } from "./append-operation.ts";
import type { Deadlines, DelayedOperation } from "./deadlines.ts";

type StartAppend = (operation: AppendOperation, sinceMs: number) => void;

/** A queued append that has not started yet. */
class HeldAppend implements DelayedOperation {
  readonly operation: AppendOperation;
  readonly source: object | string;
  readonly timeoutMs: number;
  readonly sinceMs: number;
  readonly bytes: number;
  isDone = false;
  deadlineMs = 0;
  watchIndex = -1;
  /** Stops watching the client's connection. */
  unwatchClient: () => void = NOTHING_TO_DO;
  /** Whether the append stays queued although its client has disconnected (acks=0 only). */
  isOrphaned = false;
  private readonly appends: HeldAppends;

  constructor(appends: HeldAppends, operation: AppendOperation, nowMs: number) {
    this.appends = appends;
    this.operation = operation;
    this.source = operation.source;
    this.timeoutMs = operation.timeoutMs;
    this.sinceMs = nowMs;
    this.bytes = operation.parts.reduce((sum, { records }) => sum + records.length, 0);
  }

  expire(): void {
    this.appends.expire(this);
  }
}

/**
 * A queue of appends that wait because the disk cannot keep up with one of their logs. Appends from
 * the same source stay in order. An append that is removed before it starts has no effect: either
 * it fails with REQUEST_TIMED_OUT, which producers retry, or its client has disconnected.
 */
export class HeldAppends {
  private readonly queue = new Set<HeldAppend>();
  /** Number of waiting appends per source. */
  private readonly sources = new Map<object | string, number>();
  private readonly deadlines: Deadlines;
  /** Limit for `orphanedBytes`. */
  private readonly maxOrphanedBytes: number;
  private orphanedBytes = 0;
  private readonly onTimedOut: (operation: AppendOperation) => void;

  constructor(deadlines: Deadlines, maxOrphanedBytes: number, onTimedOut: (operation: AppendOperation) => void) {
    this.deadlines = deadlines;
    this.maxOrphanedBytes = maxOrphanedBytes;
    this.onTimedOut = onTimedOut;
  }

  get size(): number {
    return this.queue.size;
  }

  add(operation: AppendOperation, nowMs: number): void {
    const held = new HeldAppend(this, operation, nowMs);
    this.queue.add(held);
    this.sources.set(held.source, (this.sources.get(held.source) ?? 0) + 1);
    this.deadlines.watch(held, nowMs);
    const unwatch = operation.watchClient(() => this.onClientGone(held));
    if (!held.isDone) held.unwatchClient = unwatch;
  }

  /** Returns whether an append from the same source is waiting. */
  hasEarlier(operation: AppendOperation): boolean {
    return this.sources.has(operation.source);
  }

  /** Dequeues and starts, in order, the appends that may start now. */
  release(mayStart: (operation: AppendOperation) => boolean, start: StartAppend): void {
    const blocked = new Set<object | string>();
    for (const held of [...this.queue]) {
      if (held.isDone || blocked.has(held.source)) continue;
      if (mayStart(held.operation)) {
        this.remove(held);
        start(held.operation, held.sinceMs);
      } else blocked.add(held.source);
    }
  }

  /** Removes and returns the first append. Returns null if the queue is empty. */
  shift(): { readonly operation: AppendOperation; readonly sinceMs: number } | null {
    for (const held of this.queue) {
      this.remove(held);
      return held;
    }
    return null;
  }

  expire(held: HeldAppend): void {
    this.remove(held);
    for (const part of held.operation.parts) part.error = ErrorCode.REQUEST_TIMED_OUT;
    this.onTimedOut(held.operation);
  }

  private onClientGone(held: HeldAppend): void {
    // A producer with acks=0 may close the connection right after sending its last records, which
    // must still be appended.
    if (held.operation.acks === 0 && this.orphanedBytes + held.bytes <= this.maxOrphanedBytes) {
      held.isOrphaned = true;
      this.orphanedBytes += held.bytes;
      return;
    }
    this.remove(held);
    held.operation.isDone = true;
  }

  private remove(held: HeldAppend): void {
    this.queue.delete(held);
    const others = (this.sources.get(held.source) ?? 1) - 1;
    if (others > 0) this.sources.set(held.source, others);
    else this.sources.delete(held.source);
    held.isDone = true;
    this.deadlines.forget(held);
    held.unwatchClient();
    if (held.isOrphaned) this.orphanedBytes -= held.bytes;
  }
}

const NOTHING_TO_DO = (): void => {};
