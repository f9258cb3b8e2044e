import { availableParallelism, loadavg } from "node:os";
import { pause } from "../../admin/readiness.js";
import { REGISTRY_VARIABLE } from "../../admin/registry/own-registry.js";
import { Guardian } from "../../cluster/guardian.js";
import type { HoldRule } from "../../cluster/requests/request-tap.js";
import type { WaitingRequest } from "../../cluster/requests/tapped-connection.js";
import { awakeMs } from "../../runtime/time/awake-time.js";
import { chooseKeys, FIRST_ID, idsIn, PARTITIONS, render } from "../inputs/templates.js";
import { type Input, Ledger, type Written } from "../ledger.js";
import type { ResolvedChaos } from "../options.js";
import type { Output } from "../outputs/output.js";
import type { ScenarioName } from "../report.js";
import { Traffic } from "../traffic/traffic.js";
import { Program } from "./program.js";
import type { Stage } from "./stage.js";

const POLL_MS = 50;
/** Number of exits without progress after which the program is no longer restarted. */
export const MAX_EXITS = 3;
const MAX_SLOWDOWN = 4;
const KEPT_LINES = 12;
const MAX_KEPT_LINE_LENGTH = 300;
/** Time for a dead program's connections and pipes to close, in ms. */
const CLOSE_TIMEOUT_MS = 5000;
/** Number of consecutive ids that a run may use. */
const ID_BLOCK = 1000;

/** The program under test, with the means to feed it, watch it and restart it. */
export class Trial {
  readonly options: ResolvedChaos;
  readonly stage: Stage;
  readonly output: Output;
  readonly traffic: Traffic;
  readonly ledger = new Ledger();
  scenario: ScenarioName = "baseline";
  /** The running instances, oldest first. There are two only in `zombie`. */
  instances: Program[] = [];
  starts = 0;
  /** Number of times that the program has exited by itself since its last progress. */
  exits = 0;
  lastEnd = "";
  /** Time of the last restart, or new output, commit or confirmation, in ms on the awake clock. */
  progressMs = awakeMs();
  /** Time from the first output, or a later restart, to the first commit, in ms; null until it commits. */
  commitDelayMs: number | null = null;
  hasAwaitedCommit = false;
  readonly recentLines: string[] = [];
  /** The ids that the program has printed to standard output. */
  private readonly printed = new Set<number>();
  private readonly deadLetters: Output | null;
  private readonly guardian = new Guardian();
  private readonly keys: readonly number[];
  private readonly started: Program[] = [];
  private nextId = FIRST_ID;
  private firstOutputMs: number | null = null;
  private progress = 0;
  private lastRead: readonly (readonly Written[])[] = [];
  private callbackFailure: { readonly error: unknown } | null = null;

  constructor(options: ResolvedChaos, stage: Stage, output: Output, deadLetters: Output | null) {
    this.options = options;
    this.stage = stage;
    this.output = output;
    this.deadLetters = deadLetters;
    this.keys = chooseKeys(options.key);
    this.traffic = new Traffic(options.input, options.outputTopic);
    stage.cluster.tap.watcher = this.traffic;
  }

  get program(): Program {
    return this.instances[this.instances.length - 1];
  }

  /** Whether the program would get a record that is fed now. */
  get isReady(): boolean {
    return this.program.end === null && (this.options.input === undefined || this.traffic.isReading);
  }

  get patienceMs(): number {
    return this.scaled(this.options.patienceMs);
  }

  get expectsExactlyOnce(): boolean {
    const { expect } = this.options;
    return expect === undefined ? this.traffic.settings.isTransactional : expect === "exactly-once";
  }

  /** Stretches a wait on a busy machine, where a correct program is slower too. */
  scaled(ms: number): number {
    return ms * Math.min(MAX_SLOWDOWN, Math.max(1, loadavg()[0] / availableParallelism()));
  }

