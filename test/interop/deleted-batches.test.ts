import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../src/core/protocol/apis.js";
import { ErrorCode } from "../../src/core/protocol/errors.js";
import { buildBatch } from "../../src/core/protocol/records/builder.js";
import { SIM_CODECS } from "../../src/sim/ports.js";
import { leaderOf, makeTopic, startCluster, until, withAdmin } from "../support/cluster.js";

// Apache Kafka 4.3.1 gives the same answers: npm test -- test/interop/deleted-batches.test.ts --engine kafka
// The simulator's check for duplicates allows for this case (see `PartitionChecker.forgottenBelow`).

const name = "orders";
const LIMIT_MS = 60_000;

test("only a replica that has stored a deleted batch recognizes its retry", async (context) => {
  const cluster = await startCluster({ brokers: 2 });
  context.after(() => cluster.stopNow());
  await makeTopic(cluster, `${name}:1:1`);
  const first = await leaderOf(cluster, name);
  const second = 3 - first;

  await withAdmin(cluster, async (admin) => {
    const produce = async (broker: number, baseSequence: number) => {
      const producer = { timestamp: Date.now(), producerId: 7, producerEpoch: 0, baseSequence };
      const records = buildBatch(producer, [{ key: null, value: Uint8Array.of(baseSequence) }], SIM_CODECS);
      const request = { acks: -1, timeoutMs: LIMIT_MS, topicData: [{ name, partitionData: [{ index: 0, records }] }] };
      const { responses } = await (await admin.broker(broker)).call(Apis.Produce, request, LIMIT_MS, 9);
      const [{ errorCode, baseOffset }] = responses[0].partitionResponses;
      return errorCode === ErrorCode.NONE ? baseOffset : null;
    };
    assert.deepEqual([await produce(first, 0), await produce(first, 1)], [0, 1]);

    const leader = await admin.broker(first);
    const deletion = { topics: [{ name, partitions: [{ partitionIndex: 0, offset: 2 }] }], timeoutMs: LIMIT_MS };
    assert.equal((await leader.call(Apis.DeleteRecords, deletion)).topics[0].partitions[0].lowWatermark, 2);
    assert.equal(await produce(first, 1), 1, "the leader returns the original offset");

    const move = { topics: [{ name, partitions: [{ partitionIndex: 0, replicas: [second] }] }], timeoutMs: LIMIT_MS };
    await leader.call(Apis.AlterPartitionReassignments, move);
    let offset: number | null = null;
    await until("the new leader accepts records", LIMIT_MS, async () => {
      offset = await produce(second, 1);
      return offset !== null;
    });
    assert.equal(offset, 2, "a replica that started after the batch appends it again");
  });
});
