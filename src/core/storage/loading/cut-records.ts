import { baseOffset, computeCrc, crc, lastOffset } from "../../protocol/records/batch.ts";
import { findNextBatch } from "../damage/next-batch.ts";
import type { JournalTail } from "../journal/stored-journal.ts";
import type { Log } from "../log.ts";
import { SegmentScan } from "../log-scan.ts";
import { type Cause, CUT_TAIL } from "../retained/copy-folders.ts";
import { type RecordSource, SetAsideFolder } from "../retained/set-aside-folder.ts";
import type { Segment } from "../segment.ts";

// A start cannot be certain that an intact batch was never acknowledged, so it sets aside those that it leaves out of
// a log. The functions throw DiskError.

const COPY_BYTES = 1048576;
const AFTER_DAMAGE: Cause = { kind: "set-aside", reason: "the log is damaged before them" };

/** The place at which a log is made to end. */
export interface Cut {
  readonly offset: number;
  /** The last segment that remains. Its `size` is the position of the cut. */
  readonly segment: Segment;
  /** End of the bytes in that segment's file that may be worth keeping. */
  readonly fileBytes: number;
  readonly later: readonly Segment[];
}

/** Sets aside the rest of the cut segment from its first intact batch on, and the later segments. */
export function setAsideCut(log: Log, { offset, segment, fileBytes, later }: Cut, isDamage: boolean): void {
  const moved = later.filter(({ size }) => size > 0);
  const position = firstIntactPosition(log, segment, offset, fileBytes);
  if (position === fileBytes && moved.length === 0) return;
  const [first, end] = offsetsOf(log, segment, position, fileBytes);
  const last = moved.at(-1);
  // No checksum covers a batch's offset, and the copy must not get the name of a moved file.
  const limit = moved[0]?.baseOffset ?? Number.MAX_SAFE_INTEGER;
  const from = position === fileBytes ? limit : first >= 0 && first < limit ? first : Math.min(offset, limit - 1);
  const to = last === undefined ? end : offsetsOf(log, last, 0, last.size)[1];
  const cause = isDamage && last !== undefined ? AFTER_DAMAGE : CUT_TAIL;
  const folder = new SetAsideFolder(log, from, to > from && Number.isSafeInteger(to) ? to : from, cause);
  folder.createNow(bytesOf(segment, position, fileBytes), moved);
}

/** Sets aside batches of a journal that is about to be removed. */
export function setAsideJournaled(log: RecordSource, tail: JournalTail | null): void {
  if (tail !== null) new SetAsideFolder(log, tail.startOffset, tail.endOffset, CUT_TAIL).createNow(tail.rest(), []);
}

/** Returns `limit` if no intact batch follows the end of the segment. */
function firstIntactPosition({ context }: Log, segment: Segment, minOffset: number, limit: number): number {
  const position = segment.size;
  const scan = new SegmentScan(context, segment, position, limit);
  if (scan.next() && crc(scan.bytes, scan.at) === computeCrc(context.ports.digest, scan.bytes, scan.at))
    return position;
  return (
    findNextBatch(context, segment, { position, limit, minOffset, maxOffset: minOffset + 2 ** 31 })?.position ?? limit
  );
}

/** Returns the first and the end offset that the headers in a part of a file give; −1 without a batch. */
function offsetsOf({ context }: Log, segment: Segment, position: number, limit: number): [number, number] {
  const scan = new SegmentScan(context, segment, position, limit);
  const offsets: [number, number] = [-1, -1];
  while (scan.next()) {
    if (scan.position === position) offsets[0] = baseOffset(scan.bytes, scan.at);
    offsets[1] = lastOffset(scan.bytes, scan.at) + 1;
  }
  return offsets;
}

function* bytesOf(segment: Segment, position: number, limit: number): Generator<Uint8Array> {
  const buffer = new Uint8Array(Math.min(COPY_BYTES, limit - position));
  for (let at = position; at < limit; at += buffer.length)
    yield buffer.subarray(0, segment.file.open(false).readSync(buffer, 0, Math.min(buffer.length, limit - at), at));
}