  /** Returns whether the program has declared a record handled, by committing, acknowledging or printing its id. */
  isPromised(input: Input): boolean {
    return input.partition < 0 ? this.printed.has(input.id) : this.traffic.isCommitted(input);
  }

  /** Returns the inputs of this scenario that the program has declared handled, although they have no output. */
  brokenPromises(): Input[] {
    return this.ledger.inputsOf(this.scenario).filter((input) => this.isPromised(input) && !this.ledger.isDone(input));
  }

  /** Skips the ids that an earlier run has left in a file or store. */
  async skipUsedIds(): Promise<void> {
    const blocks = new Set((await this.output.read(true)).flatMap(({ ids }) => ids.map(blockOf)));
    while (blocks.has(blockOf(this.nextId))) this.nextId += ID_BLOCK;
  }

  /** Gives the program `count` records, which take turns among the partitions and keys. */
  async feed(count: number, transaction?: "abort"): Promise<Input[]> {
    const { options, scenario, stage } = this;
    const records = Array.from({ length: count }, () => {
      const id = this.nextId++;
      const key = this.keys[id % this.keys.length];
      return {
        id,
        partition: id % PARTITIONS,
        key: render(options.key, id, key),
        value: render(options.record, id, key),
      };
    });
    let inputs: Input[];
    if (options.input === undefined) {
      for (const { value } of records) this.program.writeLine(value);
      inputs = records.map(({ id }) => ({ id, scenario, key: "", partition: -1, offset: -1 }));
    } else {
      const positions = await stage.client.produce(options.input, records, { ...stage.encoding, transaction });
      inputs = records.map(({ id, key }, at) => ({ id, scenario, key, ...positions[at] }));
    }
    if (transaction === undefined) this.ledger.inputs.push(...inputs);
    return inputs;
  }

  /** Holds the requests that `rule` selects, until `stop` is called. */
  holdRequests(rule: Omit<HoldRule, "onHeld">, onHeld?: () => void): { held: WaitingRequest[]; stop(): void } {
    const { rules } = this.stage.cluster.tap;
    const held: WaitingRequest[] = [];
    const complete: HoldRule = {
      ...rule,
      onHeld(waiting) {
        held.push(waiting);
        onHeld?.();
      },
    };
    rules.add(complete);
    return { held, stop: () => rules.delete(complete) };
  }

  /** Holds the commits that would move an offset of the input forward, and the acknowledgements that would finish a record. */
  holdCommits(onHeld?: () => void): ReturnType<Trial["holdRequests"]> {
    const apis = ["OffsetCommit", "TxnOffsetCommit", "ShareFetch", "ShareAcknowledge"] as const;
    return this.holdRequests({ apis, where: (summary, request) => this.traffic.advances(summary, request) }, onHeld);
  }

  /**
   * Waits until `condition` is true, and restarts the program whenever it exits. Returns false after
   * `timeoutMs`, or once the program has exited too often.
   */
  async until(condition: () => boolean, timeoutMs: number): Promise<boolean> {
    for (const deadline = awakeMs() + timeoutMs; ; await pause(POLL_MS)) {
      await this.refresh(false);
      if (condition()) return true;
      if (this.instances.length === 1 && this.program.end !== null) {
        if (this.exits >= MAX_EXITS) return false;
        this.lastEnd = this.program.end;
        await this.killAll();
        await this.refresh(true);
        if (++this.exits >= MAX_EXITS) return false;
        await this.start();
        this.progressMs = awakeMs();
      }
      if (awakeMs() >= deadline) return false;
    }
  }

  /** Waits until `condition` is true or `timeoutMs` have passed, without touching the program or its output. */
  async idle(condition: () => boolean, timeoutMs: number): Promise<boolean> {
    for (const deadline = awakeMs() + timeoutMs; !condition(); await pause(POLL_MS / 5)) {
      this.options.signal?.throwIfAborted();
      if (awakeMs() >= deadline) return false;
    }
    return true;
  }

