import assert from "node:assert/strict";
import { rm } from "node:fs/promises";
import { after, afterEach, before, beforeEach, test } from "node:test";
import { BrokerLink } from "../../src/admin/client/broker-link.ts";
import { clusterStatus } from "../../src/admin/status.ts";
import { electLeaders } from "../../src/admin/topics/elections.ts";
import { reassign } from "../../src/admin/topics/reassignments.ts";
import { describeTopics } from "../../src/admin/topics/topics.ts";
import type { LocalCluster } from "../../src/cluster/local-cluster.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import {
  engine,
  leaderOf,
  makeTopic,
  restartStopped,
  startCluster,
  until,
  untilInSync,
  untilServing,
  withAdmin,
} from "../support/cluster.ts";
import type { Acknowledged } from "../support/history.ts";
import { produceOnce } from "../support/produce-once.ts";
import { unlessAllVariants } from "../support/variants.ts";
import { readAll, Workload } from "../support/workload.ts";

// Kills and pauses real processes while 200 records per second are sent to 12 partitions with
// acks=all. Afterwards, every acknowledged record must be read exactly once, in order and at the
// offset that was acknowledged.

const PARTITIONS = 12;
let cluster: LocalCluster;
let count = 0;
let topic = "";
const workloads: Workload[] = [];

before(async () => {
  cluster = await startCluster();
});
after(() => cluster.stopNow());
beforeEach(async () => {
  topic = await makeTopic(cluster, `failover-${++count}:${PARTITIONS}:3`);
});
afterEach(async () => {
  for (const broker of cluster.brokers) if (broker.state === "paused") broker.resume();
  await restartStopped(cluster);
  await Promise.all(workloads.splice(0).map((workload) => workload.abandon()));
  await untilServing(cluster);
});

async function startWorkload(): Promise<Workload> {
  const workload = await Workload.start(cluster, topic, PARTITIONS, 200);
  workloads.push(workload);
  return workload;
}

/** Makes a broker the leader of all partitions of the topic. */
async function moveLeadersTo(id: number): Promise<void> {
  const replicas = [id, ...[1, 2, 3].filter((other) => other !== id)];
  const placements = Array.from({ length: PARTITIONS }, (_, partition) => ({ topic, partition, replicas }));
  await withAdmin(cluster, async (admin) => {
    await reassign(admin, topic, placements);
    await until(`broker ${id} leads all partitions`, 60_000, async () => {
      await electLeaders(admin, "preferred", placements);
      const [{ partitions }] = await describeTopics(admin, [topic]);
      return partitions.every(({ leader }) => leader === id);
    });
  });
}

async function activeController(): Promise<number> {
  const { controller } = await withAdmin(cluster, clusterStatus);
  assert.ok(controller !== null, "there is an active controller");
  return controller;
}

/**
 * Waits for more records in all partitions, and stops the load. Then verifies all records, both
 * before and after restarting the brokers that are down.
 */
async function finishAndVerify(workload: Workload): Promise<void> {
  await workload.progress(5);
  await workload.stop();
  await workload.verify();
  for (const broker of cluster.brokers) if (!broker.isUp) await broker.start();
  await untilInSync(cluster, topic);
  await workload.verify();
}

test("acknowledged records survive when a leader is killed", { skip: unlessAllVariants }, async () => {
  const workload = await startWorkload();
  await workload.progress(5);
  const controller = await activeController();
  const victim = [1, 2, 3].find((id) => id !== controller) as number;
  await cluster.broker(victim).kill();
  await finishAndVerify(workload);
});

test("acknowledged records survive when a leader that is also the active controller is killed", async () => {
  const workload = await startWorkload();
  await workload.progress(5);
  await cluster.broker(await activeController()).kill();
  await finishAndVerify(workload);
});

