import type { StandbyFigure } from "../standby/site-loss.ts";
import type { Row, Rows } from "./row.ts";

type Figure = readonly [title: string, unit: string, bound: string];

const OF_SITE_LOSS: Record<StandbyFigure, Figure> = {
  megabytesPerSecond: ["the load on 1,000 partitions", "MB/s", ""],
  lostSeconds: ["lost with the site", "s", "≤ 10"],
  worstLostSeconds: ["lost at the worst time", "s", "≤ 10"],
  requests: ["requests for each round or 8 MiB", "", "≤ 2.5"],
  runMb: ["peak memory of run", "MB", "≤ 256"],
  followMb: ["peak memory of follow", "MB", "≤ 256"],
  commitMs: ["99th percentile of commits without run", "ms", ""],
  addedCommitMs: ["added to it by run", "ms", "≤ 50"],
  promotionSeconds: ["from promote to the first write", "s", "≤ 30"],
};

function row<Name extends string>(
  prefix: string,
  figures: Record<Name, Figure>,
  measure: () => Promise<Record<Name, number>>,
): Row {
  const entries = Object.entries(figures) as [Name, Figure][];
  return {
    isOnDemand: true,
    figures: Object.fromEntries(
      entries.map(([, [title, unit, bound]]) => [
        prefix + title,
        { unit, bound, better: unit === "MB/s" ? "higher" : "lower" },
      ]),
    ),
    async measure(engine) {
      if (engine === "kafka") return {};
      const values = await measure();
      return Object.fromEntries(entries.map(([name, [title]]) => [prefix + title, values[name]]));
    },
  };
}

function siteLossRow(gibibytes: number): Row {
  return row(`${gibibytes} GiB: `, OF_SITE_LOSS, async () =>
    (await import("../standby/site-loss.ts")).siteLoss(gibibytes * 2 ** 30),
  );
}

/** Continuous backups and their standbys. */
export const STANDBY: Rows = {
  standby: siteLossRow(1),
  "standby-large": siteLossRow(10),
  "standby-rounds": row(
    "round 10,000 against round 10: ",
    { timeRatio: ["processor time", "×", "≤ 1.1"], heapGrowthMb: ["more heap", "MB", "≤ 5"] },
    async () => (await import("../standby/round-growth.ts")).roundGrowth(),
  ),
};
