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
  | { readonly kind: "gap"; readonly from: number; readonly to: number }
  | Extract<LogPart, { kind: "damage" }>;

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
  const uncommitted = onlyCommitted ? uncommittedBatches(ports, walk()) : new Set<number>();
  for (const part of walk()) {
    if (part.kind !== "batch") {
      yield part;
      continue;
    }
    const { bytes } = part;
    let from = baseOffset(bytes, 0);
    if (isControl(bytes, 0) || uncommitted.has(from)) continue;
    if (recordCount(bytes, 0) === 0) yield { kind: "gap", from, to: lastOffset(bytes, 0) + 1 };
    cursor.reset(bytes, 0);
    while (cursor.next()) {
      from = cursor.offset + 1;
      yield { kind: "record", cursor };
    }
    if (cursor.flaw !== null) yield { kind: "undecodable", from, to: lastOffset(bytes, 0) + 1, detail: cursor.flaw };
  }
}

/** Returns the base offsets of the batches in aborted and unfinished transactions. */
function uncommittedBatches(ports: ReadPorts, parts: Iterable<LogPart>): Set<number> {
  const cursor = new RecordCursor(ports.compression);
  const found = new Set<number>();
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
      if (controlTypeAt(cursor, bytes, 0) === ControlType.COMMIT) for (const offset of batches) found.delete(offset);
      open.delete(producer);
    } else {
      found.add(baseOffset(bytes, 0));
      batches.push(baseOffset(bytes, 0));
      open.set(producer, batches);
    }
  }
  return found;
}
