import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../src/core/protocol/apis.ts";
import { StoryCluster } from "./story/cluster.ts";
import { addPartition, coordinatorOf, TRANSACTIONAL } from "./story/transactions.ts";
import { simulatedWorkload } from "./story/workload.ts";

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

/** Node 3 stops responding, so that a marker in `pair` cannot commit. Node 2 leads both topics, and node 1 coordinates. */
for (const [what, topics] of [
  ["alone", ["pair"]],
  ["in one request with a marker for their partition", ["pair", "orders"]],
] as const) {
  test(`a marker that cannot commit, sent ${what}, does not stall other transactions`, () => {
    const cluster = new StoryCluster({ properties: { "transaction.state.log.num.partitions": "1" } }).boot();
    cluster.createTopic("orders", [2, 1, 3]);
    cluster.createTopic("pair", [2, 3], { "min.insync.replicas": "2" });
    const transactionalId = "stuck";
    coordinatorOf(cluster, transactionalId, TRANSACTIONAL);
    // The decision does not wait for node 3, so the marker is appended before the ISR shrinks.
    cluster.reassign([1, 2], "__transaction_state");
    cluster.run(1000);
    cluster.electPreferred("__transaction_state");
    const load = simulatedWorkload(cluster);
    const init = { transactionalId, transactionTimeoutMs: 60_000 };
    const { producerId, producerEpoch } = cluster.request(1, Apis.InitProducerId, 5, init);
    const producer = { transactionalId, producerId, producerEpoch };
    for (const topic of topics) cluster.write("stuck", { topic, ...producer, baseSequence: 0, version: 12 });

    cluster.pause(3);
    assert.equal(cluster.request(1, Apis.EndTxn, 5, { ...producer, committed: true }).errorCode, 0);
    const other = load.transactions(["orders"], 1);
    cluster.run(6000);
    assert.ok(other.interruptionMs < 3000, `${other.interruptionMs} ms`);
    const state = (): string =>
      cluster.request(1, Apis.DescribeTransactions, 0, { transactionalIds: [transactionalId] }).transactionStates[0]
        .transactionState;
    assert.equal(state(), "PrepareCommit");

    cluster.resume(3);
    cluster.until(() => state() === "CompleteCommit", 10_000, "the transaction is complete");
    for (const topic of topics)
      assert.equal(cluster.readCommitted(0, { topic }).filter(({ value }) => value === "stuck").length, 1);
  });
}

test("transactions end although one partition always commits its markers far later than another", () => {
  const cluster = new StoryCluster({ properties: { "holdfast.journal.bytes": "0" } }).boot();
  for (const name of ["fast", "slow"]) cluster.createTopic(name, [2, 3]);
  const load = simulatedWorkload(cluster);
  const untilUs = Number.POSITIVE_INFINITY;
  // The other producers keep a request in flight, so that a repeated marker has company.
  for (const id of [2, 3]) cluster.disk(id).behaviour.syncUs = 60_000;
  for (const id of [2, 3])
    cluster.disk(id).behaviour.gray = { operations: ["sync"], directory: "/data/slow-0", extraUs: 2_000_000, untilUs };
  const workers = [...Array.from({ length: 8 }, () => ["fast"]), ["fast", "slow"]].map((topics) =>
    load.transactions(topics, 1),
  );
  cluster.run(20_000);
  for (const { interruptionMs } of workers) assert.ok(interruptionMs < 12_000, `${interruptionMs} ms`);
});
