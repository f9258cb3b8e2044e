import type { Uuid } from "../../base/uuid.ts";
import type { DiskFile, Ports } from "../../ports/index.ts";
import { batchBytes, lastOffset, partitionLeaderEpoch } from "../../protocol/records/batch.ts";
import {
  type BatchEnd,
  ENTRY_HEADER_BYTES,
  FRAME_HEADER_BYTES,
  frameLap,
  frameLength,
  isIntactFrame,
  JOURNAL_FILES,
  JOURNAL_FOLDER,
  paddedLength,
  readEntryHeader,
} from "./journal-format.ts";

/** Number of bytes to read in one step. This amount takes a few milliseconds. */
const STEP_BYTES = 1048576;

/** Record batches in a journal file. */
interface Piece {
  readonly file: DiskFile;
  readonly position: number;
  readonly length: number;
  readonly previous: BatchEnd;
}

/** Entries of one log, each of which continues the one before. */
interface Run {
  readonly pieces: Piece[];
  end: BatchEnd;
}

/** The batches that a journal has beyond the end of a log. */
export class JournalTail {
  readonly startOffset: number;
  readonly endOffset: number;
  /** The pieces that remain to be read, from last to first. */
  private readonly pieces: Piece[];

  constructor(pieces: Piece[], endOffset: number) {
    this.startOffset = pieces[0].previous.offset;
    this.pieces = pieces.reverse();
    this.endOffset = endOffset;
  }

  /** Returns the next batches; null once all are read. Throws DiskError. */
  next(): Uint8Array | null {
    const taken: Piece[] = [];
    let length = 0;
    while (this.pieces.length > 0 && length < STEP_BYTES) {
      taken.push(this.pieces.pop() as Piece);
      length += taken[taken.length - 1].length;
    }
    return length === 0 ? null : readPieces(taken, length);
  }

  *rest(): Generator<Uint8Array> {
    for (let batches = this.next(); batches !== null; batches = this.next()) yield batches;
  }
}

/** The journal that an earlier run has left. Call `step` until it returns true, and `close` at the end. */
export class StoredJournal {
  private readonly ports: Ports;
  private readonly files: DiskFile[] = [];
  /** The files that remain to be read, oldest lap first. */
  private readonly unread: { readonly file: DiskFile; readonly size: number; readonly lap: number }[] = [];
  private position = 0;
  private readonly runs = new Map<string, Run[]>();

  /** Opens the journal of a log directory, which may have none. Throws DiskError. */
  constructor(ports: Ports, directory: string) {
    this.ports = ports;
    for (const name of JOURNAL_FILES) {
      const path = `${directory}/${JOURNAL_FOLDER}/${name}`;
      if (!ports.disk.exists(path)) continue;
      const file = ports.disk.open(path, false);
      this.files.push(file);
      this.unread.push({ file, size: file.size(), lap: frameLap(read(file, 0, FRAME_HEADER_BYTES), 0) });
    }
    this.unread.sort((a, b) => a.lap - b.lap);
  }

  /**
   * Reads the next frames. Returns true once the journal is read. A lap ends at the first frame that is
   * torn, damaged or from an earlier lap. Only the inventory can tell whether anything was lost. Throws DiskError.
   */
  step(): boolean {
    if (this.unread.length === 0) return true;
    const { file, size, lap } = this.unread[0];
    const until = this.position + STEP_BYTES;
    while (this.position < until) {
      const { position } = this;
      const header = read(file, position, FRAME_HEADER_BYTES);
      const length = frameLength(header, 0);
      const isPlausible = frameLap(header, 0) === lap && length > FRAME_HEADER_BYTES && position + length <= size;
      const frame = isPlausible ? read(file, position, length) : null;
      if (frame === null || !isIntactFrame(this.ports.digest, frame, 0)) {
        this.unread.shift();
        this.position = 0;
        break;
      }
      this.addEntries(file, position, frame);
      this.position += paddedLength(length);
    }
    return false;
  }

