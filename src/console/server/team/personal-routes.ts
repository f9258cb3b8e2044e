import { Hono, type MiddlewareHandler } from "hono";
import { bodyLimit } from "hono/body-limit";
import { DeniedFailure, isDenial, onCluster } from "../../../admin/access/rights.ts";
import { DenialMemory } from "../../../admin/client/denial-memory.ts";
import { consoleRegistry } from "../../../admin/registry/own-registry.ts";
import type { RegistryAccess } from "../../../admin/registry/registry-access.ts";
import { SchemaRegistry } from "../../../admin/registry/schema-registry.ts";
import { Failure } from "../../../runtime/failure.ts";
import { COMMAND_CONFIG_PLACEHOLDER } from "../../command-line.ts";
import { LagHistory } from "../../lag-history.ts";
import { HISTORY_MS, type PersonalRights, READ_ONLY_POSTS, type Throughput } from "../../shapes.ts";
import type { ClusterTarget } from "../cluster-pages.ts";
import { ConnectClient } from "../connect/connect-client.ts";
import { eventStream } from "../feed/event-response.ts";
import type { ConsoleFeed } from "../feed/feed.ts";
import { ProcessHistory } from "../feed/process-history.ts";
import type { HistoryRecorder } from "../history-recorder.ts";
import { LastKnown } from "../last-known.ts";
import { recognizeRepeats } from "../routes/repeated-requests.ts";
import { addRoutes } from "../routes/routes.ts";
import { addServiceRoutes } from "../routes/service-routes.ts";
import { Target } from "../target.ts";
import { ALL_TOPICS, KnownRights } from "./known-rights.ts";
import type { Login } from "./logins.ts";
import { pathWithinCluster } from "./paths.ts";
import { PersonalFeed } from "./personal-feed.ts";

/** Limit of the lag history of the groups that a person sees only in part. */
const MAX_OWN_PARTITIONS = 300;
const MAX_REQUEST_MIB = 16;
const MAX_STREAMS = 10;
const LENT_SCHEMA_CACHE_MS = 60_000;

const limitBody = bodyLimit({
  maxSize: MAX_REQUEST_MIB * 1024 * 1024,
  onError: (context) =>
    context.json(
      { error: `A request may have at most ${MAX_REQUEST_MIB} MiB.`, code: "INVALID_REQUEST", advice: "" },
      413,
    ),
});

/** A cluster, with what the console records under its own login. */
export interface RecordedCluster extends ClusterTarget {
  readonly feed: ConsoleFeed;
  readonly recorder: HistoryRecorder;
  readonly clusters: readonly string[];
}

export interface SessionObserver {
  onAction(action: string): void;
  /** Called when `refresh` should not wait for the session's next check. */
  onRefreshDue(): void;
}

/** A session's routes, which hold everything that it remembers of the cluster. */
interface Memory {
  readonly app: Hono;
  readonly lastKnown: LastKnown;
  readonly lags: LagHistory;
}

/**
 * The console's routes for one session. Their connections and caches are not shared with any other. When the person
 * loses a right, the routes are replaced, so that no cache outlasts it.
 */
export class PersonalRoutes {
  private readonly denials = new DenialMemory();
  /** A function that ends each open event stream. */
  readonly streams = new Set<() => void>();
  private readonly shared: RecordedCluster;
  private readonly observer: SessionObserver;
  private readonly target: Target;
  private readonly rights: KnownRights;
  private readonly feed: PersonalFeed;
  /** Outlasts the memory, so that a change is not made again after a right was lost. */
  private readonly repeats: MiddlewareHandler;
  private memory: Memory;
  private renewal = Promise.resolve();
  private lastRefresh: Promise<unknown> = Promise.resolve();
  /** The refresh that waits for the running one; null if there is none. */
  private nextRefresh: Promise<void> | null = null;

  constructor(shared: RecordedCluster, login: Login, observer: SessionObserver) {
    const { bootstrapServers, readOnly } = shared.target;
    const runtime = { ...login.runtime, denials: this.denials };
    this.shared = shared;
    this.observer = observer;
    this.target = new Target(bootstrapServers, null, readOnly, [], runtime, COMMAND_CONFIG_PLACEHOLDER);
    this.target.guide = shared.target;
    this.repeats = recognizeRepeats(this.target);
    this.rights = new KnownRights(this.target, () => {
      this.memory = this.createMemory();
      observer.onRefreshDue();
    });
    this.feed = new PersonalFeed(shared.feed, login, this.rights, observer.onAction);
    this.memory = this.createMemory();
  }

