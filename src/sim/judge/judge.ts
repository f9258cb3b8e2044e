import { Violation } from "../checkers/violation.ts";
import {
  type Circumstances,
  type Excuse,
  excuseCompaction,
  excuseDamage,
  excuseDeletion,
  isUnprotected,
  isWeak,
  mayExpireEmptied,
  offsetOf,
  policyOf,
  type SeenPartition,
  type SeenTopic,
  type SentRecord,
} from "./excuses.ts";
import {
  checkCompleteness,
  checkRecords,
  describeRecord,
  type LogAnomaly,
  type LogRecord,
  type Transaction,
} from "./final-log.ts";

const NEVER = Number.POSITIVE_INFINITY;
/** A slower request may have been forwarded twice, and its first copy may take effect at any later time. */
const PROMPT_MS = 1000;

const INVARIANT_OF: Record<LogAnomaly["kind"], number> = {
  "lost-record": 30,
  "moved-record": 30,
  "phantom-record": 30,
  duplicate: 16,
  reordered: 16,
  "torn-transaction": 17,
  "aborted-read": 19,
};

type Config = { readonly name: string; readonly value: string };
export type ServedRecord = LogRecord & Pick<SentRecord, "key" | "isTombstone">;

/** A violation that the judge has found. */
export class Verdict extends Violation {}

/**
 * Decides whether the promise was kept. It knows only the clients' requests and responses, the faults
 * and true time. A promised record may be missing only for one of the reasons in `Excuse`.
 */
export class Judge {
  /** The topics that still await their verdict. */
  readonly topics = new Map<string, SeenTopic>();
  private readonly world: Circumstances;
  private readonly partitions = new Map<string, SeenPartition>();
  private readonly records = new Map<string, SentRecord>();
  private readonly excused = new Map<SentRecord, Excuse>();
  private readonly found = new Set<SentRecord>();

  constructor(world: Circumstances) {
    this.world = world;
  }

  onCreatingTopic(name: string, partitionCount: number, replicationFactor: number, configs: readonly Config[]): void {
    const topic = this.partitions.get(`${name}-0`)?.topic ?? {
      name,
      replicationFactor,
      configs: [],
      partitions: [],
      deletions: 0,
    };
    this.topics.set(name, topic);
    topic.configs.push(...configs.map((config) => ({ ...config, settledMs: 0, replacedMs: NEVER })));
    for (let index = topic.partitions.length; index < partitionCount; index++) {
      const partition: SeenPartition = {
        topic,
        name: `${name}-${index}`,
        records: [],
        placed: new Map(),
        replicas: new Set(),
        deletions: [],
        acceptsLoss: false,
        start: 0,
      };
      topic.partitions.push(partition);
      this.partitions.set(partition.name, partition);
    }
  }

  /** Returns a function to call if the request succeeds or is denied. */
  onChangingConfig(topic: string, config: Config): (isDenied?: boolean) => void {
    const configs = this.topics.get(topic)?.configs ?? [];
    const sentMs = this.world.nowMs();
    const requested = { ...config, settledMs: NEVER, replacedMs: NEVER };
    configs.push(requested);
    return (isDenied = false) => {
      if (isDenied) {
        configs.splice(configs.indexOf(requested), 1);
        return;
      }
      const nowMs = this.world.nowMs();
      for (const each of configs)
        if (each.name === config.name && each.settledMs <= sentMs) each.replacedMs = Math.min(each.replacedMs, nowMs);
      if (nowMs - sentMs < PROMPT_MS) requested.settledMs = nowMs;
    };
  }

  /** Returns a function to call if the request is denied. */
  onDeletingRecords(partition: string, offset: number): () => void {
    const seen = this.partitionNamed(partition);
    const deletion = { offset };
    seen.deletions = [...seen.deletions, deletion];
    return () => {
      seen.deletions = seen.deletions.filter((each) => each !== deletion);
    };
  }

  /** Returns a function to call if the request is denied. */
  onDeletingTopic(name: string): () => void {
    const { topic } = this.partitionNamed(`${name}-0`);
    topic.deletions++;
    this.dismiss(name, "its topic was deleted by request");
    return () => {
      if (--topic.deletions === 0) this.topics.set(name, topic);
    };
  }

  onUncleanElection(partition: string): void {
    const seen = this.partitions.get(partition);
    if (seen !== undefined) seen.acceptsLoss = true;
  }

  onReplicas(partition: string, replicas: readonly number[]): void {
    for (const id of replicas) this.partitions.get(partition)?.replicas.add(id);
  }

