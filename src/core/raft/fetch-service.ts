import { METADATA_TOPIC_ID, ZERO_UUID } from "../base/uuid.ts";
import type { Ports } from "../ports/index.ts";
import type { Apis } from "../protocol/apis.ts";
import { ErrorCode } from "../protocol/errors.ts";
import { METADATA_TOPIC } from "../storage/files/file-names.ts";
import { LogRead } from "../storage/log-read.ts";
import type { AwakeClock } from "./awake-clock.ts";
import type { DurableElection } from "./election/durable-election.ts";
import { hasClusterIdMismatch } from "./election/election-requests.ts";
import type { FetchContacts } from "./fetch-contacts.ts";
import { FETCH_WAIT_MS } from "./liveness-times.ts";
import type { MajorityGate } from "./majority-gate.ts";
import type { Quorum } from "./quorum.ts";
import type { QuorumContact } from "./quorum-contact.ts";
import type { QuorumPeers } from "./quorum-peers.ts";
import type { RaftLog } from "./raft-log.ts";
import type { RaftOptions } from "./raft-options.ts";
import type { RaftRequest } from "./raft-request.ts";
import type { Standing } from "./standing.ts";
import type { VoterReports } from "./voters/voter-reports.ts";

type FetchRequest = RaftRequest<typeof Apis.Fetch>;
type FetchPartition = FetchRequest["body"]["topics"][number]["partitions"][number];

const MAX_FETCH_BYTES = 8 * 1024 * 1024;
const MIN_NODE_ENDPOINTS_VERSION = 16;
/**
 * Maximum number of fetches that can wait for new records. Additional fetches get an empty response
 * immediately.
 */
const MAX_WAITING_FETCHES = 10_000;

interface DelayedFetch {
  readonly request: FetchRequest;
  readonly partition: FetchPartition;
  readonly deadlineMs: number;
}

/** The part of `RaftNode` that `FetchService` uses. */
export interface FetchServiceOwner {
  readonly ports: Ports;
  readonly clock: AwakeClock;
  readonly options: RaftOptions;
  readonly quorum: Quorum;
  readonly raftLog: RaftLog;
  readonly peers: QuorumPeers;
  readonly election: DurableElection;
  readonly standing: Standing;
  readonly reports: VoterReports;
  readonly gate: MajorityGate;
  readonly contact: QuorumContact;
  /** Called with the end offset of the committed records (exclusive). */
  onHighWatermark(offset: number): void;
}

export interface HighWatermarkListener {
  /** Called for each fetch, with the high watermark that the fetching node knows. */
  onHighWatermarkReported(nodeId: number, highWatermark: number): void;
}

/**
 * Handles metadata log fetches from followers and observers (Kafka: handleFetchRequest). Only a
 * leader returns records.
 */
export class FetchService {
  readonly contacts: FetchContacts;
  listener: HighWatermarkListener | null = null;
  private readonly node: FetchServiceOwner;
  private waiting: DelayedFetch[] = [];
  /**
   * Whether the log has grown, or the high watermark has advanced, since the waiting fetches were
   * last checked.
   */
  private hasLogAdvanced = false;
  private wasWithholding = false;

  constructor(node: FetchServiceOwner, contacts: FetchContacts) {
    this.contacts = contacts;
    this.node = node;
  }

  serve(request: FetchRequest): void {
    const { node } = this;
    const { body } = request;
    if (hasClusterIdMismatch(node, body.clusterId)) {
      node.election.reply(request, { errorCode: ErrorCode.INCONSISTENT_CLUSTER_ID });
      return;
    }
    const topic = body.topics.length === 1 ? body.topics[0] : null;
    const partition = topic?.partitions.length === 1 ? topic.partitions[0] : null;
    if (request.version < 13 || topic?.topicId !== METADATA_TOPIC_ID || partition?.partition !== 0) {
      node.election.reply(request, { errorCode: ErrorCode.INVALID_REQUEST });
      return;
    }
    const { fetchOffset, lastFetchedEpoch, currentLeaderEpoch } = partition;
    if (body.maxWaitMs < 0 || fetchOffset < 0 || lastFetchedEpoch < 0 || lastFetchedEpoch > currentLeaderEpoch) {
      this.respond(request, ErrorCode.INVALID_REQUEST);
      return;
    }
    this.contacts.onFetch(fetchingReplicaId(request));
    node.reports.onFetch(fetchingReplicaId(request), body.voterReport);
    this.listener?.onHighWatermarkReported(fetchingReplicaId(request), partition.highWatermark);
    this.respondOrWait(
      { request, partition, deadlineMs: node.clock.nowMs() + Math.min(body.maxWaitMs, FETCH_WAIT_MS) },
      true,
    );
  }

