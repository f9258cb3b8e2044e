import type { SimProcess } from "./process.ts";

/**
 * An event at a point in virtual time. It belongs to a process, or to the world if `process` is
 * null.
 */
export abstract class SimEvent {
  /** Virtual time of the event, in µs since the start of the simulation. Set by the queue. */
  at = 0;
  /** Sequence number that orders events at the same virtual time. */
  seq = 0;
  cancelled = false;
  readonly process: SimProcess | null;

  constructor(process: SimProcess | null) {
    this.process = process;
  }

  /** Type of the event. Included in the trace hash. */
  abstract readonly kind: EventKind;
  abstract run(): void;
  /** Returns a number that distinguishes events of the same kind and time in the trace hash. */
  detail(): number {
    return 0;
  }
}

export type EventKind = 1 | 2 | 3 | 4 | 5 | 6 | 7 | 8 | 9;
export const EVENT_TIMER = 1;
export const EVENT_TURN = 2;
export const EVENT_DISK = 3;
export const EVENT_DATA = 4;
export const EVENT_CONNECTION = 5;
export const EVENT_WORLD = 6;
export const EVENT_WORKER = 7;

/** Minimum number of cancelled events needed to compact the queue. */
const MIN_CANCELLED_TO_COMPACT = 128;

/**
 * A binary heap ordered by (at, seq). Cancelled events stay until they reach the top or make up
 * half of the heap.
 */
export class EventQueue {
  private readonly heap: SimEvent[] = [];
  private nextSeq = 0;
  private cancelledCount = 0;

  get length(): number {
    return this.heap.length - this.cancelledCount;
  }

  push(event: SimEvent, at: number): void {
    event.at = at;
    event.seq = this.nextSeq++;
    const heap = this.heap;
    let i = heap.length;
    heap.push(event);
    while (i > 0) {
      const parent = (i - 1) >> 1;
      const p = heap[parent];
      if (p.at <= at) break;
      heap[i] = p;
      i = parent;
    }
    heap[i] = event;
  }

  /** Returns the next event without removing it, or null. */
  peek(): SimEvent | null {
    while (this.heap.length > 0) {
      const top = this.heap[0];
      if (!top.cancelled) return top;
      this.cancelledCount--;
      this.removeTop();
    }
    return null;
  }

  /** Removes and returns the next event if it is due by `at`; otherwise returns null. */
  popUntil(at: number): SimEvent | null {
    const top = this.peek();
    if (top === null || top.at > at) return null;
    this.removeTop();
    return top;
  }

  pop(): SimEvent | null {
    const top = this.peek();
    if (top !== null) this.removeTop();
    return top;
  }

  /**
   * Counts a cancelled event. Call this once for each event that is cancelled while it is queued.
   */
  countCancelled(): void {
    this.cancelledCount++;
    if (this.cancelledCount > MIN_CANCELLED_TO_COMPACT && this.cancelledCount * 2 > this.heap.length) this.compact();
  }

  private removeTop(): void {
    const heap = this.heap;
    const last = heap.pop() as SimEvent;
    if (heap.length > 0) this.siftDown(0, last);
  }

  /** Inserts `event` at the free position `index`, or below it if a child is due earlier. */
  private siftDown(index: number, event: SimEvent): void {
    const heap = this.heap;
    const n = heap.length;
    let i = index;
    for (;;) {
      let child = 2 * i + 1;
      if (child >= n) break;
      const right = child + 1;
      if (right < n && isBefore(heap[right], heap[child])) child = right;
      if (!isBefore(heap[child], event)) break;
      heap[i] = heap[child];
      i = child;
    }
    heap[i] = event;
  }

  private compact(): void {
    const heap = this.heap;
    let kept = 0;
    for (let i = 0; i < heap.length; i++) if (!heap[i].cancelled) heap[kept++] = heap[i];
    heap.length = kept;
    this.cancelledCount = 0;
    for (let i = (kept >> 1) - 1; i >= 0; i--) this.siftDown(i, heap[i]);
  }
}

function isBefore(a: SimEvent, b: SimEvent): boolean {
  return a.at < b.at || (a.at === b.at && a.seq < b.seq);
}
