import type { Ports } from "../../ports/index.ts";
import {
  baseOffset,
  isControl,
  isTransactional,
  lastOffset,
  producerId,
  recordCount,
} from "../../protocol/records/batch.ts";
import { ControlType, controlTypeAt } from "../../protocol/records/control.ts";
import { RecordCursor } from "../../protocol/records/cursor.ts";
import { type TailFinder, withJournal } from "./journal-walk.ts";
import { type LogPart, walkLog } from "./log-walk.ts";

export type StoredPart =
  /** A record. The cursor is positioned at it until the next part is requested. */
  | { readonly kind: "record"; readonly cursor: RecordCursor }
  /** An intact batch whose records cannot be decoded. */
  | { readonly kind: "undecodable"; readonly from: number; readonly to: number; readonly detail: string }
  /** A batch that is left out, because its transaction was aborted or has no marker in the files. */
  | { readonly kind: Outcome; readonly from: number; readonly to: number; readonly records: number }
  | { readonly kind: "gap"; readonly from: number; readonly to: number }
  | Extract<LogPart, { kind: "damage" }>;

type Outcome = "aborted" | "unfinished";
type ReadPorts = Pick<Ports, "disk" | "digest" | "compression">;

/**
 * Yields the records in segment files, and everything that is wrong between them. With
 * `onlyCommitted`, omits the records of transactions whose commit marker is not in the files.
 */
export function* storedRecords(
  ports: ReadPorts,
  files: readonly string[],
  onlyCommitted: boolean,
  findTail: TailFinder = () => null,
): Generator<StoredPart> {
  const walk = (): Iterable<LogPart> => withJournal(walkLog(ports, files, false), findTail);
  const cursor = new RecordCursor(ports.compression);
  const uncommitted = onlyCommitted ? uncommittedBatches(ports, walk()) : new Map<number, Outcome>();
  for (const part of walk()) {
    if (part.kind !== "batch") {
      yield part;
      continue;
    }
    const { bytes } = part;
    let from = baseOffset(bytes, 0);
    if (isControl(bytes, 0)) continue;
    const outcome = uncommitted.get(from);
    if (outcome !== undefined) {
      yield { kind: outcome, from, to: lastOffset(bytes, 0) + 1, records: recordCount(bytes, 0) };
      continue;
    }
    if (recordCount(bytes, 0) === 0) yield { kind: "gap", from, to: lastOffset(bytes, 0) + 1 };
    cursor.reset(bytes, 0);
    while (cursor.next()) {
      from = cursor.offset + 1;
      yield { kind: "record", cursor };
    }
    if (cursor.flaw !== null) yield { kind: "undecodable", from, to: lastOffset(bytes, 0) + 1, detail: cursor.flaw };
  }
}

/** Returns the outcomes of the batches that are not known to be committed, by base offset. */
function uncommittedBatches(ports: ReadPorts, parts: Iterable<LogPart>): Map<number, Outcome> {
  const cursor = new RecordCursor(ports.compression);
  const found = new Map<number, Outcome>();
  const open = new Map<number, number[]>();
  for (const part of parts) {
    // A damaged batch may have been an abort marker, so a later commit says nothing about the
    // batches before it.
    if (part.kind === "damage" && part.damage.from !== part.damage.to) open.clear();
    if (part.kind !== "batch" || !isTransactional(part.bytes, 0)) continue;
    const { bytes } = part;
    const producer = producerId(bytes, 0);
    const batches = open.get(producer) ?? [];
    if (isControl(bytes, 0)) {
      const isCommit = controlTypeAt(cursor, bytes, 0) === ControlType.COMMIT;
      for (const offset of batches) {
        if (isCommit) found.delete(offset);
        else found.set(offset, "aborted");
      }
      open.delete(producer);
    } else {
      found.set(baseOffset(bytes, 0), "unfinished");
      batches.push(baseOffset(bytes, 0));
      open.set(producer, batches);
    }
  }
  return found;
}
