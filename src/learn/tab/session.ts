import type { MomentRuns } from "../../console/moments.ts";
import { READ_ONLY_POSTS } from "../../console/shapes.ts";
import { messageOf } from "../../runtime/failure.ts";
import { START_WALL_MS } from "../../sim/kernel/simulation.ts";
import { createMomentRuns } from "./moments.ts";
import { type FromWorker, type Moment, SCRIPT_LIMITS, type Script, SERVING_US, type ToWorker } from "./protocol.ts";
import { QueryWorlds } from "./query-worlds.ts";
import { type RouteResponse, TabWorld } from "./tab-world.ts";

/** The functions that a session needs from the thread in which it runs. */
export interface SessionContext {
  readonly release: string;
  post(message: FromWorker): void;
  /** Returns the real time in ms. */
  now(): number;
  /** Resolves in a later iteration of the real event loop. */
  turn(): Promise<void>;
  sleep(ms: number): Promise<void>;
}

type MessageOf<T extends ToWorker["type"]> = Extract<ToWorker, { type: T }>;

/** Virtual time played at full speed between progress reports, in µs. */
const SLICE_US = 500_000;
/** Interval between readings of the real clock while virtual time is running, in ms. */
const FRAME_MS = 16;
/**
 * Maximum real time that one frame can catch up on, in ms. Without a limit, a page would have to
 * make up all the time that it spent in the background.
 */
const FRAME_MAX_MS = 250;
/** Time per frame spent preparing for the next query, in ms. */
const PREPARE_MS = 8;
/** Interval between time reports while virtual time is running, in ms. */
const REPORT_MS = 100;
/** Maximum virtual time that `step` plays while it waits for the next event, in µs. */
const STEP_MAX_US = 15_000_000;

/** Runs a page's simulated cluster at the requested speed and handles the page's messages. */
export class TabSession {
  private readonly context: SessionContext;
  private world: TabWorld | null = null;
  private readonly queryWorlds: QueryWorlds;
  private readonly moments: MomentRuns;
  private speed = 0;
  private readonly inbox: ToWorker[] = [];
  private wake: () => void = () => undefined;
  private readonly watches = new Map<number, { readonly topic: string | null; readonly end: () => void }>();
  private opened = 0;
  /** Number of broker events sent to the page. */
  private eventsSent = 0;
  private reportedMs = Number.NEGATIVE_INFINITY;

  constructor(context: SessionContext) {
    this.context = context;
    this.queryWorlds = new QueryWorlds(context.turn);
    this.moments = createMomentRuns(context.turn);
    context.post({ type: "ready", release: context.release });
  }

  receive(message: ToWorker): void {
    this.inbox.push(message);
    this.wake();
  }

  /** Handles messages and advances virtual time for as long as the page is open. */
  async run(): Promise<never> {
    let lastMs = this.context.now();
    for (;;) {
      const message = this.inbox.shift();
      try {
        if (message !== undefined) {
          await this.handle(message);
          continue;
        }
        const nowMs = this.context.now();
        const passedMs = Math.min(nowMs - lastMs, FRAME_MAX_MS);
        lastMs = nowMs;
        const { world, speed } = this;
        if (world === null || speed === 0) {
          await new Promise<void>((resolve) => {
            this.wake = resolve;
          });
          lastMs = this.context.now();
          continue;
        }
        await world.runTo(world.us + Math.round(passedMs * 1000 * speed));
        if (world.us >= SCRIPT_LIMITS.us) this.stopWithError("A run ends after an hour.", "Start a new one.");
        else this.reportTime(null, false);
        await this.queryWorlds.prepare(world, () => this.context.now() - nowMs > PREPARE_MS);
        await this.context.sleep(FRAME_MS);
      } catch (error) {
        this.speed = 0;
        this.context.post({
          type: "failed",
          error: `The simulated cluster cannot continue: ${messageOf(error)}`,
          advice: "Start a new run.",
        });
      }
    }
  }

