import { Hono } from "hono";
import { Failure } from "../../admin/failure.js";
import { DEFAULT_OPTIONS, LocalCluster } from "../../cluster/local-cluster.js";
import { eventStream } from "../../console/server/feed/event-response.js";
import { ConsoleFeed } from "../../console/server/feed/feed.js";
import { ProcessHistory } from "../../console/server/feed/process-history.js";
import { addRoutes } from "../../console/server/routes/routes.js";
import { Target } from "../../console/server/target.js";
import { courseRoutes } from "./routes.js";

export type ScratchState = "none" | "starting" | "running";

interface RunningScratch {
  readonly cluster: LocalCluster;
  readonly target: Target;
  readonly feed: ConsoleFeed;
  readonly app: Hono;
}

/**
 * A second cluster for destructive experiments, used if the main cluster's data is persistent. The
 * scratch cluster starts on demand, has its own directory and ports, and is deleted after use.
 */
export class Scratch {
  state: ScratchState = "none";
  private readonly mainTarget: Target;
  private running: Promise<RunningScratch> | null = null;

  constructor(mainTarget: Target) {
    this.mainTarget = mainTarget;
  }

  /** Reason why a scratch cluster cannot be started; null if it can. */
  get noStartReason(): string | null {
    if (this.mainTarget.local === null)
      return "A scratch cluster can only be started if `holdfast up` has started this console.";
    return this.mainTarget.readOnly ? "This console is read-only." : null;
  }

  async start(): Promise<void> {
    const { noStartReason } = this;
    if (noStartReason !== null) throw new Failure(noStartReason);
    this.running ??= this.open();
    await this.running;
  }

  /** Stops the cluster and deletes its data. Does nothing if the cluster is not running. */
  async close(): Promise<void> {
    const { running } = this;
    this.running = null;
    this.state = "none";
    if (running === null) return;
    const opened = await running.catch(() => null);
    if (opened === null) return;
    opened.feed.close();
    opened.target.close();
    await opened.cluster.stopNow();
  }

  /**
   * Handles a request using the scratch cluster's routes, which are the same as the main cluster's.
   */
  async fetch(request: Request): Promise<Response> {
    const { running } = this;
    if (running === null) {
      const error = "No scratch cluster is running.";
      return Response.json({ error, advice: "Start one on the Breakdown page." }, { status: 409 });
    }
    return (await running).app.fetch(request);
  }

  private async open(): Promise<RunningScratch> {
    this.state = "starting";
    try {
      const engine = this.mainTarget.local?.engine.name ?? "holdfast";
      const cluster = await LocalCluster.start({ ...DEFAULT_OPTIONS, engine, anyPort: true, consolePort: null });
      const target = new Target(cluster.bootstrapServers, cluster, false);
      const feed = new ConsoleFeed(target);
      const app = new Hono();
      app.get("/api/events", (context) => eventStream(context, feed));
      addRoutes(
        app,
        { target, feed, registry: null, connect: null, history: new ProcessHistory(target) },
        courseRoutes(null),
      );
      this.state = "running";
      return { cluster, target, feed, app };
    } catch (error) {
      this.running = null;
      this.state = "none";
      throw error;
    }
  }
}
