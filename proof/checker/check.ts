import { checkCompleteness, checkRecords } from "../../src/sim/judge/final-log.ts";
import type { History } from "../history.ts";
import type { Anomaly } from "./anomaly.ts";
import { checkGroupOffsets, checkTransactionOffsets } from "./offsets.ts";
import { checkDelivery, checkReads } from "./reads.ts";
import { checkReplicas } from "./replicas.ts";
import { collectWrites } from "./writes.ts";

/**
 * Returns the anomalies of a history. This is a pure function, which knows neither the engine nor
 * the faults. Throws if the history is invalid.
 */
export function check(history: History): Anomaly[] {
  const { events, logs, unconsumedTopics = [] } = history;
  if (logs.length === 0) throw new Error("Invalid history: there is no final log.");
  const writes = collectWrites(events);
  const anomalies = [
    ...logs.flatMap((log) => [...checkCompleteness(log, writes), ...checkRecords(log, writes)]),
    ...checkReplicas(logs),
    ...checkReads(events, logs[0], writes),
    ...checkDelivery(events, logs[0], unconsumedTopics),
    ...checkGroupOffsets(history),
    ...checkTransactionOffsets(history, logs[0], writes),
  ];
  // An anomaly that several brokers share counts once.
  return [...new Map(anomalies.map((anomaly) => [anomaly.text, anomaly])).values()];
}
