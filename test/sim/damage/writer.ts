import { Apis } from "../../../src/core/protocol/apis.ts";
import { ErrorCode } from "../../../src/core/protocol/errors.ts";
import { type BatchOptions, buildBatch } from "../../../src/core/protocol/records/builder.ts";
import { START_WALL_MS } from "../../../src/sim/kernel/simulation.ts";
import { SIM_CODECS } from "../../../src/sim/ports.ts";
import { topicCreation } from "../story/topics.ts";
import type { Call, Supervisor } from "./supervisor.ts";

/** Topic with plain, idempotent and transactional records. */
export const ORDERS = "orders";
/** Compacted topic. */
export const TABLE = "table";
export const OFFSETS = "__consumer_offsets";
export const TRANSACTIONS = "__transaction_state";
/** The topics that hold data. Each has one partition. */
export const DATA_TOPICS: readonly string[] = [ORDERS, TABLE, OFFSETS, TRANSACTIONS];
/** Offset below which the records of `ORDERS` are deleted. */
export const ORDERS_START = 2;

export interface WrittenRecord {
  readonly offset: number;
  readonly timestamp: number;
  readonly key: string;
  readonly value: string;
}

interface Producer {
  readonly producerId: number;
  readonly producerEpoch: number;
}

/** Everything that a cluster has acknowledged. */
export class Acknowledged {
  readonly orders: WrittenRecord[] = [];
  /** Values in `orders` that belong to aborted transactions. */
  readonly aborted = new Set<string>();
  /** Latest record of each key in `TABLE`. */
  readonly table = new Map<string, WrittenRecord>();
  /** Committed offset of each group. */
  readonly offsets = new Map<string, number>();
  /** Final state of each transactional id, as DescribeTransactions names it. */
  readonly transactions = new Map<string, string>();
  /** Topics without records, each with its id and its `retention.ms`. */
  readonly topics = new Map<string, { readonly id: string; readonly retentionMs: string }>();
  /** Names that have both a SCRAM credential and an ACL. */
  readonly users: string[] = [];
  /** Last batch of each idempotent producer. Sending it again must not append it again. */
  readonly lastBatches: { readonly records: Uint8Array; readonly offset: number }[] = [];
  /** Counter that makes names and values unique. */
  serial = 0;
}

/** Writes every kind of data to a cluster, and records what the cluster acknowledges. */
export class Writer {
  private readonly supervisor: Supervisor;
  private readonly acknowledged: Acknowledged;

  constructor(supervisor: Supervisor, acknowledged: Acknowledged) {
    this.supervisor = supervisor;
    this.acknowledged = acknowledged;
  }

  createDataTopics(): void {
    const { supervisor } = this;
    supervisor.insist(createTopic(ORDERS, "cleanup.policy", "delete"));
    supervisor.insist(createTopic(TABLE, "cleanup.policy", "compact"));
    for (const keyType of [0, 1]) {
      const body = { keyType, coordinatorKeys: ["any"] };
      supervisor.insist({ api: Apis.FindCoordinator, version: 4, body, errorOf: (r) => r.coordinators[0].errorCode });
    }
  }

  deleteRecords(name: string = ORDERS, offset: number = ORDERS_START): void {
    const topics = [{ name, partitions: [{ partitionIndex: 0, offset }] }];
    this.supervisor.insist({
      api: Apis.DeleteRecords,
      version: 2,
      body: { topics, timeoutMs: 1000 },
      errorOf: (response) => response.topics[0].partitions[0].errorCode,
    });
  }

