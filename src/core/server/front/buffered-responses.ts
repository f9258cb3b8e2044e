import { awakeMs } from "../../base/awake-time.ts";
import type { Ports, Timer, TimerTask, TurnTask } from "../../ports/index.ts";
import type { MemoryWaiter } from "../../replication/operations/fetch-operation.ts";
import type { Loan } from "../../storage/files/slabs.ts";

/** Maximum size of a fetch while memory is low, in bytes. It holds the largest batch of an ordinary producer. */
const SMALL_FETCH_BYTES = 1024 * 1024;
/** Interval at which readers are checked while fetches wait, in ms. */
const CHECK_MS = 100;
/** Time for which a client may read nothing while others wait for its memory, in ms. */
const STALLED_MS = 5000;
/** Time after which a waiting fetch gets an empty response, in ms. Its client would otherwise time out and reconnect. */
const MAX_WAIT_MS = 2000;

/** A connection with responses that are counted. */
export interface ResponseReader {
  /** Stops counting what has been sent. Returns for how long the client has read nothing, in ms. */
  checkProgress(nowMs: number): number;
  /** Closes the connection, and stops counting its responses. */
  evict(): void;
}

/** A client's place in the queue. It outlasts an empty response, so that the next fetch does not start at the back. */
interface Place {
  readonly fetch: MemoryWaiter | null;
  readonly sinceMs: number;
}

type TimePorts = Pick<Ports, "clock" | "loop" | "timers">;

/**
 * Limits the memory of the data that clients have fetched but not read yet, across all connections of a broker.
 *
 * Large responses get only the first half of it, so that a few slow clients cannot hold everything. At the limit,
 * fetches wait in order of arrival, and clients that have stopped reading are disconnected. Followers and the
 * quorum neither count nor wait.
 */
export class BufferedResponses implements TurnTask, TimerTask {
  bytes = 0;
  readonly readers = new Set<ResponseReader>();
  /** Places by client, in order of arrival. */
  readonly waiting = new Map<object, Place>();
  private readonly max: number;
  private readonly ports: TimePorts;
  /** Number of responses that use each loan. Consumers at the end of a log share the same memory. */
  private readonly uses = new Map<Loan, number>();
  private admitted: MemoryWaiter | null = null;
  private isAdmissionDue = false;
  private timer: Timer | null = null;

  constructor(max: number, ports: TimePorts) {
    this.max = max;
    this.ports = ports;
  }

  /** Returns the maximum size of a fetch, in bytes. `ownBytes` is the part of `bytes` that belongs to this fetch. */
  maxFetchBytes(ownBytes: number): number {
    return Math.max(SMALL_FETCH_BYTES, Math.floor((this.max / 2 - (this.bytes - ownBytes)) / 2));
  }

  /** Returns whether a fetch may read now. If not, it joins `waiting`. */
  admits(client: object, fetch: MemoryWaiter): boolean {
    if (fetch === this.admitted || (this.bytes < this.max && this.waiting.size === 0)) return true;
    if (this.waiting.get(client)?.fetch !== fetch)
      this.waiting.set(client, { fetch, sinceMs: this.ports.clock.monotonicMs() });
    this.scheduleAdmission();
    this.timer ??= this.ports.timers.schedule(CHECK_MS, this);
    return false;
  }

  /** Counts `bytes` more, or fewer if the number is negative. */
  add(bytes: number): void {
    this.bytes += bytes;
    this.scheduleAdmission();
  }

  private scheduleAdmission(): void {
    if (this.waiting.size === 0 || this.bytes >= this.max || this.isAdmissionDue) return;
    this.isAdmissionDue = true;
    this.ports.loop.atTurnEnd(this);
  }

  /** Counts the whole of a loan, because a response that uses a part of it keeps all of it in memory. */
  pin(loan: Loan): void {
    const uses = this.uses.get(loan) ?? 0;
    this.uses.set(loan, uses + 1);
    if (uses === 0) this.add(loan.memory.length);
  }

  unpin(loan: Loan): void {
    const uses = (this.uses.get(loan) as number) - 1;
    if (uses > 0) this.uses.set(loan, uses);
    else {
      this.uses.delete(loan);
      this.add(-loan.memory.length);
    }
  }

  onTurnEnd(): void {
    for (const [client, { fetch }] of this.waiting) {
      if (this.bytes >= this.max) break;
      if (fetch === null) continue;
      this.waiting.delete(client);
      this.admitted = fetch;
      fetch.onMemoryAvailable();
    }
    this.admitted = null;
    this.isAdmissionDue = false;
  }

  onTimer(): void {
    this.timer = this.waiting.size === 0 ? null : this.ports.timers.schedule(CHECK_MS, this);
    this.checkReaders();
    const nowMs = this.ports.clock.monotonicMs();
    for (const [client, { fetch, sinceMs }] of this.waiting) {
      if (nowMs - sinceMs < MAX_WAIT_MS) continue;
      if (fetch === null) this.waiting.delete(client);
      else this.waiting.set(client, { fetch: null, sinceMs: nowMs });
      fetch?.onMemoryDenied();
    }
  }

  /** Finds the small responses that have been sent, which no event reports, and evicts readers to make room. */
  checkReaders(): void {
    const nowMs = awakeMs(this.ports);
    const stalled = [...this.readers].filter((reader) => reader.checkProgress(nowMs) >= STALLED_MS);
    for (const reader of stalled) if (this.waiting.size > 0 && this.bytes >= this.max) reader.evict();
  }

  stop(): void {
    this.timer?.cancel();
    this.timer = null;
    this.waiting.clear();
  }
}
