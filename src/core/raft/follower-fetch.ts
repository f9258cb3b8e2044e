import { EMPTY_BYTES } from "../base/bytes.ts";
import { METADATA_TOPIC_ID } from "../base/uuid.ts";
import { type AwakeMoment, currentAwakeMoment } from "../client/contact.ts";
import type { CallHandler, NoResponse } from "../client/peer-link.ts";
import { Apis, type ResponseOf } from "../protocol/apis.ts";
import { ErrorCode, errorName } from "../protocol/errors.ts";
import { METADATA_TOPIC } from "../storage/files/file-names.ts";
import type { AwakeClock } from "./awake-clock.ts";
import type { DurableElection } from "./election/durable-election.ts";
import { LeaderSearch, type LeaderSearchOwner } from "./election/leader-search.ts";
import { type CommittedBatch, HistoryCheck, type HistoryCheckOwner } from "./history-check.ts";
import { FETCH_WAIT_MS } from "./liveness-times.ts";
import type { Peer } from "./peers.ts";
import type { QuorumRole } from "./quorum.ts";
import type { QuorumContact } from "./quorum-contact.ts";
import { SnapshotDownload, type SnapshotDownloadOwner } from "./snapshots/snapshot-download.ts";
import type { Follower } from "./states/follower.ts";
import { AutoJoin, type AutoJoinOwner } from "./voters/auto-join.ts";
import type { VoterReports } from "./voters/voter-reports.ts";
import { VoterUpdate, type VoterUpdateOwner } from "./voters/voter-update.ts";
import type { VoterViewField } from "./voters/voter-view.ts";

/** First version of Fetch that has the replica's id in `replicaState`. */
const MIN_FETCH_VERSION = 15;
/** Delay between requests while searching for the leader, in ms. */
const SEARCH_MS = 50;
/**
 * Limits for fetches sent while searching for the leader. The receiving node responds immediately.
 */
const SEARCH_BYTES = 65_536;
const SEARCH_TIMEOUT_MS = 1000;
const UPDATE_RETRY_FACTOR = 1.5;
/** Value of `ticketInFlight` while no fetch is in flight. */
const NONE = 0;

type FetchPartition = ResponseOf<typeof Apis.Fetch>["responses"][number]["partitions"][number];

/** The part of `RaftNode` that `FollowerFetch` uses. */
export interface FollowerFetchOwner
  extends LeaderSearchOwner,
    AutoJoinOwner,
    VoterUpdateOwner,
    SnapshotDownloadOwner,
    HistoryCheckOwner {
  readonly clock: AwakeClock;
  readonly election: DurableElection;
  readonly contact: QuorumContact;
  readonly reports: VoterReports;
  readonly voterView: VoterViewField | null;
  readonly retryBackoffMs: number;
  /** Called with the end offset of the committed records (exclusive). */
  onHighWatermark(offset: number): void;
}

/**
 * Fetches the metadata log from the leader, as a follower or an observer. This includes finding the
 * leader, truncating diverging records, downloading snapshots, and sending this voter's endpoints
 * to each new leader. One fetch is in flight at a time. It is sent only when all appended records
 * are on disk, because the leader counts every record below the fetch offset as replicated.
 */
export class FollowerFetch {
  private readonly node: FollowerFetchOwner;
  private readonly maxFetchBytes: number;
  private readonly maxSnapshotBytes: number;
  /**
   * Ticket (sequence number) of the fetch in flight. A response with a different ticket belongs to
   * a fetch that was abandoned because the leader changed.
   */
  private ticketInFlight: number = NONE;
  /** Node that the last fetch was sent to. */
  private fetchPeer: Peer | null = null;
  private lastTicket: number = NONE;
  /** Earliest time of the next fetch, measured by `AwakeClock`. */
  private notBeforeMs = 0;
  private readonly search: LeaderSearch;
  private readonly history: HistoryCheck;
  private download: SnapshotDownload | null = null;
  private readonly voterUpdate: VoterUpdate;
  private readonly autoJoin: AutoJoin;
  private polledState: QuorumRole | null = null;

  constructor(node: FollowerFetchOwner, fetchTimeoutMs: number) {
    this.node = node;
    this.maxFetchBytes = node.options.config.number("controller.quorum.fetch.max.bytes");
    this.maxSnapshotBytes = node.options.config.number("controller.quorum.fetch.snapshot.max.bytes");
    this.search = new LeaderSearch(node);
    this.history = new HistoryCheck(node);
    this.voterUpdate = new VoterUpdate(node, fetchTimeoutMs * UPDATE_RETRY_FACTOR);
    this.autoJoin = new AutoJoin(node, fetchTimeoutMs);
  }

