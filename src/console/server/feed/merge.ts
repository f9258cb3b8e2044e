/**
 * A record to merge. Records within a partition stay in offset order, even if their timestamps
 * decrease.
 */
export interface Mergeable {
  readonly partition: number;
  readonly offset: number;
  readonly timestamp: number;
}

/** Offsets of one partition, from `from` (inclusive) to `to` (exclusive). */
export interface Range {
  readonly partition: number;
  readonly from: number;
  readonly to: number;
}

/** A request for records from one partition. */
export interface PartitionRequest {
  readonly partition: number;
  readonly offset: number;
  /** Maximum number of records. */
  readonly records: number;
}

export interface PartitionRead<T> {
  readonly records: readonly T[];
  /**
   * Offset at which to continue reading, past any gaps and control records. Equal to the requested
   * `offset` if nothing was returned.
   */
  readonly next: number;
}

/**
 * Reads from several partitions in parallel. A partition that is missing from the result counts as
 * unreadable and is not requested again.
 */
export type ReadRound<T> = (wanted: readonly PartitionRequest[]) => Promise<ReadonlyMap<number, PartitionRead<T>>>;

export interface Limits<T> {
  readonly records: number;
  /**
   * Size limit of the result, in bytes. The record that reaches the limit is the last one in the
   * result.
   */
  readonly bytes: number;
  bytesOf(record: T): number;
}

export interface MergeResult<T> {
  /** Merged records, oldest first. */
  readonly records: T[];
  /** Range of offsets in each partition that the result covers completely. */
  readonly windows: Range[];
  /** Partitions that could not be read completely. */
  readonly unread: number[];
}

/** Maximum number of consecutive rounds without any progress. */
const MAX_EMPTY_ROUNDS = 3;
/** The first request for a partition asks for this multiple of an equal share of the records. */
const FIRST_SHARE_FACTOR = 2;
const MIN_FIRST_RECORDS = 4;
/** Maximum number of records by which the first request exceeds the equal share. */
const MAX_FIRST_EXTRA = 200;

/** The state of one partition during a merge. */
interface PartitionCursor<T> {
  readonly partition: number;
  readonly from: number;
  readonly to: number;
  /** Records that have been read but not yet merged, in offset order. */
  waiting: T[];
  /**
   * Boundary of the offsets read so far. All offsets below it have been read when merging forward,
   * and all offsets from it onwards when merging backward.
   */
  edge: number;
  /**
   * When merging backward, the next offset to read in the current section; −1 if no section is in
   * progress.
   */
  at: number;
  /** Number of records (forward) or offsets (backward) to request next. */
  requestSize: number;
  isUnread: boolean;
}

/**
 * Merges the first records of the ranges by timestamp. If timestamps are equal, the lower-numbered
 * partition comes first. Records within a partition stay in offset order, even if their timestamps
 * decrease.
 */
export async function mergeForward<T extends Mergeable>(
  ranges: readonly Range[],
  limits: Limits<T>,
  read: ReadRound<T>,
): Promise<MergeResult<T>> {
  const cursors = createCursors<T>(ranges, limits.records, ({ from }) => from);
  const needsRecords = (cursor: PartitionCursor<T>): boolean =>
    cursor.waiting.length === 0 && cursor.edge < cursor.to && !cursor.isUnread;
  const nextRequest = ({ partition, edge, requestSize }: PartitionCursor<T>): PartitionRequest => ({
    partition,
    offset: edge,
    records: requestSize,
  });
  const accept = (cursor: PartitionCursor<T>, { records, next }: PartitionRead<T>): boolean => {
    if (next <= cursor.edge) return false;
    cursor.waiting = records.filter(({ offset }) => offset >= cursor.edge && offset < cursor.to);
    cursor.edge = Math.min(next, cursor.to);
    cursor.requestSize = Math.min(cursor.requestSize * 2, limits.records);
    return true;
  };
  const merged: T[] = [];
  for (let bytes = 0; merged.length < limits.records && bytes < limits.bytes;) {
    await fillCursors({ cursors, needsRecords, nextRequest, accept }, read);
    const first = bestCursor(cursors, ({ waiting }) => waiting[0], isBefore);
    if (first === null) break;
    const record = first.waiting.shift() as T;
    merged.push(record);
    bytes += limits.bytesOf(record);
  }
  const windows = cursors.map(({ partition, from, waiting, edge }) => ({
    partition,
    from,
    to: waiting[0]?.offset ?? edge,
  }));
  return { records: merged, windows, unread: unreadPartitions(cursors) };
}

/**
 * Merges the last records of the ranges. The order is the same as in `mergeForward`, except that
 * partitions may be interleaved differently if timestamps decrease within one of them.
 */
