import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { median } from "../test/support/statistics.ts";

/**
 * Environment of the processes whose start is timed. Extra CA certificates would make `node -e 0`
 * several times slower, so the other starts would look short by comparison.
 */
export const START_ENVIRONMENT = { ...process.env, NODE_EXTRA_CA_CERTS: "" };
const RUNS_PER_TURN = 3;
const TICKS_PER_SECOND = 100;

/** The time that Node takes to start and exit with an empty program, in s. */
export interface BareNode {
  /** Median of the runs. */
  readonly seconds: number;
  /** Mean of the runs, because the system counts in steps of 10 ms. */
  readonly cpuSeconds: number;
}

/**
 * Runs `measure` in turns with `node -e 0`, so that other load affects both. An earlier run, which
 * saves the compiled code, does not count.
 */
export async function inTurnsWithBareNode<T>(
  turns: number,
  measure: () => Promise<T>,
): Promise<{ bare: BareNode; samples: T[] }> {
  await measure();
  const samples: T[] = [];
  const times: number[] = [];
  let ticks = 0;
  for (let turn = 0; turn < turns; turn++) {
    ticks -= ticksOfEndedChildren();
    for (let run = 0; run < RUNS_PER_TURN; run++) {
      const begin = performance.now();
      spawnSync(process.execPath, ["-e", "0"], { env: START_ENVIRONMENT, stdio: "ignore" });
      times.push((performance.now() - begin) / 1000);
    }
    ticks += ticksOfEndedChildren();
    samples.push(await measure());
  }
  return { bare: { seconds: median(times), cpuSeconds: ticks / TICKS_PER_SECOND / times.length }, samples };
}

function ticksOfEndedChildren(): number {
  const stat = readFileSync("/proc/self/stat", "utf8");
  const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  return Number(fields[13]) + Number(fields[14]);
}
