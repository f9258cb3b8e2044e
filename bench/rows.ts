import { pause } from "../src/admin/readiness.js";
import type { EngineName } from "../src/cluster/engine.js";
import type { LocalCluster } from "../src/cluster/local-cluster.js";
import { THIS_TREE } from "./against.js";
import type { BenchArguments } from "./arguments.js";
import { failoverFigures, restartSeconds, silenceFigures } from "./failover.js";
import { ackLatency, makeTopic, onCluster, PARTITIONS, RECORD_BYTES, residentMegabytes } from "./instruments.js";
import { consumerRate, producerRate } from "./rates.js";
import { registryStartCost, startupFigures } from "./startup.js";
import { median } from "./statistics.js";
import { throttleErrorPercent } from "./throttled-move.js";

/**
 * A row of the report: an experiment that runs on one engine at a time and yields one or more
 * figures.
 */
export interface Row {
  readonly figures: Readonly<Record<string, { unit: string; better: "lower" | "higher"; bound: string }>>;
  /** Whether the row is measured only when it is requested by name. */
  readonly isOnDemand?: boolean;
  measure(engine: EngineName, settings: BenchArguments): Promise<Record<string, number>>;
  /** For `--against`: measures the builds in these folders side by side, and returns the figures of each. */
  measureBuilds?(roots: readonly string[]): Promise<Record<string, number>[]>;
}

const SMALL_RECORD_BYTES = 100;
const SMALL_RECORDS_FACTOR = 4;
const IDLE_MS = 5_000;

