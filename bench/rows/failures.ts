import { failoverFigures, restartSeconds, silenceFigures } from "../failover.ts";
import { onCluster } from "../instruments.ts";
import { throttleErrorPercent } from "../throttled-move.ts";
import type { Rows } from "./row.ts";

/** How a cluster recovers from failures, and moves replicas. */
export const FAILURES: Rows = {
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
};
