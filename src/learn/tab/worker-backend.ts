import { type Attempt, Attempts } from "../../console/attempts.ts";
import type { Backend, Watcher } from "../../console/backend.ts";
import type { MomentRuns } from "../../console/moments.ts";
import { READ_ONLY_POSTS } from "../../console/shapes.ts";
import type { Command, FromWorker, Moment, Script, ToWorker } from "./protocol.ts";

/** The part of a `Worker` that the page uses. */
export interface WorkerPort {
  postMessage(message: ToWorker): void;
  onmessage: ((message: { readonly data: FromWorker }) => void) | null;
}

/** The state of the run, as shown by the page's time and link controls. */
export interface RunState {
  readonly seed: number;
  readonly script: Script;
  readonly us: Moment;
  readonly speed: number;
  /**
   * Virtual time to which the run is being fast-forwarded; null if it is not being fast-forwarded.
   */
  readonly until: Moment | null;
  /** Hash of the run when time was last stopped; null if time has never been stopped. */
  readonly hash: { readonly us: Moment; readonly hash: string } | null;
  /**
   * Number of commands awaiting a response. Responses arrive only while virtual time is running.
   */
  readonly pendingCommands: number;
  /** Whether a run opened from a link has been played to the end. */
  readonly isShown: boolean;
  /** Number of clusters opened so far. The pages restart when this number changes. */
  readonly opened: number;
  /** Fatal error that stopped the cluster; null if there is none. */
  readonly failure: { readonly error: string; readonly advice: string } | null;
}

/**
 * A run to open. It is fast-forwarded to virtual time `from`, and then shown on the pages up to
 * `to`.
 */
export interface RunToOpen {
  readonly seed: number;
  readonly script: Script;
  readonly from: Moment;
  readonly to: Moment | null;
}

/** Paths of commands that create topics. Playback skips these commands at the start of a run. */
export const TOPIC_COMMANDS: ReadonlySet<string> = new Set(["/api/story/topic", "/api/chapter"]);

/**
 * The `Backend` for pages with simulated brokers. It sends the pages' requests to the worker and
 * controls the speed of virtual time.
 */
export class WorkerBackend implements Backend {
  readonly isInPage = true;
  readonly moments: MomentRuns = {
    way: (seed) => this.runSeparately({ type: "way", seed }),
    death: (seed, setup, mark) => this.runSeparately({ type: "death", seed, setup, mark }),
  };
  /**
   * Function that returns a link to the run. The page sets it, because only the page knows its own
   * URL.
   */
  linkToRun: Backend["linkToRun"] = null;
  run: RunState = {
    seed: 0,
    script: [],
    us: 0,
    speed: 0,
    until: null,
    hash: null,
    pendingCommands: 0,
    isShown: false,
    opened: 0,
    failure: null,
  };
  private readonly port: WorkerPort;
  /** Messages queued until the worker is ready; null once it is ready. */
  private unsent: ToWorker[] | null = [];
  private readonly listeners = new Set<() => void>();
  private readonly pendingResponses = new Map<number, (answer: Response) => void>();
  private readonly watchers = new Map<number, Watcher>();
  /** Ids of the pending requests that are commands. */
  private readonly commands = new Set<number>();
  private readonly attempts = new Attempts(() => performance.now());
  private lastId = 0;
  /**
   * Number of producer runs named so far, including those in the script. Runs are named by this
   * count, so a replay gives them the same names.
   */
  private namedRunCount = 0;
  /**
   * Virtual time up to which the run will play once a page watches it; null if there is nothing
   * left to play.
   */
  private showUntil: Moment | null = null;
  /** Virtual time up to which received events belong to a replay; null if there is no replay. */
  private replayUntil: Moment | null = null;
  /** Time on the brokers' clocks at virtual time `run.us`, in ms since 1970. */
  private ms = 0;
  /** Real time at which `ms` was received. */
  private receivedAtMs = 0;
  /** Whether the user has stopped time, in which case only the user may start it again. */
  private isStoppedByUser = false;
  /** Speed to set after the next event; null to keep time stopped. */
  private speedAfterStep: number | null = null;
  /** Event time that corresponds to virtual time 0, in ns. */
  private startNs = 0;

