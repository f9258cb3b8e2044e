import { ZERO_UUID } from "../../base/uuid.ts";
import { type CallHandler, type NoResponse, PeerLink } from "../../client/peer-link.ts";
import type { Ports } from "../../ports/index.ts";
import type { Apis, ResponseOf } from "../../protocol/apis.ts";
import { ErrorCode, errorName } from "../../protocol/errors.ts";
import type { AwakeClock } from "../awake-clock.ts";
import { kraftVersionRecord, votersRecord } from "../control-records.ts";
import type { DurableElection } from "../election/durable-election.ts";
import { hasClusterIdMismatch } from "../election/election-requests.ts";
import type { Quorum } from "../quorum.ts";
import type { QuorumPeers } from "../quorum-peers.ts";
import type { RaftLog } from "../raft-log.ts";
import type { RaftOptions } from "../raft-options.ts";
import type { RaftRequest } from "../raft-request.ts";
import type { Leader } from "../states/leader.ts";
import { type RaftEndpoint, type ReplicaKey, type Voter, VoterSet } from "./voter-set.ts";

type AddRequest = RaftRequest<typeof Apis.AddRaftVoter>;
type RemoveRequest = RaftRequest<typeof Apis.RemoveRaftVoter>;
type UpdateRequest = RaftRequest<typeof Apis.UpdateRaftVoter>;

/** A voter change in progress. There is at most one at a time. */
interface PendingChange {
  readonly request: AddRequest | RemoveRequest;
  readonly leader: Leader;
  readonly deadlineMs: number;
  /** Offset of the record with the new voters; −1 until the record is appended. */
  offset: number;
  hasResponded: boolean;
  readonly link: PeerLink | null;
}

const KRAFT_VERSION_FEATURE = "kraft.version";

/** The part of `RaftNode` that `VoterChanges` uses. */
export interface VoterChangesOwner {
  readonly ports: Ports;
  readonly clock: AwakeClock;
  readonly options: RaftOptions;
  readonly localVoter: Voter;
  readonly quorum: Quorum;
  readonly raftLog: RaftLog;
  readonly peers: QuorumPeers;
  readonly election: DurableElection;
  readonly requestTimeoutMs: number;
  pollSoon(): void;
}

/**
 * Handles voter changes on the leader, one at a time (KIP-853; Kafka: AddVoterHandler,
 * RemoveVoterHandler, UpdateVoterHandler). Each change waits until the previous change and a record
 * of the current epoch are committed, so that the majorities of successive voter sets overlap.
 */
export class VoterChanges {
  private readonly node: VoterChangesOwner;
  private pending: PendingChange | null = null;

  constructor(node: VoterChangesOwner) {
    this.node = node;
  }

  add(request: AddRequest): void {
    const { node } = this;
    const { body } = request;
    const leader = this.leaderFor(request);
    if (leader === null) return;
    const voter: ReplicaKey = { id: body.voterId, directoryId: body.voterDirectoryId };
    const endpoints = toRaftEndpoints(body.listeners);
    const endpoint = endpoints.find((each) => each.name === node.peers.listenerName);
    let rejection: Rejection | null = null;
    if (voter.id < 0 || voter.directoryId === ZERO_UUID) {
      rejection = [ErrorCode.INVALID_REQUEST, "The request does not name a voter and its directory."];
    } else if (endpoint === undefined) {
      rejection = [ErrorCode.INVALID_REQUEST, `The voter has no endpoint for the listener ${node.peers.listenerName}.`];
    }
    rejection ??= this.changeError(leader);
    if (rejection === null && leader.voters.find(voter.id) !== undefined) {
      rejection = [ErrorCode.DUPLICATE_VOTER, `Node ${voter.id} is already a voter.`];
    }
    if (rejection !== null || endpoint === undefined) {
      const [errorCode, errorMessage] = rejection ?? [ErrorCode.INVALID_REQUEST, null];
      this.reply(request, errorCode, errorMessage);
      return;
    }
    // Open a separate connection, because the joining node is not one of the known peers yet.
    const link = new PeerLink(node.ports, {
      nodeId: voter.id,
      host: endpoint.host,
      port: endpoint.port,
      clientId: `raft-client-${node.localVoter.id}`,
      requestTimeoutMs: node.requestTimeoutMs,
    });
    const change = this.begin(request, leader, link);
    link.probe(4, {}, new ApiVersionsCall(this, change, voter, endpoints));
  }

