import { SeededRandom } from "../../../src/core/base/random.ts";
import { DAMAGE_KINDS, LOGS, TARGETS } from "./targets.ts";

/**
 * The order in which nodes stop and start. `V` is the victim, and `A` and `B` are healthy. The
 * nodes of one step stop or start at the same time.
 */
export interface Order {
  /** Whether `B` is down while records and metadata are committed, before the others stop. */
  readonly lags: boolean;
  readonly stops: readonly string[];
  readonly starts: readonly string[];
}

export const ORDERS_OF_RESTART: Readonly<Record<string, Order>> = {
  "no-restart": { lags: false, stops: [], starts: [] },
  alone: { lags: false, stops: ["V"], starts: ["V"] },
  together: { lags: false, stops: ["VAB"], starts: ["VAB"] },
  "together-healthy-last": { lags: false, stops: ["VAB"], starts: ["VB", "A"] },
  "last-down-first-up": { lags: false, stops: ["B", "A", "V"], starts: ["V", "A", "B"] },
  "last-down-last-up": { lags: false, stops: ["B", "A", "V"], starts: ["AB", "V"] },
  "first-down-first-up": { lags: false, stops: ["V", "B", "A"], starts: ["V", "B", "A"] },
  "lag-alone": { lags: true, stops: ["V"], starts: ["V", "B"] },
  "lag-together": { lags: true, stops: ["A", "V"], starts: ["VAB"] },
  "lag-healthy-last": { lags: true, stops: ["A", "V"], starts: ["VB", "A"] },
  "lag-victim-last": { lags: true, stops: ["VA"], starts: ["AB", "V"] },
};

/** The victim leads all partitions, or leads nothing, or leads the quorum. */
const ROLES = ["leader", "follower", "controller"] as const;
/** How the nodes stop. With `running`, the damage comes first, and they stop in a random way. */
const STOPS = ["clean", "kill", "power-loss", "remount", "reboot", "running"] as const;
/** Damage that gives each of the three replicas of a log a different bad batch. */
export const BAD_BATCH_EVERYWHERE = "bad-batch-everywhere";
/** Damage that sets the victim's clock ahead by more than the retention time. */
export const CLOCK_AHEAD = "eight-days-ahead";

/** One cell of the matrix. Its name determines everything that happens in it. */
export interface DamageCase {
  /** `target/damage/role/stop/order`. */
  readonly name: string;
  readonly target: string;
  readonly damage: string;
  readonly role: (typeof ROLES)[number];
  readonly stop: (typeof STOPS)[number];
  readonly order: string;
}

export function allCases(): DamageCase[] {
  const cases: DamageCase[] = [];
  const add = (target: string, damage: string, orders: readonly string[]): void => {
    for (const role of ROLES) {
      for (const stop of STOPS) {
        for (const order of orders) {
          if (order === "no-restart" && stop !== "running") continue;
          cases.push({ name: [target, damage, role, stop, order].join("/"), target, damage, role, stop, order });
        }
      }
    }
  };
  for (const [name, target] of Object.entries(TARGETS)) {
    for (const [damage, kind] of Object.entries(DAMAGE_KINDS)) {
      if (kind.appliesTo(target)) add(name, damage, Object.keys(ORDERS_OF_RESTART));
    }
  }
  for (const log of Object.keys(LOGS).filter((name) => name !== "metadata")) {
    add(log, BAD_BATCH_EVERYWHERE, ["no-restart", "together", "together-healthy-last"]);
  }
  add("clock", CLOCK_AHEAD, ["no-restart", "alone", "together", "last-down-first-up"]);
  return cases;
}

/**
 * Returns whether this may be the one case that no design can detect. The directory with the metadata
 * log is rolled back at block level, so it is a state that the victim really had. The victim then
 * forms a quorum with `B`, which missed the newer metadata, while `A`, its only other holder, is
 * down or still starting. To those two nodes, the newer metadata never existed.
 *
 * `isBehind` says whether `B` has less metadata than `A`. It may even if all stopped together, as the first to exit.
 */
export function mayBeUndetectable({ target, damage, order }: DamageCase, isBehind: () => boolean): boolean {
  return target === "directory" && damage.endsWith("rollback") && /(healthy-last|together)$/.test(order) && isBehind();
}

/** Number of random candidates from which each case of a sample is chosen. */
const CANDIDATES = 40;

/** Picks up to `count` cases that together cover as many pairs of coordinates as possible. */
export function coveringSample(cases: readonly DamageCase[], count: number, seed: number): DamageCase[] {
  if (count >= cases.length) return [...cases];
  const random = new SeededRandom(seed).fork();
  const covered = new Set<string>();
  const sample = new Set<DamageCase>();
  const gain = (each: DamageCase): number => pairsOf(each).filter((pair) => !covered.has(pair)).length;
  while (sample.size < count) {
    const candidates = Array.from({ length: CANDIDATES }, () => random.pick(cases));
    const gains = candidates.map(gain);
    const best = candidates[gains.indexOf(Math.max(...gains))];
    for (const pair of pairsOf(best)) covered.add(pair);
    sample.add(best);
  }
  return [...sample];
}

function pairsOf({ name }: DamageCase): string[] {
  const parts = name.split("/");
  return parts.flatMap((part, i) => parts.slice(i + 1).map((other) => `${part} ${other}`));
}