  constructor(port: WorkerPort) {
    this.port = port;
    port.onmessage = ({ data }) => this.onMessage(data);
  }

  readonly subscribe = (listener: () => void): (() => void) => {
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  };

  readonly getRun = (): RunState => this.run;

  open({ seed, script, from, to }: RunToOpen): void {
    for (const { onLost } of this.watchers.values()) onLost(true);
    this.watchers.clear();
    // The pages that sent these requests no longer exist.
    this.pendingResponses.clear();
    this.commands.clear();
    this.showUntil = to;
    this.replayUntil = null;
    this.isStoppedByUser = false;
    this.speedAfterStep = null;
    this.send({ type: "open", seed, script, us: from });
    const opened = this.run.opened + 1;
    this.updateRun({ seed, script, us: from, hash: null, pendingCommands: 0, isShown: false, failure: null, opened });
  }

  /**
   * Sets the speed of virtual time. 1 is real time, and 0 stops time until the speed is set again.
   */
  setSpeed(speed: number): void {
    this.isStoppedByUser = speed === 0;
    this.send({ type: "speed", speed });
  }

  /** Continues to the next event. Time stops there only if it was already stopped. */
  step(): void {
    const { speed } = this.run;
    this.isStoppedByUser ||= speed === 0;
    this.speedAfterStep = speed === 0 ? null : speed;
    this.send({ type: "step" });
  }

  /** Returns the hash of everything that has happened. Stops time until the hash arrives. */
  async hashNow(): Promise<{ readonly us: Moment; readonly hash: string }> {
    const { speed, hash, us } = this.run;
    if (speed === 0 && hash !== null && hash.us === us) return hash;
    this.send({ type: "speed", speed: 0 });
    const found = await new Promise<NonNullable<RunState["hash"]>>((resolve) => {
      const unsubscribe = this.subscribe(() => {
        const { hash: latest } = this.run;
        if (latest === null || latest === hash) return;
        unsubscribe();
        resolve(latest);
      });
    });
    if (speed !== 0) this.send({ type: "speed", speed });
    return found;
  }

  /** Returns the virtual time of an event. */
  momentOf({ tNs }: { readonly tNs: number }): Moment {
    return Math.ceil((tNs - this.startNs) / 1000);
  }

  ask(path: string): Promise<Response> {
    const id = ++this.lastId;
    return this.request(id, { type: "ask", id, path });
  }

  command(path: string, body: unknown, attempt?: Attempt): Promise<Response> {
    // A repeated request must not reach the worker, where it would become part of the run's script.
    if (attempt !== undefined) return this.attempts.once(attempt, () => this.command(path, body));
    // The first page always creates its topic, but a run that is about to be shown already contains
    // this command.
    if (this.showUntil !== null && this.run.script.some((each) => each.path === path && TOPIC_COMMANDS.has(path)))
      return Promise.resolve(Response.json(body));
    const id = ++this.lastId;
    const answer = this.request(id, { type: "do", id, command: { path, body } });
    // These requests only read data, so they get a response even if time is stopped.
    if (READ_ONLY_POSTS.has(path.split("?")[0])) return answer;
    this.commands.add(id);
    this.updateRun({ pendingCommands: this.commands.size });
    // Time may have stopped at the end of a replay. Resume it, so that the command can be executed.
    if (this.run.speed === 0 && !this.isStoppedByUser) this.setSpeed(1);
    return answer;
  }

