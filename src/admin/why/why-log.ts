// The part of `why` that examines the partition's log.

import { counted } from "../../core/base/text.ts";
import { nameOf } from "../../core/base/topic-partition.ts";
import { AbortedBatches } from "../../core/client/aborted-batches.ts";
import { ErrorCode, errorName, isRetriable } from "../../core/protocol/errors.ts";
import { baseOffset, batchPositions, isControl, lastOffset, recordCount } from "../../core/protocol/records/batch.ts";
import { RecordCursor } from "../../core/protocol/records/cursor.ts";
import { durationText } from "../../core/server/health/findings.ts";
import { Failure, NoResponseFailure } from "../../runtime/failure.ts";
import { onTopic, rightText } from "../access/rights.ts";
import { type Admin, throwIfError } from "../admin.ts";
import type { BrokerLink } from "../client/broker-link.ts";
import type { RecordPorts } from "../client/client-runtime.ts";
import { topicExists } from "../lookups.ts";
import { DamagedBatchFailure } from "../records/damaged-batch.ts";
import { type FetchedPartition, fetchFrom } from "../records/fetch-records.ts";
import type { Isolation } from "../records/isolation.ts";
import { EARLIEST, LATEST, listOffsets } from "../records/partition-offsets.ts";
import { fetchReplicaEndOffset } from "../topics/replica-state.ts";
import { describeTopics } from "../topics/topics.ts";
import { findTransactionAt } from "../transactions.ts";
import type { Cause } from "./why-causes.ts";
import type { BlockingTransaction, Evidence, Finding, WhyQuestion } from "./why-report.ts";

const FETCH_BYTES = 1024 * 1024;
const NO_BYTES = new Uint8Array(0);

/** Thrown if the leader does not serve the partition, or the log changed between two requests. */
export class LeaderFailure extends Failure {}

/** Examines the log at its current leader. The log may grow and shrink between any two requests. */
export class LogInquiry {
  /** Log start offset. */
  start = 0;
  /** Last stable offset, read before the record itself. */
  stable = 0;
  /** Causes that the log could not rule out, because the record could not be fetched. */
  unexcluded: readonly Cause[] = [];
  private readonly admin: Admin;
  private readonly ports: RecordPorts;
  private readonly question: WhyQuestion;
  private readonly evidence: Evidence;
  private leader = -1;

  constructor(admin: Admin, ports: RecordPorts, question: WhyQuestion, evidence: Evidence) {
    this.admin = admin;
    this.ports = ports;
    this.question = question;
    this.evidence = evidence;
  }

  /** Returns the reason why no consumer can receive the record; null if the log shows none. */
  async explain(): Promise<Finding | null> {
    const { admin, evidence } = this;
    const { topic, partition, offset } = this.question;
    const name = nameOf(this.question);
    if (!(await topicExists(admin, topic))) {
      evidence.add("Metadata", `there is no topic ${topic}`);
      return { reason: "no-topic", message: `Topic ${topic} does not exist.` };
    }
    const [{ partitions }] = await describeTopics(admin, [topic]);
    const found = partitions.find((each) => each.partition === partition);
    evidence.add("Metadata", `${topic} has ${counted(partitions.length, "partition")}`);
    if (found === undefined) return { reason: "no-partition", message: `${topic} has no partition ${partition}.` };
    if (found.leader === null) {
      const message = `${name} has no leader, so it cannot be read. Start a broker with a replica.`;
      return { reason: "no-leader", message };
    }
    this.leader = found.leader;
    evidence.add("Metadata", `broker ${found.leader} leads ${name}`);
    // The log end offset comes first. Otherwise, a record that was written and replicated between
    // the two requests would appear to be unreplicated.
    const logEnd = await this.logEndOffset();
    this.start = await this.listOffset(EARLIEST);
    const highWatermark = await this.highWatermark();
    evidence.add("ListOffsets", `${name} starts at ${this.start}, and its high watermark is ${highWatermark}`);
    if (offset < this.start) {
      const message = `The record was deleted: the log starts at ${this.start} (due to retention or DeleteRecords).`;
      return { reason: "deleted", message };
    }
    if (offset >= highWatermark) return this.explainMissing(logEnd, highWatermark, found);
    this.stable = await this.lastStableOffset();
    return this.explainAtOffset();
  }

