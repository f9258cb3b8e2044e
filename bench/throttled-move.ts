import { startMoves } from "../src/admin/reassignments/execution.ts";
import { waitForMoves } from "../src/admin/reassignments/progress.ts";
import { produceBatch } from "../src/admin/records/produce-batch.ts";
import { createTopic, describeTopics } from "../src/admin/topics/topics.ts";
import type { LocalCluster } from "../src/cluster/local-cluster.ts";
import { buildBatch } from "../src/core/protocol/records/builder.ts";
import { until, untilInSync, withAdmin } from "../test/support/cluster.ts";
import { PARTITIONS, produceAcknowledged, RECORD_BYTES } from "./instruments.ts";

const RATE = 10 * 2 ** 20;
const SECONDS = 30;
const BATCH_RECORDS = 100;

/** Moves a topic from broker 1 to broker 2 with a throttle. Returns how far its rate was off, in percent. */
export function throttleErrorPercent(cluster: LocalCluster): Promise<number> {
  return withAdmin(cluster, async (admin) => {
    const topic = "moved";
    const replicas = Array.from({ length: PARTITIONS }, () => [1]);
    await createTopic(
      admin,
      { name: topic, partitions: null, replicationFactor: null },
      { "min.insync.replicas": "1" },
      false,
      replicas,
    );
    await untilInSync(cluster, topic);
    const [{ partitions }] = await describeTopics(admin, [topic]);
    const records = Array.from({ length: BATCH_RECORDS }, () => ({ key: null, value: new Uint8Array(RECORD_BYTES) }));
    const batch = buildBatch({ timestamp: Date.now() }, records, await admin.runtime.recordPorts());
    const batches = Math.round((RATE * SECONDS) / batch.length);
    const leader = await admin.broker(1);
    // Apache Kafka names a leader in the metadata before that broker accepts records.
    for (const { partition } of partitions)
      await until(
        "the leader is ready",
        30_000,
        async () => (await produceBatch(leader, { topic, partition }, batch)).errorCode === 0,
      );
    for (let i = PARTITIONS; i < batches; i++)
      await produceAcknowledged(leader, { topic, partition: i % PARTITIONS }, batch);
    const moves = partitions.map(({ partition }) => ({ topic, partition, before: [1], after: [2] }));
    await startMoves(admin, moves, RATE);
    const startMs = performance.now();
    await waitForMoves(admin, moves, () => undefined);
    const rate = (batches * batch.length * 1000) / (performance.now() - startMs);
    return Math.abs(rate / RATE - 1) * 100;
  });
}
