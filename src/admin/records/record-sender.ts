import { partitionForKey } from "../../core/base/partitioner.ts";
import type { CodecId } from "../../core/ports/compression.ts";
import { ErrorCode, errorMessage, isRetriable } from "../../core/protocol/errors.ts";
import { buildBatch, type RecordInput } from "../../core/protocol/records/builder.ts";
import { Failure, type FailureCode, messageOf } from "../../runtime/failure.ts";
import { DeniedFailure, deniedRight, onTopic, onTransactionalId } from "../access/rights.ts";
import type { Admin } from "../admin.ts";
import type { RecordPorts } from "../client/client-runtime.ts";
import { METADATA_REFRESH_MS } from "../client/metadata-refresh.ts";
import { ThrottledFailure } from "../client/throttle.ts";
import { failureCode } from "../error-failure.ts";
import type { PlacedRecord } from "./key-placement.ts";
import {
  initProducerId,
  type ProduceResult,
  produceBatch,
  produceUnacknowledged,
  rejectionReason,
} from "./produce-batch.ts";
import type { ProducerTransaction } from "./producer-transaction.ts";

export interface SentBatch {
  readonly partition: number;
  /** Offset of the first record; −1 if the broker did not return it. */
  readonly baseOffset: number;
  readonly count: number;
}

/** Maximum time to retry a batch while leaders change, in ms. */
const DELIVERY_TIMEOUT_MS = 60_000;
/** Delay before the first retry, in ms. It doubles with each retry, up to the maximum. */
const RETRY_PAUSE_MS = 2;
const MAX_RETRY_PAUSE_MS = 20;
const MAX_BATCH_BYTES = 512 * 1024;
/** How long a batch must keep failing before the problem is reported, in ms. */
const REPORT_PROBLEM_AFTER_MS = 500;

const TOO_LARGE: ReadonlySet<number> = new Set([ErrorCode.MESSAGE_TOO_LARGE, ErrorCode.RECORD_LIST_TOO_LARGE]);

export interface SenderOptions {
  /**
   * Required acknowledgements: −1 (default) for all in-sync replicas, 1 for the leader alone, 0 for
   * no acknowledgement.
   */
  readonly acks?: -1 | 0 | 1;
  /**
   * Transaction that all records belong to. The caller commits or aborts it. Requires the default
   * `acks`.
   */
  readonly transaction?: ProducerTransaction;
  /** Chooses partitions for the records of each `send`. The others are placed as by Kafka's own producer. */
  place?(records: readonly PlacedRecord[], partitions: number): Promise<readonly PlacedRecord[]>;
  /** Producer id to use instead of requesting one. Senders that share it cannot write a batch twice. */
  readonly producerId?: number;
  /**
   * Interval between metadata refreshes, in ms. A refresh detects new partitions and new leaders.
   */
  readonly metadataRefreshMs?: number;
  /**
   * Called with the reason, at most once per batch, if a batch is retried for longer than
   * `REPORT_PROBLEM_AFTER_MS`.
   */
  onProblem?(problem: string, code?: FailureCode): void;
  /**
   * Called for each batch as soon as it is acknowledged, even if another batch of the same call
   * fails.
   */
  onSent?(batch: SentBatch): void;
}

/** Thrown if a batch exceeds the topic's `max.message.bytes`. */
class TooLargeFailure extends Failure {}

/** Thrown if a batch does not follow the last one with its producer id. */
export class OutOfOrderFailure extends Failure {}

/**
 * The idempotent producer that the commands use to write to one topic. It sends only one batch per
 * partition at a time, so that retries neither duplicate nor reorder records.
 */
export class RecordSender {
  private readonly admin: Admin;
  private readonly topic: string;
  private readonly ports: RecordPorts;
  private readonly codec: CodecId | 0;
  private leaders: readonly number[] = [];
  private replicas = 0;
  private lastRefreshNs = 0;
  private readonly sequences: number[] = [];
  private producerId = -1;
  private producerEpoch = -1;
  private sticky = 0;
  private maxBatchBytes = MAX_BATCH_BYTES;
  private readonly options: SenderOptions;

  constructor(admin: Admin, topic: string, ports: RecordPorts, codec: CodecId | 0, options: SenderOptions = {}) {
    this.options = options;
    this.admin = admin;
    this.topic = topic;
    this.ports = ports;
    this.codec = codec;
  }

  /**
   * Finds the partitions and gets a producer id. Creates a missing topic if the cluster allows
   * that.
   */
  async open(): Promise<void> {
    const deadline = this.admin.runtime.wallMs() + DELIVERY_TIMEOUT_MS;
    await this.findLeaders(true, null, deadline, this.problemReporter(`Topic ${this.topic}`));
    if (this.options.producerId !== undefined) {
      this.producerId = this.options.producerId;
      this.producerEpoch = 0;
      return;
    }
    const { transaction, onProblem } = this.options;
    // Without a controller, brokers do not respond to this request for a long time.
    const report = this.admin.runtime.later(REPORT_PROBLEM_AFTER_MS, () =>
      onProblem?.("Still waiting for a producer id, which requires a majority of the controllers."),
    );
    try {
      const { producerId, producerEpoch } = await (transaction?.begin() ??
        initProducerId(this.admin, deadline, this.topic));
      this.producerId = producerId;
      this.producerEpoch = producerEpoch;
    } finally {
      report.cancel();
    }
  }

