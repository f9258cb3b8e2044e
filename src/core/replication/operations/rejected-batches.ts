import type { Uuid } from "../../base/uuid.ts";
import type { Clock } from "../../ports/index.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import { isLaterSequence } from "../../protocol/records/batch.ts";
import type { Log } from "../../storage/log.ts";

/** A batch and its producer. `producerId` is −1 if the producer is not idempotent. */
export interface SentBatch {
  readonly topic: string;
  readonly topicId: Uuid;
  readonly index: number;
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly baseSequence: number;
  readonly recordCount: number;
}

interface Rejection {
  /** Topic id of the rejected batch. Empty if the topic was unknown. */
  readonly topicId: Uuid;
  readonly epoch: number;
  readonly sequence: number;
  /** Leader epoch of the partition at the time; −1 if this broker had no replica. */
  readonly leaderEpoch: number;
  readonly atMs: number;
  /** The batch that was rejected most recently, which may be a later one. */
  latest: { readonly sequence: number; readonly error: number };
}

/**
 * Time after which a rejection is forgotten, in ms. By then the producer has given up on the batch
 * (`delivery.timeout.ms`, `message.timeout.ms`), and all of its later batches have arrived.
 */
const MAX_IN_FLIGHT_MS = 600_000;
const MAX_REJECTIONS = 10_000;
/** Producers do not resend records after these errors, so there is nothing to wait for. */
const FINAL_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.INVALID_RECORD,
  ErrorCode.INVALID_TIMESTAMP,
  ErrorCode.RECORD_LIST_TOO_LARGE,
  ErrorCode.UNSUPPORTED_COMPRESSION_TYPE,
  ErrorCode.INVALID_PRODUCER_EPOCH,
  ErrorCode.INVALID_PRODUCER_ID_MAPPING,
  ErrorCode.INVALID_TXN_STATE,
  ErrorCode.TRANSACTION_ABORTABLE,
]);
/** Producers resend a batch unchanged after these errors. */
const RETRIED_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.NOT_LEADER_OR_FOLLOWER,
  ErrorCode.NOT_ENOUGH_REPLICAS,
  ErrorCode.KAFKA_STORAGE_ERROR,
]);

/**
 * Remembers the first rejected batch of each idempotent producer on a connection, so that the
 * producer's batches stay in order. Producers send several batches without waiting, and a partition
 * that does not know a producer accepts any first sequence. Therefore, a later batch could be
 * appended before the rejected one, which could then never be appended. To prevent this, later
 * batches are rejected too, until the rejected batch has been resent or the connection has closed.
 * A producer may also have batches in flight to the previous leader, on another connection.
 * Therefore, a new leader rejects an unknown producer once if its first batch does not start with
 * sequence 0. After that, the producer sends its batches in order.
 *
 * Requiring sequence 0 from every unknown producer would be simpler, but a librdkafka producer would then fail for good
 * once its topic was deleted and created again.
 */
export class RejectedBatches {
  private readonly rejections = new Map<string, Rejection>();

  /**
   * Returns whether an earlier batch was rejected and the log cannot tell which sequence comes
   * next.
   */
  mustWaitForEarlier(part: SentBatch, log: Log, leaderEpoch: number, clock: Clock): boolean {
    if (this.rejections.size === 0 || part.producerId < 0) return false;
    const key = rejectionKey(part);
    const rejection = this.rejections.get(key);
    if (rejection === undefined || log.producers.knowsNextSequence(part.producerId)) return false;
    const isLater = isLaterSequence(part.baseSequence, rejection.sequence);
    const isOver =
      // Another leader may have appended the rejected batch, so `mayPrecedeEarlier` decides.
      (isLater && leaderEpoch > Math.max(rejection.leaderEpoch, 0)) ||
      clock.monotonicMs() - rejection.atMs > MAX_IN_FLIGHT_MS ||
      part.producerEpoch !== rejection.epoch ||
      (rejection.topicId !== "" && rejection.topicId !== log.topicId);
    if (isOver) {
      this.rejections.delete(key);
      return false;
    }
    return isLater;
  }

  /**
   * Returns the error for a batch that leaves a gap. Behind one that will be retried, it is that one's error, because
   * after OUT_OF_ORDER_SEQUENCE_NUMBER, librdkafka resends all open batches under a new epoch. That duplicates a batch
   * that the previous leader has appended (https://github.com/confluentinc/librdkafka/issues/4953).
   */
  errorForGap(part: SentBatch): number {
    const { epoch, latest } = this.rejections.get(rejectionKey(part)) ?? {};
    const isBehind = latest && epoch === part.producerEpoch && isLaterSequence(part.baseSequence, latest.sequence);
    return isBehind && RETRIED_ERRORS.has(latest.error) ? latest.error : ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER;
  }

  /** Forgets the producer's rejection, which would otherwise apply again once the producer has expired. */
  onAppended(part: SentBatch): void {
    if (this.rejections.size > 0) this.rejections.delete(rejectionKey(part));
  }

  /**
   * Returns whether an earlier batch may still be in flight to the previous leader. Call
   * `mustWaitForEarlier` first.
   */
  mayPrecedeEarlier(part: SentBatch, log: Log): boolean {
    if (part.producerId < 0 || part.baseSequence === 0) return false;
    return !log.producers.knowsNextSequence(part.producerId) && !this.rejections.has(rejectionKey(part));
  }

  /** Remembers that `part` was rejected, unless the producer will not resend it. */
  add(part: SentBatch & { readonly error: number }, topicId: Uuid, leaderEpoch: number, nowMs: number): void {
    if (FINAL_ERRORS.has(part.error) || part.producerId < 0) return;
    // Java's producer splits a batch that is too large, and resends the parts. A single record is never resent.
    if (part.error === ErrorCode.MESSAGE_TOO_LARGE && part.recordCount === 1) return;
    const key = rejectionKey(part);
    const { producerEpoch: epoch, baseSequence: sequence } = part;
    const known = this.rejections.get(key);
    const latest = { sequence, error: part.error };
    if (known !== undefined && known.epoch === epoch && isLaterSequence(sequence, known.sequence)) {
      known.latest = latest;
      return;
    }
    this.rejections.delete(key);
    this.rejections.set(key, { topicId, epoch, sequence, leaderEpoch, atMs: nowMs, latest });
    if (this.rejections.size <= MAX_REJECTIONS) return;
    for (const oldest of this.rejections.keys()) {
      this.rejections.delete(oldest);
      break;
    }
  }
}

function rejectionKey(part: SentBatch): string {
  return `${part.producerId} ${part.index} ${part.topicId === "" ? part.topic : part.topicId}`;
}
