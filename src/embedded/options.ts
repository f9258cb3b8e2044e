import type { ClientRuntime } from "../admin/client/client-runtime.ts";
import { type TopicSpec as ParsedTopic, parseTopicSpec } from "../admin/topics/topic-spec.ts";
import { MAX_LOCAL_BROKERS } from "../cluster/local-cluster-options.ts";
import { isPlacementChoice, PLACEMENT_CHOICES, type PlacementChoice } from "../cluster/placement.ts";
import type { ClusterPlan } from "../cluster/plan.ts";
import type { ReplacedBroker } from "../cluster/replacement.ts";
import type { ClusterSnapshot } from "../cluster/snapshots/cluster-snapshot.ts";
import { mayBeRounded } from "../core/base/exact-json.ts";
import { Failure, messageOf } from "../runtime/failure.ts";
import { asHoldfastError, formatValue, HoldfastError, type HoldfastErrorCode } from "./error.ts";
import type { SecureOptions } from "./secure-options.ts";
import { readSnapshot, type Snapshot, unwrapSnapshot } from "./snapshot.ts";

/**
 * A topic to create. By default, it has one partition and one replica per broker, up to a maximum
 * of three.
 */
export interface TopicSpec {
  readonly name: string;
  readonly partitions?: number;
  readonly replicationFactor?: number;
  /** Topic configs, using Kafka's names, such as `retention.ms`. */
  readonly configs?: Readonly<Record<string, string>>;
}

/** The container of a broker that a cluster replaces. */
export interface ReplacedContainer {
  /** The image, whose version chooses Kafka's defaults. */
  readonly image?: string;
  /** The exposed ports, the one for `bootstrapServers` first. Without `host`, a port is mapped to a free one. */
  readonly ports?: readonly { readonly container: number; readonly host?: number }[];
  /** The files and folders at `target`: a `source` on this machine, or content. Default: the files of this machine. */
  readonly files?: readonly { readonly target: string; readonly source?: string; readonly base64?: string }[];
  /** Passwords of the users to create for SCRAM, by username. */
  readonly users?: Readonly<Record<string, string>>;
}

/** Options of `Holdfast.start`. */
export interface ClusterOptions {
  /** Number of brokers, 1 to 9. Default: 3. */
  readonly brokers?: number;
  /** One id per broker. Cannot be combined with `from` or `dataDir`. Default: 1, 2, 3 and so on. */
  readonly brokerIds?: readonly number[];
  /** One port per broker, or "any" for free ports. Default: "any". */
  readonly ports?: "any" | readonly number[];
  /**
   * A snapshot, or the path of a snapshot file. The cluster starts with the snapshot's data, number
   * of brokers and properties. Default: an empty cluster.
   */
  readonly from?: Snapshot | string;
  /** Data directory that is kept after `stop`. Without this option, `stop` deletes all data. */
  readonly dataDir?: string;
  /**
   * With "in-process", brokers start in milliseconds, and kills are simulated. With "processes",
   * each broker has its own process, and `kill` sends it SIGKILL. Default: "in-process".
   */
  readonly mode?: "in-process" | "processes";
  /**
   * Broker implementation. "kafka" runs Apache Kafka itself, in separate processes. Default:
   * "holdfast".
   */
  readonly engine?: "holdfast" | "kafka";
  /** Broker configs, using Kafka's names, such as `log.retention.hours`. */
  readonly properties?: Readonly<Record<string, string>>;
  /**
   * The configs or `KAFKA_*` variables of a broker that this cluster replaces. Its id becomes the first
   * id, the host is "localhost", and topics have one replica by default. Its logins and certificates apply.
   * Its directories and quorum are ignored, as are unknown configs. The other options take precedence.
   */
  readonly kafkaConfig?: Readonly<Record<string, string>>;
  /** The container to which the ports and paths in `kafkaConfig` refer. */
  readonly container?: ReplacedContainer;
  /**
   * Compose files whose brokers, ports, configs, logins, topics and registry this cluster takes over. `warnings` names
   * what is left out. `ports`, `properties` and `topics` take precedence. `environment` adds variables for the files. If
   * they have several clusters, `service` names a broker of the one to start.
   */
  readonly compose?:
    | string
    | readonly string[]
    | {
        readonly files: string | readonly string[];
        readonly environment?: Readonly<Record<string, string>>;
        readonly service?: string;
      };
  /**
   * Topics to create before `start` resolves: "orders", "orders:3" (3 partitions), "orders:3:2" (3
   * partitions, 2 replicas), or objects.
   */
  readonly topics?: readonly (string | TopicSpec)[];
  /** Path of a JSON file with topics, records, users and ACLs to create before `start` resolves. */
  readonly seedFile?: string;
  /**
   * Whether clients must use TLS and log in. Pass an object to also define users and permissions.
   * Clients get their settings from `Holdfast.clientSettings` or `Holdfast.login`. "oauth" is
   * short for `{ oauth: true }`. Default: false.
   */
  readonly secure?: boolean | "oauth" | SecureOptions;
  /**
   * Whether the brokers expose the races that applications meet on Apache Kafka, such as using a
   * topic that not all brokers know yet. Has no effect on Apache Kafka. Default: false.
   */
  readonly strict?: boolean;
  /**
   * The [placement](placement.md), which decides the brokers that lead and coordinate: a number from 0 to 999,999,
   * "random" to draw one, or "off" to place replicas as in production. Has no effect on Apache Kafka. Default: the
   * environment variable `HOLDFAST_PLACEMENT`, or 0; with `dataDir`, "off".
   */
  readonly placement?: number | "random" | "off";
  /**
   * Whether to serve the web console. Pass an object to choose its port; otherwise any free port is
   * used. Default: false.
   */
  readonly console?: boolean | { readonly port?: number };
  /** Timeout for `start`, in ms. Default: 30,000, or 120,000 with Apache Kafka. */
  readonly readyTimeoutMs?: number;
}

