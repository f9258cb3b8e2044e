import { Hono } from "hono/tiny";
import { Failure } from "../../admin/failure.js";
import { ConsoleFeed } from "../../console/server/feed.js";
import { ProcessHistory } from "../../console/server/process-history.js";
import { addRoutes } from "../../console/server/routes.js";
import { TraceHash } from "../../sim/kernel/trace.js";
import { courseRoutes } from "../server/routes.js";
import { ClientWorld } from "./client-world.js";
import { type Action, type Command, type Moment, type Script, SERVING_US } from "./protocol.js";
import type { SimulatedCluster } from "./simulated-cluster.js";

/** A response of the console's routes. */
export interface RouteResponse {
  readonly status: number;
  /** Parsed value if the response is JSON, otherwise its bytes. */
  readonly body: unknown;
}

/**
 * A simulated cluster with the console's routes, in virtual time. Its seed and script determine
 * everything that happens. A query would change the later events, because it sends requests to the
 * brokers, which then consume random numbers. Queries therefore go to a separate world that was
 * played from the same script.
 */
export class TabWorld {
  readonly seed: number;
  readonly feed: ConsoleFeed;
  private readonly world: ClientWorld;
  private readonly app: Hono;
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
    this.app = new Hono();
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
   * Plays the world up to virtual time `us`, which must be a whole number and not in the past.
   * Stops earlier if `isEnough` returns true after an event, but still plays all other events of
   * that microsecond. The time alone therefore identifies where the run has stopped.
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
   * Executes a command now, and drops all planned actions. Resolves without waiting for the
   * response. `answer` resolves with the response, which takes some virtual time.
   */
  async do({ path, body }: Command): Promise<{ readonly answer: Promise<RouteResponse> }> {
    this.planned = [];
    // Advance the time if the previous action had the same time, so that a replay also lets time
    // pass between the two actions.
    if (this.executedActions.at(-1)?.at === this.us) await this.runTo(this.us + 1);
    return { answer: this.executeAction({ at: this.us, path, body }) };
  }

  /** The actions that were executed. */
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
    const text = JSON.stringify(body ?? null);
    // Use a fake request, because reading the body of a real request takes real time, during which
    // the simulation would continue.
    const request = {
      method,
      url: `http://tab${path}`,
      headers: new Headers(),
      text: () => Promise.resolve(text),
      json: () => Promise.resolve(JSON.parse(text) as unknown),
    };
    return this.app.fetch(request as unknown as Request);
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

/** Virtual time that passes before the next check for the response to a query, in µs. */
const QUERY_STEP_US = 100_000;

/**
 * Converts a value to JSON. Equal values give the same text, even if their fields are in a
 * different order.
 */
function canonicalJson(value: unknown): string {
  return JSON.stringify(value ?? null, (_key, each: unknown) =>
    each === null || typeof each !== "object" || Array.isArray(each)
      ? each
      : Object.fromEntries(Object.entries(each).sort(([a], [b]) => (a < b ? -1 : 1))),
  );
}
