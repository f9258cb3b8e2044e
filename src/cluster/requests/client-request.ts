import type { TopicsImage } from "../../core/metadata/image.ts";
import { Apis } from "../../core/protocol/apis.ts";
import type { Request } from "../../core/server/front/request.ts";
import { TOPIC_LISTS } from "../../core/server/front/topic-faults.ts";

/** A partition that a request names. */
export interface RequestedPartition {
  readonly topic: string;
  readonly partition: number;
  /** Offset that the request commits or fetches; null for other APIs. */
  readonly offset: number | null;
}

/** A request of a client, as a broker received it. */
export interface ClientRequest {
  /** Kafka's name for the API, such as "Produce". */
  readonly api: keyof typeof Apis;
  readonly version: number;
  /** Id of the broker that received the request. */
  readonly broker: number;
  /** Number of the client's connection, which is unique in the cluster. */
  readonly connection: number;
  readonly clientId: string;
  /** Group id; null if the API has none. */
  readonly group: string | null;
  /** Member id; null if the API has none, or the client has not joined yet. */
  readonly memberId: string | null;
  /** Transactional id; null outside transactions. */
  readonly transactionalId: string | null;
  /** The `acks` of a Produce request, where −1 means all; null for other APIs. */
  readonly acks: number | null;
  /**
   * The partitions of Produce, Fetch, ListOffsets, OffsetCommit, TxnOffsetCommit, OffsetForLeaderEpoch,
   * ShareFetch and ShareAcknowledge.
   */
  readonly partitions: readonly RequestedPartition[];
}

/** The fields in which the messages of different APIs carry the same things. */
interface Body {
  readonly groupId?: string;
  readonly memberId?: string;
  readonly transactionalId?: string | null;
  readonly v3AndBelowTransactionalId?: string;
  readonly acks?: number;
}

interface TopicEntry {
  readonly name?: string | null;
  readonly topic?: string;
  readonly topicId?: string;
  readonly partitions?: readonly PartitionEntry[];
  readonly partitionData?: readonly PartitionEntry[];
}

interface PartitionEntry {
  readonly index?: number;
  readonly partition?: number;
  readonly partitionIndex?: number;
  readonly committedOffset?: number;
  readonly fetchOffset?: number;
  readonly records?: Uint8Array | null;
}

export function describeRequest(
  request: Request,
  topics: TopicsImage,
  broker: number,
  connection: number,
): ClientRequest {
  const body = request.body as Body;
  return {
    api: request.api.name as ClientRequest["api"],
    version: request.version,
    broker,
    connection,
    clientId: request.clientId ?? "",
    group: body.groupId ?? null,
    memberId: body.memberId || null,
    transactionalId: body.transactionalId || body.v3AndBelowTransactionalId || null,
    acks: body.acks ?? null,
    partitions: partitionsOf(request, topics).map(({ records: _, ...partition }) => partition),
  };
}

/** Returns the partitions that a request names, with their record batches if it is a Produce request. */
export function partitionsOf(
  { api, body }: Request,
  topics: TopicsImage,
): (RequestedPartition & { readonly records: Uint8Array | null })[] {
  const isShare = api.key === Apis.ShareFetch.key || api.key === Apis.ShareAcknowledge.key;
  const [list = isShare ? "topics" : ""] = TOPIC_LISTS.get(api.key) ?? [];
  const entries = (body as Record<string, readonly TopicEntry[] | null | undefined>)[list] ?? [];
  return entries.flatMap(({ name, topic, topicId = "", partitions, partitionData }) =>
    (partitions ?? partitionData ?? []).map((each) => ({
      topic: name || topic || (topics.byId.get(topicId)?.name ?? topicId),
      partition: each.index ?? each.partition ?? each.partitionIndex ?? -1,
      offset: each.committedOffset ?? each.fetchOffset ?? null,
      records: each.records ?? null,
    })),
  );
}
