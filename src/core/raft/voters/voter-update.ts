import type { CallHandler, NoResponse } from "../../client/peer-link.ts";
import type { Ports } from "../../ports/index.ts";
import { Apis, type ResponseOf } from "../../protocol/apis.ts";
import { ErrorCode, errorName } from "../../protocol/errors.ts";
import type { Peer } from "../peers.ts";
import type { Quorum } from "../quorum.ts";
import type { RaftLog } from "../raft-log.ts";
import type { RaftOptions } from "../raft-options.ts";
import type { Follower } from "../states/follower.ts";
import { needsUpdate, type Voter } from "./voter-set.ts";

/** The part of `RaftNode` that `VoterUpdate` uses. */
export interface VoterUpdateOwner {
  readonly ports: Ports;
  readonly options: RaftOptions;
  readonly localVoter: Voter;
  readonly quorum: Quorum;
  readonly raftLog: RaftLog;
  pollSoon(): void;
}

/**
 * Sends this voter's endpoints and supported versions to each new leader, so that the set of voters
 * stays current.
 */
export class VoterUpdate {
  private readonly node: VoterUpdateOwner;
  private readonly retryMs: number;

  constructor(node: VoterUpdateOwner, retryMs: number) {
    this.node = node;
    this.retryMs = retryMs;
  }

  /**
   * Sends the update if it is due. Returns the time of the next poll. `peer` is the connection to
   * the leader.
   */
  poll(state: Follower, peer: Peer | null, now: number): number {
    const { node } = this;
    if (state.hasUpdatedVoter || !state.hasFetched || !node.quorum.isVoter) return Number.POSITIVE_INFINITY;
    const { localVoter } = node;
    const { kraftVersion, voters } = node.raftLog.history;
    if (kraftVersion > 0 && !needsUpdate(voters, localVoter)) {
      state.hasUpdatedVoter = true;
      return Number.POSITIVE_INFINITY;
    }
    if (now < state.updateVoterAtMs) return state.updateVoterAtMs;
    if (peer === null || !peer.canSend("update", now)) return Number.POSITIVE_INFINITY;
    const body = {
      clusterId: node.options.clusterId,
      currentLeaderEpoch: state.epoch,
      voterId: localVoter.id,
      voterDirectoryId: localVoter.directoryId,
      listeners: localVoter.endpoints.map((each) => ({ ...each })),
      kRaftVersionFeature: {
        minSupportedVersion: localVoter.kraftVersions.min,
        maxSupportedVersion: localVoter.kraftVersions.max,
      },
    };
    state.updateVoterAtMs = now + this.retryMs;
    peer.beginRequest("update");
    peer.link.callNewest(Apis.UpdateRaftVoter, body, new UpdateVoterCall(node, peer, state));
    return state.updateVoterAtMs;
  }
}

class UpdateVoterCall implements CallHandler<typeof Apis.UpdateRaftVoter> {
  private readonly node: VoterUpdateOwner;
  private readonly peer: Peer;
  private readonly state: Follower;

  constructor(node: VoterUpdateOwner, peer: Peer, state: Follower) {
    this.node = node;
    this.peer = peer;
    this.state = state;
  }

  onResponse(response: ResponseOf<typeof Apis.UpdateRaftVoter>): void {
    this.peer.end("update");
    const { errorCode } = response;
    if (errorCode === ErrorCode.NONE || errorCode === ErrorCode.UNSUPPORTED_VERSION) this.state.hasUpdatedVoter = true;
    else
      this.node.ports.logger.debug("The leader has not accepted this voter's update yet.", {
        error: errorName(errorCode),
      });
    this.node.pollSoon();
  }

  onNoResponse(why: NoResponse): void {
    this.peer.failRequest("update", why);
    if (why === "unsupported") this.state.hasUpdatedVoter = true;
    this.node.pollSoon();
  }
}
