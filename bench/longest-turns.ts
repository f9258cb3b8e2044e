import type { LocalCluster } from "../src/cluster/local-cluster.ts";

/** Longest turn of the brokers' event loops, in ms. */
export interface LongestTurn {
  readonly ms: number;
  /**
   * Longest turn in CPU time, which excludes waiting for other programs, in ms; null if not
   * measured.
   */
  readonly cpuMs: number | null;
}

let longest: LongestTurn | null = null;

/** Records an event loop turn if it is the longest since the last call to `takeLongestTurn`. */
export function noteTurn({ ms, cpuMs }: LongestTurn): void {
  longest = {
    ms: Math.max(ms, longest?.ms ?? 0),
    cpuMs: cpuMs === null ? (longest?.cpuMs ?? null) : Math.max(cpuMs, longest?.cpuMs ?? 0),
  };
}

/** Returns the longest event loop turn recorded since the last call; null if there was none. */
export function takeLongestTurn(): LongestTurn | null {
  const turn = longest;
  longest = null;
  return turn;
}

/**
 * Records the longest event loop turn of each running broker since it started. Does nothing for
 * Apache Kafka, which has no event loop.
 */
export async function noteTurnsOf(cluster: LocalCluster): Promise<void> {
  const { host } = cluster.plan;
  const running = cluster.brokers.filter(({ state }) => state === "running");
  await noteTurnsAt(running.map(({ plan }) => ({ host, httpPort: plan.httpPort })));
}

export async function noteTurnsAt(
  brokers: readonly { readonly host: string; readonly httpPort?: number | null }[],
): Promise<void> {
  for (const { host, httpPort } of brokers) {
    if (httpPort === null || httpPort === undefined) continue;
    const turn = turnIn(await (await fetch(`http://${host}:${httpPort}/metrics`)).text());
    if (turn !== null) noteTurn(turn);
  }
}

/**
 * Returns the longest event loop turn in a broker's metrics; null if the broker's release does not
 * report it.
 */
export function turnIn(metrics: string): LongestTurn | null {
  const [, wall] = /^holdfast_eventloop_turn_max_seconds (\S+)$/m.exec(metrics) ?? [];
  const [, cpu] = /^holdfast_eventloop_turn_cpu_max_seconds (\S+)$/m.exec(metrics) ?? [];
  return wall === undefined ? null : { ms: Number(wall) * 1000, cpuMs: cpu === undefined ? null : Number(cpu) * 1000 };
}
