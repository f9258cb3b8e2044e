import type { TurnWatch } from "../time/turn-watch.ts";
import type { Exposition } from "./exposition.ts";

/**
 * Adds metrics about event loop turns since startup. A broker whose loop stalls for more than a
 * second may be fenced.
 */
export function exposeTurns(watch: TurnWatch, into: Exposition): void {
  into.single("holdfast_eventloop_turn_max_seconds", watch.longestMs / 1000);
  into.single("holdfast_eventloop_turn_cpu_max_seconds", watch.longestCpuMs / 1000);
  into.family("holdfast_eventloop_long_turns_total");
  for (const [cause, turns] of Object.entries(watch.longTurns)) into.sample(turns, { cause });
}
