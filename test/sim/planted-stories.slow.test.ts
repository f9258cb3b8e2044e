import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../src/core/protocol/apis.js";
import { errorName } from "../../src/core/protocol/errors.js";
import { buildBatch } from "../../src/core/protocol/records/builder.js";
import { PLANTED_BUGS } from "../../src/sim/index.js";
import { START_WALL_MS } from "../../src/sim/kernel/simulation.js";
import { SIM_CODECS } from "../../src/sim/ports.js";
import { writeBatch } from "../../src/sim/workload/records.js";
import { SimulatedCluster } from "./simulated-cluster.js";

// Random faults need hundreds of seeds to find these planted bugs, so each has a fixed scenario.

function createTopic(cluster: SimulatedCluster, brokerIds: number[], configs: Record<string, string> = {}): void {
  const topic = {
    name: "t",
    numPartitions: -1,
    replicationFactor: -1,
    assignments: [{ partitionIndex: 0, brokerIds }],
    configs: Object.entries(configs).map(([name, value]) => ({ name, value })),
  };
  cluster.request(brokerIds[0], Apis.CreateTopics, 7, { topics: [topic], timeoutMs: 5000 });
  cluster.run(500);
}

/** Two replicas lead in turns while the other is down, so that each has an epoch that the other lacks. */
function alternatingLeadersConverge(): void {
  const cluster = new SimulatedCluster({ nodes: 3, controllers: 1 });
  cluster.startAll();
  cluster.untilReady();
  createTopic(cluster, [2, 3], { "min.insync.replicas": "1", "unclean.leader.election.enable": "true" });
  const produce = (broker: number): number => {
    const records = buildBatch({ timestamp: START_WALL_MS }, [{ key: null, value: Uint8Array.of(broker) }], SIM_CODECS);
    const topicData = [{ name: "t", partitionData: [{ index: 0, records }] }];
    const { responses } = cluster.request(broker, Apis.Produce, 9, { acks: -1, timeoutMs: 5000, topicData });
    return responses[0].partitionResponses[0].baseOffset;
  };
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
  const cluster = new SimulatedCluster({
    properties: { ...Object.fromEntries(settings), "add.partitions.to.txn.retry.backoff.max.ms": "4000" },
  });
  cluster.startAll();
  cluster.untilReady();
  const transactionalId = "payments";
  const find = () =>
    cluster.request(1, Apis.FindCoordinator, 4, { keyType: 1, coordinatorKeys: [transactionalId] }).coordinators[0];
  cluster.until(() => find().errorCode === 0, 5000, "there is a coordinator");
  const coordinator = find().nodeId;
  const leader = (coordinator % 3) + 1;
  createTopic(cluster, [leader], { "min.insync.replicas": "1" });
  const produce = (
    { producerId, producerEpoch }: { producerId: number; producerEpoch: number },
    meanwhile = () => {},
  ) => {
    const batch = { producerId, producerEpoch, baseSequence: 0, timestamp: START_WALL_MS, values: ["paid"] };
    const records = writeBatch({ ...batch, isTransactional: true });
    const topicData = [{ name: "t", partitionData: [{ index: 0, records }] }];
    let error = "";
    cluster.call(
      leader,
      Apis.Produce,
      12,
      { transactionalId, acks: -1, timeoutMs: 5000, topicData },
      ({ responses }) => {
        error = errorName(responses[0].partitionResponses[0].errorCode);
      },
    );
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
