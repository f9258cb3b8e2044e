import type { TurnWatch } from "../time/turn-watch.ts";
import type { Exposition } from "./exposition.ts";

/**
 * Adds metrics about event loop turns since startup. A broker whose loop stalls for more than a
 * second may be fenced.
 */
export function exposeTurns(watch: TurnWatch, into: Exposition): void {
  into.gauge(
    "holdfast_eventloop_turn_max_seconds",
    "Longest stall of the event loop since startup.",
    watch.longestMs / 1000,
  );
  into.gauge(
    "holdfast_eventloop_turn_cpu_max_seconds",
    "Highest CPU time of one event loop turn since startup.",
    watch.longestCpuMs / 1000,
  );
  into.family(
    "holdfast_eventloop_long_turns_total",
    "counter",
    "Event loop turns longer than 200 ms, by cause: work, or pause (the process did not run).",
  );
  for (const [cause, turns] of Object.entries(watch.longTurns)) into.sample(turns, { cause });
}
