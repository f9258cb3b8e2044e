import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { BrokerLink } from "../../src/admin/client/broker-link.ts";
import type { LocalCluster } from "../../src/cluster/local-cluster.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { ErrorCode, errorName } from "../../src/core/protocol/errors.ts";
import { buildBatch } from "../../src/core/protocol/records/builder.ts";
import { SIM_CODECS } from "../../src/sim/ports.ts";
import { makeTopic, startCluster, until } from "../support/cluster.ts";

// For Apache Kafka's answers: npm test -- test/interop/fetch-answers.test.ts --engine kafka

const LIMIT_MS = 60_000;
/** Longer than any test may take, so a fetch that responds has not waited for it. */
const NEVER_MS = 3_600_000;
let cluster: LocalCluster;
let link: BrokerLink;

const open = () => BrokerLink.open({ host: cluster.plan.host, port: cluster.broker(1).plan.port });

before(async () => {
  cluster = await startCluster({ brokers: 1 });
  link = await open();
});
after(async () => {
  link?.close();
  await cluster?.stopNow();
});

async function describe(name: string) {
  const request = { topics: [{ name }], allowAutoTopicCreation: false };
  return (await link.call(Apis.Metadata, request, LIMIT_MS, 12)).topics[0];
}

function produce(name: string, bytes: number): Promise<void> {
  const records = buildBatch({ timestamp: Date.now() }, [{ key: null, value: new Uint8Array(bytes) }], SIM_CODECS);
  const request = { acks: -1, timeoutMs: LIMIT_MS, topicData: [{ name, partitionData: [{ records }] }] };
  return until("the batch is acknowledged", LIMIT_MS, async () => {
    const { responses } = await link.call(Apis.Produce, request, LIMIT_MS, 9);
    return responses[0].partitionResponses[0].errorCode === ErrorCode.NONE;
  });
}

/** Fetches partition 0 with a minimum that exceeds the partition's limit. Returns the high watermark. */
async function fetchTooMuch(over: BrokerLink, topic: string): Promise<number> {
  const topics = [{ topic, partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 45_000 }] }];
  const request = { maxWaitMs: NEVER_MS, minBytes: 200_000, maxBytes: 2 ** 20, topics };
  return (await over.call(Apis.Fetch, request, LIMIT_MS, 12)).responses[0].partitions[0].highWatermark;
}

test("a fetch waits for its minimum although its partition is at its limit, unless it reads an older segment", async () => {
  const topic = await makeTopic(cluster, "backlog:1:1", { "segment.bytes": String(2 ** 20) });
  for (let i = 0; i < 8; i++) await produce(topic, 10_000);
  const other = await open();
  try {
    const waiting = fetchTooMuch(other, topic);
    for (let i = 0; i < 8; i++) await produce(topic, 10_000);
    // This batch does not fit into the first segment.
    await produce(topic, 1_000_000);
    assert.equal(await waiting, 17);
    assert.equal(await fetchTooMuch(other, topic), 17);
  } finally {
    other.close();
  }
});

test("a fetch session tells a deleted topic from one that was created again", async () => {
  const name = await makeTopic(cluster, "orders:1:1");
  await produce(name, 1);
  const topics = [{ topicId: (await describe(name)).topicId, partitions: [{ partition: 0, partitionMaxBytes: 1000 }] }];
  const fetch = (session: object) => link.call(Apis.Fetch, { maxWaitMs: 0, maxBytes: 1000, ...session }, LIMIT_MS, 13);
  const errorOf = async (session: object) => errorName((await fetch(session)).responses[0].partitions[0].errorCode);
  const { sessionId } = await fetch({ sessionEpoch: 0, topics });

  await link.call(Apis.DeleteTopics, { topics: [{ name }], timeoutMs: LIMIT_MS }, LIMIT_MS, 6);
  await until("the topic is gone", LIMIT_MS, async () => (await errorOf({ topics })) === "UNKNOWN_TOPIC_ID");
  assert.equal(await errorOf({ sessionId, sessionEpoch: 1 }), "UNKNOWN_TOPIC_OR_PARTITION");

  await makeTopic(cluster, "orders:1:1");
  await produce(name, 1);
  assert.equal(await errorOf({ sessionId, sessionEpoch: 2 }), "INCONSISTENT_TOPIC_ID");
  assert.equal(await errorOf({ topics }), "UNKNOWN_TOPIC_ID");
});
