// Finds the cluster that a compose file describes.
import { MAX_LOCAL_BROKERS } from "../../cluster/local-cluster-options.js";
import type { SeedTopic } from "../../embedded/seed/seed-file.js";
import { KafkaConfig, type Listener } from "../../embedded/switching/kafka-config.js";
import { ExitCode, Failure } from "../../runtime/failure.js";
import { listedTopics } from "../container/container-seed.js";
import type { Variables } from "./interpolation.js";
import { scriptTopics } from "./script-topics.js";
import { readServices, type Service } from "./services.js";

const KAFKA_IMAGE =
  /(^|\/)(kafka|kafka-native|cp-kafka|cp-enterprise-kafka|cp-server|confluent-local|holdfast|redpanda)(:|@|$)/;
const REGISTRY_IMAGE = /schema-registry(:|@|$)/;
const BROKER_CONFIGS = ["advertised.listeners", "listeners", "advertised.host.name", "process.roles"];
const LOCAL_HOST = /^(localhost|127\..*|0\.0\.0\.0|)$/;
/** The first id that ZooKeeper mode gives to a broker without one. */
const FIRST_GENERATED_ID = 1001;

export interface ComposeCluster {
  /** The option and its path, for messages. */
  readonly label: string;
  readonly brokerIds: readonly number[];
  readonly advertisedHost: "localhost" | undefined;
  /** Null if a broker has no fixed port. */
  readonly brokerPorts: readonly number[] | null;
  readonly registryPort: number | undefined;
  readonly properties: Readonly<Record<string, string>>;
  readonly topics: readonly SeedTopic[];
  /** What does not carry over, for the user. */
  readonly notes: readonly string[];
}

interface KafkaService extends Service {
  readonly config: KafkaConfig;
}

/** Reads the cluster of `--compose`. Throws a usage `Failure` that names the file. */
export function readComposeCluster(path: string, environment: Variables, isSecure: boolean): ComposeCluster {
  const label = `--compose ${path}`;
  try {
    return { label, ...clusterOf(readServices(path, environment), isSecure) };
  } catch (error) {
    throw error instanceof Failure ? new Failure(`${label}: ${error.message}`, error.advice, ExitCode.usage) : error;
  }
}

function clusterOf(all: readonly Service[], isSecure: boolean): Omit<ComposeCluster, "label"> {
  const services = all.filter(({ isActive }) => isActive).map(withConfig);
  const brokers = services.filter(isBroker);
  if (brokers.length === 0 || brokers.length > MAX_LOCAL_BROKERS) {
    throw new Failure(
      `The file has ${brokers.length} brokers, but must have 1 to ${MAX_LOCAL_BROKERS}.`,
      "A broker has an image of Kafka or KAFKA_ADVERTISED_LISTENERS. COMPOSE_PROFILES selects profiles.",
    );
  }
  const notes: string[] = [];
  const ports = brokers.flatMap((broker) => clientPort(broker, isSecure, notes) ?? []);
  const registry = services.find(({ image }) => REGISTRY_IMAGE.test(image)) ?? brokers.find(isRedpanda);
  const others = all.filter(({ name }) => ![...brokers, registry].some((each) => each?.name === name));
  if (others.length > 0) notes.push(`Not started: ${others.map(({ name }) => name).join(", ")}.`);
  return {
    brokerIds: distinct("id", brokers.map(idOf)),
    advertisedHost: brokers[0].config.listeners().some(({ host }) => host === "127.0.0.1") ? undefined : "localhost",
    brokerPorts: ports.length === brokers.length ? distinct("port", ports) : null,
    registryPort: registry && registryPort(registry),
    properties: sharedProperties(brokers, notes),
    topics: topicsOf(services, notes),
    notes,
  };
}

