import { SeededRandom } from "../core/base/random.ts";
import type { Fault } from "./scenario.ts";

/**
 * Generates faults that damage a node's files or restart all nodes. It uses a separate random
 * source, so that these faults do not affect the rest of the scenario.
 */
export function drawDamage(seed: number, fromMs: number, toMs: number): Fault[] {
  const random = new SeededRandom(seed + 13_000_027).fork();
  const count = random.chance(0.6) ? random.between(1, 4) : 0;
  return Array.from({ length: count }, () => ({
    atMs: random.between(fromMs, toMs - 1),
    kind: random.pick(["damage-running", "damage-stopped", "damage-stopped", "damage-in-outage", "outage"] as const),
    target: random.pick(["node", "controller", "leader", "leader", "follower"] as const),
    node: random.below(3),
    durationMs: random.pick([20, 500, 2000, 5000]),
    a: random.below(1000),
    b: random.below(1000),
  }));
}

/** Returns how long before a fault the older version of the files is taken, in ms. */
export function backupAgeMs({ b }: Fault): number {
  return [100, 1000, 4000, 20_000][b % 4];
}