export interface ResolvedTopic extends ParsedTopic {
  readonly configs: Readonly<Record<string, string>>;
}

/** A running cluster, as far as a seed needs it. */
export interface ReadyCluster {
  readonly plan: ClusterPlan;
  readonly runtime: ClientRuntime | undefined;
  now(): number;
}

/** Validated options, including defaults. `resolveSecureOptions` validates the `secure` option. */
export interface ResolvedOptions {
  /**
   * Number of brokers; null to use the number found in the data directory, or three if the
   * directory is new.
   */
  readonly brokers: number | null;
  readonly brokerIds?: readonly number[];
  readonly advertisedHost?: "localhost";
  /** What carries over from `kafkaConfig` besides the properties. */
  readonly replaced?: {
    readonly brokers: readonly ReplacedBroker[];
    readonly users: ReadonlyMap<string, string>;
    /** The listeners' original ports, by name. */
    readonly containerPorts: ReadonlyMap<string, number>;
    readonly warnings: readonly string[];
  };
  /** What the option `compose` adds to `replaced`. */
  readonly compose?: {
    readonly registryPort: number | undefined;
    setUp(cluster: ReadyCluster, registryUrl: string, warn: (text: string) => void): Promise<void>;
    portOf(plan: ClusterPlan, registryUrl: string, service: string, port: number): number;
  };
  readonly ports: readonly number[] | null;
  readonly from: ClusterSnapshot | null;
  readonly dataDir: string | null;
  readonly mode: "in-process" | "processes";
  readonly engine: "holdfast" | "kafka";
  readonly properties: Readonly<Record<string, string>>;
  readonly placement?: PlacementChoice;
  readonly topics: readonly ResolvedTopic[];
  /** Port of the console; null for no console, 0 for any free port. */
  readonly consolePort: number | null;
  readonly readyTimeoutMs: number;
}

const OPTION_NAMES: readonly (keyof ClusterOptions)[] = [
  "brokers",
  "ports",
  "from",
  "dataDir",
  "mode",
  "engine",
  "properties",
  "topics",
  "seedFile",
  "console",
  "secure",
  "strict",
  "readyTimeoutMs",
  "brokerIds",
  "kafkaConfig",
  "container",
  "compose",
  "placement",
];
/**
 * Properties that users cannot set, because the cluster sets them for each broker. Each value gives
 * the reason or names the option to use instead.
 */
