import { counted } from "../core/base/text.js";
import { nameOf, type TopicPartition } from "../core/base/topic-partition.js";
import { AbortedBatches } from "../core/client/aborted-batches.js";
import { baseOffset, batchBytes, isControl, lastOffset, recordCount } from "../core/protocol/records/batch.js";
import { RecordCursor } from "../core/protocol/records/cursor.js";
import type { Admin } from "./admin.js";
import { Failure } from "./failure.js";
import { type FetchedPartition, fetchPartition } from "./fetch-records.js";
import { describeGroupWithoutLags } from "./group-description.js";
import type { Isolation } from "./isolation.js";
import { describeIfExists, type ExistingGroup, isRebalancing, topicExists } from "./lookups.js";
import { logOffsets, offsetsAt } from "./partition-offsets.js";
import type { RecordPorts } from "./record-sender.js";
import { fetchReplicaEndOffset } from "./replica-state.js";
import type { Explanation } from "./reports.js";
import { describeTopics } from "./topics.js";
import { reportTransactions } from "./transaction-report.js";

const FETCH_BYTES = 1024 * 1024;
/**
 * How long to watch a group if nothing else explains the missing record, in ms. Kafka's Java
 * consumer commits every 5 s by default.
 */
export const WATCH_MS = 6_000;
const POLL_MS = 200;
const NO_BYTES = new Uint8Array(0);

export interface WhyQuestion extends TopicPartition {
  readonly offset: number;
  readonly group: string;
}

/**
 * Explains why a consumer group has not received a record, using only what the brokers report.
 * Kafka's protocol does not reveal whether a client is polling, or which isolation level and reset
 * policy it uses. Throws a `Failure` if a broker rejects a request, for example because of an ACL.
 */
export async function why(
  admin: Admin,
  ports: RecordPorts,
  question: WhyQuestion,
  watchMs = WATCH_MS,
): Promise<Explanation> {
  const investigation = new Investigation(admin, ports, question);
  return (await investigation.explainByLog()) ?? (await investigation.explainByGroup(watchMs));
}

class Investigation {
  private readonly admin: Admin;
  private readonly ports: RecordPorts;
  private readonly question: WhyQuestion;
  private readonly evidence: { request: string; found: string }[] = [];
  private leader = -1;
  private start = 0;
  private end = 0;

  constructor(admin: Admin, ports: RecordPorts, question: WhyQuestion) {
    this.admin = admin;
    this.ports = ports;
    this.question = question;
  }

  /** Returns the reason why no consumer can receive the record; null if consumers can read it. */
  async explainByLog(): Promise<Explanation | null> {
    const { topic, partition, offset } = this.question;
    const name = nameOf(this.question);
    if (!(await topicExists(this.admin, topic))) {
      this.addEvidence("Metadata", `there is no topic ${topic}`);
      return this.explanation("no-topic", `Topic ${topic} does not exist.`);
    }
    const [{ partitions }] = await describeTopics(this.admin, [topic]);
    const found = partitions.find((each) => each.partition === partition);
    this.addEvidence("Metadata", `${topic} has ${counted(partitions.length, "partition")}`);
    if (found === undefined) return this.explanation("no-partition", `${topic} has no partition ${partition}.`);
    const { leader } = found;
    if (leader === null)
      return this.explanation(
        "no-leader",
        `${name} has no leader, so it cannot be read. Start a broker with a replica.`,
      );
    this.addEvidence("Metadata", `broker ${leader} leads ${name}`);
    const log = (await logOffsets(this.admin, [{ topic, partition, leader }])).get(name);
    if (log === undefined)
      return this.explanation("no-leader", `The leader of ${name}, broker ${leader}, is not responding.`);
    this.leader = leader;
    this.start = log.start;
    this.end = log.end;
    this.addEvidence("ListOffsets", `${name} starts at ${log.start}, and its high watermark is ${log.end}`);
    if (offset < log.start)
      return this.explanation(
        "deleted",
        `The record was deleted: the log starts at ${log.start} (due to retention or DeleteRecords).`,
      );
    if (offset >= log.end) return this.explainMissing(leader, log.end);
    return this.explainAtOffset();
  }

