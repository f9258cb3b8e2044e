import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../src/core/protocol/apis.ts";
import { batchBytes } from "../../src/core/protocol/records/batch.ts";
import { RecordCursor } from "../../src/core/protocol/records/cursor.ts";
import { AcknowledgeType } from "../../src/core/shares/acknowledgements.ts";
import { SIM_CODECS } from "../../src/sim/ports.ts";
import { ACLS_FOR_OTHERS, changeReaders } from "../support/read-acls.ts";
import { StoryCluster } from "./story/cluster.ts";
import { ALL_BROKERS } from "./story/topics.ts";

const { accept, release, reject, gap } = AcknowledgeType;
const groupId = "workers";
const memberId = "bWVtYmVyLW9mLXRoZS1zaG9w";
const ENABLED = { "errors.deadletterqueue.group.enable": "true" };
const GROUP_CONFIGS = {
  "share.auto.offset.reset": "earliest",
  "share.delivery.count.limit": "2",
  "errors.deadletterqueue.topic.name": "dlq.t",
  "errors.deadletterqueue.copy.record.enable": "true",
};
const REJECTED = "Offset rejected by client.";
const EXCEEDED = "Offset delivery count exceeded the threshold.";

/** Four brokers. The topic `t` and the coordinators are on the first three, and `dlq.t` is on the fourth. */
class Queue {
  readonly cluster: StoryCluster;
  private sessionEpoch = 0;

  constructor(shareVersion = 2, properties: Record<string, string> = {}) {
    const own = {
      "offsets.topic.num.partitions": "1",
      "share.coordinator.state.topic.num.partitions": "1",
      "group.share.assignment.interval.ms": "0",
    };
    const cluster = new StoryCluster({ nodes: 4, properties: { ...own, ...properties } });
    this.cluster = cluster;
    for (const id of cluster.ids) cluster.format(id, new Map([["share.version", shareVersion]]));
    cluster.open([1, 2, 3]);
    for (const name of ["__consumer_offsets", "__share_group_state"]) cluster.createTopic(name, [2, 3, 1]);
    cluster.setConfigs(GROUP_CONFIGS, { groupId });
    let memberEpoch = 0;
    for (let i = 0; i < 3; i++) {
      const heartbeat = { groupId, memberId, memberEpoch, subscribedTopicNames: ["t"] };
      ({ memberEpoch } = this.cluster.request(2, Apis.ShareGroupHeartbeat, 1, heartbeat));
      this.cluster.run(200);
    }
  }

  /** Returns the number of records that a fetch has acquired. */
  fetch(): number {
    const limits = { maxWaitMs: 500, minBytes: 1, maxRecords: 500, batchSize: 500 };
    const response = this.cluster.request(this.cluster.leaderOf(), Apis.ShareFetch, 2, { ...this.next([]), ...limits });
    assert.equal(response.errorCode, 0);
    const ranges = response.responses[0]?.partitions[0].acquiredRecords ?? [];
    return ranges.reduce((sum, { firstOffset, lastOffset }) => sum + lastOffset - firstOffset + 1, 0);
  }

  acknowledge(firstOffset: number, ...acknowledgeTypes: number[]): void {
    const batch = { firstOffset, lastOffset: firstOffset + acknowledgeTypes.length - 1, acknowledgeTypes };
    const { responses } = this.cluster.request(this.cluster.leaderOf(), Apis.ShareAcknowledge, 2, this.next([batch]));
    assert.equal(responses[0].partitions[0].errorCode, 0);
  }

  /** Closes the session on the current leader, so that the next fetch opens one. */
  closeSession(): void {
    this.cluster.request(this.cluster.leaderOf(), Apis.ShareAcknowledge, 2, {
      groupId,
      memberId,
      shareSessionEpoch: -1,
    });
    this.sessionEpoch = 0;
  }

  /** Number of unfinished records, after the brokers have had time to finish them. */
  lag(): number {
    this.cluster.run(3000);
    const groups = [{ groupId, topics: null }];
    return this.cluster.request(2, Apis.DescribeShareGroupOffsets, 1, { groups }).groups[0].topics[0].partitions[0].lag;
  }

  /** Returns the dead letters as "VALUE OFFSET#DELIVERY-COUNT MESSAGE". */
  letters(): string[] {
    const { records } = this.cluster.fetch(0, { topic: "dlq.t", partitionMaxBytes: 1e6 });
    const bytes = records instanceof Uint8Array ? records : new Uint8Array(0);
    const cursor = new RecordCursor(SIM_CODECS.compression);
    const letters: string[] = [];
    for (let at = 0; at < bytes.length; at += batchBytes(bytes, at)) {
      for (cursor.reset(bytes, at); cursor.next();) {
        const [, , offset, , count, message] = cursor.headers.map(({ value }) => Buffer.from(value ?? []).toString());
        letters.push(`${cursor.value && Buffer.from(cursor.value)} ${offset}#${count} ${message}`);
      }
    }
    return letters;
  }

  private next<Batch>(acknowledgementBatches: readonly Batch[]) {
    const topicId = this.cluster.topic()?.id;
    const topics = [{ topicId, partitions: [{ partitionIndex: 0, acknowledgementBatches }] }];
    return { groupId, memberId, shareSessionEpoch: this.sessionEpoch++, topics };
  }
}

