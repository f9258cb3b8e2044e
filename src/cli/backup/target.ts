import type { NewNode } from "../../backup/new-cluster.ts";
import type { Restored } from "../../backup/restore.ts";
import type { SavedCluster } from "../../backup/saved-cluster.ts";
import type { NodeConfig } from "../../core/config/node-config.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import type { InitialControllers } from "../../runtime/process/initial-voters.ts";
import type { ConfigOptions } from "../../runtime/process/properties-file.ts";
import { parseScramArguments } from "../../runtime/process/scram-arguments.ts";
import { StartFailure } from "../../runtime/process/start-failure.ts";
import { note } from "../output/output.ts";

export interface TargetOptions extends ConfigOptions, InitialControllers {
  readonly dataDir?: string;
  readonly extraBroker?: boolean;
  readonly addScram?: readonly string[];
}

/** The directories into which a saved cluster is written. */
export interface Target {
  /** The node of `holdfast serve`; null for all brokers of `holdfast up`. */
  readonly node: NodeConfig | null;
  /** Throws a `Failure` unless the directories are empty. */
  check(): Promise<void>;
  write(saved: SavedCluster): Promise<Restored>;
}

/** Returns the target that `options` name. `action` is "restore" or "recovery". */
export async function chooseTarget(options: TargetOptions, action: string): Promise<Target> {
  const { dataDir } = options;
  if (dataDir === undefined && !namesNode(options)) {
    const advice = "Use --data-dir DIR for `holdfast up`, or --config FILE for a node of `holdfast serve`.";
    throw new Failure(`The ${action} has no target.`, advice, ExitCode.usage);
  }
  const [{ requireEmpty, restoreCluster, restoreNode }, { loadConfig }, { resolveInitialVoters }] = await Promise.all([
    import("../../backup/restore.ts"),
    import("../../runtime/process/properties-file.ts"),
    import("../../runtime/process/initial-voters.ts"),
  ]);
  if (dataDir !== undefined)
    return { node: null, check: () => requireEmpty([dataDir]), write: (saved) => restoreCluster(saved, dataDir) };
  const node = asUsage(() => loadConfig(options).config);
  const initialVoters = asUsage(() => resolveInitialVoters(node, options));
  const users = asUsage(() => parseScramArguments(options.addScram ?? []));
  const check = (): Promise<void> => requireEmpty([...node.logDirs, node.metadataLogDir]);
  const own = { ...newNodeOf(node, options), initialVoters };
  return { node, check, write: (saved) => restoreNode(saved, own, users, note) };
}

export function newNodeOf(
  config: NodeConfig,
  { extraBroker = false }: TargetOptions,
): NewNode & { config: NodeConfig } {
  return { nodeId: config.nodeId, isBroker: config.isBroker, config, extraBroker };
}

/** Returns whether a file, the options or the environment configure a node. */
export function namesNode({ config, set }: TargetOptions): boolean {
  return (
    config !== undefined ||
    Object.keys(process.env).some((name) => /^KAFKA_(CFG_)?PROCESS_ROLES$/.test(name)) ||
    set.some((pair) => /^\s*process\.roles\s*=/.test(pair))
  );
}

/** Reports an invalid configuration as a wrong use of the command. */
export function asUsage<R>(read: () => R): R {
  try {
    return read();
  } catch (error) {
    throw error instanceof StartFailure ? new Failure(error.message, "", ExitCode.usage) : error;
  }
}
