import { pause } from "../../src/admin/readiness.ts";
import type { LocalCluster } from "../../src/cluster/local-cluster.ts";
import { residentMegabytes } from "../../test/support/resident-memory.ts";
import { median } from "../../test/support/statistics.ts";
import { onCluster } from "../instruments.ts";
import { startupFigures } from "../startup.ts";
import type { Rows } from "./row.ts";

const IDLE_MS = 5_000;

/** What a cluster costs to start, restore and keep idle. */
export const STARTS: Rows = {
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
      return (await import("../in-process.ts")).inProcessFigures();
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
      const clusters = await (await import("../in-process.ts")).manyClusters();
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
      const { hundredTestsMs, largeMs } = await (await import("../restores.ts")).restoreTimes();
      return {
        "100 tests that each restore three brokers": hundredTestsMs / 1000,
        "a restore of 100 MB on each of three brokers": median(largeMs),
      };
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
      const { produce, records } = await (await import("../control.ts")).controlOverheads();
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
};

async function idleMegabytes(cluster: LocalCluster): Promise<number> {
  await pause(IDLE_MS);
  return median(cluster.brokers.map((broker) => residentMegabytes(broker.pid as number)));
}