  private async handle(message: ToWorker): Promise<void> {
    const { world } = this;
    if (message.type === "open") return this.open(message);
    if (message.type === "way" || message.type === "death") return this.playSeparately(message);
    if (world === null) {
      const sentence = { error: "No cluster is open yet.", code: "NO_CLUSTER", advice: "" };
      if ("id" in message && message.type !== "watch" && message.type !== "leave")
        this.context.post({ type: "answer", id: message.id, status: 409, body: sentence });
      else this.context.post({ type: "failed", ...sentence });
      return undefined;
    }
    switch (message.type) {
      case "speed":
        this.speed = Number.isFinite(message.speed) && message.speed > 0 ? Math.min(message.speed, 100) : 0;
        if (this.speed === 0) this.reportStop(world);
        else this.reportTime(null, true);
        return undefined;
      case "step":
        return this.step(world);
      case "to":
        return this.to(world, message.us);
      case "do":
        return this.do(world, message);
      case "ask":
        return this.answer(message.id, await this.ask(world, "GET", message.path));
      case "watch":
        return this.watch(world, message);
      case "leave":
        this.watches.get(message.id)?.end();
        this.watches.delete(message.id);
        return undefined;
    }
  }

  private async open({ seed, script, us }: MessageOf<"open">): Promise<void> {
    const problem = validateRun(seed, script, us);
    if (problem !== null) {
      this.context.post({ type: "failed", error: problem, advice: "Start a new run." });
      return;
    }
    await this.begin(seed, script, us);
  }

  /** Starts a new cluster, plays it up to virtual time `us`, and stops time there. */
  private async begin(seed: number, script: Script, us: Moment): Promise<void> {
    for (const { end } of this.watches.values()) end();
    this.watches.clear();
    this.queryWorlds.forget();
    this.opened++;
    this.speed = 0;
    const world = new TabWorld(seed, script, this.context.turn);
    this.world = world;
    await this.playTo(world, Math.max(us, SERVING_US));
    this.context.post({ type: "script", seed, script: world.script });
    this.reportStop(world);
  }

  private async to(world: TabWorld, us: Moment): Promise<void> {
    const problem = validateRun(world.seed, [], us);
    if (problem !== null) this.context.post({ type: "failed", error: problem, advice: "" });
    else if (us < world.us) await this.begin(world.seed, world.script, us);
    else {
      await this.playTo(world, us);
      this.reportStop(world);
    }
  }

  /** Plays the cluster at full speed up to virtual time `us`. */
  private async playTo(world: TabWorld, us: Moment): Promise<void> {
    while (world.us < us) {
      await world.runTo(Math.min(us, world.us + SLICE_US));
      this.reportTime(us, false);
    }
  }

  private async step(world: TabWorld): Promise<void> {
    this.speed = 0;
    const { eventsSent: before } = this;
    const limit = Math.min(world.us + STEP_MAX_US, SCRIPT_LIMITS.us);
    while (world.us < limit && this.eventsSent === before)
      await world.runTo(Math.min(limit, world.us + SLICE_US), () => this.eventsSent > before);
    this.reportStop(world);
  }

  private async do(world: TabWorld, { id, command }: MessageOf<"do">): Promise<void> {
    const { path, body } = command;
    if (READ_ONLY_POSTS.has(path.split("?")[0])) return this.answer(id, await this.ask(world, "POST", path, body));
    const problem = validateRun(world.seed, [...world.script, { at: world.us, path, body }], world.us);
    if (problem !== null)
      return this.answer(id, { status: 409, body: { error: problem, code: "FAILED", advice: "Start a new run." } });
    const { opened } = this;
    const { answer } = await world.do(command);
    void answer.then((result) => {
      if (this.opened === opened) this.answer(id, result);
    });
    this.context.post({ type: "script", seed: world.seed, script: world.script });
    this.reportTime(null, true);
    return undefined;
  }

