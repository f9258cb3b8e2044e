import type { DiskError, NodeAddress, Ports } from "../../ports/index.ts";
import type { Api } from "../../protocol/apis.ts";
import { ErrorCode, errorName } from "../../protocol/errors.ts";
import type { Input } from "../../protocol/schema.ts";
import type { Log } from "../../storage/log.ts";
import type { AwakeClock } from "../awake-clock.ts";
import type { Quorum } from "../quorum.ts";
import type { QuorumPeers } from "../quorum-peers.ts";
import type { RaftOptions } from "../raft-options.ts";
import type { RaftRequest } from "../raft-request.ts";
import type { Standing } from "../standing.ts";
import type { VoterHistory } from "../voters/voter-history.ts";
import type { RaftEndpoint } from "../voters/voter-set.ts";
import { type ElectionState, encodeQuorumState } from "./election-state.ts";
import { ElectionStore, type ElectionStoreOwner } from "./election-store.ts";

/** The part of `RaftNode` that `DurableElection` uses. */
export interface DurableElectionOwner {
  readonly ports: Ports;
  readonly log: Log;
  readonly clock: AwakeClock;
  readonly options: RaftOptions;
  readonly quorum: Quorum;
  readonly history: VoterHistory;
  readonly peers: QuorumPeers;
  readonly standing: Standing;
  pollSoon(): void;
  fail(error: DiskError): void;
}

/**
 * Updates the quorum's state when other controllers report a leader. Holds back everything that
 * depends on the election state until that state is on disk.
 */
export class DurableElection implements ElectionStoreOwner {
  private readonly owner: DurableElectionOwner;
  private readonly quorum: Quorum;
  private readonly store: ElectionStore;

  constructor(owner: DurableElectionOwner) {
    this.owner = owner;
    this.quorum = owner.quorum;
    this.store = new ElectionStore(owner.ports.disk, owner.log.directory, this);
  }

  /**
   * Reads the election state that was stored before the restart, and checks what the node may have
   * lost since. Throws DiskError.
   */
  load(isLogUsable: boolean): ElectionState {
    const found = this.store.read();
    const election = this.owner.standing.load(found, isLogUsable);
    this.store.resume(election, found);
    return election;
  }

  /** Current epoch. Before the quorum is initialized, this is the stored epoch. */
  get epoch(): number {
    return Math.max(this.quorum.epoch, this.store.election.epoch);
  }

  /** Whether the latest epoch and vote are on disk. */
  get isDurable(): boolean {
    return this.store.isDurable;
  }

  /** Whether the whole election state is on disk, including the leader. */
  get isSettled(): boolean {
    return this.store.isSettled;
  }

  /**
   * Stores the quorum's state if it has changed. Must be called after each step that may change the
   * state.
   */
  storeChanges(): void {
    this.store.update(this.quorum.election());
  }

  /** Calls `release` once the current epoch and vote are on disk. */
  whenDurable(release: () => void): void {
    this.storeChanges();
    this.store.whenDurable(release);
  }

  /** Sends the response once the current epoch and vote are on disk. */
  reply<A extends Api>(request: RaftRequest<A>, response: Input<A["response"]>): void {
    this.whenDurable(() => request.respond(response));
  }

  /**
   * Validates a request that only the leader of `epoch` can handle. Returns NONE if this node is
   * that leader, and an error code otherwise.
   */
  leaderError(epoch: number): ErrorCode {
    if (epoch < this.quorum.epoch) return ErrorCode.FENCED_LEADER_EPOCH;
    if (epoch > this.quorum.epoch) return ErrorCode.UNKNOWN_LEADER_EPOCH;
    if (!this.quorum.isLeader) return ErrorCode.NOT_LEADER_OR_FOLLOWER;
    return ErrorCode.NONE;
  }

  /**
   * Applies the leader and epoch that a response reports. Returns whether the caller may use the
   * rest of the response, which is the case if it has no error and belongs to the current epoch
   * (Kafka: maybeHandleCommonResponse).
   */
  observeResponse(error: number, leaderId: number, epoch: number, nodes: readonly NodeAddress[]): boolean {
    const { quorum } = this;
    if (epoch < quorum.epoch || error === ErrorCode.UNKNOWN_LEADER_EPOCH) return false;
    const isNewer = epoch > quorum.epoch || (leaderId >= 0 && quorum.state.leaderId === null);
    if (isNewer || error === ErrorCode.FENCED_LEADER_EPOCH || error === ErrorCode.NOT_LEADER_OR_FOLLOWER) {
      const wasBehind = epoch > quorum.epoch;
      this.observe(leaderId, epoch, this.owner.peers.endpointsFrom(leaderId, nodes));
      return error === ErrorCode.NONE && !wasBehind;
    }
    if (error === ErrorCode.NONE) return true;
    if (error !== ErrorCode.BROKER_NOT_AVAILABLE && error !== ErrorCode.INVALID_VOTER_KEY) {
      this.owner.ports.logger.warn("A controller returned an error.", { error: errorName(error), epoch });
    }
    return false;
  }

  /**
   * Applies another node's report about the leader of `epoch`. `leaderId` is −1 if that node does
   * not know the leader.
   */
  observe(leaderId: number, epoch: number, endpoints: readonly RaftEndpoint[]): void {
    const seen = this.quorum.observe(leaderId < 0 ? null : leaderId, epoch, endpoints, this.owner.clock.nowMs());
    if (seen === "conflict") {
      this.owner.ports.logger.error("Another node reports a different leader for this epoch of the metadata quorum.", {
        epoch,
        leader: leaderId,
        known: this.quorum.state.leaderId,
      });
    }
    this.storeChanges();
    this.owner.pollSoon();
  }

  stop(): void {
    this.store.stop();
  }

  encodeElection(election: ElectionState): Uint8Array {
    const { kraftVersion, voters } = this.owner.history;
    return encodeQuorumState(election, kraftVersion, this.owner.options.clusterId, voters.ids);
  }

  storeCopy(election: ElectionState, done: () => void): void {
    this.owner.standing.saveElection(election, done);
  }

  onElectionStored(): void {
    this.owner.pollSoon();
  }

  onElectionStoreFailed(error: DiskError): void {
    this.owner.fail(error);
  }
}