const RESERVED_PROPERTIES: ReadonlyMap<string, string> = new Map([
  ["node.id", "use `brokerIds`"],
  ["broker.id", "use `brokerIds`"],
  ["process.roles", "each broker is a controller too"],
  ["controller.quorum.voters", "each broker is a controller too"],
  ["controller.quorum.bootstrap.servers", "each broker is a controller too"],
  ["listeners", "use `ports`"],
  ["advertised.listeners", "use `ports`"],
  ["log.dirs", "use `dataDir`"],
  ["log.dir", "use `dataDir`"],
  ["metadata.log.dir", "use `dataDir`"],
]);

/**
 * Validates the options and adds the defaults. Throws a `HoldfastError` if an option is invalid.
 */
export function resolveOptions(options: ClusterOptions = {}): ResolvedOptions {
  if (!isPlainObject(options)) throw invalidValue("`options`", options, "an object");
  for (const name of Object.keys(options)) {
    if (!OPTION_NAMES.some((known) => known === name)) {
      throw new HoldfastError(
        "INVALID_OPTION",
        `Unknown option \`${name}\`. The options are ${OPTION_NAMES.join(", ")}.`,
      );
    }
  }
  const engine = checkOneOf("engine", options.engine, ["holdfast", "kafka"], "holdfast");
  const mode = checkOneOf(
    "mode",
    options.mode,
    ["in-process", "processes"],
    engine === "kafka" ? "processes" : "in-process",
  );
  if (engine === "kafka" && mode === "in-process") {
    throw new HoldfastError(
      "INVALID_OPTION",
      'The option `mode` is "in-process", but `engine: "kafka"` requires "processes", because Apache Kafka runs on a JVM.',
    );
  }
  const ports = resolvePorts(options.ports);
  const from = resolveSnapshot(options, engine);
  const brokerIds = resolveBrokerIds(options);
  const brokers =
    options.brokers === undefined
      ? (from?.disks.length ?? brokerIds?.length ?? null)
      : checkCount("brokers", options.brokers, MAX_LOCAL_BROKERS);
  if (from !== null && brokers !== from.disks.length) {
    throw invalidValue("The option `brokers`", brokers, `${from.disks.length}, the number of brokers in the snapshot`);
  }
  const brokerCount = brokers ?? (options.dataDir === undefined ? 3 : null);
  if (ports !== null && brokerCount !== null && ports.length !== brokerCount) {
    throw invalidValue("The option `ports`", ports, `one port for each of the ${brokerCount} brokers`);
  }
  const { placement } = options;
  if (placement !== undefined && !isPlacementChoice(placement))
    throw invalidValue("The option `placement`", placement, PLACEMENT_CHOICES);
  return {
    brokers: brokers ?? ports?.length ?? null,
    ...(brokerIds === null ? {} : { brokerIds }),
    ports,
    from,
    dataDir: resolveDirectory(options.dataDir),
    mode,
    engine,
    properties: { ...resolveProperties(options.properties), ...resolveStrict(options.strict, engine) },
    ...(placement === undefined ? {} : { placement }),
    topics: resolveTopics(options.topics, brokers ?? ports?.length ?? 3),
    consolePort: resolveConsole(options.console),
    readyTimeoutMs:
      options.readyTimeoutMs === undefined
        ? engine === "kafka"
          ? 120_000
          : 30_000
        : checkCount("readyTimeoutMs", options.readyTimeoutMs, 3_600_000),
  };
}

/**
 * Parses a topic given as `"orders:3:2"` or as an object. Throws a `HoldfastError` if it is
 * invalid.
 */
export function resolveTopic(
  subject: string,
  given: unknown,
  brokers: number,
  code: HoldfastErrorCode = "INVALID_OPTION",
): ResolvedTopic {
  if (typeof given === "string") {
    try {
      return checkReplicas(subject, { ...parseTopicSpec(given), configs: {} }, given, brokers, code);
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      throw new HoldfastError(code, `${subject} is ${formatValue(given)}. ${error.message} ${error.advice}`);
    }
  }
  if (!isPlainObject(given)) {
    throw invalidValue(subject, given, 'a string such as "orders:3:2", or an object with a `name`', code);
  }
  const { name, partitions, replicationFactor, configs = {}, ...rest } = given as unknown as TopicSpec;
  const [unknown] = Object.keys(rest);
  if (unknown !== undefined) {
    throw new HoldfastError(
      code,
      `${subject} has the unknown field \`${unknown}\`. A topic has name, partitions, replicationFactor and configs.`,
    );
  }
  if (typeof name !== "string" || !/^[a-zA-Z0-9._-]{1,249}$/.test(name) || name === "." || name === "..") {
    throw invalidValue(`${subject}.name`, name, '1 to 249 letters, digits, ".", "_" and "-"', code);
  }
  checkStrings(`${subject}.configs`, configs, code);
  const topic = {
    name,
    partitions: partitions === undefined ? null : checkCount(`${subject}.partitions`, partitions, 10_000, code),
    replicationFactor:
      replicationFactor === undefined ? null : checkCount(`${subject}.replicationFactor`, replicationFactor, 100, code),
    configs,
  };
  return checkReplicas(subject, topic, given, brokers, code);
}