  /** Sends the requests that are due. Returns the time of the next poll. */
  poll(now: number): number {
    const { node } = this;
    const { state } = node.quorum;
    if (this.download !== null && this.download.round !== state) this.abortDownload();
    this.closeSilentConnection(now);
    if (state.name !== "follower" && state.name !== "unattached") return Number.POSITIVE_INFINITY;
    const { fetches, searches } = node.standing.rules;
    if (!(state.name === "follower" ? fetches : searches)) return Number.POSITIVE_INFINITY;
    if (state !== this.polledState) {
      this.polledState = state;
      // Contact a new leader immediately, without the delay that applies while searching for a
      // leader.
      if (state.name === "follower") this.notBeforeMs = now;
      this.ticketInFlight = NONE;
    }
    const nextPollMs = state.name === "follower" ? this.pollUpdates(state, now) : Number.POSITIVE_INFINITY;
    if (this.ticketInFlight !== NONE && state.name === "follower" && now < state.fetchTimeoutAtMs) {
      return Math.min(nextPollMs, state.fetchTimeoutAtMs);
    }
    if (this.ticketInFlight !== NONE || this.download?.isBusy === true) return nextPollMs;
    // Do not fetch until all records are on disk, because the leader would count them as
    // replicated. `onLogFlushed` triggers the next call to this method.
    if (!node.standing.isLogDamaged && node.standing.durableOffset < node.raftLog.endOffset) return nextPollMs;
    if (now < this.notBeforeMs) return Math.min(nextPollMs, this.notBeforeMs);
    const peer = this.search.next(state, now);
    if (peer === null) return nextPollMs;
    if (now < peer.notBeforeMs) return Math.min(nextPollMs, peer.notBeforeMs);
    this.send(peer, state);
    return nextPollMs;
  }

  stop(): void {
    this.abortDownload();
  }

  /**
   * Closes the connection to a silent leader. A response on that connection would come too late,
   * because TCP backs off exponentially after packet loss.
   */
  private closeSilentConnection(now: number): void {
    const { polledState: state, fetchPeer } = this;
    if (
      this.ticketInFlight === NONE ||
      fetchPeer === null ||
      state?.name !== "follower" ||
      state.waitingSinceMs === null
    )
      return;
    if (now >= state.fetchTimeoutAtMs && this.search.leaderOf(state) === fetchPeer) fetchPeer.abandon();
  }

  onPeerData(peer: Peer, now: number): void {
    if (this.ticketInFlight !== NONE && peer === this.fetchPeer) this.node.quorum.onPartialResponse(now);
  }

  private abortDownload(): void {
    this.download?.stop();
    this.download = null;
  }

  private send(peer: Peer, state: QuorumRole): void {
    const { node } = this;
    const { raftLog, standing } = node;
    const isCheckDue = state.name === "follower" && !standing.isLogDamaged && this.history.isDue(state.epoch);
    const checked = isCheckDue ? this.history.batchToFetch() : null;
    if (isCheckDue && checked === null) return;
    const end = standing.isLogDamaged
      ? { offset: 0, epoch: 0 }
      : { offset: raftLog.endOffset, epoch: raftLog.lastFetchedEpoch };
    const { offset: fetchOffset, epoch: lastFetchedEpoch } = checked ?? end;
    this.ticketInFlight = ++this.lastTicket;
    this.fetchPeer = peer;
    if (this.download !== null) {
      this.sendFetchSnapshot(peer, this.download);
      return;
    }
    const isToLeader = state.name === "follower" && peer === this.search.leaderOf(state);
    const partition = {
      partition: 0,
      currentLeaderEpoch: state.epoch,
      fetchOffset,
      lastFetchedEpoch,
      logStartOffset: -1,
      partitionMaxBytes: 0,
      replicaDirectoryId: node.localVoter.directoryId,
      highWatermark: raftLog.highWatermark > 0 ? raftLog.highWatermark : -1,
    };
    const body = {
      clusterId: node.options.clusterId,
      replicaState: { replicaId: node.localVoter.id, replicaEpoch: -1 },
      // The leader must respond to the first fetch, and to the first after a stall, immediately, so that the
      // response confirms contact.
      maxWaitMs: isToLeader && state.hasFetched && !node.contact.isStale ? node.quorum.times.fetchWaitMs : 0,
      minBytes: 0,
      maxBytes: isToLeader && checked === null ? this.maxFetchBytes : Math.min(SEARCH_BYTES, this.maxFetchBytes),
      topics: [{ topicId: METADATA_TOPIC_ID, topic: METADATA_TOPIC, partitions: [partition] }],
      voterReport: node.options.config.isController ? node.reports.own : null,
      voterView: isToLeader && state.hasFetched ? null : node.voterView,
    };
    const sentAt = currentAwakeMoment(node.ports);
    const call = new FetchCall(this, this.ticketInFlight, peer, state, fetchOffset, checked, sentAt);
    const timeoutMs = isToLeader ? node.requestTimeoutMs + FETCH_WAIT_MS : SEARCH_TIMEOUT_MS;
    node.election.whenDurable(() => {
      this.startResponseTimeout(peer, state);
      peer.link.callNewest(Apis.Fetch, body, call, Apis.Fetch.maxVersion, timeoutMs, MIN_FETCH_VERSION);
    });
  }

