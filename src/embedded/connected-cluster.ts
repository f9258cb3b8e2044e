import type { ClientRuntime } from "../admin/client/client-runtime.ts";
import { areAmong } from "../admin/client/shell-cluster.ts";
import { coordinatorOf } from "../admin/groups/groups.ts";
import { registryUrlFromEnvironment } from "../admin/registry/own-registry.ts";
import type { Explanation } from "../admin/reports.ts";
import { awakeRuntime } from "../cluster/awake-runtime.ts";
import { ClusterClient, type WhyQuestion } from "./cluster-client.ts";
import { HoldfastError, withHoldfastErrors } from "./error.ts";
import { Namespace } from "./namespace.ts";
import { checkOptionNames, invalidValue, type TopicSpec } from "./options.ts";
import { type CoordinatorKey, resolveKey } from "./placement/coordinators.ts";
import { fetchPlacement } from "./placement/placement-note.ts";
import type { NewRecord, ProducedRecord, ProduceOptions, RecordsOptions, TopicRecord } from "./records.ts";
import { RemoteAccess } from "./remote-access.ts";
import { BROKERS_VARIABLE, CONFIG_VARIABLE } from "./shared-login.ts";
import type { WaitMatches, WaitName, WaitResults } from "./wait.ts";

/** Options of `Holdfast.connect`. */
export interface ConnectOptions {
  /**
   * Addresses of the brokers, separated by commas. Default: the environment variable
   * `KAFKA_BROKERS`, which is set by the global setup and by `holdfast exec`.
   */
  readonly bootstrapServers?: string;
  /**
   * Path of a Kafka client properties file with TLS and login settings. Default: the environment
   * variable `HOLDFAST_COMMAND_CONFIG`, unless `KAFKA_BROKERS` names other brokers.
   */
  readonly commandConfig?: string;
  /**
   * Address of the cluster's built-in schema registry, which gets the same login as the brokers.
   * Default for the brokers in `KAFKA_BROKERS`: the environment variable `HOLDFAST_REGISTRY_URL`.
   */
  readonly registryUrl?: string;
}

/**
 * A connection to a cluster that another program runs, created by `Holdfast.connect`. Its methods
 * work like those of `Holdfast`. Only the program that runs a cluster can break it or skip its time.
 */
export class ConnectedCluster implements AsyncDisposable {
  /** Addresses for clients, separated by commas. */
  readonly bootstrapServers: string;
  /** The same addresses as a list. */
  readonly brokerList: string[];
  /** Address of the built-in schema registry; "" if it is not known. */
  readonly registryUrl: string;
  readonly clusterId: string;
  readonly #access: RemoteAccess;
  readonly #client: ClusterClient;

  /** Do not call this constructor directly. Use `Holdfast.connect` instead. */
  constructor(bootstrapServers: string, access: RemoteAccess, registryUrl = "") {
    this.registryUrl = registryUrl;
    this.bootstrapServers = bootstrapServers;
    this.brokerList = bootstrapServers.split(",").map((address) => address.trim());
    this.clusterId = access.clusterId;
    this.#access = access;
    this.#client = new ClusterClient(access, async () => fetchPlacement(await access.admin()));
  }

  async createTopic(topic: string | TopicSpec): Promise<void> {
    await this.#client.createTopic(topic);
  }

  async deleteTopic(topic: string): Promise<void> {
    await this.#client.deleteTopic(topic);
  }

  configureGroup(group: string, configs: Readonly<Record<string, string>>): Promise<void> {
    return this.#client.configureGroup(group, configs);
  }

  produce(
    topic: string,
    records: readonly (string | NewRecord)[],
    options: ProduceOptions = {},
  ): Promise<readonly ProducedRecord[]> {
    return this.#client.produce(topic, records, options);
  }

  records(topic: string, options: RecordsOptions = {}): Promise<readonly TopicRecord[]> {
    return this.#client.records(topic, options);
  }

  /** Polls the brokers, so it can miss a state that lasts only briefly. */
  waitFor<N extends WaitName>(event: N, match: WaitMatches[N], timeoutMs?: number): Promise<WaitResults[N]> {
    return this.#client.waitFor(event, match, timeoutMs);
  }

  why(question: WhyQuestion): Promise<Explanation> {
    return this.#client.why(question);
  }

  /** Returns the id of the coordinator, for `holdfast fault`. */
  async coordinator(key: CoordinatorKey): Promise<{ readonly id: number }> {
    const { kind, name } = resolveKey(key);
    const { id } = await this.#client.reporting(() => this.#client.retry((admin) => coordinatorOf(admin, name, kind)));
    return { id };
  }

  async namespace(prefix?: string): Promise<Namespace> {
    this.#access.requireOpen();
    return new Namespace(this.#client, prefix);
  }

  /** Closes the connection. The cluster keeps running. Further calls do nothing. */
  async close(): Promise<void> {
    this.#access.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

/** Implements `Holdfast.connect`. */
export async function connect(options: string | ConnectOptions): Promise<ConnectedCluster> {
  const {
    bootstrapServers = process.env[BROKERS_VARIABLE] || undefined,
    commandConfig,
    registryUrl,
  }: ConnectOptions = typeof options === "string"
    ? { bootstrapServers: options }
    : checkOptionNames(options, "bootstrapServers", "commandConfig", "registryUrl");
  if (bootstrapServers === undefined) {
    const text = `No addresses were given, and ${BROKERS_VARIABLE} is not set. Pass \`bootstrapServers\`, or run the tests with Holdfast's global setup or \`holdfast exec\`.`;
    throw new HoldfastError("INVALID_OPTION", text);
  }
  if (typeof bootstrapServers !== "string")
    throw invalidValue("The option `bootstrapServers`", bootstrapServers, 'a string such as "localhost:9092"');
  const registry = registryUrl ?? registryUrlFromEnvironment(bootstrapServers);
  if (typeof registry !== "string")
    throw invalidValue("The option `registryUrl`", registry, "an http or https address");
  return withHoldfastErrors(async () => {
    const runtime = awakeRuntime(await runtimeFor(bootstrapServers, commandConfig));
    return new ConnectedCluster(
      bootstrapServers,
      await RemoteAccess.open(bootstrapServers, runtime, registry),
      registry,
    );
  });
}

/**
 * Returns a client runtime configured from a client properties file, or undefined if no file is
 * given.
 */
async function runtimeFor(bootstrapServers: string, commandConfig: unknown): Promise<ClientRuntime | undefined> {
  if (commandConfig !== undefined && (typeof commandConfig !== "string" || commandConfig === "")) {
    throw invalidValue("The option `commandConfig`", commandConfig, "the path of a client properties file");
  }
  // The login in the environment belongs to the brokers in the environment.
  const ownsLogin = areAmong(bootstrapServers, process.env[BROKERS_VARIABLE] || bootstrapServers);
  const path = commandConfig ?? (ownsLogin ? process.env[CONFIG_VARIABLE] : undefined);
  if (!path) return undefined;
  const { runtimeFromFile } = await import("../admin/client/client-security.ts");
  return runtimeFromFile(path);
}
