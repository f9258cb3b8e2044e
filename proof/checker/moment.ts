import { checkCompleteness, checkRecords, describeRecord } from "../../src/sim/judge/final-log.ts";
import type { Event, History, LogRecord } from "../history.ts";
import type { Anomaly } from "./anomaly.ts";
import { checkGroupOffsets } from "./offsets.ts";
import { collectWrites } from "./writes.ts";

/** Time that the cut of a moment may take on a saturated machine, in ms. */
const CUT_MS = 10_000;
const PROMISES: readonly Event["type"][] = ["acknowledged", "committed", "committed-offset"];

/** The committed records and the consumers' offsets of a cluster that was restored to a moment. */
export interface RestoredMoment extends Pick<History, "offsets"> {
  readonly takenAt: number;
  readonly records: readonly LogRecord[];
}

/**
 * Checks that a moment has all that was promised before it, whole transactions, nothing from later, and each record at
 * its offset in the `original` cluster.
 */
export function checkMoment(all: readonly Event[], original: readonly LogRecord[], moment: RestoredMoment): Anomaly[] {
  const { takenAt, records, offsets } = moment;
  const events = all.filter(({ type, at }) => at < takenAt + (PROMISES.includes(type) ? 0 : CUT_MS));
  const writes = collectWrites(events);
  const known = new Set(original.map(describeRecord));
  const unknown = records.map(describeRecord).filter((record) => !known.has(record));
  return [
    ...checkCompleteness(moment, writes),
    ...checkRecords(moment, writes),
    ...unknown.map((record): Anomaly => ({ kind: "diverged-replica", text: `${record} is not in the original` })),
    ...checkGroupOffsets({ events: events.filter(({ client }) => client in offsets), offsets, logs: [] }),
  ];
}
