import type { CallHandler, NoResponse } from "../../client/peer-link.ts";
import type { Ports } from "../../ports/index.ts";
import { Apis, type ResponseOf } from "../../protocol/apis.ts";
import { ErrorCode, errorName } from "../../protocol/errors.ts";
import type { Peer } from "../peers.ts";
import type { Quorum } from "../quorum.ts";
import type { RaftLog } from "../raft-log.ts";
import type { RaftOptions } from "../raft-options.ts";
import type { Follower } from "../states/follower.ts";
import type { Voter } from "./voter-set.ts";

/** The part of `RaftNode` that `AutoJoin` uses. */
export interface AutoJoinOwner {
  readonly ports: Ports;
  readonly options: RaftOptions;
  readonly localVoter: Voter;
  readonly quorum: Quorum;
  readonly raftLog: RaftLog;
  readonly requestTimeoutMs: number;
  pollSoon(): void;
}

/**
 * Makes this controller a voter in a dynamic quorum (`controller.quorum.auto.join.enable`). Once
 * the controller follows the leader as an observer, it sends the leader an AddRaftVoter request. If
 * the voter set lists this node's id with a different directory, that directory must have been
 * lost, so the old voter is removed first.
 */
export class AutoJoin {
  private readonly node: AutoJoinOwner;
  private readonly isEnabled: boolean;
  private readonly periodMs: number;
  private nextAttemptMs = 0;

  constructor(node: AutoJoinOwner, periodMs: number) {
    const { config } = node.options;
    this.node = node;
    this.isEnabled = config.isController && config.boolean("controller.quorum.auto.join.enable");
    this.periodMs = periodMs;
  }

  /**
   * Sends AddRaftVoter or RemoveRaftVoter if one is due. Returns the time of the next poll. `peer`
   * is the connection to the leader.
   */
  poll(state: Follower, peer: Peer | null, now: number): number {
    const { node } = this;
    if (
      !this.isEnabled ||
      node.raftLog.history.kraftVersion === 0 ||
      node.quorum.voters.isVoter(node.quorum.local) ||
      !state.hasFetched
    ) {
      this.nextAttemptMs = Math.max(this.nextAttemptMs, now + node.requestTimeoutMs / 4);
      return Number.POSITIVE_INFINITY;
    }
    if (now < this.nextAttemptMs) return this.nextAttemptMs;
    if (peer === null || !peer.canSend("join", now)) return Number.POSITIVE_INFINITY;
    this.nextAttemptMs = now + this.periodMs;
    peer.beginRequest("join");
    const { localVoter } = node;
    const { clusterId } = node.options;
    const former = node.raftLog.history.voters.find(node.localVoter.id);
    if (former !== undefined) {
      const body = { clusterId, voterId: former.id, voterDirectoryId: former.directoryId };
      peer.link.callNewest(Apis.RemoveRaftVoter, body, new JoinCall(node, peer));
    } else {
      const body = {
        clusterId,
        timeoutMs: node.requestTimeoutMs,
        voterId: node.localVoter.id,
        voterDirectoryId: localVoter.directoryId,
        listeners: localVoter.endpoints.map((each) => ({ ...each })),
        // Do not wait until the change is committed, because committing it may require this node.
        ackWhenCommitted: false,
      };
      const { maxVersion } = Apis.AddRaftVoter;
      peer.link.callNewest(Apis.AddRaftVoter, body, new JoinCall(node, peer), maxVersion, node.requestTimeoutMs, 1);
    }
    return this.nextAttemptMs;
  }
}

/** Handles the responses to AddRaftVoter and RemoveRaftVoter, which have the same fields. */
class JoinCall implements CallHandler<typeof Apis.AddRaftVoter>, CallHandler<typeof Apis.RemoveRaftVoter> {
  private readonly node: AutoJoinOwner;
  private readonly peer: Peer;

  constructor(node: AutoJoinOwner, peer: Peer) {
    this.node = node;
    this.peer = peer;
  }

  onResponse(response: ResponseOf<typeof Apis.AddRaftVoter> | ResponseOf<typeof Apis.RemoveRaftVoter>): void {
    this.peer.end("join");
    if (response.errorCode !== ErrorCode.NONE) {
      this.node.ports.logger.info("This controller is not a voter yet; retrying.", {
        error: errorName(response.errorCode),
        detail: response.errorMessage,
      });
    }
    this.node.pollSoon();
  }

  onNoResponse(why: NoResponse): void {
    this.peer.failRequest("join", why);
    this.node.pollSoon();
  }
}