  watch(path: string, watcher: Watcher): () => void {
    const query = new URLSearchParams(path.slice(path.indexOf("?") + 1));
    const since = query.get("since");
    const id = ++this.lastId;
    this.watchers.set(id, watcher);
    this.send({
      type: "watch",
      id,
      topic: query.get("topic"),
      partition: Number(query.get("partition") ?? 0),
      ...(since === null ? {} : { since: Number(since) }),
    });
    const { showUntil } = this;
    this.showUntil = null;
    if (showUntil !== null && showUntil > this.run.us) {
      this.replayUntil = showUntil;
      this.send({ type: "to", us: showUntil });
    } else if (showUntil !== null) this.updateRun({ isShown: true });
    return () => {
      if (this.watchers.delete(id)) this.send({ type: "leave", id });
    };
  }

  now(): number {
    const { speed, until } = this.run;
    return this.ms + (until === null ? (performance.now() - this.receivedAtMs) * speed : 0);
  }

  nameRun(): string {
    return String(++this.namedRunCount);
  }

  private send(message: ToWorker): void {
    if (this.unsent === null) this.port.postMessage(message);
    else this.unsent.push(message);
  }

  private request(id: number, message: ToWorker): Promise<Response> {
    return new Promise((resolve) => {
      this.pendingResponses.set(id, resolve);
      this.send(message);
    });
  }

  private async runSeparately<Answer>(run: WithoutId<"way" | "death">): Promise<Answer> {
    const id = ++this.lastId;
    const answer = await this.request(id, { ...run, id });
    if (answer.ok) return (await answer.json()) as Answer;
    throw new Error(((await answer.json()) as { error: string }).error);
  }

  private onMessage(message: FromWorker): void {
    switch (message.type) {
      case "ready": {
        const queued = this.unsent ?? [];
        this.unsent = null;
        for (const each of queued) this.send(each);
        break;
      }
      case "time":
        this.ms = message.ms;
        this.receivedAtMs = performance.now();
        this.updateRun({ us: message.us, speed: message.speed, until: message.until });
        break;
      case "script":
        this.namedRunCount = message.script.reduce((sum, each) => sum + countRuns(each), 0);
        this.updateRun({ seed: message.seed, script: message.script });
        break;
      case "hash":
        this.updateRun({ hash: { us: message.us, hash: message.hash } });
        if (this.replayUntil !== null && message.us >= this.replayUntil) {
          this.replayUntil = null;
          this.updateRun({ isShown: true });
        }
        if (this.speedAfterStep !== null) this.setSpeed(this.speedAfterStep);
        this.speedAfterStep = null;
        break;
      case "failed":
        this.updateRun({ failure: { error: message.error, advice: message.advice } });
        break;
      case "answer": {
        const answer = this.pendingResponses.get(message.id);
        this.pendingResponses.delete(message.id);
        if (this.commands.delete(message.id)) this.updateRun({ pendingCommands: this.commands.size });
        answer?.(createResponse(message.status, message.body));
        break;
      }
      case "hello":
        // Both times are in ms since 1970, so they carry a small floating-point error. Round to
        // whole µs to remove it.
        this.startNs = message.hello.tNs - 1000 * Math.round(this.run.us + (message.hello.ms - this.ms) * 1000);
        this.watchers.get(message.id)?.onHello(message.hello);
        break;
      case "event":
        this.watchers.get(message.id)?.onEvent(message.event, this.replayUntil !== null);
        break;
      default:
    }
  }

  private updateRun(changes: Partial<RunState>): void {
    this.run = { ...this.run, ...changes };
    for (const listener of this.listeners) listener();
  }
}

type WithoutId<T extends ToWorker["type"]> = T extends T ? Omit<Extract<ToWorker, { type: T }>, "id"> : never;

/**
 * Returns the number of messages that a command sends. Each message is a producer run with its own
 * name.
 */
function countRuns({ path, body }: Command): number {
  if (path === "/api/payment") return (body as { readonly runs: readonly string[] }).runs.length;
  return path === "/api/run" ? 1 : 0;
}

/** Creates a response. A binary body is sent unchanged, and any other body is sent as JSON. */
function createResponse(status: number, body: unknown): Response {
  const isRaw = body instanceof Uint8Array;
  return new Response(isRaw ? new Uint8Array(body) : JSON.stringify(body), { status });
}
