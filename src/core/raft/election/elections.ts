import type { CallHandler, NoResponse } from "../../client/peer-link.ts";
import type { Ports } from "../../ports/index.ts";
import { type Api, Apis, type ResponseOf } from "../../protocol/apis.ts";
import { ErrorCode, errorName } from "../../protocol/errors.ts";
import type { Input } from "../../protocol/schema.ts";
import { METADATA_TOPIC } from "../../storage/files/file-names.ts";
import type { AwakeClock } from "../awake-clock.ts";
import type { Peer, RequestKind } from "../peers.ts";
import type { Quorum, QuorumRole } from "../quorum.ts";
import type { QuorumPeers } from "../quorum-peers.ts";
import type { RaftLog } from "../raft-log.ts";
import type { RaftOptions } from "../raft-options.ts";
import type { Standing } from "../standing.ts";
import type { Candidate } from "../states/candidate.ts";
import type { Leader } from "../states/leader.ts";
import type { Prospective } from "../states/prospective.ts";
import type { Resigned } from "../states/resigned.ts";
import type { Voter } from "../voters/voter-set.ts";
import type { VoterViewField } from "../voters/voter-view.ts";
import type { DurableElection } from "./durable-election.ts";
import { onlyPartition } from "./election-requests.ts";

/** The part of `RaftNode` that `Elections` uses. */
export interface ElectionsOwner {
  readonly ports: Ports;
  readonly clock: AwakeClock;
  readonly options: RaftOptions;
  readonly localVoter: Voter;
  readonly quorum: Quorum;
  readonly raftLog: RaftLog;
  readonly standing: Standing;
  readonly voterView: VoterViewField | null;
  readonly peers: QuorumPeers;
  readonly election: DurableElection;
  readonly requestTimeoutMs: number;
  readonly retryBackoffMs: number;
  pollSoon(): void;
}

/** Sends election requests to the other voters: Vote, BeginQuorumEpoch and EndQuorumEpoch. */
export class Elections {
  private readonly node: ElectionsOwner;
  /**
   * Whether this node is still starting, which it is until it first has a leader or connects to a
   * majority of the voters.
   */
  private isStarting = true;

  constructor(node: ElectionsOwner) {
    this.node = node;
  }

  /** Sends the requests that are due. Returns the time of the next poll. */
  poll(now: number): number {
    const { state } = this.node.quorum;
    switch (state.name) {
      case "prospective":
      case "candidate":
        return this.requestVotes(state, now);
      case "leader":
        this.isStarting = false;
        return this.sendBeginQuorumEpoch(state, now);
      case "resigned":
        return Math.min(this.sendEndQuorumEpoch(state, now), this.connectToVoters(now));
      case "follower":
        if (state.hasFetched) this.isStarting = false;
        return Number.POSITIVE_INFINITY;
      case "unattached":
        return this.connectToVoters(now);
    }
  }

  /**
   * Connects to the other voters after startup. Starts an election as soon as a majority is
   * connected, if none of them has reported a leader.
   */
  private connectToVoters(now: number): number {
    const { node } = this;
    const { quorum } = node;
    if (!this.isStarting || !quorum.isVoter) return Number.POSITIVE_INFINITY;
    let connected = 1;
    let next = Number.POSITIVE_INFINITY;
    for (const id of quorum.voters.ids) {
      const peer = node.peers.peerForVoter(id);
      if (peer === null) continue;
      if (peer.link.isOpen) connected++;
      else if (now >= peer.notBeforeMs) peer.link.connect();
      else next = Math.min(next, peer.notBeforeMs);
    }
    if (connected >= quorum.voters.majority) {
      this.isStarting = false;
      quorum.onNoLeader(now);
      node.election.storeChanges();
    }
    return next;
  }

