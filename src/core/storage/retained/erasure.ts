import type { Ports } from "../../ports/index.ts";
import { removeFile } from "../deletion/files.ts";
import { announceDeletion, type DeletionReason } from "../deletion/records.ts";
import { tryOnCopy } from "../files/on-disk.ts";
import { OWN_FILES } from "../files/own-files.ts";
import { KeptCopy } from "../kept/kept-copy.ts";
import type { Fate } from "./fate.ts";
import { COPY_KINDS, type StoredCopy } from "./retained-copy.ts";

/** What was erased of a copy. */
export interface Erasure {
  readonly copy: StoredCopy;
  readonly bytes: number;
  /** The folder that now only awaits its deletion; null if a part of the copy remains. */
  readonly leftover: string | null;
}

/**
 * Returns whether ordinary operation leaves such copies, so that their loss is worth no warning. Kafka Streams, for
 * one, deletes records all the time.
 */
export function isRoutine(copy: StoredCopy): boolean {
  if (copy instanceof KeptCopy) return copy.state.cause === "delete-records";
  return copy.kind === "cut-tail" || copy.kind === "spare";
}

/** Orders copies as they give way: what DeleteRecords removed, cut tails, spare logs, and the rest of the undo. */
export function byWorth(a: StoredCopy, b: StoredCopy): number {
  const rank = (copy: StoredCopy): number =>
    isRoutine(copy) ? ["removed", "cut-tail", "spare"].indexOf(copy.kind) : 3;
  return rank(a) - rank(b) || a.timeMs - b.timeMs;
}

/** Announces and erases a copy's records below `end`. The first `urgentBytes` are free on return. */
export function eraseCopy(ports: Ports, copy: StoredCopy, fate: Fate, end: number, urgentBytes: number): Erasure {
  const { disk, logger } = ports;
  const { topic, partition, path } = copy;
  const { isForUndo, mayBeLast } = COPY_KINDS[copy.kind];
  announceDeletion(ports, { topic, partition, highWatermark: 0 }, copy.fromOffset, end, reasonOf(fate, isForUndo));
  const isAll = end >= copy.toOffset;
  // The description outlives the records that give way, so that a restore can name what is missing.
  const remains = !isAll || (fate === "gives-way" && copy instanceof KeptCopy && copy.kind !== "deleted");
  let bytes = 0;
  for (const segment of copy.segments.filter(({ to }) => isAll || to <= end)) {
    const isUrgent = bytes < urgentBytes;
    // The log still owns the file of a segment that is about to join the copy.
    if ((isUrgent || remains) && segment.path.startsWith(`${path}/`))
      tryOnCopy(ports, path, () => removeFile(disk, segment.path, "retained", isUrgent));
    bytes += segment.bytes;
  }
  const fields = { topic, partition, bytes, path };
  if (mayBeLast) logger.warn("Deleting records that were set aside.", fields);
  else if (fate === "gives-way" && !isRoutine(copy))
    logger.warn("Data that was kept for an undo was erased early, because the disk is filling.", fields);
  if (remains) return { copy, bytes, leftover: null };
  // If the node is killed, its next start must not take the rest of the folder for a copy.
  const leftover = path.replace(/-stray$/, "-delete");
  const isUnmarked = tryOnCopy(ports, path, () => {
    removeFile(disk, `${path}/${OWN_FILES.kept.name}`, "marker");
    if (leftover !== path) disk.rename(path, leftover);
  });
  return { copy, bytes, leftover: isUnmarked ? leftover : path };
}

function reasonOf(fate: Fate, isForUndo: boolean): DeletionReason {
  if (fate === "purged") return "undo-purged";
  if (isForUndo) return fate === "gives-way" ? "undo-gave-way" : "undo-expired";
  return fate === "orphaned" ? "topic-deleted" : "set-aside-limit";
}
