import { readFileSync } from "node:fs";
import { alterConfigs } from "../src/admin/configs.ts";
import { pause } from "../src/admin/readiness.ts";
import { describeTopics } from "../src/admin/topics/topics.ts";
import type { LocalCluster } from "../src/cluster/local-cluster.ts";
import { performance } from "../src/runtime/time/real-time.ts";
import { makeTopic, until, withAdmin } from "../test/support/cluster.ts";
import { residentMegabytes } from "../test/support/resident-memory.ts";
import { type Client, fillTopic, startFranz } from "./warm/clients.ts";

/** The consumers replay the first topic. warm/client/crowd.go derives the names of the other two. */
const [OLD, LARGE, TABLE] = ["crowd", "crowd-large", "crowd-table"];
const OLD_RECORDS = 4800;
const OLD_RECORD_BYTES = 50_000;
const TABLE_KEYS = 1_000_000;
const REBUILT = 3;
const POLL_MS = 500;
const TIMEOUT_MS = 180_000;
/** Messages in the brokers' logs. */
const FENCING = "Fencing a broker.";
const COMPACTION = "A log was compacted.";

export interface CrowdOutcome {
  /** Highest resident memory of any broker. */
  readonly peakMib: number;
  /** Longest of the rounds in which each client made progress, in s. */
  readonly roundSeconds: number;
  readonly fencings: number;
}

/**
 * Runs `size` clients at once, until a log has been compacted and a broker has rebuilt its empty disk. The other two
 * brokers lead all partitions. Throws if a client makes no progress.
 */
export async function runCrowd(cluster: LocalCluster, size: number): Promise<CrowdOutcome> {
  await prepareTopics(cluster);
  await cluster.broker(REBUILT).stop();
  await cluster.wipe(REBUILT);
  const earlierFencings = countLogged(cluster, FENCING);
  const crowd = await startFranz(cluster, OLD, [`-crowd=${size}`, `-read=${OLD_RECORDS}`]);
  try {
    const rounds = [await progressRound(crowd, size)];
    await Promise.all([compact(cluster), rebuild(cluster), progressRound(crowd, size).then((s) => rounds.push(s))]);
    rounds.push(await progressRound(crowd, size));
    return {
      peakMib: Math.max(...cluster.brokers.map(({ pid }) => residentMegabytes(pid as number, "VmHWM"))),
      roundSeconds: Math.max(...rounds),
      fencings: countLogged(cluster, FENCING) - earlierFencings,
    };
  } finally {
    await crowd.stop();
  }
}

async function prepareTopics(cluster: LocalCluster): Promise<void> {
  await makeTopic(cluster, `${OLD}:24:3`);
  await makeTopic(cluster, `${LARGE}:6:3`);
  await makeTopic(cluster, `${TABLE}:1:3`, { "segment.bytes": "8000000" });
  await fillTopic(cluster, OLD, OLD_RECORDS, [`-bytes=${OLD_RECORD_BYTES}`]);
  await fillTopic(cluster, TABLE, TABLE_KEYS, ["-keyed", "-bytes=10"]);
}

/** Waits until every client has made progress again, and returns how long that took, in s. */
async function progressRound(crowd: Client, size: number): Promise<number> {
  await crowd.count("round");
  const startMs = performance.now();
  for (let left = size; left > 0; left -= (await crowd.count()).records) {
    if (performance.now() - startMs > TIMEOUT_MS) throw new Error(`${left} of ${size} clients made no progress`);
    await pause(POLL_MS);
  }
  return (performance.now() - startMs) / 1000;
}

async function compact(cluster: LocalCluster): Promise<void> {
  const changes = [{ name: "cleanup.policy", value: "compact" }];
  await withAdmin(cluster, (admin) => alterConfigs(admin, { type: "topic", name: TABLE }, changes));
  await until(`${TABLE} is compacted`, TIMEOUT_MS, async () => {
    await pause(POLL_MS);
    return cluster.brokers.every(
      (broker) => broker.plan.id === REBUILT || countLogged({ brokers: [broker] }, COMPACTION) > 0,
    );
  });
}

async function rebuild(cluster: LocalCluster): Promise<void> {
  await cluster.restart(REBUILT);
  await withAdmin(cluster, (admin) =>
    until(`broker ${REBUILT} is in sync`, TIMEOUT_MS, async () => {
      await pause(POLL_MS);
      const topics = await describeTopics(admin, [OLD, LARGE, TABLE]);
      return topics.every(({ partitions }) => partitions.every(({ isr }) => isr.includes(REBUILT)));
    }),
  );
}

function countLogged({ brokers }: Pick<LocalCluster, "brokers">, message: string): number {
  return brokers.reduce((sum, { plan }) => sum + readFileSync(plan.logFile, "utf8").split(message).length - 1, 0);
}
