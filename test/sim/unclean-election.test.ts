import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../src/core/protocol/apis.js";
import { buildBatch } from "../../src/core/protocol/records/builder.js";
import { START_WALL_MS } from "../../src/sim/kernel/simulation.js";
import { SIM_CODECS } from "../../src/sim/ports.js";
import { SimulatedCluster } from "./simulated-cluster.js";

test("after an unclean election, a returning replica sets aside records above its stored high watermark", () => {
  const cluster = new SimulatedCluster({ nodes: 3, controllers: 1 });
  cluster.startAll();
  cluster.untilReady();
  const configs = [
    { name: "min.insync.replicas", value: "1" },
    { name: "unclean.leader.election.enable", value: "true" },
  ];
  const assignments = [{ partitionIndex: 0, brokerIds: [2, 3] }];
  const topics = [{ name: "t", numPartitions: -1, replicationFactor: -1, assignments, configs }];
  cluster.request(2, Apis.CreateTopics, 7, { topics, timeoutMs: 5000 });
  const produce = (broker: number): number => {
    const records = buildBatch({ timestamp: START_WALL_MS }, [{ key: null, value: Uint8Array.of(broker) }], SIM_CODECS);
    const topicData = [{ name: "t", partitionData: [{ index: 0, records }] }];
    const { responses } = cluster.request(broker, Apis.Produce, 9, { acks: -1, timeoutMs: 5000, topicData });
    return responses[0].partitionResponses[0].baseOffset;
  };
  assert.equal(produce(2), 0);
  cluster.shutdown(3);
  assert.equal(produce(2), 1);
  cluster.kill(2);
  cluster.start(3);
  cluster.until(() => cluster.node(3).partitions()[0]?.isLeader === true, 20_000, "broker 3 leads");
  cluster.run(1000);
  assert.equal(produce(3), 1);
  cluster.start(2);
  cluster.until(() => cluster.node(2).logs?.setAsideData.length === 1, 5000, "broker 2 sets its record aside");
  const [{ fromOffset, toOffset }] = cluster.node(2).logs?.setAsideData ?? [];
  assert.deepEqual([fromOffset, toOffset], [1, 2]);
});
