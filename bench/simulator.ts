import { productionParts, runBatch } from "../src/sim/index.ts";

const SEEDS = 100;

/**
 * Returns the number of simulator seeds per minute of CPU time. Runs that are repeated, too short,
 * idle or fault-free do not count as seeds, but their CPU time is included.
 */
export function simulatorRate(): number {
  const before = process.cpuUsage();
  const { counted } = runBatch(1, SEEDS, productionParts(), () => true);
  const { user, system } = process.cpuUsage(before);
  return (counted * 60e6) / (user + system);
}
