import assert from "node:assert/strict";
import { SeededRandom } from "../../src/core/base/random.js";
import type { PartitionImage } from "../../src/core/metadata/image.js";
import { Apis, type ResponseOf } from "../../src/core/protocol/apis.js";
import { buildBatch } from "../../src/core/protocol/records/builder.js";
import type { Log } from "../../src/core/storage/log.js";
import { START_WALL_MS } from "../../src/sim/kernel/simulation.js";
import { SIM_CODECS } from "../../src/sim/ports.js";
import { SimStore, type StoredSegment } from "../../src/sim/tiers/sim-store.js";
import { readRecords } from "../../src/sim/workload/records.js";
import { SimulatedCluster, type SimulatedClusterOptions } from "./simulated-cluster.js";

type Configs = Readonly<Record<string, string>>;
type FetchedPartition = ResponseOf<typeof Apis.Fetch>["responses"][number]["partitions"][number];

export const ROUND_MS = 500;
/** Each record is a batch of its own, and a segment has this many. */
export const PER_SEGMENT = 10;
const VALUE_BYTES = 900;
export const TIERED: Configs = {
  "remote.storage.enable": "true",
  "internal.segment.bytes": "10000",
  "local.retention.bytes": "1",
  "min.insync.replicas": "1",
};

/** A running cluster with tiered storage. Its methods use partition 0 of the topic "t", unless they name another. */
export class TieredCluster extends SimulatedCluster {
  readonly store = new SimStore(this.simulation, new SeededRandom(1));
  protected override readonly tieredStorage = this.store.port;
  /** The acknowledged values of "t", by offset. */
  readonly written: string[] = [];

  /** `prepare` replaces the start of all nodes. */
  constructor(
    { properties, ...options }: SimulatedClusterOptions = { nodes: 1 },
    prepare?: (cluster: TieredCluster) => void,
  ) {
    super({
      ...options,
      properties: {
        "remote.log.storage.system.enable": "true",
        "remote.log.manager.task.interval.ms": String(ROUND_MS),
        "rsm.config.dir": "/remote",
        "rlmm.config.remote.log.metadata.topic.num.partitions": "1",
        "offsets.topic.replication.factor": String(Math.min(3, options.nodes ?? 3)),
        ...properties,
      },
    });
    if (prepare !== undefined) prepare(this);
    else {
      this.startAll();
      this.untilReady();
    }
  }

  /** Replaces the contents of the store with a copy of another's. */
  copyStore({ segments, objects }: SimStore): void {
    this.store.segments.clear();
    this.store.objects.clear();
    for (const [id, { info, objects }] of segments) this.store.segments.set(id, { info, objects: new Map(objects) });
    for (const [name, bytes] of objects) this.store.objects.set(name, bytes);
  }

  /** Starts a broker that is behind the store, and has it elected while the store lacks the segments. */
  electBehindStore(id: number): void {
    const { segments } = this.store;
    const hidden = [...segments];
    segments.clear();
    this.start(id);
    this.until(() => this.node(id).replicas?.partition("t", 0)?.isLeader === true, 30_000, `broker ${id} leads`);
    for (const [key, segment] of hidden) segments.set(key, segment);
  }

  createTopic(configs: Configs, brokerIds = [1], name = "t"): void {
    const assignments = [{ partitionIndex: 0, brokerIds }];
    const entries = Object.entries(configs).map(([key, value]) => ({ name: key, value }));
    const topics = [{ name, numPartitions: -1, replicationFactor: -1, assignments, configs: entries }];
    const [result] = this.request(this.running()[0], Apis.CreateTopics, 7, { topics, timeoutMs: 5000 }).topics;
    assert.equal(result.errorCode, 0, result.errorMessage ?? "");
  }

  /** Sets configs. Returns the error message, or null. */
  alter(changes: Configs, resourceType = 2, resourceName = "t"): string | null {
    const configs = Object.entries(changes).map(([name, value]) => ({ name, value, configOperation: 0 }));
    const resources = [{ resourceType, resourceName, configs }];
    const [result] = this.request(this.running()[0], Apis.IncrementalAlterConfigs, 1, { resources }).responses;
    return result.errorCode === 0 ? null : result.errorMessage;
  }

  partition(topic = "t"): PartitionImage {
    return this.node(this.running()[0]).image?.topics.byName.get(topic)?.partitions[0] as PartitionImage;
  }

  log(id = this.partition().leader): Log {
    return this.node(id).replicas?.partition("t", 0)?.log as Log;
  }

