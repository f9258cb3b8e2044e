import type { Loop, Timer, Timers, TimerTask, TurnTask } from "../../ports/index.ts";

/**
 * Incomplete requests up to this size are not counted, because a connection itself uses about as
 * much memory.
 */
export const UNCOUNTED_BYTES = 256 * 1024;
/**
 * Size above which a request must leave room for smaller ones. Ordinary producers send up to 1 MiB.
 */
const LARGE_BYTES = 2 * 1024 * 1024;
/** Fractions of the memory that large requests and Produce requests may use. */
const LARGE_FRACTION = 0.75;
const PRODUCE_FRACTION = 0.875;
/** Largest fraction of the memory that one incomplete request takes from the others, because its sender may be slow. */
const SINGLE_FRACTION = 0.5;
/**
 * Interval between progress checks, in ms. While other requests are waiting, each client that holds
 * request memory must make progress in every interval.
 */
const CHECK_MS = 10_000;
/** Minimum progress within `CHECK_MS`, in bytes. */
const PROGRESS_BYTES = 64 * 1024;
/**
 * Shortest event loop stall that causes the progress check to be skipped, in ms. Client data cannot
 * be read during such a stall.
 */
const STALLED_MS = 1000;

/** A connection that is receiving a request. */
export interface MemoryUser {
  /** Bytes of the incomplete request received so far. */
  readonly arrivedBytes: number;
  /** Whether the client is throttled and therefore cannot make progress. */
  readonly isMuted: boolean;
  /** Called in a later turn if `reserve` returned false. */
  onMemoryReserved(): void;
  /** Called if the client has stopped sending while other clients wait for its memory. */
  onMemoryRevoked(): void;
}

class Reservation {
  readonly bytes: number;
  readonly isProduce: boolean;
  readonly isLarge: boolean;
  /** Value of `arrivedBytes` at the previous check; −1 before the first check. */
  checkedBytes = -1;

  constructor(bytes: number, isProduce: boolean) {
    this.bytes = bytes;
    this.isProduce = isProduce;
    this.isLarge = bytes > LARGE_BYTES;
  }
}

/**
 * Limits the memory for requests across all connections (`queued.max.request.bytes`). A request
 * counts from its arrival until its records are appended or its response is sent.
 *
 * After reading the start of a request, a connection reserves memory for the whole request before
 * it reads the rest. Every request that has its reservation can therefore finish, and incomplete
 * requests cannot block each other. One large request is always admitted. If clients stop in the
 * middle of a request while other clients wait, their connections are closed.
 *
 * Requests of up to `UNCOUNTED_BYTES` never wait. Part of the remaining memory is reserved for
 * requests that are not large, and another part for requests other than Produce, because followers
 * must be able to fetch while producers use all of their share.
 */
export class RequestMemory implements TurnTask, TimerTask {
  /** Total size of the complete requests that are still in use, in bytes. */
  private heldBytes = 0;
  private reservedBytes = 0;
  /** The part of `reservedBytes` that exceeds `SINGLE_FRACTION`. At most one request has such a part. */
  private excessBytes = 0;
  private largeCount = 0;
  private readonly max: number;
  private readonly loop: Loop;
  private readonly timers: Timers;
  private readonly reserved = new Map<MemoryUser, Reservation>();
  /** Waiting reservations, in order of arrival. */
  private readonly waiting = new Map<MemoryUser, Reservation>();
  private isAdmitting = false;
  private timer: Timer | null = null;
  private stalledMs = 0;

  constructor(max: number, loop: Loop, timers: Timers) {
    this.max = max;
    this.loop = loop;
    this.timers = timers;
  }

  get usedBytes(): number {
    return this.heldBytes + this.reservedBytes;
  }

  get waitingCount(): number {
    return this.waiting.size;
  }

  /** Whether a connection may start another request while earlier ones are in progress. */
  get hasRoom(): boolean {
    return this.usedBytes - this.excessBytes < this.max * PRODUCE_FRACTION;
  }

  hold(bytes: number): void {
    this.heldBytes += bytes;
  }

