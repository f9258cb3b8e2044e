import { isSafeInt64 } from "../../base/bytes.ts";
import type { Disk, Ports } from "../../ports/index.ts";
import { baseOffset, lastOffset, setBaseOffset } from "../../protocol/records/batch.ts";
import { LOG_SUFFIX, parseOffsetName } from "../../storage/files/file-names.ts";
import { type SegmentPart, scanSegment } from "./segment-scan.ts";

/** Damage that was found in the files of a log. */
export interface FileDamage {
  readonly file: string;
  /** Position in the file, in bytes; −1 if the damage is not in a particular place. */
  readonly position: number;
  /** First offset that cannot be read; −1 if unknown. */
  readonly from: number;
  /** End of the unreadable offsets (exclusive); −1 if unknown, and `from` if none are lost. */
  readonly to: number;
  readonly detail: string;
}

export type LogPart =
  | { readonly kind: "batch"; readonly bytes: Uint8Array }
  | { readonly kind: "damage"; readonly damage: FileDamage }
  /** Offsets that no file contains. Compaction also leaves such gaps. */
  | { readonly kind: "gap"; readonly file: string; readonly from: number; readonly to: number };

interface FilePart extends SegmentPart {
  readonly file: string;
}

/** Returns the paths of the segment files in a log's directory, oldest first. */
export function segmentFiles(disk: Disk, directory: string): string[] {
  return disk
    .list(directory)
    .filter(({ name, isDirectory }) => !isDirectory && offsetOfFile(name) >= 0)
    .map(({ name }) => `${directory}/${name}`);
}

/** Returns the offset in a segment file's name, or −1 if the file has another kind of name. */
export function offsetOfFile(path: string): number {
  // A segment that is kept for an undo has its range and size after the offset.
  const name = path.slice(path.lastIndexOf("/") + 1).replace(/-.+\.kept$/, LOG_SUFFIX);
  return parseOffsetName(name, LOG_SUFFIX);
}

/**
 * Yields the batches of a log's files in order, and everything that is wrong between them. No CRC
 * covers a batch's offset, so a batch whose offset does not fit is reported and renumbered.
 * `isContiguous` means that the log is never compacted.
 */
export function* walkLog(
  ports: Pick<Ports, "disk" | "digest">,
  files: readonly string[],
  isContiguous: boolean,
): Generator<LogPart> {
  let next = files.length === 0 ? -1 : offsetOfFile(files[0]);
  let damaged: FilePart[] = [];
  let isFirst = true;
  for (const [part, following] of withFollowing(partsOf(ports, files))) {
    if (part.batch === null) {
      damaged.push(part);
      continue;
    }
    const { file, position } = part;
    let bytes = part.batch;
    const expected = Math.max(0, next, position === 0 ? offsetOfFile(file) : 0);
    const mustContinue = isContiguous && damaged.length === 0 && next >= 0;
    if (!fits(bytes, expected, mustContinue, following?.batch ?? null)) {
      bytes = bytes.slice();
      setBaseOffset(bytes, 0, expected);
      const detail = "a batch has a wrong offset, but its records are intact";
      yield { kind: "damage", damage: { file, position, from: expected, to: expected, detail } };
    }
    const base = baseOffset(bytes, 0);
    if (damaged.length > 0) yield* damageOf(damaged, next, base);
    else if (base > next && !isFirst) yield { kind: "gap", file, from: next, to: base };
    yield { kind: "batch", bytes };
    damaged = [];
    isFirst = false;
    next = lastOffset(bytes, 0) + 1;
  }
  yield* damageOf(damaged, next, -1);
}

/** Returns whether a batch's offsets lie between `expected` and the following batch. */
function fits(batch: Uint8Array, expected: number, mustContinue: boolean, following: Uint8Array | null): boolean {
  const base = baseOffset(batch, 0);
  if (base === expected) return true;
  if (mustContinue || !isSafeInt64(batch, 0) || base < expected) return false;
  if (following === null) return true;
  const followingBase = baseOffset(following, 0);
  return followingBase > lastOffset(batch, 0) || followingBase <= expected;
}

function* damageOf(parts: readonly FilePart[], from: number, to: number): Generator<LogPart> {
  for (const { file, position, detail } of parts)
    yield { kind: "damage", damage: { file, position, from, to, detail } };
}

function* partsOf(ports: Pick<Ports, "disk" | "digest">, files: readonly string[]): Generator<FilePart> {
  for (const file of files) for (const part of scanSegment(ports, file)) yield { ...part, file };
}

function* withFollowing<T>(items: Iterable<T>): Generator<[T, T | null]> {
  let previous: T | null = null;
  for (const item of items) {
    if (previous !== null) yield [previous, item];
    previous = item;
  }
  if (previous !== null) yield [previous, null];
}
