import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../../protocol/apis.ts";
import { AcknowledgeType } from "../../../shares/acknowledgements.ts";
import { batchOf } from "../../../storage/testing/batches.ts";
import { FrontBench, type TestClient } from "../../front/front.test.support.ts";

const { accept, reject, release } = AcknowledgeType;
const LOCKS = 100;
const BATCH_RECORDS = 10;
const ALTER_CLIENT_QUOTAS = 49;

/** A broker whose share group starts at the first of the records in jobs-0, and a member of that group. */
class Queue extends FrontBench {
  readonly client: TestClient;
  private readonly topicId: string;
  private sessionEpoch = 0;

  constructor(records: number) {
    super({ "group.share.partition.max.record.locks": String(LOCKS) });
    this.startReplicas();
    for (const topic of ["jobs", "__consumer_offsets", "__share_group_state"])
      this.cluster.createTopicWithReplicas(topic, [1]);
    this.testPorts.settle();
    this.client = this.connect();
    this.topicId = this.cluster.topic("jobs").id;
    for (let i = 0; i < records; i += BATCH_RECORDS) {
      const partitionData = [{ index: 0, records: batchOf(Array(BATCH_RECORDS).fill("x".repeat(100))) }];
      this.client.send(Apis.Produce, 9, { acks: 1, timeoutMs: 1000, topicData: [{ name: "jobs", partitionData }] });
      this.testPorts.settle();
      this.client.receive(Apis.Produce, 9);
    }
    const topics = [{ topicName: "jobs", partitions: [{ partitionIndex: 0, startOffset: 0 }] }];
    this.client.send(Apis.AlterShareGroupOffsets, 0, { groupId: "g", topics });
    this.testPorts.advance(100);
    this.client.receive(Apis.AlterShareGroupOffsets, 0);
  }

  /** Acknowledges single records, and returns the offsets of those that the same request acquires. */
  exchange(
    types: ReadonlyMap<number, number> = new Map(),
    maxRecords = 500,
  ): { offsets: number[]; throttleTimeMs: number } {
    const acknowledgementBatches = Array.from(types, ([offset, type]) => {
      return { firstOffset: offset, lastOffset: offset, acknowledgeTypes: [type] };
    });
    this.client.send(Apis.ShareFetch, 2, {
      ...{ groupId: "g", memberId: "m", shareSessionEpoch: this.sessionEpoch++ },
      ...{ maxWaitMs: 20, minBytes: 1, maxBytes: 1_000_000, maxRecords, batchSize: 500 },
      topics: [{ topicId: this.topicId, partitions: [{ partitionIndex: 0, acknowledgementBatches }] }],
    });
    for (let i = 0; i < 3; i++) this.testPorts.advance(10);
    const { errorCode, responses, throttleTimeMs } = this.client.receive(Apis.ShareFetch, 2);
    const partition = responses[0]?.partitions[0];
    assert.deepEqual([errorCode, partition?.errorCode ?? 0, partition?.acknowledgeErrorCode ?? 0], [0, 0, 0]);
    const offsets = (partition?.acquiredRecords ?? []).flatMap(({ firstOffset, lastOffset }) =>
      Array.from({ length: lastOffset - firstOffset + 1 }, (_, i) => firstOffset + i),
    );
    return { offsets, throttleTimeMs };
  }

  /** Returns the number of ranges that the leader has in memory, and that the share coordinator has stored. */
  stateSizes(): number[] {
    const [{ records, partition }] = this.shares?.leader.sharePartitions() ?? [];
    const topics = [{ topicId: this.topicId, partitions: [{ partition: 0, leaderEpoch: partition.leaderEpoch }] }];
    this.client.send(Apis.ReadShareGroupState, 0, { groupId: "g", topics });
    this.testPorts.advance(10);
    const [stored] = this.client.receive(Apis.ReadShareGroupState, 0).results[0].partitions;
    assert.equal(stored.errorCode, 0);
    return [records?.all.length ?? Number.NaN, stored.stateBatches.length];
  }
}

/** Finishes records so that no two neighbours have the same state, which is the worst case. */
function alternately(offsets: readonly number[]): Map<number, number> {
  return new Map(offsets.map((offset) => [offset, offset % 2 === 0 ? accept : reject]));
}

test("the state of a share partition is bounded by its record locks, however many records pass", () => {
  const queue = new Queue(10 * LOCKS);
  let { offsets } = queue.exchange();
  for (let round = 0; round < 10; round++) {
    const [oldest, ...others] = offsets;
    assert.deepEqual([oldest, offsets.length], [round * LOCKS, LOCKS]);
    assert.deepEqual(queue.exchange(alternately(others)).offsets, [], "the oldest record holds back new ones");
    assert.deepEqual(queue.stateSizes(), [LOCKS, LOCKS - 1]);
    ({ offsets } = queue.exchange(alternately([oldest])));
  }
  assert.deepEqual([offsets, queue.stateSizes()[0]], [[], 0]);
});

test("a share consumer over its quota is throttled, and no records are locked for it meanwhile", () => {
  const queue = new Queue(3 * LOCKS);
  const entity = [{ entityType: "client-id", entityName: "tester" }];
  const ops = [{ key: "consumer_byte_rate", value: 1500, remove: false }];
  queue.cluster.send(ALTER_CLIENT_QUOTAS, 1, { entries: [{ entity, ops }], validateOnly: false });
  const first = queue.exchange();
  assert.deepEqual([first.offsets.length, first.throttleTimeMs], [LOCKS, 0]);
  const second = queue.exchange(alternately(first.offsets));
  assert.deepEqual(second.offsets, []);
  assert.ok(second.throttleTimeMs > 1000, String(second.throttleTimeMs));
  queue.testPorts.advance(11_000);
  assert.equal(queue.exchange().offsets[0], LOCKS);
});

test("one fetch gathers released records from all over those in flight", () => {
  const queue = new Queue(LOCKS);
  const { offsets } = queue.exchange();
  queue.exchange(new Map(offsets.map((offset) => [offset, offset % 10 === 0 ? release : accept])), 0);
  assert.deepEqual(
    queue.exchange(new Map(), 10).offsets,
    offsets.filter((offset) => offset % 10 === 0),
  );
});

test("a share consumer waits while the memory for responses is full", () => {
  const queue = new Queue(LOCKS);
  const { bufferedResponses } = queue.services;
  bufferedResponses.add(2 ** 30);
  assert.throws(() => queue.exchange(), /no response to ShareFetch/);
  bufferedResponses.add(-(2 ** 30));
  queue.testPorts.advance(10);
  assert.equal(queue.client.receive(Apis.ShareFetch, 2).errorCode, 0);
  assert.equal(queue.exchange().offsets.length, LOCKS);
  queue.client.close();
  assert.equal(bufferedResponses.bytes, 0);
});
