// Finds the clusters that compose files describe.

import { posix } from "node:path";
import { MAX_LOCAL_BROKERS } from "../../cluster/local-cluster-options.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import { LISTENER_CONFIG } from "../switching/kafka-config.ts";
import { type OriginalBroker, type Replacement, replaceBrokers } from "../switching/replaced-brokers.ts";
import {
  brokersAmong,
  hasBrokerConfigs,
  hasKafkaImage,
  isController,
  type KafkaService,
  withConfig,
} from "./brokers.ts";
import type { Variables } from "./interpolation.ts";
import { clusterAt, clustersOf, LOCAL_HOST, type Members } from "./membership.ts";
import { type Project, readProject } from "./project.ts";
import { redpandaOptions } from "./redpanda-service.ts";
import { type Service, servicesOf } from "./services.ts";
import { readSetup, Setup } from "./setup.ts";
import { effectOf, splitAddresses } from "./step-effects.ts";

const REGISTRY_IMAGE = /schema-registry(:|@|$)/;
const CONFIG_FILE = /\.(properties|conf|config|ya?ml|sh|jar)$/;
/** The first id that ZooKeeper mode gives to a broker without one. */
const FIRST_GENERATED_ID = 1001;

export interface ComposeCluster extends Pick<Replacement, "properties" | "brokers"> {
  /** The option and its paths, for messages. */
  readonly label: string;
  /** The brokers' services. */
  readonly names: readonly string[];
  readonly brokerIds: readonly number[];
  readonly advertisedHost: "localhost" | undefined;
  /** The ports of the first listeners; null if a broker has no fixed port. */
  readonly brokerPorts: readonly number[] | null;
  /** For each broker, the ports in its container by the names of its listeners. */
  readonly containerPorts: readonly ReadonlyMap<string, number>[];
  readonly registry:
    | {
        readonly name: string;
        readonly port: number | undefined;
        readonly containerPorts: readonly number[];
        readonly variables: Service["environment"];
      }
    | undefined;
  readonly setup: Setup;
}

export interface ComposeClusters {
  readonly clusters: readonly ComposeCluster[];
  /** What does not carry over, for the user. */
  readonly notes: readonly string[];
}

/** Reads the clusters of the option `source`. Throws a usage `Failure` that names the files. */
export function readComposeClusters(
  paths: readonly string[],
  environment: Variables,
  isSecure: boolean,
  overrides: Readonly<Record<string, string>> = {},
  source = "--compose",
): ComposeClusters {
  const label = `${source} ${paths.join(", ")}`;
  const notes: string[] = [];
  try {
    const project = readProject(paths, environment, notes);
    const clusters = clustersIn(project, configuredServices(project, overrides), isSecure, notes);
    return { clusters: clusters.map((each) => ({ label, ...each })), notes: withoutRepeats(notes) };
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    throw new Failure(`${label}: ${error.message}`, [error.advice, ...notes].join("\n").trim(), ExitCode.usage);
  }
}

/** Returns the brokers of a cluster with free ports in place of the file's. */
export function onFreePorts({ brokers }: ComposeCluster): ComposeCluster["brokers"] {
  return brokers.map((broker) => ({ ...broker, listeners: broker.listeners.map((each) => ({ ...each, port: null })) }));
}

/** Joins the notes that differ only in their service. */
function withoutRepeats(notes: readonly string[]): string[] {
  const services = new Map<string, string[]>();
  for (const note of notes) {
    const [, name = "", text = note] = /^([\w.-]+)(: .*)$/s.exec(note) ?? [];
    services.set(text, [...(services.get(text) ?? []), name]);
  }
  return [...services].map(([text, names]) => names.join(", ") + text);
}

