import type { BrokerLink } from "../src/admin/client/broker-link.ts";
import { recordPorts } from "../src/admin/client/record-ports.ts";
import { pause } from "../src/admin/readiness.ts";
import { createTopic } from "../src/admin/topics/topics.ts";
import type { EngineName } from "../src/cluster/engine.ts";
import type { LocalCluster } from "../src/cluster/local-cluster.ts";
import { buildBatch } from "../src/core/protocol/records/builder.ts";
import { performance } from "../src/runtime/time/real-time.ts";
import { untilInSync, withAdmin } from "../test/support/cluster.ts";
import { quantile } from "../test/support/statistics.ts";
import { onCluster, produceAcknowledged, RECORD_BYTES } from "./instruments.ts";

/**
 * Batches per second (21 MB/s), which is about half of what three brokers on two cores can process
 * if each batch is sent alone.
 */
const BATCHES_PER_SECOND = 1300;
/** Number of records in a batch of 16 KB, which is Kafka's default batch size. */
const RECORDS_PER_BATCH = 16;
const WARM_SECONDS = 20;
const SECONDS = 600;
/**
 * Times at which the third broker is stopped cleanly and restarted, in s. It is only a follower,
 * and catches up at full speed after the restart.
 */
const STOP_AT_SECONDS = 200;
const RESTART_AT_SECONDS = 260;
/**
 * One in this many batches goes to a compacted topic. The cleaner compacts that topic continuously.
 */
const COMPACTED_EVERY = 20;
const KEYS = 100;
const LATE_MS = 20;

const REPLICAS = [
  [1, 2, 3],
  [2, 1, 3],
];
/** With these small segments, the brokers roll and delete segments every few seconds. */
const TOPICS = {
  steady: { "segment.bytes": "67108864", "retention.bytes": "536870912" },
  compacted: { "cleanup.policy": "compact", "segment.bytes": "1048576", "min.cleanable.dirty.ratio": "0.1" },
};
const PROPERTIES = { "log.retention.check.interval.ms": "10000", "log.cleaner.backoff.ms": "1000" };

/**
 * Measures ten minutes at half load. During this time, segments are rolled and deleted, a topic is
 * compacted, and a broker is restarted.
 */
export function steadyFigures(engine: EngineName): Promise<Record<string, number>> {
  return onCluster(engine, { properties: PROPERTIES }, async (cluster) => {
    for (const [name, configs] of Object.entries(TOPICS)) {
      const topic = { name, partitions: null, replicationFactor: null };
      await withAdmin(cluster, (admin) => createTopic(admin, topic, configs, false, REPLICAS));
      await untilInSync(cluster, name);
    }
    const tookMs = await withAdmin(cluster, async (admin) => {
      await admin.metadata([]);
      return acknowledgementTimes(cluster, await Promise.all(REPLICAS.map(([leader]) => admin.broker(leader))));
    });
    const late = tookMs.filter((ms) => ms > LATE_MS).length;
    return {
      "half load for ten minutes: ack p99.9": quantile(tookMs, 0.999),
      "half load for ten minutes: longest ack": quantile(tookMs, 1),
      "half load for ten minutes: acks above 20 ms": (late / tookMs.length) * 1e6,
    };
  });
}

/**
 * Sends all batches, and returns the time until each acknowledgement, in ms. `leaders` is indexed
 * by partition.
 */
async function acknowledgementTimes(cluster: LocalCluster, leaders: readonly BrokerLink[]): Promise<number[]> {
  const ports = await recordPorts();
  const value = Uint8Array.from({ length: RECORD_BYTES }, (_, at) => (at * 7919) % 251);
  const batchOf = (first: number): Uint8Array => {
    const records = Array.from({ length: RECORDS_PER_BATCH }, (_, at) => ({
      key: new TextEncoder().encode(String((first + at) % KEYS)),
      value,
    }));
    return buildBatch({ timestamp: Date.now() }, records, ports);
  };
  // The brokers share the CPU with this client, so build the batches in advance to leave more CPU
  // time for the brokers.
  const batches = Array.from({ length: KEYS }, (_, at) => batchOf(at * RECORDS_PER_BATCH));
  const tookMs: number[] = [];
  let problem: unknown = null;
  const send = async (number: number, isMeasured: boolean): Promise<void> => {
    const partition = number % leaders.length;
    const topic = number % COMPACTED_EVERY === 0 ? "compacted" : "steady";
    const sentMs = performance.now();
    await produceAcknowledged(leaders[partition], { topic, partition }, batches[number % KEYS]);
    if (isMeasured) tookMs.push(performance.now() - sentMs);
  };

  const follower = cluster.broker(REPLICAS[0][2]);
  const changes = [
    { at: STOP_AT_SECONDS, change: () => follower.stop() },
    { at: RESTART_AT_SECONDS, change: () => follower.start() },
  ];
  const beganMs = performance.now();
  const pending = new Set<Promise<void>>();
  for (let sent = 0, seconds = 0; seconds < WARM_SECONDS + SECONDS && problem === null; await pause(1)) {
    seconds = (performance.now() - beganMs) / 1000;
    for (; sent < seconds * BATCHES_PER_SECOND; sent++) {
      const sending = send(sent, seconds > WARM_SECONDS)
        .catch((error: unknown) => {
          problem ??= error;
        })
        .finally(() => pending.delete(sending));
      pending.add(sending);
    }
    if (changes.length > 0 && seconds > WARM_SECONDS + changes[0].at) {
      const [{ change }] = changes.splice(0, 1);
      change().catch((error: unknown) => {
        problem ??= error;
      });
    }
  }
  await Promise.all(pending);
  if (problem !== null) throw problem;
  return tookMs;
}
