// Chooses the simulator's seeds for the test suites.
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { root } from "./build.mjs";

/** The commit's seeds start above this number, so that they never repeat the fixed ones. */
const LOWEST = 1_000_000;

/** Returns a seed that depends only on the current commit. Outside a repository, it is constant. */
export function commitSeed() {
  const { status, stdout } = spawnSync("git", ["rev-parse", "HEAD"], { cwd: root, encoding: "utf8" });
  return LOWEST + (status === 0 ? Number.parseInt(stdout.slice(0, 7), 16) : 0);
}

/** Returns commands that run `count` consecutive batches of `size` seeds, starting at `from`. `flags` add features. */
export function seedBatches(name, from, count, size, flags = []) {
  return Array.from({ length: count }, (_, index) => {
    const options = ["--from", String(from + index * size), "--seeds", String(size), ...flags];
    return {
      name: count === 1 ? name : `${name}, batch ${index + 1}`,
      args: simulatorArguments(options),
      repeat: `npm run sim -- ${options.join(" ")}`,
    };
  });
}

/** Returns Node's arguments for running the simulator with `options`. */
export function simulatorArguments(options) {
  // Each seed runs on one thread. Parallel garbage collection would take cores away from other
  // processes.
  return ["--single-threaded-gc", join("dist", "src", "cli", "sim.js"), ...options];
}