  get partitionCount(): number {
    return this.leaders.length;
  }

  /** Returns the number of replicas of the first partition, as of the last leader lookup. */
  get replicationFactor(): number {
    return this.replicas;
  }

  /**
   * Sends records and returns the acknowledged batches. Unless a record has a partition, its key
   * determines that. All records without a key go to the same partition, which changes with each call.
   */
  async send(given: readonly PlacedRecord[]): Promise<SentBatch[]> {
    await this.refresh();
    const records = (await this.options.place?.(given, this.leaders.length)) ?? given;
    const byPartition = new Map<number, RecordInput[]>();
    const sticky = this.sticky++ % this.leaders.length;
    for (const record of records) {
      const count = this.leaders.length;
      const partition = record.partition ?? (record.key === null ? sticky : partitionForKey(record.key, count));
      if (partition >= count)
        throw new Failure(`Topic ${this.topic} has no partition ${partition}; its last partition is ${count - 1}.`);
      const found = byPartition.get(partition);
      if (found === undefined) byPartition.set(partition, [record]);
      else found.push(record);
    }
    await this.options.transaction?.add(this.topic, [...byPartition.keys()]);
    const sent = await Promise.allSettled([...byPartition].map(([partition, each]) => this.sendTo(partition, each)));
    // Wait for all requests before throwing an error, because the caller may end the transaction
    // when it catches the error.
    return sent.flatMap((each) => {
      if (each.status === "rejected") throw each.reason;
      return each.value;
    });
  }

  /**
   * Sends records to one partition. Await each call before making another one for the same
   * partition.
   */
  async sendTo(partition: number, records: readonly RecordInput[]): Promise<SentBatch[]> {
    await this.options.transaction?.add(this.topic, [partition]);
    const sent: SentBatch[] = [];
    for (let first = 0; first < records.length;) {
      let last = first;
      let bytes = 0;
      while (last < records.length && (last === first || bytes < this.maxBatchBytes)) {
        bytes += (records[last].key?.length ?? 0) + (records[last].value?.length ?? 0) + 16;
        last++;
      }
      try {
        sent.push(await this.sendBatch(partition, records.slice(first, last)));
        first = last;
      } catch (error) {
        // The batch may be too large because of the overhead of many short records, so split it and
        // retry.
        if (!(error instanceof TooLargeFailure) || last - first === 1) throw error;
        this.maxBatchBytes = Math.floor(Math.min(bytes, this.maxBatchBytes) / 2);
      }
    }
    return sent;
  }

  private async sendBatch(partition: number, records: readonly RecordInput[]): Promise<SentBatch> {
    const batch = buildBatch(
      {
        timestamp: this.admin.runtime.wallMs(),
        producerId: this.producerId,
        producerEpoch: this.producerEpoch,
        baseSequence: this.sequences[partition] ?? 0,
        isTransactional: this.options.transaction !== undefined,
        codec: this.codec,
      },
      records,
      this.ports,
    );
    const deadline = this.admin.runtime.wallMs() + DELIVERY_TIMEOUT_MS;
    const reportProblem = this.problemReporter(`${this.topic}-${partition}`);
    let problem = "";
    let pauseMs = RETRY_PAUSE_MS;
    while (this.admin.runtime.wallMs() < deadline) {
      const result = await this.sendOnce(partition, batch);
      if (typeof result === "number") {
        this.sequences[partition] = ((this.sequences[partition] ?? 0) + records.length) % 0x8000_0000;
        const sent = { partition, baseOffset: result, count: records.length };
        this.options.onSent?.(sent);
        return sent;
      }
      problem = result.message;
      reportProblem(problem, result.code);
      await this.admin.runtime.pause(pauseMs);
      pauseMs = nextPauseMs(pauseMs);
      await this.findLeaders(false, partition, deadline, reportProblem);
    }
    throw new Failure(`${this.topic}-${partition}: not delivered within ${DELIVERY_TIMEOUT_MS / 1000} s: ${problem}`);
  }