  /** The judge may never see these replicas in a response, although their disks have had records. */
  onReassigning(partition: string, replicas: readonly number[]): void {
    const topic = this.partitions.get(partition)?.topic;
    if (topic !== undefined) topic.replicationFactor = Math.min(topic.replicationFactor, replicas.length);
    this.onReplicas(partition, replicas);
  }

  /** Called for each attempt to send a record. */
  onSending(sent: Pick<SentRecord, "send" | "transaction" | "key" | "isTombstone" | "timestamp" | "bytes">): void {
    if (this.records.has(sent.send.value)) return;
    const partition = this.partitionNamed(sent.send.partition);
    const record = {
      ...sent,
      partition,
      index: partition.records.length,
      isAcknowledged: false,
      offset: null,
      readOffset: null,
      wasReplicated: false,
    };
    this.records.set(sent.send.value, record);
    partition.records.push(record);
    sent.transaction?.writes.push(record);
  }

  /** `offset` is null if the broker did not return it. */
  onAcknowledged(value: string, offset: number | null): void {
    const record = this.records.get(value) as SentRecord;
    if (offset !== null) this.place(record, offset);
    record.wasReplicated ||= !isWeak(record.partition.topic);
    record.isAcknowledged = true;
    record.offset = offset ?? record.offset;
  }

  /** Called for each record that a consumer gets. Consumers of transactions must use `read_committed`. */
  onRead(served: ServedRecord): void {
    const { offset, value, key, isTombstone } = served;
    const partition = this.partitionNamed(served.partition);
    const fail = (invariant: number, what: string): Verdict =>
      new Verdict(invariant, `${describeRecord(served)} ${what}`, partition.name, offset);
    const record = this.records.get(value);
    if (record?.partition !== partition || record.key !== key || record.isTombstone !== isTombstone)
      throw fail(30, "was never sent");
    if (record.transaction?.committingAt === null && !isUnprotected(partition, this.world))
      throw fail(19, "is visible, but its transaction is not committed");
    this.place(record, offset);
    record.readOffset = offset;
  }

  /** Checks that an offset never has two records, and a record never two offsets. */
  private place(record: SentRecord, offset: number): void {
    const { name, placed, topic } = record.partition;
    const subject = (): string => describeRecord({ ...record.send, offset });
    const before = placed.get(offset) ?? record;
    // A late CreateTopics request can bring the name of a deleted topic back.
    if (before !== record && topic.deletions === 0 && excuseDamage(before, this.world) === null)
      throw new Verdict(10, `${subject()} has replaced ${before.send.value}`, name, offset);
    placed.set(offset, record);
    const known = offsetOf(record) ?? offset;
    // As in Apache Kafka, a retry may be appended again once the original is deleted.
    if (known !== offset && !this.mayStartAfter(record, Math.min(known, offset)))
      throw new Verdict(16, `${subject()} is also at offset ${known}`, name, offset);
  }

  private mayStartAfter(record: SentRecord, offset: number): boolean {
    return (excuseDeletion(record, offset, this.world) ?? excuseDamage(record, this.world)) !== null;
  }

  /** Checks a log start offset at once, because a record that went too early may have expired by the end. */
  onLogStart(name: string, start: number): void {
    const partition = this.partitions.get(name);
    if (partition === undefined || start <= partition.start || partition.topic.deletions > 0) return;
    for (const record of partition.records) {
      const offset = offsetOf(record) ?? start;
      if (offset < partition.start || offset >= start || this.mayStartAfter(record, offset)) continue;
      if (mayExpireEmptied(record, this.world)) continue;
      throw new Verdict(29, `${name} starts at ${start}, but no request lets offset ${offset} go`, name, offset);
    }
    partition.start = start;
  }

  /** Checks that a consumer which starts at the offset found for a timestamp skips no record of that time or later. */
  onOffsetFound(name: string, timestamp: number, found: number): void {
    const { topic, records } = this.partitionNamed(name);
    if (policyOf(topic).includes("compact")) return;
    for (const record of records) {
      const offset = offsetOf(record) ?? found;
      if (offset >= found || record.timestamp < timestamp || this.mayStartAfter(record, offset)) continue;
      throw new Verdict(
        30,
        `${name}: the offset for time ${timestamp} is ${found}, which skips ${offset}`,
        name,
        offset,
      );
    }
  }

  /** Returns whether a fault may have destroyed all records of the partition. */
  mayBeLost(name: string): boolean {
    const partition = this.partitionNamed(name);
    return (
      isUnprotected(partition, this.world) &&
      partition.records.every((record) => excuseDamage(record, this.world) !== null)
    );
  }

