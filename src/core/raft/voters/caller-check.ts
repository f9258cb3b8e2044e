import { ZERO_UUID } from "../../base/uuid.ts";
import type { Ports } from "../../ports/index.ts";
import { Apis } from "../../protocol/apis.ts";
import type { Log } from "../../storage/log.ts";
import { StorageError } from "../../storage/storage-error.ts";
import type { Quorum } from "../quorum.ts";
import type { QuorumPeers } from "../quorum-peers.ts";
import type { RaftOptions } from "../raft-options.ts";
import type { RaftRequest } from "../raft-request.ts";
import type { Standing } from "../standing.ts";
import type { VoterPoll } from "./voter-poll.ts";
import type { RaftEndpoint } from "./voter-set.ts";
import { callerVerdict, type StandingState, type VoterView } from "./voter-verdict.ts";
import { presumedVoterView, readVoterView, type VoterViewField } from "./voter-view.ts";

/** Time for which the announcement of a leader without a view shows that its quorum exists, in ms. */
const RIVAL_MS = 60_000;

/** The part of `RaftNode` that `CallerCheck` uses. */
interface CallerCheckOwner {
  readonly ports: Ports;
  readonly options: RaftOptions;
  readonly log: Log;
  readonly quorum: Quorum;
  readonly peers: QuorumPeers;
  readonly standing: Standing;
  readonly voterPoll: VoterPoll;
  onRaftLogFailed(error: Error): void;
}

/** Applies what another node's log says about the voters, before this node responds to it or counts its answer. */
export class CallerCheck {
  private readonly node: CallerCheckOwner;
  /** The last leader without a view that was rejected. Its followers cannot be told from this node's own. */
  private rival: { readonly view: VoterView; readonly untilMs: number } | null = null;
  private hasReported = false;

  constructor(node: CallerCheckOwner) {
    this.node = node;
  }

  /** Returns whether a request may be served. It may not if it comes from another quorum with the same cluster id. */
  admits(request: RaftRequest): boolean {
    const { options, ports, standing } = this.node;
    const { clusterId, voterView = null } = request.body as { clusterId?: string; voterView?: VoterViewField | null };
    if (clusterId !== options.clusterId) return true;
    if (voterView !== null) return this.admitsView(voterView);
    if (standing.aloneSince === null && !standing.rules.asks) return true;
    const view = this.presumedView(request);
    if (view === null) return true;
    const isAdmitted = this.admitsPresumed(view);
    if (!isAdmitted && request.api.key === Apis.BeginQuorumEpoch.key)
      this.rival = { view, untilMs: ports.clock.monotonicMs() + RIVAL_MS };
    return isAdmitted;
  }

  /** Returns whether the node that sent this view may belong to this node's quorum. */
  admitsView(field: VoterViewField): boolean {
    const { quorum, peers, standing, voterPoll } = this.node;
    // A copy of this node may still name the original's address.
    if (field.nodeId === quorum.local.id) return true;
    const view = readVoterView(field, peers.listenerName);
    if (!this.apply(view, standing.state)) return false;
    voterPoll.onVoters(view, "reported");
    return true;
  }

  /** Like `admitsView`, for a node that sends none. */
  admitsPresumed(view: VoterView): boolean {
    const { standing, voterPoll } = this.node;
    const { isDynamic, state } = standing.facts;
    // A static voter does not poll the caller, because it would afterwards still take itself for the only one.
    if (!this.apply(view, isDynamic ? state : "whole")) return false;
    if (isDynamic) voterPoll.onVoters(view, "presumed");
    return true;
  }

  private apply(caller: VoterView, state: StandingState): boolean {
    const { standing, quorum } = this.node;
    const { aloneSince, loggedVoters: own } = standing;
    if (aloneSince === null) return true;
    const verdict = callerVerdict({ localId: quorum.local.id, state, own, aloneSince, caller });
    if (verdict === "ask") standing.onOtherVoters(caller.end);
    else if (verdict === "reject") this.reportOtherQuorum();
    else if (verdict === "rejoin") this.stopToRejoin(caller);
    return verdict === "serve" || verdict === "ask";
  }

  /** Returns what a request without a view shows of another quorum; null if it may come from this node's own. */
  private presumedView({ api, body }: RaftRequest): VoterView | null {
    const { quorum, peers, ports, standing } = this.node;
    const isStatic = !standing.facts.isDynamic;
    const rival = this.rival !== null && ports.clock.monotonicMs() < this.rival.untilMs ? this.rival.view : null;
    const viewOf = (id: number, epoch: number, endpoints: readonly RaftEndpoint[]): VoterView =>
      presumedVoterView(id, epoch, peers.endpointOf(endpoints), peers.listenerName);
    if (api.key === Apis.Fetch.key) {
      const { voterReport, replicaState, topics } = body as RaftRequest<typeof Apis.Fetch>["body"];
      const epoch = topics[0]?.partitions[0]?.currentLeaderEpoch ?? 0;
      // Only controllers send a report, and a static quorum has no controllers but its voters.
      return isStatic && voterReport !== null ? viewOf(replicaState.replicaId, epoch, []) : rival;
    }
    if (api.key === Apis.Vote.key) {
      const partition = (body as RaftRequest<typeof Apis.Vote>["body"]).topics[0]?.partitions[0];
      if (partition === undefined) return null;
      const { replicaId, replicaEpoch, voterDirectoryId, lastOffset, lastOffsetEpoch } = partition;
      const isForOtherDisk = voterDirectoryId !== ZERO_UUID && voterDirectoryId !== quorum.local.directoryId;
      if (standing.rules.asks && !isStatic) return lastOffset > 0 ? viewOf(replicaId, lastOffsetEpoch, []) : null;
      return isStatic || isForOtherDisk ? viewOf(replicaId, replicaEpoch, []) : rival;
    }
    if (api.key !== Apis.BeginQuorumEpoch.key && api.key !== Apis.EndQuorumEpoch.key) return null;
    const { topics, leaderEndpoints } = body as RaftRequest<
      typeof Apis.BeginQuorumEpoch | typeof Apis.EndQuorumEpoch
    >["body"];
    const partition = topics[0]?.partitions[0];
    return partition === undefined ? null : viewOf(partition.leaderId, partition.leaderEpoch, leaderEndpoints);
  }

  private reportOtherQuorum(): void {
    if (this.hasReported) return;
    this.hasReported = true;
    this.node.ports.logger.error(
      "This node is its own only voter, but another quorum has the same cluster id. If this node's disk is new, stop it, correct its voters, and empty and format the disk again.",
    );
  }

  private stopToRejoin({ end, voters }: VoterView): void {
    const { standing, log } = this.node;
    standing.giveUpHistory(end);
    const message =
      `This node has led the metadata quorum alone, but the real quorum has the voters ${voters.ids.join(", ")}. ` +
      "Its disk was formatted again or went back to an earlier state, and it could not reach them. " +
      "Start it again: it then sets its metadata and records aside, and rejoins them.";
    this.node.onRaftLogFailed(new StorageError("DAMAGED", log.directory, message));
  }
}
