import { ZERO_UUID } from "../base/uuid.ts";
import type { HostPort, NodeConfig } from "../config/node-config.ts";
import { livenessTimes } from "./liveness-times.ts";
import type { QuorumTimeouts } from "./quorum.ts";
import type { VoterRecord } from "./voters/voter-file.ts";
import { type RaftEndpoint, VoterSet } from "./voters/voter-set.ts";

export interface RaftOptions {
  /**
   * Configuration of the node: its id, roles and listeners, the voters or bootstrap servers,
   * `controller.quorum.*` and `metadata.*`.
   */
  readonly config: NodeConfig;
  readonly clusterId: string;
  readonly memory: VoterMemory;
  /** Id of this process, by which it recognizes itself at its address. Without it, the address is not checked. */
  readonly incarnationId?: string;
}

/** What a node found out about its earlier runs when it opened its metadata directory. */
export interface VoterMemory {
  /** Content of the voter file; null if it is missing or damaged. */
  readonly record: VoterRecord | null;
  /** Whether the directory has had a voter file. */
  readonly wasListed: boolean;
  /** Whether the directory is a copy, such as a backup. */
  readonly isCopy: boolean;
  /** Whether the node would begin an empty metadata log with the metadata of a restored cluster. */
  readonly isRestored?: boolean;
}

export function quorumTimeouts(config: NodeConfig): QuorumTimeouts {
  const { leaderResponseMs, fetchWaitMs } = livenessTimes(config);
  return {
    electionTimeoutMs: config.number("controller.quorum.election.timeout.ms"),
    fetchTimeoutMs: config.number("controller.quorum.fetch.timeout.ms"),
    responseTimeoutMs: leaderResponseMs,
    fetchWaitMs,
    electionBackoffMaxMs: config.number("controller.quorum.election.backoff.max.ms"),
  };
}

/** Returns the voters in `controller.quorum.voters`. The set is empty if the quorum is dynamic. */
export function staticVoters(config: NodeConfig, listenerName: string): VoterSet {
  return new VoterSet(
    config.quorumVoters.map(({ id, host, port }) => ({
      id,
      directoryId: ZERO_UUID,
      endpoints: [{ name: listenerName, host, port }],
      kraftVersions: { min: 0, max: 0 },
    })),
  );
}

/**
 * Returns the endpoints of this controller's listeners, with the addresses that other nodes connect
 * to.
 */
export function localEndpoints(config: NodeConfig): RaftEndpoint[] {
  const own = config.quorumVoters.find((voter) => voter.id === config.nodeId);
  return config.controllerListenerNames.flatMap((name) => {
    const listener =
      config.advertisedListeners.find((each) => each.name === name) ??
      config.listeners.find((each) => each.name === name);
    if (listener === undefined) return [];
    const isWildcard = listener.host === "" || listener.host === "0.0.0.0" || listener.host === "::";
    const host = isWildcard ? (own?.host ?? "localhost") : listener.host;
    return [{ name, host, port: listener.port === 0 ? (own?.port ?? 0) : listener.port }];
  });
}

/** Returns `controller.quorum.bootstrap.servers` without the `own` endpoints of a controller. */
export function otherBootstrapServers(config: NodeConfig, own: readonly HostPort[]): HostPort[] {
  return config.quorumBootstrapServers.filter(
    (server) => !config.isController || !own.some((endpoint) => isSameAddress(endpoint, server)),
  );
}

export function isSameAddress(a: HostPort, b: HostPort): boolean {
  return a.host === b.host && a.port === b.port;
}
