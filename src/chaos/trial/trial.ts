import { availableParallelism, loadavg } from "node:os";
import { withoutShellCluster } from "../../admin/client/shell-cluster.ts";
import { pause } from "../../admin/readiness.ts";
import { Guardian } from "../../cluster/guardian.ts";
import type { HoldRule } from "../../cluster/requests/request-tap.ts";
import type { WaitingRequest } from "../../cluster/requests/tapped-connection.ts";
import { awakeMs } from "../../runtime/time/awake-time.ts";
import type { DependencyProxy } from "../dependencies/proxy.ts";
import type { Feed } from "../inputs/feed.ts";
import { type NewInput, RecordMaker } from "../inputs/record-maker.ts";
import { type Input, Ledger, type Written } from "../ledger.ts";
import type { ChaosFramework } from "../options.ts";
import type { Output } from "../outputs/output.ts";
import type { Plan } from "../plan/plan.ts";
import type { ScenarioName } from "../report.ts";
import { frameworkIn } from "../traffic/frameworks.ts";
import type { Traffic } from "../traffic/traffic.ts";
import { type Experiment, type Path, pathsOf } from "./paths.ts";
import { Program } from "./program.ts";
import type { Stage } from "./stage.ts";
import type { Surroundings } from "./surroundings.ts";

const POLL_MS = 50;
/** Number of exits without progress after which the program is no longer restarted. */
export const MAX_EXITS = 3;
const MAX_SLOWDOWN = 4;
const KEPT_LINES = 12;
const MAX_KEPT_LINE_LENGTH = 300;
/** Time for a dead program's connections and pipes to close, in ms. */
const CLOSE_TIMEOUT_MS = 5000;

/** The program under test, with the means to feed it, watch it and restart it. */
export class Trial {
  readonly options: Plan;
  readonly stage: Stage;
  readonly traffic: Traffic;
  readonly source: Feed;
  readonly output: Output;
  readonly store: Output | null;
  readonly deadLetters: Output | null;
  readonly proxies: readonly DependencyProxy[];
  readonly ledger: Ledger;
  readonly records: RecordMaker;
  scenario: ScenarioName = "baseline";
  /** The path at which the current experiment aims; null if it has the records of all paths. */
  path: Path | null = null;
  /** The records of the current experiment. */
  inputs: Input[] = [];
  /** The running instances, oldest first. There are two only in `zombie` and `rolling-deploy`. */
  instances: Program[] = [];
  starts = 0;
  /** Number of times that the program has exited by itself since its last progress. */
  exits = 0;
  /** Number of times that the program has exited by itself in the whole run. */
  allExits = 0;
  lastEnd = "";
  /** Time of the last restart, or new output, commit or confirmation, in ms on the awake clock. */
  progressMs = awakeMs();
  /** Time from the first output, or a later restart, to the first commit, in ms; null until it commits. */
  commitDelayMs: number | null = null;
  hasAwaitedCommit = false;
  /** The records that were declared handled, but had no output, when a scenario killed the program. */
  readonly promisedAtKill: Input[] = [];
  readonly recentLines: string[] = [];
  private readonly surroundings: Surroundings;
  private readonly guardian = new Guardian();
  private readonly started: Program[] = [];
  /** The framework that the program's logs have revealed. */
  private loggedFramework: ChaosFramework | null = null;
  private firstOutputMs: number | null = null;
  private progress = 0;
  private lastRead: readonly (readonly Written[])[] = [];
  private callbackFailure: { readonly error: unknown } | null = null;

  constructor(options: Plan, surroundings: Surroundings) {
    this.options = options;
    this.surroundings = surroundings;
    this.stage = surroundings.stage;
    this.traffic = surroundings.traffic;
    this.source = surroundings.source;
    this.output = surroundings.output;
    this.store = surroundings.store;
    this.deadLetters = surroundings.deadLetters;
    this.proxies = surroundings.proxies;
    this.records = new RecordMaker(options.sources);
    this.ledger = new Ledger(options.aggregate ? (input) => this.isPromised(input) : null);
  }

  get isFromTopic(): boolean {
    return this.options.inputs.length > 0;
  }

  get framework(): ChaosFramework | null {
    return this.options.framework ?? this.traffic.framework ?? this.loggedFramework;
  }

  /** Whether a record that is declared handled may still be on its way, in a topic of the program or in an outbox. */
  get mayDeliverLater(): boolean {
    const { outputTopic, endpoint, hasStore } = this.options;
    return (
      this.traffic.hasStages || endpoint !== null || (outputTopic !== null && (hasStore || this.proxies.length > 0))
    );
  }

  get program(): Program {
    return this.instances[this.instances.length - 1];
  }

  /** Whether the program would get a record that is fed now. */
  get isReady(): boolean {
    return this.program.end === null && this.source.isReady;
  }

