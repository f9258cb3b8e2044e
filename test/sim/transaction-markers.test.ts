import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../src/core/protocol/apis.ts";
import { StoryCluster } from "./story/cluster.ts";
import { addPartition, coordinatorOf, TRANSACTIONAL } from "./story/transactions.ts";

test("a marker that was sent to a vanished leader goes to the next leader as soon as there is one", () => {
  // With one replica, the coordinator's decision does not wait for the vanished broker.
  const settings = ["num.partitions", "replication.factor", "min.isr"].map((name) => [
    `transaction.state.log.${name}`,
    "1",
  ]);
  const cluster = new StoryCluster({ properties: Object.fromEntries(settings) }).boot();
  const transactionalId = "payments";
  const coordinator = coordinatorOf(cluster, transactionalId, TRANSACTIONAL);
  const leader = (coordinator % 3) + 1;
  cluster.createTopic("t", [leader, coordinator, (leader % 3) + 1]);
  cluster.run(500);

  const commit = (beforeEnd: () => void) => {
    const init = { transactionalId, transactionTimeoutMs: 60_000 };
    const { producerId, producerEpoch } = cluster.request(coordinator, Apis.InitProducerId, 4, init);
    addPartition(cluster, coordinator, { transactionalId, producerId, producerEpoch }, "t");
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
  const cluster = new StoryCluster({ properties: { "transaction.state.log.num.partitions": "1" } }).boot();
  const transactionalId = "payments";
  const coordinator = coordinatorOf(cluster, transactionalId, TRANSACTIONAL);
  const leader = (coordinator % 3) + 1;
  cluster.createTopic("t", [leader, (leader % 3) + 1]);
  cluster.run(500);
  const init = { transactionalId, transactionTimeoutMs: 60_000 };
  const { producerId, producerEpoch } = cluster.request(coordinator, Apis.InitProducerId, 5, init);
  const options = { transactionalId, producerId, producerEpoch, baseSequence: 0, version: 12, timeoutMs: 60_000 };

  cluster.pause(coordinator);
  // The request to the coordinator would time out after 30 s.
  assert.equal(cluster.tryWrite(null, options).error, "NOT_ENOUGH_REPLICAS");
});
