// Writes a claimed batch to its partition, and finds out whether an earlier attempt arrived.

import { nameOf, type TopicPartition } from "../../core/base/topic-partition.ts";
import { ErrorCode, isRetriable } from "../../core/protocol/errors.ts";
import { baseOffset, batchBytes, hasBatch, lastOffset, producerId } from "../../core/protocol/records/batch.ts";
import { buildBatch, type RecordInput } from "../../core/protocol/records/builder.ts";
import { Failure } from "../../runtime/failure.ts";
import { DeniedFailure, onTopic } from "../access/rights.ts";
import { type Admin, throwIfError } from "../admin.ts";
import type { BrokerLink } from "../client/broker-link.ts";
import type { RecordPorts } from "../client/client-runtime.ts";
import { errorFailure } from "../error-failure.ts";
import { type FetchedPartition, fetchFrom } from "../records/fetch-records.ts";
import type { Isolation } from "../records/isolation.ts";
import { LATEST, offsetsAt } from "../records/partition-offsets.ts";
import { type ProduceResult, produceBatch } from "../records/produce-batch.ts";
import { requireTopic } from "../records/record-reader.ts";
import type { Claim } from "./ledger.ts";

/** Time for which brokers are trusted to recognize a repeated batch, in ms. By default, they do for a day. */
const TRUSTED_MS = 3_600_000;
const FETCH_BYTES = 1024 * 1024;
const RETRY_PAUSE_MS = 50;
const GZIP = 1;
/** Errors about a batch's content, which every attempt to send it gets. */
const REJECTIONS: ReadonlySet<number> = new Set([
  ErrorCode.MESSAGE_TOO_LARGE,
  ErrorCode.RECORD_LIST_TOO_LARGE,
  ErrorCode.INVALID_RECORD,
]);

/** Sends the batch. The result has an error only if the content was rejected; other errors are thrown. */
export async function deliver(
  admin: Admin,
  ports: RecordPorts,
  claim: Claim,
  records: readonly RecordInput[],
): Promise<ProduceResult> {
  if (!isRecent(admin, claim)) throw new Failure("This run was suspended for more than an hour.", "Start it again.");
  const send = (codec: 0 | typeof GZIP): Promise<ProduceResult> => {
    const producer = { producerId: claim.producerId, producerEpoch: 0, baseSequence: 0 };
    const batch = buildBatch({ ...producer, timestamp: admin.runtime.wallMs(), codec }, records, ports);
    return onLeader(admin, claim, (link) => produceBatch(link, claim, batch));
  };
  let result = await send(0);
  // The original may have fitted into its topic only because it was compressed.
  if (result.errorCode === ErrorCode.MESSAGE_TOO_LARGE && records.length === 1) result = await send(GZIP);
  if (!REJECTIONS.has(result.errorCode))
    throwIfError(result.errorCode, result.errorMessage, nameOf(claim), onTopic("write", claim.topic));
  return result;
}

/** Returns the offset of the claim's batch. If that is not found, returns whether sending it is safe. */
export async function findDelivery(admin: Admin, claim: Claim): Promise<number | "safe" | "unknown"> {
  const end = (await offsetsAt(admin, [claim], LATEST)).get(nameOf(claim)) as number;
  let hasGap = false;
  for (let offset = claim.from; offset < end;) {
    const { errorCode, records, highWatermark } = await fetchAt(admin, claim, offset);
    if (errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED) return isRecent(admin, claim) ? "safe" : "unknown";
    if (errorCode === ErrorCode.OFFSET_OUT_OF_RANGE || highWatermark <= offset) return "unknown";
    const bytes = records ?? new Uint8Array(0);
    for (let at = 0; hasBatch(bytes, at); at += batchBytes(bytes, at)) {
      if (producerId(bytes, at) === claim.producerId) return baseOffset(bytes, at);
      // Compaction may have removed the batch.
      hasGap ||= baseOffset(bytes, at) > offset;
      offset = lastOffset(bytes, at) + 1;
    }
    if (bytes.length === 0) return "unknown";
  }
  return hasGap ? "unknown" : "safe";
}

/** Fetches from the leader. The result has an error only if the offset is out of range or reading is denied. */
export async function fetchAt(
  admin: Admin,
  place: TopicPartition,
  offset: number,
  bytes = FETCH_BYTES,
  isolation?: Isolation,
): Promise<FetchedPartition> {
  const positions = [{ partition: place.partition, offset, bytes }];
  const fetched = await onLeader(admin, place, async (link) => {
    const [found] = await fetchFrom(link, place.topic, positions, { bytes, waitMs: 2_000, isolation });
    if (found === undefined) throw new Failure(`The leader returned nothing for ${nameOf(place)}.`);
    return found;
  });
  const { errorCode } = fetched;
  if (errorCode !== ErrorCode.OFFSET_OUT_OF_RANGE && errorCode !== ErrorCode.TOPIC_AUTHORIZATION_FAILED)
    throwIfError(errorCode, null, `${nameOf(place)}@${offset}`);
  return fetched;
}

function isRecent(admin: Admin, { timeMs }: Claim): boolean {
  return Math.abs(admin.runtime.wallMs() - timeMs) < TRUSTED_MS;
}

/** Repeats a request to a partition's current leader while it fails temporarily. */
async function onLeader<R extends { readonly errorCode: number }>(
  admin: Admin,
  place: TopicPartition,
  send: (link: BrokerLink) => Promise<R>,
): Promise<R> {
  const { runtime } = admin;
  for (const deadline = runtime.wallMs() + admin.retryLimitMs; ; await runtime.pause(RETRY_PAUSE_MS)) {
    try {
      const { partitions } = await requireTopic(admin, place.topic);
      const leader = partitions.find(({ partitionIndex }) => partitionIndex === place.partition)?.leaderId ?? -1;
      if (leader < 0) throw new Failure(`${nameOf(place)} has no leader.`, "Start a broker that has a replica.");
      const result = await send(await admin.broker(leader));
      if (!isRetriable(result.errorCode)) return result;
      throw errorFailure(result.errorCode, null, nameOf(place));
    } catch (error) {
      if (!(error instanceof Failure) || error instanceof DeniedFailure || runtime.wallMs() > deadline) throw error;
    }
  }
}
