import { Hono } from "hono";
import { mount } from "hono/mount";
import type { HttpAddress } from "../../admin/client/broker-link.ts";
import type { ClientRuntime } from "../../admin/client/client-runtime.ts";
import type { RegistryAccess } from "../../admin/registry/registry-access.ts";
import { SchemaRegistry } from "../../admin/registry/schema-registry.ts";
import { courseRoutes } from "../../learn/server/routes.ts";
import { Scratch } from "../../learn/server/scratch.ts";
import { CLUSTERS_PATH } from "../shapes.ts";
import { addPages } from "./built-files.ts";
import { ConnectClient } from "./connect/connect-client.ts";
import { eventStream } from "./feed/event-response.ts";
import { ConsoleFeed } from "./feed/feed.ts";
import { ProcessHistory } from "./feed/process-history.ts";
import { type GuardOptions, guard } from "./guard.ts";
import { HistoryRecorder } from "./history-recorder.ts";
import { recognizeRepeats } from "./routes/repeated-requests.ts";
import { addRoutes } from "./routes/routes.ts";
import { addServiceRoutes } from "./routes/service-routes.ts";
import type { Target } from "./target.ts";
import { rejectUnknownCluster } from "./unknown-cluster.ts";

/** Options for one of the console's clusters and its associated services. */
export interface ClusterOptions {
  /** Whether the console rejects all changes. */
  readonly readOnly?: boolean;
  /** Whether the console's root address opens the overview instead of the course. Default: true for a named cluster. */
  readonly opensOverview?: boolean;
  /** Address of the schema registry for keys and values. It may include credentials. */
  readonly schemaRegistry?: URL | RegistryAccess | undefined;
  /** Address of Kafka Connect. It may include credentials. */
  readonly connect?: URL | undefined;
  /** HTTP addresses at which the brokers publish events, if the cluster is remote. */
  readonly http?: readonly HttpAddress[];
  /** Whether the console asks the brokers for these addresses, if there are none. */
  readonly discoversEvents?: boolean;
  /** Runtime used to connect to the brokers of a remote cluster if they require a login. */
  readonly runtime?: ClientRuntime | undefined;
}

export interface ClusterTarget extends ClusterOptions {
  readonly name: string;
  readonly target: Target;
}

/** Serves the pages and routes of one cluster. */
export class ClusterPages {
  readonly app = new Hono();
  private readonly target: Target;
  private readonly feed: ConsoleFeed;
  private readonly scratch: Scratch;

  /**
   * Creates the pages and routes. `clusters` lists the names of the console's clusters, if it
   * has a clusters file. `before` adds routes that take precedence over the standard routes.
   */
  constructor(
    target: Target,
    options: ClusterOptions & {
      readonly name?: string;
      readonly clusters: readonly string[];
      readonly guard: GuardOptions;
    },
    before: (app: Hono) => void = () => {},
  ) {
    const { schemaRegistry, connect, clusters } = options;
    this.target = target;
    this.feed = new ConsoleFeed(target);
    this.scratch = new Scratch(target);
    const { app, feed, scratch } = this;
    app.use(guard(options.guard));
    app.post("*", recognizeRepeats(target));
    app.use(async (context, next) => (await rejectUnknownCluster(context, clusters)) ?? next());
    before(app);
    app.get("/api/events", (context) => eventStream(context, feed));
    const cluster = {
      target,
      feed,
      registry: schemaRegistry === undefined ? null : new SchemaRegistry(schemaRegistry),
      connect: connect === undefined ? null : new ConnectClient(connect),
      history: new ProcessHistory(target),
      recorder: new HistoryRecorder(target),
      clusters,
    };
    const startWatching = (): void => {
      cluster.recorder.start();
      feed.recordFindings();
    };
    // Brokers within a test's process get no background requests until somebody opens the console,
    // because those requests would use up the faults that the test injects.
    if ((target.local?.subscribe ?? null) === null) startWatching();
    feed.startRecording();
    if (options.discoversEvents) feed.discoverEvents();
    app.get("/api/status", (_context, next) => {
      startWatching();
      return next();
    });
    const overview = `${options.name ? `${CLUSTERS_PATH}/${options.name}` : ""}/overview`;
    if (options.opensOverview ?? Boolean(options.name))
      app.get("/", async (context, next) => (context.req.url.includes("?") ? next() : context.redirect(overview)));
    addRoutes(app, cluster, () => {
      addServiceRoutes(app, cluster);
      scratch.addStoreRoute(app);
      courseRoutes(scratch)(app, cluster);
    });
    app.all(
      "/scratch/*",
      mount((request) => scratch.fetch(request)),
    );
    addPages(app);
  }

  close(): Promise<void> {
    this.feed.close();
    this.target.close();
    return this.scratch.close();
  }
}
