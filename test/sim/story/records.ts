// The methods of `StoryCluster` for records. By default, they use the leader of partition 0 of the topic `t`.
import assert from "node:assert/strict";
import { AbortedBatches } from "../../../src/core/client/aborted-batches.ts";
import { Apis, type ResponseOf } from "../../../src/core/protocol/apis.ts";
import { errorName } from "../../../src/core/protocol/errors.ts";
import { type BatchOptions, buildBatch } from "../../../src/core/protocol/records/builder.ts";
import { RecordCursor } from "../../../src/core/protocol/records/cursor.ts";
import type { Input } from "../../../src/core/protocol/schema.ts";
import { START_WALL_MS } from "../../../src/sim/kernel/simulation.ts";
import { SIM_CODECS } from "../../../src/sim/ports.ts";
import { endOffsetOf, type ReadRecord, readRecords, splitBatches } from "../../../src/sim/workload/records.ts";
import type { StoryCluster } from "./cluster.ts";

type Bytes = string | Uint8Array | null;
/** One value, or the records of one batch. */
type Records = Bytes | readonly (Bytes | readonly [key: Bytes, value: Bytes])[];
type ProduceResponse = ResponseOf<typeof Apis.Produce>;
/** A partition's response, with the name of its error code. */
export type Written = ProduceResponse["responses"][number]["partitionResponses"][number] & { error: string };
type Fetched = ResponseOf<typeof Apis.Fetch>["responses"][number]["partitions"][number];
type ListedOffset = ResponseOf<typeof Apis.ListOffsets>["topics"][number]["partitions"][number];

interface Place {
  readonly topic?: string;
  readonly partition?: number;
  readonly broker?: number;
}

/** The defaults are acks=all, no producer id, and the time at which the story began. */
export interface WriteOptions extends Place, Partial<BatchOptions> {
  readonly key?: Bytes;
  readonly acks?: number;
  readonly timeoutMs?: number;
  readonly transactionalId?: string;
  readonly version?: number;
  /** Names the connection of `beginWrite`. */
  readonly clientId?: string;
}

export interface FetchOptions extends Place, Omit<Input<typeof Apis.Fetch.request>, "topics"> {
  readonly partitionMaxBytes?: number;
}

function brokerOf(cluster: StoryCluster, { topic, partition = 0, broker }: Place): number {
  return broker ?? cluster.partitions(topic)[partition].leader;
}

/** Returns the body of a Produce request with one batch. */
export function produceRequest(records: Records, options: WriteOptions = {}) {
  const { topic = "t", partition = 0, key = null, acks = -1, timeoutMs = 5000, transactionalId = null } = options;
  const bytesOf = (given: Bytes) => (typeof given === "string" ? Buffer.from(given) : given);
  const inputs = (Array.isArray(records) ? records : [records])
    .map((each) => (Array.isArray(each) ? each : [key, each]).map(bytesOf))
    .map(([key, value]) => ({ key, value }));
  const header = { timestamp: START_WALL_MS, isTransactional: transactionalId !== null, ...options };
  const partitionData = [{ index: partition, records: buildBatch(header, inputs, SIM_CODECS) }];
  return { transactionalId, acks, timeoutMs, topicData: [{ name: topic, partitionData }] };
}

function writtenIn({ responses: [{ partitionResponses }] }: ProduceResponse): Written {
  return { ...partitionResponses[0], error: errorName(partitionResponses[0].errorCode) };
}

export function tryWrite(this: StoryCluster, records: Records, options: WriteOptions = {}): Written {
  const body = produceRequest(records, options);
  return writtenIn(this.request(brokerOf(this, options), Apis.Produce, options.version ?? 9, body));
}

/** Writes one batch, which must be acknowledged. Returns its offset. */
export function write(this: StoryCluster, records: Records, options?: WriteOptions): number {
  const { error, baseOffset } = this.tryWrite(records, options);
  assert.equal(error, "NONE");
  return baseOffset;
}

/** Sends one batch without waiting for the response. */
export function beginWrite(
  this: StoryCluster,
  records: Records,
  options: WriteOptions,
  done = (_: Written): void => {},
): void {
  const { version = 9, clientId } = options;
  const body = produceRequest(records, options);
  this.call(brokerOf(this, options), Apis.Produce, version, body, (response) => done(writtenIn(response)), clientId);
}