  private async explainMissing(leader: number, highWatermark: number): Promise<Explanation> {
    const { topic, partition, offset } = this.question;
    const logEnd = await fetchReplicaEndOffset(await this.admin.broker(leader), topic, partition);
    this.addEvidence("ListOffsets", `the leader's log ends at ${logEnd ?? "an unknown offset"}`);
    if (logEnd === null || offset >= logEnd)
      return this.explanation(
        "not-written",
        `There is no such record yet: the next offset is ${logEnd ?? highWatermark}.`,
      );
    return this.explanation(
      "not-replicated",
      `The leader has the record, but not all in-sync replicas do. Consumers receive it once the high watermark, ${highWatermark}, has passed it.`,
    );
  }

  /** Returns the reason why there is no record at the offset; null if there is one. */
  private async explainAtOffset(): Promise<Explanation | null> {
    const { offset } = this.question;
    const [fetched, { aborted }] = await Promise.all([this.fetch(offset), this.fetch(offset, "read_committed")]);
    const records = fetched.records ?? NO_BYTES;
    const cursor = new RecordCursor(this.ports.compression);
    const batches = new AbortedBatches(aborted, cursor);
    for (const at of batchPositions(records)) {
      const isAborted = batches.has(records, at);
      if (lastOffset(records, at) >= offset) {
        this.addEvidence("Fetch", `a batch with the offsets ${baseOffset(records, at)} to ${lastOffset(records, at)}`);
        if (baseOffset(records, at) > offset) break;
        if (isControl(records, at))
          return this.explanation(
            "control-record",
            "This offset contains a marker that ends a transaction. Consumers skip it.",
          );
        if (isAborted)
          return this.explanation(
            "aborted",
            "Its transaction was aborted, so consumers with read_committed skip the record.",
          );
        cursor.reset(records, at);
        while (cursor.next()) if (cursor.offset === offset) return null;
        if (cursor.flaw !== null)
          throw new Failure(`The batch at ${nameOf(this.question)}@${offset} cannot be read: ${cursor.flaw}.`);
        break;
      }
    }
    return this.explanation(
      "compacted",
      "There is no record with this offset: compaction removed it, or it was never used.",
    );
  }

  /** Returns the reason why the group has not received a readable record. */
  async explainByGroup(watchMs: number): Promise<Explanation> {
    const { group, offset } = this.question;
    const name = nameOf(this.question);
    const found = await describeIfExists(this.admin, group);
    if (found === null) {
      this.addEvidence("DescribeGroups", `there is no group ${group}`);
      return this.explanation(
        "no-group",
        `Group ${group} does not exist. Its consumers have neither joined nor committed anything.`,
      );
    }
    const { state, members } = found;
    const committed = this.committedIn(found);
    this.addEvidence("DescribeGroups", `${group} is ${state} and has ${counted(members.length, "member")}`);
    this.addEvidence(
      "OffsetFetch",
      committed === null ? "nothing is committed" : `the committed offset is ${committed}`,
    );
    if (committed !== null && committed > this.end)
      return this.explanation(
        "offset-beyond-log",
        `The committed offset, ${committed}, is beyond the end of the log, ${this.end}. Was the topic recreated? \`holdfast group reset\` changes the offset.`,
      );
    if (committed !== null && committed > offset)
      return this.explanation("already-read", `The group has passed the record: its committed offset is ${committed}.`);
    const blocked = await this.explainByTransaction();
    if (blocked !== null) return blocked;
    if (members.length === 0)
      return this.explanation(
        "no-members",
        `${group} has no members, so no consumer reads the record. Are its consumers running?`,
      );
    if (isRebalancing(found))
      return this.explanation(
        "rebalancing",
        `${group} is rebalancing. Its members read again once all of them have rejoined.`,
      );
    const owner = members.find(({ partitions }) => partitions.some((each) => nameOf(each) === name));
    if (owner === undefined)
      return this.explanation(
        "not-assigned",
        `No member of ${group} is assigned ${name}. Are its members subscribed to the topic?`,
      );
    this.addEvidence("DescribeGroups", `${owner.clientId} on ${owner.host} is assigned ${name}`);
    if (committed === null) {
      const hint = await this.describeEmptyBatch(this.start);
      return this.explanation(
        "nothing-committed",
        `${owner.clientId} is assigned ${name}, but the group has committed nothing there. Without a committed offset, auto.offset.reset decides where it starts: with latest, it skips existing records.${hint === null ? "" : ` ${hint}`}`,
      );
    }
    return this.explainByProgress(committed, owner.clientId, watchMs);
  }