  /** Called with the versions that the joining node supports. */
  onJoinerVersions(
    change: PendingChange,
    voter: ReplicaKey,
    endpoints: readonly RaftEndpoint[],
    response: ResponseOf<typeof Apis.ApiVersions>,
  ): void {
    const { node } = this;
    change.link?.close();
    if (this.pending !== change || node.quorum.state !== change.leader) return;
    const { leader } = change;
    const range = response.supportedFeatures.find((feature) => feature.name === KRAFT_VERSION_FEATURE);
    const level = node.raftLog.history.kraftVersion;
    if (response.errorCode !== ErrorCode.NONE) {
      this.finish(ErrorCode.REQUEST_TIMED_OUT, `The new voter returned the error ${errorName(response.errorCode)}.`);
    } else if (range === undefined || range.minVersion > level || range.maxVersion < level) {
      this.finish(ErrorCode.INVALID_REQUEST, `The new voter does not support kraft.version ${level}.`);
    } else if (!leader.isCaughtUp(voter, node.clock.nowMs())) {
      this.finish(ErrorCode.REQUEST_TIMED_OUT, "The new voter has not caught up with the leader's log.");
    } else {
      const kraftVersions = { min: range.minVersion, max: range.maxVersion };
      change.offset = this.append(leader.voters.with({ ...voter, endpoints, kraftVersions }));
      const request = change.request as AddRequest;
      if (!request.body.ackWhenCommitted && !change.hasResponded) {
        change.hasResponded = true;
        node.election.reply(request, {});
      }
    }
    node.pollSoon();
  }

  onJoinerSilent(change: PendingChange, why: NoResponse): void {
    if (this.pending !== change) return;
    const reason = change.link?.wrongPeer ? "another node has its address" : why;
    this.finish(ErrorCode.REQUEST_TIMED_OUT, `The new voter did not respond: ${reason}.`);
    this.node.pollSoon();
  }

  remove(request: RemoveRequest): void {
    const { body } = request;
    const leader = this.leaderFor(request);
    if (leader === null) return;
    let rejection: Rejection | null = null;
    if (body.voterId < 0 || body.voterDirectoryId === ZERO_UUID) {
      rejection = [ErrorCode.INVALID_REQUEST, "The request does not name a voter and its directory."];
    }
    rejection ??= this.changeError(leader);
    const known = leader.voters.find(body.voterId);
    if (rejection === null && (known?.directoryId !== body.voterDirectoryId || leader.voters.size === 1)) {
      rejection = [
        ErrorCode.VOTER_NOT_FOUND,
        `Node ${body.voterId} with this directory is not a voter, or it is the only one.`,
      ];
    }
    if (rejection !== null) {
      this.reply(request, rejection[0], rejection[1]);
      return;
    }
    const change = this.begin(request, leader, null);
    change.offset = this.append(leader.voters.without(body.voterId));
  }

