import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import type { BrokerLink } from "../../src/admin/client/broker-link.ts";
import type { LocalCluster } from "../../src/cluster/local-cluster.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { errorName } from "../../src/core/protocol/errors.ts";
import { engine, makeTopic, startCluster, until, withAdmin } from "../support/cluster.ts";

// The errors that Apache Kafka returns, and that Holdfast avoids unless it is strict.

let cluster: LocalCluster;
before(async () => {
  cluster = await startCluster({ brokers: 1, properties: engine === "kafka" ? {} : { "holdfast.strict": "true" } });
});
after(() => cluster?.stop());

const call: BrokerLink["call"] = (...request) =>
  withAdmin(cluster, async (admin) => (await admin.broker(1)).call(...request));

test("the first request for a topic fails while the topic is being created", async () => {
  const ask = async () => {
    const { topics } = await call(Apis.Metadata, { topics: [{ name: "first" }], allowAutoTopicCreation: true });
    return errorName(topics[0].errorCode);
  };
  assert.equal(await ask(), "UNKNOWN_TOPIC_OR_PARTITION");
  await until("the topic exists", 30_000, async () => (await ask()) === "NONE");
});

test("the first request for a coordinator fails", async () => {
  const { coordinators } = await call(Apis.FindCoordinator, { keyType: 0, coordinatorKeys: ["billing"] });
  assert.equal(errorName(coordinators[0].errorCode), "COORDINATOR_NOT_AVAILABLE");
});

test("a producer that takes over an open transaction has to retry", async () => {
  await makeTopic(cluster, "orders:1:1");
  const transactionalId = "payments";
  const init = () =>
    call(Apis.InitProducerId, { transactionalId, transactionTimeoutMs: 60_000, producerId: -1, producerEpoch: -1 });
  let first = await init();
  await until("the coordinator has loaded", 60_000, async () => {
    await call(Apis.FindCoordinator, { keyType: 1, coordinatorKeys: [transactionalId] });
    first = await init();
    return first.errorCode === 0;
  });
  const added = await call(
    Apis.AddPartitionsToTxn,
    {
      v3AndBelowTransactionalId: transactionalId,
      v3AndBelowProducerId: first.producerId,
      v3AndBelowProducerEpoch: first.producerEpoch,
      v3AndBelowTopics: [{ name: "orders", partitions: [0] }],
    },
    30_000,
    3,
  );
  assert.equal(added.resultsByTopicV3AndBelow[0].resultsByPartition[0].partitionErrorCode, 0);
  assert.equal(errorName((await init()).errorCode), "CONCURRENT_TRANSACTIONS");
  await until("the transaction is aborted", 30_000, async () => (await init()).errorCode === 0);
});
