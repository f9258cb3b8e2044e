import { parseTopicSpec, type TopicSpec } from "../../admin/topics/topic-spec.ts";
import type { LocalClusterOptions } from "../../cluster/local-cluster.ts";
import { choosePlacement } from "../../cluster/placement.ts";
import type { ClusterSnapshot } from "../../cluster/snapshots/cluster-snapshot.ts";
import type { ClusterSeed } from "../../embedded/seed/cluster-seed.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import type { IsExplicit, UpOptions } from "../commands/up.ts";
import { note } from "../output/output.ts";
import { brokerPropertiesFrom, type PropertyOptions } from "./broker-properties.ts";

const MAX_PORT = 65_535;

export type ClusterShape = Omit<UpOptions, "console" | "consolePort"> & PropertyOptions;

export interface LaunchOptions extends LocalClusterOptions {
  /** The seed to apply once the cluster is ready; null if there is none. */
  readonly seed: ClusterSeed | null;
}

/**
 * Converts the command's options to cluster options. Throws a usage `Failure` if they are invalid.
 */
export async function clusterOptionsFrom(
  options: ClusterShape,
  consolePort: number | null,
  isExplicit: IsExplicit,
): Promise<LaunchOptions> {
  const topics = options.topic.map((text) => parseTopicSpec(text));
  const repeated = topics.find((topic, index) => topics.findIndex(({ name }) => name === topic.name) < index);
  if (repeated !== undefined) throw new Failure(`--topic: ${repeated.name} is given twice.`, "", ExitCode.usage);
  const unplaceable = topics.find(({ replicationFactor }) => (replicationFactor ?? 0) > options.brokers);
  if (unplaceable !== undefined && options.dataDir === undefined) {
    throw new Failure(
      `--topic ${unplaceable.name}: ${unplaceable.replicationFactor} replicas need at least ${unplaceable.replicationFactor} brokers, but the cluster has ${options.brokers}.`,
      "Increase --brokers or lower the replication factor.",
      ExitCode.usage,
    );
  }
  if (options.dataDir === "") {
    // An empty value is an error, because it usually comes from an unset variable in a script.
    // Without a data directory, the data would be deleted on exit.
    const what = process.env.HOLDFAST_DATA_DIR === "" ? "--data-dir (HOLDFAST_DATA_DIR)" : "--data-dir";
    throw new Failure(`${what} is empty.`, "Specify a directory path.", ExitCode.usage);
  }
  const lastPort = options.port + options.brokers - 1;
  if (lastPort > MAX_PORT && options.anyPort !== true) {
    const sentence = `--port ${options.port}: the last of ${options.brokers} brokers would have port ${lastPort}.`;
    throw new Failure(sentence, `Use at most ${MAX_PORT - options.brokers + 1}.`, ExitCode.usage);
  }
  if (options.from !== undefined && options.dataDir !== undefined) {
    const advice = "Omit --data-dir. A snapshot is restored into a temporary directory.";
    throw new Failure("--from and --data-dir cannot be combined.", advice, ExitCode.usage);
  }
  const from = options.from === undefined ? null : await snapshotFrom(options.from);
  const needsListeners = options.advertise.length > 0 || options.listen !== undefined || options.docker === true;
  const isStrict = options.strict === true && options.engine === "holdfast";
  const given = { ...(await brokerPropertiesFrom(options)), ...(isStrict ? { "holdfast.strict": "true" } : {}) };
  const dataDir = options.dataDir ?? null;
  const { properties, warning } = choosePlacement(options.placement, {
    engine: options.engine,
    dataDir,
    properties: given,
  });
  if (warning !== null) note(warning);
  return {
    brokers: options.brokers,
    isBrokerCountExplicit: isExplicit("brokers"),
    engine: options.engine,
    dataDir,
    port: options.port,
    isPortExplicit: isExplicit("port"),
    anyPort: options.anyPort === true,
    strictPorts: options.strictPorts === true,
    consolePort,
    isConsolePortExplicit: isExplicit("consolePort"),
    topics,
    properties,
    advertise: needsListeners ? (await import("./extra-listeners.ts")).extraListeners(options) : [],
    secure: options["secure=oauth"] ? "oauth" : options.secure === true,
    from,
    seed: await seedFrom(options, topics),
    respawn: options.restart === true,
    readyTimeoutMs: options.readyTimeout * 1000,
  };
}

async function seedFrom({ seedFile, readyTimeout }: ClusterShape, topics: TopicSpec[]): Promise<ClusterSeed | null> {
  if (seedFile === undefined) return null;
  const { ClusterSeed } = await import("../../embedded/seed/cluster-seed.ts");
  const source = process.env.HOLDFAST_SEED_FILE === seedFile ? "HOLDFAST_SEED_FILE" : "--seed-file";
  return ClusterSeed.load(source, seedFile, { topics, readyTimeoutMs: readyTimeout * 1000 });
}

async function snapshotFrom(file: string): Promise<ClusterSnapshot> {
  const { readSnapshotFile } = await import("../../cluster/snapshots/snapshot-file.ts");
  try {
    return await readSnapshotFile(file);
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    const advice = error.advice || "Use a file that `holdfast snapshot save` wrote.";
    throw new Failure(`--from: ${error.message}`, advice, error.exitCode);
  }
}
