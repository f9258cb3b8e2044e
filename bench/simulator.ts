import { productionParts, runBatch } from "../src/sim/index.js";

const SEEDS = 100;

/**
 * Returns the number of simulator seeds per minute of CPU time. Runs that are too short, idle or
 * free of faults do not count as seeds, and neither do repeated runs, but their CPU time is
 * included.
 */
export function simulatorRate(): number {
  const before = process.cpuUsage();
  const { counted } = runBatch(1, SEEDS, productionParts(), () => true);
  const { user, system } = process.cpuUsage(before);
  return (counted * 60e6) / (user + system);
}
