import type { HostPort } from "../../config/node-config.ts";
import { UNKNOWN_NODE } from "../../ports/index.ts";
import type { Peer } from "../peers.ts";
import type { Quorum, QuorumRole } from "../quorum.ts";
import type { QuorumPeers } from "../quorum-peers.ts";
import type { RaftLog } from "../raft-log.ts";
import { isSameAddress, otherBootstrapServers, type RaftOptions } from "../raft-options.ts";
import type { Follower } from "../states/follower.ts";
import type { Voter } from "../voters/voter-set.ts";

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
    return this.node.peers.peerFor(state.leaderId, state.leaderEndpoints);
  }

  /** Returns the connection for the next fetch, or null if no other node is known. */
  next(state: QuorumRole, now: number): Peer | null {
    const { quorum } = this.node;
    if (state.name === "follower") {
      const leader = this.leaderOf(state);
      const isSilent = !quorum.isVoter && now >= state.fetchTimeoutAtMs;
      const leaderInterval = isSilent ? SILENT_LEADER_INTERVAL : 2;
      const useLeader = (!state.hasLostLeader && !isSilent) || this.attempts % leaderInterval === 0;
      if (leader !== null && useLeader) return leader;
      const others = this.otherControllers().filter((peer) => peer !== leader);
      if (isSilent && others.length > 0) return others[this.attempts % others.length];
    }
    const controllers = this.otherControllers();
    return controllers.length === 0 ? null : controllers[(this.attempts >> 1) % controllers.length];
  }

  private otherControllers(): Peer[] {
    const { options, localVoter, peers, raftLog } = this.node;
    const { config } = options;
    const anyNodeAt = ({ host, port }: HostPort): Peer => peers.at({ nodeId: UNKNOWN_NODE, host, port });
    const voters = raftLog.history.voters.ids
      .flatMap((id) => peers.peerForVoter(id) ?? [])
      // Any controller can name the leader, so a broker finds it even if its list of voters has the wrong ids.
      .map((peer) =>
        !config.isController && peer.link.wrongPeer?.kind === "other-node" ? anyNodeAt(peer.endpoint) : peer,
      );
    const servers = otherBootstrapServers(config, localVoter.endpoints).map(
      (server) => voters.find(({ endpoint }) => isSameAddress(endpoint, server)) ?? anyNodeAt(server),
    );
    return [...voters, ...servers];
  }
}
