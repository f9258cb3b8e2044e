import { performance, setImmediate } from "../time/real-time.ts";

/** Time for writes in a turn, as a share of the time that other work took in the previous one, and its bounds in ms. */
const TURN_SHARE = 0.5;
const MIN_TURN_MS = 2;
const MAX_TURN_MS = 100;

export interface PacedWriter {
  writePiece(): void;
}

/**
 * Spreads large TLS responses over the turns of the event loop, in order of arrival. A follower's fetch, a heartbeat
 * and a handshake each need several turns, so they would be slow if every turn served every consumer.
 */
export class WritePacer {
  readonly waiting = new Set<PacedWriter>();
  private readonly nowMs: () => number;
  private allowedMs = MIN_TURN_MS;
  private usedMs = 0;
  private isAccepting = false;
  private isTurnStarted = false;

  constructor(nowMs: () => number = () => performance.now()) {
    this.nowMs = nowMs;
  }

  /** Lets `writer` write one piece, now or in a later turn. */
  add(writer: PacedWriter): void {
    this.waiting.add(writer);
    this.serve();
  }

  /** Shortens the next turn, because Node accepts only one connection in each. */
  onAccepted(): void {
    this.isAccepting = true;
  }

  private serve(): void {
    if (this.waiting.size === 0) return;
    const startMs = this.nowMs();
    if (!this.isTurnStarted) setImmediate(() => this.onNextTurn(this.nowMs() - startMs));
    this.isTurnStarted = true;
    const { usedMs } = this;
    for (const writer of this.waiting) {
      if (this.usedMs > this.allowedMs) return;
      this.waiting.delete(writer);
      writer.writePiece();
      this.usedMs = usedMs + this.nowMs() - startMs;
    }
  }

  private onNextTurn(turnMs: number): void {
    const shareMs = Math.min(MAX_TURN_MS, (turnMs - this.usedMs) * TURN_SHARE);
    this.allowedMs = Math.max(this.isAccepting ? 0 : MIN_TURN_MS, shareMs);
    this.usedMs = 0;
    this.isAccepting = false;
    this.isTurnStarted = false;
    this.serve();
  }
}
