import type { Explanation } from "../admin/reports.ts";
import type { ChaosOptions } from "../chaos/options.ts";
import type { ChaosReport } from "../chaos/report.ts";
import { watchClientReports } from "../cluster/client-reports.ts";
import type { PowerLoss } from "../cluster/faults/power-losses.ts";
import { choosePlacement, placementOf } from "../cluster/placement.ts";
import { clientPortOf } from "../cluster/plan.ts";
import { type ClientSettings, clientSettings } from "../cluster/security/cluster-security.ts";
import type { BrokerHandle } from "./broker-handle.ts";
import type { WhyQuestion } from "./cluster-client.ts";
import { type ConnectedCluster, type ConnectOptions, connect } from "./connected-cluster.ts";
import { asHoldfastError, HoldfastError, withHoldfastErrors } from "./error.ts";
import { EventIterable, type HoldfastEvent } from "./events.ts";
import { checkBroker, type Fault, type FaultSpec } from "./faults.ts";
import type { Hold, HoldSpec } from "./holds.ts";
import { CLIENT_WARNING } from "./lifecycle/client-warnings.ts";
import { requireRealTimers, requireRuntimeSupport } from "./lifecycle/runtime-checks.ts";
import { loadOptions, loadSeed, startCluster, withAccess } from "./lifecycle/start-cluster.ts";
import { remindToStop } from "./lifecycle/stop-reminder.ts";
import { type Login, type LoginOptions, requireIssuer, type TokenOptions } from "./logins.ts";
import { Namespace } from "./namespace.ts";
import { type ClusterOptions, checkOptionNames, checkStrings, invalidValue, type TopicSpec } from "./options.ts";
import {
  type CoordinatorKey,
  type KillLeaderOptions,
  resolveKey,
  resolveKillOptions,
} from "./placement/coordinators.ts";
import type { Leadership } from "./placement/leadership.ts";
import { notePlacement } from "./placement/placement-note.ts";
import type { NewRecord, ProducedRecord, ProduceOptions, RecordsOptions, TopicRecord } from "./records.ts";
import { type AclSpec, resolveSecureOptions } from "./secure-options.ts";
import { readSnapshot, type Snapshot, unwrapSnapshot, usersOf, wrapSnapshot } from "./snapshot.ts";
import { Accounts } from "./started/accounts.ts";
import { HttpServices } from "./started/http-services.ts";
import { InjectedFaults } from "./started/injected-faults.ts";
import { StartedBroker } from "./started/started-broker.ts";
import { StartedCluster } from "./started/started-cluster.ts";
import { requireTopic } from "./started/waits.ts";
import { type AdvanceSpec, requireInProcess, resolveAdvance } from "./time.ts";
import { checkField, type WaitMatches, type WaitName, type WaitResults } from "./wait.ts";
import { beforeTestEnds } from "./waiting/explanation.ts";
import { testClock, withTimeLeft } from "./waiting/test-time.ts";

/** Time that brokers may need to learn about a new topic, in ms. */
const NEW_TOPIC_TIMEOUT_MS = 2_000;

/** A running cluster, created by `Holdfast.start`. */
export class Holdfast implements AsyncDisposable {
  /** Addresses for clients, such as "127.0.0.1:10001,127.0.0.1:10002,127.0.0.1:10003". */
  readonly bootstrapServers: string;
  /** The same addresses as a list. */
  readonly brokerList: string[];
  /** The brokers' ids, in the same order. */
  readonly brokerIds: readonly number[];
  /** The first broker's ports, by the ports that the listeners in `kafkaConfig` name. */
  readonly mappedPorts?: Readonly<Record<string, number>>;
  /** Address of the web console, if the `console` option is set. */
  readonly consoleUrl?: string;
  /** Address of the built-in schema registry, which outlasts any single broker; "" if there is none. */
  readonly registryUrl: string;
  readonly clusterId: string;
  /** The [placement](placement.md), which decides the brokers that lead and coordinate; null if there is none. */
  readonly placement: number | null;
  /** TLS and login settings of the user "admin", if the cluster is secured. */
  readonly clientSettings?: ClientSettings;
  /**
   * Problems that did not prevent the start, such as a misspelt property, and then clients that are too old and
   * misspelt topics. Each is also a process warning.
   */
  readonly warnings: string[];
  readonly #started: StartedCluster;
  readonly #services: HttpServices;
  readonly #accounts: Accounts;
  readonly #faults: InjectedFaults;
  readonly #handles: readonly BrokerHandle[];
  #endReports = (): void => undefined;
  #cancelReminder = (): void => undefined;

