import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { availableParallelism } from "node:os";
import { setTimeout as pause } from "node:timers/promises";
import { activeController, describePartitions } from "../replicas.ts";
import { untilProgress } from "../round.ts";
import type { Testbed } from "../testbed.ts";
import type { Fault, Injection } from "./fault.ts";

const LOOPS_PER_CORE = 4;
/** Longer than a broker's default session, in ms. */
const DURATION_MS = 15_000;
/** Ends by itself if its parent dies. */
const BUSY_LOOP = 'while kill -0 "$PPID"; do :; done';

/** Each loop has its own session, like each broker, because Linux shares the processor among sessions. */
function startLoop(): ChildProcess {
  return spawn("sh", ["-c", BUSY_LOOP], { detached: true, stdio: "ignore" });
}

async function leaders(bed: Testbed): Promise<string[]> {
  const partitions = await bed.query("the leaders", (admin) => describePartitions(admin, bed.load.topics));
  const ofPartitions = partitions.map(({ topic, partition, leader }) => `broker ${leader} for ${topic}-${partition}`);
  return [...ofPartitions, `node ${await activeController(bed)} for the quorum`];
}

/**
 * Injects a fault that must replace no leader. Every broker leads a partition, and nothing moves leaders back, so a
 * fenced broker shows as a new leader.
 */
export async function withSameLeaders(
  bed: Testbed,
  condition: string,
  inject: () => Promise<Injection>,
): Promise<Injection> {
  const before = await leaders(bed);
  const injection = await inject();
  await Promise.all([pause(DURATION_MS), untilProgress(bed)]);
  const after = await leaders(bed);
  const replaced = before.filter((leader) => !after.includes(leader));
  if (replaced.length > 0)
    bed.problems.push(`Leaders were replaced merely because of ${condition}: ${replaced.join(", ")}.`);
  return injection;
}

async function saturate(bed: Testbed): Promise<Injection> {
  const loops = Array.from({ length: LOOPS_PER_CORE * availableParallelism() }, startLoop);
  const heal = (): void => {
    for (const loop of loops) loop.kill("SIGKILL");
  };
  bed.cleanUps.push(heal);
  await Promise.all(loops.map((loop) => once(loop, "spawn")));
  return { effect: `ran ${loops.length} busy loops`, out: [], heal };
}

export const SATURATION: Fault = {
  name: "saturate",
  description: `${LOOPS_PER_CORE} busy loops per core, which must not get a broker fenced`,
  reach: "none",
  noticed: { healthyBecause: "a busy machine is not a sick one" },
  inject: (bed) => withSameLeaders(bed, "a busy machine", () => saturate(bed)),
};
