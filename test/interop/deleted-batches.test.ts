import assert from "node:assert/strict";
import { mkdtemp, readdir, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import type { Admin } from "../../src/admin/admin.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { ErrorCode } from "../../src/core/protocol/errors.ts";
import { buildBatch } from "../../src/core/protocol/records/builder.ts";
import { SIM_CODECS } from "../../src/sim/ports.ts";
import { leaderOf, makeTopic, startCluster, until, untilInSync, withAdmin } from "../support/cluster.ts";

// Apache Kafka 4.3.1 gives the same answers: npm test -- test/interop/deleted-batches.test.ts --engine kafka
// The simulator's check for duplicates allows for this case (see `PartitionChecker.forgottenBelow`).

const name = "orders";
const LIMIT_MS = 60_000;

/** Returns the offset of the batch, or null if it was rejected. */
async function produce(admin: Admin, broker: number, baseSequence: number) {
  const producer = { timestamp: Date.now(), producerId: 7, producerEpoch: 0, baseSequence };
  const records = buildBatch(producer, [{ key: null, value: Uint8Array.of(baseSequence) }], SIM_CODECS);
  const request = { acks: -1, timeoutMs: LIMIT_MS, topicData: [{ name, partitionData: [{ index: 0, records }] }] };
  const { responses } = await (await admin.broker(broker)).call(Apis.Produce, request, LIMIT_MS, 9);
  const [{ errorCode, baseOffset }] = responses[0].partitionResponses;
  return errorCode === ErrorCode.NONE ? baseOffset : null;
}

/** Sends the second batch again, until the broker leads and has stopped waiting for earlier batches. */
async function produceOnNewLeader(admin: Admin, broker: number) {
  let offset: number | null = null;
  await until("the new leader accepts records", LIMIT_MS, async () => {
    offset = await produce(admin, broker, 1);
    return offset !== null;
  });
  return offset;
}

test("the retry of a deleted batch is recognized only by a replica that still has its producer state", async (context) => {
  const dataDir = await mkdtemp(join(tmpdir(), "holdfast-deleted-"));
  const cluster = await startCluster({ brokers: 2, dataDir });
  context.after(async () => {
    await cluster.stopNow();
    await rm(dataDir, { recursive: true, force: true, maxRetries: 5 });
  });
  await makeTopic(cluster, `${name}:1:1`);
  const first = await leaderOf(cluster, name);
  const second = 3 - first;

  await withAdmin(cluster, async (admin) => {
    assert.deepEqual([await produce(admin, first, 0), await produce(admin, first, 1)], [0, 1]);

    const leader = await admin.broker(first);
    const deletion = { topics: [{ name, partitions: [{ partitionIndex: 0, offset: 2 }] }], timeoutMs: LIMIT_MS };
    assert.equal((await leader.call(Apis.DeleteRecords, deletion)).topics[0].partitions[0].lowWatermark, 2);
    assert.equal(await produce(admin, first, 1), 1, "the leader returns the original offset");

    const move = { topics: [{ name, partitions: [{ partitionIndex: 0, replicas: [second] }] }], timeoutMs: LIMIT_MS };
    await leader.call(Apis.AlterPartitionReassignments, move);
    assert.equal(await produceOnNewLeader(admin, second), 2, "a replica that started after the batch appends it again");

    const later = { topics: [{ name, partitions: [{ partitionIndex: 0, offset: 3 }] }], timeoutMs: LIMIT_MS };
    await (await admin.broker(second)).call(Apis.DeleteRecords, later);
    await cluster.brokers[second - 1].stop();
    // A power failure can take the snapshots that were not synced.
    const folder = join(dataDir, `broker-${second}`, `${name}-0`);
    for (const file of await readdir(folder)) if (file.endsWith(".snapshot")) await rm(join(folder, file));
  });

  await cluster.brokers[second - 1].start();
  await untilInSync(cluster, name);
  await withAdmin(cluster, async (admin) => {
    assert.equal(await produceOnNewLeader(admin, second), 3, "a replica that has lost its snapshots appends it again");
  });
});
