import type { Uuid } from "../../base/uuid.ts";
import type { Ports } from "../../ports/index.ts";
import { baseOffset, batchBytes, lastOffset, partitionLeaderEpoch } from "../../protocol/records/batch.ts";
import type { BatchEnd } from "../../storage/journal/journal-format.ts";
import { type JournalTail, StoredJournal } from "../../storage/journal/stored-journal.ts";
import type { LogPart } from "./log-walk.ts";

/** Returns what a journal has after one batch of a certain log. */
export type TailFinder = (end: BatchEnd) => JournalTail | null;

/** Reads the journal of a stopped node's directory. Close the result. Throws DiskError. */
export function readJournal(ports: Ports, directory: string): StoredJournal {
  const journal = new StoredJournal(ports, directory);
  while (!journal.step()) {}
  return journal;
}

export function tailFinder(journal: StoredJournal | null, topicId: Uuid | null, partition: number): TailFinder {
  return (end) => (topicId === null ? null : (journal?.tailAfter(topicId, partition, end) ?? null));
}

/** Yields the parts of a log, with the journal's batches in place of what a power failure has taken. */
export function* withJournal(parts: Iterable<LogPart>, findTail: TailFinder): Generator<LogPart> {
  let end: BatchEnd | null = null;
  let restoredEnd = -1;
  for (const part of parts) {
    if (part.kind !== "batch" && end !== null && restoredEnd < 0) restoredEnd = yield* batchesOf(findTail(end));
    if (part.kind === "batch") {
      if (baseOffset(part.bytes, 0) < restoredEnd) continue;
      end = { offset: lastOffset(part.bytes, 0) + 1, epoch: partitionLeaderEpoch(part.bytes, 0) };
    } else {
      const { from, to } = part.kind === "gap" ? part : part.damage;
      if (from < restoredEnd && to <= restoredEnd) continue;
    }
    yield part;
  }
  if (end !== null && restoredEnd < 0) yield* batchesOf(findTail(end));
}

/** Returns the end offset of the batches; −1 if there are none. */
function* batchesOf(tail: JournalTail | null): Generator<LogPart, number> {
  for (let bytes = tail?.next() ?? null; bytes !== null; bytes = tail?.next() ?? null) {
    for (let at = 0; at < bytes.length; at += batchBytes(bytes, at))
      yield { kind: "batch", bytes: bytes.subarray(at, at + batchBytes(bytes, at)) };
  }
  return tail?.endOffset ?? -1;
}
