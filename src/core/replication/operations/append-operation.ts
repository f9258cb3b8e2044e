import type { Uuid } from "../../base/uuid.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import {
  BATCH_HEADER_BYTES,
  baseSequence,
  magic,
  producerEpoch,
  producerId,
  recordCount,
} from "../../protocol/records/batch.ts";
import type { CheckedBatch, RecordError } from "../../protocol/records/validate.ts";
import type { AppendOrigin } from "../../storage/log-append.ts";
import type { BatchGuard } from "../../storage/producers/verification-guard.ts";
import type { AppendOptions, AppendOutcome, BatchToAppend } from "../leader-append.ts";
import type { AppendWait, AppendWaits } from "../partition-waits.ts";
import type { DelayedOperation } from "./deadlines.ts";
import type { RejectedBatches } from "./rejected-batches.ts";

/** The batch for one partition, and the result of appending it. */
export class AppendPart implements AppendWait, BatchToAppend {
  /** Topic name. Empty if the client sent an unknown topic id. */
  readonly topic: string;
  /** Topic id, which takes precedence over the name. Empty if the client sent a name. */
  readonly topicId: Uuid;
  readonly index: number;
  /** Record batch to append. Empty after the append. */
  records: Uint8Array;
  /** Producer id, producer epoch and base sequence of the batch; −1 if it has no producer. */
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly baseSequence: number;
  readonly recordCount: number;
  /** Guard obtained by verifying the batch's transaction. It allows the batch into the log. */
  guard: BatchGuard = undefined;
  /**
   * Leader epoch in which this broker verified the batch's transaction; −1 if it did not lead the
   * partition.
   */
  verifiedEpoch = -1;
  /** Result of the batch's validation in a worker thread; null for a small batch. */
  checked: CheckedBatch | null = null;
  requiredOffset = -1;

  error: number = ErrorCode.NONE;
  message: string | null = null;
  recordErrors: readonly RecordError[] = NO_ERRORS;
  baseOffset = -1;
  logAppendTime = -1;
  logStartOffset = -1;
  /** Current leader to return with NOT_LEADER_OR_FOLLOWER; −1 if unknown. */
  leaderId = -1;
  leaderEpoch = -1;
  /** Operation and wait list while this part waits for replicas; null otherwise. */
  operation: AppendOperation | null = null;
  waits: AppendWaits | null = null;
  endOffset = -1;

  constructor(topic: string, topicId: Uuid, index: number, records: Uint8Array) {
    this.topic = topic;
    this.topicId = topicId;
    this.index = index;
    this.records = records;
    const isBatch = records.length >= BATCH_HEADER_BYTES && magic(records, 0) === 2;
    this.producerId = isBatch ? producerId(records, 0) : -1;
    this.producerEpoch = isBatch ? producerEpoch(records, 0) : -1;
    this.baseSequence = isBatch ? baseSequence(records, 0) : -1;
    this.recordCount = isBatch ? recordCount(records, 0) : 0;
  }

  setOutcome(outcome: AppendOutcome): void {
    this.error = outcome.error;
    this.message = outcome.message;
    this.recordErrors = outcome.recordErrors;
    this.baseOffset = outcome.baseOffset;
    this.endOffset = outcome.endOffset;
    this.logAppendTime = outcome.logAppendTime;
    this.logStartOffset = outcome.logStartOffset;
  }

  waitIn(waits: AppendWaits, operation: AppendOperation): void {
    this.operation = operation;
    this.waits = waits;
    operation.waitingParts++;
    waits.add(this);
  }

  onAppendDone(error: number): void {
    const { operation } = this;
    if (operation === null) return;
    this.operation = null;
    if (error !== ErrorCode.NONE) this.error = error;
    operation.onPartDone(this);
  }
}

