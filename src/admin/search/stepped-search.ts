// Finds the oldest or newest matches in steps of one fetch per leader. All state is in the cursors, so the console's
// page can drive a search, and cancels it by not requesting the next step.

import { addReasons, type ReasonCount } from "./verdict.ts";

/** Maximum number of partitions in one step. */
export const MAX_STEP_PARTITIONS = 100;

/**
 * The state of one partition. The offsets from `first` to `low` and from `next` to `end` are unread. Fetches only
 * go forward, so a backward search reads a window up to `end`, and then opens the next one below `low`.
 */
export interface SearchCursor {
  readonly partition: number;
  first: number;
  low: number;
  next: number;
  end: number;
  /** Average size in the latest fetch, in bytes. */
  bytesPerOffset?: number;
  /** Timestamp of the furthest record read in the direction of the search. */
  timestamp?: number;
  /** Time of the first in a series of failed fetches, in ms since 1970. */
  failingSinceMs?: number;
}

export interface SearchOrder {
  readonly isNewestFirst: boolean;
  /** Maximum number of matches. */
  readonly limit: number;
}

export interface StepRequest extends SearchOrder {
  readonly cursors: readonly SearchCursor[];
  /** Id from the previous step, which reveals a recreated topic. */
  readonly topicId?: string | undefined;
}

export interface StepResult<T> {
  readonly topicId: string;
  readonly records: readonly T[];
  /** Cursors to continue with. Finished and unreadable partitions have none. */
  readonly cursors: readonly SearchCursor[];
  /** Number of offsets that the step has covered. */
  readonly offsets: number;
  /** Sentences about records that could not be searched. */
  readonly problems: readonly string[];
  /** The records for which the filter could not tell. */
  readonly undecided?: readonly ReasonCount[];
}

export interface SearchState<T> {
  readonly found: readonly T[];
  /** Number of offsets covered so far. */
  readonly done: number;
  readonly problems: readonly string[];
  /** The records for which the filter could not tell. */
  readonly undecided?: readonly ReasonCount[];
}

type OffsetRange = readonly [partition: number, from: number, to: number];

interface Placed {
  readonly partition: number;
  readonly offset: number;
  readonly timestamp: number;
}

/** Searches the ranges with `step`, and yields the state after each call. */
export async function* steppedSearch<T extends Placed>(
  ranges: readonly OffsetRange[],
  order: SearchOrder,
  step: (request: StepRequest) => Promise<StepResult<T>>,
): AsyncGenerator<SearchState<T>> {
  let cursors = ranges
    .filter(([, first, end]) => first < end)
    .map(([partition, first, end]): SearchCursor => {
      const start = order.isNewestFirst ? end : first;
      return { partition, first, low: start, next: start, end };
    });
  let state: SearchState<T> = { found: [], done: 0, problems: [] };
  let topicId: string | undefined;
  while (cursors.length > 0) {
    const result = await step({ ...order, topicId, cursors: cursors.splice(0, MAX_STEP_PARTITIONS) });
    topicId = result.topicId;
    state = {
      found: result.records.length === 0 ? state.found : firstMatches([...state.found, ...result.records], order),
      done: state.done + result.offsets,
      problems: [...new Set([...state.problems, ...result.problems])],
      undecided: addReasons(addReasons([], state.undecided), result.undecided),
    };
    const last = state.found.at(order.limit - 1);
    cursors = [...cursors, ...result.cursors].filter((each) => last === undefined || !hasPassed(each, last, order));
    yield state;
  }
}

/** Returns whether the unread records of a partition come after `last` in the result. */
function hasPassed({ partition, next, end, timestamp }: SearchCursor, last: Placed, order: SearchOrder): boolean {
  if (timestamp === undefined || (order.isNewestFirst && next < end)) return false;
  if (partition === last.partition) return true;
  return order.isNewestFirst ? timestamp <= last.timestamp : timestamp >= last.timestamp;
}

/** Merges partitions by timestamp, keeps the order within each, and returns the first `limit` records. */
export function firstMatches<T extends Placed>(records: readonly T[], { isNewestFirst, limit }: SearchOrder): T[] {
  const sign = isNewestFirst ? -1 : 1;
  let rank = 0;
  return records
    .toSorted((a, b) => sign * (a.partition - b.partition || a.offset - b.offset))
    .map((record, at, all) => {
      rank = Math.max(sign * record.timestamp, all[at - 1]?.partition === record.partition ? rank : -Infinity);
      return { record, rank };
    })
    .sort((a, b) => a.rank - b.rank)
    .slice(0, limit)
    .map(({ record }) => record);
}

/** Returns what is left of the ranges after a search has stopped at its limit with the matches `found`. */
export function rangesAfter(
  ranges: readonly OffsetRange[],
  found: readonly Placed[],
  isNewestFirst: boolean,
): OffsetRange[] {
  const last = new Map(found.map(({ partition, offset }) => [partition, offset]));
  return ranges
    .map(([partition, from, to]): OffsetRange => {
      const offset = last.get(partition);
      if (offset === undefined) return [partition, from, to];
      return isNewestFirst ? [partition, from, offset] : [partition, offset + 1, to];
    })
    .filter(([, from, to]) => from < to);
}
