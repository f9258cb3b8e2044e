import type { MonotonicClock, Timer, Timers, TimerTask } from "../../core/ports/index.ts";
import type { NodeLoop } from "./loop.ts";
import { clearTimeout, setImmediate, setTimeout } from "./real-time.ts";

/**
 * Maximum time between wake-ups, in ms. Node's timers are limited to 2^31 − 1 ms, so longer delays
 * are split into several sleeps.
 */
const MAX_SLEEP_MS = 1_000_000_000;

/**
 * Multiplexes all timers onto a single Node timer using an indexed binary heap. Most timeouts are
 * cancelled, and cancelling leaves nothing in the heap. Due tasks run in a separate event loop turn
 * after the sockets are polled, so data that a peer sent in time is processed before the timeout
 * fires, even if this process is running late.
 */
export class NodeTimers implements Timers {
  private readonly clock: MonotonicClock;
  private readonly loop: NodeLoop | null;
  private readonly heap: TimerEntry[] = [];
  private sequence = 0;
  private timeout: NodeJS.Timeout | null = null;
  /** Monotonic time of the next wake-up, in ms; infinite if there is none. */
  private wakeMs: number = Number.POSITIVE_INFINITY;
  private isRunScheduled = false;
  private readonly onWake: () => void;
  private readonly onRun: () => void;

  /** `loop` measures how long tasks take. If it is null, nothing is measured. */
  constructor(clock: MonotonicClock, loop: NodeLoop | null = null) {
    this.clock = clock;
    this.loop = loop;
    this.onWake = () => this.wake();
    this.onRun = () => this.runDue();
  }

  /** Number of pending timers. */
  get size(): number {
    return this.heap.length;
  }

  schedule(delayMs: number, task: TimerTask): Timer {
    const entry = new TimerEntry(this, this.clock.monotonicMs() + Math.max(0, delayMs), this.sequence++, task);
    entry.index = this.heap.length;
    this.heap.push(entry);
    this.siftUp(entry);
    if (entry.index === 0) this.arm();
    return entry;
  }

  /** Removes a cancelled or due entry. */
  remove(entry: TimerEntry): void {
    const { heap } = this;
    const last = heap.pop() as TimerEntry;
    if (last !== entry) {
      last.index = entry.index;
      heap[last.index] = last;
      this.siftUp(last);
      this.siftDown(last);
    }
    entry.index = -1;
    if (heap.length === 0) this.disarm();
  }

  private arm(): void {
    if (this.isRunScheduled || this.heap.length === 0) return;
    const { deadlineMs } = this.heap[0];
    // Keep the scheduled wake-up, because it is earlier. It will simply find that nothing is due
    // yet.
    if (deadlineMs >= this.wakeMs) return;
    if (this.timeout !== null) clearTimeout(this.timeout);
    this.wakeMs = deadlineMs;
    const delay = Math.ceil(deadlineMs - this.clock.monotonicMs());
    this.timeout = setTimeout(this.onWake, Math.min(MAX_SLEEP_MS, Math.max(1, delay)));
  }

  private disarm(): void {
    if (this.timeout === null) return;
    clearTimeout(this.timeout);
    this.timeout = null;
    this.wakeMs = Number.POSITIVE_INFINITY;
  }

  private wake(): void {
    this.timeout = null;
    this.wakeMs = Number.POSITIVE_INFINITY;
    this.isRunScheduled = true;
    setImmediate(this.onRun);
  }

  private runDue(): void {
    const now = this.clock.monotonicMs();
    const watch = this.loop?.watch;
    // If the loop has work for the end of this turn, it ends the turn itself.
    const isLast = this.loop?.isEndDue === false;
    // Tasks scheduled by the current tasks run in a later turn, even if they are due immediately.
    const before = this.sequence;
    while (this.heap.length > 0) {
      const entry = this.heap[0];
      if (entry.deadlineMs > now || entry.sequence >= before) break;
      const { task } = entry;
      this.remove(entry);
      watch?.beginWork("timer of", task, null);
      task.onTimer();
    }
    if (isLast) watch?.endTurn();
    this.isRunScheduled = false;
    this.arm();
  }

  private siftUp(entry: TimerEntry): void {
    const { heap } = this;
    let at = entry.index;
    while (at > 0) {
      const above = (at - 1) >> 1;
      const parent = heap[above];
      if (!entry.isBefore(parent)) break;
      heap[at] = parent;
      parent.index = at;
      at = above;
    }
    heap[at] = entry;
    entry.index = at;
  }

  private siftDown(entry: TimerEntry): void {
    const { heap } = this;
    const { length } = heap;
    let at = entry.index;
    for (;;) {
      let below = 2 * at + 1;
      if (below >= length) break;
      if (below + 1 < length && heap[below + 1].isBefore(heap[below])) below++;
      const child = heap[below];
      if (!child.isBefore(entry)) break;
      heap[at] = child;
      child.index = at;
      at = below;
    }
    heap[at] = entry;
    entry.index = at;
  }
}

class TimerEntry implements Timer {
  readonly deadlineMs: number;
  readonly sequence: number;
  readonly task: TimerTask;
  /** Index in the heap; −1 if removed. */
  index = -1;
  private readonly timers: NodeTimers;

  constructor(timers: NodeTimers, deadlineMs: number, sequence: number, task: TimerTask) {
    this.timers = timers;
    this.deadlineMs = deadlineMs;
    this.sequence = sequence;
    this.task = task;
  }

  cancel(): void {
    if (this.index >= 0) this.timers.remove(this);
  }

  /**
   * Returns whether this entry runs before `other`. Entries with equal deadlines run in the order
   * in which they were scheduled.
   */
  isBefore(other: TimerEntry): boolean {
    return this.deadlineMs !== other.deadlineMs ? this.deadlineMs < other.deadlineMs : this.sequence < other.sequence;
  }
}