  private sendFetchSnapshot(peer: Peer, download: SnapshotDownload): void {
    const { node } = this;
    const { id, position } = download;
    const partition = {
      partition: 0,
      currentLeaderEpoch: node.quorum.epoch,
      snapshotId: { endOffset: id.offset, epoch: id.epoch },
      position,
      replicaDirectoryId: node.localVoter.directoryId,
    };
    const body = {
      clusterId: node.options.clusterId,
      replicaId: node.localVoter.id,
      maxBytes: this.maxSnapshotBytes,
      topics: [{ name: METADATA_TOPIC, partitions: [partition] }],
    };
    const call = new FetchSnapshotCall(this, this.ticketInFlight, peer, download);
    node.election.whenDurable(() => {
      this.startResponseTimeout(peer, node.quorum.state);
      peer.link.callNewest(Apis.FetchSnapshot, body, call);
    });
  }

  private startResponseTimeout(peer: Peer, state: QuorumRole): void {
    const { node } = this;
    if (state !== node.quorum.state || state.name !== "follower" || this.search.leaderOf(state) !== peer) return;
    node.quorum.onFetchSent(node.clock.nowMs());
    node.pollSoon();
  }

  /** Called when the connection to a peer breaks, or the peer refuses it or a fetch. */
  onPeerGone(peer: Peer, now: number): void {
    const { node } = this;
    const { state } = node.quorum;
    if (state.name !== "follower" || this.search.leaderOf(state) !== peer) return;
    const isNewLoss = !state.hasLostLeader;
    node.quorum.onNoLeader(now);
    // If an observer already knew that the leader was lost, another refused connection does not
    // restart its search for a leader.
    if (isNewLoss || node.quorum.isVoter) this.search.restart();
  }

  /** Ends the fetch in flight if `ticket` belongs to it. Returns whether the ticket matched. */
  endFetch(ticket: number): boolean {
    if (ticket !== this.ticketInFlight) return false;
    this.ticketInFlight = NONE;
    return true;
  }

  onNoResponse(peer: Peer, why: NoResponse): void {
    const { node } = this;
    const now = node.clock.nowMs();
    peer.failRequest("fetch", why);
    peer.backOff(now + (why === "unsupported" ? node.requestTimeoutMs : node.retryBackoffMs));
    this.search.advance();
    node.pollSoon();
  }

  onFetch(call: FetchCall, response: ResponseOf<typeof Apis.Fetch>): void {
    const { node } = this;
    const { peer, state: sentIn, fetchOffset, checked } = call;
    const now = node.clock.nowMs();
    const topic = response.responses.length === 1 ? response.responses[0] : null;
    const partition = topic?.partitions.length === 1 ? topic.partitions[0] : null;
    if (
      response.errorCode !== ErrorCode.NONE ||
      topic?.topicId !== METADATA_TOPIC_ID ||
      partition?.partitionIndex !== 0
    ) {
      this.onFetchError(peer, now, errorName(response.errorCode));
      return;
    }
    if (node.standing.onKnownAs(response.knownDirectoryId)) return;
    const { leaderId, leaderEpoch } = partition.currentLeader;
    const { errorCode } = partition;
    const isUsable = node.election.observeResponse(errorCode, leaderId, leaderEpoch, response.nodeEndpoints);
    const { state } = node.quorum;
    // An observer that was searching for the leader may use the response that named the leader.
    const isCurrent = state === sentIn || (sentIn.name === "unattached" && sentIn.epoch === leaderEpoch);
    if (!isUsable || !isCurrent || state.name !== "follower" || state.leaderId !== leaderId) {
      this.onNotLeader(peer, errorCode, leaderId, now);
      return;
    }
    node.contact.onFetched(call.sentAt);
    if (node.standing.isLogDamaged) {
      node.standing.replaceDamagedLog();
      node.quorum.onFetched(now);
    } else if (checked !== null) {
      const isSnapshot = partition.snapshotId.endOffset >= 0;
      this.history.onFetched(state.epoch, leaderId, checked, isSnapshot ? null : (partition.records ?? EMPTY_BYTES));
      node.quorum.onFetched(now);
    } else if (!this.history.isDue(state.epoch)) {
      if (node.raftLog.endOffset === fetchOffset && this.apply(state, partition, now)) node.quorum.onFetched(now);
      else this.notBeforeMs = now + SEARCH_MS;
    }
    node.pollSoon();
  }