  update(request: UpdateRequest): void {
    const { node } = this;
    const { body } = request;
    if (hasClusterIdMismatch(node, body.clusterId)) {
      this.replyToUpdate(request, ErrorCode.INCONSISTENT_CLUSTER_ID);
      return;
    }
    const rejection = node.election.leaderError(body.currentLeaderEpoch);
    const leader = this.leader();
    if (rejection !== ErrorCode.NONE || leader === null) {
      this.replyToUpdate(request, rejection);
      return;
    }
    const { minSupportedVersion: min, maxSupportedVersion: max } = body.kRaftVersionFeature;
    const endpoints = toRaftEndpoints(body.listeners);
    const isMalformed =
      body.voterId < 0 ||
      body.voterDirectoryId === ZERO_UUID ||
      !endpoints.some((each) => each.name === node.peers.listenerName) ||
      min < 0 ||
      max < min;
    if (isMalformed) {
      this.replyToUpdate(request, ErrorCode.INVALID_REQUEST);
      return;
    }
    const level = node.raftLog.history.kraftVersion;
    const isLogged = level > 0;
    const votersOffset = node.raftLog.history.votersOffset;
    const isCommitted = votersOffset !== null && votersOffset < leader.highWatermark;
    if (this.isBusy() || leader.highWatermark < 0 || (isLogged && !isCommitted)) {
      this.replyToUpdate(request, ErrorCode.REQUEST_TIMED_OUT);
      return;
    }
    if (min > level || max < level) {
      this.replyToUpdate(request, ErrorCode.INVALID_REQUEST);
      return;
    }
    const voter: Voter = {
      id: body.voterId,
      directoryId: body.voterDirectoryId,
      endpoints,
      kraftVersions: { min, max },
    };
    const known = leader.voters.find(voter.id);
    if (known === undefined || (isLogged && known.directoryId !== voter.directoryId)) {
      this.replyToUpdate(request, ErrorCode.VOTER_NOT_FOUND);
      return;
    }
    if (isLogged) this.append(leader.voters.with(voter));
    else leader.volatileVoters.set(voter.id, voter);
    leader.recordContact(voter, node.clock.nowMs());
    this.replyToUpdate(request, ErrorCode.NONE);
  }

  /**
   * Raises kraft.version, unless `validateOnly` is true. This turns a static quorum into a dynamic
   * quorum, with the endpoints and directories that the voters have sent to the leader (Kafka:
   * LeaderState.maybeAppendUpgradedKRaftVersion). Returns null if the upgrade is possible or the
   * quorum is already at that level. Otherwise, returns the reason as a sentence.
   */
  upgrade(level: number, validateOnly: boolean): string | null {
    const { node } = this;
    const current = node.raftLog.history.kraftVersion;
    if (level === current) return null;
    if (level < current) return "Can't downgrade the version of this feature.";
    const leader = this.leader();
    if (leader === null) return "This controller no longer leads the quorum.";
    const voters: Voter[] = [];
    for (const { id } of leader.voters.voters) {
      const voter = id === node.localVoter.id ? node.localVoter : leader.volatileVoters.get(id);
      if (voter === undefined) return `Controller ${id} has not registered its directory with the leader yet.`;
      const { min, max } = voter.kraftVersions;
      if (level < min || level > max) return `Controller ${id} only supports versions ${min}-${max}`;
      voters.push(voter);
    }
    if (!validateOnly) {
      node.ports.logger.info("The quorum is now dynamic.", { voters: leader.voters.ids.join(",") });
      node.raftLog.appendControl([kraftVersionRecord(level), votersRecord(new VoterSet(voters))], leader.epoch);
    }
    return null;
  }

  /** Fails the pending change if it has timed out. Returns the time of the next poll. */
  poll(now: number): number {
    const { pending } = this;
    if (pending === null) return Number.POSITIVE_INFINITY;
    if (now < pending.deadlineMs) return pending.deadlineMs;
    this.finish(ErrorCode.REQUEST_TIMED_OUT, null);
    return Number.POSITIVE_INFINITY;
  }

  onHighWatermark(highWatermark: number): void {
    const { pending } = this;
    if (pending !== null && pending.offset >= 0 && highWatermark > pending.offset) {
      this.finish(ErrorCode.NONE, null);
    }
    const { node } = this;
    const { state } = node.quorum;
    const votersOffset = node.raftLog.history.votersOffset;
    // Once the removal of this node is committed, the other voters can continue without it.
    if (
      state.name === "leader" &&
      !state.voters.isVoter(node.quorum.local) &&
      votersOffset !== null &&
      votersOffset < highWatermark
    ) {
      node.ports.logger.info("Resigning because this node is no longer a voter.", { epoch: state.epoch });
      node.quorum.becomeResigned(node.clock.nowMs());
      node.election.storeChanges();
    }
  }

  /** Fails the pending change when this node no longer leads. */
  abort(): void {
    if (this.pending !== null) this.finish(ErrorCode.NOT_LEADER_OR_FOLLOWER, null);
  }

  private begin(request: AddRequest | RemoveRequest, leader: Leader, link: PeerLink | null): PendingChange {
    const { node } = this;
    const deadlineMs = node.clock.nowMs() + node.requestTimeoutMs;
    const change: PendingChange = { request, leader, deadlineMs, offset: -1, hasResponded: false, link };
    this.pending = change;
    return change;
  }

