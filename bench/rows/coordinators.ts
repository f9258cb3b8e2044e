import { onCluster } from "../instruments.ts";
import { LIBRDKAFKA_RATE, librdkafkaFigures, transactionFigures } from "../transactions.ts";
import type { Rows } from "./row.ts";

/** Transactions and groups. */
export const COORDINATORS: Rows = {
  transactions: {
    isOnDemand: true,
    figures: {
      "transactions of 100 records, one producer": { unit: "transactions/s", better: "higher", bound: "" },
      "CPU of all brokers for 1,000 transactions of 100 records": {
        unit: "s",
        better: "lower",
        bound: "",
      },
      "transactions of one record, 20 producers": { unit: "transactions/s", better: "higher", bound: "" },
      "CPU of all brokers for 1,000 transactions of one record": {
        unit: "s",
        better: "lower",
        bound: "",
      },
    },
    measure: (engine) => onCluster(engine, {}, transactionFigures),
  },
  "librdkafka-transactions": {
    isOnDemand: true,
    figures: { [LIBRDKAFKA_RATE]: { unit: "transactions/s", better: "higher", bound: "" } },
    measure: (engine) => onCluster(engine, {}, librdkafkaFigures),
    measureBuild: (root) => onCluster("holdfast", {}, librdkafkaFigures, root),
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
      const { REBALANCE_PROPERTIES: properties, rebalanceFigures } = await import("../rebalance.ts");
      return onCluster(engine, { properties }, rebalanceFigures);
    },
  },
  "regex-group": {
    isOnDemand: true,
    figures: {
      "CPU to join 100 members that match 5,000 topics": { unit: "ms", better: "lower", bound: "≤ 3" },
    },
    measure: async (engine) => (await import("../cliffs.ts")).regexJoinFigures(engine),
  },
};
