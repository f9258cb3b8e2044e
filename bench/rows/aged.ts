import { runAged } from "../aged/aged.ts";
import { measureSizes, SIZED } from "../aged/sizes.ts";
import type { Row, Rows } from "./row.ts";

const OPERATIONS = {
  commit: "a commit",
  fetch: "a read_committed fetch",
  diskFetch: "a read_committed fetch from disk",
  topic: "creating and deleting a topic",
} as const;
const sizeFigure = (name: string): string => `heap of ${name}, of what the broker counts`;

/** Clusters with the state of a year. */
export const AGED: Rows = {
  aged: agedRow("aged", 100),
  "small-aged": agedRow("aged by a twentieth", 5),
  "state-sizes": {
    isOnDemand: true,
    figures: Object.fromEntries(
      SIZED.map((name) => [sizeFigure(name), { unit: "%", better: "lower", bound: "≤ 100" }]),
    ),
    measure: async (engine) =>
      engine === "holdfast"
        ? Object.fromEntries(Array.from(await measureSizes(), ([name, percent]) => [sizeFigure(name), percent]))
        : {},
  },
};

function agedRow(title: string, percent: number): Row {
  const [peak, fenced, turn, crowdedTurn, ownTurn, cpuTurn, scraped] = [
    "peak memory",
    "brokers fenced",
    "longest turn in a scrape or list, with a core for the event loop",
    "longest turn in a scrape or list, on shared cores",
    "longest turn in a scrape or list, without waits for a core",
    "most processor time of a turn in a scrape or list",
    "offsets in a scrape",
  ].map((name) => `${title}: ${name}`);
  const perOperation = <T>(read: (operation: keyof typeof OPERATIONS) => T): Record<string, T> =>
    Object.fromEntries(
      Object.entries(OPERATIONS).map(([key, name]) => [
        `${title}: processor time of ${name}, of a new cluster's`,
        read(key as keyof typeof OPERATIONS),
      ]),
    );
  return {
    isOnDemand: true,
    figures: {
      [peak]: { unit: "MiB", better: "lower", bound: "≤ 850" },
      [fenced]: { unit: "", better: "lower", bound: "0" },
      [turn]: { unit: "ms", better: "lower", bound: "≤ 100" },
      [crowdedTurn]: { unit: "ms", better: "lower", bound: "" },
      [ownTurn]: { unit: "ms", better: "lower", bound: "≤ 100" },
      [cpuTurn]: { unit: "ms", better: "lower", bound: "≤ 100" },
      [scraped]: { unit: "", better: "higher", bound: "" },
      ...perOperation(() => ({ unit: "%", better: "lower", bound: "≤ 200" }) as const),
    },
    async measure(engine) {
      if (engine !== "holdfast") return {};
      const { costs, ...outcome } = await runAged(percent, (progress) => process.stderr.write(`  ${progress}\n`));
      return {
        [peak]: outcome.peakMib,
        [fenced]: outcome.fencings,
        [turn]: outcome.turn.ms,
        [crowdedTurn]: outcome.turn.crowdedMs,
        [ownTurn]: outcome.turn.ownMs,
        [cpuTurn]: outcome.turn.cpuMs,
        [scraped]: outcome.scrapedOffsets,
        ...perOperation((operation) => (100 * costs.aged[operation]) / costs.fresh[operation]),
      };
    },
  };
}
