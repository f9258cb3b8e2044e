import { SeededRandom } from "../core/base/random.ts";
import { DISK_OPERATIONS } from "../core/storage/files/forwarding-disk.ts";
import { DATA_DIRECTORIES } from "./data-directories.ts";
import type { GrayFault } from "./disk/sim-disk.ts";
import type { Fault, Scenario } from "./scenario.ts";

const EXTRA_US = [Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY, 600_000, 1_500_000];

/** Returns the scenario with disks that hang or crawl, for long enough that their nodes step aside. */
export function withGrayDisks(scenario: Scenario): Scenario {
  const { seed, chaosFromMs, chaosToMs, nodeCount } = scenario;
  const random = new SeededRandom(seed + 24_000_001).fork();
  const drawn = Array.from({ length: random.between(1, 3) }, (): Fault => {
    const atMs = random.between(chaosFromMs, chaosToMs - 5000);
    return {
      atMs,
      kind: "gray-disk",
      target: random.pick(["controller", "leader", "node"] as const),
      node: random.below(nodeCount),
      durationMs: Math.min(random.pick([5000, 8000, 15_000]), chaosToMs - atMs),
      a: random.below(1000),
      b: random.below(1000),
    };
  });
  return { ...scenario, faults: [...scenario.faults, ...drawn].sort((x, y) => x.atMs - y.atMs) };
}

/** Returns what a `gray-disk` fault does to a disk. The directory "" stands for all. */
export function grayFaultOf({ a, b, durationMs }: Fault, nowUs: number): GrayFault {
  const operation = DISK_OPERATIONS.at(a % 5);
  return {
    operations: operation === undefined ? DISK_OPERATIONS : [operation],
    directory: DATA_DIRECTORIES.at(b % 3) ?? "",
    extraUs: EXTRA_US[b % EXTRA_US.length],
    untilUs: nowUs + durationMs * 1000,
  };
}