export async function mergeBackward<T extends Mergeable>(
  ranges: readonly Range[],
  limits: Limits<T>,
  read: ReadRound<T>,
): Promise<MergeResult<T>> {
  const cursors = createCursors<T>(ranges, limits.records, ({ to }) => to);
  const ready = new Map<PartitionCursor<T>, T[]>();
  for (const cursor of cursors) ready.set(cursor, []);
  const readyOf = (cursor: PartitionCursor<T>): T[] => ready.get(cursor) as T[];
  const sectionStart = (cursor: PartitionCursor<T>): number => Math.max(cursor.from, cursor.edge - cursor.requestSize);
  const needsRecords = (cursor: PartitionCursor<T>): boolean =>
    readyOf(cursor).length === 0 && cursor.edge > cursor.from && !cursor.isUnread;
  const nextRequest = (cursor: PartitionCursor<T>): PartitionRequest => {
    const offset = cursor.at < 0 ? sectionStart(cursor) : cursor.at;
    return { partition: cursor.partition, offset, records: limits.records };
  };
  const accept = (cursor: PartitionCursor<T>, { records, next }: PartitionRead<T>): boolean => {
    const start = cursor.at < 0 ? sectionStart(cursor) : cursor.at;
    if (next <= start) return false;
    for (const record of records)
      if (record.offset >= start && record.offset < cursor.edge) cursor.waiting.push(record);
    if (next < cursor.edge) {
      cursor.at = next;
      return true;
    }
    // The section was read completely. Drop records beyond the limit.
    const kept = cursor.waiting.slice(-limits.records);
    cursor.edge = kept.length < cursor.waiting.length ? kept[0].offset : sectionStart(cursor);
    ready.set(cursor, kept);
    cursor.waiting = [];
    cursor.at = -1;
    // The section may have contained fewer records than offsets, so make the next section twice as
    // large.
    cursor.requestSize *= 2;
    return true;
  };
  const merged: T[] = [];
  for (let bytes = 0; merged.length < limits.records && bytes < limits.bytes;) {
    await fillCursors({ cursors, needsRecords, nextRequest, accept }, read);
    const last = bestCursor(cursors, (cursor) => readyOf(cursor).at(-1), isAfter);
    if (last === null) break;
    const record = readyOf(last).pop() as T;
    merged.push(record);
    bytes += limits.bytesOf(record);
  }
  const windows = cursors.map((cursor) => {
    const left = readyOf(cursor).at(-1);
    return { partition: cursor.partition, from: left === undefined ? cursor.edge : left.offset + 1, to: cursor.to };
  });
  return { records: merged.reverse(), windows, unread: unreadPartitions(cursors) };
}

interface CursorAccess<T> {
  readonly cursors: readonly PartitionCursor<T>[];
  needsRecords(cursor: PartitionCursor<T>): boolean;
  nextRequest(cursor: PartitionCursor<T>): PartitionRequest;
  /** Adds records that were read. Returns false if the read made no progress. */
  accept(cursor: PartitionCursor<T>, part: PartitionRead<T>): boolean;
}

/**
 * Reads until every partition either has a record to compare or is exhausted. Each round fetches
 * from all partitions that need records.
 */
async function fillCursors<T>(
  { cursors, needsRecords, nextRequest, accept }: CursorAccess<T>,
  read: ReadRound<T>,
): Promise<void> {
  for (let empty = 0; ;) {
    const toRead = cursors.filter(needsRecords);
    if (toRead.length === 0) return;
    if (empty === MAX_EMPTY_ROUNDS) {
      for (const cursor of toRead) cursor.isUnread = true;
      return;
    }
    const parts = await read(toRead.map(nextRequest));
    empty++;
    for (const cursor of toRead) {
      const part = parts.get(cursor.partition);
      if (part === undefined) cursor.isUnread = true;
      else if (accept(cursor, part)) empty = 0;
    }
  }
}

function createCursors<T>(
  ranges: readonly Range[],
  records: number,
  edge: (range: Range) => number,
): PartitionCursor<T>[] {
  const share = records / Math.max(1, ranges.length);
  const wanted = Math.ceil(Math.min(share * FIRST_SHARE_FACTOR, share + MAX_FIRST_EXTRA));
  const requestSize = Math.min(records, Math.max(MIN_FIRST_RECORDS, wanted));
  return ranges.map((range) => {
    const { partition, from, to } = range;
    return { partition, from, to, waiting: [], edge: edge(range), at: -1, requestSize, isUnread: false };
  });
}

function bestCursor<T>(
  cursors: readonly PartitionCursor<T>[],
  candidateOf: (cursor: PartitionCursor<T>) => T | undefined,
  isBetter: (a: T, b: T) => boolean,
): PartitionCursor<T> | null {
  let found: PartitionCursor<T> | null = null;
  let candidate: T | null = null;
  for (const cursor of cursors) {
    const each = candidateOf(cursor);
    if (each === undefined || (candidate !== null && !isBetter(each, candidate))) continue;
    found = cursor;
    candidate = each;
  }
  return found;
}

function isBefore(a: Mergeable, b: Mergeable): boolean {
  return a.timestamp === b.timestamp ? a.partition < b.partition : a.timestamp < b.timestamp;
}

function isAfter(a: Mergeable, b: Mergeable): boolean {
  return a.timestamp === b.timestamp ? a.partition > b.partition : a.timestamp > b.timestamp;
}

function unreadPartitions(cursors: readonly PartitionCursor<unknown>[]): number[] {
  return cursors.filter(({ isUnread }) => isUnread).map(({ partition }) => partition);
}