  private constructor(started: StartedCluster, services: HttpServices, users: Iterable<[string, string]>) {
    const { cluster, options } = started;
    const { host, advertisedHost = host, brokers, clusterId, security } = cluster.plan;
    this.warnings = started.warnings;
    this.brokerList = brokers.map((broker) => `${advertisedHost}:${clientPortOf(broker)}`);
    const mapped = brokers[0].clientListeners?.map(({ name, port }) => [
      options.replaced?.containerPorts.get(name),
      port,
    ]);
    if (mapped !== undefined) this.mappedPorts = Object.fromEntries(mapped);
    this.brokerIds = [...started.brokerIds];
    this.bootstrapServers = this.brokerList.join(",");
    if (services.console !== null) this.consoleUrl = services.console.url;
    this.registryUrl = services.registryUrl;
    this.clusterId = clusterId;
    this.placement = started.placement;
    if (security) this.clientSettings = clientSettings(security);
    this.#started = started;
    this.#services = services;
    this.#accounts = new Accounts(started, users, this.brokerList);
    this.#faults = new InjectedFaults(started);
    this.#handles = cluster.brokers.map((each) => new StartedBroker(started, this.#faults, each));
  }

  /**
   * Starts a cluster. Resolves once clients can produce with acks=all and the given topics are in
   * sync. On failure, rejects with a `HoldfastError` and leaves nothing running.
   */
  static async start(options: ClusterOptions = {}): Promise<Holdfast> {
    await requireRealTimers();
    const resolved = await loadOptions(options);
    const secure = resolveSecureOptions(options.secure);
    requireRuntimeSupport(resolved, secure !== null);
    const seed = options.seedFile === undefined ? null : await loadSeed(options.seedFile, resolved);
    const { properties, warning } = await withHoldfastErrors(async () => choosePlacement(resolved.placement, resolved));
    const fail = (error: unknown): never => {
      throw notePlacement(asHoldfastError(error), placementOf({ properties }));
    };
    const security = secure?.oauth ? "oauth" : secure !== null;
    const running = await startCluster({ ...resolved, properties }, security).catch(fail);
    const services = new HttpServices(running);
    let started: StartedCluster | undefined;
    try {
      await services.open(resolved);
      started = new StartedCluster(running, resolved, services.registryUrl);
      const users = new Map([...usersOf(resolved.from), ...(seed?.users ?? []), ...(secure?.users ?? [])]);
      const cluster = new Holdfast(started, services, users);
      const warn = (text: string, code?: string): void => cluster.#started.warn(text, code);
      const { topics, readyTimeoutMs, replaced, compose } = resolved;
      if (warning !== null) warn(warning);
      if (Object.keys(options.properties ?? {}).length > 0) {
        const { propertyWarnings } = await import("./property-warnings.ts");
        for (const text of propertyWarnings(running.plan, resolved.properties)) warn(text);
      }
      await Promise.all(topics.map((topic) => cluster.#started.client.createInSync(topic, true, readyTimeoutMs)));
      const keepsAccess = secure !== null && options.dataDir !== undefined;
      await (keepsAccess ? await withAccess(seed, secure) : seed)?.applyTo(running, cluster.registryUrl, (text) =>
        warn(text),
      );
      if (secure !== null && !keepsAccess) await cluster.#accounts.createUsersAndAcls(secure);
      for (const text of replaced?.warnings ?? []) warn(text);
      await compose?.setUp(running, cluster.registryUrl, (text) => warn(text));
      if (running.plan.ownLogin) for (const user of replaced?.users ?? []) await cluster.createUser(...user);
      cluster.#endReports = watchClientReports(running.brokers, (text) => warn(text, CLIENT_WARNING));
      cluster.#cancelReminder = remindToStop(cluster.bootstrapServers);
      return cluster;
    } catch (error) {
      await started?.disconnect();
      await services.close();
      await running.stopNow();
      return fail(error);
    }
  }

  /**
   * Connects to a cluster that another program runs: the global setup, `holdfast exec`, `holdfast
   * up`, or Apache Kafka. A string argument is shorthand for the `bootstrapServers` option.
   */
  static connect(options: string | ConnectOptions = {}): Promise<ConnectedCluster> {
    return connect(options);
  }

  /**
   * Runs a program against a cluster of its own, breaks one thing at a time, and reports the records
   * that were lost, duplicated, reordered or stuck. Resolves even if there are findings.
   */
  static async chaos(options: ChaosOptions): Promise<ChaosReport> {
    const { chaos } = await import("../chaos/run.ts");
    return withHoldfastErrors(() => chaos(options));
  }

  /**
   * Returns the broker with this id. Throws a `HoldfastError` with the code UNKNOWN_BROKER if there
   * is none.
   */
  broker(id: number): BrokerHandle {
    const { brokerIds } = this.#started;
    checkBroker(id, brokerIds);
    return this.#handles[brokerIds.indexOf(id)];
  }

  /**
   * Returns the port on `localhost` for a port in the container of a broker or registry of the option `compose`. Throws a
   * `HoldfastError` that lists the services or ports if there is none.
   */
  servicePort(service: string, port: number): number {
    const { cluster, options } = this.#started;
    if (options.compose !== undefined) return options.compose.portOf(cluster.plan, this.registryUrl, service, port);
    throw new HoldfastError("UNSUPPORTED", "`servicePort()` requires a compose file. Pass `compose` to `start`.");
  }

  /**
   * Returns the leader of `partition` (default: 0), waiting until there is one. If the topic does
   * not exist, gives up after 2 s.
   */
  async leader(topic: string, partition = 0): Promise<BrokerHandle> {
    const match = { topic, partition };
    const timeLeft = testClock();
    const { leader } = await this.waitFor("leader", match, NEW_TOPIC_TIMEOUT_MS).catch(async (error: unknown) => {
      if (!(error instanceof HoldfastError) || error.code !== "TIMEOUT") throw error;
      await this.#started.client.reporting(() => requireTopic(this.#started, topic));
      return withTimeLeft(timeLeft(), () => this.waitFor("leader", match));
    });
    return this.broker(leader);
  }

  /**
   * Returns the coordinator of a group or a transactional id, waiting until there is one. The group or transaction need
   * not exist yet.
   */
  async coordinator(key: CoordinatorKey): Promise<BrokerHandle> {
    const resolved = resolveKey(key);
    const { client, history } = this.#started;
    const find = () => this.#started.run(async () => (await this.#leadership()).coordinated(resolved));
    const { leader } = await client.reporting(() => beforeTestEnds(history, "coordinator", {}, find));
    return this.broker(leader);
  }

  /**
   * Kills the leader of a partition, and returns that broker. If `coordinator` requires it, first makes another broker
   * the leader.
   */
  async killLeader(topic: string, options: KillLeaderOptions = {}): Promise<BrokerHandle> {
    const keys = resolveKillOptions(options);
    const { partition = 0, coordinator } = options;
    // This call reports an invalid or unknown partition.
    await this.leader(topic, partition);
    const arrange = async (): Promise<number> =>
      (await this.#leadership()).arrange({ topic, partition }, keys, coordinator === "kill");
    const broker = this.broker(await this.#started.run(arrange));
    await broker.kill();
    return broker;
  }

  /**
   * Creates a topic. Resolves once all replicas are in sync and all brokers know about the topic.
   */
  async createTopic(topic: string | TopicSpec): Promise<void> {
    await this.#started.client.createTopic(topic);
  }

  /** Deletes a topic with its records. Resolves once the running brokers have stopped serving it. */
  async deleteTopic(topic: string): Promise<void> {
    await this.#started.client.deleteTopic(topic);
  }

  /**
   * Sets configs of a group, such as `{ "share.auto.offset.reset": "earliest" }`. The group need not
   * exist yet, and keeps its other configs.
   */
  configureGroup(group: string, configs: Readonly<Record<string, string>>): Promise<void> {
    return this.#started.client.configureGroup(group, configs);
  }

  /**
   * Writes records with acks=all, and returns their partitions and offsets in the same order. A
   * string is used as the record's value; an object may also have a key, headers, a partition and a
   * timestamp. Like any producer, creates a missing topic, but warns if its name looks misspelt.
   */
  produce(
    topic: string,
    records: readonly (string | NewRecord)[],
    options: ProduceOptions = {},
  ): Promise<readonly ProducedRecord[]> {
    return this.#started.client.produce(topic, records, options);
  }

  /** Returns the records of a topic, ordered by partition and offset. */
  records(topic: string, options: RecordsOptions = {}): Promise<readonly TopicRecord[]> {
    return this.#started.client.records(topic, options);
  }

  /**
   * Reports what the brokers show about a record that a consumer group has not received, and lists
   * the causes that fit. Watches the group for up to 6 s if it may be reading the partition.
   */
  why(question: WhyQuestion): Promise<Explanation> {
    return this.#started.client.why(question);
  }

  /**
   * Returns the addresses and settings for a client of a secured cluster. If `problem` is set, a
   * client that uses these settings will fail to connect, but other clients are not affected.
   */
  async login(options: LoginOptions = {}): Promise<Login> {
    const named = checkOptionNames(options, "user", "problem", "lifetimeSeconds");
    return this.#started.run(() => this.#accounts.requireLogins("login").create(named));
  }

  /**
   * Returns a token of the cluster's issuer, for clients that get their tokens from a callback or a
   * file. Requires OAuth, and works even while a fault affects the issuer.
   */
  async token(options: TokenOptions = {}): Promise<string> {
    const named = checkOptionNames(options, "user", "problem", "lifetimeSeconds", "claims");
    requireIssuer(this.#started.cluster.plan.issuer, "`token()`");
    return this.#started.run(() => this.#accounts.requireLogins("token").createToken(named));
  }

  /**
   * Makes the issuer sign with a new key, which each broker loads when it first sees a token with
   * it. With `retire`, the issuer stops publishing its earlier keys, so that a broker rejects their
   * tokens from then on.
   */
  async rotateIssuerKey(options: { retire?: boolean } = {}): Promise<void> {
    const { retire = false } = checkOptionNames(options, "retire");
    if (typeof retire !== "boolean") throw invalidValue("`retire`", retire, "true or false", "INVALID_ARGUMENT");
    const { issuer } = this.#started.cluster.plan;
    await this.#started.run(async () => requireIssuer(issuer, "`rotateIssuerKey()`").rotateKey(retire));
  }

  /** Creates a user for SCRAM in a cluster with logins, or changes the user's password. All brokers must be up. */
  createUser(name: string, password: string): Promise<void> {
    return this.#accounts.createUser(name, password);
  }

  /**
   * Serves the schema registry on a further port (default: any), in place of a container with these
   * `SCHEMA_REGISTRY_*` variables. `warnings` names the variables that have no effect.
   */
  async openRegistry(
    options: { port?: number; variables?: Readonly<Record<string, string>> } = {},
  ): Promise<{ readonly url: string; readonly warnings: readonly string[]; close(): Promise<void> }> {
    const { port = 0, variables = {} } = checkOptionNames(options, "port", "variables");
    if (!Number.isInteger(port) || port < 0 || port > 65_535)
      throw invalidValue("`port`", port, "0 to 65535", "INVALID_ARGUMENT");
    checkStrings("`variables`", variables, "INVALID_ARGUMENT");
    return this.#started.run(() => this.#services.addRegistryPort(port, variables), "INVALID_ARGUMENT");
  }

  /**
   * Adds an ACL entry to a secured cluster. Resolves once all running brokers enforce it, even for
   * clients that are already connected.
   */
  createAcl(acl: AclSpec): Promise<void> {
    return this.#accounts.changeAcl("createAcl", acl);
  }

  /**
   * Deletes the ACL entry that equals `acl`. Resolves once all running brokers have stopped
   * enforcing it.
   */
  deleteAcl(acl: AclSpec): Promise<void> {
    return this.#accounts.changeAcl("deleteAcl", acl);
  }

  /**
   * Returns a new namespace, whose topics and groups share a prefix. The namespace's `reset` method
   * deletes them.
   */
  async namespace(prefix?: string): Promise<Namespace> {
    this.#started.requireRunning();
    return new Namespace(this.#started.client, prefix);
  }

  /**
   * Partitions the network between two groups of brokers until the fault is healed. Clients can
   * still reach all brokers.
   */
  partition(a: number[], b: number[]): Promise<Fault> {
    return this.fault({ type: "partition", a, b });
  }

  /**
   * Cuts the power of these brokers (default: all) at the same moment, like `BrokerHandle.powerLoss`.
   * Restart them in parallel, because a broker only serves clients once a majority is running.
   */
  powerLoss(brokers: readonly number[] = this.#started.brokerIds): Promise<readonly PowerLoss[]> {
    return this.#faults.cutPower(brokers);
  }

  /** Injects a fault. Resolves when it is in effect. */
  fault(spec: FaultSpec): Promise<Fault> {
    return this.#faults.inject(spec);
  }

  /**
   * Holds the matching requests of clients before their brokers handle them, until the test releases,
   * fails or drops each one. Later requests on the same connection wait. Requires `mode: "in-process"`.
   */
  hold(spec: HoldSpec): Promise<Hold> {
    return this.#faults.hold(spec);
  }

  /**
   * Removes one member from a group, as if its session had expired. `member` is its member id,
   * instance id or client id. Resolves to the member id. The client notices with its next request.
   */
  async expireMember(group: string, member: string): Promise<string> {
    return this.#started.run(async () => {
      checkField("group", group, "The group");
      if (typeof member !== "string") throw invalidValue("The member", member, "a string", "INVALID_ARGUMENT");
      const { removeMember } = await import("../admin/groups/remove-member.ts");
      const id = await removeMember(await this.#started.client.retry(async (admin) => admin), group, member);
      this.#started.history.note(`The member ${member} of group ${group} was expired`);
      return id;
    }, "INVALID_ARGUMENT");
  }

  /**
   * Starts a rebalance of a group. The members of a classic group must rejoin. With the consumer
   * protocol, they get a new epoch and keep their partitions. Requires `mode: "in-process"`.
   */
  async rebalance(group: string): Promise<void> {
    await this.#started.run(async () => {
      checkField("group", group, "The group");
      await requireInProcess(this.#started.cluster, "rebalance").rebalance(group);
      this.#started.history.note(`A rebalance of group ${group} was started`);
    }, "INVALID_ARGUMENT");
  }

  /**
   * Ends all faults and holds, resumes paused brokers and starts those that are down. Resolves when all
   * brokers are serving clients and all replicas are in sync. Damaged or deleted data is not restored.
   */
  healAll(): Promise<void> {
    return this.#faults.healAll();
  }

  /**
   * Returns the time on the brokers' clocks, in ms since 1970, including the time that `advance`
   * skipped.
   */
  now(): number {
    return this.#started.cluster.now();
  }

  /**
   * Moves the brokers' clocks forward. Resolves once all work that became due is done: expired
   * records and offsets are deleted, logs are compacted, and timed-out transactions are aborted.
   * Group members keep their sessions, unless `clients` is "silent".
   */
  async advance(spec: AdvanceSpec): Promise<void> {
    const { ms, areSilent } = resolveAdvance(spec);
    await this.#started.run(async () => requireInProcess(this.#started.cluster, "advance").advance(ms, areSilent));
  }

  /**
   * Takes a snapshot of the cluster's state without stopping the cluster. The snapshot includes
   * everything that was acknowledged before the call.
   */
  snapshot(): Promise<Snapshot> {
    const take = async () => wrapSnapshot(await this.#started.cluster.snapshot(), new Map(this.#accounts.users));
    return this.#started.run(take, "UNSUPPORTED");
  }

  /**
   * Resets the cluster to a snapshot, given as an object or a file path. All brokers restart on the
   * same ports. Resolves when they are ready, with all replicas in sync. Overlapping calls run in order.
   */
  async restore(snapshot: Snapshot | string): Promise<void> {
    const restore = async (): Promise<void> => {
      const state = unwrapSnapshot(typeof snapshot === "string" ? await readSnapshot(snapshot) : snapshot);
      if (state === null) {
        throw invalidValue("The snapshot", snapshot, "one that `snapshot()` returned, or its file", "INVALID_ARGUMENT");
      }
      const cluster = requireInProcess(this.#started.cluster, "restore");
      await this.#started.admin.close();
      await cluster.restore(state);
      this.#started.history.forgetEnded();
      for (const user of usersOf(state)) this.#accounts.rememberUser(...user);
    };
    this.#started.requireRunning();
    await this.#started.client.reporting(() => this.#started.restores.run(restore), "INVALID_ARGUMENT");
  }

  /**
   * Waits until a condition is true, and resolves immediately if it already is. Rejects with the
   * code TIMEOUT after `timeoutMs` (default: 15,000), or just before the test's own timeout. [The
   * message](recipes.md#when-a-wait-fails) describes the last state and the recent faults.
   */
  waitFor<N extends WaitName>(event: N, match: WaitMatches[N], timeoutMs?: number): Promise<WaitResults[N]> {
    return this.#started.client.waitFor(event, match, timeoutMs);
  }

  /**
   * Returns the events of all brokers, starting now or after sequence number `since`. The iteration
   * ends when the cluster stops or `signal` is aborted.
   */
  events(options: { since?: number; signal?: AbortSignal } = {}): AsyncIterable<HoldfastEvent> {
    this.#started.requireRunning();
    const { since = this.#started.log.newestSeq, signal = null } = checkOptionNames(options, "since", "signal");
    if (!Number.isInteger(since) || since < 0) {
      throw invalidValue("`since`", since, "the number of an event", "INVALID_ARGUMENT");
    }
    if (signal !== null && !(signal instanceof AbortSignal)) {
      throw invalidValue("`signal`", signal, "an AbortSignal", "INVALID_ARGUMENT");
    }
    if (this.#started.options.engine === "kafka") {
      const text =
        '`events()` requires `engine: "holdfast"`, because Apache Kafka\'s brokers publish no events. `waitFor` works with both engines.';
      throw new HoldfastError("UNSUPPORTED", text);
    }
    return new EventIterable(this.#started.log, since, signal);
  }

  /**
   * Stops the cluster and deletes its data. A `dataDir` is kept unless `keepData` is false. Further
   * calls do nothing.
   */
  async stop(options: { keepData?: boolean } = {}): Promise<void> {
    const { keepData } = checkOptionNames(options, "keepData");
    if (keepData !== undefined && typeof keepData !== "boolean") {
      throw invalidValue("`keepData`", keepData, "true or false", "INVALID_ARGUMENT");
    }
    if (keepData === true && this.#started.options.dataDir === null) {
      const text = "`keepData` is true, but the cluster has no data directory. Pass `dataDir` to `start`.";
      throw new HoldfastError("INVALID_ARGUMENT", text);
    }
    this.#started.stopping ??= this.#stop(options);
    await this.#started.stopping;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  async #stop({ keepData }: { keepData?: boolean }): Promise<void> {
    const { cluster, log, options } = this.#started;
    const { dataDir } = options;
    this.#cancelReminder();
    this.#endReports();
    await this.#faults.endHolds();
    await log.close();
    await this.#started.disconnect();
    await this.#accounts.logins?.close();
    await this.#services.close();
    await (dataDir !== null && keepData !== false ? cluster.stop() : cluster.stopNow());
    if (dataDir !== null && keepData === false) {
      const { rm } = await import("node:fs/promises");
      await rm(dataDir, { recursive: true, force: true, maxRetries: 5 });
    }
  }

  async #leadership(): Promise<Leadership> {
    const { Leadership } = await import("./placement/leadership.ts");
    return new Leadership(this.#started);
  }
}