/** Adds the settings that decide whether a listener carries over: those of --set, and of `rpk cluster config set`. */
function configuredServices(project: Project, overrides: Readonly<Record<string, string>>): KafkaService[] {
  const forListeners = Object.fromEntries(Object.entries(overrides).filter(([name]) => LISTENER_CONFIG.test(name)));
  const services = servicesOf(project).map((each) => withConfig(each, each.isRedpanda ? {} : forListeners));
  const groups = clustersOf(brokersAmong(services), services);
  const settings = services.flatMap((from) =>
    [...from.before, from, ...from.after]
      .flatMap(({ steps }) => steps)
      .flatMap((step) => {
        const effect = effectOf(step);
        if (typeof effect === "string" || effect.setting === undefined) return [];
        return {
          setting: effect.setting,
          members: groups[clusterAt(splitAddresses(step).addresses, from, groups, services)] ?? [],
        };
      }),
  );
  return services.map((service) => {
    const own = settings.filter(({ members }) => members.includes(service)).map(({ setting }) => setting);
    return own.length === 0 ? service : withConfig(service, Object.fromEntries(own));
  });
}

function clustersIn(
  project: Project,
  services: Members,
  isSecure: boolean,
  notes: string[],
): Omit<ComposeCluster, "label">[] {
  const brokers = brokersAmong(services);
  if (brokers.length === 0 || brokers.length > MAX_LOCAL_BROKERS) {
    throw new Failure(
      `The file has ${brokers.length} brokers, but must have 1 to ${MAX_LOCAL_BROKERS}.`,
      "A broker has an image of Kafka or KAFKA_ADVERTISED_LISTENERS. COMPOSE_PROFILES selects profiles.",
    );
  }
  const groups = clustersOf(brokers, services);
  const indexAt = (addresses: string, from: Service): number => clusterAt(addresses, from, groups, services);
  const failures: Failure[] = [];
  const attempts = groups.map((members, index) => {
    const registry =
      services.find((each) => REGISTRY_IMAGE.test(each.image) && indexAt(storeOf(each), each) === index) ??
      members.find(({ isRedpanda }) => isRedpanda);
    try {
      return {
        ...clusterOf(members, isSecure, notes),
        registry: registry && {
          name: registry.name,
          port: registryPort(registry),
          containerPorts: registryListeners(registry),
          variables: registry.environment,
        },
      };
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      failures.push(error);
      return undefined;
    }
  });
  const clusters = attempts.filter((each) => each !== undefined);
  if (clusters.length === 0) throw failures[0];
  notes.push(...failures.map(({ message }) => `${message} Its cluster is not started.`));
  distinct(
    "port",
    clusters.flatMap((each) => each.brokers).flatMap(({ listeners }) => listeners.flatMap(({ port }) => port ?? [])),
  );
  const started = clusters.flatMap(({ names, registry }) => [...names, registry?.name]);
  const others = project.names.filter((name) => !started.includes(name));
  if (others.length > 0) notes.push(`Not started: ${others.join(", ")}.`);
  for (const service of services) {
    const isBroker = brokers.includes(service);
    if (isBroker) notes.push(...describeIgnored(service));
    else if (isController(service)) notes.push(...describeController(service, brokers));
    else if (hasBrokerConfigs(service) && !hasKafkaImage(service))
      notes.push(
        `${service.name}: has a broker's variables, but neither its image nor its port, so it is not a broker.`,
      );
    notes.push(...readSetup(service, isBroker, (addresses) => attempts[indexAt(addresses, service)]?.setup));
  }
  return clusters;
}

