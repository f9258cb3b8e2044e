import type { Admin } from "../admin/admin.ts";
import { parseBootstrapServers } from "../admin/client/addresses.ts";
import type { Address } from "../admin/client/broker-link.ts";
import type { ClientRuntime } from "../admin/client/client-runtime.ts";
import { type ClusterRecord, runningClusters } from "../cluster/runtime-directory.ts";
import { isLoopback } from "../core/base/network-address.ts";
import { ExitCode, Failure } from "../runtime/failure.ts";
import type { ClusterChoice } from "./options.ts";
import { note } from "./output/output.ts";
import { throttleReporter } from "./output/throttle-notes.ts";

/**
 * Returns the bootstrap servers from --bootstrap-server, --cluster or KAFKA_BROKERS. If none is set
 * and only one cluster is running on this machine, returns its servers.
 */
export async function chosenBootstrapServers(choice: ClusterChoice): Promise<string> {
  if (choice.bootstrapServer !== undefined) return choice.bootstrapServer;
  if (choice.cluster !== undefined) return (await chosenCluster(choice)).bootstrapServers;
  const fromEnvironment = process.env.KAFKA_BROKERS;
  if (fromEnvironment) {
    parseBootstrapServers(fromEnvironment, "KAFKA_BROKERS");
    return fromEnvironment;
  }
  return (await chosenCluster(choice)).bootstrapServers;
}

/**
 * The selected cluster's bootstrap servers, and a client runtime with credentials if its brokers
 * require authentication.
 */
export interface ClusterAccess {
  readonly bootstrapServers: string;
  readonly runtime: ClientRuntime | undefined;
  /** The cluster's record; undefined unless this user runs it on this machine. */
  readonly known: ClusterRecord | undefined;
}

/** The settings in each command's --command-config, which may be a pipe that can be read only once. */
const runtimes = new WeakMap<ClusterChoice, ClientRuntime>();

/**
 * Like `chosenBootstrapServers`, but adds the credentials and TLS settings from --command-config.
 * For a secured cluster started by `up` on this machine, these settings are found automatically.
 */
export async function chosenAccess(choice: ClusterChoice): Promise<ClusterAccess> {
  const chosen = await chosenBootstrapServers(choice);
  const known = (await runningClusters()).find((each) => ownsAddresses(each, chosen));
  // The cluster's own login works only on its own ports, which stand in for a compose file's listener with a login.
  const isClientPort = known !== undefined && !ownsAddresses({ brokers: known.brokers }, chosen);
  const isPlain = known?.clientListeners?.some(
    ({ port, protocol }) => protocol === "PLAINTEXT" && chosen.endsWith(`:${port}`),
  );
  const staysClient = isClientPort && (isPlain || (choice.commandConfig ?? choice.bootstrapServer) !== undefined);
  const bootstrapServers = isClientPort && !staysClient ? known.bootstrapServers : chosen;
  const file = choice.commandConfig ?? (staysClient ? undefined : known?.clientProperties);
  if (file === undefined) return { bootstrapServers, runtime: undefined, known };
  const { runtimeFromFile } = await import("../admin/client/client-security.ts");
  const runtime = runtimes.get(choice) ?? runtimeFromFile(file);
  if (choice.commandConfig !== undefined) runtimes.set(choice, runtime);
  return { bootstrapServers, runtime, known };
}

type Brokers = Pick<ClusterRecord, "brokers" | "clientListeners">;

/** Returns whether every address belongs to one of the cluster's brokers. */
export function ownsAddresses(cluster: Brokers, bootstrapServers: string): boolean {
  return parseBootstrapServers(bootstrapServers).every((address) => ownsAddress(cluster, address));
}

/** Returns whether at least one address belongs to one of the cluster's brokers. */
export function sharesBroker(cluster: Brokers, bootstrapServers: string): boolean {
  return parseBootstrapServers(bootstrapServers).some((address) => ownsAddress(cluster, address));
}

/**
 * The port alone does not identify a broker, because clusters on other machines may use the same
 * port.
 */
function ownsAddress({ brokers, clientListeners = [] }: Brokers, { host, port }: Address): boolean {
  return isLoopback(host) && [...brokers, ...clientListeners].some((each) => each.port === port);
}

/** Connects to the chosen cluster. */
export async function connectToChosen(choice: ClusterChoice): Promise<Admin> {
  const [{ bootstrapServers, runtime }, { Admin }, { THIS_PROCESS }] = await Promise.all([
    chosenAccess(choice),
    import("../admin/admin.ts"),
    import("../admin/client/this-process.ts"),
  ]);
  return Admin.connect(bootstrapServers, undefined, undefined, {
    ...(runtime ?? THIS_PROCESS),
    onThrottle: throttleReporter(note),
  });
}

/**
 * Returns the cluster that the options select from among this user's running clusters on this
 * machine.
 */
export async function chosenCluster(choice: ClusterChoice): Promise<ClusterRecord> {
  const running = await runningClusters();
  const matching = running.filter((record) => {
    if (choice.cluster !== undefined) return record.clusterId.startsWith(choice.cluster);
    const wanted = choice.bootstrapServer ?? process.env.KAFKA_BROKERS;
    return wanted ? sharesBroker(record, wanted) : record.isForCommand !== true;
  });
  if (matching.length === 1) return matching[0];
  const list = running.map((record) => `  ${record.clusterId}  ${record.bootstrapServers}`).join("\n");
  if (running.length === 0) {
    throw new Failure(
      "You have no running cluster on this machine.",
      (choice.bootstrapServer ?? process.env.KAFKA_BROKERS)
        ? "This command needs a cluster from `holdfast up` or `holdfast exec`. If a test started the cluster, call its methods instead."
        : "Start one with `holdfast up`, or choose one with --bootstrap-server or KAFKA_BROKERS.",
      ExitCode.usage,
    ).withCode("NO_CLUSTER");
  }
  const problem = matching.length === 0 ? "No running cluster matches" : "Several clusters are running";
  throw new Failure(`${problem}:\n${list}`, "Choose one with --cluster ID or --bootstrap-server.", ExitCode.usage);
}