  /**
   * Judges the committed records of all partitions of a topic, after all writes have ended. `starts` has the log start
   * offsets by partition index. Requests and retention delete only below those.
   */
  onReadInFull(topic: string, served: readonly ServedRecord[], starts: readonly number[] = []): void {
    for (const record of served) this.onRead(record);
    const survivors = new Map(
      served.map(({ partition, key, value }) => [`${partition} ${key}`, this.records.get(value)]),
    );
    const [anomaly] = this.anomaliesOf(topic, served, (record) => {
      const { partition, key } = record;
      const offset = offsetOf(record) ?? 0;
      const start = starts[partition.topic.partitions.indexOf(partition)] ?? 0;
      return (
        (offset < start ? excuseDeletion(record, offset, this.world) : null) ??
        excuseDamage(record, this.world) ??
        excuseCompaction(record, survivors.get(`${partition.name} ${key}`), this.world)
      );
    });
    if (anomaly === undefined) return;
    const isTorn = anomaly.kind === "lost-record" && this.recordsOf(topic).every(({ transaction }) => transaction);
    throw new Verdict(INVARIANT_OF[isTorn ? "torn-transaction" : anomaly.kind], anomaly.text);
  }

  /** Judges a topic's remaining and restored records together. The mistake itself is no excuse. */
  onUndone(topic: string, served: readonly ServedRecord[], excuse: (record: SentRecord) => Excuse | null): void {
    const [anomaly] = this.anomaliesOf(topic, served, excuse);
    if (anomaly !== undefined) throw new Verdict(61, `after an undo, ${anomaly.text}`);
    this.topics.delete(topic);
  }

  /** Gives up all records of a topic. */
  dismiss(topic: string, excuse: Excuse): void {
    for (const record of this.recordsOf(topic)) if (isPromised(record)) this.excused.set(record, excuse);
    this.topics.delete(topic);
  }

  private anomaliesOf(
    topic: string,
    records: readonly ServedRecord[],
    excuseOf: (record: SentRecord) => Excuse | null,
  ): LogAnomaly[] {
    const sent = this.recordsOf(topic);
    for (const record of sent) {
      // A record that a consumer got must stay too, even if its producer never learned the outcome.
      if (record.readOffset !== null) record.isAcknowledged = true;
      if (record.readOffset !== null && record.transaction !== null) record.transaction.isCommitted = true;
    }
    const transactions = new Set<Transaction>(sent.flatMap(({ transaction }) => transaction ?? []));
    const writes = {
      byValue: new Map(sent.map((record) => [record.send.value, record])),
      transactions: [...transactions],
    };
    for (const record of records.flatMap(({ value }) => writes.byValue.get(value) ?? [])) this.found.add(record);
    const mayBeMissing = (value: string): boolean => {
      const record = this.records.get(value) as SentRecord;
      const excuse = excuseOf(record);
      if (excuse !== null) this.excused.set(record, excuse);
      return excuse !== null;
    };
    const guaranteed = records.filter(({ partition }) => !isUnprotected(this.partitionNamed(partition), this.world));
    return [...checkRecords({ records: guaranteed }, writes), ...checkCompleteness({ records }, writes, mayBeMissing)];
  }

  /** Returns a function that resets the judge to this moment, for when the cluster is restored to it. */
  snapshot(): () => void {
    const records = new Map([...this.records.values()].map((record) => [record, { ...record }]));
    const partitions = [...this.partitions.values()].map(
      (each) => [each, { ...each, records: [...each.records], placed: new Map(each.placed) }] as const,
    );
    return () => {
      for (const [value, record] of this.records) {
        const earlier = records.get(record);
        if (record.isAcknowledged && !earlier?.isAcknowledged)
          this.excused.set(record, "the cluster was restored to an earlier snapshot");
        if (earlier === undefined) this.records.delete(value);
        else Object.assign(record, earlier);
      }
      for (const [partition, earlier] of partitions) Object.assign(partition, earlier);
    };
  }

  /** Returns how many records a full read has found, and how many of the others had each excuse. */
  tally(): Map<Excuse | "found", number> {
    const counts = new Map<Excuse | "found", number>([["found", this.found.size]]);
    for (const [record, excuse] of this.excused)
      if (!this.found.has(record)) counts.set(excuse, (counts.get(excuse) ?? 0) + 1);
    return counts;
  }

  private recordsOf(topic: string): SentRecord[] {
    return this.partitionNamed(`${topic}-0`).topic.partitions.flatMap(({ records }) => records);
  }

  private partitionNamed(name: string): SeenPartition {
    const partition = this.partitions.get(name);
    if (partition === undefined) throw new Error(`No client has created the partition ${name}.`);
    return partition;
  }
}

function isPromised({ transaction, isAcknowledged }: SentRecord): boolean {
  return transaction?.isCommitted ?? isAcknowledged;
}
