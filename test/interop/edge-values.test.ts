import assert from "node:assert/strict";
import { connect } from "node:net";
import { after, before, test } from "node:test";
import type { LocalCluster } from "../../src/cluster/local-cluster.ts";
import { INT64_MAX } from "../../src/core/base/bytes.ts";
import { type Api, Apis, type RequestOf, type ResponseOf } from "../../src/core/protocol/apis.ts";
import { ErrorCode, errorName } from "../../src/core/protocol/errors.ts";
import { decodeResponse, FrameReader, frameLength } from "../../src/core/protocol/frames.ts";
import { RequestHeader } from "../../src/core/protocol/header/request-header.ts";
import { buildBatch } from "../../src/core/protocol/records/builder.ts";
import { RecordCursor } from "../../src/core/protocol/records/cursor.ts";
import { deleteHorizon } from "../../src/core/storage/compaction/batch-filter.ts";
import { SIM_CODECS } from "../../src/sim/ports.ts";
import { Draft, NOT_UTF8 } from "../sim/inputs/raw-encoder.ts";
import { engine, makeTopic, startCluster, until } from "../support/cluster.ts";

// The cases of decision 73. For Apache Kafka's answers: npm test -- test/interop/edge-values.test.ts --engine kafka

const LIMIT_MS = 60_000;
const LONG_MAX = "9223372036854775807";
const isKafka = engine === "kafka";
let cluster: LocalCluster;

before(async () => {
  cluster = await startCluster({ brokers: 1, properties: { "log.cleaner.backoff.ms": "200" } });
});
after(() => cluster.stopNow());

/** Returns the response, or null if the broker closes the connection. */
async function call<A extends Api>(api: A, version: number, body: RequestOf<A>): Promise<ResponseOf<A> | null> {
  const header = Draft.of(RequestHeader, api.requestHeaderVersion(version), {
    requestApiKey: api.key,
    requestApiVersion: version,
  });
  const frame = Buffer.concat([header.encode(), Draft.of(api.request, version, body).encode()]);
  const socket = connect(cluster.broker(1).plan.port, cluster.plan.host);
  socket.setTimeout(LIMIT_MS, () => socket.destroy(new Error(`no response to ${api.name}`)));
  socket.write(Buffer.concat([frameLength(frame), frame]));
  const reader = new FrameReader(2 ** 20);
  for await (const bytes of socket) {
    reader.push(bytes);
    const response = reader.next();
    if (response !== null) return decodeResponse(api, version, response).body;
  }
  return null;
}

function produce(name: string, timestamp: number, ...values: (Uint8Array | null)[]): Promise<void> {
  const records = buildBatch(
    { timestamp },
    values.map((value) => ({ key: Buffer.from(String(timestamp)), value })),
    SIM_CODECS,
  );
  return until("the batch is acknowledged", LIMIT_MS, async () => {
    const response = await call(Apis.Produce, 9, {
      acks: -1,
      timeoutMs: LIMIT_MS,
      topicData: [{ name, partitionData: [{ records }] }],
    });
    return response?.responses[0].partitionResponses[0].errorCode === ErrorCode.NONE;
  });
}

for (const [retention, hasHorizon] of [
  [LONG_MAX, false],
  [String(2n ** 62n), isKafka],
] as const) {
  test(`a tombstone with delete.retention.ms=${retention} stays, with its timestamp`, async () => {
    const configs = {
      "cleanup.policy": "compact",
      "delete.retention.ms": retention,
      "segment.ms": "1000",
      "min.cleanable.dirty.ratio": "0",
    };
    const topic = await makeTopic(cluster, `users-${retention}:1:1`, configs);
    const timestamp = Date.now() - 10_000;
    await produce(topic, timestamp, Uint8Array.of(1), null);
    await produce(topic, timestamp + 5000, Uint8Array.of(2));
    const cursor = new RecordCursor(SIM_CODECS.compression);
    await until("the log is compacted", LIMIT_MS, async () => {
      const response = await call(Apis.Fetch, 12, { topics: [{ topic, partitions: [{ partitionMaxBytes: 1000 }] }] });
      cursor.reset(response?.responses[0].partitions[0].records as Uint8Array, 0);
      return cursor.next() && cursor.offset > 0;
    });
    assert.deepEqual(
      [cursor.offset, cursor.value, cursor.timestamp, deleteHorizon(cursor.bytes, 0) !== -1],
      [1, null, timestamp, hasHorizon],
    );
  });
}

test("ListOffsets finds a timestamp in nanoseconds", async () => {
  const name = await makeTopic(cluster, "nanoseconds:1:1", { "message.timestamp.after.max.ms": LONG_MAX });
  for (const timestamp of [2 ** 60, 2 ** 60 + 1024]) await produce(name, timestamp, Uint8Array.of(1));
  const found = [];
  for (const timestamp of [0, 2 ** 60 + 512, 2 ** 61]) {
    const response = await call(Apis.ListOffsets, 7, {
      replicaId: -1,
      topics: [{ name, partitions: [{ timestamp }] }],
    });
    found.push(response?.topics[0].partitions.flatMap((each) => [each.offset, each.timestamp]));
  }
  assert.deepEqual(found, [
    [0, 2 ** 60],
    [1, 2 ** 60 + 1024],
    [-1, -1],
  ]);
});

test("a committed offset is either returned unchanged or rejected", async () => {
  const name = await makeTopic(cluster, "orders:1:1");
  const commit = async (committedOffset: number) => {
    const body = { groupId: "g", topics: [{ name, partitions: [{ committedOffset }], partitionIndexes: [0] }] };
    await call(Apis.FindCoordinator, 3, { key: "g" });
    const errorCode = (await call(Apis.OffsetCommit, 8, body))?.topics[0].partitions[0].errorCode as number;
    if (errorCode !== ErrorCode.NONE) return errorName(errorCode);
    return (await call(Apis.OffsetFetch, 7, body))?.topics[0].partitions[0].committedOffset;
  };
  await until("the coordinator is loaded", LIMIT_MS, async () => (await commit(1)) === 1);
  assert.equal(await commit(INT64_MAX), INT64_MAX);
  assert.equal(await commit(2 ** 60), isKafka ? 2 ** 60 : "OFFSET_OUT_OF_RANGE");
});

test("bytes that are not UTF-8 become U+FFFD, unless the string then exceeds its limit", async () => {
  const describe = (length: number) =>
    call(Apis.Metadata, 12, { topics: [{ name: NOT_UTF8.repeat(length) }], allowAutoTopicCreation: false });
  assert.equal((await describe(10_922))?.topics[0].name, "\ufffd".repeat(10_922));
  // Apache Kafka neither responds nor closes the connection.
  if (!isKafka) assert.equal(await describe(10_923), null);
});

test("an error message that quotes the longest string still reaches the client", async () => {
  const topic = {
    name: "t",
    numPartitions: 1,
    replicationFactor: 1,
    configs: [{ name: "x".repeat(32_767), value: "1" }],
  };
  const result = (await call(Apis.CreateTopics, 7, { topics: [topic] }))?.topics[0];
  assert.equal(errorName(result?.errorCode as number), isKafka ? "UNKNOWN_SERVER_ERROR" : "INVALID_CONFIG");
});
