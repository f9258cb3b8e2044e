import type { HostPort } from "../../config/node-config.js";
import type { Peer } from "../peers.js";
import type { Quorum, QuorumRole } from "../quorum.js";
import type { QuorumPeers } from "../quorum-peers.js";
import type { RaftLog } from "../raft-log.js";
import type { RaftOptions } from "../raft-options.js";
import type { Follower } from "../states/follower.js";
import type { Voter } from "../voters/voter-set.js";

/**
 * An observer sends only every 16th fetch to a silent leader. The other fetches go to nodes that
 * may know of a new leader.
 */
const SILENT_LEADER_INTERVAL = 16;

/** The part of `RaftNode` that `LeaderSearch` uses. */
export interface LeaderSearchOwner {
  readonly options: RaftOptions;
  readonly localVoter: Voter;
  readonly quorum: Quorum;
  readonly raftLog: RaftLog;
  readonly peers: QuorumPeers;
}

/**
 * Chooses the node for the next fetch: the leader if possible, otherwise each of the nodes that may
 * know of a new leader in turn.
 */
export class LeaderSearch {
  private readonly node: LeaderSearchOwner;
  /** Number of fetches that did not reach the leader. */
  private attempts = 0;

  constructor(node: LeaderSearchOwner) {
    this.node = node;
  }

  /** Directs the next fetch to another node, because the connection to the leader broke. */
  restart(): void {
    this.attempts = 1;
  }

  /** Continues with the next node, because a fetch did not reach the leader. */
  advance(): void {
    this.attempts++;
  }

  /** Returns the connection to the leader, or null if the leader's endpoint is unknown. */
  leaderOf(state: Follower): Peer | null {
    return this.node.peers.peerFor(state.leaderEndpoints);
  }

  /** Returns the connection for the next fetch, or null if no other node is known. */
  next(state: QuorumRole, now: number): Peer | null {
    const { peers, quorum } = this.node;
    if (state.name === "follower") {
      const leader = this.leaderOf(state);
      const isSilent = !quorum.isVoter && now >= state.fetchTimeoutAtMs;
      const leaderInterval = isSilent ? SILENT_LEADER_INTERVAL : 2;
      const useLeader = (!state.hasLostLeader && !isSilent) || this.attempts % leaderInterval === 0;
      if (leader !== null && useLeader) return leader;
      const others = this.otherControllers().filter((endpoint) => peers.at(endpoint) !== leader);
      if (isSilent && others.length > 0) return peers.at(others[this.attempts % others.length]);
    }
    const endpoints = this.otherControllers();
    if (endpoints.length === 0) return null;
    return peers.at(endpoints[(this.attempts >> 1) % endpoints.length]);
  }

  private otherControllers(): HostPort[] {
    const { options, localVoter, peers, raftLog } = this.node;
    const { voters } = raftLog.history;
    const endpoints: HostPort[] = [];
    for (const id of voters.ids) {
      const endpoint = id === localVoter.id ? null : peers.endpointOf(voters.endpointsOf(id));
      if (endpoint !== null) endpoints.push(endpoint);
    }
    const { config } = options;
    for (const server of config.quorumBootstrapServers) {
      const isOwn =
        config.isController &&
        localVoter.endpoints.some((each) => each.host === server.host && each.port === server.port);
      if (!isOwn) endpoints.push(server);
    }
    return endpoints;
  }
}
