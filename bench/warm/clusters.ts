import { statfsSync } from "node:fs";
import { tmpdir } from "node:os";
import type { LocalCluster } from "../../src/cluster/local-cluster.ts";
import { performance } from "../../src/runtime/time/real-time.ts";
import { stopJvm } from "./clients.ts";
import { events, JAVA, KEYED_1000, type Load, SERVICES, SHARE_GROUP, SINGLE_RECORDS, TRANSACTIONS } from "./loads.ts";
import { engineOf, MODEL_DISKS, type SetupName, startSetup } from "./setups.ts";
import { type Outcome, runTurn } from "./turn.ts";
import { warmUp } from "./warm-up.ts";

/** These loads spend the most time in code that must be compiled. */
const WARM_UP_LOADS = [JAVA, KEYED_1000, SINGLE_RECORDS];
const SECURE_WARM_UP_LOADS = [events("lz4"), SERVICES, TRANSACTIONS, SHARE_GROUP];
/** Loads that sync many files would mostly wait for a model disk. */
const MODEL_WARM_UP_LOADS = [SINGLE_RECORDS, TRANSACTIONS];
/** Apache Kafka's cost falls for about this long, and in steps that noise can hide for several passes. */
const KAFKA_WARM_UP_MS = 7 * 60_000;
const TMPFS_MAGIC = 0x01021994;

/** Clusters run until the benchmark ends. Between their turns, they have no topics. */
const running: LocalCluster[] = [];
const warm = new Map<string, Promise<LocalCluster>>();

/** Runs one turn on a cluster of the build in `root`. The first call starts the cluster and warms it up. */
export async function runWarm(
  setup: SetupName,
  root: string,
  loads: readonly Load[],
  seconds: number,
  secure: boolean,
): Promise<Outcome[]> {
  const key = `${setup} ${root} ${secure}`;
  const cluster = warm.get(key) ?? startWarm(setup, root, seconds, secure);
  warm.set(key, cluster);
  return runTurn(await cluster, loads, seconds);
}

async function startWarm(setup: SetupName, root: string, seconds: number, secure: boolean): Promise<LocalCluster> {
  if (statfsSync(tmpdir()).type === TMPFS_MAGIC)
    throw new Error(`${tmpdir()} is in memory; set TMPDIR to a folder on the disk to measure`);
  const cluster = await startSetup(setup, root, secure);
  running.push(cluster);
  const earliestEndMs = performance.now() + (engineOf(setup) === "kafka" ? KAFKA_WARM_UP_MS : 0);
  const plainLoads = setup in MODEL_DISKS ? MODEL_WARM_UP_LOADS : WARM_UP_LOADS;
  const runPass = async (pass: number): Promise<number> => {
    const costs: number[] = [];
    for (const load of secure ? SECURE_WARM_UP_LOADS : plainLoads)
      costs.push((await runTurn(cluster, [load], seconds))[0].cpuMicros);
    const text = costs.map((cost) => cost.toFixed(1)).join(" · ");
    process.stderr.write(`  warm-up ${pass}, ${setup}: ${text} µs per record\n`);
    return costs.reduce((product, cost) => product * cost) ** (1 / costs.length);
  };
  await warmUp(runPass, () => performance.now() >= earliestEndMs);
  return cluster;
}

export async function stopWarmClusters(): Promise<void> {
  warm.clear();
  await Promise.all([stopJvm(), ...running.splice(0).map((cluster) => cluster.stopNow())]);
}
