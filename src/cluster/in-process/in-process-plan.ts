import { Failure } from "../../runtime/failure.ts";
import { type ExistingCluster, openPersistentDirectory, release, saveClusterState } from "../data-directory.ts";
import { newUuid } from "../engines/meta-properties.ts";
import type { BrokerPlan, ClusterPlan } from "../plan.ts";
import {
  type ClusterPorts,
  choosePorts,
  findTakenOnSecondHost,
  ipv6Loopback,
  portsForBrokers,
  releasePorts,
  requirePorts,
} from "../port-plan.ts";
import { type ReplacedBroker, withReplacedBrokers } from "../replacement.ts";
import { newSecurity, openSecurity, requireAuthorizedBrokers, wasSecured } from "../security/cluster-security.ts";
import { inheritsSecurity } from "../security/copied-security.ts";
import { type ClusterSnapshot, MEMORY_DIRECTORY } from "../snapshots/cluster-snapshot.ts";

export interface InProcessOptions {
  /**
   * Number of brokers. If null, the number comes from the data directory or the snapshot, and is
   * three for a new cluster.
   */
  readonly brokers: number | null;
  /** Ids of the brokers of a new cluster in memory. By default, they count from 1. */
  readonly brokerIds?: readonly number[] | undefined;
  readonly advertisedHost?: ClusterPlan["advertisedHost"];
  /** The listeners and own configs of the brokers that this cluster replaces. */
  readonly replaced?: readonly ReplacedBroker[] | undefined;
  /** Data directory; null to keep all data in memory. */
  readonly dataDir: string | null;
  /** Client ports, one per broker; null for any free ports. */
  readonly ports: readonly number[] | null;
  /** Ports from `choosePorts`, which replace `ports`. The cluster releases them. */
  readonly reservedPorts?: ClusterPorts;
  readonly properties: Readonly<Record<string, string>>;
  readonly readyTimeoutMs: number;
  /** Whether clients must use TLS and log in. With "oauth", the cluster has a token issuer too. */
  readonly secure?: boolean | "oauth";
  /** Initial data; null for an empty cluster. Supported only if all data is kept in memory. */
  readonly from: ClusterSnapshot | null;
}

const HOST = "127.0.0.1";
/** Host names of this machine, for the certificates of a secured cluster. */
const HOSTS = ["localhost", HOST, "::1"];
const DEFAULT_BROKERS = 3;

/**
 * Opens the data directory, chooses the ports, and passes the resulting plan to `create`. Releases the directory and the
 * ports if anything fails.
 */
export async function withPlan<T>(
  options: InProcessOptions,
  ignoresSavedPorts: boolean,
  create: (plan: ClusterPlan) => T,
): Promise<T> {
  const opened = options.dataDir === null ? null : await openPersistentDirectory(options.dataDir);
  let ports: ClusterPorts | null = null;
  try {
    const saved = opened?.saved ?? null;
    if (opened !== null && saved !== null) checkSavedState(opened.directory, saved, options);
    else if (!options.secure && !options.from) requireAuthorizedBrokers(options.properties);
    ports =
      (ignoresSavedPorts ? null : saved?.ports) ??
      (await chooseClusterPorts({ ...options, brokers: saved?.brokerCount ?? options.brokers }));
    if (ports === saved?.ports) await requirePorts(HOST, { ...ports, console: null });
    const clusterId = saved?.clusterId ?? options.from?.clusterId ?? newUuid();
    if (opened !== null) await saveClusterState(opened.directory, { format: 1, engine: "holdfast", clusterId, ports });
    const directory = opened?.directory ?? MEMORY_DIRECTORY;
    let created: ClusterPlan["security"] = null;
    const isSecure = options.secure || (!options.from?.security && inheritsSecurity(options));
    if (opened === null) created = isSecure ? newSecurity(HOSTS) : null;
    else if (isSecure || wasSecured(directory)) created = await openSecurity(directory, HOSTS, { isDurable: true });
    const security = options.from?.security ?? created;
    const { advertisedHost } = options;
    const ids = (options.from ?? options).brokerIds ?? [];
    const { controllers } = ports;
    const brokers: BrokerPlan[] = ports.brokers.map((port, index) => ({
      id: ids[index] ?? index + 1,
      port,
      controllerPort: controllers[index],
      httpPort: null,
      advertisedPorts: [],
      dataDir: `${directory.replaceAll("\\", "/")}/broker-${index + 1}`,
      configFile: "",
      logFile: "",
    }));
    // Brokers that call themselves `localhost` also listen on its second address, if their ports are free there.
    const secondHost = advertisedHost === undefined ? null : ipv6Loopback();
    const isFree = (await findTakenOnSecondHost({ secondHost }, ports.brokers)) === null;
    const hosts = { host: HOST, advertisedHost, secondHost: isFree ? secondHost : null, advertise: [] };
    const properties = { ...options.from?.properties, ...options.properties };
    const consolePort = options.reservedPorts?.console ?? null;
    const ephemeral = opened === null;
    const own = { clusterId, directory, ephemeral, ...hosts, brokers, consolePort, ports, properties, security };
    const layout = options.replaced ? await withReplacedBrokers(own, options.replaced) : own;
    ports = layout.ports;
    if (options.secure !== "oauth" && security?.oauth === undefined) return create(layout);
    const { withIssuer } = await import("../security/open-issuer.ts");
    return create(await withIssuer(layout, { isDurable: true }));
  } catch (error) {
    if (ports !== null) releasePorts(ports);
    if (opened !== null) await release(opened.directory);
    throw error;
  }
}

async function chooseClusterPorts(options: InProcessOptions): Promise<ClusterPorts> {
  if (options.reservedPorts !== undefined) return options.reservedPorts;
  if (options.ports !== null) return portsForBrokers(options.ports, HOST);
  const brokers = options.brokers ?? options.from?.disks.length ?? DEFAULT_BROKERS;
  const preferences = { brokers, host: HOST, port: 0, consolePort: null, advertised: 0, any: true, strict: true };
  return (await choosePorts(preferences)).ports;
}

/** Throws a `Failure` if the cluster in the directory differs from the requested one. */
function checkSavedState(directory: string, saved: ExistingCluster, options: InProcessOptions): void {
  const count = saved.brokerCount;
  if (saved.engine !== "holdfast") {
    throw new Failure(
      `The data directory ${directory} belongs to an Apache Kafka cluster.`,
      'Use `engine: "kafka"`, or choose another directory.',
    );
  }
  if (options.brokers !== null && options.brokers !== count) {
    throw new Failure(
      `The number of brokers in the data directory ${directory} is ${count}, not ${options.brokers}.`,
      "Omit `brokers`, or choose another directory.",
    );
  }
  if (options.ports !== null && saved.ports !== null && options.ports.join() !== saved.ports.brokers.join()) {
    throw new Failure(
      `The data directory ${directory} belongs to a cluster on ports ${saved.ports.brokers.join(", ")}.`,
      "Omit `ports`, or choose another directory.",
    );
  }
}
