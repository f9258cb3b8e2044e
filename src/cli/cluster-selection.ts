// Decides which cluster the options and variables of a command select, and what belongs to that cluster.

import { existsSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import { parseBootstrapServers } from "../admin/client/addresses.ts";
import type { Address } from "../admin/client/broker-link.ts";
import { areAmong, NAME_VARIABLE, shareAddress } from "../admin/client/shell-cluster.ts";
import { type ClusterRecord, runningClusters } from "../cluster/runtime-directory.ts";
import { isLoopback } from "../core/base/network-address.ts";
import { ExitCode, Failure } from "../runtime/failure.ts";
import type { ClusterEntry } from "./clusters-file.ts";
import { type ClusterChoice, nonEmpty } from "./options.ts";

const FILE_VARIABLE = "HOLDFAST_CLUSTERS_FILE";

export interface Selection {
  readonly bootstrapServers: string;
  /** The option or variable that selects the cluster; "" for the only one that runs on this machine. */
  readonly source: "--bootstrap-server" | "--cluster" | typeof NAME_VARIABLE | "KAFKA_BROKERS" | "";
  /** Present if the cluster is selected by its name. */
  readonly named?: ClusterEntry | undefined;
  /** Present if the cluster is selected from among those that run on this machine. */
  readonly local?: ClusterRecord | undefined;
  /** Whether the login and the services in the environment belong to this cluster. */
  readonly ownsVariables: boolean;
}

/** Returns the cluster that an option or variable selects; undefined if none does. */
export async function givenSelection({ bootstrapServer, cluster }: ClusterChoice): Promise<Selection | undefined> {
  if (cluster !== undefined) {
    const found = await selectByName(cluster, "--cluster");
    if (bootstrapServer === undefined) return found;
    if (await belongTo(bootstrapServer, found.bootstrapServers)) return { ...found, bootstrapServers: bootstrapServer };
    throw new Failure(
      `--bootstrap-server ${bootstrapServer} is not an address of --cluster ${cluster} (${found.bootstrapServers}).`,
      "Leave out one of the two.",
      ExitCode.usage,
    );
  }
  const [name, brokers] = [process.env[NAME_VARIABLE], process.env.KAFKA_BROKERS];
  const ofShell = name === undefined ? undefined : await selectByName(nonEmpty("", NAME_VARIABLE)(name), NAME_VARIABLE);
  if (bootstrapServer !== undefined) {
    const given = { bootstrapServers: bootstrapServer, source: "--bootstrap-server" } as const;
    if (ofShell && (await belongTo(bootstrapServer, ofShell.bootstrapServers))) return { ...ofShell, ...given };
    return { ...given, ownsVariables: brokers ? await belongTo(bootstrapServer, brokers) : ofShell === undefined };
  }
  if (!brokers) return ofShell;
  parseBootstrapServers(brokers, "KAFKA_BROKERS");
  if (ofShell === undefined) return { bootstrapServers: brokers, source: "KAFKA_BROKERS", ownsVariables: true };
  if (shareAddress(brokers, ofShell.bootstrapServers)) return ofShell;
  throw new Failure(
    `${NAME_VARIABLE}=${name} (${ofShell.bootstrapServers}) and KAFKA_BROKERS=${brokers} select different clusters.`,
    "Unset one of them, or choose with --cluster or --bootstrap-server.",
    ExitCode.usage,
  );
}

/** Like `givenSelection`, but falls back on the only cluster of `up` on this machine. */
export async function select(choice: ClusterChoice): Promise<Selection> {
  const given = await givenSelection(choice);
  if (given !== undefined) return given;
  const advice =
    "Start one with `holdfast up`, or choose one with --cluster NAME, --bootstrap-server or KAFKA_BROKERS.";
  const local = onlyCluster(await runningClusters(), (each) => each.isForCommand !== true, advice);
  return { bootstrapServers: local.bootstrapServers, source: "", local, ownsVariables: true };
}

/** A name in the clusters file comes before the beginning of a running cluster's id. */
async function selectByName(name: string, source: "--cluster" | typeof NAME_VARIABLE): Promise<Selection> {
  const entries = await namedClusters();
  const named = entries.find((each) => each.name === name);
  if (named !== undefined) return { bootstrapServers: named.bootstrapServers, source, named, ownsVariables: false };
  const running = await runningClusters();
  const matches = (each: ClusterRecord): boolean => each.clusterId.startsWith(name);
  if (!running.some(matches)) {
    const list = (items: readonly string[]): string => items.join(", ") || "none";
    throw new Failure(
      `${source}${source === NAME_VARIABLE ? "=" : " "}${name}: unknown cluster.`,
      `Names in ${clustersPath()}: ${list(entries.map((each) => each.name))}.\nIds of the clusters that run on this machine: ${list(running.map((each) => each.clusterId))}.`,
      ExitCode.usage,
    ).withCode("NO_CLUSTER");
  }
  const local = onlyCluster(running, matches, "");
  const { bootstrapServers } = local;
  const brokers = process.env.KAFKA_BROKERS;
  return {
    bootstrapServers,
    source,
    local,
    ownsVariables: brokers ? await belongTo(brokers, bootstrapServers) : false,
  };
}

/** Returns the one cluster in `running` that matches. `advice` is for the error if no cluster is running. */
export function onlyCluster(
  running: readonly ClusterRecord[],
  matches: (record: ClusterRecord) => boolean,
  advice: string,
  { source, bootstrapServers }: Partial<Selection> = {},
): ClusterRecord {
  const matching = running.filter(matches);
  if (matching.length === 1) return matching[0];
  if (running.length === 0)
    throw new Failure("You have no running cluster on this machine.", advice, ExitCode.usage).withCode("NO_CLUSTER");
  const list = running.map((record) => `  ${record.clusterId}  ${record.bootstrapServers}`).join("\n");
  const problem = matching.length === 0 ? "No running cluster matches" : "Several clusters are running";
  const reason = source ? `${source} selects ${bootstrapServers}. ` : "";
  throw new Failure(
    `${problem}:\n${list}`,
    `${reason}Choose one with --cluster ID or --bootstrap-server.`,
    ExitCode.usage,
  );
}

/** Returns the clusters in this user's clusters file, which need not exist unless a variable names it. */
export async function namedClusters(): Promise<ClusterEntry[]> {
  const path = clustersPath();
  if (process.env[FILE_VARIABLE] === undefined && !existsSync(path)) return [];
  return (await import("./clusters-file.ts")).readClusters(path);
}

function clustersPath(): string {
  const { [FILE_VARIABLE]: file, XDG_CONFIG_HOME, APPDATA } = process.env;
  if (file !== undefined) return nonEmpty("", FILE_VARIABLE)(file);
  const folder = XDG_CONFIG_HOME || (process.platform === "win32" && APPDATA) || join(homeFolder(), ".config");
  return join(folder, "holdfast", "clusters.properties");
}

function homeFolder(): string {
  try {
    return homedir();
  } catch {
    // A container may run as a user id that has no home.
    return "/";
  }
}

/** Returns whether all `addresses` are known to lead to the cluster with the addresses `cluster`. */
export async function belongTo(addresses: string, cluster: string): Promise<boolean> {
  if (areAmong(addresses, cluster)) return true;
  return (await runningClusters()).some((each) => {
    const own = [...each.brokers, ...(each.clientListeners ?? [])].map(({ port }) => `localhost:${port}`).join();
    return areAmong(addresses, own) && shareAddress(cluster, own);
  });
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