test("acknowledged records survive when a leader is paused and resumed later", async () => {
  const workload = await startWorkload();
  await workload.progress(5);
  const victim = cluster.broker(await leaderOf(cluster, topic, 0));
  victim.pause();
  await workload.progress(5);
  victim.resume();
  await finishAndVerify(workload);
});

test("acknowledged records survive when a leader is killed and immediately restarted on the same port", {
  skip: unlessAllVariants,
}, async () => {
  const workload = await startWorkload();
  await workload.progress(5);
  const victim = cluster.broker(await leaderOf(cluster, topic, 0));
  await victim.kill();
  await victim.start();
  await finishAndVerify(workload);
});

test("acknowledged records survive when all brokers are killed at the same time and restarted", async () => {
  const workload = await startWorkload();
  await workload.progress(5);
  await Promise.all(cluster.brokers.map((broker) => broker.kill()));
  await Promise.all(cluster.brokers.map((broker) => broker.start()));
  await finishAndVerify(workload);
});

test("a broker that returns with an empty directory re-replicates the records", async () => {
  const workload = await startWorkload();
  await workload.progress(5);
  const victim = cluster.broker(await leaderOf(cluster, topic, 0));
  await victim.kill();
  await workload.progress(5);
  await workload.stop();
  await rm(victim.plan.dataDir, { recursive: true });
  await cluster.format();
  await victim.start();
  await untilInSync(cluster, topic);
  // Consumers read from the leader, so only a leader's copy of the records is verified.
  await moveLeadersTo(victim.plan.id);
  await workload.verify();
});

test("with two of three brokers down, replicated records stay readable but new records are not acknowledged", async () => {
  const workload = await startWorkload();
  await workload.progress(5);
  await workload.stop();
  const survivor = cluster.broker(1);
  // Without a controller, the surviving broker serves records up to the last high watermark that it
  // received. The high watermark arrives shortly after the acknowledgement.
  await until("the survivor knows that all records are committed", 10_000, () =>
    hasCommitted(survivor.plan.port, workload.acknowledged),
  );
  await Promise.all([cluster.broker(2).kill(), cluster.broker(3).kill()]);
  const response = await produceOnce(survivor.plan.port, topic, 0, { acks: -1, timeoutMs: 1000 });
  assert.ok(response !== "NONE", `the result of acks=all was ${response}`);
  if (engine === "holdfast") {
    // Apache Kafka is not tested, because its remaining broker keeps reporting the dead leaders,
    // and serves only partitions that it led before.
    await until("every record can be read from the survivor", 20_000, async () => {
      const read = new Set((await readAll(cluster, topic)).map(({ sequence }) => sequence));
      const missing = workload.acknowledged.filter(({ sequence }) => !read.has(sequence));
      if (missing.length > 0) throw new Error(`${read.size} read; missing ${JSON.stringify(missing.slice(0, 3))}`);
      return true;
    });
  }
  await Promise.all([cluster.broker(2).start(), cluster.broker(3).start()]);
  await untilInSync(cluster, topic);
  const again = await startWorkload();
  await again.progress(3);
  await again.stop();
});

/**
 * Returns whether a broker, as leader or follower, reports high watermarks above all the
 * acknowledged offsets.
 */
async function hasCommitted(port: number, acknowledged: readonly Acknowledged[]): Promise<boolean> {
  const link = await BrokerLink.open({ host: "127.0.0.1", port });
  try {
    const partitions = Array.from({ length: PARTITIONS }, (_, partition) => ({
      partition,
      fetchOffset: 0,
      partitionMaxBytes: 1,
    }));
    const request = { maxWaitMs: 0, minBytes: 0, topics: [{ topic, partitions }] };
    // Version 12 is the last one that identifies topics by name.
    const response = await link.call(Apis.Fetch, request, 5_000, 12);
    const known = new Map(response.responses[0].partitions.map((each) => [each.partitionIndex, each.highWatermark]));
    return acknowledged.every(({ partition, offset }) => (known.get(partition) ?? -1) > offset);
  } finally {
    link.close();
  }
}