/** Adds the configs of the variables, of `--override`, and of Redpanda's options. */
function withConfig(service: Service): KafkaService {
  const given = { ...service.environment };
  for (const [, name, value] of service.script.matchAll(/--override\s+([\w.]+)=([^\s"'$]+)/g)) given[name] = value;
  if (isRedpanda(service)) {
    given["node.id"] = optionOf(service, "node-id") ?? "";
    given["advertised.listeners"] =
      optionOf(service, "advertise-kafka-addr")?.replace(/^(?!.*\/\/)/, "PLAINTEXT://") ?? "";
  }
  return { ...service, config: new KafkaConfig(given) };
}

function isBroker({ image, script, config }: KafkaService): boolean {
  if (config.get("process.roles") === "controller") return false;
  // Services that only run Kafka's tools have its image too.
  const runsServer = script.trim() === "" || /server-start|redpanda\s+start|\/run\b/.test(script);
  return (
    BROKER_CONFIGS.some((name) => config.get(name) !== undefined) ||
    (KAFKA_IMAGE.test(image) && runsServer && !script.includes("zookeeper-server"))
  );
}

function isRedpanda({ image }: Service): boolean {
  return /\/redpanda(:|@|$)/.test(image);
}

function optionOf({ script }: Service, name: string): string | undefined {
  return new RegExp(`--${name}[=\\s]+["']?([^\\s"']+)`).exec(script)?.[1];
}

function idOf(broker: KafkaService, index: number): number {
  const first = isRedpanda(broker) ? 0 : broker.config.get("zookeeper.connect") ? FIRST_GENERATED_ID : 1;
  return broker.config.id() ?? first + index;
}

/** Returns the port that clients on the host use, or null if it is not fixed. */
function clientPort({ name, config, ports }: KafkaService, isSecure: boolean, notes: string[]): number | null {
  const isLocal = ({ host }: Listener): boolean => LOCAL_HOST.test(host);
  const published = config.listeners().flatMap((listener) => {
    const found =
      ports.find((each) => each.published === listener.port) ?? ports.find((each) => each.target === listener.port);
    return found === undefined ? [] : [{ ...listener, port: found.published }];
  });
  // A service on the host's network publishes nothing.
  const reachable = published.length > 0 ? published : config.listeners().filter(isLocal);
  const usable = reachable.filter(({ protocol }) => isSecure || protocol === "PLAINTEXT");
  if (usable.length === 0 && reachable.length > 0) {
    throw new Failure(
      `${name} accepts clients with ${reachable[0].protocol}, but its certificates and logins do not carry over.`,
      "Add --secure for generated ones, or use Holdfast's image in this file.",
    );
  }
  const port = (usable.find(isLocal) ?? usable.at(0))?.port ?? ports.at(0)?.published ?? null;
  const closed = reachable.map((each) => each.port).filter((each) => each !== port);
  if (port === null)
    notes.push(`${name} has no fixed port, so the brokers use free ports, which are in KAFKA_BROKERS.`);
  else if (closed.length > 0) notes.push(`${name} listens on port ${port}, but not on ${closed.join(", ")}.`);
  return port;
}

function registryPort(service: Service): number | undefined {
  const listeners = service.environment.SCHEMA_REGISTRY_LISTENERS ?? optionOf(service, "schema-registry-addr");
  const own = (listeners?.match(/(?<=:)\d+/g) ?? [8081]).map(Number);
  return service.ports.find(({ target }) => own.includes(target))?.published;
}

function sharedProperties(brokers: readonly KafkaService[], notes: string[]): Record<string, string> {
  const all = brokers.map(({ config }) => config.properties());
  const names = [...new Set(all.flatMap(Object.keys))];
  const differing = names.filter((name) => all.some((each) => each[name] !== all[0][name]));
  if (differing.length > 0)
    notes.push(`All brokers get the configs of ${brokers[0].name}, although they differ in ${differing.join(", ")}.`);
  return all[0];
}

function topicsOf(services: readonly Service[], notes: string[]): SeedTopic[] {
  const all = services.flatMap(({ name, script, environment }) => {
    const { topics, unread } = scriptTopics(script, environment);
    for (const command of unread) notes.push(`${name}: cannot tell what \`${command}\` creates. Add it with --topic.`);
    return [...listedTopics(environment), ...topics];
  });
  return all.filter((topic) => all.find(({ name }) => name === topic.name) === topic);
}

function distinct(what: string, values: number[]): number[] {
  const repeated = values.find((value, index) => values.indexOf(value) < index);
  if (repeated === undefined) return values;
  throw new Failure(`Two brokers have the ${what} ${repeated}.`, "Use a file that describes one cluster.");
}
