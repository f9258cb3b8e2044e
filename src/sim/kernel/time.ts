import type { Clock, Loop, Timer, Timers, TimerTask, TurnTask } from "../../core/ports/index.ts";
import { EVENT_TIMER, SimEvent } from "./event-queue.ts";
import type { SimProcess } from "./process.ts";
import { type Simulation, START_WALL_MS, TurnEvent } from "./simulation.ts";

/** The clocks of a process, which run at the speed of its machine. */
export class SimClock implements Clock {
  private readonly simulation: Simulation;
  private readonly process: SimProcess;

  constructor(simulation: Simulation, process: SimProcess) {
    this.simulation = simulation;
    this.process = process;
  }

  monotonicMs(): number {
    return (this.simulation.nowUs / 1000) * this.process.machine.clockRate;
  }

  wallMs(): number {
    return this.realMs() + this.skippedMs();
  }

  skippedMs(): number {
    return this.process.machine.skipped?.totalMs ?? 0;
  }

  clusterTimeOf(timestamp: number): number {
    return this.process.machine.skipped?.clusterTimeOf(timestamp, this.realMs()) ?? timestamp;
  }

  /** Returns the time on the machine's wall clock, in ms, without skipped time. */
  private realMs(): number {
    const machine = this.process.machine;
    return Math.floor(START_WALL_MS + machine.wallOffsetMs + (this.simulation.nowUs / 1000) * machine.clockRate);
  }
}

class TimerEvent extends SimEvent implements Timer {
  readonly kind = EVENT_TIMER;
  private readonly simulation: Simulation;
  private task: TimerTask | null;

  constructor(simulation: Simulation, process: SimProcess, task: TimerTask) {
    super(process);
    this.simulation = simulation;
    this.task = task;
  }

  cancel(): void {
    if (this.task === null) return;
    this.task = null;
    // A stalled process may already have moved the timer from the queue to its backlog. The timer
    // stays there, and `run` does nothing because it has no task.
    if (!this.process?.stalled) this.simulation.cancel(this);
  }

  run(): void {
    const task = this.task;
    if (task === null) return;
    this.task = null;
    task.onTimer();
  }
}

export class SimTimers implements Timers {
  private readonly simulation: Simulation;
  private readonly process: SimProcess;

  constructor(simulation: Simulation, process: SimProcess) {
    this.simulation = simulation;
    this.process = process;
  }

  schedule(delayMs: number, task: TimerTask): Timer {
    const event = new TimerEvent(this.simulation, this.process, task);
    const delayUs = Math.ceil((delayMs * 1000) / this.process.machine.clockRate);
    this.simulation.schedule(event, Math.max(1, delayUs));
    return event;
  }
}

export class SimLoop implements Loop {
  private readonly simulation: Simulation;
  private readonly process: SimProcess;

  constructor(simulation: Simulation, process: SimProcess) {
    this.simulation = simulation;
    this.process = process;
  }

  atTurnEnd(task: TurnTask): void {
    const process = this.process;
    if (!process.alive) return;
    process.turnTasks.push(task);
    // Between turns, or while a turn is ending, schedule another turn to run the task.
    if ((!process.inTurn || process.endingTurn) && process.turnTasks.length === 1) {
      this.simulation.schedule(new TurnEvent(process), 1);
    }
  }

  /** Does nothing, because simulated work takes no virtual time. */
  beginWork(): void {}

  stalledMs(): number {
    return this.process.stalledTotalUs / 1000;
  }

  longStallsMs(): number {
    return this.process.longStallsTotalUs / 1000;
  }
}
