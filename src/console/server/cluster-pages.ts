import { Hono } from "hono";
import { mount } from "hono/mount";
import type { HttpAddress } from "../../admin/client/broker-link.js";
import type { ClientRuntime } from "../../admin/client/client-runtime.js";
import type { RegistryAccess } from "../../admin/registry/registry-access.js";
import { SchemaRegistry } from "../../admin/registry/schema-registry.js";
import { courseRoutes } from "../../learn/server/routes.js";
import { Scratch } from "../../learn/server/scratch.js";
import { CLUSTERS_PATH } from "../shapes.js";
import { addPages } from "./built-files.js";
import { ConnectClient } from "./connect/connect-client.js";
import { eventStream } from "./feed/event-response.js";
import { ConsoleFeed } from "./feed/feed.js";
import { ProcessHistory } from "./feed/process-history.js";
import { type GuardOptions, guard } from "./guard.js";
import { HistoryRecorder } from "./history-recorder.js";
import { addRoutes } from "./routes/routes.js";
import { addServiceRoutes } from "./routes/service-routes.js";
import type { Target } from "./target.js";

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