/** Offers a record of this size for a second, and lets the followers learn the result. Returns the error's name. */
export function offer(this: StoryCluster, bytes = 100_000, key: Bytes = null): string {
  const { error } = this.tryWrite(new Uint8Array(bytes), { key, timeoutMs: 1000 });
  if (error === "NONE") this.acknowledged++;
  this.run(20);
  return error;
}

/** Writes `count` batches of one numbered record of 900 bytes. By default, a record's time grows with its offset. */
export function fill(this: StoryCluster, count: number, options: WriteOptions & { label?: string } = {}): void {
  const { written } = this;
  for (let i = 0; i < count; i++) {
    const value = `${options.label ?? "record"} ${written.length}`.padEnd(900, "-");
    const offset = this.write(value, { timestamp: START_WALL_MS + written.length, ...options });
    if ((options.topic ?? "t") === "t") written[offset] = value;
  }
}

/** Sends one fetch, which by default does not wait for new records. */
export function fetch(this: StoryCluster, fetchOffset: number, options: FetchOptions = {}): Fetched {
  const { topic = "t", partition = 0, partitionMaxBytes = 4000 } = options;
  const body = {
    minBytes: 1,
    ...options,
    topics: [{ topic, partitions: [{ partition, fetchOffset, partitionMaxBytes }] }],
  };
  return this.request(brokerOf(this, options), Apis.Fetch, 12, body).responses[0].partitions[0];
}

/** Reads until a fetch has no records. Returns the values by offset, and the error code of that last fetch. */
export function read(this: StoryCluster, from = 0, options?: FetchOptions): { values: string[]; errorCode: number } {
  const values: string[] = [];
  for (let offset = from; ; offset = values.length) {
    const { records, errorCode } = this.fetch(offset, options);
    const found = readRecords(records ?? new Uint8Array(0), [], offset);
    if (found.length === 0) return { values, errorCode };
    for (const each of found) values[each.offset] = each.value;
  }
}

/** Reads with `read_committed` up to the high watermark, or to the first open transaction. */
export function readCommitted(this: StoryCluster, from = 0, options?: FetchOptions): ReadRecord[] {
  const found: ReadRecord[] = [];
  for (let offset = from; ;) {
    const result = this.fetch(offset, { isolationLevel: 1, minBytes: 0, partitionMaxBytes: 1_000_000, ...options });
    assert.equal(result.errorCode, 0);
    if (offset >= result.lastStableOffset) return found;
    assert.ok(result.records?.length, `a fetch at offset ${offset} returns a batch`);
    const aborted = new AbortedBatches(result.abortedTransactions ?? [], new RecordCursor(SIM_CODECS.compression));
    for (const batch of splitBatches(result.records)) if (!aborted.has(batch, 0)) readRecords(batch, found, offset);
    offset = endOffsetOf(result.records);
  }
}

/** Asserts that the log starts at `start`, and has every record of `fill` from there on. */
export function assertReadable(this: StoryCluster, start = 0, broker?: number): void {
  assert.equal(this.offsetFor(-2), start);
  const { values, errorCode } = this.read(start, { broker });
  assert.deepEqual([values.slice(start), errorCode], [this.written.slice(start), 0]);
}

export function listOffset(this: StoryCluster, timestamp: number): ListedOffset {
  const body = { replicaId: -1, topics: [{ name: "t", partitions: [{ partitionIndex: 0, timestamp }] }] };
  return this.request(this.leaderOf(), Apis.ListOffsets, 11, body, 60_000).topics[0].partitions[0];
}

export function offsetFor(this: StoryCluster, timestamp: number): number {
  const { errorCode, offset } = this.listOffset(timestamp);
  assert.equal(errorCode, 0);
  return offset;
}

export function deleteRecords(this: StoryCluster, offset: number, name = "t"): void {
  const body = { timeoutMs: 5000, topics: [{ name, partitions: [{ partitionIndex: 0, offset }] }] };
  assert.equal(this.request(this.leaderOf(name), Apis.DeleteRecords, 2, body).topics[0].partitions[0].errorCode, 0);
}