export const ROWS: Readonly<Record<string, Row>> = {
  startup: {
    figures: {
      "up --json from an empty directory to its line": { unit: "s", better: "lower", bound: "≤ 1.5" },
      "the same, as a multiple of `node -e 0`": { unit: "×", better: "lower", bound: "≤ 10" },
      "CPU of up until then, as a multiple of `node -e 0`": { unit: "×", better: "lower", bound: "" },
      "CPU of a broker until then, as a multiple of `node -e 0`": { unit: "×", better: "lower", bound: "" },
    },
    measure: startupFigures,
  },
  "in-process": {
    figures: {
      "three brokers in a program: its first cluster is ready": { unit: "ms", better: "lower", bound: "≤ 400" },
      "three brokers in a program: its next ones": { unit: "ms", better: "lower", bound: "≤ 400" },
      "CPU of the import and the first start, as a multiple of `node -e 0`": {
        unit: "×",
        better: "lower",
        bound: "≤ 7",
      },
      "CPU of a later start, as a multiple of `node -e 0`": { unit: "×", better: "lower", bound: "≤ 1" },
    },
    measure: async (engine): Promise<Record<string, number>> => {
      if (engine === "kafka") return {};
      return (await import("./in-process.js")).inProcessFigures();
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
  backup: {
    isOnDemand: true,
    figures: {
      "a backup of 2 GB": { unit: "s", better: "lower", bound: "" },
      "its extra memory: the whole command, and the broker's growth": { unit: "MB", better: "lower", bound: "≤ 100" },
    },
    measure: async (engine): Promise<Record<string, number>> => {
      if (engine === "kafka") return {};
      const { seconds, commandMb, brokerMb } = await (await import("./backup.js")).backupCost();
      return {
        "a backup of 2 GB": seconds,
        "its extra memory: the whole command, and the broker's growth": commandMb + brokerMb,
      };
    },
  },
  tiered: {
    isOnDemand: true,
    figures: {
      "reading 2 GB from a directory store": { unit: "MB/s", better: "higher", bound: "≥ Kafka" },
      "the broker's CPU time for that": { unit: "s", better: "lower", bound: "" },
      "the broker's extra memory for that": { unit: "MB", better: "lower", bound: "≤ 100" },
    },
    measure: async (engine): Promise<Record<string, number>> => {
      const { megabytesPerSecond, cpuSeconds, growthMb } = await (await import("./tiered.js")).tieredRead(engine);
      return {
        "reading 2 GB from a directory store": megabytesPerSecond,
        "the broker's CPU time for that": cpuSeconds,
        "the broker's extra memory for that": growthMb,
      };
    },
  },
  registry: {
    isOnDemand: true,
    figures: {
      "registry: a broker loads 10,000 schemas": { unit: "ms", better: "lower", bound: "≤ 1000" },
      "registry: median lookup by id": { unit: "ms", better: "lower", bound: "≤ Apicurio" },
      "registry: lookups on 16 connections": { unit: "/s", better: "higher", bound: "" },
      "other registry: median lookup by id": { unit: "ms", better: "lower", bound: "" },
      "other registry: lookups on 16 connections": { unit: "/s", better: "higher", bound: "" },
    },
    measure: async (engine) => (engine === "kafka" ? {} : (await import("./registry.js")).registryFigures()),
  },
  "registry-start": {
    isOnDemand: true,
    figures: {
      "unused registry: extra CPU of a start": { unit: "%", better: "lower", bound: "≤ 3" },
      "unused registry: half of the 95 % interval": { unit: "%", better: "lower", bound: "" },
    },
    measure: async (engine): Promise<Record<string, number>> => {
      if (engine === "kafka") return {};
      const { mean, half } = await registryStartCost();
      return { "unused registry: extra CPU of a start": mean, "unused registry: half of the 95 % interval": half };
    },
  },
  "large-schemas": {
    isOnDemand: true,
    figures: { "schemas of 1 MB: slowest request": { unit: "ms", better: "lower", bound: "" } },
    measure: async (engine): Promise<Record<string, number>> => {
      if (engine === "kafka") return {};
      const { slowestLargeRequestMs } = await import("./large-schemas.js");
      return { "schemas of 1 MB: slowest request": await onCluster(engine, {}, slowestLargeRequestMs) };
    },
  },
  control: {
    isOnDemand: true,
    figures: {
      "extra time to write a record through `holdfast control`": { unit: "ms", better: "lower", bound: "≤ 5" },
      "extra time to read 100 records through it": { unit: "ms", better: "lower", bound: "≤ 5" },
    },
    measure: async (engine): Promise<Record<string, number>> => {
      if (engine === "kafka") return {};
      const { produce, records } = await (await import("./control.js")).controlOverheads();
      return {
        "extra time to write a record through `holdfast control`": median(produce),
        "extra time to read 100 records through it": median(records),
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
      "leader killed: until its process has exited": { unit: "ms", better: "lower", bound: "" },
    },
    measure: (engine) => onCluster(engine, {}, failoverFigures),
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
  throttle: {
    isOnDemand: true,
    figures: { "300 MB moved at 10 MB/s: deviation from that rate": { unit: "%", better: "lower", bound: "≤ 10" } },
    measure: async (engine) => ({
      "300 MB moved at 10 MB/s: deviation from that rate": await onCluster(engine, {}, throttleErrorPercent),
    }),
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
  codecs: {
    isOnDemand: true,
    figures: {
      "gzip from Java's producer, per CPU second of one broker": { unit: "MB", better: "higher", bound: "" },
      "zstd, the same": { unit: "MB", better: "higher", bound: "≥ gzip / 3" },
    },
    measure: async (engine) => (await import("./cliffs.js")).codecFigures(engine),
  },
  "regex-group": {
    isOnDemand: true,
    figures: {
      "CPU to join 100 members that match 5,000 topics": { unit: "ms", better: "lower", bound: "≤ 3" },
    },
    measure: async (engine) => (await import("./cliffs.js")).regexJoinFigures(engine),
  },
  "idle-partitions": {
    isOnDemand: true,
    figures: {
      "CPU of a consumer's fetch with 100 idle partitions": { unit: "µs", better: "lower", bound: "" },
      "with 1,000, as a multiple of that": { unit: "×", better: "lower", bound: "≤ 2" },
    },
    measure: async (engine) => (await import("./cliffs.js")).idleFetchFigures(engine),
  },
  replay: {
    isOnDemand: true,
    figures: {
      "full requests: CPU per GB of 1 KB records": { unit: "s", better: "lower", bound: "" },
      "full requests: as a multiple of three bare processes": { unit: "×", better: "lower", bound: "≤ 1.6" },
      "full requests: follower fetches per Produce": { unit: "", better: "lower", bound: "≤ 2.2" },
      "full requests: reads and writes per Produce": { unit: "", better: "lower", bound: "" },
      "full requests: CPU of a second copy of the build": { unit: "×", better: "lower", bound: "" },
      "single records: CPU per Produce": { unit: "µs", better: "lower", bound: "" },
      "single records: as a multiple of three bare processes": { unit: "×", better: "lower", bound: "≤ 4" },
      "single records: follower fetches per Produce": { unit: "", better: "lower", bound: "≤ 2.2" },
      "single records: reads and writes per Produce": { unit: "", better: "lower", bound: "" },
      "single records: CPU of a second copy of the build": { unit: "×", better: "lower", bound: "" },
    },
    measure: async (engine) => (await (await import("./replay/figures.js")).replayFigures(engine, [THIS_TREE.root]))[0],
    measureBuilds: async (roots) => (await import("./replay/figures.js")).replayFigures("holdfast", roots),
  },
  peers: {
    isOnDemand: true,
    figures: {
      "CPU of three brokers per single record": { unit: "µs", better: "lower", bound: "" },
      "the same for NATS JetStream with three replicas": { unit: "µs", better: "lower", bound: "" },
      "CPU of one broker per single record": { unit: "µs", better: "lower", bound: "" },
      "the same for kfake": { unit: "µs", better: "lower", bound: "" },
    },
    measure: async (engine) => (await import("./replay/figures.js")).peerFigures(engine),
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
  "fsync-spread": {
    isOnDemand: true,
    figures: {
      "1 KB over 12 partitions, synced": { unit: "records/s", better: "higher", bound: "" },
      "over 1,000 partitions, synced": { unit: "% of that", better: "higher", bound: "" },
    },
    measure: async (engine, settings) => (await import("./loads.js")).syncedSpreadFigures(engine, settings.records),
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
  share: {
    isOnDemand: true,
    figures: {
      "four share consumers, records of 100 bytes": { unit: "records/s", better: "higher", bound: "≥ 1.5 × kafka" },
      "the same, per CPU-second of all brokers": { unit: "records", better: "higher", bound: "" },
    },
    measure: async (engine, { records }) => {
      const { SHARE_RATE_PROPERTIES: properties, shareFigures } = await import("./share-consumers.js");
      return onCluster(engine, { properties }, (cluster) => shareFigures(cluster, records));
    },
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

async function idleMegabytes(cluster: LocalCluster): Promise<number> {
  await pause(IDLE_MS);
  return median(cluster.brokers.map((broker) => residentMegabytes(broker.pid as number)));
}