function clusterOf(members: Members, isSecure: boolean, notes: string[]): Omit<ComposeCluster, "label" | "registry"> {
  const originals = members.map((each) => ({ ...each, listeners: reachableListeners(each) }));
  const { properties, brokers, users, notes: closed } = replaceBrokers(originals, isSecure);
  const main = originals.map(({ listeners }) => listeners[0]);
  const ports = main.flatMap(({ hostPort }) => hostPort ?? []);
  const unfixed = members.find((_, at) => main[at].hostPort === null);
  notes.push(...closed);
  for (const original of originals) {
    const served = [
      0,
      ...original.listeners.map(({ hostPort }) => hostPort),
      original.isRedpanda && registryPort(original),
    ];
    const others = original.ports.map(({ published }) => published).filter((port) => !served.includes(port));
    if (others.length > 0) notes.push(`${original.name}: these ports stay closed: ${others.join(", ")}.`);
  }
  if (unfixed && ports.length > 0)
    notes.push(`${unfixed.name} has no fixed port, so the brokers of its cluster use free ports.`);
  const setup = new Setup(members.length);
  setup.add(members[0].name, { users: [...users] });
  return {
    names: members.map(({ name }) => name),
    brokerIds: distinct("id", members.map(idOf)),
    advertisedHost: main[0].host === "127.0.0.1" ? undefined : "localhost",
    containerPorts: originals.map(
      ({ listeners }) => new Map(listeners.map(({ name, boundPort }) => [name, boundPort])),
    ),
    brokerPorts: unfixed ? null : ports,
    properties,
    brokers,
    setup,
  };
}

/** Every broker is a controller here, so the settings that only a separate controller has are lost. */
function describeController({ name, config }: KafkaService, brokers: Members): string[] {
  const lost = Object.entries(config.properties())
    .filter(
      ([key, value]) =>
        config.get(key) !== undefined && !brokers.some((each) => each.config.properties()[key] === value),
    )
    .map(([key]) => key);
  return lost.length === 0 ? [] : [`${name}: these settings have no effect: ${lost.join(", ")}.`];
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

/** Returns the listeners that the host can reach: those for `localhost` first, and among them those without a login. */
function reachableListeners({ name, config, ports, isOnHostNetwork }: KafkaService): OriginalBroker["listeners"] {
  const rank = ({ host, protocol }: { host: string; protocol: string }): number =>
    2 * Number(!LOCAL_HOST.test(host)) + Number(protocol !== "PLAINTEXT");
  const all = config.listeners().sort((a, b) => rank(a) - rank(b));
  if (all.length === 0) throw new Failure(`${name} has no listener for clients.`);
  const published = all.flatMap((listener) => {
    const mapped = ports.filter(({ target }) => target === listener.boundPort);
    const isAdvertised = (each: (typeof ports)[number]): boolean => each.published === listener.port;
    const found = mapped.find(isAdvertised) ?? mapped.at(0) ?? ports.find(isAdvertised);
    return found === undefined ? [] : [{ ...listener, hostPort: found.published || null }];
  });
  // A service on the host's network publishes nothing.
  const local = all
    .filter(({ host }) => isOnHostNetwork || LOCAL_HOST.test(host))
    .map((each) => ({ ...each, hostPort: each.port }));
  const reachable = published.length > 0 ? published : local;
  if (reachable.length === 0) return [{ ...all[0], hostPort: ports.at(0)?.published || null }];
  return reachable.filter(
    (each, at) => each.hostPort === null || reachable.findIndex(({ hostPort }) => hostPort === each.hostPort) === at,
  );
}

/** Returns the addresses at which a registry keeps its schemas. */
function storeOf({ environment }: Service): string {
  return (
    environment.SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS ??
    environment.SCHEMA_REGISTRY_KAFKASTORE_CONNECTION_URL ??
    ""
  );
}

function registryListeners(service: Service): number[] {
  const listeners =
    service.environment.SCHEMA_REGISTRY_LISTENERS ?? redpandaOptions(service)["schema-registry-addr"]?.join();
  return (listeners?.match(/(?<=:)\d+/g) ?? [8081]).map(Number);
}

function registryPort(service: Service): number | undefined {
  const own = registryListeners(service);
  if (service.isOnHostNetwork) return own[0];
  return service.ports.find(({ published, target }) => published > 0 && own.includes(target))?.published;
}

function distinct(what: string, values: number[]): number[] {
  const repeated = values.find((value, index) => values.indexOf(value) < index);
  if (repeated === undefined) return values;
  throw new Failure(`Two brokers have the ${what} ${repeated}.`, `Give each its own ${what}.`);
}