  private finish(errorCode: ErrorCode, errorMessage: string | null): void {
    const change = this.pending;
    if (change === null) return;
    this.pending = null;
    change.link?.close();
    if (change.hasResponded) return;
    change.hasResponded = true;
    this.reply(change.request, errorCode, errorMessage);
  }

  private isBusy(): boolean {
    this.poll(this.node.clock.nowMs());
    return this.pending !== null;
  }

  private append(voters: VoterSet): number {
    return this.node.raftLog.appendControl([votersRecord(voters)], this.node.quorum.epoch);
  }

  private leader(): Leader | null {
    const { state } = this.node.quorum;
    return state.name === "leader" ? state : null;
  }

  /**
   * Returns this node's leader state. If this node is not the leader or the request is for another
   * cluster, responds with an error and returns null.
   */
  private leaderFor(request: AddRequest | RemoveRequest): Leader | null {
    const { clusterId } = request.body;
    if (hasClusterIdMismatch(this.node, clusterId)) {
      this.reply(request, ErrorCode.INCONSISTENT_CLUSTER_ID, `The cluster's id is not ${clusterId}.`);
      return null;
    }
    const leader = this.leader();
    if (leader === null) this.reply(request, ErrorCode.NOT_LEADER_OR_FOLLOWER, null);
    return leader;
  }

  /** Responds to a request to add or remove a voter. Both responses have the same fields. */
  private reply(request: AddRequest | RemoveRequest, errorCode: ErrorCode, errorMessage: string | null): void {
    this.node.election.reply(request as AddRequest, { errorCode, errorMessage });
  }

  /** Returns the error that prevents a change from starting now, or null if there is none. */
  private changeError(leader: Leader): Rejection | null {
    const { history } = this.node.raftLog;
    if (this.isBusy()) return [ErrorCode.REQUEST_TIMED_OUT, "Another change to the voters is in progress."];
    if (leader.highWatermark < 0) {
      return [ErrorCode.REQUEST_TIMED_OUT, "The leader has not committed a record of its epoch yet."];
    }
    if (history.kraftVersion === 0) {
      return [
        ErrorCode.UNSUPPORTED_VERSION,
        "Changing the voters requires kraft.version 1, but the current version is 0.",
      ];
    }
    if (history.votersOffset === null || history.votersOffset >= leader.highWatermark) {
      return [ErrorCode.REQUEST_TIMED_OUT, "The last change to the voters is not committed yet."];
    }
    return null;
  }

  private replyToUpdate(request: UpdateRequest, errorCode: ErrorCode): void {
    const { node } = this;
    const { leaderId, epoch } = node.quorum.state;
    const endpoint = node.peers.leaderEndpoint(request.connection.listener.name);
    const currentLeader = {
      leaderId: leaderId ?? -1,
      leaderEpoch: epoch,
      host: endpoint?.host ?? "",
      port: endpoint?.port ?? 0,
    };
    node.election.reply(request, { errorCode, currentLeader });
  }
}

type Rejection = readonly [ErrorCode, string | null];

class ApiVersionsCall implements CallHandler<typeof Apis.ApiVersions> {
  private readonly owner: VoterChanges;
  private readonly change: PendingChange;
  private readonly voter: ReplicaKey;
  private readonly endpoints: readonly RaftEndpoint[];

  constructor(owner: VoterChanges, change: PendingChange, voter: ReplicaKey, endpoints: readonly RaftEndpoint[]) {
    this.owner = owner;
    this.change = change;
    this.voter = voter;
    this.endpoints = endpoints;
  }

  onResponse(response: ResponseOf<typeof Apis.ApiVersions>): void {
    this.owner.onJoinerVersions(this.change, this.voter, this.endpoints, response);
  }

  onNoResponse(why: NoResponse): void {
    this.owner.onJoinerSilent(this.change, why);
  }
}

function toRaftEndpoints(
  listeners: readonly { readonly name: string; readonly host: string; readonly port: number }[],
): RaftEndpoint[] {
  return listeners.map(({ name, host, port }) => ({ name, host, port }));
}
