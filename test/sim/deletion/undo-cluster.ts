import assert from "node:assert/strict";
import { ProducerTransaction } from "../../../src/admin/records/producer-transaction.js";
import {
  listUndoable,
  type RestoreOptions,
  restoreKept,
  type UndoEntry,
  type UndoResult,
} from "../../../src/admin/undo.js";
import { AbortedBatches } from "../../../src/core/client/aborted-batches.js";
import { Apis } from "../../../src/core/protocol/apis.js";
import { encode } from "../../../src/core/protocol/codec.js";
import { ConsumerProtocolSubscription } from "../../../src/core/protocol/consumer-protocol/subscription.js";
import { lastOffset } from "../../../src/core/protocol/records/batch.js";
import { buildBatch } from "../../../src/core/protocol/records/builder.js";
import { RecordCursor } from "../../../src/core/protocol/records/cursor.js";
import { START_WALL_MS } from "../../../src/sim/kernel/simulation.js";
import { SIM_CODECS } from "../../../src/sim/ports.js";
import { readRecords, splitBatches } from "../../../src/sim/workload/records.js";
import { IncidentCluster } from "./incident-cluster.js";

export const HOUR_MS = 3_600_000;
export const SESSION_MS = 10_000;
export const SMALL_SEGMENTS = { "internal.segment.bytes": "10000" };

interface BatchOptions {
  readonly topic?: string;
  readonly acks?: number;
  readonly transactionalId?: string;
  readonly producerId?: number;
  readonly producerEpoch?: number;
  readonly baseSequence?: number;
}

/** Three brokers that keep for an hour what requests destroy. */
export class UndoCluster extends IncidentCluster {
  constructor(properties: Record<string, string> = {}, nodes = 3) {
    const defaults = {
      "holdfast.undo.window.ms": String(HOUR_MS),
      "offsets.topic.num.partitions": "3",
      "transaction.state.log.num.partitions": "2",
      "log.segment.delete.delay.ms": "100",
      "log.cleaner.backoff.ms": "500",
    };
    super({ nodes, properties: { ...defaults, ...properties } });
  }

  /** Creates the topic "t" on three brokers, and appends `count` records. */
  withTopic(count: number, configs: Record<string, string> = {}): this {
    this.createTopic({ ...SMALL_SEGMENTS, ...configs }, [1, 2, 3]);
    this.produce(count);
    return this;
  }

  async entries(): Promise<readonly UndoEntry[]> {
    return (await this.admin(listUndoable)).entries;
  }

  /** Restores the newest entry. */
  undo(options: RestoreOptions = {}): Promise<UndoResult> {
    return this.admin(async (admin) => restoreKept(admin, (await listUndoable(admin)).entries[0], options));
  }

  /** Sends one batch, and returns its error code. */
  send(values: readonly string[], { topic = "t", acks = -1, transactionalId, ...producer }: BatchOptions = {}): number {
    const options = { timestamp: START_WALL_MS, isTransactional: transactionalId !== undefined, ...producer };
    const records = values.map((value) => ({ key: null, value: Buffer.from(value) }));
    const partitionData = [{ index: 0, records: buildBatch(options, records, SIM_CODECS) }];
    const body = { transactionalId, acks, timeoutMs: 500, topicData: [{ name: topic, partitionData }] };
    return this.request(this.partition(topic).leader, Apis.Produce, 9, body).responses[0].partitionResponses[0]
      .errorCode;
  }

  /** Begins a transaction with one record in "t". Returns a function that ends it. */
  async begin(transactionalId: string): Promise<(isCommit: boolean) => void> {
    const producer = await this.admin(async (admin) => {
      const transaction = new ProducerTransaction(admin, transactionalId);
      const identity = await transaction.begin();
      await transaction.add("t", [0]);
      return identity;
    });
    assert.equal(this.send([transactionalId], { transactionalId, ...producer, baseSequence: 0 }), 0);
    return (committed) => {
      const { nodeId } = this.request(this.running()[0], Apis.FindCoordinator, 3, { key: transactionalId, keyType: 1 });
      const end = (): number =>
        this.request(nodeId, Apis.EndTxn, 3, { transactionalId, ...producer, committed }).errorCode;
      this.until(() => end() === 0, 1000, "the transaction ends");
      this.run(100);
    };
  }

