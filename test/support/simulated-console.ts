import assert from "node:assert/strict";
import { setImmediate } from "node:timers/promises";
import { Hono } from "hono";
import type { Admin } from "../../src/admin/admin.ts";
import type { BrokerExtension, SimulatedCluster } from "../../src/cluster/simulated/simulated-cluster.ts";
import { ConsoleFeed } from "../../src/console/server/feed/feed.ts";
import { ProcessHistory } from "../../src/console/server/feed/process-history.ts";
import { HistoryRecorder } from "../../src/console/server/history-recorder.ts";
import { addRoutes } from "../../src/console/server/routes/routes.ts";
import { courseRoutes } from "../../src/learn/server/routes.ts";
import { ClientWorld } from "../../src/learn/tab/client-world.ts";
import { instantRequest } from "../../src/learn/tab/instant-request.ts";

/** Virtual time that an operation may take, in µs. */
const LIMIT_US = 120_000_000;

/**
 * Three simulated brokers with an admin client and the console's routes. Timeouts cost no real time,
 * and every run is the same.
 */
export class SimulatedConsole {
  private readonly world: ClientWorld;
  private readonly app = new Hono();
  /** The history of throughput and lag. It samples in the background only after `start`. */
  readonly recorder: HistoryRecorder;

  readonly feed: ConsoleFeed;

  private constructor(extend: BrokerExtension | undefined, watchesAll: boolean) {
    this.world = new ClientWorld(1, () => setImmediate(), undefined, extend);
    const { target } = this.world;
    this.recorder = new HistoryRecorder(target);
    const feed = new ConsoleFeed(target, watchesAll);
    feed.startRecording();
    this.feed = feed;
    const history = new ProcessHistory(target);
    addRoutes(
      this.app,
      { target, feed, registry: null, connect: null, history, recorder: this.recorder },
      courseRoutes(null),
    );
  }

  /** With `watchesAll`, the feed works as in a browser tab, and otherwise as in the console's server. */
  static async start(extend?: BrokerExtension, watchesAll = true): Promise<SimulatedConsole> {
    const started = new SimulatedConsole(extend, watchesAll);
    started.cluster.startAll();
    await started.pass(2000);
    return started;
  }

  get cluster(): SimulatedCluster {
    return this.world.cluster;
  }

  /** Lets `ms` milliseconds of virtual time pass. */
  async pass(ms: number): Promise<void> {
    await this.world.play(this.world.us + ms * 1000, () => false);
  }

  /** Runs `work` with an admin client, while virtual time passes. */
  admin<R>(work: (admin: Admin) => Promise<R>): Promise<R> {
    return this.finish(this.world.target.ask(work));
  }

  /** Calls a route: with GET, or with POST if there is a `body`. Asserts the response's `status`. */
  async route<R>(path: string, body?: object, status = 200): Promise<R> {
    const request = instantRequest(body === undefined ? "GET" : "POST", `http://console${path}`, body);
    const response = await this.finish(Promise.resolve(this.app.fetch(request)));
    const text = await response.text();
    assert.equal(response.status, status, `${path}: ${text}`);
    return JSON.parse(text) as R;
  }

  private async finish<R>(pending: Promise<R>): Promise<R> {
    let isSettled = false;
    const settle = (): void => {
      isSettled = true;
    };
    pending.then(settle, settle);
    this.world.hasNews = true;
    await this.world.play(this.world.us + LIMIT_US, () => isSettled);
    assert.ok(isSettled, `no result within ${LIMIT_US / 1e6} s of virtual time`);
    return pending;
  }
}
