import { REMOTE_METADATA_TOPIC } from "../../config/tiered-storage.ts";
import { isInternalTopic } from "../../metadata/coordinator-types.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import type { Partition } from "../partition.ts";
import type { DelayedOperation } from "./deadlines.ts";

/**
 * The part of a DeleteRecords request for one partition. It is complete when the logs of all live
 * replicas start at or above `offset`, and with durable acknowledgement also would after a power failure.
 */
export class DeleteRecordsPart {
  readonly topic: string;
  readonly index: number;
  /** Requested offset. A value of −1 is replaced with the high watermark. */
  offset: number;
  error: number = ErrorCode.NONE;
  /** The lowest log start offset of the replicas, or −1 after an error. */
  lowWatermark = -1;
  partition: Partition | null = null;
  isWaiting = false;
  private readonly operation: DeleteRecordsOperation;

  constructor(operation: DeleteRecordsOperation, topic: string, index: number, offset: number) {
    this.operation = operation;
    this.topic = topic;
    this.index = index;
    this.offset = offset;
  }

  /** Deletes the leader's records, then waits for the followers if needed. */
  begin(partition: Partition): void {
    this.partition = partition;
    const { log } = partition;
    if (log === null) this.error = ErrorCode.KAFKA_STORAGE_ERROR;
    // Clients must not delete records from internal topics, because the coordinators manage them.
    else if (isInternalTopic(partition.topic)) this.error = ErrorCode.INVALID_TOPIC_EXCEPTION;
    else if (partition.topic === REMOTE_METADATA_TOPIC) this.error = ErrorCode.POLICY_VIOLATION;
    else if (log.config.compact && !log.config.delete) this.error = ErrorCode.POLICY_VIOLATION;
    else if (!partition.isLeader || partition.isRestoring) this.error = ErrorCode.NOT_LEADER_OR_FOLLOWER;
    else {
      if (this.offset === -1) this.offset = log.highWatermark;
      if (this.offset < 0 || this.offset > log.highWatermark) this.error = ErrorCode.OFFSET_OUT_OF_RANGE;
      else {
        log.context.kept.keepStart(log, log.logStartOffset, this.offset, "delete-records", this.operation.by);
        log.advanceStart(this.offset, "delete-records");
        log.saveStart();
        partition.completeFollowerFetches();
        this.lowWatermark = partition.lowWatermark;
        if (Math.min(this.lowWatermark, log.durableStartOffset) < this.offset) {
          this.isWaiting = true;
          partition.deleteWaits.push(this);
        }
      }
    }
  }

  /** Ends the wait. `error` is `NONE` if the records were deleted. */
  finish(error: number): void {
    this.isWaiting = false;
    this.error = error;
    this.lowWatermark = error === ErrorCode.NONE ? (this.partition as Partition).lowWatermark : -1;
    this.operation.onPartDone();
  }

  expire(): void {
    if (!this.isWaiting) return;
    const waits = (this.partition as Partition).deleteWaits;
    waits.splice(waits.indexOf(this), 1);
    this.isWaiting = false;
    this.error = ErrorCode.REQUEST_TIMED_OUT;
    this.lowWatermark = -1;
  }
}

/** A DeleteRecords request for several partitions. Pass it to `Operations.deleteRecords`. */
export abstract class DeleteRecordsOperation implements DelayedOperation {
  readonly timeoutMs: number;
  readonly parts: DeleteRecordsPart[] = [];
  /** The client's principal and address, for `holdfast undo`. */
  by = "";
  isDone = false;
  deadlineMs = 0;
  watchIndex = -1;
  private waiting = 0;

  constructor(timeoutMs: number) {
    this.timeoutMs = timeoutMs;
  }

  add(topic: string, index: number, offset: number): DeleteRecordsPart {
    const part = new DeleteRecordsPart(this, topic, index, offset);
    this.parts.push(part);
    return part;
  }

  /** Called when all parts have started. */
  onPartsStarted(): void {
    for (const part of this.parts) if (part.isWaiting) this.waiting++;
    if (this.waiting === 0) this.finish();
  }

  onPartDone(): void {
    this.waiting--;
    if (this.waiting === 0) this.finish();
  }

  expire(): void {
    if (this.isDone) return;
    for (const part of this.parts) part.expire();
    this.finish();
  }

  private finish(): void {
    if (this.isDone) return;
    this.isDone = true;
    this.onDeleted();
  }

  /** Called when every part has its result. */
  abstract onDeleted(): void;
}
