import { LONG_STALL_MS, type Loop, type MonotonicClock, type TurnTask } from "../../core/ports/index.ts";
import { clearTimeout, setImmediate, setTimeout } from "./real-time.ts";
import { ThreadUsage } from "./thread-usage.ts";
import { type LongTurnObserver, type LoopUsage, TurnWatch } from "./turn-watch.ts";

/**
 * Maximum number of task rounds at the end of an event loop turn. Tasks in one round may add tasks
 * to the next. Any tasks left after the last round wait for the next turn, so that sockets are not
 * starved.
 */
const MAX_ROUNDS = 4;
/**
 * Interval between probes after a late probe, in ms. Each on-time probe doubles the interval, up to
 * the maximum, so that an idle process can sleep.
 */
const PROBE_MS = 50;
const PROBE_MAX_MS = 200;
/**
 * Maximum time that a probe can be late without counting as a stall, in ms. A normal event loop
 * turn can take this long.
 */
const TOLERANCE_MS = 10;

/**
 * Node's event loop. A turn ends in the check phase, after the callbacks of all readable sockets.
 * Tasks such as log writes run first, followed by flushes such as socket sends, so that responses
 * produced by tasks are sent in the same turn.
 */
export class NodeLoop implements Loop {
  readonly watch: TurnWatch;
  private readonly clock: MonotonicClock;
  private tasks: TurnTask[] = [];
  private spareTasks: TurnTask[] = [];
  private flushes: TurnTask[] = [];
  private spareFlushes: TurnTask[] = [];
  private isArmed = false;
  private readonly onCheck: () => void;
  private probe: NodeJS.Timeout | null = null;
  private probeMs: number = PROBE_MS;
  private lastProbeMs: number;
  private stalledTotalMs = 0;
  private longStallsTotalMs = 0;
  private turnCount = 0;

  constructor(clock: MonotonicClock, usage: LoopUsage = new ThreadUsage()) {
    this.clock = clock;
    this.watch = new TurnWatch(clock, usage);
    this.onCheck = () => this.endTurn();
    this.lastProbeMs = clock.monotonicMs();
  }

  /** Whether `endTurn` will run in this turn's check phase. */
  get isEndDue(): boolean {
    return this.isArmed;
  }

  /** Number of times that `endTurn` has run. */
  get turns(): number {
    return this.turnCount;
  }

  atTurnEnd(task: TurnTask): void {
    this.tasks.push(task);
    this.arm();
  }

  /** Like `atTurnEnd`, but runs after all tasks of the turn. */
  atFlush(task: TurnTask): void {
    this.flushes.push(task);
    this.arm();
  }

  beginWork(kind: string, name: string, clientId: string | null): void {
    this.watch.beginWork(kind, name, clientId);
    this.arm();
  }

  stalledMs(): number {
    // Include a stall that the probe has not measured yet, because the caller may run before the
    // probe.
    return this.stalledTotalMs + (this.probe === null ? 0 : this.latenessMs());
  }

  longStallsMs(): number {
    return this.longStallsTotalMs + (this.probe === null ? 0 : countLongStall(this.latenessMs()));
  }

  /** Starts measuring stalls. With an `observer`, also measures the duration of each turn. */
  startProbe(observer: LongTurnObserver | null = null): void {
    if (observer !== null) this.watch.start(observer);
    this.scheduleProbe();
  }

  private scheduleProbe(): void {
    this.lastProbeMs = this.clock.monotonicMs();
    this.probe = setTimeout(() => {
      const lateness = this.latenessMs();
      this.stalledTotalMs += lateness;
      this.longStallsTotalMs += countLongStall(lateness);
      this.probeMs = lateness > 0 ? PROBE_MS : Math.min(PROBE_MAX_MS, this.probeMs * 2);
      if (!this.isArmed) this.watch.endTurn();
      this.watch.onProbe(lateness);
      this.scheduleProbe();
    }, this.probeMs).unref();
  }

  stopProbe(): void {
    if (this.probe !== null) clearTimeout(this.probe);
    this.probe = null;
    this.watch.stop();
  }

  private latenessMs(): number {
    return Math.max(0, this.clock.monotonicMs() - this.lastProbeMs - this.probeMs - TOLERANCE_MS);
  }

  private arm(): void {
    if (this.isArmed) return;
    this.isArmed = true;
    setImmediate(this.onCheck);
  }

  private endTurn(): void {
    this.turnCount++;
    for (let round = 0; round < MAX_ROUNDS && this.tasks.length > 0; round++) {
      const tasks = this.tasks;
      this.tasks = this.spareTasks;
      this.spareTasks = tasks;
      for (let i = 0; i < tasks.length; i++) {
        this.watch.beginWork("", tasks[i], null);
        tasks[i].onTurnEnd();
      }
      tasks.length = 0;
    }
    const flushes = this.flushes;
    this.flushes = this.spareFlushes;
    this.spareFlushes = flushes;
    if (flushes.length > 0) this.watch.beginWork("", "sending", null);
    for (let i = 0; i < flushes.length; i++) flushes[i].onTurnEnd();
    flushes.length = 0;
    this.isArmed = false;
    this.watch.endTurn();
    if (this.tasks.length > 0 || this.flushes.length > 0) this.arm();
  }
}

function countLongStall(latenessMs: number): number {
  return latenessMs < LONG_STALL_MS ? 0 : latenessMs;
}
