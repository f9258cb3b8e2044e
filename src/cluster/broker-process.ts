import { type ChildProcess, spawn } from "node:child_process";
import { closeSync, fstatSync, openSync } from "node:fs";
import { open } from "node:fs/promises";
import type { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { modesAt } from "../runtime/disk/file-modes.ts";
import { Failure } from "../runtime/failure.ts";
import { END_REPORT_VARIABLE, type EndReport } from "../runtime/process/end-report.ts";
import { clearTimeout, setTimeout } from "../runtime/time/real-time.ts";
import { type BrokerEnd, countOomKills, type EndEvidence } from "./broker-end.ts";
import type { BrokerCommand } from "./engine.ts";
import type { Guardian } from "./guardian.ts";
import type { BrokerPlan } from "./plan.ts";
import { type BrokerSignal, SIGNAL_OPTIONS, signalBroker } from "./process-signals.ts";
import { type BrokerState, type RunningBroker, STOP_LIMIT_MS } from "./running-cluster.ts";
import { asFailure } from "./system-failure.ts";

/**
 * File descriptor for the exit report. Descriptors 0 to 2 are the standard streams, and 3 is the
 * guardian's pipe.
 */
const REPORT_DESCRIPTOR = 4;
/**
 * Number of bytes to read from the end of the log. Earlier lines do not explain why a broker
 * exited.
 */
const LOG_END_BYTES = 64 * 1024;

/** One broker of a local cluster, running as a process. */
export class BrokerProcess implements RunningBroker {
  readonly plan: BrokerPlan;
  state: BrokerState = "stopped";
  /** How the last process exited, such as "exit code 1" or "SIGKILL"; "" if none has exited. */
  lastEnd = "";
  /**
   * Why the last process exited unexpectedly; null while a process is running, or if the reason is
   * unknown.
   */
  explanation: BrokerEnd | null = null;
  /** Additional environment variables for the next process. */
  readonly environment: Record<string, string> = {};
  onDied: ((broker: BrokerProcess) => void) | null = null;
  readonly stateListeners: RunningBroker["stateListeners"] = new Set();
  /** Command that starts the next process. */
  command: BrokerCommand;
  private readonly guardian: Guardian;
  private child: ChildProcess | null = null;
  private exited: Promise<void> = Promise.resolve();
  private targetState: BrokerState = "stopped";
  /** Exit report written by the last process; "" if it wrote none. */
  private report: Promise<string> = Promise.resolve("");
  /** Byte offset in the log file at which the last process began to write. */
  private logStart = 0;
  private oomKillsAtStart = 0;

  constructor(plan: BrokerPlan, command: BrokerCommand, guardian: Guardian) {
    this.plan = plan;
    this.command = command;
    this.guardian = guardian;
  }

  get pid(): number | null {
    return this.child?.pid ?? null;
  }

  get isUp(): boolean {
    return this.child !== null;
  }

  /**
   * Starts the process. Resolves as soon as the process exists, long before the broker is ready.
   */
  async start(): Promise<void> {
    if (this.child !== null) return;
    const { file, args, pipe } = this.guardian.guard(this.command.file, this.command.args);
    const log = this.openLog();
    let child: ChildProcess;
    try {
      this.logStart = fstatSync(log).size;
      child = spawn(file, args, {
        detached: SIGNAL_OPTIONS.detached,
        stdio: ["ignore", log, log, pipe, "pipe", ...SIGNAL_OPTIONS.stdio],
        windowsHide: true,
        env: {
          ...withoutKafkaVariables(process.env),
          ...this.command.env,
          ...this.environment,
          ...SIGNAL_OPTIONS.env,
          [END_REPORT_VARIABLE]: String(REPORT_DESCRIPTOR),
        },
      });
    } finally {
      closeSync(log);
    }
    this.child = child;
    this.oomKillsAtStart = countOomKills();
    this.report = text(child.stdio[REPORT_DESCRIPTOR] as Readable).catch(() => "");
    this.explanation = null;
    this.targetState = "running";
    this.state = "running";
    this.exited = new Promise((resolve) => {
      child.once("exit", (code, signal) => {
        if (child.pid !== undefined) this.guardian.forget(child.pid);
        this.child = null;
        this.lastEnd = signal ?? `exit code ${code}`;
        this.state = this.targetState === "running" ? "died" : this.targetState;
        resolve();
        this.notifyState(child.pid ?? null);
        if (this.state === "died") this.onDied?.(this);
      });
    });
    await new Promise<void>((resolve, reject) => {
      child.once("spawn", resolve);
      child.once("error", (error) => {
        this.child = null;
        this.state = "died";
        reject(new Failure(`Broker ${this.plan.id} could not be started: ${error.message}.`));
      });
    });
    this.notifyState(child.pid ?? null);
  }

  /** Sends SIGKILL. Resolves when the process has exited. */
  async kill(): Promise<void> {
    await this.end("killed", "SIGKILL");
  }

  /** Sends SIGTERM for a controlled shutdown, and SIGKILL after `limitMs`. */
  async stop(limitMs = STOP_LIMIT_MS): Promise<void> {
    if (this.child === null) {
      this.state = "stopped";
      return;
    }
    const ended = this.end("stopped", "SIGTERM");
    const timer = setTimeout(() => this.signal("SIGKILL"), limitMs);
    await ended;
    clearTimeout(timer);
  }

  /**
   * Sends SIGSTOP. The broker keeps its connections but does not respond. Returns a function that
   * resumes the broker, unless it was restarted in the meantime.
   */
  pause(): () => void {
    this.requireUp("paused");
    const { child } = this;
    this.signal("SIGSTOP");
    this.state = "paused";
    this.notifyState(this.pid);
    return () => {
      if (this.child === child && this.state === "paused") this.resume();
    };
  }

  /** Sends SIGCONT. */
  resume(): void {
    this.requireUp("resumed");
    // Send the signal even to a running broker, because another program may have paused it.
    this.signal("SIGCONT");
    if (this.state === "running") return;
    this.state = "running";
    this.notifyState(this.pid);
  }

  private openLog(): number {
    try {
      return openSync(this.plan.logFile, "a", modesAt(this.plan.logFile).file);
    } catch (error) {
      throw asFailure(error);
    }
  }

  /** Returns the evidence of why the last process exited. */
  async collectEvidence(): Promise<EndEvidence> {
    const { plan, lastEnd: exitStatus } = this;
    const hadOomKill = countOomKills() > this.oomKillsAtStart;
    const report = await this.report;
    return {
      plan,
      exitStatus,
      report: report === "" ? null : (JSON.parse(report.split("\n")[0]) as EndReport),
      log: await this.readLogTail(),
      hadOomKill,
    };
  }

  /** Returns the end of the last process's log. */
  async readLogTail(): Promise<string> {
    try {
      const file = await open(this.plan.logFile, "r");
      try {
        const { size } = await file.stat();
        const from = Math.max(this.logStart, size - LOG_END_BYTES);
        const bytes = Buffer.alloc(Math.max(0, size - from));
        await file.read(bytes, 0, bytes.length, from);
        return bytes.toString();
      } finally {
        await file.close();
      }
    } catch (error) {
      return `(its log cannot be read: ${(error as Error).message})`;
    }
  }

  private async end(targetState: BrokerState, signal: BrokerSignal): Promise<void> {
    if (this.child === null) {
      this.state = targetState;
      return;
    }
    this.targetState = targetState;
    this.signal(signal);
    // A paused process receives signals other than SIGKILL only after it resumes.
    if (this.state === "paused") this.signal("SIGCONT");
    await this.exited;
  }

  private signal(signal: BrokerSignal): void {
    if (this.child !== null) signalBroker(this.child, signal, this.command.acceptsMessages === true);
  }

  private notifyState(pid: number | null): void {
    for (const each of this.stateListeners) each(this, pid);
  }

  private requireUp(action: string): void {
    if (this.child === null) {
      throw new Failure(
        `Broker ${this.plan.id} is not running (${this.state}), so it cannot be ${action}.`,
        `Start it with \`holdfast fault restart ${this.plan.id}\`.`,
      );
    }
  }
}

/**
 * Removes the variables that a node would read as properties. The node's configuration file already
 * contains them, unless they were overridden on the command line.
 */
function withoutKafkaVariables(environment: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  return Object.fromEntries(Object.entries(environment).filter(([name]) => !name.startsWith("KAFKA_")));
}
