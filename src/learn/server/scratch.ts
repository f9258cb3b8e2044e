import { Hono } from "hono";
import { DEFAULT_OPTIONS, LocalCluster } from "../../cluster/local-cluster.ts";
import { eventStream } from "../../console/server/feed/event-response.ts";
import { ConsoleFeed } from "../../console/server/feed/feed.ts";
import { ProcessHistory } from "../../console/server/feed/process-history.ts";
import { addRoutes } from "../../console/server/routes/routes.ts";
import { Target } from "../../console/server/target.ts";
import { Failure } from "../../runtime/failure.ts";
import { courseRoutes } from "./routes.ts";
import type { StoreCluster } from "./store-cluster.ts";

export type ScratchState = "none" | "starting" | "running";

interface RunningScratch {
  readonly cluster: LocalCluster;
  readonly withStore: StoreCluster | null;
  readonly target: Target;
  readonly feed: ConsoleFeed;
  readonly app: Hono;
}

/**
 * A second cluster for destructive experiments, used if the main cluster's data is persistent. The
 * scratch cluster starts on demand, has its own directory and ports, and is deleted after use.
 * A lesson can replace it with one that has a remote store, and that ends with the lesson.
 */
export class Scratch {
  state: ScratchState = "none";
  private readonly mainTarget: Target;
  private running: Promise<RunningScratch> | null = null;
  /** Id of the lesson for which the cluster has a remote store; null if it has none. */
  private storeLesson: string | null = null;
  /** Resolves when all replaced clusters are deleted. */
  private deleted: Promise<unknown> = Promise.resolve();

  constructor(mainTarget: Target) {
    this.mainTarget = mainTarget;
  }

  /** Reason why a scratch cluster cannot be started; null if it can. */
  get noStartReason(): string | null {
    if (this.mainTarget.local === null)
      return "A scratch cluster can only be started if `holdfast up` has started this console.";
    return this.mainTarget.readOnly ? "This console is read-only." : null;
  }

  /** Adds the route with which a lesson asks for a cluster with a remote store. */
  addStoreRoute(app: Hono): void {
    app.post("/api/scratch/store", async (context) => {
      const { lesson } = await context.req.json<{ lesson?: unknown }>();
      if (typeof lesson !== "string") throw new Failure("`lesson` is required: an id that the page has chosen.");
      await this.start(lesson);
      return context.json({ state: this.state });
    });
  }

  /** Starts the cluster unless it is running. With `storeLesson`, starts a new one with a remote store. */
  async start(storeLesson: string | null = null): Promise<void> {
    const { noStartReason } = this;
    if (noStartReason !== null) throw new Failure(noStartReason);
    // A cluster with a store is never reused, because its brokers refuse to start once all disks are wiped.
    const closing = storeLesson === null && this.storeLesson === null ? null : this.close();
    this.storeLesson = storeLesson;
    if (this.running === null) this.state = "starting";
    const running = this.running ?? this.open(storeLesson);
    this.running = running;
    const [opened] = await Promise.allSettled([running, closing]);
    if (this.running === running) {
      this.state = opened.status === "fulfilled" ? "running" : "none";
      if (opened.status === "rejected") this.running = null;
    }
    await Promise.all([running, closing]);
  }

  /** Stops the cluster and deletes its data. Does nothing if the cluster is not running. */
  async close(): Promise<void> {
    const { running } = this;
    this.running = null;
    this.storeLesson = null;
    this.state = "none";
    const deleting = running?.then(deleteCluster, () => undefined);
    this.deleted = Promise.allSettled([this.deleted, deleting]);
    await this.deleted;
    await deleting;
  }

  /**
   * Handles a request using the scratch cluster's routes, which are the same as the main cluster's.
   */
  async fetch(request: Request): Promise<Response> {
    const { running } = this;
    if (running === null) {
      const error = "No scratch cluster is running.";
      return Response.json({ error, code: "NO_CLUSTER", advice: "Start one on the Breakdown page." }, { status: 409 });
    }
    return (await running).app.fetch(request);
  }

  private async open(storeLesson: string | null): Promise<RunningScratch> {
    const engine = this.mainTarget.local?.engine.name ?? "holdfast";
    const options = { ...DEFAULT_OPTIONS, engine, anyPort: true, consolePort: null };
    const withStore =
      storeLesson === null ? null : await (await import("./store-cluster.ts")).StoreCluster.start(options);
    const cluster = withStore?.cluster ?? (await LocalCluster.start(options));
    const target = new Target(cluster.bootstrapServers, cluster, false);
    const feed = new ConsoleFeed(target);
    const app = new Hono();
    app.get("/api/events", (context) => eventStream(context, feed));
    app.post("/api/lesson/end", async (context, next) => {
      if (storeLesson === null || (await context.req.json<{ lesson?: unknown }>()).lesson !== storeLesson)
        return next();
      if (this.storeLesson === storeLesson) await this.close();
      return context.json({ topics: [] });
    });
    const subject = { target, feed, registry: null, connect: null, history: new ProcessHistory(target) };
    addRoutes(app, subject, (...given) => {
      withStore?.addRoutes(app, target, feed);
      courseRoutes(null)(...given);
    });
    return { cluster, withStore, target, feed, app };
  }
}

async function deleteCluster({ cluster, withStore, target, feed }: RunningScratch): Promise<void> {
  feed.close();
  target.close();
  await cluster.stopNow();
  await withStore?.deleteStore();
}