  get patienceMs(): number {
    return this.scaled(this.options.patienceMs);
  }

  get expectsExactlyOnce(): boolean {
    const { expect, aggregate = false } = this.options;
    if (expect !== undefined) return expect === "exactly-once";
    return (
      this.traffic.settings.isTransactional || aggregate || (this.output === this.store && this.proxies.length > 0)
    );
  }

  /** Time since the last sign of life, in ms. A consumer that drops out of its group is slow, but not silent. */
  get quietMs(): number {
    return awakeMs() - Math.max(this.progressMs, this.traffic.memberships.lastOverrunMs);
  }

  /** The paths that the baseline has shown. */
  get paths(): Path[] {
    return pathsOf(this.options, this.records.outputCounts(this.ledger.pattern));
  }

  /** The ids of the current experiment, including those of records that are still being fed. */
  get currentIds(): ReadonlySet<number> {
    return this.surroundings.currentIds;
  }

  begin({ name, path }: Experiment): void {
    this.scenario = name;
    this.path = path;
    this.inputs = [];
    this.surroundings.currentIds.clear();
    this.recentLines.length = 0;
  }

  /** Stretches a wait on a busy machine, where a correct program is slower too. */
  scaled(ms: number): number {
    return ms * Math.min(MAX_SLOWDOWN, Math.max(1, loadavg()[0] / availableParallelism()));
  }

  /** Returns whether the program has declared a record handled, for example by committing it. */
  isPromised(input: Input): boolean {
    return this.source.isPromised(input);
  }

  /** Returns the inputs of this experiment that the program has declared handled, although they have no output. */
  brokenPromises(): Input[] {
    return this.inputs.filter((input) => this.isPromised(input) && !this.ledger.isDone(input));
  }

  /** Gives the program at least `count` records of the current path that it does not filter out. */
  feed(count: number, transaction?: "abort"): Promise<Input[]> {
    return this.send(this.records.take(count, this.ledger.pattern, this.path), transaction);
  }

  async send(records: readonly NewInput[], transaction?: "abort"): Promise<Input[]> {
    const { scenario } = this;
    for (const { id } of records) this.surroundings.currentIds.add(id);
    const positions = await this.source.send(records, transaction);
    const inputs = records.map(({ id }, at) => ({ id, scenario, ...positions[at] }));
    if (transaction === undefined) for (const list of [this.inputs, this.ledger.inputs]) list.push(...inputs);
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
        this.allExits++;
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
    const { store, deadLetters } = this.surroundings;
    await this.source.poll?.();
    if (store !== null && store !== this.output)
      ledger.rows = new Set((await store.read(isFresh)).flatMap(({ ids }) => ids));
    const read = [await this.output.read(isFresh)];
    if (deadLetters !== null) read.push(await deadLetters.read(isFresh));
    if (read.some((written, at) => written !== this.lastRead[at])) ledger.update(read.flat());
    this.lastRead = read;
    // Duplicates are not progress, because a program that crashes in a loop writes them forever.
    const done = ledger.inputs.filter((input) => ledger.expectedOf(input) > 0 && ledger.isDone(input)).length;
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
    const running = this.instances.filter(({ end }) => end === null);
    this.traffic.onInstanceStarted();
    // The time that an earlier instance was stuck says nothing about the interval between commits.
    this.firstOutputMs = null;
    const program = await Program.start({
      ...{ command, cwd, guardian: this.guardian },
      env: {
        ...withoutShellCluster(),
        ...env,
        ...this.surroundings.variables,
        HOLDFAST_INSTANCE: String(running.length + 1),
      },
      onLine: (line, isStandardOutput) => this.onLine(line, isStandardOutput),
    });
    this.source.onStarted?.(program);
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
      () => traffic.connections.open.size === 0 && instances.every(({ isGone }) => isGone),
      CLOSE_TIMEOUT_MS,
    );
    await stage.expireMembers(traffic.memberIds);
    await stage.abortTransactions();
  }

  /** Like `killAll`, for the older of two instances. */
  async retire(program: Program): Promise<void> {
    const { connections } = this.traffic;
    await program.kill();
    await this.idle(() => [...connections.open].every((id) => connections.isNew(id)), CLOSE_TIMEOUT_MS);
    this.instances = this.instances.filter((each) => each !== program);
    await this.stage.expireOnly((id) => connections.isAbandoned(id));
  }

  async restart(onDead?: () => void): Promise<void> {
    await this.killAll(onDead);
    this.traffic.memberships.forget();
    await this.start();
    this.onProgress();
  }

  async close(): Promise<void> {
    await Promise.all(this.started.map((program) => program.kill()));
    for (const program of this.started) program.close();
    this.guardian.close();
  }

  private onLine(line: string, isStandardOutput: boolean): void {
    if (isStandardOutput) this.source.onLine?.(line);
    this.loggedFramework ??= frameworkIn(line);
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
