import { THIS_TREE } from "../../test/support/commit-build.ts";
import { onCluster } from "../instruments.ts";
import type { Rows } from "./row.ts";

/** What records cost, and their latencies under special conditions. */
export const RECORDS: Rows = {
  codecs: {
    isOnDemand: true,
    figures: {
      "gzip from Java's producer, per CPU second of one broker": { unit: "MB", better: "higher", bound: "" },
      "zstd, the same": { unit: "MB", better: "higher", bound: "≥ gzip / 3" },
    },
    measure: async (engine) => (await import("../cliffs.ts")).codecFigures(engine),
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
    measure: async (engine) =>
      (await (await import("../replay/figures.ts")).replayFigures(engine, [THIS_TREE.root]))[0],
    measureBuilds: async (roots) => (await import("../replay/figures.ts")).replayFigures("holdfast", roots),
  },
  peers: {
    isOnDemand: true,
    figures: {
      "CPU of three brokers per single record": { unit: "µs", better: "lower", bound: "" },
      "the same for NATS JetStream with three replicas": { unit: "µs", better: "lower", bound: "" },
      "CPU of one broker per single record": { unit: "µs", better: "lower", bound: "" },
      "the same for kfake": { unit: "µs", better: "lower", bound: "" },
    },
    measure: async (engine) => (await import("../replay/figures.ts")).peerFigures(engine),
  },
  steady: {
    isOnDemand: true,
    figures: {
      "half load for ten minutes: ack p99.9": { unit: "ms", better: "lower", bound: "" },
      "half load for ten minutes: longest ack": { unit: "ms", better: "lower", bound: "" },
      "half load for ten minutes: acks above 20 ms": { unit: "of a million", better: "lower", bound: "" },
    },
    measure: async (engine) => (await import("../steady.ts")).steadyFigures(engine),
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
        (await import("../unread.ts")).idleReaderFigures(cluster, settings.records),
      ),
  },
};