  onAppended(): void {
    this.hasLogAdvanced = true;
  }

  onHighWatermark(): void {
    this.hasLogAdvanced = true;
  }

  /**
   * Responds to the waiting fetches that have timed out, or to all waiting fetches if there are new
   * records or a new high watermark. Returns the time of the next poll.
   */
  poll(now: number): number {
    let next = Number.POSITIVE_INFINITY;
    const isWithholding = this.servedEndOffset < this.node.raftLog.endOffset;
    if (this.wasWithholding && !isWithholding) this.hasLogAdvanced = true;
    this.wasWithholding = isWithholding;
    // Fetches keep waiting while `MajorityGate` is closed. The fetch that completes a majority
    // triggers another call to this method.
    if (this.waiting.length === 0 || !this.node.gate.isOpen(now)) return next;
    const waiting = this.waiting;
    const { hasLogAdvanced } = this;
    this.waiting = [];
    this.hasLogAdvanced = false;
    for (const each of waiting) {
      const isDue = now >= each.deadlineMs || this.contacts.isStale(fetchingReplicaId(each.request));
      if (hasLogAdvanced || isDue) this.respondOrWait(each, false);
      else this.waiting.push(each);
    }
    for (const each of this.waiting) next = Math.min(next, each.deadlineMs);
    return next;
  }

  /** Responds to all waiting fetches. Called when this node is no longer the leader. */
  completeAll(): void {
    const waiting = this.waiting;
    this.waiting = [];
    for (const each of waiting) this.respondOrWait(each, false);
  }

  stop(): void {
    this.waiting = [];
  }

  /**
   * End of the records that other nodes may fetch. The only voter withholds the record that adds a second one until it
   * is on its disk. So if another node has voters that it lacks, its disk has forgotten them (`callerVerdict`).
   */
  private get servedEndOffset(): number {
    const { raftLog, standing, quorum } = this.node;
    const { state, voters } = quorum;
    const offset = raftLog.history.votersOffset ?? -1;
    if (state.name !== "leader" || offset < Math.max(state.epochStartOffset, standing.durableOffset))
      return raftLog.endOffset;
    return voters.size === 2 && raftLog.history.votersAt(offset - 1).size === 1 ? offset : raftLog.endOffset;
  }

  private respondOrWait(fetch: DelayedFetch, mayWait: boolean): void {
    const { node } = this;
    const { request, partition } = fetch;
    const leaderError = node.election.leaderError(partition.currentLeaderEpoch);
    const { state } = node.quorum;
    if (leaderError !== ErrorCode.NONE || state.name !== "leader") {
      this.respond(request, leaderError);
      return;
    }
    const { fetchOffset, lastFetchedEpoch } = partition;
    const { raftLog } = node;
    const validity = raftLog.validateOffsetAndEpoch(fetchOffset, lastFetchedEpoch);
    if (validity.kind === "diverging") {
      this.respond(request, ErrorCode.NONE, { divergingEpoch: { epoch: validity.epoch, endOffset: validity.offset } });
      return;
    }
    if (validity.kind === "snapshot") {
      this.respond(request, ErrorCode.NONE, {
        snapshotId: { endOffset: validity.id.offset, epoch: validity.id.epoch },
      });
      return;
    }
    if (mayWait) {
      const replica = { id: fetchingReplicaId(request), directoryId: partition.replicaDirectoryId };
      const now = node.clock.nowMs();
      const mayAdvance = state.onFetch(replica, fetchOffset, raftLog.endOffset, now, node.ports.clock.wallMs());
      node.contact.onFetchedFrom(state);
      node.contact.onLeaderEndOffset(raftLog.endOffset);
      if (mayAdvance && state.advanceHighWatermark()) node.onHighWatermark(state.highWatermark);
    }
    if (mayWait && this.waiting.length < MAX_WAITING_FETCHES && !node.gate.isOpen(node.clock.nowMs())) {
      this.waiting.push(fetch);
      return;
    }
    const maxOffset = this.servedEndOffset;
    if (fetchOffset < maxOffset) {
      new FetchRead(this, fetch).start(node, maxOffset);
      return;
    }
    const isStale = partition.highWatermark < state.highWatermark || this.contacts.isStale(fetchingReplicaId(request));
    const mustWait = mayWait && !isStale && request.body.maxWaitMs > 0 && this.waiting.length < MAX_WAITING_FETCHES;
    if (mustWait) this.waiting.push(fetch);
    else this.respond(request, ErrorCode.NONE);
  }

