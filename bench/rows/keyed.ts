import { KEYED_CELLS } from "../arguments.js";
import { figureNames, KEYED_SETUPS, type KeyedSetup } from "../keyed/setups.js";
import type { Row, Rows } from "./row.js";

/** Java's producer with random keys, which spread each request over many partitions. */
export const KEYED: Rows = Object.fromEntries(
  Object.entries(KEYED_SETUPS).map(([name, setup]) => [name, rowOf(setup)]),
);

function rowOf(setup: KeyedSetup): Row {
  const figures: Record<string, Row["figures"][string]> = {};
  for (const partitions of KEYED_CELLS.partitions) {
    for (const producers of KEYED_CELLS.producers) {
      const { rate, cpu, syncs } = figureNames(setup, partitions, producers);
      figures[rate] = { unit: "MB/s", better: "higher", bound: producers === 1 ? rateBound(setup, partitions) : "" };
      figures[cpu] = { unit: "ms", better: "lower", bound: "" };
      if (setup.isDurable) figures[syncs] = { unit: "", better: "lower", bound: "" };
    }
  }
  return {
    isOnDemand: true,
    figures,
    measure: async (engine, settings) => (await import("../keyed/figures.js")).keyedFigures(engine, setup, settings),
  };
}

function rateBound({ isDurable, syncMs }: KeyedSetup, partitions: number): string {
  if (!isDurable) return "";
  if (syncMs !== null) return partitions === 1000 ? "≥ 3 × kafka" : "";
  if (partitions === 100) return "≥ 1.3 × kafka, also unsynced";
  return partitions === 1000 ? "≥ kafka, also unsynced; ≥ 0.8 × holdfast unsynced" : "";
}
