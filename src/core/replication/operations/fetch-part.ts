import type { Uuid } from "../../base/uuid.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import type { Removal } from "../../storage/kept/kept-source.ts";
import { type AbortedTransaction, LogRead } from "../../storage/log-read.ts";
import type { Partition } from "../partition.ts";
import type { SessionPart } from "../partition-waits.ts";
import type { RemoteReplica } from "../remote-replica.ts";
import { countedEnd } from "../replica-rules.ts";
import { type CleaningReport, type CompactionNotice, isSameAgreement } from "../tombstone-agreement.ts";
import { EmptyBatches } from "./empty-batches.ts";
import type { FetchOperation } from "./fetch-operation.ts";
import type { WatchedParts } from "./watched-parts.ts";

/**
 * A partition in a fetch, with its request and response fields. In a fetch session, the object
 * exists as long as the session contains the partition.
 */
export class FetchPart extends LogRead {
  /** Topic name. Empty if the client sent a topic id. */
  readonly topic: string;
  /** Topic id. Empty if the client sent a name. */
  readonly topicId: Uuid;
  /** The name that `topicId` had when this session last found its replica; empty if it never has. */
  knownTopic = "";
  readonly index: number;
  fetchOffset = 0;
  /** End of a follower's synced records. It is below `fetchOffset` only if the follower fetches ahead. */
  durableOffset: number = Number.POSITIVE_INFINITY;
  /**
   * Maximum bytes for this partition, from the request. `maxBytes` may be lower, because the whole
   * fetch has a limit too.
   */
  partitionMaxBytes = 0;
  /** Leader epoch known to the reader; −1 if it sent none. */
  currentLeaderEpoch = -1;
  lastFetchedEpoch = -1;
  followerLogStart = -1;
  cleaning: CleaningReport | null = null;
  /** Whether the follower states that all its records below the fetch offset are committed. */
  isWitness = false;
  /** Whether the client may not read the partition. */
  isDenied = false;

  errorCode: number = ErrorCode.NONE;
  /** Whether the topic or partition is unknown and was also unknown in earlier fetches. */
  isUnknown = false;
  highWatermark = -1;
  lastStableOffset = -1;
  logStart = -1;
  /** Epoch after which the reader's log diverges from the leader's; −1 if it does not diverge. */
  divergingEpoch = -1;
  divergingEndOffset = -1;
  /** Null for consumers, and for logs that compaction does not concern. */
  compaction: CompactionNotice | null = null;
  /** The removed records that a follower must keep for an undo; null if there are none. */
  kept: Removal | null = null;
  /** Current leader to return with NOT_LEADER_OR_FOLLOWER or FENCED_LEADER_EPOCH; −1 if unknown. */
  leaderId = -1;
  leaderEpoch = -1;
  /** Broker from which the consumer should fetch instead; −1 for this broker. */
  preferredReadReplica = -1;
  aborted: readonly AbortedTransaction[] | null = null;
  readonly emptyBatches = new EmptyBatches();

  /** Values that were last sent to the session's client. */
  sentHighWatermark = -1;
  sentLogStart = -1;
  sentCompaction: CompactionNotice | null = null;
  sentError: number = ErrorCode.NONE;

  /** The partition, and its leader epoch when the read was prepared. */
  partition: Partition | null = null;
  readEpoch = -1;
  operation: FetchOperation | null = null;

  /** The partitions of the session; null for a fetch without a session. */
  watched: WatchedParts | null = null;
  /** Whether `watched.due` contains this part. */
  isDue = false;
  /** Whether the partition has changed since it was last checked. */
  isStale = false;
  /** The leader's view of the follower's state; null for a consumer. */
  replica: RemoteReplica | null = null;
  /** Leader epoch in which the follower's log has matched up to `fetchOffset`; −1 if that is not known. */
  matchedEpoch = -1;
  /** Whether the current read is limited in favour of other partitions (see `BulkWrites`). */
  givesWay = false;

  constructor(topic: string, topicId: Uuid, index: number) {
    super();
    this.topic = topic;
    this.topicId = topicId;
    this.index = index;
  }