  /** Called when the log has been read for a fetch. `read` contains whole batches or an error. */
  onRead(fetch: DelayedFetch, read: LogRead): void {
    const { request } = fetch;
    const leaderError = this.node.election.leaderError(fetch.partition.currentLeaderEpoch);
    if (leaderError !== ErrorCode.NONE) this.respond(request, leaderError);
    else if (read.error !== 0) this.respond(request, ErrorCode.UNKNOWN_SERVER_ERROR);
    else this.respond(request, ErrorCode.NONE, { records: read.chunks });
  }

  /**
   * Sends a response. `records` is never null and the leader is always included, because Kafka's
   * followers rely on both.
   */
  private respond(
    request: FetchRequest,
    errorCode: ErrorCode,
    content: {
      readonly records?: readonly Uint8Array[];
      readonly divergingEpoch?: { readonly epoch: number; readonly endOffset: number };
      readonly snapshotId?: { readonly endOffset: number; readonly epoch: number };
    } = {},
  ): void {
    const { node } = this;
    const { state } = node.quorum;
    const partition = {
      partitionIndex: 0,
      errorCode,
      highWatermark: state.name === "leader" ? state.highWatermark : -1,
      logStartOffset: node.raftLog.startOffset,
      currentLeader: { leaderId: state.leaderId ?? -1, leaderEpoch: state.epoch },
      divergingEpoch: content.divergingEpoch,
      snapshotId: content.snapshotId,
      records: content.records ?? [],
    };
    this.contacts.onResponse(fetchingReplicaId(request));
    const known = node.standing.knownDirectoryOf(fetchingReplicaId(request));
    node.election.reply(request, {
      knownDirectoryId: known === request.body.topics[0].partitions[0].replicaDirectoryId ? ZERO_UUID : known,
      responses: [{ topic: METADATA_TOPIC, topicId: METADATA_TOPIC_ID, partitions: [partition] }],
      nodeEndpoints: request.version >= MIN_NODE_ENDPOINTS_VERSION ? node.peers.nodeEndpoints(request) : [],
    });
  }
}

function fetchingReplicaId({ version, body }: FetchRequest): number {
  return version >= 15 ? body.replicaState.replicaId : body.replicaId;
}

class FetchRead extends LogRead {
  private readonly service: FetchService;
  private readonly fetch: DelayedFetch;

  constructor(service: FetchService, fetch: DelayedFetch) {
    super();
    this.service = service;
    this.fetch = fetch;
  }

  start(node: FetchServiceOwner, maxOffset: number): void {
    const { request, partition } = this.fetch;
    this.startOffset = partition.fetchOffset;
    this.maxOffset = maxOffset;
    this.maxBytes = Math.max(0, Math.min(request.body.maxBytes, MAX_FETCH_BYTES));
    this.minOneBatch = true;
    if (node.raftLog.read(this)) this.service.onRead(this.fetch, this);
  }

  onLogRead(): void {
    this.service.onRead(this.fetch, this);
  }
}