  get app(): Hono {
    return this.memory.app;
  }

  /** Confirms the rights, and reads what the pages need during an outage. Throws a `Failure` if no broker responds. */
  refresh(): Promise<void> {
    this.nextRefresh ??= this.lastRefresh.then(async () => {
      this.nextRefresh = null;
      this.memory.lags.expire(this.target.runtime.wallMs() - HISTORY_MS);
      await this.rights.confirmAll(this.memory.lastKnown.subjects);
      await this.memory.lastKnown.refresh();
    });
    this.lastRefresh = Promise.allSettled([this.nextRefresh]);
    return this.nextRefresh;
  }

  /** Lets a page that is loaded again try what was denied, unless that is certain to fail. */
  renew(): void {
    const { rights, denials } = this;
    this.renewal = rights
      .learn([])
      .then(() => (rights.has(onCluster("describe")) ? denials.clear() : denials.clearExceptCluster()));
  }

  /** Makes the next request log in again. */
  disconnect(): void {
    this.target.disconnect();
  }

  /** Makes the next request log in again, and confirm the person's rights. */
  suspend(): void {
    this.disconnect();
    this.rights.forget();
  }

  close(): void {
    for (const end of this.streams) end();
    this.target.close();
  }

  private createMemory(): Memory {
    const { shared, target, rights, feed, denials, streams } = this;
    const app = new Hono({ getPath: pathWithinCluster });
    const [lastKnown, lags] = [new LastKnown(target), new LagHistory(MAX_OWN_PARTITIONS, shared.recorder.lags)];
    const throughput = async (): Promise<Throughput> => {
      await rights.confirm([ALL_TOPICS]);
      return shared.recorder.throughput((topic) => rights.topics.has(topic));
    };
    const { schemaRegistry, connect, clusters } = shared;
    const cluster = {
      ...{ target, feed, clusters, history: new ProcessHistory(target), recorder: { lags, lastKnown, throughput } },
      registry: schemaRegistry === undefined ? null : new SchemaRegistry(this.registryAccess(schemaRegistry)),
      connect: connect === undefined ? null : new ConnectClient(connect, this.permitFor("Kafka Connect")),
    };
    app.use(async (context, next) => {
      // Without a token, the routes would blame the brokers.
      await Promise.all([this.renewal, target.runtime.currentToken?.()]);
      const { count } = denials;
      await next();
      if (context.error instanceof DeniedFailure) rights.onDenied(context.error.right);
      // Some routes leave out what was denied, and not every denial names its right.
      if (isDenial(context.error) || denials.count > count) this.observer.onRefreshDue();
    });
    app.post("*", limitBody, this.repeats, (context, next) => {
      // A change must not fail because of a denial that an administrator has lifted since.
      if (!READ_ONLY_POSTS.has(context.req.path)) denials.clear();
      return next();
    });
    app.get("/api/events", (context) => {
      if (streams.size >= MAX_STREAMS) throw new Failure(`A session can follow events in at most ${MAX_STREAMS} tabs.`);
      return eventStream(context, feed, streams);
    });
    app.get("/api/rights", async (context) => {
      const topic = context.req.query("topic") ?? "";
      await rights.confirm(topic === "" ? [] : [ALL_TOPICS]);
      return context.json({
        cluster: rights.cluster,
        topic: rights.topics.get(topic) ?? null,
      } satisfies PersonalRights);
    });
    addRoutes(app, cluster, addServiceRoutes);
    return { app, lastKnown, lags };
  }

  private registryAccess(given: URL | RegistryAccess): RegistryAccess {
    const access: RegistryAccess = given instanceof URL ? { urls: [given] } : given;
    if (!access.takesClusterLogin)
      return { ...access, cacheMs: LENT_SCHEMA_CACHE_MS, permit: this.permitFor("The schema registry") };
    // An address may contain the console's password.
    const addresses = access.urls.map(({ origin, pathname }) => origin + pathname);
    const own = consoleRegistry(addresses, this.target.runtime) as RegistryAccess;
    return { ...own, tls: access.tls ?? own.tls };
  }

  /** Returns the check for a service that does not know the person. */
  private permitFor(service: string): () => Promise<void> {
    return () => this.rights.require(onCluster("alter"), `${service} is only for administrators`);
  }
}
