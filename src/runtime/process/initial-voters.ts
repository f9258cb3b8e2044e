import { hostPortText } from "../../core/base/network-address.ts";
import { isUuid } from "../../core/base/uuid.ts";
import { parseHostPort } from "../../core/config/listeners.ts";
import type { NodeConfig } from "../../core/config/node-config.ts";
import { localEndpoints } from "../../core/raft/raft-options.ts";
import type { Voter } from "../../core/raft/voters/voter-set.ts";
import type { InitialVoter } from "../../core/server/bootstrap-file.ts";
import type { InitialVoters } from "../../core/server/format.ts";
import { ExitCode, StartFailure } from "./start-failure.ts";

/**
 * Initial voters of a dynamic quorum, specified with the same options as in Apache Kafka's storage
 * tool (KIP-853). At most one of the two options may be set.
 */
export interface InitialControllers {
  /** Whether this node is the only voter. */
  readonly standalone?: boolean;
  /** Voters as `ID@HOST:PORT:DIRECTORY,…`; false if this node joins an existing quorum. */
  readonly initialControllers?: string | false;
}

const VOTERS = "controller.quorum.voters";
const MAX_NODE_ID = 2147483647;

/**
 * Returns the voters to record when formatting, or null if the quorum is static or the node joins
 * an existing quorum. Throws a StartFailure if the options are invalid.
 */
export function resolveInitialVoters(config: NodeConfig, options: InitialControllers): InitialVoters | null {
  const { standalone, initialControllers } = options;
  const hasInitialVoters = standalone === true || typeof initialControllers === "string";
  const isStatic = config.quorumVoters.length > 0;
  if (hasInitialVoters && isStatic) {
    throw usageFailure(
      `${VOTERS} defines a static quorum, which --standalone and --initial-controllers do not support. For a dynamic quorum, set controller.quorum.bootstrap.servers instead of ${VOTERS}.`,
    );
  }
  if (!hasInitialVoters && !isStatic && config.isController && initialControllers !== false) {
    throw usageFailure(
      `${VOTERS} is not set, so the quorum is dynamic and a controller requires one of --standalone, --initial-controllers, or --no-initial-controllers (to join an existing quorum).`,
    );
  }
  if (!hasInitialVoters) return null;
  const [endpoint] = localEndpoints(config);
  if (standalone !== true) {
    const listenerName = config.controllerListenerNames[0];
    return { listenerName, voters: parseInitialVoters(String(initialControllers)) };
  }
  if (!config.isController || endpoint === undefined) {
    throw usageFailure(`--standalone requires a controller, but node ${config.nodeId} is not one.`);
  }
  const { name, host, port } = endpoint;
  // The directory id is assigned during formatting.
  return { listenerName: name, voters: [{ id: config.nodeId, directoryId: "", host, port }] };
}

/**
 * Throws a StartFailure if `serve --cluster-id` would format a controller of a dynamic quorum,
 * because that controller would have no initial voters and wait forever.
 */
export function checkFormatOnServe(config: NodeConfig, isFormatted: (directory: string) => boolean): void {
  if (!config.isController || config.quorumVoters.length > 0 || isFormatted(config.metadataLogDir)) return;
  throw new StartFailure(
    `${config.metadataLogDir} is not formatted, and ${VOTERS} is not set, so the quorum is dynamic: run \`holdfast format\` with --no-initial-controllers to join an existing cluster. Use --standalone or --initial-controllers only for a new cluster.`,
    ExitCode.failure,
  );
}

/**
 * Returns a warning if an empty volume would be formatted for a single voter, although the quorum has more. Returns
 * null otherwise.
 */
export function outgrownFounderAdvice(
  initialControllers: InitialControllers["initialControllers"],
  voters: readonly Voter[],
): string | null {
  if (typeof initialControllers !== "string" || voters.length < 2) return null;
  if (initialControllers.split(",").filter((entry) => entry.trim() !== "").length > 1) return null;
  const entries = voters.map(
    ({ id, endpoints: [{ host, port }], directoryId }) => `${id}@${hostPortText(host, port)}:${directoryId}`,
  );
  return (
    `KAFKA_INITIAL_CONTROLLERS names only this node, but the quorum has ${voters.length} voters. ` +
    "If this node loses its volume while it cannot reach them, it founds a second cluster. " +
    `Set CLUSTER_ID to this cluster's id, and KAFKA_INITIAL_CONTROLLERS=${entries.join(",")}`
  );
}

/**
 * Parses `ID@HOST:PORT:DIRECTORY,…` and sorts the voters by id. Throws a StartFailure if `text` is
 * invalid.
 */
function parseInitialVoters(text: string): InitialVoter[] {
  const byId = new Map<number, InitialVoter>();
  for (const entry of text.split(",").map((each) => each.trim())) {
    if (entry === "") continue;
    const at = entry.indexOf("@");
    const last = entry.lastIndexOf(":");
    const endpoint = parseHostPort(entry.slice(at + 1, Math.max(at + 1, last)));
    const id = Number(entry.slice(0, Math.max(0, at)));
    const directoryId = entry.slice(last + 1);
    if (
      !/^\d+@/.test(entry) ||
      id > MAX_NODE_ID ||
      (endpoint?.host ?? "") === "" ||
      endpoint === null ||
      !isUuid(directoryId)
    ) {
      throw usageFailure(
        `--initial-controllers: invalid voter "${entry}". Use ID@HOST:PORT:DIRECTORY, where DIRECTORY is an id of 22 characters.`,
      );
    }
    if (byId.has(id)) throw usageFailure(`--initial-controllers names node ${id} twice.`);
    byId.set(id, { id, directoryId, ...endpoint });
  }
  if (byId.size === 0) throw usageFailure("--initial-controllers requires at least one voter.");
  return [...byId.values()].sort((a, b) => a.id - b.id);
}

function usageFailure(message: string): StartFailure {
  return new StartFailure(message, ExitCode.usage);
}
