import assert from "node:assert/strict";
import { test } from "node:test";
import { AclOperation, AclPattern, AclPermission, AclResource } from "../../metadata/acls.ts";
import { Apis } from "../../protocol/apis.ts";
import { errorName } from "../../protocol/errors.ts";
import { StandardAuthorizer } from "../../security/authorizer.ts";
import { batchOf } from "../../storage/testing/batches.ts";
import { FrontBench } from "../front/front.test.support.ts";

const MAX_WAIT_MS = 500;
const TOPICS = ["a", "b", "c"];

/** A consumer whose session has three empty topics, and which has received their offsets. */
class Consumer {
  readonly bench = new FrontBench();
  private readonly client: ReturnType<FrontBench["connect"]>;
  private sessionId = 0;
  private sessionEpoch = 0;

  constructor(prepare = (_bench: FrontBench) => {}) {
    const { bench } = this;
    bench.startReplicas();
    bench.cluster.join(1);
    for (const topic of TOPICS) bench.cluster.createTopicWithReplicas(topic, [1]);
    bench.testPorts.settle();
    prepare(bench);
    this.client = bench.connect();
    assert.deepEqual(this.poll({ a: 0, b: 0, c: 0 }), ["a: end 0", "b: end 0", "c: end 0"]);
    assert.deepEqual(this.poll(), []);
  }

  send(offsets: Record<string, number> = {}, maxBytes = 10_000) {
    const topics = Object.entries(offsets).map(([topic, fetchOffset]) => ({
      topic,
      partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: 10_000 }],
    }));
    const session = { sessionId: this.sessionId, sessionEpoch: this.sessionEpoch++ };
    this.client.send(Apis.Fetch, 12, { maxWaitMs: MAX_WAIT_MS, minBytes: 1, maxBytes, ...session, topics });
    this.bench.testPorts.settle();
  }

  receive(): string[] {
    const { sessionId, responses } = this.client.receive(Apis.Fetch, 12);
    this.sessionId = sessionId;
    return responses.map(({ topic, partitions: [{ errorCode, highWatermark, logStartOffset, records }] }) => {
      if (errorCode !== 0) return `${topic}: ${errorName(errorCode)}`;
      const start = logStartOffset > 0 ? `start ${logStartOffset}, ` : "";
      return `${topic}: ${records?.length ? "records, " : ""}${start}end ${highWatermark}`;
    });
  }

  poll(offsets: Record<string, number> = {}, maxBytes = 10_000) {
    this.send(offsets, maxBytes);
    this.bench.testPorts.advance(MAX_WAIT_MS);
    return this.receive();
  }

  produce(name: string) {
    const producer = this.bench.connect();
    const partitionData = [{ index: 0, records: batchOf(["value"]) }];
    producer.send(Apis.Produce, 9, { acks: -1, timeoutMs: 1000, topicData: [{ name, partitionData }] });
    this.bench.testPorts.settle();
  }

  partition(topic: string) {
    const partition = this.bench.replicas?.partition(topic, 0);
    assert.ok(partition);
    return partition;
  }
}

test("a consumer's fetch does not look at idle partitions, but counts as a fetch of their topics", () => {
  const consumer = new Consumer();
  const idle = consumer.partition("c");
  const { log, stats } = idle;
  const { fetchRequests } = stats;
  let looks = 0;
  Object.defineProperty(idle, "log", {
    get() {
      looks++;
      return log;
    },
  });
  consumer.produce("a");
  consumer.send();
  assert.deepEqual(consumer.receive(), ["a: records, end 1"]);
  assert.equal(looks, 0);
  assert.equal(stats.fetchRequests, fetchRequests + 1);
});

test("a record in an idle partition completes the waiting fetch, and is returned until the consumer moves on", () => {
  const consumer = new Consumer();
  consumer.send();
  consumer.produce("b");
  assert.deepEqual(consumer.receive(), ["b: records, end 1"]);
  assert.deepEqual(consumer.poll(), ["b: records, end 1"]);
  assert.deepEqual(consumer.poll({ b: 1 }), []);
  assert.deepEqual(consumer.poll(), []);
  assert.deepEqual(consumer.poll({ b: 0 }), ["b: records, end 1"]);
});

test("partitions take turns if a response has room for only one batch", () => {
  const consumer = new Consumer();
  for (const topic of TOPICS) consumer.produce(topic);
  const served = TOPICS.flatMap(() => consumer.poll({}, 1).filter((line) => line.includes("records")));
  assert.deepEqual(served, ["a: records, end 1", "b: records, end 1", "c: records, end 1"]);
});

test("a consumer learns that an idle partition has a new start offset or is deleted", () => {
  const consumer = new Consumer();
  consumer.produce("a");
  assert.deepEqual(consumer.poll({ a: 1 }), ["a: end 1"]);
  assert.deepEqual(consumer.poll(), []);
  const topics = [{ name: "a", partitions: [{ partitionIndex: 0, offset: 1 }] }];
  consumer.bench.connect().send(Apis.DeleteRecords, 2, { topics, timeoutMs: 1000 });
  consumer.bench.testPorts.settle();
  assert.deepEqual(consumer.poll(), ["a: start 1, end 1"]);
  consumer.send();
  consumer.bench.cluster.send(20, 5, { topics: [], topicNames: ["b"], timeoutMs: 1 });
  consumer.bench.testPorts.settle();
  assert.deepEqual(consumer.receive(), ["b: UNKNOWN_TOPIC_OR_PARTITION"]);
});

test("a consumer that loses the right to read an idle topic gets none of its next records", () => {
  const authorizer = new StandardAuthorizer({
    superUsers: [],
    allowEveryoneIfNoAclFound: true,
    isComplete: () => true,
  });
  const publish = (before: object[], after: object[]) => {
    const image = (acls: object[]) => ({ features: {}, acls: new Map(acls.map((acl) => ["id", acl])) });
    authorizer.onMetadata({ aclsChanged: new Set(["id"]), image: image(before) } as never, image(after) as never);
  };
  publish([], []);
  const consumer = new Consumer((bench) => {
    bench.authorizer = authorizer;
  });
  const onlyWrite = {
    ...{ id: "id", resourceType: AclResource.topic, resourceName: "b", patternType: AclPattern.literal },
    ...{ principal: "User:*", host: "*", operation: AclOperation.write, permissionType: AclPermission.allow },
  };
  publish([], [onlyWrite]);
  consumer.send();
  consumer.produce("b");
  consumer.bench.testPorts.advance(MAX_WAIT_MS);
  assert.deepEqual(consumer.receive(), ["b: TOPIC_AUTHORIZATION_FAILED"]);
  publish([onlyWrite], []);
  assert.deepEqual(consumer.poll(), ["b: records, end 1"]);
});
