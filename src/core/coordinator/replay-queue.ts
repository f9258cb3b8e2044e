import type { Ports, TimerTask, TurnTask } from "../ports/index.ts";

/** Maximum time for replaying records in one turn of the event loop, in ms. */
const TURN_MS = 8;

interface Replay {
  /**
   * Replays at least one record and continues until `untilMs`. Returns whether everything has been
   * replayed.
   */
  replayUntil(untilMs: number): boolean;
}

/**
 * Shares replay time among the shards that are loading, so that a broker continues to serve its
 * clients while it takes over many partitions.
 */
export class ReplayQueue implements TimerTask, TurnTask {
  private readonly ports: Ports;
  private readonly waiting: Replay[] = [];
  private isScheduled = false;
  /** Time already spent replaying in this turn of the event loop, in ms. */
  private spentMs = 0;

  constructor(ports: Ports) {
    this.ports = ports;
  }

  /**
   * Starts the replay immediately if this turn of the event loop has time left. The remaining
   * records are replayed in later turns.
   */
  add(replay: Replay): void {
    if (this.waiting.length === 0 && this.spentMs < TURN_MS) {
      this.run(replay);
      return;
    }
    this.waiting.push(replay);
    this.schedule();
  }

  onTimer(): void {
    this.isScheduled = false;
    for (let left = this.waiting.length; left > 0 && this.spentMs < TURN_MS; left--) {
      this.run(this.waiting.shift() as Replay);
    }
    this.schedule();
  }

  onTurnEnd(): void {
    this.spentMs = 0;
  }

  private run(replay: Replay): void {
    const { clock, loop } = this.ports;
    const began = clock.monotonicMs();
    const before = this.spentMs;
    const isDone = replay.replayUntil(began + TURN_MS - before);
    this.spentMs = before + clock.monotonicMs() - began;
    if (before === 0 && this.spentMs > 0) loop.atTurnEnd(this);
    if (isDone) return;
    this.waiting.push(replay);
    this.schedule();
  }

  private schedule(): void {
    if (this.isScheduled || this.waiting.length === 0) return;
    this.isScheduled = true;
    this.ports.timers.schedule(0, this);
  }
}
