import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../src/core/protocol/apis.ts";
import { PLANTED_BUGS } from "../../src/sim/index.ts";
import { StoryCluster } from "./story/cluster.ts";
import { coordinatorOf, TRANSACTIONAL } from "./story/transactions.ts";

// Random faults need hundreds of seeds to find these planted bugs, so each has a fixed scenario.

function createTopic(cluster: StoryCluster, brokerIds: number[], configs: Record<string, string> = {}): void {
  cluster.createTopic("t", brokerIds, configs);
  cluster.run(500);
}

/** Two replicas lead in turns while the other is down, so that each has an epoch that the other lacks. */
function alternatingLeadersConverge(): void {
  const cluster = new StoryCluster({ nodes: 3, controllers: 1 }).boot();
  createTopic(cluster, [2, 3], { "min.insync.replicas": "1", "unclean.leader.election.enable": "true" });
  const produce = (broker: number): number => cluster.write(Uint8Array.of(broker), { broker });
  const switchLeader = (from: number, to: number): void => {
    cluster.kill(from);
    cluster.start(to);
    cluster.until(() => cluster.node(to).partitions()[0]?.isLeader === true, 20_000, `broker ${to} leads`);
    cluster.run(1000);
  };
  produce(2);
  cluster.shutdown(3);
  produce(2);
  switchLeader(2, 3);
  produce(3);
  switchLeader(3, 2);
  produce(2);
  cluster.start(3);
  cluster.run(5000);
  const [leader, follower] = [2, 3].map((id) => cluster.disk(id).requireFile(`/data/t-0/${"0".repeat(20)}.log`));
  assert.deepEqual(follower.contents(), leader.contents(), "the replicas have the same records");
}

/** With KIP-890, the first batch of a transaction reaches the leader before the previous transaction's marker. */
function batchOvertakesMarker(): void {
  // With one replica, the coordinator's decision does not wait for the leader.
  const settings = ["num.partitions", "replication.factor", "min.isr"].map((name) => [
    `transaction.state.log.${name}`,
    "1",
  ]);
  const cluster = new StoryCluster({
    properties: { ...Object.fromEntries(settings), "add.partitions.to.txn.retry.backoff.max.ms": "4000" },
  }).boot();
  const transactionalId = "payments";
  const coordinator = coordinatorOf(cluster, transactionalId, TRANSACTIONAL);
  const leader = (coordinator % 3) + 1;
  createTopic(cluster, [leader], { "min.insync.replicas": "1" });
  const produce = (
    { producerId, producerEpoch }: { producerId: number; producerEpoch: number },
    meanwhile = () => {},
  ) => {
    const options = { transactionalId, producerId, producerEpoch, baseSequence: 0, version: 12 };
    let error = "";
    cluster.beginWrite("paid", options, (result) => {
      ({ error } = result);
    });
    meanwhile();
    cluster.until(() => error !== "", 10_000, "the batch gets a response");
    return error;
  };
  const first = cluster.request(coordinator, Apis.InitProducerId, 5, { transactionalId, transactionTimeoutMs: 60_000 });
  produce(first);
  const heal = cluster.cut(coordinator, leader);
  const { producerId, producerEpoch } = first;
  const next = cluster.request(coordinator, Apis.EndTxn, 5, {
    transactionalId,
    producerId,
    producerEpoch,
    committed: true,
  });
  const error = produce(next, () => {
    cluster.run(5);
    heal();
  });
  assert.equal(error, "NONE", "the batch is appended");
}

const STORIES: Readonly<Record<string, readonly [story: () => void, message: string]>> = {
  "kip-101-without-kip-279": [alternatingLeadersConverge, "the replicas have the same records"],
  "marker-drops-next-guard": [batchOvertakesMarker, "the batch is appended"],
};

for (const { name, plant } of PLANTED_BUGS.filter(({ isRare }) => isRare)) {
  test(`a planted bug is found: ${name}`, () => {
    const [story, message] = STORIES[name];
    story();
    const remove = plant();
    try {
      assert.throws(story, (error: Error) => error.message.startsWith(message));
    } finally {
      remove();
    }
  });
}