  highWatermark(): Promise<number> {
    return this.listOffset(LATEST);
  }

  lastStableOffset(): Promise<number> {
    return this.listOffset(LATEST, "read_committed");
  }

  /** Returns the leader's log end offset; null if the leader does not report it. */
  logEndOffset(): Promise<number | null> {
    const { topic, partition } = this.question;
    return this.atLeader((link) => fetchReplicaEndOffset(link, topic, partition));
  }

  /** Describes the open transaction that starts at `stable`. */
  async describeOpenTransaction(): Promise<BlockingTransaction> {
    const { stable } = this;
    const { topic, partition, mayRead = true } = this.question;
    this.evidence.add("ListOffsets", `consumers with read_committed read up to offset ${stable}`);
    let problem = "no transaction that this user may describe starts at that offset";
    const found = mayRead
      ? await findTransactionAt(this.admin, { topic, partition }, stable).catch((error: unknown) => {
          if (!(error instanceof Failure)) throw error;
          problem = error.message.replace(/\.$/, "");
          return null;
        })
      : null;
    const waiting = `Consumers with read_committed wait at offset ${stable} until`;
    if (found === null) {
      this.evidence.addUnavailable("DescribeTransactions", problem);
      return { message: `${waiting} a transaction ends.` };
    }
    if (!("transactionalId" in found)) {
      const command = `holdfast transaction abort ${topic}:${partition}@${stable}`;
      return {
        message: `${waiting} a hanging transaction of producer ${found.producerId} ends. \`${command}\` ends it.`,
      };
    }
    const { transactionalId, state, startedAt, timeoutMs } = found;
    const leftMs =
      state === "Ongoing" && startedAt !== null ? startedAt + timeoutMs - this.admin.runtime.wallMs() : null;
    const when = leftMs !== null && leftMs >= 2000 ? `in about ${durationText(leftMs)}` : "shortly";
    const abort = leftMs === null ? "" : ` If it stays open, its coordinator aborts it ${when}.`;
    return { transactionalId, message: `${waiting} the transaction of ${transactionalId} ends.${abort}` };
  }

  /**
   * Returns advice if a fetch from `position` contains only batches emptied by compaction, because
   * kafkajs refetches such batches endlessly. Returns null otherwise.
   */
  async describeEmptyBatch(position: number): Promise<string | null> {
    if (position < this.start) return null;
    const records = (await this.fetch(position))?.records ?? NO_BYTES;
    const batches = batchPositions(records);
    if (batches.length === 0 || batches.some((at) => recordCount(records, at) > 0)) return null;
    const next = lastOffset(records, batches[batches.length - 1]) + 1;
    this.evidence.add("Fetch", `the batches from offset ${position} to ${next - 1} contain no records`);
    return `Compaction left an empty batch at offset ${position}, and kafkajs never gets past such a batch. If the consumer is kafkajs, make it seek to offset ${next}.`;
  }

  private explainMissing(
    logEnd: number | null,
    highWatermark: number,
    { isr, replicas }: { readonly isr: readonly number[]; readonly replicas: readonly number[] },
  ): Finding {
    if (logEnd === null) {
      this.evidence.addUnavailable("ListOffsets", "the leader does not report its log end offset");
      const message = `Consumers cannot read this offset yet: the high watermark is ${highWatermark}.`;
      return { reason: "undetermined", message, causes: ["not-written", "not-replicated"] };
    }
    this.evidence.add("ListOffsets", `the leader's log ends at ${logEnd}`);
    if (this.question.offset >= logEnd) {
      const message = `There is no such record yet: the next offset is ${Math.max(logEnd, highWatermark)}.`;
      return { reason: "not-written", message };
    }
    const message = `The leader has the record, but consumers receive it only once the high watermark, ${highWatermark}, has passed it. That requires a copy on every in-sync replica, and at least min.insync.replicas of them; ${isr.length} of ${replicas.length} are in sync.`;
    return { reason: "not-replicated", message };
  }