/** A listener for appends that had to wait. */
export interface AppendCompletion {
  /** Called when the last waiting part of an append has its result. */
  onPartsDone(operation: AppendOperation): void;
  onPartFailed(part: AppendPart, operation: AppendOperation): void;
}

/**
 * An append to several partitions. It completes when every partition has a result. Pass it to
 * `Operations.append` once.
 */
export abstract class AppendOperation implements DelayedOperation, AppendOptions {
  /** The producer's `acks` setting: −1 (all), 0 or 1. */
  readonly acks: number;
  readonly timeoutMs: number;
  readonly origin: AppendOrigin;
  /** Version of the Produce request. Old versions must not use zstd. */
  readonly requestVersion: number;
  /** The client's `transaction.version`; only used for transaction markers. */
  readonly transactionVersion: number;
  readonly parts: AppendPart[] = [];
  /** Batches rejected on the same connection; null for the broker's own appends. */
  readonly rejectedBatches: RejectedBatches | null;

  /** Receiver of the results of waiting parts. Set when the operation starts. */
  completion: AppendCompletion | null = null;
  /** Number of parts that are still waiting for replicas. */
  waitingParts = 0;
  deadlineMs = 0;
  watchIndex = -1;
  /** Whether the logs have copied all records, so that the request's memory can be reused. */
  isCopied = false;
  isDone = false;

  constructor(
    acks: number,
    timeoutMs: number,
    origin: AppendOrigin = "client",
    requestVersion = 12,
    transactionVersion = 0,
    rejectedBatches: RejectedBatches | null = null,
  ) {
    this.acks = acks;
    this.timeoutMs = timeoutMs;
    this.origin = origin;
    this.requestVersion = requestVersion;
    this.transactionVersion = transactionVersion;
    this.rejectedBatches = rejectedBatches;
  }

  add(topic: string, index: number, records: Uint8Array, topicId: Uuid = ""): AppendPart {
    const part = new AppendPart(topic, topicId, index, records);
    this.parts.push(part);
    return part;
  }

  /**
   * Key that identifies appends that must stay in order: the client's connection or, for the
   * broker's own appends, the partition.
   */
  get source(): object | string {
    return this.rejectedBatches ?? `${this.parts[0]?.topic}-${this.parts[0]?.index}`;
  }

  /**
   * Calls `onGone` if the client has disconnected or disconnects later. Returns a function that
   * stops watching. The broker's own appends have no client.
   */
  watchClient(_onGone: () => void): () => void {
    return NO_CLIENT_TO_WATCH;
  }

  /**
   * Called when the logs have accepted or rejected the records. `isCopied` is true if no log still
   * uses the request's memory.
   */
  onRecordsProcessed(isCopied: boolean): void {
    this.isCopied = isCopied;
    for (const part of this.parts) part.records = NOTHING;
  }

  onPartDone(part: AppendPart): void {
    if (part.error !== ErrorCode.NONE) this.completion?.onPartFailed(part, this);
    this.waitingParts--;
    if (this.waitingParts === 0) this.completion?.onPartsDone(this);
  }

  /** Fails the waiting parts with REQUEST_TIMED_OUT. */
  expire(): void {
    for (const part of this.parts) {
      if (part.operation === null) continue;
      part.operation = null;
      part.error = ErrorCode.REQUEST_TIMED_OUT;
      part.waits?.remove(part);
      this.completion?.onPartFailed(part, this);
    }
    this.waitingParts = 0;
    this.isDone = true;
    this.onAppended();
  }

  /**
   * Called if the append throws. By default, the error stops the node. Subclasses for client
   * requests override this.
   */
  onThrown(error: unknown): void {
    throw error;
  }

  /**
   * Called exactly once, when every part has its result. This happens within `append` if nothing
   * had to wait, and later otherwise.
   */
  abstract onAppended(): void;
}

const NO_CLIENT_TO_WATCH = (): void => {};
const NOTHING = new Uint8Array(0);
const NO_ERRORS: readonly RecordError[] = [];
