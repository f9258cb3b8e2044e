import type { Ports, TimerTask, TurnTask } from "../../ports/index.ts";

/** Number of logs that are written in one turn. Each may have to open its file first. */
const WRITES_PER_TURN = 500;

/** Has logs written at the end of the turn. If there are thousands, most wait for a later one. */
export class WriteTurns implements TimerTask {
  private readonly ports: Ports;
  private scheduled = 0;
  private readonly waiting: TurnTask[] = [];

  constructor(ports: Ports) {
    this.ports = ports;
  }

  /** Schedules `writer`, which must call `onStarted` when it runs. */
  schedule(writer: TurnTask): void {
    if (this.scheduled < WRITES_PER_TURN && this.waiting.length === 0) {
      this.scheduled++;
      this.ports.loop.atTurnEnd(writer);
    } else if (this.waiting.push(writer) === 1) this.ports.timers.schedule(0, this);
  }

  onStarted(): void {
    this.scheduled--;
  }

  onTimer(): void {
    for (const writer of this.waiting.splice(0, WRITES_PER_TURN)) {
      this.scheduled++;
      this.ports.loop.atTurnEnd(writer);
    }
    if (this.waiting.length > 0) this.ports.timers.schedule(0, this);
  }
}
