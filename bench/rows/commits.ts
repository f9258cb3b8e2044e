import type { Row, Rows } from "./row.ts";

const VOLUME = { syncMs: 2, syncsPerSecond: 3000 };
const TITLE = "simulated syncs of 2 ms";
const FIGURES: Row["figures"] = {
  [`${TITLE}, 500 records/s: p50`]: { unit: "ms", better: "lower", bound: "≤ 3.0" },
  [`${TITLE}, 3,000 records/s: p50`]: { unit: "ms", better: "lower", bound: "≤ 3.5" },
  [`${TITLE}, 10 producers' transactions: p50`]: { unit: "ms", better: "lower", bound: "≤ 15" },
  [`${TITLE}, 10 producers' transactions: stalls`]: { unit: "", better: "lower", bound: "≤ 0" },
};

/** How long durable commits wait on separate machines. The figures are in virtual time, so every run gives the same. */
export const COMMITS: Rows = {
  commits: {
    isOnDemand: true,
    figures: FIGURES,
    async measure(engine) {
      if (engine === "kafka") return {};
      const { percentile, SteadyTraffic } = await import("../../test/sim/steady-traffic.ts");
      const traffic = new SteadyTraffic(VOLUME);
      const times = [traffic.records(500, 1500), traffic.records(3000, 3000), traffic.transactions(10, 101)];
      const values = [...times.map((each) => percentile(each, 0.5)), traffic.stalls];
      return Object.fromEntries(Object.keys(FIGURES).map((name, at) => [name, values[at]]));
    },
  },
};
