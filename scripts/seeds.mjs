// Chooses the seeds for the test suites.
import { randomInt } from "node:crypto";
import { join } from "node:path";

/** Node's argument for a process that loads many sources. */
export const WITH_COMPILE_CACHE = `--require=${join(import.meta.dirname, "compile-cache.cjs")}`;

/** Orders the long files, and starts the searches of `.ci/full`. It is higher than all fixed seeds. */
export const DRAWN_SEED = Number(process.env.HOLDFAST_TEST_SEED || randomInt(1e6, 1e9));

/** Returns the command that runs `count` of the simulator's seeds, starting at `from`. `more` has further options. */
export function seedBatch(from, count, more = []) {
  const options = [...more, "--from", String(from), "--seeds", String(count)];
  const repeat = `npm run sim -- ${options.join(" ")}`;
  const args = simulatorArguments(options);
  return { name: `seeds ${from} to ${from + count - 1}`, args, count, repeat };
}

/** Returns Node's arguments for the simulator. Parallel garbage collection would take cores from other processes. */
export function simulatorArguments(options) {
  const program = options.includes("--backups") ? "test/sim/backup-search/main.ts" : "src/cli/sim.ts";
  return ["--single-threaded-gc", WITH_COMPILE_CACHE, program, ...options];
}
