import { setImmediate } from "node:timers/promises";
import { Admin } from "../../../src/admin/admin.ts";
import type { ClientRuntime } from "../../../src/admin/client/client-runtime.ts";
import { Service } from "../../../src/backup/service.ts";
import { createClientRuntime } from "../../../src/cluster/simulated/client-runtime.ts";
import { SeededRandom } from "../../../src/core/base/random.ts";
import { Failure } from "../../../src/runtime/failure.ts";
import { BROKER_PORT } from "../../../src/sim/broker-program.ts";
import type { Machine } from "../../../src/sim/kernel/machine.ts";
import type { SimProcess } from "../../../src/sim/kernel/process.ts";
import { START_WALL_MS } from "../../../src/sim/kernel/simulation.ts";
import { SimClock } from "../../../src/sim/kernel/time.ts";
import { StoryCluster } from "../story/cluster.ts";
import type { StoryOptions } from "../story/options.ts";

const RESTART_MS = 5000;

/** Thrown if the product has broken one of the judge's rules. */
export class Violation extends Error {}

/** Throws a `Violation` unless the judge has no objection. */
export function enforce(subject: string, objection: string | null): void {
  if (objection !== null) throw new Violation(`${subject}: ${objection}`);
}

/** Returns a `Failure` as a value. Any other error is a bug, and ends the seed. */
export function orFailure<R>(pending: Promise<R>): Promise<R | Failure> {
  return pending.catch((error: unknown) => (error instanceof Failure ? error : Promise.reject(error)));
}

/** Simulated brokers, and the programs around them. The first `voters` nodes are also controllers. */
export class World {
  readonly cluster: StoryCluster;
  readonly random: SeededRandom;
  readonly story: string[];
  private readonly programProcesses = new Set<SimProcess | null>();
  private readonly errors: unknown[] = [];

  constructor(options: StoryOptions & { readonly seed: number }, voters: number, story: string[]) {
    this.cluster = new StoryCluster({ ...options, voters: Array.from({ length: voters }, (_, at) => at + 1) });
    this.random = new SeededRandom(options.seed).fork();
    this.story = story;
  }

  /** The true time, in ms since 1970. The brokers' clocks show it. */
  get trueMs(): number {
    return START_WALL_MS + this.cluster.nowMs;
  }

  tell(text: string): void {
    this.story.push(`${new Date(this.trueMs).toISOString().slice(8, 23)}  ${text}`);
  }

  newMachine(name: string): Machine {
    return this.cluster.addMachine(name, `10.0.2.${this.cluster.machines.length}`, null);
  }

  launch(name: string, machine = this.cluster.client): Program {
    const program = new Program(this, this.cluster.simulation.startProcess(machine, name));
    this.programProcesses.add(program.process);
    return program;
  }

  /** Lets work continue in the background. Its error ends the seed. */
  watch(work: Promise<unknown>): void {
    work.catch((error: unknown) => this.errors.push(error));
  }

  /** Lets virtual time pass until `script` has ended. */
  async play(script: (operator: Program) => Promise<void>, limitMs: number): Promise<void> {
    const { errors } = this;
    const { simulation } = this.cluster;
    let isDone = false;
    this.watch(script(this.launch("operator")).then(() => (isDone = true)));
    for (await setImmediate(); errors.length === 0 && !isDone; await setImmediate()) {
      // Promises settle only between the events, so each event of a program is followed by a turn of the real loop.
      for (let isProgram = false; !isProgram;) {
        isProgram = this.programProcesses.has(simulation.queue.peek()?.process ?? null);
        if (!simulation.step() || this.cluster.nowMs > limitMs) throw new Violation("The last step has not ended.");
      }
    }
    if (errors.length > 0) throw errors[0];
  }
}

/** One process of a command or client. Once it is killed, nothing that it waits for ever happens. */
export class Program {
  readonly world: World;
  readonly process: SimProcess;
  readonly clock: SimClock;
  readonly runtime: ClientRuntime;
  readonly service: Service;
  /** What it has printed on standard error. */
  readonly notes: string[] = [];
  readonly startedMs: number;
  /** The true time at which it has last announced a moment, or else started. */
  announcedMs: number;

  constructor(world: World, process: SimProcess) {
    this.world = world;
    this.process = process;
    this.clock = new SimClock(world.cluster.simulation, process);
    this.runtime = { ...createClientRuntime(world.cluster, process, process.id), wallMs: () => this.clock.wallMs() };
    this.service = new Service(this.runtime, (text) => this.say(text));
    this.startedMs = world.trueMs;
    this.announcedMs = world.trueMs;
  }

  say(text: string): void {
    this.notes.push(text);
    this.world.tell(`    ${this.process.name}: ${text}`);
  }

  connect(): Promise<Admin> {
    const servers = this.world.cluster.nodes.map(({ machine }) => `${machine.address}:${BROKER_PORT}`).join();
    return Admin.connect(servers, undefined, undefined, this.runtime);
  }

  /** Returns whether the condition has become true in time. */
  async waitFor(condition: () => boolean, limitMs: number): Promise<boolean> {
    for (const endMs = this.world.trueMs + limitMs; !condition(); await this.runtime.pause(500))
      if (this.world.trueMs > endMs) return false;
    return true;
  }

  kill(): void {
    this.world.cluster.simulation.killProcess(this.process, false);
  }
}

/** Runs a command as systemd would: if it fails, it is started again. */
export class Unit {
  readonly machine: Machine;
  /** Null while the command is not running. */
  program: Program | null = null;
  private readonly world: World;
  private readonly command: (program: Program) => Promise<unknown>;
  private isEnabled = false;

  constructor(world: World, name: string, command: (program: Program) => Promise<unknown>) {
    this.world = world;
    this.machine = world.newMachine(name);
    this.command = command;
  }

  start(): void {
    this.isEnabled = true;
    if (this.program !== null) return;
    const program = this.world.launch(this.machine.name, this.machine);
    this.program = program;
    const onEnd = (result: unknown): void => {
      program.kill();
      if (this.program !== program) return;
      this.program = null;
      if (!(result instanceof Failure)) return;
      program.say(`exits: ${result.message}`);
      this.world.cluster.later(RESTART_MS * 1000, () => this.isEnabled && this.start());
    };
    // The command begins in an event of its own process.
    this.world.watch(orFailure(program.runtime.pause(0).then(() => this.command(program))).then(onEnd));
  }

  /** Sends SIGTERM. */
  stop(): void {
    this.isEnabled = false;
    this.program?.service.stop();
  }

  kill(): void {
    this.isEnabled = false;
    this.program?.kill();
    this.program = null;
  }
}