  /** Leaves a spare copy, removed records and a deleted topic on each node. */
  leaveCopies(): void {
    const { supervisor } = this;
    const fill = (name: string, count = 1): string => {
      supervisor.insist(createTopic(name, "cleanup.policy", "delete"));
      for (let i = 0; i < count; i++) supervisor.insist(produceCall(name, this.batch(["copied"]).records, null));
      return name;
    };
    for (const id of supervisor.cluster.ids) {
      const partitions = [{ partitionIndex: 0, replicas: supervisor.cluster.ids.filter((other) => other !== id) }];
      const topics = [{ name: fill(`copy-${id}`), partitions }];
      supervisor.insist({
        api: Apis.AlterPartitionReassignments,
        version: 0,
        body: { topics },
        errorOf: (r) => r.errorCode,
      });
    }
    this.deleteRecords(fill("copy-removed", 20), 20);
    const body = { topicNames: [fill("copy-deleted")], timeoutMs: 1000 };
    supervisor.insist({ api: Apis.DeleteTopics, version: 5, body, errorOf: (r) => r.responses[0].errorCode });
    supervisor.cluster.run(30_000);
  }

  /** Writes records, offsets, transactions and metadata. Throws unless all are acknowledged. */
  writeEverything(): void {
    const { supervisor } = this;
    const producer = this.initProducer(null);
    for (let i = 0; i < 3; i++) {
      const batch = this.batch([this.unique("k"), this.unique("k")], { ...producer, baseSequence: 2 * i });
      const offset = supervisor.eventually("a record is acknowledged", () => this.produce(ORDERS, batch));
      if (i === 2) this.acknowledged.lastBatches.push({ records: batch.records, offset });
      const update = this.batch([`hot-${i % 2}`, this.unique("cold")]);
      supervisor.eventually("a compacted record is acknowledged", () => this.produce(TABLE, update));
      const group = i === 0 ? this.unique("group") : "busy-group";
      supervisor.eventually("an offset is committed", () => this.commitOffset(group));
    }
    this.beginTransaction()(false);
    this.beginTransaction()(true);
    supervisor.eventually("a topic is created", () => this.addTopic());
    this.addUser();
  }

  /** Tries to write to a cluster that may be unavailable, until all writes succeed or time is up. */
  tryToWrite(limitMs: number): void {
    // Each attempt has new keys and names, because a failed attempt may still take effect.
    let pending: (() => unknown)[] = [
      () => this.produce(ORDERS, this.batch([this.unique("k")])),
      () => this.produce(TABLE, this.batch([this.unique("cold")])),
      () => this.commitOffset(this.unique("group")),
      () => this.addTopic(),
    ];
    this.supervisor.within(limitMs, () => {
      pending = pending.filter((write) => write() === null);
      return pending.length === 0 || null;
    });
    this.supervisor.cluster.note(`${4 - pending.length} of 4 writes were acknowledged`);
  }

  /** Begins a transaction with two batches. Returns the function that commits or aborts it. */
  beginTransaction(): (committed: boolean) => void {
    const { supervisor, acknowledged } = this;
    const transactionalId = this.unique("transaction");
    const producer = this.initProducer(transactionalId);
    const values = [0, 1].map((baseSequence) => {
      const batch = this.batch([this.unique("k")], { ...producer, baseSequence, isTransactional: true });
      supervisor.eventually("a transactional record is acknowledged", () =>
        this.produce(ORDERS, batch, transactionalId),
      );
      return batch.entries[0].value;
    });
    return (committed) => {
      const body = { transactionalId, ...producer, committed };
      supervisor.insist({ api: Apis.EndTxn, version: 5, body, errorOf: ({ errorCode }) => errorCode });
      acknowledged.transactions.set(transactionalId, committed ? "CompleteCommit" : "CompleteAbort");
      if (!committed) for (const value of values) acknowledged.aborted.add(value);
    };
  }

  private unique(prefix: string): string {
    return `${prefix}-${++this.acknowledged.serial}`;
  }

  private initProducer(transactionalId: string | null): Producer {
    const body = { transactionalId, transactionTimeoutMs: 900_000 };
    const response = this.supervisor.insist({
      api: Apis.InitProducerId,
      version: 5,
      body,
      errorOf: (r) => r.errorCode,
    });
    return { producerId: response.producerId, producerEpoch: response.producerEpoch };
  }

