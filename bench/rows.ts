import { spawn, spawnSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { pause } from "../src/admin/readiness.js";
import { clusterStatus } from "../src/admin/status.js";
import type { EngineName } from "../src/cluster/engine.js";
import type { LocalCluster } from "../src/cluster/local-cluster.js";
import { untilInSync, withAdmin } from "../test/support/cluster.js";
import { Workload } from "../test/support/workload.js";
import type { BenchArguments } from "./arguments.js";
import {
  ackLatency,
  cpuSeconds,
  makeTopic,
  onCluster,
  RECORD_BYTES,
  residentMegabytes,
  runPerformanceTest,
  runToolAtFullSpeed,
} from "./instruments.js";
import { noteTurnsAt } from "./longest-turns.js";
import { median } from "./statistics.js";

/**
 * A row of the report: an experiment that runs on one engine at a time and yields one or more
 * figures.
 */
export interface Row {
  readonly figures: Readonly<Record<string, { unit: string; better: "lower" | "higher"; bound: string }>>;
  /** Whether the row is measured only when it is requested by name. */
  readonly isOnDemand?: boolean;
  measure(engine: EngineName, settings: BenchArguments): Promise<Record<string, number>>;
}

const PARTITIONS = 12;
const SMALL_RECORD_BYTES = 100;
const SMALL_RECORDS_FACTOR = 4;
const IDLE_MS = 5_000;
/** Records per second during the failover test: one record per partition every 10 ms. */
const FAILOVER_RATE = 1200;

export const ROWS: Readonly<Record<string, Row>> = {
  startup: {
    figures: {
      "up --json from an empty directory to its line": { unit: "s", better: "lower", bound: "≤ 1.5" },
      "the same, as a multiple of `node -e 0`": { unit: "×", better: "lower", bound: "" },
    },
    measure: async (engine) => {
      const before = bareNodeSeconds();
      const seconds = await startupSeconds(engine);
      return {
        "up --json from an empty directory to its line": seconds,
        "the same, as a multiple of `node -e 0`": (2 * seconds) / (before + bareNodeSeconds()),
      };
    },
  },
  "in-process": {
    figures: {
      "three brokers in a program: its first cluster is ready": { unit: "ms", better: "lower", bound: "≤ 400" },
      "three brokers in a program: its next ones": { unit: "ms", better: "lower", bound: "≤ 400" },
    },
    measure: async (engine): Promise<Record<string, number>> => {
      if (engine === "kafka") return {};
      const { first, others } = await (await import("./in-process.js")).inProcessStarts();
      return {
        "three brokers in a program: its first cluster is ready": first,
        "three brokers in a program: its next ones": median(others),
      };
    },
  },
  fifty: {
    isOnDemand: true,
    figures: {
      "50 clusters in a program: the first is ready": { unit: "ms", better: "lower", bound: "≤ 400" },
      "50 clusters in a program: median of the others": { unit: "ms", better: "lower", bound: "≤ 400" },
      "50 clusters in a program: memory after the fifth": { unit: "MB", better: "lower", bound: "" },
      "50 clusters in a program: memory after the last": { unit: "MB", better: "lower", bound: "≤ 16 more" },
      "50 clusters in a program: handles left": { unit: "", better: "lower", bound: "0" },
      "50 clusters in a program: open files left": { unit: "", better: "lower", bound: "0" },
      "50 clusters in a program: files left on the disk": { unit: "", better: "lower", bound: "0" },
    },
    measure: async (engine): Promise<Record<string, number>> => {
      if (engine === "kafka") return {};
      const clusters = await (await import("./in-process.js")).manyClusters();
      return {
        "50 clusters in a program: the first is ready": clusters.first,
        "50 clusters in a program: median of the others": median(clusters.others),
        "50 clusters in a program: memory after the fifth": clusters.memoryBefore / 1e6,
        "50 clusters in a program: memory after the last": clusters.memoryAfter / 1e6,
        "50 clusters in a program: handles left": clusters.handles,
        "50 clusters in a program: open files left": clusters.descriptors,
        "50 clusters in a program: files left on the disk": clusters.files,
      };
    },
  },
  restore: {
    isOnDemand: true,
    figures: {
      "100 tests that each restore three brokers": { unit: "s", better: "lower", bound: "≤ 15" },
      "a restore of 100 MB on each of three brokers": { unit: "ms", better: "lower", bound: "≤ 200" },
    },
    measure: async (engine): Promise<Record<string, number>> => {
      if (engine === "kafka") return {};
      const { hundredTestsMs, largeMs } = await (await import("./restores.js")).restoreTimes();
      return {
        "100 tests that each restore three brokers": hundredTestsMs / 1000,
        "a restore of 100 MB on each of three brokers": median(largeMs),
      };
    },
  },
  memory: {
    figures: { "memory of a broker when idle": { unit: "MB", better: "lower", bound: "≤ 80" } },
    measure: (engine) =>
      onCluster(engine, {}, async (cluster) => ({ "memory of a broker when idle": await idleMegabytes(cluster) })),
  },
  failover: {
    figures: {
      "leader killed: longest gap between acks": { unit: "ms", better: "lower", bound: "≤ 500" },
      "leader and controller killed: longest gap": { unit: "ms", better: "lower", bound: "≤ 1000" },
    },
    measure: (engine) =>
      onCluster(engine, {}, async (cluster) => ({
        "leader killed: longest gap between acks": await failoverGapMs(cluster, "gap-1", false),
        "leader and controller killed: longest gap": await failoverGapMs(cluster, "gap-2", true),
      })),
  },
  silence: {
    isOnDemand: true,
    figures: {
      "leader paused: longest time without a record": { unit: "ms", better: "lower", bound: "≤ 2000" },
      "active controller paused: longest time without a record": { unit: "ms", better: "lower", bound: "≤ 2000" },
      "leader cut from the others: longest time without a record": {
        unit: "ms",
        better: "lower",
        bound: "≤ 2000",
      },
      "active controller cut from the others: longest time without a record": {
        unit: "ms",
        better: "lower",
        bound: "≤ 2000",
      },
    },
    measure: (engine) => onCluster(engine, {}, (cluster) => silenceFigures(engine, cluster)),
  },
  restart: {
    figures: {
      "all killed with logs on disk, to the first acks=all record": {
        unit: "s",
        better: "lower",
        bound: "≤ 3",
      },
    },
    measure: (engine, settings) =>
      onCluster(engine, {}, async (cluster) => ({
        "all killed with logs on disk, to the first acks=all record": await restartSeconds(cluster, settings.gigabytes),
      })),
  },
  producer: {
    figures: {
      "producer-perf-test, 1 KB, acks=all": { unit: "records/s", better: "higher", bound: "≥ 1.5 × kafka" },
      "CPU of all brokers per GB sent": { unit: "s", better: "lower", bound: "" },
    },
    measure: (engine, settings) =>
      onCluster(engine, {}, async (cluster) => {
        const { rate, cpuSecondsPerGigabyte } = await producerRate(cluster, settings.records, RECORD_BYTES);
        return {
          "producer-perf-test, 1 KB, acks=all": rate,
          "CPU of all brokers per GB sent": cpuSecondsPerGigabyte,
        };
      }),
  },
  floor: {
    isOnDemand: true,
    figures: {
      "CPU of three bare processes that pass on and write as much, per GB": {
        unit: "s",
        better: "lower",
        bound: "",
      },
      "the same, per GB of 100 B records": { unit: "s", better: "lower", bound: "" },
    },
    measure: async (engine, { records }): Promise<Record<string, number>> => {
      if (engine === "kafka") return {};
      const { floorSeconds } = await import("./floor.js");
      return {
        "CPU of three bare processes that pass on and write as much, per GB": await floorSeconds(records, RECORD_BYTES),
        "the same, per GB of 100 B records": await floorSeconds(records * SMALL_RECORDS_FACTOR, SMALL_RECORD_BYTES),
      };
    },
  },
  "small-records": {
    figures: {
      "producer-perf-test, 100 B, acks=all": { unit: "records/s", better: "higher", bound: "≥ 1.5 × kafka" },
      "CPU of all brokers per GB of 100 B records": { unit: "s", better: "lower", bound: "" },
    },
    measure: (engine, settings) =>
      onCluster(engine, {}, async (cluster) => {
        // Small records are sent faster, so a run of similar length needs more records.
        const records = settings.records * SMALL_RECORDS_FACTOR;
        const { rate, cpuSecondsPerGigabyte } = await producerRate(cluster, records, SMALL_RECORD_BYTES);
        return {
          "producer-perf-test, 100 B, acks=all": rate,
          "CPU of all brokers per GB of 100 B records": cpuSecondsPerGigabyte,
        };
      }),
  },
  tls: {
    isOnDemand: true,
    figures: {
      "producer-perf-test over TLS, 1 KB, acks=all": { unit: "records/s", better: "higher", bound: "≥ 1.5 × kafka" },
      "CPU of all brokers per GB sent over TLS": { unit: "s", better: "lower", bound: "" },
    },
    measure: (engine, settings) =>
      onCluster(engine, { secure: true }, async (cluster) => {
        const { rate, cpuSecondsPerGigabyte } = await producerRate(cluster, settings.records, RECORD_BYTES);
        return {
          "producer-perf-test over TLS, 1 KB, acks=all": rate,
          "CPU of all brokers per GB sent over TLS": cpuSecondsPerGigabyte,
        };
      }),
  },
  latency: {
    figures: {
      "ack at 500 records/s, 1 KB, no linger: p50": { unit: "ms", better: "lower", bound: "" },
      "ack at 500 records/s, 1 KB, no linger: p99": { unit: "ms", better: "lower", bound: "" },
    },
    measure: (engine) =>
      onCluster(engine, {}, async (cluster) => {
        await makeTopic(cluster, "latency", PARTITIONS);
        const { p50Ms, p99Ms } = await ackLatency(cluster, "latency");
        return {
          "ack at 500 records/s, 1 KB, no linger: p50": p50Ms,
          "ack at 500 records/s, 1 KB, no linger: p99": p99Ms,
        };
      }),
  },
  steady: {
    isOnDemand: true,
    figures: {
      "half load for ten minutes: ack p99.9": { unit: "ms", better: "lower", bound: "" },
      "half load for ten minutes: longest ack": { unit: "ms", better: "lower", bound: "" },
      "half load for ten minutes: acks above 20 ms": { unit: "of a million", better: "lower", bound: "" },
    },
    measure: async (engine) => (await import("./steady.js")).steadyFigures(engine),
  },
  consumer: {
    figures: {
      "consumer-perf-test, 1 KB, from the start": { unit: "MB/s", better: "higher", bound: "" },
      "CPU of all brokers per GB read": { unit: "s", better: "lower", bound: "" },
    },
    measure: (engine, settings) => onCluster(engine, {}, (cluster) => consumerRate(cluster, settings.records)),
  },
  readers: {
    isOnDemand: true,
    figures: {
      "ten readers of one topic, from the start": { unit: "MB/s", better: "higher", bound: "" },
      "CPU of all brokers per GB that they read": { unit: "s", better: "lower", bound: "" },
      "ten readers at the end, 500 records/s: read after, p50": {
        unit: "ms",
        better: "lower",
        bound: "",
      },
      "ten readers at the end, 500 records/s: read after, p99": {
        unit: "ms",
        better: "lower",
        bound: "",
      },
    },
    measure: (engine, settings) =>
      onCluster(engine, {}, async (cluster) =>
        (await import("./readers.js")).readersFigures(cluster, settings.records),
      ),
  },
  sizes: {
    isOnDemand: true,
    figures: {
      "records of 10 B, acks=all": { unit: "records/s", better: "higher", bound: "" },
      "records of 10 KB, acks=all": { unit: "records/s", better: "higher", bound: "" },
      "records of 1 MB, acks=all": { unit: "records/s", better: "higher", bound: "" },
    },
    measure: (engine) => onCluster(engine, {}, async (cluster) => (await import("./loads.js")).rateBySize(cluster)),
  },
  fsync: {
    isOnDemand: true,
    figures: {
      "1 KB, each acknowledged once it is synced": { unit: "records/s", better: "higher", bound: "" },
      "ack at 500 records/s, synced: p50": { unit: "ms", better: "lower", bound: "" },
      "ack at 500 records/s, synced: p99": { unit: "ms", better: "lower", bound: "" },
    },
    measure: async (engine, settings) => (await import("./loads.js")).syncedFigures(engine, settings.records),
  },
  spread: {
    isOnDemand: true,
    figures: {
      "1 KB over 1,000 partitions, acks=all": { unit: "records/s", better: "higher", bound: "" },
      "CPU of all brokers per GB over 1,000 partitions": { unit: "s", better: "lower", bound: "" },
    },
    measure: (engine, settings) =>
      onCluster(engine, {}, async (cluster) => (await import("./loads.js")).spreadFigures(cluster, settings.records)),
  },
  unread: {
    isOnDemand: true,
    figures: {
      "1 KB, acks=all, beside 60 connections that do not read": {
        unit: "% of the rate alone",
        better: "higher",
        bound: "≥ 80",
      },
      "500 records/s beside them: ack p50": { unit: "ms", better: "lower", bound: "" },
      "500 records/s beside them: ack p99": { unit: "ms", better: "lower", bound: "" },
    },
    measure: (engine, settings) =>
      onCluster(engine, {}, async (cluster) =>
        (await import("./loads.js")).idleReaderFigures(cluster, settings.records),
      ),
  },
  partitions: {
    isOnDemand: true,
    figures: {
      "2,000 partitions × 3 are made and in sync": { unit: "s", better: "lower", bound: "" },
      "memory of a broker with 2,000 partitions": { unit: "MB", better: "lower", bound: "≤ 100" },
      "idle CPU of all brokers with 2,000 partitions": { unit: "% of a core", better: "lower", bound: "≤ 3" },
      "8,000 more are made and in sync": { unit: "s", better: "lower", bound: "≤ 10" },
      "memory of a broker with 10,000 partitions": { unit: "MB", better: "lower", bound: "≤ 250" },
      "a broker of 10,000 partitions killed: all led anew": { unit: "s", better: "lower", bound: "≤ 1" },
    },
    measure: (engine) =>
      onCluster(engine, {}, async (cluster) => (await import("./scale.js")).partitionFigures(cluster)),
  },
  connections: {
    isOnDemand: true,
    figures: {
      "5,000 connections are opened and answered": { unit: "s", better: "lower", bound: "" },
      "memory of the broker for each of them": { unit: "KB", better: "lower", bound: "" },
    },
    measure: (engine) =>
      onCluster(engine, {}, async (cluster) => (await import("./scale.js")).connectionFigures(cluster)),
  },
  transactions: {
    figures: {
      "transactions of 100 records, one producer": { unit: "transactions/s", better: "higher", bound: "≥ 3 × kafka" },
      "CPU of all brokers for 1,000 transactions of 100 records": {
        unit: "s",
        better: "lower",
        bound: "else ≤ 1/3 of kafka's",
      },
      "transactions of one record, 20 producers": { unit: "transactions/s", better: "higher", bound: "≥ 3 × kafka" },
      "CPU of all brokers for 1,000 transactions of one record": {
        unit: "s",
        better: "lower",
        bound: "else ≤ 1/3 of kafka's",
      },
    },
    measure: (engine) =>
      onCluster(engine, {}, async (cluster) => (await import("./transactions.js")).transactionFigures(cluster)),
  },
  rebalance: {
    isOnDemand: true,
    figures: {
      "100 members, one leaves: all 1,000 partitions are owned again": {
        unit: "ms",
        better: "lower",
        bound: "≤ kafka",
      },
      "the same with heartbeats every 100 ms": { unit: "ms", better: "lower", bound: "≤ kafka" },
    },
    measure: async (engine) => {
      const { REBALANCE_PROPERTIES: properties, rebalanceFigures } = await import("./rebalance.js");
      return onCluster(engine, { properties }, rebalanceFigures);
    },
  },
  paint: {
    isOnDemand: true,
    figures: {
      "console: first contentful paint of the Breakdown page": { unit: "ms", better: "lower", bound: "≤ 300" },
      "console: the slowest of them": { unit: "ms", better: "lower", bound: "" },
      "console: first contentful paint of Topics": { unit: "ms", better: "lower", bound: "≤ 300" },
      "console: the Breakdown page is live": { unit: "ms", better: "lower", bound: "≤ 1000" },
      "console: JavaScript of the Breakdown page, gzipped": { unit: "kB", better: "lower", bound: "≤ 250" },
    },
    measure: async (engine) => (await import("./console.js")).paintFigures(engine),
  },
  console: {
    isOnDemand: true,
    figures: {
      "console: live tail of 20,000 records/s, longest freeze": { unit: "ms", better: "lower", bound: "≤ 1000" },
      "console: records/s that went into the tail": { unit: "records/s", better: "higher", bound: "≥ 20000" },
      "console: seen or counted as left out, of those sent": {
        unit: "%",
        better: "higher",
        bound: "≥ 100",
      },
      "console: a record of 20 MB opens": { unit: "ms", better: "lower", bound: "" },
      "console: 10,000 partitions found and scrolled, longest freeze": { unit: "ms", better: "lower", bound: "≤ 1000" },
      "console: a topic of 5,000 partitions scrolled, longest freeze": { unit: "ms", better: "lower", bound: "≤ 1000" },
      "console: 1,000 groups found and scrolled, longest freeze": { unit: "ms", better: "lower", bound: "≤ 1000" },
    },
    measure: async (engine) => (await import("./console.js")).consoleFigures(engine),
  },
  "console-scale": {
    isOnDemand: true,
    figures: {
      "console: 10,000 topics listed": { unit: "ms", better: "lower", bound: "≤ 2000" },
      "console: 10,000 topics listed with their figures": { unit: "ms", better: "lower", bound: "" },
      "console: 10,000 topics found and scrolled, longest freeze": { unit: "ms", better: "lower", bound: "≤ 1000" },
      "console: messages opened among 10,000 topics, longest freeze": { unit: "ms", better: "lower", bound: "≤ 1000" },
      "console: 1,000,000 messages, newest page": { unit: "ms", better: "lower", bound: "≤ 1000" },
      "console: 1,000,000 messages, older page": { unit: "ms", better: "lower", bound: "≤ 1000" },
      "console: 1,000,000 messages, jump to a time": { unit: "ms", better: "lower", bound: "≤ 1000" },
      "console: 1,000,000 messages, jump to an offset": { unit: "ms", better: "lower", bound: "≤ 1000" },
      "console: 1,000,000 messages, search through all": { unit: "s", better: "lower", bound: "" },
      "console: 1,000,000 messages searched and scrolled, longest freeze": {
        unit: "ms",
        better: "lower",
        bound: "≤ 1000",
      },
      "console: 10,000 topics and 1,000,000 messages, longest task": { unit: "ms", better: "lower", bound: "≤ 200" },
    },
    measure: async (engine) => (await import("./console-scale.js")).scaleFigures(engine),
  },
  feed: {
    isOnDemand: true,
    figures: {
      "event feed without a subscriber: CPU per byte against none": { unit: "%", better: "lower", bound: "0 ± 2" },
      "half of its 95 % interval, 20 alternated rounds": { unit: "%", better: "lower", bound: "≤ 2" },
    },
    measure: async (engine): Promise<Record<string, number>> => {
      if (engine === "kafka") return {};
      const { percent, halfInterval } = await (await import("./feed.js")).feedCost();
      return {
        "event feed without a subscriber: CPU per byte against none": percent,
        "half of its 95 % interval, 20 alternated rounds": halfInterval,
      };
    },
  },
  simulator: {
    figures: { "seeds of the simulator that count": { unit: "a CPU-minute", better: "higher", bound: "≥ 100" } },
    measure: async (engine): Promise<Record<string, number>> =>
      engine === "kafka"
        ? {}
        : { "seeds of the simulator that count": (await import("./simulator.js")).simulatorRate() },
  },
};

/**
 * Environment of the processes whose startup is timed. Extra CA certificates would make `node -e 0`
 * several times slower, so the cluster's startup would look short by comparison.
 */
const START_ENVIRONMENT = { ...process.env, NODE_EXTRA_CA_CERTS: "" };

/** Returns the time that Node takes to start and exit with an empty program, in s. */
function bareNodeSeconds(): number {
  const begin = performance.now();
  spawnSync(process.execPath, ["-e", "0"], { env: START_ENVIRONMENT });
  return (performance.now() - begin) / 1000;
}

/** Returns the time from starting the command until it prints its ready line, in s. */
async function startupSeconds(engine: EngineName): Promise<number> {
  const main = fileURLToPath(new URL("../../bin/holdfast.js", import.meta.url));
  const begin = performance.now();
  const child = spawn(process.execPath, [main, "up", "--json", "--any-port", "--engine", engine], {
    env: START_ENVIRONMENT,
    stdio: ["ignore", "pipe", "ignore"],
  });
  const ended = new Promise<void>((resolve) => child.once("close", () => resolve()));
  let line = "";
  try {
    const readyMs = await new Promise<number>((resolve, reject) => {
      child.stdout.setEncoding("utf8").on("data", (text: string) => {
        line += text;
        if (line.includes("\n")) resolve(performance.now() - begin);
      });
      child.once("close", (code) => reject(new Error(`up exited with code ${code}`)));
    });
    await noteTurnsAt(JSON.parse(line).brokers);
    return readyMs / 1000;
  } finally {
    child.kill("SIGTERM");
    await ended;
  }
}

async function idleMegabytes(cluster: LocalCluster): Promise<number> {
  await pause(IDLE_MS);
  return median(cluster.brokers.map((broker) => residentMegabytes(broker.pid as number)));
}

/**
 * Kills a broker, and returns the longest time without an acknowledgement in any partition, in ms.
 * If `controller` is true, kills the active controller. Throws if records are lost or duplicated.
 */
async function failoverGapMs(cluster: LocalCluster, topic: string, controller: boolean): Promise<number> {
  await makeTopic(cluster, topic, PARTITIONS);
  const workload = await Workload.start(cluster, topic, PARTITIONS, FAILOVER_RATE);
  await workload.progress(10);
  const { controller: active } = await withAdmin(cluster, clusterStatus);
  const victim = cluster.brokers.find((broker) => (broker.plan.id === active) === controller) ?? cluster.brokers[0];
  await victim.kill();
  await workload.progress(20);
  await workload.stop();
  await workload.verify();
  await victim.start();
  await untilInSync(cluster, topic);
  return workload.longestGapMs;
}

async function silenceFigures(engine: EngineName, cluster: LocalCluster): Promise<Record<string, number>> {
  const { silenceGapMs } = await import("./silence.js");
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

async function restartSeconds(cluster: LocalCluster, gigabytes: number): Promise<number> {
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

async function producerRate(
  cluster: LocalCluster,
  records: number,
  recordBytes: number,
): Promise<{ rate: number; cpuSecondsPerGigabyte: number }> {
  const topic = "rate";
  await makeTopic(cluster, topic, PARTITIONS);
  // Warm up the brokers and the client, to match a cluster that has been running for a while.
  await runPerformanceTest(cluster, topic, Math.ceil(records / 4), { recordBytes });
  const before = cpuSeconds(cluster);
  const { rate } = await runPerformanceTest(cluster, topic, records, { recordBytes });
  return { rate, cpuSecondsPerGigabyte: (cpuSeconds(cluster) - before) / ((records * recordBytes) / 1e9) };
}

/**
 * Measures one consumer that reads all partitions from the beginning. The data is in the page cache
 * and in the brokers' memory.
 */
async function consumerRate(cluster: LocalCluster, records: number): Promise<Record<string, number>> {
  const topic = "read";
  await makeTopic(cluster, topic, PARTITIONS);
  await runPerformanceTest(cluster, topic, records);
  const consume = () =>
    runToolAtFullSpeed("org.apache.kafka.tools.ConsumerPerformance", [
      ...["--bootstrap-server", cluster.bootstrapServers, "--topic", topic],
      ...["--num-records", String(records), "--timeout", "60000"],
    ]);
  await consume();
  const before = cpuSeconds(cluster);
  const output = await consume();
  const cpu = cpuSeconds(cluster) - before;
  return {
    "consumer-perf-test, 1 KB, from the start": fetchedMegabytesPerSecond(output),
    "CPU of all brokers per GB read": cpu / ((records * RECORD_BYTES) / 1e9),
  };
}

/**
 * Returns the fetch rate that the tool prints, in MB/s. The rate excludes the time spent joining
 * the group.
 */
function fetchedMegabytesPerSecond(output: string): number {
  const lines = output.trim().split("\n");
  const at = lines.findIndex((line) => line.startsWith("start.time"));
  const column = at < 0 ? -1 : lines[at].split(", ").indexOf("fetch.MB.sec");
  const value = column < 0 ? Number.NaN : Number(lines[at + 1]?.split(", ")[column]);
  if (!Number.isFinite(value)) throw new Error(`ConsumerPerformance printed no rate: ${output}`);
  return value;
}