  /** Marks the partition as changed, so that the waiting fetch or the next fetch checks it. */
  markStale(): void {
    const { watched } = this;
    if (watched === null) return;
    this.isStale = true;
    if (this.isDue) return;
    this.isDue = true;
    watched.due.push(this);
  }

  /**
   * Called when records have been appended at `offset`. Until this append, a follower with all
   * records below `offset` was caught up.
   */
  onAppended(offset: number): void {
    const { replica, watched } = this;
    if (replica !== null && watched !== null) replica.updateCaughtUp(offset, watched.fetchedMs);
    this.markStale();
  }

  /** Counts a follower's notice, if the last fetch of this part is still what the leader knows of that follower. */
  onDurable(durableOffset: number, follower: { readonly replicaId: number; readonly replicaEpoch: number }): void {
    const { partition } = this;
    const replica = partition?.replica(follower.replicaId);
    this.durableOffset = durableOffset;
    if (partition?.leaderEpoch !== this.matchedEpoch || replica?.lastFetchPart !== this) return;
    if (replica.brokerEpoch !== follower.replicaEpoch) return;
    const end = countedEnd(this.fetchOffset, durableOffset);
    partition.onFollowerFetch(replica, end, this.followerLogStart, replica.brokerEpoch);
  }

  /** Subscribes to changes in the partition. */
  subscribe(partition: Partition | null): void {
    if (this.watched === null || partition === this.partition) return;
    this.unsubscribe();
    this.subscribersOf(partition)?.push(this);
  }

  private subscribersOf(partition: Partition | null): SessionPart[] | undefined {
    return this.watched?.isFollower ? partition?.followerParts : partition?.consumerParts;
  }

  private unsubscribe(): void {
    const parts = this.subscribersOf(this.partition) ?? [];
    const at = parts.indexOf(this);
    if (at >= 0) parts.splice(at, 1);
  }

  leaveSession(): void {
    const { partition, replica, watched } = this;
    if (partition !== null && replica !== null && watched !== null) {
      replica.updateCaughtUp(partition.log?.appendEndOffset ?? -1, watched.fetchedMs);
    }
    this.unsubscribe();
    this.watched = null;
    this.isDue = false;
  }

  /**
   * Whether a follower is in sync and has all records, or a consumer has all that the leader has
   * committed and knows the log's offsets. If so, the partition need not be checked again until it
   * changes.
   */
  get isUpToDate(): boolean {
    if (this.watched?.isFollower) return this.replica?.inMaximalIsr === true && this.startOffset >= this.maxOffset;
    return this.partition?.isLeader === true && this.fetchOffset >= this.highWatermark && !this.hasChanged;
  }

  /**
   * Whether an incremental response must include the partition. Errors are always included, because
   * the client must handle them.
   */
  get hasChanged(): boolean {
    return (
      this.bytes > 0 ||
      this.mustRespondNow ||
      this.sentError !== ErrorCode.NONE ||
      this.highWatermark !== this.sentHighWatermark ||
      this.logStart !== this.sentLogStart ||
      !isSameAgreement(this.compaction, this.sentCompaction)
    );
  }

  resetResult(): void {
    this.clear();
    this.errorCode = ErrorCode.NONE;
    this.isUnknown = false;
    this.matchedEpoch = -1;
    this.highWatermark = -1;
    this.lastStableOffset = -1;
    this.logStart = -1;
    this.divergingEpoch = -1;
    this.compaction = null;
    this.kept = null;
    this.divergingEndOffset = -1;
    this.leaderId = -1;
    this.leaderEpoch = -1;
    this.preferredReadReplica = -1;
    this.aborted = null;
    this.emptyBatches.reset();
  }

  fail(errorCode: number): void {
    this.errorCode = errorCode;
    this.emptyBatches.reset();
    this.highWatermark = -1;
    this.lastStableOffset = -1;
    this.logStart = -1;
  }

  /**
   * Whether the response for this partition is final. Errors, divergence and preferred replicas are
   * returned immediately.
   */
  get mustRespondNow(): boolean {
    return this.errorCode !== ErrorCode.NONE || this.divergingEpoch >= 0 || this.preferredReadReplica >= 0;
  }

  override onLogRead(): void {
    this.operation?.onPartRead(this);
  }
}