  private batch(keys: readonly string[], options: Partial<BatchOptions> = {}): Batch {
    const entries = keys.map((key) => ({ key, value: this.unique("value") }));
    // Timestamps grow with each batch, so a search by time has exactly one right result.
    const timestamp = START_WALL_MS + this.acknowledged.serial;
    const inputs = entries.map(({ key, value }) => ({ key: Buffer.from(key), value: Buffer.from(value) }));
    return { entries, timestamp, records: buildBatch({ timestamp, ...options }, inputs, SIM_CODECS) };
  }

  /** Returns the batch's offset; null if no node acknowledged it. */
  private produce(topic: string, batch: Batch, transactionalId: string | null = null): number | null {
    const response = this.supervisor.send(produceCall(topic, batch.records, transactionalId));
    if (response === null) return null;
    const { baseOffset } = response.responses[0].partitionResponses[0];
    batch.entries.forEach((entry, i) => {
      const record = { ...entry, offset: baseOffset + i, timestamp: batch.timestamp };
      if (topic === TABLE) this.acknowledged.table.set(entry.key, record);
      else this.acknowledged.orders.push(record);
    });
    return baseOffset;
  }

  private commitOffset(groupId: string): true | null {
    const committedOffset = ++this.acknowledged.serial;
    const topics = [{ name: ORDERS, partitions: [{ partitionIndex: 0, committedOffset, committedMetadata: "" }] }];
    const response = this.supervisor.send({
      api: Apis.OffsetCommit,
      version: 8,
      body: { groupId, topics },
      errorOf: ({ topics }) => topics[0].partitions[0].errorCode,
    });
    if (response === null) return null;
    this.acknowledged.offsets.set(groupId, committedOffset);
    return true;
  }

  private addTopic(): true | null {
    const name = this.unique("topic");
    const retentionMs = String(1_000_000_000 + this.acknowledged.serial);
    const response = this.supervisor.send(createTopic(name, "retention.ms", retentionMs));
    if (response === null) return null;
    const [{ errorCode, topicId }] = response.topics;
    if (errorCode === ErrorCode.NONE) this.acknowledged.topics.set(name, { id: topicId, retentionMs });
    return true;
  }

  private addUser(): void {
    const name = this.unique("user");
    const secret = { salt: new Uint8Array(16).fill(1), saltedPassword: new Uint8Array(32).fill(2) };
    this.supervisor.insist({
      api: Apis.AlterUserScramCredentials,
      version: 0,
      body: { deletions: [], upsertions: [{ name, mechanism: 1, iterations: 4096, ...secret }] },
      errorOf: ({ results }) => results[0].errorCode,
    });
    const mayRead = { resourceType: 2, resourceName: ORDERS, host: "*", operation: 3, permissionType: 3 };
    this.supervisor.insist({
      api: Apis.CreateAcls,
      version: 3,
      body: { creations: [{ ...mayRead, principal: `User:${name}` }] },
      errorOf: ({ results }) => results[0].errorCode,
    });
    this.acknowledged.users.push(name);
  }
}

interface Batch {
  readonly entries: readonly { readonly key: string; readonly value: string }[];
  readonly timestamp: number;
  readonly records: Uint8Array;
}

export function produceCall(
  name: string,
  records: Uint8Array,
  transactionalId: string | null,
): Call<typeof Apis.Produce> {
  const topicData = [{ name, partitionData: [{ index: 0, records }] }];
  return {
    api: Apis.Produce,
    version: 12,
    body: { transactionalId, acks: -1, timeoutMs: 1000, topicData },
    errorOf: ({ responses }) => responses[0].partitionResponses[0].errorCode,
  };
}

/** The request creates the topic on all nodes, including those that are down. */
function createTopic(name: string, config: string, value: string): Call<typeof Apis.CreateTopics> {
  return {
    api: Apis.CreateTopics,
    version: 7,
    body: topicCreation(name, [1, 2, 3], { [config]: value }, 1000),
    errorOf: ({ topics: [{ errorCode }] }) => (errorCode === ErrorCode.TOPIC_ALREADY_EXISTS ? 0 : errorCode),
  };
}
