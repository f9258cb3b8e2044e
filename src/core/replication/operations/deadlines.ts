import { awakeMs } from "../../base/awake-time.ts";
import type { Ports, Timer, TimerTask } from "../../ports/index.ts";

/** Minimum interval between checks, in ms. A timeout can therefore fire this much late. */
const CHECK_MS = 100;
/** Number of tracked operations above which the finished ones are purged at each check. */
const CLEANUP_THRESHOLD = 32;

/**
 * An operation that waits for replicas or other brokers, with a timeout (Kafka: DelayedOperation).
 */
export interface DelayedOperation {
  readonly timeoutMs: number;
  readonly isDone: boolean;
  /** Deadline, measured with `awakeMs`. Set by `Deadlines`. */
  deadlineMs: number;
  /** Index of the operation in the list kept by `Deadlines`. */
  watchIndex: number;
  /** Completes the operation when its timeout has expired. */
  expire(): void;
}

/**
 * Expires operations after their timeout. All operations share one timer, because nearly all of
 * them finish long before they time out.
 */
export class Deadlines implements TimerTask {
  private readonly ports: Ports;
  private readonly operations: DelayedOperation[] = [];
  private timer: Timer | null = null;
  /** Time at which the timer fires, measured with `awakeMs`. */
  private nextCheckMs = 0;

  constructor(ports: Ports) {
    this.ports = ports;
  }

  /**
   * Schedules the operation to expire `timeoutMs` after `sinceMs`, which is the current time unless
   * the operation already had to wait.
   */
  watch(operation: DelayedOperation, sinceMs = awakeMs(this.ports)): void {
    const now = awakeMs(this.ports);
    operation.deadlineMs = sinceMs + operation.timeoutMs;
    operation.watchIndex = this.operations.length;
    this.operations.push(operation);
    this.scheduleCheck(this.operations.length > CLEANUP_THRESHOLD ? now : operation.deadlineMs, now);
  }

  /** Removes a finished operation, so that the memory of its request can be freed. */
  forget(operation: DelayedOperation): void {
    const { operations } = this;
    const at = operation.watchIndex;
    if (operations[at] !== operation) return;
    const last = operations.pop() as DelayedOperation;
    if (last === operation) return;
    operations[at] = last;
    last.watchIndex = at;
  }

  stop(): void {
    this.timer?.cancel();
    this.timer = null;
  }

  onTimer(): void {
    this.timer = null;
    const { operations } = this;
    const now = awakeMs(this.ports);
    let kept = 0;
    const overdue: DelayedOperation[] = [];
    for (const operation of operations) {
      if (operation.isDone) continue;
      if (operation.deadlineMs > now) {
        operation.watchIndex = kept;
        operations[kept++] = operation;
      } else overdue.push(operation);
    }
    operations.length = kept;
    let next = Number.POSITIVE_INFINITY;
    for (const { deadlineMs } of operations) next = Math.min(next, deadlineMs);
    for (const operation of overdue) operation.expire();
    if (operations.length > 0) this.scheduleCheck(operations.length > CLEANUP_THRESHOLD ? now : next, now);
  }

  private scheduleCheck(deadlineMs: number, now: number): void {
    const nextCheckMs = Math.max(deadlineMs, now + CHECK_MS);
    if (this.timer !== null && this.nextCheckMs <= nextCheckMs) return;
    this.timer?.cancel();
    this.nextCheckMs = nextCheckMs;
    this.timer = this.ports.timers.schedule(nextCheckMs - now, this);
  }
}
