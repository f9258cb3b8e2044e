import type { Ports, Timer, TimerTask, TurnTask } from "../ports/index.ts";
import type { CoordinatorResult } from "./coordinator-result.ts";

/** The action of a timer. It returns records to append, like a request handler. */
export type TimedOperation = () => CoordinatorResult;

/**
 * The timers of one shard, by key. They determine whether members are alive, so their deadlines are
 * extended when this broker stalls. Deadlines are checked at the end of an event loop turn, after
 * pending requests have been handled, because one of those requests may be a heartbeat that extends
 * a deadline.
 */
export class ShardTimers {
  private readonly ports: Ports;
  private readonly run: (decide: TimedOperation) => void;
  private readonly byKey = new Map<string, ShardTimer>();

  constructor(ports: Ports, run: (decide: TimedOperation) => void) {
    this.ports = ports;
    this.run = run;
  }

  /** Sets the timer for `key`, replacing any previous timer. */
  schedule(key: string, delayMs: number, decide: TimedOperation): void {
    let timer = this.byKey.get(key);
    if (timer === undefined) {
      timer = new ShardTimer(this, key, this.ports);
      this.byKey.set(key, timer);
    }
    timer.set(delayMs, decide);
  }

  cancel(key: string): void {
    this.byKey.get(key)?.cancel();
    this.byKey.delete(key);
  }

  cancelAll(): void {
    for (const timer of this.byKey.values()) timer.cancel();
    this.byKey.clear();
  }

  has(key: string): boolean {
    return this.byKey.has(key);
  }

  /** Runs the action of an expired timer. */
  expire(timer: ShardTimer): void {
    this.byKey.delete(timer.key);
    this.run(timer.decide);
  }
}

class ShardTimer implements TimerTask, TurnTask {
  readonly key: string;
  decide: TimedOperation = UNSET;
  private readonly owner: ShardTimers;
  private readonly ports: Ports;
  private deadlineMs = 0;
  private longStallsMs = 0;
  /**
   * Underlying timer. It fires at or before the deadline and is rescheduled if time remains, so
   * extending the deadline does not require a new timer.
   */
  private timer: Timer | null = null;
  private timerDueMs = 0;
  private isAwaitingTurnEnd = false;
  private isCancelled = false;

  constructor(owner: ShardTimers, key: string, ports: Ports) {
    this.owner = owner;
    this.key = key;
    this.ports = ports;
  }

  set(delayMs: number, decide: TimedOperation): void {
    this.decide = decide;
    this.deadlineMs = this.ports.clock.monotonicMs() + delayMs;
    this.longStallsMs = this.ports.loop.longStallsMs();
    if (this.isAwaitingTurnEnd) return;
    if (this.timer !== null && this.timerDueMs <= this.deadlineMs) return;
    this.timer?.cancel();
    this.arm(delayMs);
  }

  cancel(): void {
    this.isCancelled = true;
    this.timer?.cancel();
    this.timer = null;
  }

  private arm(delayMs: number): void {
    this.timerDueMs = this.ports.clock.monotonicMs() + delayMs;
    this.timer = this.ports.timers.schedule(delayMs, this);
  }

  onTimer(): void {
    this.timer = null;
    this.isAwaitingTurnEnd = true;
    this.ports.loop.atTurnEnd(this);
  }

  onTurnEnd(): void {
    this.isAwaitingTurnEnd = false;
    if (this.isCancelled) return;
    const stalledMs = this.ports.loop.longStallsMs() - this.longStallsMs;
    const left = this.deadlineMs + stalledMs - this.ports.clock.monotonicMs();
    if (left > 0) this.arm(left);
    else this.owner.expire(this);
  }
}

const UNSET: TimedOperation = () => {
  throw new Error("the timer has no operation");
};
