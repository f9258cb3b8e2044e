import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../src/core/protocol/apis.js";
import { ErrorCode } from "../../src/core/protocol/errors.js";
import { buildBatch } from "../../src/core/protocol/records/builder.js";
import { START_WALL_MS } from "../../src/sim/kernel/simulation.js";
import { SIM_CODECS } from "../../src/sim/ports.js";
import { SimulatedCluster } from "./simulated-cluster.js";

test("a marker that was sent to a vanished leader goes to the next leader as soon as there is one", () => {
  // With one replica, the coordinator's decision does not wait for the vanished broker.
  const settings = ["num.partitions", "replication.factor", "min.isr"].map((name) => [
    `transaction.state.log.${name}`,
    "1",
  ]);
  const cluster = new SimulatedCluster({ properties: Object.fromEntries(settings) });
  cluster.startAll();
  cluster.untilReady();
  const transactionalId = "payments";
  const find = () =>
    cluster.request(1, Apis.FindCoordinator, 4, { keyType: 1, coordinatorKeys: [transactionalId] }).coordinators[0];
  cluster.until(() => find().errorCode === 0, 5000, "there is a coordinator");
  const coordinator = find().nodeId;
  const leader = (coordinator % 3) + 1;
  const assignments = [{ partitionIndex: 0, brokerIds: [leader, coordinator, (leader % 3) + 1] }];
  const topics = [{ name: "t", numPartitions: -1, replicationFactor: -1, assignments }];
  cluster.request(1, Apis.CreateTopics, 7, { topics, timeoutMs: 5000 });
  cluster.run(500);

  const commit = (beforeEnd: () => void) => {
    const init = { transactionalId, transactionTimeoutMs: 60_000 };
    const { producerId, producerEpoch } = cluster.request(coordinator, Apis.InitProducerId, 4, init);
    cluster.request(coordinator, Apis.AddPartitionsToTxn, 3, {
      v3AndBelowTransactionalId: transactionalId,
      v3AndBelowProducerId: producerId,
      v3AndBelowProducerEpoch: producerEpoch,
      v3AndBelowTopics: [{ name: "t", partitions: [0] }],
    });
    beforeEnd();
    const end = { transactionalId, producerId, producerEpoch, committed: true };
    assert.equal(cluster.request(coordinator, Apis.EndTxn, 3, end).errorCode, 0);
    const state = () =>
      cluster.request(coordinator, Apis.DescribeTransactions, 0, { transactionalIds: [transactionalId] })
        .transactionStates[0].transactionState;
    // The request to the old leader would time out after 30 s.
    cluster.until(() => state() === "CompleteCommit", 20_000, "the transaction is complete");
  };
  commit(() => {});
  commit(() => cluster.pause(leader));
});

test("a write that waits for a vanished coordinator gets a retriable error once that broker is fenced", () => {
  const cluster = new SimulatedCluster({ properties: { "transaction.state.log.num.partitions": "1" } });
  cluster.startAll();
  cluster.untilReady();
  const transactionalId = "payments";
  const find = () => cluster.request(1, Apis.FindCoordinator, 3, { key: transactionalId, keyType: 1 });
  cluster.until(() => find().errorCode === 0, 5000, "there is a coordinator");
  const coordinator = find().nodeId;
  const leader = (coordinator % 3) + 1;
  const assignments = [{ partitionIndex: 0, brokerIds: [leader, (leader % 3) + 1] }];
  const topics = [{ name: "t", numPartitions: -1, replicationFactor: -1, assignments }];
  cluster.request(1, Apis.CreateTopics, 7, { topics, timeoutMs: 5000 });
  cluster.run(500);
  const init = { transactionalId, transactionTimeoutMs: 60_000 };
  const { producerId, producerEpoch } = cluster.request(coordinator, Apis.InitProducerId, 5, init);
  const options = { timestamp: START_WALL_MS, producerId, producerEpoch, baseSequence: 0, isTransactional: true };
  const records = buildBatch(options, [{ key: null, value: null }], SIM_CODECS);
  const topicData = [{ name: "t", partitionData: [{ index: 0, records }] }];

  cluster.pause(coordinator);
  // The request to the coordinator would time out after 30 s.
  const write = { transactionalId, acks: -1, timeoutMs: 60_000, topicData };
  const [{ partitionResponses }] = cluster.request(leader, Apis.Produce, 12, write, 10_000).responses;
  assert.equal(partitionResponses[0].errorCode, ErrorCode.NOT_ENOUGH_REPLICAS);
});