  /** The segments in the store, oldest first. */
  get stored(): StoredSegment[] {
    return [...this.store.segments.values()].sort((a, b) => a.info.startOffset - b.info.startOffset);
  }

  /** Appends records. By default, a record's timestamp is `START_WALL_MS` plus its offset. */
  produce(count: number, options: { topic?: string; label?: string; timestamp?: number; key?: string } = {}): void {
    const { topic: name = "t", label = "record", key } = options;
    for (let i = 0; i < count; i++) {
      const value = `${label} ${this.written.length}`.padEnd(VALUE_BYTES, "-");
      const record = { key: key === undefined ? null : Buffer.from(key), value: Buffer.from(value) };
      const timestamp = options.timestamp ?? START_WALL_MS + this.written.length;
      const topicData = [
        { name, partitionData: [{ index: 0, records: buildBatch({ timestamp }, [record], SIM_CODECS) }] },
      ];
      const response = this.request(this.partition(name).leader, Apis.Produce, 9, {
        acks: -1,
        timeoutMs: 5000,
        topicData,
      });
      const [{ errorCode, baseOffset }] = response.responses[0].partitionResponses;
      assert.equal(errorCode, 0);
      if (name === "t") this.written[baseOffset] = value;
    }
  }

  untilOffloaded(offset: number, id = this.partition().leader): void {
    this.until(
      () => this.log(id).localLogStartOffset >= offset,
      20_000,
      `broker ${id} keeps no offset below ${offset}`,
    );
  }

  /** Fetches from these topics without waiting for new records. */
  fetch(fetchOffset: number, names = ["t"], id = this.partition().leader): FetchedPartition[] {
    const topics = names.map((topic) => ({
      topic,
      partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: 4000 }],
    }));
    return this.request(id, Apis.Fetch, 12, { topics, minBytes: 1 }).responses.map(({ partitions }) => partitions[0]);
  }

  /** Reads until the end of the log, or until a fetch has no records. Returns the values by offset. */
  read(from: number, id = this.partition().leader): { values: string[]; errorCode: number } {
    const values: string[] = [];
    for (let offset = from; ; ) {
      const [{ records, errorCode }] = this.fetch(offset, ["t"], id);
      const found = readRecords(records ?? new Uint8Array(0), [], offset);
      if (found.length === 0) return { values, errorCode };
      for (const each of found) values[each.offset] = each.value;
      offset = values.length;
    }
  }

  /** Asserts that the log starts at `start`, and has every acknowledged record from there on. */
  assertReadable(start = 0, id = this.partition().leader): void {
    assert.equal(this.offsetFor(-2), start);
    const { values, errorCode } = this.read(start, id);
    assert.deepEqual([values.slice(start), errorCode], [this.written.slice(start), 0]);
  }

  listOffset(timestamp: number): ResponseOf<typeof Apis.ListOffsets>["topics"][number]["partitions"][number] {
    const body = { replicaId: -1, topics: [{ name: "t", partitions: [{ partitionIndex: 0, timestamp }] }] };
    return this.request(this.partition().leader, Apis.ListOffsets, 11, body, 60_000).topics[0].partitions[0];
  }

  offsetFor(timestamp: number): number {
    const { errorCode, offset } = this.listOffset(timestamp);
    assert.equal(errorCode, 0);
    return offset;
  }

  deleteRecords(offset: number): void {
    const body = { timeoutMs: 5000, topics: [{ name: "t", partitions: [{ partitionIndex: 0, offset }] }] };
    assert.equal(
      this.request(this.partition().leader, Apis.DeleteRecords, 2, body).topics[0].partitions[0].errorCode,
      0,
    );
  }

  deleteTopic(): void {
    const body = { timeoutMs: 5000, topics: [{ name: "t" }] };
    assert.equal(this.request(this.running()[0], Apis.DeleteTopics, 6, body).responses[0].errorCode, 0);
  }

  /** Starts a stopped broker, and waits until all partitions have a leader. */
  restart(id: number): void {
    this.start(id);
    this.untilReady(20_000);
    // After a power loss, only a request shows that the client's connection is gone.
    this.tryRequest(id, Apis.ApiVersions, 0, {}, 1000);
    const hasLeaders = (): boolean =>
      this.node(id)
        .partitions()
        .every(({ leaderId, isLeader }) => leaderId >= 0 && (isLeader || leaderId !== id));
    this.until(hasLeaders, 20_000, "all partitions have a leader");
  }
}
