import { Apis } from "../../protocol/apis.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import { DEBUGGING_REPLICA, type ListOffsetsResponse } from "../../protocol/messages/02-list-offsets.ts";
import type { Input } from "../../protocol/schema.ts";
import { ListOffsetsQuery, type OffsetReader, OffsetSpec } from "../../replication/operations/list-offsets.ts";
import { API_RULES } from "../../security/authorizer-rules.ts";
import { authorize } from "../front/access.ts";
import { handler } from "../front/handler.ts";
import type { ConnectionObserver, Request } from "../front/request.ts";
import type { BrokerScope } from "../front/scope.ts";

type ListOffsets = typeof Apis.ListOffsets;
type TopicResponse = NonNullable<Input<typeof ListOffsetsResponse>["topics"]>[number];

/** Number of partitions that one request searches at a time. Each search holds at least a batch in memory. */
const MAX_SEARCHES = 32;
const READ_COMMITTED = 1;
/** First version in which a response contains the leader epoch of the record's batch. */
const LEADER_EPOCH_VERSION = 4;

/** First version that supports each special offset. */
const SPECIAL_OFFSETS_FROM: ReadonlyMap<number, number> = new Map<number, number>([
  [OffsetSpec.LATEST, 1],
  [OffsetSpec.EARLIEST, 1],
  [OffsetSpec.MAX_TIMESTAMP, 7],
  [OffsetSpec.EARLIEST_LOCAL, 8],
  [OffsetSpec.LATEST_TIERED, 9],
  [OffsetSpec.EARLIEST_PENDING_UPLOAD, 11],
]);

/**
 * ListOffsets (key 2): finds offsets by timestamp, or special offsets such as the latest. A search
 * may have to read from disk.
 */
export const listOffsets = handler({
  api: Apis.ListOffsets,
  onBroker(request, scope) {
    new OffsetListing(request, scope).begin();
  },
});

class OffsetListing implements ConnectionObserver {
  private readonly request: Request<ListOffsets>;
  private readonly scope: BrokerScope;
  private readonly queries: PartitionQuery[] = [];
  private pendingCount = 0;
  private readonly searches: Iterator<void> = this.startQueries();
  private isCancelled = false;

  constructor(request: Request<ListOffsets>, scope: BrokerScope) {
    this.request = request;
    this.scope = scope;
  }

  begin(): void {
    this.advance();
    if (this.pendingCount > 0) this.request.connection.observe(this);
  }

  private advance(): void {
    while (this.pendingCount < MAX_SEARCHES && this.searches.next().done !== true) this.pendingCount++;
    if (this.pendingCount > 0) return;
    this.request.connection.unobserve(this);
    this.respond();
  }

  /** Starts the query of each partition, and yields after each one that has to wait. */
  private *startQueries(): Generator<void> {
    const { request, scope } = this;
    const { body, version } = request;
    const { replicas } = scope;
    const reader = toOffsetReader(body.replicaId, body.isolationLevel);
    const seen = new Set<string>();
    const duplicates = new Set<string>();
    for (const { name, partitions } of body.topics) {
      for (const { partitionIndex } of partitions) {
        const key = `${name}-${partitionIndex}`;
        if (seen.has(key)) duplicates.add(key);
        seen.add(key);
      }
    }
    for (const { name, partitions } of body.topics) {
      const isAllowed = authorize(request, scope, API_RULES.ListOffsets.topic, name);
      for (const { partitionIndex, currentLeaderEpoch, timestamp } of partitions) {
        const query = new PartitionQuery(this);
        query.owner = request.connection;
        this.queries.push(query);
        if (!isAllowed) {
          query.error = ErrorCode.TOPIC_AUTHORIZATION_FAILED;
          continue;
        }
        if (duplicates.has(`${name}-${partitionIndex}`)) {
          query.error = ErrorCode.INVALID_REQUEST;
          continue;
        }
        if (timestamp < 0 && version < (SPECIAL_OFFSETS_FROM.get(timestamp) ?? Number.POSITIVE_INFINITY)) {
          query.error = ErrorCode.UNSUPPORTED_VERSION;
          continue;
        }
        if (!query.begin(replicas, name, partitionIndex, currentLeaderEpoch, timestamp, reader, version)) yield;
      }
    }
  }

  onConnectionClosed(): void {
    this.isCancelled = true;
    for (const query of this.queries) query.cancel();
  }

  onListed(): void {
    this.pendingCount--;
    if (!this.isCancelled) this.request.run(() => this.advance());
  }

  private respond(): void {
    const topics: TopicResponse[] = [];
    let at = 0;
    for (const { name, partitions } of this.request.body.topics) {
      topics.push({
        name,
        partitions: partitions.map(({ partitionIndex }) => {
          const { error, offset, foundTimestamp, leaderEpoch, mayHideCommitted } = this.queries[at++];
          const result = { partitionIndex, errorCode: error, timestamp: foundTimestamp, offset, mayHideCommitted };
          return this.request.version >= LEADER_EPOCH_VERSION ? { ...result, leaderEpoch } : result;
        }),
      });
    }
    this.request.respond({ topics });
  }
}

class PartitionQuery extends ListOffsetsQuery {
  private readonly listing: OffsetListing;

  constructor(listing: OffsetListing) {
    super();
    this.listing = listing;
  }

  override onListed(): void {
    this.listing.onListed();
  }
}

function toOffsetReader(replicaId: number, isolationLevel: number): OffsetReader {
  if (replicaId >= 0) return "follower";
  if (replicaId === DEBUGGING_REPLICA) return "debug";
  return isolationLevel === READ_COMMITTED ? "committed" : "uncommitted";
}
