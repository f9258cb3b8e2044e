import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../src/core/protocol/apis.ts";
import { ErrorCode, errorName } from "../../src/core/protocol/errors.ts";
import { buildBatch } from "../../src/core/protocol/records/builder.ts";
import { SIM_CODECS } from "../../src/sim/ports.ts";
import { engine, makeTopic, startCluster, until, withAdmin } from "../support/cluster.ts";

// When librdkafka aborts a transaction while a batch awaits its retry, the next transaction reuses that batch's
// sequence. For Apache Kafka's answer: npm test -- test/interop/reused-sequence.test.ts --engine kafka

const name = "orders";
const transactionalId = "billing";
const LIMIT_MS = 60_000;

test("a new record is not taken for the retry of an aborted one", async (context) => {
  const cluster = await startCluster({ brokers: 1 });
  context.after(() => cluster.stopNow());
  await makeTopic(cluster, `${name}:1:1`);
  await withAdmin(cluster, async (admin) => {
    const broker = await admin.broker(1);
    const producer = { producerId: -1, producerEpoch: -1 };
    await until("the producer has an id", LIMIT_MS, async () => {
      await broker.call(Apis.FindCoordinator, { keyType: 1, coordinatorKeys: [transactionalId] });
      const request = { transactionalId, transactionTimeoutMs: LIMIT_MS };
      const { errorCode, producerId, producerEpoch } = await broker.call(Apis.InitProducerId, request, LIMIT_MS, 4);
      Object.assign(producer, { producerId, producerEpoch });
      return errorCode === ErrorCode.NONE;
    });
    const begin = () =>
      until("the transaction has begun", LIMIT_MS, async () => {
        const request = {
          v3AndBelowTransactionalId: transactionalId,
          v3AndBelowProducerId: producer.producerId,
          v3AndBelowProducerEpoch: producer.producerEpoch,
          v3AndBelowTopics: [{ name, partitions: [0] }],
        };
        const { resultsByTopicV3AndBelow } = await broker.call(Apis.AddPartitionsToTxn, request, LIMIT_MS, 3);
        return resultsByTopicV3AndBelow[0].resultsByPartition[0].partitionErrorCode === ErrorCode.NONE;
      });
    const produce = async (value: string) => {
      const header = { ...producer, timestamp: 1000, baseSequence: 0, isTransactional: true };
      const records = buildBatch(header, [{ key: null, value: Buffer.from(value) }], SIM_CODECS);
      const topicData = [{ name, partitionData: [{ index: 0, records }] }];
      const request = { transactionalId, acks: -1, timeoutMs: LIMIT_MS, topicData };
      const { responses } = await broker.call(Apis.Produce, request, LIMIT_MS, 9);
      const [{ errorCode, baseOffset }] = responses[0].partitionResponses;
      return errorCode === ErrorCode.NONE ? baseOffset : errorName(errorCode);
    };

    await begin();
    assert.deepEqual([await produce("first"), await produce("first")], [0, 0], "a retry gets the original offset");
    await broker.call(Apis.EndTxn, { transactionalId, ...producer, committed: false }, LIMIT_MS, 3);
    await begin();
    // Apache Kafka acknowledges the record with the aborted one's offset, and does not store it.
    assert.equal(await produce("second"), engine === "kafka" ? 0 : "UNKNOWN_PRODUCER_ID");
  });
});
