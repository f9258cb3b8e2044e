import type { TopicPartition } from "../../core/base/topic-partition.ts";
import { ZERO_UUID } from "../../core/base/uuid.ts";
import { AbortedBatches, type AbortedTransaction } from "../../core/client/aborted-batches.ts";
import { Apis, type ResponseOf } from "../../core/protocol/apis.ts";
import { ErrorCode } from "../../core/protocol/errors.ts";
import { batchBytes, isControl, lastOffset } from "../../core/protocol/records/batch.ts";
import type { RecordInput } from "../../core/protocol/records/builder.ts";
import { RecordCursor } from "../../core/protocol/records/cursor.ts";
import type { Input } from "../../core/protocol/schema.ts";
import { Failure } from "../../runtime/failure.ts";
import { onTopic } from "../access/rights.ts";
import { throwIfError } from "../admin.ts";
import type { RecordPorts } from "../client/client-runtime.ts";
import { DamagedBatchFailure } from "./damaged-batch.ts";
import { type Isolation, isolationLevel } from "./isolation.ts";
import type { ReadLink, RecordSource } from "./record-source.ts";

/**
 * Last version of Fetch that identifies topics by name. From version 11 on, followers also serve
 * consumers.
 */
export const LAST_FETCH_WITH_NAMES = 12;
const NEWEST_FETCH = 99;
/**
 * Extra time to wait for a response beyond `waitMs`, in ms. There is no point in waiting longer for
 * a paused broker, because another leader will soon be elected.
 */
const RESPONSE_TIMEOUT_MS = 5_000;

export interface FetchPosition {
  readonly partition: number;
  readonly offset: number;
  /**
   * Maximum size of the partition's records, in bytes. The first batch is returned in full even if
   * it is larger.
   */
  readonly bytes: number;
}

export interface FetchLimits {
  /** Maximum size of the whole response, in bytes. */
  readonly bytes: number;
  /** Maximum time that the broker waits for records, in ms; 0 to respond immediately. */
  readonly waitMs: number;
  readonly timeoutMs?: number;
  /**
   * Isolation level. With `read_committed`, the response ends before the first open transaction and
   * lists aborted transactions.
   */
  readonly isolation?: Isolation;
  /**
   * Expected topic id, which makes the request fail with UNKNOWN_TOPIC_ID if the topic was
   * recreated. Ignored by brokers without topic ids.
   */
  readonly topicId?: string;
}

export interface FetchedPartition {
  readonly partition: number;
  readonly errorCode: number;
  readonly highWatermark: number;
  readonly lastStableOffset: number;
  readonly logStartOffset: number;
  readonly records: Uint8Array | null;
  readonly aborted: readonly AbortedTransaction[];
}

/** Sends a fetch, and again as long as the response is empty because the client is over its quota. */
export async function callFetch(
  link: ReadLink,
  request: Input<typeof Apis.Fetch.request>,
  timeoutMs: number,
  version: number,
): Promise<ResponseOf<typeof Apis.Fetch>> {
  for (;;) {
    const response = await link.call(Apis.Fetch, request, timeoutMs, version);
    if (response.responses.length > 0 || response.throttleTimeMs <= 0 || response.errorCode !== ErrorCode.NONE)
      return response;
  }
}

/**
 * Fetches partitions of a topic from one broker, which need not be their leader. The caller handles
 * per-partition errors.
 */
export async function fetchFrom(
  link: ReadLink,
  topic: string,
  places: readonly FetchPosition[],
  { bytes, waitMs, timeoutMs = waitMs + RESPONSE_TIMEOUT_MS, isolation, topicId = ZERO_UUID }: FetchLimits,
): Promise<FetchedPartition[]> {
  const isById = topicId !== ZERO_UUID && (link.versionOf(Apis.Fetch) ?? 0) > LAST_FETCH_WITH_NAMES;
  const request = {
    replicaId: -1,
    maxWaitMs: waitMs,
    // With a minimum of 0, a broker may respond before it has loaded the remote records.
    minBytes: 1,
    maxBytes: bytes,
    isolationLevel: isolationLevel(isolation),
    sessionEpoch: -1,
    topics: [
      {
        ...(isById ? { topicId } : { topic }),
        partitions: places.map((each) => ({
          partition: each.partition,
          fetchOffset: each.offset,
          partitionMaxBytes: each.bytes,
        })),
      },
    ],
  };
  const response = await callFetch(link, request, timeoutMs, isById ? NEWEST_FETCH : LAST_FETCH_WITH_NAMES);
  throwIfError(response.errorCode, null, `Fetch of ${topic}`, onTopic("read", topic));
  return (response.responses[0]?.partitions ?? []).map(({ partitionIndex, ...fetched }) => ({
    partition: partitionIndex,
    errorCode: fetched.errorCode,
    highWatermark: fetched.highWatermark,
    lastStableOffset: fetched.lastStableOffset,
    logStartOffset: fetched.logStartOffset,
    records: fetched.records,
    aborted: fetched.abortedTransactions ?? [],
  }));
}