  private requestVotes(state: Prospective | Candidate, now: number): number {
    const { node } = this;
    const { localVoter } = node;
    const position = node.standing.ownPosition;
    let next = Number.POSITIVE_INFINITY;
    for (const id of state.election.pendingVoters()) {
      const peer = node.peers.peerForVoter(id);
      if (peer === null) continue;
      if (!peer.canSend("vote", now)) {
        if (peer.notBeforeMs > now) next = Math.min(next, peer.notBeforeMs);
        continue;
      }
      const isPreVote = state.name === "prospective";
      const voter = state.election.voters.find(id);
      const partition = {
        partitionIndex: 0,
        replicaEpoch: state.epoch,
        replicaId: node.localVoter.id,
        replicaDirectoryId: localVoter.directoryId,
        voterDirectoryId: voter?.directoryId,
        lastOffsetEpoch: position.epoch,
        lastOffset: position.offset,
        preVote: isPreVote,
      };
      const topics = [{ topicName: METADATA_TOPIC, partitions: [partition] }];
      const knownDirectoryId = node.standing.knownDirectoryOf(id);
      const body = {
        clusterId: node.options.clusterId,
        voterId: id,
        topics,
        knownDirectoryId,
        voterView: node.voterView,
      };
      const call = new VoteCall(node, peer, id, state);
      // Versions 0 and 1 have no pre-vote, so a voter would treat a pre-vote request as a real vote
      // request.
      this.send(peer, "vote", () => node.quorum.state === state, Apis.Vote, body, call, isPreVote ? 2 : 0);
    }
    return next;
  }

  private sendBeginQuorumEpoch(state: Leader, now: number): number {
    const { node } = this;
    if (now >= state.beginEpochAtMs) {
      for (const id of state.silentVoters(now)) {
        const peer = node.peers.peerForVoter(id);
        if (peer === null || !peer.canSend("begin", now)) continue;
        const { epoch } = state;
        const directoryId = state.followers.get(id)?.directoryId;
        const partition = {
          partitionIndex: 0,
          voterDirectoryId: directoryId,
          leaderId: node.localVoter.id,
          leaderEpoch: epoch,
        };
        const body = {
          clusterId: node.options.clusterId,
          voterId: id,
          topics: [{ topicName: METADATA_TOPIC, partitions: [partition] }],
          leaderEndpoints: node.localVoter.endpoints.map((each) => ({ ...each })),
          voterView: node.voterView,
        };
        const call = new EpochCall<typeof Apis.BeginQuorumEpoch>(node, peer, "begin", null);
        this.send(peer, "begin", () => node.quorum.state === state, Apis.BeginQuorumEpoch, body, call);
      }
      state.resetBeginEpoch(now);
    }
    return state.beginEpochAtMs;
  }

  private sendEndQuorumEpoch(state: Resigned, now: number): number {
    const { node } = this;
    let next = Number.POSITIVE_INFINITY;
    for (const id of state.unackedVoters) {
      const peer = node.peers.peerForVoter(id);
      if (peer === null) {
        state.unackedVoters.delete(id);
        continue;
      }
      if (!peer.canSend("end", now)) {
        if (peer.notBeforeMs > now) next = Math.min(next, peer.notBeforeMs);
        continue;
      }
      const partition = {
        partitionIndex: 0,
        leaderId: node.localVoter.id,
        leaderEpoch: state.epoch,
        preferredSuccessors: state.preferred.map((key) => key.id),
        preferredCandidates: state.preferred.map((key) => ({
          candidateId: key.id,
          candidateDirectoryId: key.directoryId,
        })),
      };
      const body = {
        clusterId: node.options.clusterId,
        topics: [{ topicName: METADATA_TOPIC, partitions: [partition] }],
        leaderEndpoints: node.localVoter.endpoints.map((each) => ({ ...each })),
        voterView: node.voterView,
      };
      const call = new EpochCall<typeof Apis.EndQuorumEpoch>(node, peer, "end", () => state.unackedVoters.delete(id));
      this.send(peer, "end", () => node.quorum.state === state, Apis.EndQuorumEpoch, body, call);
    }
    return next;
  }

  /**
   * Sends a request once the election state is on disk, unless `isWanted` returns false by then.
   */
  private send<A extends Api>(
    peer: Peer,
    kind: RequestKind,
    isWanted: () => boolean,
    api: A,
    body: Input<A["request"]>,
    call: CallHandler<A>,
    minVersion = api.minVersion,
  ): void {
    const { requestTimeoutMs } = this.node;
    peer.beginRequest(kind);
    this.node.election.whenDurable(() => {
      if (isWanted()) peer.link.callNewest(api, body, call, api.maxVersion, requestTimeoutMs, minVersion);
      else peer.end(kind);
    });
  }
}

