import type { Connection } from "../../ports/index.ts";
import type { Loan } from "../../storage/files/slabs.ts";
import type { BufferedResponses, ResponseReader } from "./buffered-responses.ts";

/** Responses without loans do not count up to this size, because a connection itself uses about as much memory. */
const UNCOUNTED_BYTES = 256 * 1024;

/** The memory of one connection's responses, until its socket has sent them. */
export class UnsentResponses implements ResponseReader {
  private readonly socket: Connection;
  private readonly onEvicted: () => void;
  /** Null if the connection's responses do not count. */
  private budget: BufferedResponses | null;
  private loans: Loan[] = [];
  /** Counted bytes that are not in `loans`. */
  private otherBytes = 0;
  /** The socket's `bufferedBytes` when a check last found progress, and the time of that check. */
  private checkedBytes = -1;
  private checkedMs = 0;

  constructor(socket: Connection, budget: BufferedResponses, onEvicted: () => void) {
    this.socket = socket;
    this.budget = budget;
    this.onEvicted = onEvicted;
  }

  /** Takes over the loans of a response of `bytes` bytes that was passed to the socket. */
  add(bytes: number, loans: readonly Loan[]): void {
    if (loans.length === 0 && bytes <= UNCOUNTED_BYTES) return;
    let otherBytes = bytes;
    for (const loan of loans) {
      this.loans.push(loan);
      this.budget?.pin(loan);
      otherBytes = Math.max(0, otherBytes - loan.memory.length);
    }
    this.otherBytes += otherBytes;
    this.budget?.add(otherBytes);
    this.budget?.readers.add(this);
  }

  releaseIfSent(): void {
    const { loans } = this;
    if ((loans.length === 0 && this.otherBytes === 0) || this.socket.bufferedBytes > 0) return;
    this.forget();
    for (const loan of loans) loan.release();
  }

  /** Leaves the current loans to the garbage collector, and counts no later response. */
  stopCounting(): void {
    if (this.budget !== null) this.forget();
    this.budget = null;
  }

  checkProgress(nowMs: number): number {
    this.releaseIfSent();
    const { bufferedBytes, isDeferred } = this.socket;
    if (isDeferred || bufferedBytes !== this.checkedBytes) [this.checkedBytes, this.checkedMs] = [bufferedBytes, nowMs];
    return nowMs - this.checkedMs;
  }

  evict(): void {
    this.stopCounting();
    this.onEvicted();
  }

  private forget(): void {
    for (const loan of this.loans) this.budget?.unpin(loan);
    this.budget?.add(-this.otherBytes);
    this.budget?.readers.delete(this);
    this.loans = [];
    this.otherBytes = 0;
    this.checkedBytes = -1;
  }
}
