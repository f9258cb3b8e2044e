import { describeRecord, type Writes } from "../../src/sim/judge/final-log.ts";
import type { Event, FinalLog, PartitionName } from "../history.ts";
import type { Anomaly } from "./anomaly.ts";

/**
 * Checks that consumers received only committed records of the final log, in order and without gaps
 * within each assignment. A new assignment may repeat records.
 */
export function* checkReads(events: readonly Event[], log: FinalLog, writes: Writes): Iterable<Anomaly> {
  const predecessors = predecessorOffsets(log);
  const positions = new Map<string, number>();
  for (const event of events) {
    if (event.type === "assigned")
      for (const partition of event.partitions) positions.delete(`${event.member} ${partition}`);
    if (event.type !== "read") continue;
    const record = describeRecord(event);
    const subject = `${event.member} read ${record}`;
    const predecessor = predecessors.get(record);
    const committingAt = writes.byValue.get(event.value)?.transaction?.committingAt;
    if (committingAt === null) yield { kind: "aborted-read", text: `${subject}, which was never committed` };
    else if (predecessor === undefined)
      yield { kind: "inconsistent-read", text: `${subject}, which is no longer there` };
    else if (committingAt !== undefined && event.at < committingAt)
      yield { kind: "premature-read", text: `${subject} before its commit was requested` };

    const lane = `${event.member} ${event.partition}`;
    const position = positions.get(lane);
    positions.set(lane, event.offset);
    if (position === undefined) continue;
    if (event.offset <= position) yield { kind: "rewound-read", text: `${subject} after offset ${position}` };
    else if (predecessor !== undefined && predecessor > position)
      yield { kind: "skipped-record", text: `${subject} right after offset ${position}` };
  }
}

/** Checks that each group has received every record of the final log, except those in `unconsumedTopics`. */
export function* checkDelivery(
  events: readonly Event[],
  log: FinalLog,
  unconsumedTopics: readonly string[],
): Iterable<Anomaly> {
  const groups = new Map<string, Set<string>>();
  for (const event of events) {
    if (event.type !== "assigned" && event.type !== "read") continue;
    const values = groups.get(event.client) ?? new Set();
    groups.set(event.client, event.type === "read" ? values.add(event.value) : values);
  }
  const consumed = log.records.filter(({ partition }) => !unconsumedTopics.includes(partition.replace(/-\d+$/, "")));
  for (const [group, values] of groups) {
    for (const record of consumed)
      if (!values.has(record.value))
        yield { kind: "unseen-record", text: `${group} never read ${describeRecord(record)}` };
  }
}

/** Returns, for each record's description, the offset of the record before it; −1 if there is none. */
function predecessorOffsets({ records }: FinalLog): Map<string, number> {
  const predecessors = new Map<string, number>();
  const lastOffsets = new Map<PartitionName, number>();
  for (const record of records) {
    predecessors.set(describeRecord(record), lastOffsets.get(record.partition) ?? -1);
    lastOffsets.set(record.partition, record.offset);
  }
  return predecessors;
}