  private onNotLeader(peer: Peer, errorCode: number, leaderId: number, now: number): void {
    const { node } = this;
    const { state } = node.quorum;
    if (state.name === "follower" && !state.hasLostLeader && this.search.leaderOf(state) === peer) {
      const isNotLeader = errorCode === ErrorCode.NOT_LEADER_OR_FOLLOWER;
      // The leader itself has reported that it is no longer the leader in this epoch.
      if (isNotLeader && (leaderId === state.leaderId || leaderId < 0)) node.quorum.onNoLeader(now);
      this.notBeforeMs = isNotLeader || errorCode !== ErrorCode.NONE ? now + SEARCH_MS : now;
    } else {
      this.notBeforeMs = state.name === "follower" && !state.hasLostLeader ? now : now + SEARCH_MS;
    }
    this.search.advance();
    node.election.storeChanges();
    node.pollSoon();
  }

  private onFetchError(peer: Peer, now: number, error: string): void {
    const { node } = this;
    node.ports.logger.warn("A fetch of the metadata log failed.", {
      host: peer.endpoint.host,
      port: peer.endpoint.port,
      error,
    });
    peer.backOff(now + node.requestTimeoutMs / 4);
    // A leader that refuses fetches is as good as gone, but its responses would keep postponing the election.
    this.onPeerGone(peer, now);
    this.search.advance();
    node.pollSoon();
  }

  /** Applies the leader's response. Returns whether the response was usable. */
  private apply(state: Follower, partition: FetchPartition, now: number): boolean {
    const { node } = this;
    const { divergingEpoch, snapshotId } = partition;
    if (divergingEpoch.epoch >= 0) return this.truncate(divergingEpoch.epoch, divergingEpoch.endOffset);
    if (snapshotId.endOffset >= 0 || snapshotId.epoch >= 0) {
      return this.startDownload(state, snapshotId.endOffset, snapshotId.epoch);
    }
    const records = partition.records;
    if (records !== null && records.length > 0) {
      const error = node.raftLog.appendAsFollower(records, state.epoch);
      if (error !== null) {
        node.ports.logger.warn("Failed to append records from the metadata quorum leader.", {
          error,
        });
        return false;
      }
    }
    node.onHighWatermark(partition.highWatermark);
    node.standing.onFetched(partition.highWatermark);
    if (partition.highWatermark >= 0)
      node.contact.onLeaderEndOffset(Math.max(partition.highWatermark, node.raftLog.endOffset));
    this.notBeforeMs = now;
    return true;
  }

  /**
   * Truncates the log to the last offset at which it can match the leader's log. If the logs still
   * diverge there, the next fetch truncates further.
   */
  private truncate(epoch: number, endOffset: number): boolean {
    const { node } = this;
    const { raftLog } = node;
    const own = raftLog.endOffsetForEpoch(epoch);
    const offset = own.epoch === epoch ? Math.min(own.offset, endOffset) : own.offset;
    const to = Math.min(offset, raftLog.endOffset);
    if (to < Math.max(raftLog.highWatermark, node.standing.committedOffset) || to < raftLog.startOffset) {
      node.ports.logger.error("Ignored the leader's request to truncate committed records of the metadata log.", {
        offset: to,
        highWatermark: raftLog.highWatermark,
        divergingEpoch: epoch,
        divergingEndOffset: endOffset,
      });
      return false;
    }
    node.ports.logger.info("Truncating the metadata log to match the leader's log.", {
      offset: to,
      end: raftLog.endOffset,
      divergingEpoch: epoch,
      divergingEndOffset: endOffset,
    });
    if (!node.standing.beforeTruncation(to)) return false;
    raftLog.truncateTo(to);
    return true;
  }