  /** Returns what a read_committed consumer gets from a topic, as "offset value". */
  consume(topic = "t"): string[] {
    this.run(200);
    const { leader } = this.partition(topic);
    const log = this.node(leader).replicas?.partition(topic, 0)?.log;
    assert.ok(log != null);
    assert.equal(log.lastStableOffset, log.highWatermark, "no transaction is open");
    const found: string[] = [];
    for (let fetchOffset = log.logStartOffset, attempts = 0; fetchOffset < log.highWatermark; attempts++) {
      assert.ok(attempts < 1000, `offset ${fetchOffset} cannot be read`);
      const topics = [{ topic, partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: 50_000 }] }];
      const body = { topics, minBytes: 1, maxWaitMs: 100, isolationLevel: 1 };
      const [{ errorCode, records, abortedTransactions }] = this.request(leader, Apis.Fetch, 12, body).responses[0]
        .partitions;
      assert.equal(errorCode, 0);
      const aborted = new AbortedBatches(abortedTransactions ?? [], new RecordCursor(SIM_CODECS.compression));
      for (const batch of splitBatches(records ?? new Uint8Array(0))) {
        if (!aborted.has(batch, 0))
          for (const { offset, value } of readRecords(batch, [], fetchOffset)) found.push(`${offset} ${value}`);
        fetchOffset = lastOffset(batch, 0) + 1;
      }
    }
    return found;
  }

  /** Commits an offset without a generation, and returns the error code. */
  tryCommit(groupId: string, committedOffset: number): number {
    const topics = [{ name: "t", partitions: [{ partitionIndex: 0, committedOffset, committedMetadata: "mine" }] }];
    return this.request(this.coordinatorOf(groupId), Apis.OffsetCommit, 8, { groupId, topics }).topics[0].partitions[0]
      .errorCode;
  }

  commit(groupId: string, committedOffset: number): void {
    this.until(() => this.tryCommit(groupId, committedOffset) === 0, 10_000, "the offset is committed");
  }

  /** Adds a member that subscribes to "t". Returns a function that sends its heartbeat, and returns the error code. */
  join(groupId: string, protocol: "classic" | "consumer" | "streams"): () => number {
    if (protocol === "classic") return this.joinClassic(groupId);
    const topology = { epoch: 1, subtopologies: [{ subtopologyId: "0", sourceTopics: ["t"] }] };
    const first =
      protocol === "consumer"
        ? { subscribedTopicNames: ["t"], topicPartitions: [] }
        : { topology, processId: "process", activeTasks: [], standbyTasks: [], warmupTasks: [] };
    let memberEpoch = 0;
    const heartbeat = (): number => {
      const id = this.coordinatorOf(groupId);
      const body = {
        groupId,
        memberId: "member",
        memberEpoch,
        rebalanceTimeoutMs: 30_000,
        ...(memberEpoch === 0 && first),
      };
      const response =
        protocol === "consumer"
          ? this.request(id, Apis.ConsumerGroupHeartbeat, 1, body)
          : this.request(id, Apis.StreamsGroupHeartbeat, 0, body);
      memberEpoch = response.memberEpoch;
      return response.errorCode;
    };
    assert.equal(heartbeat(), 0);
    return heartbeat;
  }

  private joinClassic(groupId: string): () => number {
    const id = this.coordinatorOf(groupId);
    const metadata = Buffer.concat([Buffer.alloc(2), encode(ConsumerProtocolSubscription, 0, { topics: ["t"] })]);
    const protocols = [{ name: "range", metadata }];
    const body = {
      groupId,
      sessionTimeoutMs: SESSION_MS,
      rebalanceTimeoutMs: 30_000,
      protocolType: "consumer",
      protocols,
    };
    const { memberId, generationId } = this.request(id, Apis.JoinGroup, 3, body);
    const member = { groupId, memberId, generationId };
    assert.equal(this.request(id, Apis.SyncGroup, 3, member).errorCode, 0);
    return () => this.request(this.coordinatorOf(groupId), Apis.Heartbeat, 3, member).errorCode;
  }

  /** Returns a group's committed offsets, as "topic offset metadata". */
  positions(groupId: string): string[] {
    const { errorCode, topics } = this.request(this.coordinatorOf(groupId), Apis.OffsetFetch, 7, {
      groupId,
      topics: null,
    });
    assert.equal(errorCode, 0);
    return topics.flatMap(({ name, partitions }) =>
      partitions.map((each) => `${name} ${each.committedOffset} ${each.metadata}`),
    );
  }

  coordinatorOf(key: string): number {
    const { errorCode, nodeId } = this.request(this.running()[0], Apis.FindCoordinator, 3, { key });
    assert.equal(errorCode, 0);
    return nodeId;
  }

  /** Returns the folders of a node that await their deletion or were set aside. */
  leftovers(id: number): string[] {
    return this.files(id, "/data").filter((name) => /-(delete|stray)$/.test(name));
  }

  /** Waits until no node has such a folder. */
  untilErased(): void {
    const isErased = (): boolean => this.running().every((id) => this.leftovers(id).length === 0);
    this.until(isErased, 20_000, "the kept data is erased");
  }
}
