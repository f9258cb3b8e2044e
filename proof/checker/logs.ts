import type { FinalLog, LogRecord, PartitionName } from "../history.js";
import type { Anomaly } from "./anomaly.js";
import type { Writes } from "./writes.js";

export function describeRecord({ value, partition, offset }: LogRecord): string {
  return `${value} at offset ${offset} of ${partition}`;
}

/** Checks that each record of a final log belongs there: once, in its place and in order. */
export function* checkRecords({ records }: FinalLog, writes: Writes): Iterable<Anomaly> {
  const seen = new Set<string>();
  const lastOffsets = new Map<PartitionName, number>();
  const lastIndexes = new Map<string, number>();
  for (const record of records) {
    const { partition, offset, value } = record;
    const subject = describeRecord(record);
    const lastOffset = lastOffsets.get(partition) ?? -1;
    if (offset <= lastOffset) yield { kind: "reordered", text: `${subject} follows offset ${lastOffset}` };
    lastOffsets.set(partition, offset);

    const write = writes.byValue.get(value);
    if (write === undefined) yield { kind: "phantom-record", text: `${subject} was never sent` };
    else if (seen.has(value)) yield { kind: "duplicate", text: `${subject} is a second copy` };
    else {
      seen.add(value);
      if (write.send.partition !== partition)
        yield { kind: "moved-record", text: `${subject} was sent to ${write.send.partition}` };
      else if (write.offset !== null && write.offset !== offset)
        yield { kind: "moved-record", text: `${subject} was acknowledged at offset ${write.offset}` };
      if (write.transaction?.committingAt === null)
        yield { kind: "aborted-read", text: `${subject} is visible, but its transaction was never committed` };
      const lane = `${write.send.producer} ${partition}`;
      if (write.index < (lastIndexes.get(lane) ?? -1))
        yield { kind: "reordered", text: `${subject} follows a record that its producer sent later` };
      lastIndexes.set(lane, write.index);
    }
  }
}

/** Checks that a final log has every promised record, and all or nothing of each transaction. */
export function* checkCompleteness({ records }: FinalLog, writes: Writes): Iterable<Anomaly> {
  const visible = new Set(records.map(({ value }) => value));
  for (const { send, transaction, isAcknowledged } of writes.byValue.values()) {
    const isPromised = transaction === null ? isAcknowledged : transaction.isCommitted;
    if (isPromised && !visible.has(send.value))
      yield { kind: "lost-record", text: `${send.value} is missing from ${send.partition}` };
  }
  for (const { client, number, writes: parts } of writes.transactions) {
    const count = parts.filter(({ send }) => visible.has(send.value)).length;
    if (count === 0 || count === parts.length) continue;
    const text = `${count} of the ${parts.length} records of transaction ${number} of ${client} are visible`;
    yield { kind: "torn-transaction", text };
  }
}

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