/**
 * Like `fetchFrom`, but for one partition. Throws a `Failure` with Kafka's error name if the
 * partition has an error.
 */
export async function fetchPartition(
  admin: RecordSource,
  broker: number,
  { topic, partition, offset }: TopicPartition & { readonly offset: number },
  { bytes, waitMs, isolation }: Pick<FetchLimits, "bytes" | "waitMs" | "isolation">,
): Promise<FetchedPartition> {
  const link = await admin.broker(broker);
  const [found] = await fetchFrom(link, topic, [{ partition, offset, bytes }], { bytes, waitMs, isolation });
  if (found === undefined) throw new Failure(`Broker ${broker} returned nothing for ${topic}-${partition}.`);
  if (found.errorCode === ErrorCode.CORRUPT_MESSAGE) throw new DamagedBatchFailure({ topic, partition }, offset);
  throwIfError(
    found.errorCode,
    null,
    `Broker ${broker} did not return ${topic}-${partition}@${offset}`,
    onTopic("read", topic),
  );
  return found;
}

export interface FetchedRecord extends RecordInput {
  readonly offset: number;
  readonly timestamp: number;
  readonly exactTimestamp: string | null;
}

/**
 * Decodes fetched bytes. Returns the records from `offset` onwards, excluding aborted transactions,
 * and the next offset to fetch.
 */
export function recordsIn(
  fetched: Uint8Array | null,
  offset: number,
  limit: number,
  ports: RecordPorts,
  aborted: readonly AbortedTransaction[] = [],
): { records: FetchedRecord[]; next: number; batchError: string | null } {
  const bytes = fetched ?? new Uint8Array(0);
  const records: FetchedRecord[] = [];
  const cursor = new RecordCursor(ports.compression);
  const abortedBatches = new AbortedBatches(aborted, cursor);
  let next = offset;
  let batchError: string | null = null;
  for (let position = 0; position + 12 <= bytes.length;) {
    const size = batchBytes(bytes, position);
    // The broker may have truncated the last batch at the size limit, so ignore an incomplete
    // batch.
    if (position + size > bytes.length) break;
    if (!abortedBatches.has(bytes, position) && !isControl(bytes, position)) {
      cursor.reset(bytes, position);
      while (records.length < limit && cursor.next()) {
        if (cursor.offset < offset) continue;
        const { offset: found, timestamp, exactTimestamp, key, value, headers } = cursor;
        records.push({ offset: found, timestamp, exactTimestamp, key, value, headers: [...headers] });
        next = found + 1;
      }
      batchError ??= cursor.flaw;
    }
    if (records.length >= limit) break;
    next = Math.max(next, lastOffset(bytes, position) + 1);
    position += size;
  }
  return { records, next, batchError };
}

/**
 * Returns the record at an offset, whatever its size. Throws a `Failure` if there is no such
 * record.
 */
export async function fetchRecord(
  admin: RecordSource,
  broker: number,
  at: TopicPartition & { readonly offset: number },
  ports: RecordPorts,
): Promise<RecordInput> {
  const found = await fetchPartition(admin, broker, at, { bytes: 1, waitMs: 300 });
  const bytes = found.records ?? new Uint8Array(0);
  const cursor = new RecordCursor(ports.compression);
  // The response always contains the whole first batch. That batch includes the requested offset,
  // unless the record was compacted away.
  if (bytes.length >= 12 && batchBytes(bytes, 0) <= bytes.length && !isControl(bytes, 0)) {
    cursor.reset(bytes, 0);
    while (cursor.next()) {
      const { offset, key, value, headers } = cursor;
      if (offset === at.offset) return { key, value, headers: [...headers] };
    }
  }
  throw new Failure(`No record at ${at.topic}-${at.partition}@${at.offset}.`);
}
