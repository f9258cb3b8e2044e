/**
 * A record to merge. Records of one partition stay in the order of their offsets, even if their
 * timestamps decrease.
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

/** A request for records of one partition. */
export interface PartitionRequest {
  readonly partition: number;
  readonly offset: number;
  /** Maximum number of records. */
  readonly records: number;
}

export interface Part<T> {
  readonly records: readonly T[];
  /**
   * Offset at which to continue reading, past any gaps and control records. Equal to the requested
   * `offset` if nothing was returned.
   */
  readonly next: number;
}

/**
 * Reads from several partitions in parallel. Partitions that are missing from the result cannot be
 * read, and are not requested again.
 */
export type ReadRound<T> = (wanted: readonly PartitionRequest[]) => Promise<ReadonlyMap<number, Part<T>>>;

export interface Limits<T> {
  readonly records: number;
  /**
   * Size limit of the result, in bytes. The record that reaches the limit is the last one in the
   * result.
   */
  readonly bytes: number;
  bytesOf(record: T): number;
}

export interface Merged<T> {
  /** Merged records, oldest first. */
  readonly records: T[];
  /** Range of offsets in each partition that the result covers completely. */
  readonly windows: Range[];
  /** Partitions that could not be read completely. */
  readonly unread: number[];
}

/** Maximum number of consecutive rounds without any progress. */
const EMPTY_ROUNDS_MAX = 3;
/**
 * Factor by which the first request for a partition exceeds an equal share of the wanted records.
 */
const FIRST_SHARE_FACTOR = 2;
const FIRST_RECORDS_MIN = 4;

