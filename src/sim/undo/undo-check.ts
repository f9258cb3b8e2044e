import type { Task } from "../../core/base/tasks.js";
import { AbortedBatches } from "../../core/client/aborted-batches.js";
import { Apis } from "../../core/protocol/apis.js";
import { lastOffset } from "../../core/protocol/records/batch.js";
import { RecordCursor } from "../../core/protocol/records/cursor.js";
import { Violation } from "../checkers/violation.js";
import { SIM_COMPRESSION } from "../ports.js";
import { readRecords, splitBatches } from "../workload/records.js";
import type { TaskClient } from "./task-client.js";
import type { SentRecord } from "./undo-load.js";

export interface RestoredRecord {
  readonly offset: number;
  readonly isAborted: boolean;
}

/** Reads a restored partition from `from` to its end. Returns its records by value. */
export function* readRestored(
  client: TaskClient,
  topic: string,
  partition: number,
  [from, to]: readonly [number, number],
): Task<Map<string, RestoredRecord>> {
  const found = new Map<string, RestoredRecord>();
  for (let fetchOffset = from; fetchOffset < to; ) {
    const topics = [{ topic, partitions: [{ partition, fetchOffset, partitionMaxBytes: 1 << 20 }] }];
    const { records, abortedTransactions } = yield* client.until(function* () {
      const link = yield* client.leaderOf(topic, partition);
      const body = { topics, isolationLevel: 1, minBytes: 1, maxWaitMs: 200 };
      const fetched = (yield* client.call(link, Apis.Fetch, 12, body))?.responses[0]?.partitions[0];
      // The client's memory is reused.
      return fetched?.errorCode === 0 && !!fetched.records?.length && { ...fetched, records: fetched.records.slice() };
    });
    const aborted = new AbortedBatches(abortedTransactions ?? [], new RecordCursor(SIM_COMPRESSION));
    for (const batch of splitBatches(records)) {
      const isAborted = aborted.has(batch, 0);
      for (const { offset, value } of readRecords(batch, [], fetchOffset)) {
        if (found.has(value)) throw new Violation(61, `${topic}-${partition} has the record at ${offset} twice`);
        found.set(value, { offset, isAborted });
      }
      fetchOffset = lastOffset(batch, 0) + 1;
    }
  }
  return found;
}

/**
 * Checks invariant 61 for one partition: the acknowledged records of the offsets `[from, to)` are restored there, and
 * no record is visible whose transaction was aborted. `mayAbort` allows a committed one to be restored as aborted.
 */
export function checkRestored(
  name: string,
  sent: ReadonlyMap<string, SentRecord>,
  found: ReadonlyMap<string, RestoredRecord>,
  [from, to]: readonly [number, number],
  mayAbort: boolean,
): void {
  const fail = (offset: number, what: string): never => {
    throw new Violation(61, `${name}: the record at offset ${offset} ${what}`, name, offset);
  };
  for (const [value, { offset, isAborted }] of found) {
    const record = sent.get(value) ?? fail(offset, "was never sent to this partition");
    if (record.offset >= 0 && record.offset !== offset) fail(offset, `was acknowledged at ${record.offset}`);
    if (record.fate.visibility === "hidden" && !isAborted) fail(offset, "is visible, but was never committed");
    if (record.fate.visibility === "visible" && isAborted && !mayAbort) fail(offset, "was committed, but is aborted");
  }
  for (const [value, { offset }] of sent)
    if (offset >= from && offset < to && !found.has(value)) fail(offset, "was acknowledged, but is not restored");
}
