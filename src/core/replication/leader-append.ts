import { AssertionError } from "../base/assert.ts";
import { ErrorCode } from "../protocol/errors.ts";
import type { CheckedBatch, RecordError } from "../protocol/records/validate.ts";
import type { AppendOrigin } from "../storage/log-append.ts";
import type { BatchGuard } from "../storage/producers/verification-guard.ts";
import { admitOrHandOver } from "./full-disks.ts";
import type { RejectedBatches, SentBatch } from "./operations/rejected-batches.ts";
import type { Partition } from "./partition.ts";
import type { AppendWaits } from "./partition-waits.ts";

/** A batch to append to a partition that this broker leads. */
export interface BatchToAppend extends SentBatch {
  readonly records: Uint8Array;
  readonly guard: BatchGuard;
  readonly verifiedEpoch: number;
  readonly checked: CheckedBatch | null;
  /** Offset that the batch must get; −1 for any (see conditional-append.ts). */
  readonly requiredOffset: number;
}

/** Options for an append. */
export interface AppendOptions {
  /** The producer's `acks` setting: −1 (all), 0 or 1. */
  readonly acks: number;
  readonly origin: AppendOrigin;
  /** Version of the Produce request. Old versions must not use zstd. */
  readonly requestVersion: number;
  /** The client's `transaction.version`; only used for transaction markers. */
  readonly transactionVersion: number;
  /** Batches rejected on the same connection; null for the broker's own appends. */
  readonly rejectedBatches: RejectedBatches | null;
}

/** The result of an append. Nothing was appended if `error` is not `NONE`. */
export interface AppendOutcome {
  readonly error: number;
  readonly message: string | null;
  readonly recordErrors: readonly RecordError[];
  readonly baseOffset: number;
  /** The offset after the last record. */
  readonly endOffset: number;
  readonly logAppendTime: number;
  readonly logStartOffset: number;
  /** Wait list for the producer's request; null if the request can be acknowledged immediately. */
  readonly waits: AppendWaits | null;
}

const REJECTED: AppendOutcome = {
  error: ErrorCode.UNKNOWN_SERVER_ERROR,
  message: null,
  recordErrors: [],
  baseOffset: -1,
  endOffset: -1,
  logAppendTime: -1,
  logStartOffset: -1,
  waits: null,
};

/** Appends a batch to a partition that this broker leads. */
export function appendAsLeader(partition: Partition, batch: BatchToAppend, options: AppendOptions): AppendOutcome {
  const { log, manager, stats } = partition;
  const { isIsolated } = manager.followers;
  // The controller may already have elected another leader, and a record that only this broker has
  // would then be lost. Therefore acks=1 waits for the ISR too.
  const acks = isIsolated && options.acks === 1 ? -1 : options.acks;
  stats.produceRequests++;
  if (log === null || log.failure !== null) return reject(partition, ErrorCode.KAFKA_STORAGE_ERROR);
  if (!partition.isLeader || (isIsolated && !partition.isServingLeader))
    return reject(partition, ErrorCode.NOT_LEADER_OR_FOLLOWER);
  if (partition.isRestoring) return reject(partition, ErrorCode.NOT_LEADER_OR_FOLLOWER, "The topic is being restored.");
  if (acks === -1 && partition.isr.length < partition.effectiveMinIsr)
    return reject(partition, ErrorCode.NOT_ENOUGH_REPLICAS);
  if (batch.requiredOffset >= 0 && batch.requiredOffset !== log.appendEndOffset)
    return reject(partition, ErrorCode.OFFSET_OUT_OF_RANGE, "Another batch took the offset first.");
  const { origin, rejectedBatches, requestVersion, transactionVersion } = options;
  const epoch = partition.leaderEpoch;
  if (rejectedBatches?.mustWaitForEarlier(batch, log, epoch, manager.ports.clock)) {
    const message = "An earlier batch of this producer was rejected and has not been resent yet.";
    return reject(partition, ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER, message);
  }
  if (epoch > 0 && rejectedBatches?.mayPrecedeEarlier(batch, log)) {
    const message = "This leader does not know the producer yet. Batches for the previous leader must come first.";
    return reject(partition, ErrorCode.NOT_LEADER_OR_FOLLOWER, message);
  }
  const hasProducer = origin === "client" && batch.producerId >= 0;
  const noRoom = hasProducer ? manager.options.admitBatch?.(log, batch.producerId, batch.records) : null;
  // All clients retry after this error, and know that nothing was appended.
  if (noRoom) return reject(partition, ErrorCode.NOT_ENOUGH_REPLICAS, noRoom);
  const { records, guard, checked } = batch;
  if (!admitOrHandOver(partition, log, origin === "client" ? "producer" : "coordinator", records.length))
    return reject(partition, ErrorCode.KAFKA_STORAGE_ERROR, `The disk of broker ${manager.nodeId} is nearly full.`);
  if (log.damage !== null)
    throw partition.broken(new AssertionError("a damaged log must not take records from clients"), "append");
  const result = log.appendAsLeader(records, epoch, origin, requestVersion, transactionVersion, guard, checked);
  const { message, recordErrors, firstOffset: baseOffset, logAppendTime } = result;
  const { logStartOffset } = log;
  if (result.error !== 0) {
    let { error } = result;
    // While this broker is isolated, another may already be the leader and have the missing batches.
    if (error === ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER)
      error = isIsolated ? ErrorCode.NOT_LEADER_OR_FOLLOWER : (rejectedBatches?.errorForGap(batch) ?? error);
    // This broker did not lead the partition when it should have verified the transaction.
    // NOT_LEADER_OR_FOLLOWER makes the producer resend the batch, which is then verified.
    if (error === ErrorCode.INVALID_TXN_STATE && guard !== undefined && batch.verifiedEpoch !== epoch)
      error = ErrorCode.NOT_LEADER_OR_FOLLOWER;
    return { ...reject(partition, error, message), recordErrors, logStartOffset };
  }
  rejectedBatches?.onAppended(batch);
  const endOffset = result.lastOffset + 1;
  if (!result.isDuplicate) partition.onAppended(baseOffset, result.recordCount, result.bytes);
  let waits: AppendWaits | null = null;
  if (acks === 1 && endOffset > partition.localEndOffset) waits = partition.writeWaits;
  else if (acks === -1 && endOffset > log.highWatermark) waits = partition.commitWaits;
  return { error: 0, message, recordErrors, baseOffset, endOffset, logAppendTime, logStartOffset, waits };
}

function reject(partition: Partition, error: number, message: string | null = null): AppendOutcome {
  partition.stats.failedProduceRequests++;
  return { ...REJECTED, error, message };
}