/** The state of one partition during a merge. */
interface Lane<T> {
  readonly partition: number;
  readonly from: number;
  readonly to: number;
  /** Records that were read but not merged yet, in offset order. */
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
 * Merges the first records of the ranges by timestamp. If timestamps are equal, the lower partition
 * comes first. Records of one partition stay in offset order, even if their timestamps decrease.
 */
export async function mergeForward<T extends Mergeable>(
  ranges: readonly Range[],
  limits: Limits<T>,
  read: ReadRound<T>,
): Promise<Merged<T>> {
  const lanes = lanesOf<T>(ranges, limits.records, ({ from }) => from);
  const needsRecords = (lane: Lane<T>): boolean => lane.waiting.length === 0 && lane.edge < lane.to && !lane.isUnread;
  const nextRequest = ({ partition, edge, requestSize }: Lane<T>): PartitionRequest => ({
    partition,
    offset: edge,
    records: requestSize,
  });
  const accept = (lane: Lane<T>, { records, next }: Part<T>): boolean => {
    if (next <= lane.edge) return false;
    lane.waiting = records.filter(({ offset }) => offset >= lane.edge && offset < lane.to);
    lane.edge = Math.min(next, lane.to);
    lane.requestSize = Math.min(lane.requestSize * 2, limits.records);
    return true;
  };
  const merged: T[] = [];
  for (let bytes = 0; merged.length < limits.records && bytes < limits.bytes; ) {
    await fillLanes({ lanes, needsRecords, nextRequest, accept }, read);
    const first = bestLane(lanes, ({ waiting }) => waiting[0], isBefore);
    if (first === null) break;
    const record = first.waiting.shift() as T;
    merged.push(record);
    bytes += limits.bytesOf(record);
  }
  const windows = lanes.map(({ partition, from, waiting, edge }) => ({
    partition,
    from,
    to: waiting[0]?.offset ?? edge,
  }));
  return { records: merged, windows, unread: unreadOf(lanes) };
}

/**
 * Merges the last records of the ranges like `mergeForward`. If timestamps decrease within a
 * partition, the order of records from different partitions can differ.
 */
export async function mergeBackward<T extends Mergeable>(
  ranges: readonly Range[],
  limits: Limits<T>,
  read: ReadRound<T>,
): Promise<Merged<T>> {
  const lanes = lanesOf<T>(ranges, limits.records, ({ to }) => to);
  const ready = new Map<Lane<T>, T[]>();
  for (const lane of lanes) ready.set(lane, []);
  const readyOf = (lane: Lane<T>): T[] => ready.get(lane) as T[];
  const sectionStart = (lane: Lane<T>): number => Math.max(lane.from, lane.edge - lane.requestSize);
  const needsRecords = (lane: Lane<T>): boolean =>
    readyOf(lane).length === 0 && lane.edge > lane.from && !lane.isUnread;
  const nextRequest = (lane: Lane<T>): PartitionRequest => {
    const offset = lane.at < 0 ? sectionStart(lane) : lane.at;
    return { partition: lane.partition, offset, records: limits.records };
  };
  const accept = (lane: Lane<T>, { records, next }: Part<T>): boolean => {
    const start = lane.at < 0 ? sectionStart(lane) : lane.at;
    if (next <= start) return false;
    for (const record of records) if (record.offset >= start && record.offset < lane.edge) lane.waiting.push(record);
    if (next < lane.edge) {
      lane.at = next;
      return true;
    }
    // The section was read completely. Drop records beyond the limit.
    const kept = lane.waiting.slice(-limits.records);
    lane.edge = kept.length < lane.waiting.length ? kept[0].offset : sectionStart(lane);
    ready.set(lane, kept);
    lane.waiting = [];
    lane.at = -1;
    // The section may have contained fewer records than offsets, so make the next section twice as
    // large.
    lane.requestSize *= 2;
    return true;
  };
  const merged: T[] = [];
  for (let bytes = 0; merged.length < limits.records && bytes < limits.bytes; ) {
    await fillLanes({ lanes, needsRecords, nextRequest, accept }, read);
    const last = bestLane(lanes, (lane) => readyOf(lane).at(-1), isAfter);
    if (last === null) break;
    const record = readyOf(last).pop() as T;
    merged.push(record);
    bytes += limits.bytesOf(record);
  }
  const windows = lanes.map((lane) => {
    const left = readyOf(lane).at(-1);
    return { partition: lane.partition, from: left === undefined ? lane.edge : left.offset + 1, to: lane.to };
  });
  return { records: merged.reverse(), windows, unread: unreadOf(lanes) };
}

interface LaneAccess<T> {
  readonly lanes: readonly Lane<T>[];
  needsRecords(lane: Lane<T>): boolean;
  nextRequest(lane: Lane<T>): PartitionRequest;
  /** Adds records that were read. Returns false if the read made no progress. */
  accept(lane: Lane<T>, part: Part<T>): boolean;
}

/**
 * Reads until each partition has a record to compare or has no more records. Each round requests
 * all partitions that need records.
 */
async function fillLanes<T>(
  { lanes, needsRecords, nextRequest, accept }: LaneAccess<T>,
  read: ReadRound<T>,
): Promise<void> {
  for (let empty = 0; ; ) {
    const toRead = lanes.filter(needsRecords);
    if (toRead.length === 0) return;
    if (empty === EMPTY_ROUNDS_MAX) {
      for (const lane of toRead) lane.isUnread = true;
      return;
    }
    const parts = await read(toRead.map(nextRequest));
    empty++;
    for (const lane of toRead) {
      const part = parts.get(lane.partition);
      if (part === undefined) lane.isUnread = true;
      else if (accept(lane, part)) empty = 0;
    }
  }
}

function lanesOf<T>(ranges: readonly Range[], records: number, edge: (range: Range) => number): Lane<T>[] {
  const requestSize = Math.min(
    records,
    Math.max(FIRST_RECORDS_MIN, Math.ceil((records * FIRST_SHARE_FACTOR) / Math.max(1, ranges.length))),
  );
  return ranges.map((range) => {
    const { partition, from, to } = range;
    return { partition, from, to, waiting: [], edge: edge(range), at: -1, requestSize, isUnread: false };
  });
}

function bestLane<T>(
  lanes: readonly Lane<T>[],
  candidateOf: (lane: Lane<T>) => T | undefined,
  isBetter: (a: T, b: T) => boolean,
): Lane<T> | null {
  let found: Lane<T> | null = null;
  let candidate: T | null = null;
  for (const lane of lanes) {
    const each = candidateOf(lane);
    if (each === undefined || (candidate !== null && !isBetter(each, candidate))) continue;
    found = lane;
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

function unreadOf(lanes: readonly Lane<unknown>[]): number[] {
  return lanes.filter(({ isUnread }) => isUnread).map(({ partition }) => partition);
}