  private addEntries(file: DiskFile, position: number, frame: Uint8Array): void {
    for (let at = FRAME_HEADER_BYTES; at < frame.length;) {
      const { topicId, partition, previous, length } = readEntryHeader(frame, at);
      at += ENTRY_HEADER_BYTES;
      const piece = { file, position: position + at, length, previous };
      const { end } = batchEnds(frame.subarray(at, at + length)).pop() as PlacedEnd;
      at += length;
      const key = `${topicId} ${partition}`;
      const runs = this.runs.get(key) ?? [];
      this.runs.set(key, runs);
      const run = runs.at(-1);
      if (run === undefined || !isSameEnd(run.end, previous)) runs.push({ pieces: [piece], end });
      else {
        run.pieces.push(piece);
        run.end = end;
      }
    }
  }

  /**
   * Returns the batches that were last written after the batch that ends at `end`; null if there are
   * none. Throws DiskError.
   */
  tailAfter(topicId: Uuid, partition: number, end: BatchEnd): JournalTail | null {
    for (const run of this.runs.get(`${topicId} ${partition}`)?.toReversed() ?? []) {
      if (isSameEnd(run.end, end)) return null;
      const index = run.pieces.findLastIndex(({ previous }) => previous.offset <= end.offset);
      const first = index < 0 || end.offset >= run.end.offset ? null : restAfter(run.pieces[index], end);
      if (first !== null) return new JournalTail([first, ...run.pieces.slice(index + 1)], run.end.offset);
    }
    return null;
  }

  /** Returns the entries of a log that `isLacking` selects, in the order of their writing; null if there are none. */
  select(topicId: Uuid, partition: number, isLacking: (from: number, end: BatchEnd) => boolean): JournalTail | null {
    const selected: Piece[] = [];
    let endOffset = 0;
    for (const run of this.runs.get(`${topicId} ${partition}`) ?? []) {
      for (const [index, piece] of isLacking(run.pieces[0].previous.offset, run.end) ? run.pieces.entries() : []) {
        const end = run.pieces[index + 1]?.previous ?? run.end;
        if (!isLacking(piece.previous.offset, end)) continue;
        selected.push(piece);
        endOffset = Math.max(endOffset, end.offset);
      }
    }
    return selected.length === 0 ? null : new JournalTail(selected, endOffset);
  }

  close(): void {
    for (const file of this.files.splice(0)) file.close();
  }
}

/** Returns the part of a piece that follows `end`; null if no batch ends there. */
function restAfter(piece: Piece, end: BatchEnd): Piece | null {
  if (isSameEnd(piece.previous, end)) return piece;
  const { file, position, length } = piece;
  const at = batchEnds(read(file, position, length)).find((each) => isSameEnd(each.end, end))?.at;
  return at === undefined ? null : { file, position: position + at, length: length - at, previous: end };
}

interface PlacedEnd {
  readonly at: number;
  readonly end: BatchEnd;
}

function batchEnds(batches: Uint8Array): PlacedEnd[] {
  const ends: PlacedEnd[] = [];
  for (let at = 0; at < batches.length;) {
    const end = { offset: lastOffset(batches, at) + 1, epoch: partitionLeaderEpoch(batches, at) };
    at += batchBytes(batches, at);
    ends.push({ at, end });
  }
  return ends;
}

function isSameEnd(one: BatchEnd, other: BatchEnd): boolean {
  return one.offset === other.offset && one.epoch === other.epoch;
}

/** Bytes beyond the end of the file read as zeros. */
function read(file: DiskFile, position: number, length: number): Uint8Array {
  const bytes = new Uint8Array(length);
  file.readSync(bytes, 0, length, position);
  return bytes;
}

function readPieces(pieces: readonly Piece[], total: number): Uint8Array {
  const bytes = new Uint8Array(total);
  let at = 0;
  for (const { file, position, length } of pieces) {
    file.readSync(bytes, at, length, position);
    at += length;
  }
  return bytes;
}