function checkReplicas(
  subject: string,
  topic: ResolvedTopic,
  given: unknown,
  brokers: number,
  code: HoldfastErrorCode,
): ResolvedTopic {
  if (topic.replicationFactor !== null && topic.replicationFactor > brokers) {
    throw invalidValue(subject, given, `a replication factor of at most ${brokers}, the number of brokers`, code);
  }
  return topic;
}

function resolveBrokerIds({ brokerIds: ids, brokers, from, dataDir }: ClusterOptions): readonly number[] | null {
  if (ids === undefined) return null;
  const invalid = (allowed: string): HoldfastError => invalidValue("The option `brokerIds`", ids, allowed);
  if (from !== undefined || dataDir !== undefined) throw invalid("omitted with `from` or `dataDir`");
  const areIds = Array.isArray(ids) && ids.every((id) => Number.isInteger(id) && id >= 0 && id < 2 ** 31);
  if (!areIds || ids.length === 0 || ids.length > MAX_LOCAL_BROKERS || new Set(ids).size < ids.length)
    throw invalid(`1 to ${MAX_LOCAL_BROKERS} different whole numbers from 0`);
  if (ids.length !== (brokers ?? ids.length)) throw invalid(`one id for each of the ${brokers} brokers`);
  return ids;
}

function resolvePorts(given: unknown): readonly number[] | null {
  if (given === undefined || given === "any") return null;
  if (!Array.isArray(given)) throw invalidValue("The option `ports`", given, '"any", or an array of ports');
  given.forEach((port, index) => {
    if (!Number.isInteger(port) || port < 1 || port > 65_535) {
      throw invalidValue(`The option \`ports[${index}]\``, port, "a whole number from 1 to 65535");
    }
    if (given.indexOf(port) !== index) throw invalidValue("The option `ports`", given, "different ports");
  });
  return given as number[];
}

/**
 * Returns the options with `from` replaced by the loaded snapshot if `from` is a file path. Throws
 * a `HoldfastError` if the file cannot be used.
 */
export async function withSnapshot(options: ClusterOptions): Promise<ClusterOptions> {
  const { from } = options ?? {};
  if (typeof from !== "string" || from === "") return options;
  try {
    return { ...options, from: await readSnapshot(from) };
  } catch (error) {
    const text = `The option \`from\` must be a snapshot or its file. ${messageOf(asHoldfastError(error))}`;
    throw new HoldfastError("INVALID_OPTION", text, { cause: error });
  }
}

function resolveSnapshot({ from, dataDir }: ClusterOptions, engine: string): ClusterSnapshot | null {
  if (from === undefined) return null;
  const state = unwrapSnapshot(from);
  if (state === null)
    throw invalidValue("The option `from`", from, "a snapshot that `snapshot()` returned, or its file");
  if (engine !== "holdfast") {
    const text = 'The option `from` requires `engine: "holdfast"`. Apache Kafka cannot start from a snapshot.';
    throw new HoldfastError("UNSUPPORTED", text);
  }
  if (dataDir !== undefined) {
    throw new HoldfastError("INVALID_OPTION", "The options `from` and `dataDir` cannot be combined. Omit one of them.");
  }
  return state;
}

function resolveDirectory(given: unknown): string | null {
  if (given === undefined) return null;
  if (typeof given !== "string" || given === "" || given.includes("\0")) {
    throw invalidValue("The option `dataDir`", given, "the path of a directory");
  }
  return given;
}

