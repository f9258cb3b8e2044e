import { SeededRandom } from "../../core/base/random.ts";
import { LONG_STALL_MS } from "../../core/ports/index.ts";
import { EVENT_TURN, EVENT_WORLD, type EventKind, EventQueue, SimEvent } from "./event-queue.ts";
import type { Machine } from "./machine.ts";
import { SimProcess } from "./process.ts";
import { TraceHash } from "./trace.ts";

/** Observes a simulation between the turns of its processes. */
export interface SimulationObserver {
  afterEvent(event: SimEvent): void;
  /** Called when a handler throws. This indicates a bug in the core. */
  onThrown(process: SimProcess, error: unknown): void;
}

/** Wall-clock time at the start of the simulation, 2026-01-01 UTC. */
export const START_WALL_MS = 1_767_225_600_000;

/**
 * The kernel of the simulator. It keeps virtual time and runs queued events as turns of the
 * processes.
 */
export class Simulation {
  /** Virtual time in µs since the start of the simulation. */
  nowUs = 0;
  readonly queue = new EventQueue();
  readonly random: SeededRandom;
  readonly trace = new TraceHash();
  observer: SimulationObserver | null = null;
  eventCount = 0;
  /** The process whose turn is running; null between turns. */
  current: SimProcess | null = null;
  private processCount = 0;
  private readonly schedulingRandom: SeededRandom;

  constructor(seed: number) {
    this.random = new SeededRandom(seed);
    this.schedulingRandom = this.random.fork();
  }

  schedule(event: SimEvent, delayUs: number): void {
    this.queue.push(event, this.nowUs + delayUs);
  }

  cancel(event: SimEvent): void {
    if (event.cancelled) return;
    event.cancelled = true;
    this.queue.countCancelled();
  }

  startProcess(machine: Machine, name: string): SimProcess {
    return new SimProcess(machine, name, ++this.processCount);
  }

  /** Kills the process and notifies the resources that it held. */
  killProcess(process: SimProcess, powerLost: boolean): void {
    if (!process.alive) return;
    process.alive = false;
    process.backlog.length = 0;
    process.turnTasks.length = 0;
    process.flushes.length = 0;
    for (const resource of [...process.resources]) resource.onProcessDied(powerLost);
    process.resources.clear();
  }

  /** Runs `body` immediately as a turn of the process, for example to start its program. */
  runAs(process: SimProcess, body: () => void): void {
    const event = new CallbackEvent(EVENT_TURN, process, body);
    event.at = this.nowUs;
    this.runTurn(process, event);
    this.observer?.afterEvent(event);
  }

  /** Stalls the event loop of the process. Its events wait until `unstall`. */
  stall(process: SimProcess): void {
    if (process.stalled || !process.alive) return;
    process.stalled = true;
    process.stalledSinceUs = this.nowUs;
  }

  /** Resumes the event loop of the process, which handles the waiting events in order. */
  unstall(process: SimProcess): void {
    if (!process.stalled || !process.alive) return;
    process.stalled = false;
    const stalledUs = this.nowUs - process.stalledSinceUs;
    process.stalledTotalUs += stalledUs;
    if (stalledUs >= LONG_STALL_MS * 1000) process.longStallsTotalUs += stalledUs;
    for (const event of process.backlog) this.queue.push(event, this.nowUs);
    process.backlog.length = 0;
  }

  /** Runs all events up to virtual time `untilUs`. */
  runUntil(untilUs: number): void {
    for (;;) {
      const event = this.queue.popUntil(untilUs);
      if (event === null) break;
      this.handle(event);
    }
    this.nowUs = untilUs;
  }

  /** Handles the next event. Returns false if there is none. */
  step(): boolean {
    const event = this.queue.pop();
    if (event === null) return false;
    this.handle(event);
    return true;
  }

  private handle(event: SimEvent): void {
    if (event.at > this.nowUs) this.nowUs = event.at;
    const process = event.process;
    if (process === null) {
      this.addToTrace(event, 0);
      event.run();
    } else {
      if (!process.alive) return;
      if (process.stalled) {
        process.backlog.push(event);
        return;
      }
      this.runTurn(process, event);
    }
    this.observer?.afterEvent(event);
  }

  private runTurn(process: SimProcess, event: SimEvent): void {
    this.current = process;
    process.inTurn = true;
    try {
      this.addToTrace(event, process.id);
      event.run();
      // Sometimes handle several events in one turn, like a real event loop that finds several
      // inputs ready.
      for (let more = 0; more < 8; more++) {
        const next = this.queue.peek();
        if (next === null || next.process !== process || next.at > this.nowUs) break;
        if (!process.alive || process.stalled || this.schedulingRandom.below(2) === 0) break;
        this.queue.pop();
        this.addToTrace(next, process.id);
        next.run();
      }
      this.endTurn(process);
    } catch (error) {
      if (this.observer === null) throw error;
      this.observer.onThrown(process, error);
    } finally {
      process.inTurn = false;
      process.endingTurn = false;
      this.current = null;
    }
  }

  /**
   * Runs the end-of-turn tasks of the process. Any tasks added in the meantime run at the end of
   * the next turn, which starts immediately.
   */
  private endTurn(process: SimProcess): void {
    const tasks = process.turnTasks;
    if (tasks.length > 0) {
      process.turnTasks = [];
      process.endingTurn = true;
      for (let i = 0; i < tasks.length; i++) {
        if (!process.alive) return;
        tasks[i].onTurnEnd();
      }
    }
    const flushes = process.flushes;
    if (flushes.length > 0) {
      process.flushes = [];
      for (let i = 0; i < flushes.length; i++) flushes[i].onTurnEnd();
    }
  }

  private addToTrace(event: SimEvent, processId: number): void {
    this.eventCount++;
    const trace = this.trace;
    trace.mix(event.at);
    trace.mix((processId << 4) | event.kind);
    trace.mix(event.detail());
  }
}

/**
 * An empty event that starts a turn. That turn runs the tasks that were added between turns or
 * while the previous turn was ending.
 */
export class TurnEvent extends SimEvent {
  readonly kind = EVENT_TURN;
  run(): void {}
}

/** An event that calls a function. */
export class CallbackEvent extends SimEvent {
  readonly kind: EventKind;
  readonly run: () => void;
  constructor(kind: EventKind, process: SimProcess | null, body: () => void) {
    super(process);
    this.kind = kind;
    this.run = body;
  }
}

/** An event that belongs to no process, such as a fault. */
export class WorldEvent extends CallbackEvent {
  constructor(body: () => void) {
    super(EVENT_WORLD, null, body);
  }
}