  /** Returns the reason why there is no record at the offset; null if there is one, or it cannot be fetched. */
  private async explainAtOffset(): Promise<Finding | null> {
    const { offset } = this.question;
    // Only a fetch with read_committed lists aborted transactions, but it ends at `stable`.
    const fetched = await this.fetch(offset, offset < this.stable ? "read_committed" : "read_uncommitted");
    if (fetched === null) {
      this.unexcluded = ["compacted", "aborted", "control-record"];
      return null;
    }
    const records = fetched.records ?? NO_BYTES;
    const cursor = new RecordCursor(this.ports.compression);
    const batches = new AbortedBatches(fetched.aborted, cursor);
    for (const at of batchPositions(records)) {
      const isAborted = batches.has(records, at);
      if (lastOffset(records, at) < offset) continue;
      this.evidence.add("Fetch", `a batch with the offsets ${baseOffset(records, at)} to ${lastOffset(records, at)}`);
      if (baseOffset(records, at) > offset) break;
      if (isControl(records, at)) {
        const message = "This offset contains a marker that ends a transaction. Consumers skip it.";
        return { reason: "control-record", message };
      }
      if (isAborted) {
        const message = "Its transaction was aborted, so consumers with read_committed skip the record.";
        return { reason: "aborted", message };
      }
      cursor.reset(records, at);
      while (cursor.next()) if (cursor.offset === offset) return null;
      if (cursor.flaw !== null)
        throw new Failure(`The batch at ${nameOf(this.question)}@${offset} cannot be read: ${cursor.flaw}.`);
      break;
    }
    const message = "There is no record with this offset: compaction removed it, or it was never used.";
    return { reason: "compacted", message };
  }

  private async listOffset(timestamp: number, isolation?: Isolation): Promise<number> {
    const { topic, partition } = this.question;
    const listed = await this.atLeader((link) => listOffsets(link, [{ topic, partition }], timestamp, { isolation }));
    const [{ errorCode, offset }] = listed.values();
    this.requireServed(errorCode);
    return offset;
  }

  /** Fetches from `offset`. Returns null if this user may not read the topic. */
  private async fetch(offset: number, isolation?: Isolation): Promise<FetchedPartition | null> {
    const { topic, partition, mayRead = true } = this.question;
    if (!mayRead) return null;
    const limits = { bytes: FETCH_BYTES, waitMs: 0, isolation };
    const [found] = await this.atLeader((link) =>
      fetchFrom(link, topic, [{ partition, offset, bytes: FETCH_BYTES }], limits),
    );
    if (found?.errorCode === ErrorCode.CORRUPT_MESSAGE) throw new DamagedBatchFailure({ topic, partition }, offset);
    if (found?.errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED) {
      this.evidence.addUnavailable("Fetch", `this user lacks ${rightText(onTopic("read", topic))}`);
      return null;
    }
    this.requireServed(found?.errorCode ?? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
    return found;
  }

  private async atLeader<R>(call: (link: BrokerLink) => Promise<R>): Promise<R> {
    try {
      return await call(await this.admin.broker(this.leader));
    } catch (error) {
      if (!(error instanceof NoResponseFailure)) throw error;
      throw new LeaderFailure(`The leader of ${nameOf(this.question)}, broker ${this.leader}, is not responding.`);
    }
  }

  private requireServed(errorCode: number): void {
    const name = nameOf(this.question);
    if (errorCode !== ErrorCode.NONE && (isRetriable(errorCode) || errorCode === ErrorCode.OFFSET_OUT_OF_RANGE))
      throw new LeaderFailure(`Broker ${this.leader} does not serve ${name} (${errorName(errorCode)}).`);
    throwIfError(errorCode, null, name, onTopic("describe", this.question.topic));
  }
}