  release(bytes: number): void {
    this.heldBytes -= bytes;
    this.scheduleAdmission();
  }

  /**
   * Reserves `bytes` for a request. Returns whether the reservation was granted immediately. If
   * not, `onMemoryReserved` is called later, unless the reservation is cancelled.
   */
  reserve(user: MemoryUser, bytes: number, isProduce: boolean): boolean {
    const reservation = new Reservation(bytes, isProduce);
    const mustWait = reservation.isLarge && this.isLargeWaiting();
    if (!mustWait && this.fits(reservation)) {
      this.grant(user, reservation);
      return true;
    }
    this.waiting.set(user, reservation);
    if (this.timer === null) this.scheduleCheck();
    return false;
  }

  /**
   * Releases a request's memory, or cancels its pending reservation. Called when the request is
   * complete or its connection has closed.
   */
  cancel(user: MemoryUser): void {
    if (this.waiting.delete(user)) return;
    const reservation = this.reserved.get(user);
    if (reservation === undefined) return;
    this.reserved.delete(user);
    this.reservedBytes -= reservation.bytes;
    this.excessBytes -= this.excessOf(reservation);
    if (reservation.isLarge) this.largeCount--;
    this.scheduleAdmission();
  }

  private isLargeWaiting(): boolean {
    for (const { isLarge } of this.waiting.values()) if (isLarge) return true;
    return false;
  }

  private fits({ bytes, isLarge, isProduce }: Reservation): boolean {
    if (isLarge && this.largeCount === 0) return true;
    const fraction = isLarge ? LARGE_FRACTION : isProduce ? PRODUCE_FRACTION : 1;
    return this.usedBytes - this.excessBytes + bytes <= this.max * fraction;
  }

  private excessOf({ bytes }: Reservation): number {
    return Math.max(0, bytes - this.max * SINGLE_FRACTION);
  }

  private grant(user: MemoryUser, reservation: Reservation): void {
    this.reserved.set(user, reservation);
    this.reservedBytes += reservation.bytes;
    this.excessBytes += this.excessOf(reservation);
    if (reservation.isLarge) this.largeCount++;
  }

  private scheduleAdmission(): void {
    if (this.isAdmitting || this.waiting.size === 0) return;
    this.isAdmitting = true;
    this.loop.atTurnEnd(this);
  }

  /**
   * Admits the waiting requests that fit, in order of arrival. A small request may overtake a large
   * one, but large requests never overtake each other.
   */
  onTurnEnd(): void {
    this.isAdmitting = false;
    const admitted: MemoryUser[] = [];
    let isLargeBlocked = false;
    for (const [user, reservation] of this.waiting) {
      if (reservation.isLarge && isLargeBlocked) continue;
      if (this.fits(reservation)) {
        this.waiting.delete(user);
        this.grant(user, reservation);
        admitted.push(user);
      } else if (reservation.isLarge) isLargeBlocked = true;
    }
    for (const user of admitted) if (this.reserved.has(user)) user.onMemoryReserved();
  }

  private scheduleCheck(): void {
    this.stalledMs = this.loop.stalledMs();
    this.timer = this.timers.schedule(CHECK_MS, this);
  }

  onTimer(): void {
    this.timer = null;
    const canCheckProgress = this.loop.stalledMs() - this.stalledMs < STALLED_MS;
    if (this.waiting.size === 0) {
      for (const reservation of this.reserved.values()) reservation.checkedBytes = -1;
      return;
    }
    this.scheduleCheck();
    for (const [user, reservation] of [...this.reserved]) {
      const { checkedBytes } = reservation;
      const isStalled = checkedBytes >= 0 && user.arrivedBytes - checkedBytes < PROGRESS_BYTES;
      reservation.checkedBytes = user.isMuted ? -1 : user.arrivedBytes;
      if (canCheckProgress && isStalled && !user.isMuted) user.onMemoryRevoked();
    }
  }

  stop(): void {
    this.timer?.cancel();
    this.timer = null;
  }
}
