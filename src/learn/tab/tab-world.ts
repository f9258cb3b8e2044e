import { Hono } from "hono/tiny";
import type { SimulatedCluster } from "../../cluster/simulated/simulated-cluster.ts";
import { ConsoleFeed } from "../../console/server/feed/feed.ts";
import { ProcessHistory } from "../../console/server/feed/process-history.ts";
import { addRoutes } from "../../console/server/routes/routes.ts";
import { Failure } from "../../runtime/failure.ts";
import { TraceHash } from "../../sim/kernel/trace.ts";
import { courseRoutes } from "../server/routes.ts";
import { ClientWorld } from "./client-world.ts";
import { instantRequest } from "./instant-request.ts";
import { type Action, type Command, type Moment, type Script, SERVING_US } from "./protocol.ts";

/** A response from one of the console's routes. */
export interface RouteResponse {
  readonly status: number;
  /** The parsed body if the response is JSON, otherwise the raw bytes. */
  readonly body: unknown;
}

/**
 * A simulated cluster with the console's routes, running in virtual time. Its seed and script
 * determine everything that happens. A query would change later events, because the brokers consume
 * random numbers while handling its requests. Queries therefore go to a separate world that has
 * played the same script.
 *
 * Separate random numbers for queries would not do, because their requests share turns and connections with all others.
 * To keep a run repeatable, a command runs after all events of its microsecond, which no other command shares. Pending
 * promise callbacks run after each event that reaches the routes. And nothing between a command and the brokers may
 * wait for the outside, such as a request body, a codec that is being loaded, or a real clock.
 */
export class TabWorld {
  readonly seed: number;
  readonly feed: ConsoleFeed;
  private readonly world: ClientWorld;
  private readonly app = new Hono();
  private readonly executedActions: Action[] = [];
  private readonly scriptTrace = new TraceHash();
  private planned: readonly Action[];

  /** Creates the world. `turn` must resolve in a later iteration of the real event loop. */
  constructor(seed: number, script: Script, turn: () => Promise<void>) {
    this.seed = seed;
    this.planned = script;
    this.world = new ClientWorld(seed, turn);
    const { cluster, target } = this.world;
    this.feed = new ConsoleFeed(target, true);
    this.app.post("/api/delays", async (context) => {
      const { networkUs, diskUs } = await context.req.json<{ networkUs: number; diskUs: number }>();
      if (!isDelay(networkUs) || !isDelay(diskUs))
        throw new Failure("A delay must be a whole number of microseconds, up to a second.");
      cluster.setDelays(networkUs, diskUs);
      return context.json({});
    });
    addRoutes(
      this.app,
      { target, feed: this.feed, registry: null, connect: null, history: new ProcessHistory(target) },
      courseRoutes(null),
    );
    cluster.startAll();
  }

  get us(): Moment {
    return this.world.us;
  }

  get cluster(): SimulatedCluster {
    return this.world.cluster;
  }

  /** All actions, both executed and planned. */
  get script(): Script {
    return [...this.executedActions, ...this.planned];
  }

  /** Hash of all events and actions, as eight hex digits. */
  get hash(): string {
    const combinedTrace = new TraceHash();
    combinedTrace.mixText(this.world.cluster.simulation.trace.hex());
    combinedTrace.mixText(this.scriptTrace.hex());
    return combinedTrace.hex().slice(0, 8);
  }

  /**
   * Plays the world up to virtual time `us`, which must be an integer and not in the past. Stops
   * early if `isEnough` returns true after an event, but still plays the remaining events in that
   * microsecond, so the time alone identifies where the run stopped.
   */
  async runTo(us: Moment, isEnough: () => boolean = () => false): Promise<void> {
    for (let [next] = this.planned; next !== undefined; [next] = this.planned) {
      const at = Math.max(next.at, SERVING_US, this.us);
      if (at > us) break;
      if (!(await this.world.play(at, isEnough))) return;
      this.planned = this.planned.slice(1);
      // Ignore the response, because the page received it when the action was first executed.
      void this.executeAction({ ...next, at });
    }
    await this.world.play(us, isEnough);
  }

  /**
   * Executes a command now and drops all planned actions. Resolves without waiting for the
   * response. `answer` resolves with the response after some virtual time has passed.
   */
  async do({ path, body }: Command): Promise<{ readonly answer: Promise<RouteResponse> }> {
    this.planned = [];
    // If the previous action ran at the current time, advance the clock, so that time also passes
    // between the two actions in a replay.
    if (this.executedActions.at(-1)?.at === this.us) await this.runTo(this.us + 1);
    return { answer: this.executeAction({ at: this.us, path, body }) };
  }

  /** The actions executed so far. */
  get executed(): Script {
    return this.executedActions;
  }

  /**
   * Replaces the planned actions with those of `script`, which must begin with the executed
   * actions.
   */
  plan(script: Script): void {
    this.planned = script.slice(this.executedActions.length);
  }

  /**
   * Runs a query and lets virtual time pass until the response arrives. This changes everything
   * that happens later in this world.
   */
  async query(method: "GET" | "POST", path: string, body?: unknown): Promise<RouteResponse> {
    let hasResponse = false;
    const pending = this.request(method, path, body).then((response) => {
      hasResponse = true;
      return response;
    });
    this.world.hasNews = true;
    while (!hasResponse) await this.runTo(this.us + QUERY_STEP_US, () => hasResponse);
    return parseResponse(await pending);
  }

  private executeAction(action: Action): Promise<RouteResponse> {
    this.executedActions.push(action);
    this.scriptTrace.mix(action.at);
    this.scriptTrace.mixText(`${action.path} ${canonicalJson(action.body)}`);
    this.world.hasNews = true;
    return this.request("POST", action.path, action.body).then(parseResponse);
  }

  private async request(method: string, path: string, body: unknown): Promise<Response> {
    return this.app.fetch(instantRequest(method, `http://tab${path}`, body));
  }
}

function isDelay(us: unknown): us is number {
  return Number.isInteger(us) && (us as number) >= 0 && (us as number) <= 1_000_000;
}

async function parseResponse(response: Response): Promise<RouteResponse> {
  const isJson = response.headers.get("content-type")?.startsWith("application/json") === true;
  const body: unknown = isJson ? await response.json() : new Uint8Array(await response.arrayBuffer());
  return { status: response.status, body };
}

/** Virtual time between checks for the response to a query, in µs. */
const QUERY_STEP_US = 100_000;

/** Converts a value to JSON. Equal values produce the same string, regardless of field order. */
function canonicalJson(value: unknown): string {
  return JSON.stringify(value ?? null, (_key, each: unknown) =>
    each === null || typeof each !== "object" || Array.isArray(each)
      ? each
      : Object.fromEntries(Object.entries(each).sort(([a], [b]) => (a < b ? -1 : 1))),
  );
}