  private async ask(world: TabWorld, method: "GET" | "POST", path: string, body?: unknown): Promise<RouteResponse> {
    try {
      const queryWorld = await this.queryWorlds.at(world);
      return await queryWorld.query(method, path, body);
    } catch (error) {
      this.queryWorlds.forget();
      return toErrorResponse(error);
    }
  }

  private async playSeparately(message: MessageOf<"way" | "death">): Promise<void> {
    const { id, type, seed } = message;
    try {
      const { moments } = this;
      const body = await (type === "way" ? moments.way(seed) : moments.death(seed, message.setup, message.mark));
      this.answer(id, { status: 200, body });
    } catch (error) {
      this.answer(id, toErrorResponse(error));
    }
  }

  private answer(id: number, { status, body }: RouteResponse): void {
    this.context.post({ type: "answer", id, status, body });
  }

  private watch({ feed, us }: TabWorld, { id, topic, partition, since }: MessageOf<"watch">): void {
    this.watches.get(id)?.end();
    const { newest, source, run } = feed;
    const hello = { newest, source, run: `${run}-${this.opened}`, tNs: us * 1000, ms: START_WALL_MS + us / 1000 };
    this.context.post({ type: "hello", id, hello });
    const end = feed.watch(since ?? newest, {
      topic,
      partition,
      onEvent: (event) => {
        if (event.broker >= 0) this.eventsSent++;
        this.context.post({ type: "event", id, event });
      },
    });
    this.watches.set(id, { topic, end });
  }

  private stopWithError(error: string, advice: string): void {
    this.speed = 0;
    this.context.post({ type: "failed", error, advice });
    if (this.world !== null) this.reportStop(this.world);
  }

  private reportStop(world: TabWorld): void {
    this.reportTime(null, true);
    this.context.post({ type: "hash", us: world.us, hash: world.hash });
  }

  private reportTime(until: Moment | null, isChange: boolean): void {
    const nowMs = this.context.now();
    if (this.world === null || (!isChange && nowMs - this.reportedMs < REPORT_MS)) return;
    this.reportedMs = nowMs;
    const { us } = this.world;
    this.context.post({ type: "time", us, ms: START_WALL_MS + us / 1000, speed: this.speed, until });
  }
}

function toErrorResponse(error: unknown): RouteResponse {
  return {
    status: 500,
    body: { error: `Error in the simulated cluster: ${messageOf(error)}`, code: "INTERNAL_ERROR", advice: "" },
  };
}

/** Returns the reason why the run cannot be played, or null if it can. */
function validateRun(seed: number, script: Script, us: Moment): string | null {
  if (!Number.isSafeInteger(seed) || seed < 0)
    return `Invalid seed: ${JSON.stringify(seed)}. It must be a whole number.`;
  if (!Number.isSafeInteger(us) || us < 0 || us > SCRIPT_LIMITS.us)
    return `A time must be a whole number of microseconds up to ${SCRIPT_LIMITS.us}, not ${JSON.stringify(us)}.`;
  if (!Array.isArray(script)) return "The script must be a list of actions.";
  if (script.length > SCRIPT_LIMITS.actions)
    return `A run can have at most ${SCRIPT_LIMITS.actions} actions, not ${script.length}.`;
  let last = 0;
  for (const [index, { at, path, body }] of script.entries()) {
    const what = `Action ${index + 1}`;
    if (!Number.isSafeInteger(at) || at < last || at > SCRIPT_LIMITS.us)
      return `${what} has an invalid time: ${JSON.stringify(at)}. Times must be whole numbers up to ${SCRIPT_LIMITS.us}, in ascending order.`;
    if (typeof path !== "string" || !path.startsWith("/api/"))
      return `${what} has an invalid path: ${JSON.stringify(path)}.`;
    if (JSON.stringify([path, body]).length > SCRIPT_LIMITS.bytes)
      return `${what} is longer than ${SCRIPT_LIMITS.bytes} characters.`;
    last = at;
  }
  return null;
}