class VoteCall implements CallHandler<typeof Apis.Vote> {
  private readonly node: ElectionsOwner;
  private readonly peer: Peer;
  private readonly voterId: number;
  private readonly round: QuorumRole;

  constructor(node: ElectionsOwner, peer: Peer, voterId: number, round: QuorumRole) {
    this.node = node;
    this.peer = peer;
    this.voterId = voterId;
    this.round = round;
  }

  onResponse(response: ResponseOf<typeof Apis.Vote>): void {
    const { node, peer } = this;
    const { quorum } = node;
    peer.end("vote");
    const now = node.clock.nowMs();
    const partition = onlyPartition(response.topics);
    if (response.errorCode !== ErrorCode.NONE || partition === null) {
      this.onVoteError(response.errorCode, now);
      return;
    }
    const { leaderId, leaderEpoch, errorCode, voteGranted } = partition;
    node.standing.onKnownAs(response.knownDirectoryId);
    if (node.election.observeResponse(errorCode, leaderId, leaderEpoch, response.nodeEndpoints)) {
      if (quorum.state === this.round) quorum.onVoteResponse(this.voterId, voteGranted, now);
    } else if (errorCode !== ErrorCode.NONE) {
      peer.backOff(now + node.retryBackoffMs);
      if (quorum.state === this.round) quorum.onVoteResponse(this.voterId, false, now);
    }
    node.election.storeChanges();
    node.pollSoon();
  }

  onNoResponse(why: NoResponse): void {
    const { node, peer } = this;
    peer.failRequest("vote", why);
    const now = node.clock.nowMs();
    peer.backOff(now + node.retryBackoffMs);
    if (why === "unsupported") this.skipPreVote(now);
    if (why === "refused") node.quorum.onUnreachable(this.voterId, now);
    node.election.storeChanges();
    node.pollSoon();
  }

  private skipPreVote(now: number): void {
    const { quorum } = this.node;
    if (quorum.state === this.round && this.round.name === "prospective") quorum.becomeCandidate(now);
    this.node.election.storeChanges();
    this.node.pollSoon();
  }

  private onVoteError(error: number, now: number): void {
    const { node, peer } = this;
    peer.backOff(now + node.requestTimeoutMs / 2);
    node.ports.logger.warn("A Vote request failed.", {
      voter: this.voterId,
      error: errorName(error),
    });
    if (node.quorum.state === this.round) node.quorum.onUnreachable(this.voterId, now);
    node.pollSoon();
  }
}

/** Handles the responses to BeginQuorumEpoch and EndQuorumEpoch, which have the same fields. */
class EpochCall<A extends typeof Apis.BeginQuorumEpoch | typeof Apis.EndQuorumEpoch> implements CallHandler<A> {
  private readonly node: ElectionsOwner;
  private readonly peer: Peer;
  private readonly kind: RequestKind;
  private readonly onReceived: (() => void) | null;

  constructor(node: ElectionsOwner, peer: Peer, kind: RequestKind, onReceived: (() => void) | null) {
    this.node = node;
    this.peer = peer;
    this.kind = kind;
    this.onReceived = onReceived;
  }

  onResponse(body: ResponseOf<A>): void {
    const { node, peer } = this;
    const response = body as ResponseOf<typeof Apis.BeginQuorumEpoch>;
    peer.end(this.kind);
    this.onReceived?.();
    const partition = onlyPartition(response.topics);
    if (response.errorCode !== ErrorCode.NONE || partition === null) {
      node.ports.logger.warn("A BeginQuorumEpoch or EndQuorumEpoch request failed.", {
        request: this.kind,
        error: errorName(response.errorCode),
      });
    } else {
      const { leaderId, leaderEpoch, errorCode } = partition;
      node.election.observeResponse(errorCode, leaderId, leaderEpoch, response.nodeEndpoints);
    }
    node.election.storeChanges();
    node.pollSoon();
  }

  onNoResponse(why: NoResponse): void {
    const { node, peer } = this;
    peer.failRequest(this.kind, why);
    peer.backOff(node.clock.nowMs() + node.retryBackoffMs);
    // A voter whose process is down does not need the request.
    if (why === "refused") this.onReceived?.();
    node.pollSoon();
  }
}
