import type { MonotonicClock } from "../../core/ports/index.ts";

/**
 * Duration above which an event loop turn is reported, in ms. A stall of just over a second is
 * enough to get a broker fenced.
 */
export const LONG_TURN_MS = 200;
/**
 * Minimum turn duration for which CPU time is measured, in ms. Shorter turns are skipped, because
 * measuring takes a system call.
 */
const NOTABLE_TURN_MS = 20;

/** Time spent so far by the event loop and its thread. */
export interface LoopUsage {
  /**
   * Returns the time that the event loop has spent working rather than waiting for events, in ms.
   */
  busyMs(): number;
  /** Returns the CPU time of the event loop's thread, in ms. */
  cpuMs(): number;
}

/** Cause of a long turn: `work` if this process was busy, or `pause` if its thread was stopped or had no free core. */
export type TurnCause = "work" | "pause";

export interface LongTurn {
  readonly ms: number;
  readonly cause: TurnCause;
  /** CPU time within the turn, in ms. */
  readonly cpuMs: number;
  /** The longest piece of work in the turn, such as "request Metadata"; null if none was named. */
  readonly work: string | null;
  /**
   * Client id of the request that this work belongs to; null if the work was not done for a client.
   */
  readonly clientId: string | null;
  /** Duration of the longest piece of work, in ms. */
  readonly workMs: number;
  /** Number of pieces of work in the turn. */
  readonly pieces: number;
}

export interface LongTurnObserver {
  onLongTurn(turn: LongTurn): void;
}

/**
 * Measures the turns of an event loop and remembers the longest piece of work in the current turn.
 * It is called for each request, timer and task, so it allocates nothing and formats names only for
 * reported turns.
 */
export class TurnWatch {
  /** Duration of the longest turn so far, in ms. */
  longestMs = 0;
  /** Highest CPU time of any turn, in ms. Turns shorter than 20 ms are not measured. */
  longestCpuMs = 0;
  /** Number of turns longer than `LONG_TURN_MS`, by cause. */
  readonly longTurns: Record<TurnCause, number> = { work: 0, pause: 0 };
  private observer: LongTurnObserver | null = null;
  private state: "off" | "starting" | "on" = "off";
  private readonly clock: MonotonicClock;
  private readonly usage: LoopUsage;
  /** Busy time when the last turn ended. */
  private busyMsAtTurnEnd = 0;
  /** Busy time at the last probe. */
  private busyMsAtProbe = 0;
  private cpuMsAtProbe = 0;
  /** The current piece of work; null between turns. An object is reported by its class name. */
  private subject: string | object | null = null;
  private kind = "";
  private clientId: string | null = null;
  private workStartMs = 0;
  private pieces = 0;
  private longestSubject: string | object | null = null;
  private longestKind = "";
  private longestClientId: string | null = null;
  private longestWorkMs = -1;

  constructor(clock: MonotonicClock, usage: LoopUsage) {
    this.clock = clock;
    this.usage = usage;
  }

  /** Starts measuring with the next turn, because no client is waiting during startup. */
  start(observer: LongTurnObserver): void {
    this.observer = observer;
    this.state = "starting";
    this.busyMsAtProbe = this.usage.busyMs();
    this.cpuMsAtProbe = this.usage.cpuMs();
  }

  stop(): void {
    this.state = "off";
  }

  /** Starts a piece of work, which lasts until the next one starts or the turn ends. */
  beginWork(kind: string, subject: string | object, clientId: string | null): void {
    if (this.state !== "on") return;
    const now = this.clock.monotonicMs();
    this.endWork(now);
    this.subject = subject;
    this.kind = kind;
    this.clientId = clientId;
    this.workStartMs = now;
  }

  /** Label of the last work that began in this turn; null if none had one. */
  get lastWork(): string | null {
    if (this.subject === null) return null;
    return describe(this.kind, this.subject) + (this.clientId === null ? "" : ` of client ${this.clientId}`);
  }

  /** Ends the current event loop turn, which is measured from the previous call. */
  endTurn(): void {
    if (this.state === "off") return;
    const busyMs = this.usage.busyMs();
    if (this.state === "starting") {
      this.state = "on";
      this.busyMsAtTurnEnd = busyMs;
      return;
    }
    const ms = busyMs - this.busyMsAtTurnEnd;
    if (ms > this.longestMs) this.longestMs = ms;
    if (ms >= NOTABLE_TURN_MS) {
      this.endWork(this.clock.monotonicMs());
      this.recordTurn(ms);
    }
    this.busyMsAtTurnEnd = busyMs;
    this.subject = null;
    this.longestSubject = null;
    this.longestWorkMs = -1;
    this.pieces = 0;
  }

  /**
   * Detects pauses between turns. Must be called regularly, outside of any turn. `latenessMs` is
   * how late the call is.
   */
  onProbe(latenessMs: number): void {
    if (this.state !== "on") return;
    const busyMs = this.usage.busyMs();
    // If the loop was not busy during the delay, the process was paused while it waited for events.
    const pausedMs = latenessMs - (busyMs - this.busyMsAtProbe);
    if (pausedMs > this.longestMs) this.longestMs = pausedMs;
    if (pausedMs >= LONG_TURN_MS) {
      this.report({ ms: pausedMs, cause: "pause", cpuMs: 0, work: null, clientId: null, workMs: 0, pieces: 0 });
    }
    this.busyMsAtProbe = busyMs;
    this.cpuMsAtProbe = this.usage.cpuMs();
  }

  private endWork(now: number): void {
    if (this.subject === null) return;
    this.pieces++;
    const ms = now - this.workStartMs;
    if (ms <= this.longestWorkMs) return;
    this.longestSubject = this.subject;
    this.longestKind = this.kind;
    this.longestClientId = this.clientId;
    this.longestWorkMs = ms;
  }

  private recordTurn(ms: number): void {
    const cpuMs = this.turnCpuMs(ms);
    if (cpuMs > this.longestCpuMs) this.longestCpuMs = cpuMs;
    if (ms < LONG_TURN_MS) return;
    this.report({
      ms,
      cause: cpuMs * 2 >= ms ? "work" : "pause",
      cpuMs,
      work: this.longestSubject === null ? null : describe(this.longestKind, this.longestSubject),
      clientId: this.longestClientId,
      workMs: Math.max(0, this.longestWorkMs),
      pieces: this.pieces,
    });
  }

  /** Returns the thread's CPU time since the last probe, minus what earlier turns may have used. */
  private turnCpuMs(ms: number): number {
    const cpuMs = this.usage.cpuMs();
    const earlierMs = Math.max(0, this.busyMsAtTurnEnd - this.busyMsAtProbe);
    return Math.min(ms, Math.max(0, cpuMs - this.cpuMsAtProbe - earlierMs));
  }

  private report(turn: LongTurn): void {
    this.longTurns[turn.cause]++;
    this.observer?.onLongTurn(turn);
  }
}

/** Matches the number that bundlers append to duplicate class names. */
const BUNDLER_SUFFIX = /\$\d+$/;

function describe(kind: string, subject: string | object): string {
  const name = typeof subject === "string" ? subject : subject.constructor.name.replace(BUNDLER_SUFFIX, "");
  return kind === "" ? name : `${kind} ${name}`;
}