function resolveProperties(given: unknown): Readonly<Record<string, string>> {
  if (given === undefined) return {};
  const properties = checkStrings("The option `properties`", given, "INVALID_OPTION");
  for (const name of Object.keys(properties)) {
    const why = RESERVED_PROPERTIES.get(name);
    if (why !== undefined) {
      const text = `The option \`properties\` must not set ${name}, because the cluster sets it for each broker: ${why}.`;
      throw new HoldfastError("INVALID_OPTION", text);
    }
  }
  return properties;
}

/** Returns the broker properties for the option `strict`. */
function resolveStrict(given: unknown, engine: string): Record<string, string> {
  if (given !== undefined && typeof given !== "boolean")
    throw invalidValue("The option `strict`", given, "true or false");
  return given === undefined || engine !== "holdfast" ? {} : { "holdfast.strict": String(given) };
}

function resolveTopics(given: unknown, brokers: number): ResolvedTopic[] {
  if (given === undefined) return [];
  if (!Array.isArray(given)) throw invalidValue("The option `topics`", given, 'an array such as ["orders:3:2"]');
  const topics = given.map((topic, index) => resolveTopic(`The option \`topics[${index}]\``, topic, brokers));
  topics.forEach(({ name }, index) => {
    if (topics.findIndex((topic) => topic.name === name) !== index) {
      throw invalidValue(`The option \`topics[${index}]\``, given[index], "a topic that appears only once");
    }
  });
  return topics;
}

function resolveConsole(given: unknown): number | null {
  if (given === undefined || given === false) return null;
  if (given === true) return 0;
  if (!isPlainObject(given)) throw invalidValue("The option `console`", given, "true, false or { port }");
  const { port = 0, ...rest } = given as { port?: unknown };
  const [unknown] = Object.keys(rest);
  if (unknown !== undefined) throw invalidValue("The option `console`", given, "true, false or { port }");
  if (!Number.isInteger(port) || (port as number) < 0 || (port as number) > 65_535) {
    throw invalidValue("The option `console.port`", port, "a whole number from 0 (any free port) to 65535");
  }
  return port as number;
}

function checkOneOf<T extends string>(name: string, given: unknown, allowed: readonly T[], fallback: T): T {
  if (given === undefined) return fallback;
  const found = allowed.find((each) => each === given);
  if (found === undefined)
    throw invalidValue(`The option \`${name}\``, given, allowed.map((each) => `"${each}"`).join(" or "));
  return found;
}

function checkCount(name: string, given: unknown, max: number, code: HoldfastErrorCode = "INVALID_OPTION"): number {
  if (Number.isInteger(given) && (given as number) >= 1 && (given as number) <= max) return given as number;
  throw invalidValue(
    name.includes(" ") ? name : `The option \`${name}\``,
    given,
    `a whole number from 1 to ${max}`,
    code,
  );
}

export function checkStrings(
  subject: string,
  given: unknown,
  code: HoldfastErrorCode,
): Readonly<Record<string, string>> {
  if (!isPlainObject(given)) throw invalidValue(subject, given, "an object with strings as values", code);
  for (const [name, value] of Object.entries(given)) {
    if (typeof value === "string") continue;
    const isExact = ["number", "bigint", "boolean"].includes(typeof value) && !mayBeRounded(value);
    const example = isExact ? `, such as "${value}"` : "";
    throw invalidValue(`${subject}, for ${name},`, value, `a string${example}`, code);
  }
  return given as Record<string, string>;
}

export function invalidValue(
  subject: string,
  value: unknown,
  allowed: string,
  code: HoldfastErrorCode = "INVALID_OPTION",
): HoldfastError {
  return new HoldfastError(code, `${subject} is ${formatValue(value)}, but must be ${allowed}.`);
}

/**
 * Validates and returns the options of a method call. Throws a `HoldfastError` if any option is not
 * in `names`.
 */
export function checkOptionNames<T extends object>(given: T, ...names: readonly (keyof T & string)[]): T {
  const allowed = `{ ${names.join(", ")} }`;
  const isKnown = isPlainObject(given) && Object.keys(given).every((name) => names.some((known) => known === name));
  if (!isKnown) throw invalidValue("`options`", given, allowed, "INVALID_ARGUMENT");
  return given;
}

export function isPlainObject(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}