/** Returns a cluster in which the record "a" is rejected while its dead-letter topic has no leader. */
function rejectedDuringOutage(): Queue {
  const queue = new Queue();
  queue.cluster.createTopic("dlq.t", [4], ENABLED);
  queue.cluster.shutdown(4);
  queue.cluster.write(["a", "b"]);
  assert.equal(queue.fetch(), 2);
  queue.acknowledge(0, reject, accept);
  assert.equal(queue.lag(), 1);
  return queue;
}

function endOutage(queue: Queue): void {
  queue.cluster.start(4);
  queue.cluster.run(3000);
}

test("rejected records and those at the delivery limit become dead letters, and gaps do not", () => {
  const queue = new Queue();
  queue.cluster.createTopic("dlq.t", [4], ENABLED);
  queue.cluster.write(["a", "b", "c", "d", "e", "f"]);
  queue.fetch();
  queue.acknowledge(0, reject, accept, gap, release, release, release);
  assert.equal(queue.fetch(), 3);
  queue.acknowledge(3, release, reject);
  queue.cluster.run(31_000);
  assert.equal(queue.lag(), 0);
  const expected = [`a 0#1 ${REJECTED}`, `d 3#2 ${EXCEEDED}`, `e 4#2 ${REJECTED}`, `f 5#2 ${EXCEEDED}`];
  assert.deepEqual(queue.letters(), expected);
});

test("a dead letter waits for its topic, and is written once although its group's sessions come and go", () => {
  const queue = rejectedDuringOutage();
  for (let i = 0; i < 2; i++) {
    queue.closeSession();
    assert.equal(queue.fetch(), 0);
  }
  queue.closeSession();
  queue.cluster.run(120_000);
  endOutage(queue);
  assert.equal(queue.lag(), 0);
  assert.deepEqual(queue.letters(), [`a 0#1 ${REJECTED}`]);
});

test("a new leader writes the dead letters of its predecessor, and does not deliver their records", () => {
  const queue = rejectedDuringOutage();
  queue.cluster.kill(1, true);
  endOutage(queue);
  queue.cluster.start(1);
  queue.cluster.run(5000);
  assert.notEqual(queue.cluster.leaderOf(), 1);
  queue.closeSession();
  assert.equal(queue.fetch(), 0);
  assert.equal(queue.lag(), 0);
  assert.deepEqual(queue.letters(), [`a 0#1 ${REJECTED}`]);
});

test("removing a group's dead-letter topic ends the wait for it", () => {
  const queue = rejectedDuringOutage();
  queue.cluster.setConfigs({ "errors.deadletterqueue.topic.name": "" }, { groupId });
  assert.equal(queue.lag(), 0);
});

test("dead letters are split to fit their topic, and one that is too large has only its headers", () => {
  const queue = new Queue();
  queue.cluster.createTopic("dlq.t", [1], { ...ENABLED, "max.message.bytes": "600" });
  for (const value of ["a", "b", "x".repeat(600), "d", "e"]) queue.cluster.write(value);
  assert.equal(queue.fetch(), 5);
  queue.acknowledge(0, reject, reject, reject, reject, reject);
  assert.equal(queue.lag(), 0);
  const values = queue.letters().map((letter) => letter.split(" ")[0]);
  assert.deepEqual(values, ["a", "b", "null", "d", "e"]);
});

test("a missing dead-letter topic is created only if the brokers allow that", () => {
  const queue = new Queue();
  queue.cluster.write(["a", "b"]);
  queue.fetch();
  queue.acknowledge(0, reject);
  assert.equal(queue.lag(), 1);
  assert.match(queue.cluster.transcript(), /archived without dead letters.*the topic does not exist/);
  queue.cluster.setConfigs({ "errors.deadletterqueue.auto.create.topics.enable": "true" }, ALL_BROKERS);
  queue.acknowledge(1, reject);
  assert.equal(queue.lag(), 0);
  assert.deepEqual(queue.letters(), [`b 1#1 ${REJECTED}`]);
});

const REFUSALS: Record<string, readonly [number, Record<string, string>, Record<string, string>]> = {
  "below share.version 2": [1, {}, ENABLED],
  "to a topic that has not enabled them": [2, {}, {}],
  "to a topic without the required prefix": [2, { "errors.deadletterqueue.topic.name.prefix": "dead-" }, ENABLED],
};

for (const [when, [shareVersion, properties, configs]] of Object.entries(REFUSALS)) {
  test(`no dead letters are written ${when}`, () => {
    const queue = new Queue(shareVersion, properties);
    queue.cluster.createTopic("dlq.t", [4], configs);
    queue.cluster.write("a");
    queue.fetch();
    queue.acknowledge(0, reject);
    assert.equal(queue.lag(), 0);
    assert.deepEqual(queue.letters(), []);
  });
}

test("dead letters omit the values while their topic has a reader who may not read the source", async () => {
  const queue = new Queue(2, ACLS_FOR_OTHERS);
  queue.cluster.createTopic("dlq.t", [4], ENABLED);
  queue.cluster.write(["a", "b"]);
  assert.equal(queue.fetch(), 2);
  for (const [offset, change] of ["+allow support dlq.*", "+allow support t"].entries()) {
    await queue.cluster.admin((admin) => changeReaders(admin, change));
    queue.acknowledge(offset, reject);
    assert.equal(queue.lag(), 1 - offset);
  }
  assert.deepEqual(queue.letters(), [`null 0#1 ${REJECTED}`, `b 1#1 ${REJECTED}`]);
});
