// Finds the cluster that a compose file describes.
import { posix } from "node:path";
import { MAX_LOCAL_BROKERS } from "../../cluster/local-cluster-options.js";
import type { Listener } from "../../embedded/switching/kafka-config.js";
import { ExitCode, Failure } from "../../runtime/failure.js";
import { brokersAmong, type KafkaService, withConfig } from "./brokers.js";
import type { Variables } from "./interpolation.js";
import { type Project, readProject } from "./project.js";
import { redpandaOptions } from "./redpanda-service.js";
import { type Service, servicesOf } from "./services.js";
import { readSetup, Setup } from "./setup.js";

const REGISTRY_IMAGE = /schema-registry(:|@|$)/;
const CONFIG_FILE = /\.(properties|conf|config|ya?ml|sh|jar)$/;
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
  /** The brokers' services. */
  readonly names: readonly string[];
  readonly registry:
    | { readonly name: string; readonly port: number | undefined; readonly variables: Service["environment"] }
    | undefined;
  readonly properties: Readonly<Record<string, string>>;
  readonly setup: Setup;
  /** What does not carry over, for the user. */
  readonly notes: readonly string[];
}

/** Reads the cluster of `--compose`. Throws a usage `Failure` that names the file. */
export function readComposeCluster(path: string, environment: Variables, isSecure: boolean): ComposeCluster {
  const label = `--compose ${path}`;
  try {
    return { label, ...clusterOf(readProject(path, environment), isSecure) };
  } catch (error) {
    throw error instanceof Failure ? new Failure(`${label}: ${error.message}`, error.advice, ExitCode.usage) : error;
  }
}

function clusterOf(project: Project, isSecure: boolean): Omit<ComposeCluster, "label"> {
  const services = servicesOf(project).map(withConfig);
  const brokers = brokersAmong(services);
  if (brokers.length === 0 || brokers.length > MAX_LOCAL_BROKERS) {
    throw new Failure(
      `The file has ${brokers.length} brokers, but must have 1 to ${MAX_LOCAL_BROKERS}.`,
      "A broker has an image of Kafka or KAFKA_ADVERTISED_LISTENERS. COMPOSE_PROFILES selects profiles.",
    );
  }
  const notes: string[] = [];
  const ports = brokers.flatMap((broker) => clientPort(broker, isSecure, notes) ?? []);
  const registry = services.find(({ image }) => REGISTRY_IMAGE.test(image)) ?? brokers.find((each) => each.isRedpanda);
  const others = project.names.filter((name) => ![...brokers, registry].some((each) => each?.name === name));
  if (others.length > 0) notes.push(`Not started: ${others.join(", ")}.`);
  const setup = new Setup(brokers.length);
  notes.push(
    ...brokers.flatMap(describeIgnored),
    ...services.flatMap((each) => readSetup(each, brokers.includes(each), () => setup)),
  );
  return {
    brokerIds: distinct("id", brokers.map(idOf)),
    advertisedHost: brokers[0].config.listeners().some(({ host }) => host === "127.0.0.1") ? undefined : "localhost",
    brokerPorts: ports.length === brokers.length ? distinct("port", ports) : null,
    names: brokers.map(({ name }) => name),
    registry: registry && { name: registry.name, port: registryPort(registry), variables: registry.environment },
    properties: sharedProperties(brokers, notes),
    setup,
    notes,
  };
}

/** Returns sentences about a broker's settings and mounted files that have no effect. */
function describeIgnored({ name, config, dropped, files }: KafkaService): string[] {
  const used = [...files.used].map((path) => posix.basename(path));
  const unread = files.mounts
    .map(({ target }) => target)
    .filter((path) => CONFIG_FILE.test(path) && !used.includes(posix.basename(path)));
  const lists = {
    "these settings have no effect": [...config.ignored(), ...dropped],
    "these files are not read": unread,
  };
  return Object.entries(lists).flatMap(([text, list]) =>
    list.length === 0 ? [] : `${name}: ${text}: ${list.join(", ")}.`,
  );
}

function idOf(broker: KafkaService, index: number): number {
  const first = broker.isRedpanda ? 0 : broker.config.get("zookeeper.connect") ? FIRST_GENERATED_ID : 1;
  return broker.config.id() ?? first + index;
}

/** Returns the port that clients on the host use, or null if it is not fixed. */
function clientPort({ name, config, ports: all }: KafkaService, isSecure: boolean, notes: string[]): number | null {
  const ports = all.filter(({ published }) => published > 0);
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
  const listeners =
    service.environment.SCHEMA_REGISTRY_LISTENERS ?? redpandaOptions(service)["schema-registry-addr"]?.join();
  const own = (listeners?.match(/(?<=:)\d+/g) ?? [8081]).map(Number);
  return service.ports.find(({ published, target }) => published > 0 && own.includes(target))?.published;
}

function sharedProperties(brokers: readonly KafkaService[], notes: string[]): Record<string, string> {
  const all = brokers.map(({ config }) => config.properties());
  const names = [...new Set(all.flatMap(Object.keys))];
  const differing = names.filter((name) => all.some((each) => each[name] !== all[0][name]));
  if (differing.length > 0)
    notes.push(`All brokers get the configs of ${brokers[0].name}, although they differ in ${differing.join(", ")}.`);
  return all[0];
}

function distinct(what: string, values: number[]): number[] {
  const repeated = values.find((value, index) => values.indexOf(value) < index);
  if (repeated === undefined) return values;
  throw new Failure(`Two brokers have the ${what} ${repeated}.`, "Use a file that describes one cluster.");
}