  /** Reads the output, and notes any progress. */
  async refresh(isFresh: boolean): Promise<void> {
    const { ledger, traffic } = this;
    this.options.signal?.throwIfAborted();
    if (this.callbackFailure !== null) throw this.callbackFailure.error;
    const read = [await this.output.read(isFresh)];
    if (this.deadLetters !== null) read.push(await this.deadLetters.read(isFresh));
    if (read.some((written, at) => written !== this.lastRead[at])) ledger.update(read.flat());
    this.lastRead = read;
    // Duplicates are not progress, because a program that crashes in a loop writes them forever.
    const done = ledger.inputs.filter((input) => ledger.isDone(input)).length;
    const progress = done + ledger.inputs.filter((input) => this.isPromised(input)).length;
    if (done > 0) this.firstOutputMs ??= awakeMs();
    if (traffic.hasCommitted) this.commitDelayMs ??= awakeMs() - (this.firstOutputMs ?? awakeMs());
    if (progress > this.progress) this.onProgress();
    this.progress = progress;
  }

  /** Restarts the patience and the count of exits. */
  onProgress(): void {
    this.progressMs = awakeMs();
    this.exits = 0;
  }

  /** Starts an instance. It replaces those that have ended. */
  async start(): Promise<void> {
    const { command, cwd, env } = this.options;
    const { bootstrapServers, registryUrl } = this.stage;
    const running = this.instances.filter(({ end }) => end === null);
    this.traffic.onInstanceStarted();
    // The time that an earlier instance was stuck says nothing about the interval between commits.
    this.firstOutputMs = null;
    const program = await Program.start({
      ...{ command, cwd, guardian: this.guardian },
      env: {
        ...process.env,
        ...env,
        ...this.output.variables,
        KAFKA_BROKERS: bootstrapServers,
        KAFKA_BOOTSTRAP_SERVERS: bootstrapServers,
        SPRING_KAFKA_BOOTSTRAP_SERVERS: bootstrapServers,
        [REGISTRY_VARIABLE]: registryUrl,
        HOLDFAST_INSTANCE: String(running.length + 1),
      },
      onLine: (line, isStandardOutput) => this.onLine(line, isStandardOutput),
    });
    this.instances = [...running, program];
    this.started.push(program);
    this.starts++;
  }

  /**
   * Kills all instances, and does what their timeouts would do much later: removes their members
   * and aborts their transactions. `onDead` runs in between.
   */
  async killAll(onDead?: () => void): Promise<void> {
    const { instances, stage, traffic } = this;
    await Promise.all(instances.map((program) => program.kill()));
    onDead?.();
    // A request that is still in a socket could otherwise add a member or open a transaction again.
    await this.idle(
      () => traffic.openConnections.size === 0 && instances.every(({ isGone }) => isGone),
      CLOSE_TIMEOUT_MS,
    );
    await stage.expireMembers(traffic.memberIds);
    await stage.abortTransactions();
  }

  async restart(onDead?: () => void): Promise<void> {
    await this.killAll(onDead);
    await this.start();
    this.onProgress();
  }

  async close(): Promise<void> {
    await Promise.all(this.started.map((program) => program.kill()));
    for (const program of this.started) program.close();
    this.guardian.close();
  }

  private onLine(line: string, isStandardOutput: boolean): void {
    if (isStandardOutput && this.options.input === undefined) for (const id of idsIn(line)) this.printed.add(id);
    const kept = line.length > MAX_KEPT_LINE_LENGTH ? `${line.slice(0, MAX_KEPT_LINE_LENGTH)}…` : line;
    // The frames of a Java or JavaScript stack trace would push out the exception's message.
    if (!/^\s*$|^\s+at /.test(line) && this.recentLines.push(kept) > KEPT_LINES) this.recentLines.shift();
    try {
      this.options.onProgramOutput?.(line);
    } catch (error) {
      this.callbackFailure ??= { error };
    }
  }
}

function blockOf(id: number): number {
  return Math.floor(id / ID_BLOCK);
}
