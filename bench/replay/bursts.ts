import { readdirSync, readFileSync } from "node:fs";
import type { Load, Target } from "./load.ts";

/** After half as many requests, V8's compiler still takes 8 % of the brokers' time. */
const WARM_UP_REQUESTS = 16_000;
const WARM_UP_BURST_REQUESTS = 1000;
const BURSTS = 12;
/** Requests before each burst, after which the target is under load again. */
const LEAD_IN_REQUESTS = 100;
/** Time for which a target may redirect requests before the measurement fails, in ms. */
const MAX_REDIRECTING_MS = 30_000;

/** What one request costs all processes of a target. */
export interface Cost {
  readonly seconds: number;
  /** System calls that read or write a file or a socket. Linux counts no others. */
  readonly systemCalls: number;
  readonly fetches: number;
}

/**
 * Starts the targets and sends them short bursts in turns, so that other load on the machine
 * affects them equally.
 */
export async function costsOf(load: Load, starts: readonly (() => Promise<Target>)[]): Promise<Cost[]> {
  const targets: Target[] = [];
  try {
    for (const start of starts) targets.push(await start());
    // The warm-up alternates too, so that no target sits idle for long before it is measured.
    for (let sent = 0; sent < WARM_UP_REQUESTS; sent += WARM_UP_BURST_REQUESTS) {
      for (const target of targets) await target.send(WARM_UP_BURST_REQUESTS);
    }
    const sums = targets.map(() => ({ seconds: 0, systemCalls: 0, fetches: 0 }));
    const requests = BURSTS * load.requestsPerBurst;
    for (let turn = 0; turn < BURSTS * targets.length; turn++) {
      // Each round begins with another target.
      const at = (turn + Math.floor(turn / targets.length)) % targets.length;
      const cost = await costOfAcknowledgedBurst(targets[at], load.requestsPerBurst);
      for (const key of ["seconds", "systemCalls", "fetches"] as const) sums[at][key] += cost[key] / requests;
    }
    return sums;
  } finally {
    await Promise.all(targets.map((target) => target.stop()));
  }
}

/** Discards bursts with rejected requests, which cost less than acknowledged ones. */
async function costOfAcknowledgedBurst(target: Target, requests: number): Promise<Cost> {
  const deadline = performance.now() + MAX_REDIRECTING_MS;
  while (performance.now() < deadline) {
    const redirectsBefore = target.redirects?.();
    const cost = await costOfBurst(target, requests);
    if (target.redirects?.() === redirectsBefore) return cost;
  }
  throw new Error(`The leader responded with NOT_LEADER_OR_FOLLOWER for ${MAX_REDIRECTING_MS / 1000} s.`);
}

async function costOfBurst(target: Target, requests: number): Promise<Cost> {
  const fetches = async (): Promise<number> => (await target.fetches?.()) ?? Number.NaN;
  await target.send(LEAD_IN_REQUESTS);
  const fetchesBefore = await fetches();
  const before = usageOf(target.pids);
  await target.send(requests);
  const after = usageOf(target.pids);
  return {
    seconds: after.seconds - before.seconds,
    systemCalls: after.systemCalls - before.systemCalls,
    fetches: (await fetches()) - fetchesBefore,
  };
}

/** Reads `schedstat`, because the ticks of `/proc/PID/stat` are too coarse for a burst. */
function usageOf(pids: readonly number[]): Omit<Cost, "fetches"> {
  let seconds = 0;
  let systemCalls = 0;
  for (const pid of pids) {
    for (const thread of readdirSync(`/proc/${pid}/task`)) {
      seconds += Number.parseInt(readFileSync(`/proc/${pid}/task/${thread}/schedstat`, "utf8"), 10) / 1e9;
    }
    for (const [, count] of readFileSync(`/proc/${pid}/io`, "utf8").matchAll(/^sysc[rw]: (\d+)$/gm)) {
      systemCalls += Number(count);
    }
  }
  return { seconds, systemCalls };
}
