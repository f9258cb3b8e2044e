import { clusterStatus } from "../src/admin/status.ts";
import type { EngineName } from "../src/cluster/engine.ts";
import type { LocalCluster } from "../src/cluster/local-cluster.ts";
import { untilInSync, withAdmin } from "../test/support/cluster.ts";
import { Workload } from "../test/support/workload.ts";
import { makeTopic, PARTITIONS, RECORD_BYTES, runPerformanceTest } from "./instruments.ts";
import { silenceGapMs } from "./silence.ts";

/** Records per second during the failover test: one record per partition every 10 ms. */
const FAILOVER_RATE = 1200;

export async function failoverFigures(cluster: LocalCluster): Promise<Record<string, number>> {
  const leader = await killLeader(cluster, "gap-1", false);
  const controller = await killLeader(cluster, "gap-2", true);
  return {
    "leader killed: longest gap between acks": leader.gapMs,
    "leader and controller killed: longest gap": controller.gapMs,
    "leader killed: until its process has exited": leader.exitMs,
  };
}

/**
 * Kills a broker; the active controller if `controller` is true. Returns the longest time without
 * an acknowledgement in any partition, and the time that the process took to exit. Throws if
 * records are lost or duplicated.
 */
async function killLeader(
  cluster: LocalCluster,
  topic: string,
  controller: boolean,
): Promise<{ gapMs: number; exitMs: number }> {
  await makeTopic(cluster, topic, PARTITIONS);
  const workload = await Workload.start(cluster, topic, PARTITIONS, FAILOVER_RATE);
  await workload.progress(10);
  const { controller: active } = await withAdmin(cluster, clusterStatus);
  const victim = cluster.brokers.find((broker) => (broker.plan.id === active) === controller) ?? cluster.brokers[0];
  const killedAtMs = performance.now();
  await victim.kill();
  const exitMs = performance.now() - killedAtMs;
  await workload.progress(20);
  await workload.stop();
  await workload.verify();
  await victim.start();
  await untilInSync(cluster, topic);
  return { gapMs: workload.longestGapMs, exitMs };
}

export async function silenceFigures(engine: EngineName, cluster: LocalCluster): Promise<Record<string, number>> {
  const gap = async (topic: string, silence: "paused" | "cut off", isController: boolean): Promise<number> => {
    await makeTopic(cluster, topic, PARTITIONS);
    const ms = await silenceGapMs(cluster, topic, silence, isController);
    await untilInSync(cluster, topic);
    return ms;
  };
  const figures = {
    "leader paused: longest time without a record": await gap("silent-1", "paused", false),
    "active controller paused: longest time without a record": await gap("silent-2", "paused", true),
  };
  // Apache Kafka's brokers do not support network faults.
  if (engine === "kafka") return figures;
  return {
    ...figures,
    "leader cut from the others: longest time without a record": await gap("silent-3", "cut off", false),
    "active controller cut from the others: longest time without a record": await gap("silent-4", "cut off", true),
  };
}

export async function restartSeconds(cluster: LocalCluster, gigabytes: number): Promise<number> {
  const topic = "filled";
  await makeTopic(cluster, topic, PARTITIONS);
  await runPerformanceTest(cluster, topic, Math.ceil((gigabytes * 1e9) / 3 / RECORD_BYTES));
  await Promise.all(cluster.brokers.map((broker) => broker.kill()));
  const begin = performance.now();
  await Promise.all(cluster.brokers.map((broker) => broker.start()));
  await cluster.waitUntilReady({ topics: [], readyTimeoutMs: 120_000 });
  const workload = await Workload.start(cluster, topic, PARTITIONS, 1000);
  await workload.progress(1);
  const seconds = (performance.now() - begin) / 1000;
  await workload.stop();
  return seconds;
}