  private startDownload(round: Follower, offset: number, epoch: number): boolean {
    const { node } = this;
    if (offset < 0 || epoch < 0 || offset < node.raftLog.highWatermark) {
      node.ports.logger.error("The leader offered an unusable metadata snapshot.", { offset, epoch });
      return false;
    }
    if (node.raftLog.snapshots.find({ offset, epoch }) !== null) {
      node.adoptSnapshot({ offset, epoch });
      return true;
    }
    node.ports.logger.info("Fetching a metadata snapshot from the leader.", { offset, epoch });
    this.download = SnapshotDownload.start(node, round, { offset, epoch }, (download) => {
      if (this.download === download) this.download = null;
    });
    return this.download !== null;
  }

  onSnapshotPart(peer: Peer, download: SnapshotDownload, response: ResponseOf<typeof Apis.FetchSnapshot>): void {
    const { node } = this;
    const now = node.clock.nowMs();
    const topic = response.topics.length === 1 ? response.topics[0] : null;
    const partition = topic?.partitions.length === 1 ? topic.partitions[0] : null;
    if (response.errorCode !== ErrorCode.NONE || topic?.name !== METADATA_TOPIC || partition?.index !== 0) {
      this.abortDownload();
      this.onFetchError(peer, now, errorName(response.errorCode));
      return;
    }
    const { leaderId, leaderEpoch } = partition.currentLeader;
    const { errorCode } = partition;
    const isMissing = errorCode === ErrorCode.SNAPSHOT_NOT_FOUND || errorCode === ErrorCode.POSITION_OUT_OF_RANGE;
    const isUsable = node.election.observeResponse(
      isMissing ? ErrorCode.NONE : errorCode,
      leaderId,
      leaderEpoch,
      response.nodeEndpoints,
    );
    if (this.download !== download || node.quorum.state !== download.round) {
      node.pollSoon();
      return;
    }
    if (!isUsable) {
      this.notBeforeMs = now + SEARCH_MS;
      // The search may have led to another controller, which would refuse for ever.
      this.search.advance();
    } else if (isMissing || !download.append(partition)) {
      // The leader has replaced the snapshot or sent an unexpected chunk, so start again with a
      // normal fetch.
      this.abortDownload();
      this.notBeforeMs = now + SEARCH_MS;
      node.quorum.onFetched(now);
    } else {
      node.quorum.onFetched(now);
    }
    node.pollSoon();
  }

  private pollUpdates(state: Follower, now: number): number {
    const peer = this.search.leaderOf(state);
    return Math.min(this.voterUpdate.poll(state, peer, now), this.autoJoin.poll(state, peer, now));
  }
}

class FetchCall implements CallHandler<typeof Apis.Fetch> {
  private readonly owner: FollowerFetch;
  readonly peer: Peer;
  readonly state: QuorumRole;
  readonly fetchOffset: number;
  /** The batch that this fetch asks for if it is a `HistoryCheck`; otherwise null. */
  readonly checked: CommittedBatch | null;
  readonly sentAt: AwakeMoment;
  private readonly ticket: number;

  constructor(
    owner: FollowerFetch,
    ticket: number,
    peer: Peer,
    state: QuorumRole,
    fetchOffset: number,
    checked: CommittedBatch | null,
    sentAt: AwakeMoment,
  ) {
    this.owner = owner;
    this.ticket = ticket;
    this.peer = peer;
    this.state = state;
    this.fetchOffset = fetchOffset;
    this.checked = checked;
    this.sentAt = sentAt;
  }

  onResponse(response: ResponseOf<typeof Apis.Fetch>): void {
    if (this.owner.endFetch(this.ticket)) this.owner.onFetch(this, response);
  }

  onNoResponse(why: NoResponse): void {
    this.owner.endFetch(this.ticket);
    this.owner.onNoResponse(this.peer, why);
  }
}

class FetchSnapshotCall implements CallHandler<typeof Apis.FetchSnapshot> {
  private readonly owner: FollowerFetch;
  private readonly ticket: number;
  private readonly peer: Peer;
  private readonly download: SnapshotDownload;

  constructor(owner: FollowerFetch, ticket: number, peer: Peer, download: SnapshotDownload) {
    this.owner = owner;
    this.ticket = ticket;
    this.peer = peer;
    this.download = download;
  }

  onResponse(response: ResponseOf<typeof Apis.FetchSnapshot>): void {
    if (this.owner.endFetch(this.ticket)) this.owner.onSnapshotPart(this.peer, this.download, response);
  }

  onNoResponse(why: NoResponse): void {
    this.owner.endFetch(this.ticket);
    this.owner.onNoResponse(this.peer, why);
  }
}
