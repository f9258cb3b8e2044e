import { onCluster } from "../instruments.ts";
import type { Rows } from "./row.ts";

/** Many partitions, bytes and connections. */
export const SCALE: Rows = {
  "idle-partitions": {
    isOnDemand: true,
    figures: {
      "CPU of a consumer's fetch with 100 idle partitions": { unit: "µs", better: "lower", bound: "" },
      "with 1,000, as a multiple of that": { unit: "×", better: "lower", bound: "≤ 2" },
    },
    measure: async (engine) => (await import("../cliffs.ts")).idleFetchFigures(engine),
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
      onCluster(engine, {}, async (cluster) => (await import("../scale.ts")).partitionFigures(cluster)),
  },
  terabyte: {
    isOnDemand: true,
    figures: {
      "1 TiB in 500 partitions, each segment read and searched: peak memory": {
        unit: "MB",
        better: "lower",
        bound: "≤ 300",
      },
      "as a multiple of that with a tenth of each partition": { unit: "×", better: "lower", bound: "≤ 1.5" },
      "as a multiple of that with a tenth of the partitions": { unit: "×", better: "lower", bound: "≤ 1.5" },
      "1 TiB: CPU of the longest turn": { unit: "ms", better: "lower", bound: "≤ 100" },
      "1 TiB: open descriptors": { unit: "", better: "lower", bound: "" },
      "1 TiB: first search by time in all partitions": { unit: "s", better: "lower", bound: "" },
      "1 TiB: the next one": { unit: "s", better: "lower", bound: "" },
    },
    measure: async (engine) => (engine === "holdfast" ? (await import("../terabyte.ts")).terabyteFigures() : {}),
  },
  connections: {
    isOnDemand: true,
    figures: {
      "5,000 connections are opened and answered": { unit: "s", better: "lower", bound: "" },
      "memory of the broker for each of them": { unit: "KB", better: "lower", bound: "" },
    },
    measure: (engine) =>
      onCluster(engine, {}, async (cluster) => (await import("../scale.ts")).connectionFigures(cluster)),
  },
};
