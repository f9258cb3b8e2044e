import { runCrowd } from "../crowd.ts";
import { onCluster } from "../instruments.ts";
import type { Row, Rows } from "./row.ts";

/** Many clients of all kinds within a memory limit, with TLS and fsync. */
export const CROWDS: Rows = {
  crowd: crowdRow(1000, 1024, 850),
  "small-crowd": crowdRow(100, 384, 384),
};

function crowdRow(clients: number, limitMib: number, maxMib: number): Row {
  const [peak, round, fenced] = ["peak memory", "time until each has made progress", "brokers fenced"].map(
    (name) => `${clients} clients in ${limitMib} MiB: ${name}`,
  );
  const properties = {
    "holdfast.memory.limit.bytes": String(limitMib * 2 ** 20),
    "holdfast.ack.after": "fsync",
    "holdfast.sync": "true",
    "log.cleaner.backoff.ms": "1000",
  };
  return {
    isOnDemand: true,
    figures: {
      [peak]: { unit: "MiB", better: "lower", bound: `≤ ${maxMib}` },
      [round]: { unit: "s", better: "lower", bound: "" },
      [fenced]: { unit: "", better: "lower", bound: "0" },
    },
    async measure(engine) {
      if (engine !== "holdfast") return {};
      const outcome = await onCluster(engine, { secure: true, properties }, (cluster) => runCrowd(cluster, clients));
      return { [peak]: outcome.peakMib, [round]: outcome.roundSeconds, [fenced]: outcome.fencings };
    },
  };
}