  /** Returns the base offset, or the reason to retry. Throws if the error is not retriable. */
  private async sendOnce(partition: number, batch: Uint8Array): Promise<number | Failure> {
    let result: ProduceResult;
    try {
      const link = await this.admin.broker(this.leaders[partition]);
      const { acks = -1, transaction } = this.options;
      const place = { topic: this.topic, partition };
      if (acks === 0) {
        await produceUnacknowledged(link, place, batch);
        return -1;
      }
      result = await produceBatch(link, place, batch, acks, transaction?.transactionalId);
    } catch (error) {
      if (error instanceof Failure && !(error instanceof ThrottledFailure)) return error;
      throw error;
    }
    if (result.errorCode === ErrorCode.NONE) return result.baseOffset;
    const reason = rejectionReason(result);
    const code = failureCode(result.errorCode);
    if (isRetriable(result.errorCode)) return new Failure(reason).withCode(code);
    const missing = deniedRight(result.errorCode, [
      onTopic("write", this.topic),
      onTransactionalId("write", this.options.transaction?.transactionalId ?? ""),
    ]);
    if (missing !== undefined) throw new DeniedFailure(`${this.topic}-${partition}`, missing);
    if (result.errorCode === ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER)
      throw new OutOfOrderFailure(`${this.topic}-${partition}: ${reason}`).withCode(code);
    const FailureType = TOO_LARGE.has(result.errorCode) ? TooLargeFailure : Failure;
    throw new FailureType(`${this.topic}-${partition}: ${reason}`).withCode(code);
  }

  /**
   * Refreshes partitions and leaders if the refresh interval has passed. Does not wait for missing
   * leaders, because they are looked up when a batch needs them.
   */
  private async refresh(): Promise<void> {
    const { metadataRefreshMs = METADATA_REFRESH_MS } = this.options;
    const now = this.admin.runtime.monotonicNs();
    if (now - this.lastRefreshNs < metadataRefreshMs * 1e6) return;
    this.lastRefreshNs = now;
    try {
      const { topics } = await this.admin.metadata([this.topic]);
      const [{ errorCode, partitions }] = topics;
      if (errorCode !== ErrorCode.NONE || partitions.length === 0) return;
      const leaders: number[] = [];
      for (const { partitionIndex, leaderId } of partitions) leaders[partitionIndex] = leaderId;
      this.leaders = leaders;
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
    }
  }

  /**
   * Returns a function that reports a problem with `place` to `onProblem`, but only after
   * `REPORT_PROBLEM_AFTER_MS`.
   */
  private problemReporter(place: string): (problem: string, code: FailureCode) => void {
    const began = this.admin.runtime.wallMs();
    let isReported = false;
    return (problem, code) => {
      if (isReported || this.admin.runtime.wallMs() - began < REPORT_PROBLEM_AFTER_MS) return;
      isReported = true;
      this.options.onProblem?.(`${place}: ${problem}`, code);
    };
  }

  /**
   * Waits until partition `needed` has a leader. If `needed` is not given, waits for all
   * partitions.
   */
  private async findLeaders(
    create: boolean,
    needed: number | null,
    deadline: number,
    reportProblem: (problem: string, code: FailureCode) => void,
  ): Promise<void> {
    let problem = "";
    let code: FailureCode;
    let pauseMs = RETRY_PAUSE_MS;
    do {
      try {
        const { topics } = await this.admin.metadata([this.topic], create);
        const [topic] = topics;
        const leaders: number[] = [];
        for (const { partitionIndex, leaderId } of topic.partitions) leaders[partitionIndex] = leaderId;
        const haveLeaders = needed === null ? leaders.every((leader) => leader >= 0) : leaders[needed] >= 0;
        if (topic.errorCode === ErrorCode.NONE && leaders.length > 0 && haveLeaders) {
          this.leaders = leaders;
          this.replicas = topic.partitions[0].replicaNodes.length;
          this.lastRefreshNs = this.admin.runtime.monotonicNs();
          return;
        }
        problem = topic.errorCode === ErrorCode.NONE ? "a partition has no leader" : errorMessage(topic.errorCode);
        code = failureCode(topic.errorCode || ErrorCode.LEADER_NOT_AVAILABLE);
        if (topic.errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED) throw await this.deniedFailure(create);
        if (topic.errorCode !== ErrorCode.NONE && !isRetriable(topic.errorCode)) break;
      } catch (error) {
        if (error instanceof DeniedFailure) throw error;
        problem = messageOf(error);
        code = error instanceof Failure ? error.code : "FAILED";
      }
      reportProblem(problem, code);
      await this.admin.runtime.pause(pauseMs);
      pauseMs = nextPauseMs(pauseMs);
    } while (this.admin.runtime.wallMs() < deadline);
    throw new Failure(`Topic ${this.topic}: ${problem}`).withCode(code);
  }

  /** Returns the error for denied metadata. The same error code also denies creating a topic. */
  private async deniedFailure(wasCreating: boolean): Promise<DeniedFailure> {
    const { admin, topic } = this;
    if (wasCreating && (await admin.metadata([topic])).topics[0].errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
      return new DeniedFailure(`Topic ${topic} does not exist and was not created`, onTopic("create", topic));
    return new DeniedFailure(`Topic ${topic}`, onTopic("write", topic));
  }
}

function nextPauseMs(pauseMs: number): number {
  return Math.min(pauseMs * 2, MAX_RETRY_PAUSE_MS);
}