  private async explainByTransaction(): Promise<Explanation | null> {
    const { topic, partition, offset } = this.question;
    const name = nameOf(this.question);
    const stable = (await offsetsAt(this.admin, [{ topic, partition }], -1, "read_committed")).get(name) ?? this.end;
    if (stable > offset) return null;
    this.addEvidence("ListOffsets", `consumers with read_committed read up to offset ${stable}`);
    const { transactions } = await reportTransactions(this.admin);
    const first = transactions.find(({ partitions }) =>
      partitions.some((each) => each.topic === topic && each.partition === partition && each.startOffset === stable),
    );
    const blocker =
      first === undefined
        ? "a transaction"
        : first.transactionalId === null
          ? `a hanging transaction of producer ${first.producerId}`
          : `the transaction of ${first.transactionalId}`;
    const advice =
      first?.transactionalId === null
        ? ` \`holdfast transaction abort ${topic}:${partition}@${stable}\` ends it.`
        : first?.endsBy == null
          ? ""
          : ` Its coordinator aborts it at ${new Date(first.endsBy).toISOString()} at the latest.`;
    return this.explanation(
      "transaction-open",
      `Consumers with read_committed wait at offset ${stable} until ${blocker} ends.${advice}`,
    );
  }

  /**
   * Watches whether the committed offset advances, and returns an explanation based on the result.
   */
  private async explainByProgress(committed: number, client: string, watchMs: number): Promise<Explanation> {
    const { group, offset } = this.question;
    const { runtime } = this.admin;
    const deadline = runtime.wallMs() + watchMs;
    let now = committed;
    while (now === committed && runtime.wallMs() < deadline) {
      await runtime.pause(POLL_MS);
      now = this.committedIn(await describeGroupWithoutLags(this.admin, group)) ?? committed;
    }
    const change = now === committed ? `is still ${now} after ${watchMs / 1000} s` : `has changed to ${now}`;
    this.addEvidence("OffsetFetch", `the committed offset ${change}`);
    if (now > offset)
      return this.explanation("already-read", `The group has just passed the record: it committed ${now}.`);
    if (now > committed)
      return this.explanation(
        "behind",
        `${client} is still reading earlier records: ${offset - now === 1 ? "1 offset is" : `${offset - now} offsets are`} left before this one.`,
      );
    const hint = await this.describeEmptyBatch(now);
    if (hint !== null) return this.explanation("empty-batch", `${client} waits at offset ${now}. ${hint}`);
    return this.explanation(
      "stuck",
      `${client} is assigned the partition, but has committed nothing for ${watchMs / 1000} s. It waits at offset ${now}: does it fail there, process slowly, or not commit?`,
    );
  }

  /**
   * Returns advice if a fetch from `position` contains only batches emptied by compaction, because
   * kafkajs refetches such batches endlessly. Returns null otherwise.
   */
  private async describeEmptyBatch(position: number): Promise<string | null> {
    if (position < this.start) return null;
    const records = (await this.fetch(position)).records ?? NO_BYTES;
    const batches = batchPositions(records);
    if (batches.length === 0 || batches.some((at) => recordCount(records, at) > 0)) return null;
    const next = lastOffset(records, batches[batches.length - 1]) + 1;
    this.addEvidence("Fetch", `the batches from offset ${position} to ${next - 1} contain no records`);
    return `Compaction left an empty batch at offset ${position}, and kafkajs never gets past such a batch. Make the consumer seek to offset ${next}.`;
  }

  private fetch(offset: number, isolation?: Isolation): Promise<FetchedPartition> {
    const limits = { bytes: FETCH_BYTES, waitMs: 0, isolation };
    return fetchPartition(this.admin, this.leader, { ...this.question, offset }, limits);
  }

  private committedIn({ committed }: ExistingGroup): number | null {
    const name = nameOf(this.question);
    return committed.find((each) => nameOf(each) === name)?.committed ?? null;
  }

  private addEvidence(request: string, found: string): void {
    this.evidence.push({ request, found });
  }

  private explanation(reason: Explanation["reason"], message: string): Explanation {
    return { reason, message, evidence: this.evidence };
  }
}

/** Returns the positions of the complete batches in fetched bytes. */
function batchPositions(records: Uint8Array): number[] {
  const positions: number[] = [];
  for (
    let at = 0;
    at + 12 <= records.length && at + batchBytes(records, at) <= records.length;
    at += batchBytes(records, at)
  ) {
    positions.push(at);
  }
  return positions;
}
