import { describeRecord } from "../../src/sim/judge/final-log.ts";
import type { FinalLog } from "../history.ts";
import type { Anomaly } from "./anomaly.ts";

/** Checks that all brokers serve the same records, including those with an unknown outcome. */
export function* checkReplicas([first, ...others]: readonly FinalLog[]): Iterable<Anomaly> {
  for (const other of others) {
    yield* checkContains(first, other);
    yield* checkContains(other, first);
  }
}

function* checkContains(log: FinalLog, other: FinalLog): Iterable<Anomaly> {
  const present = new Set(log.records.map(describeRecord));
  for (const record of other.records.map(describeRecord)) {
    if (present.has(record)) continue;
    yield { kind: "diverged-replica", text: `broker ${other.broker} has ${record}, but broker ${log.broker} does not` };
  }
}
