import { nameOf, type TopicPartition } from "../../core/base/topic-partition.ts";
import { Failure } from "../../runtime/failure.ts";
import type { RecordPorts } from "../client/client-runtime.ts";
import { EARLIEST, LATEST, offsetsAt } from "../records/partition-offsets.ts";
import { type ReadOptions, requireTopic } from "../records/record-reader.ts";
import type { RecordSource } from "../records/record-source.ts";
import { type StepOptions, searchStep } from "./search-step.ts";
import { MAX_STEP_PARTITIONS, type SearchCursor } from "./stepped-search.ts";

const RETRY_LIMIT_MS = 60_000;

type ReaderOptions = Pick<
  ReadOptions,
  "partitions" | "from" | "to" | "isolation" | "stop" | "onGap" | "onHeldBack" | "onStorageError" | "prepare"
>;

export interface SearchOptions extends Partial<ReaderOptions> {
  /** Default: all records match. */
  readonly matches?: StepOptions["matches"];
  readonly skips?: NonNullable<StepOptions["skips"]>;
  /** Time of the first record to read in each partition, in ms since 1970. */
  readonly since?: number | undefined;
  /** Called between fetches with the number of offsets that were searched, and of all offsets to search. */
  readonly onProgress?: (progress: { readonly done: number; readonly total: number }) => void;
}

/** The offsets that remain to be searched, by partition. */
export interface SearchBounds {
  readonly next: ReadonlyMap<number, number>;
  readonly ends: ReadonlyMap<number, number>;
}

/**
 * Calls `onMatch` for each existing record that matches, in offset order within each partition, until it
 * returns false. Pass the result as `from` and `to` to continue.
 */
export async function searchRecords(
  admin: RecordSource,
  topic: string,
  ports: RecordPorts,
  options: SearchOptions,
  onMatch: NonNullable<StepOptions["onMatch"]>,
): Promise<SearchBounds> {
  const { matches = () => true, onProgress, stop } = options;
  const { next: from, ends } = await searchBounds(admin, topic, options);
  const cursors = [...from]
    .map(
      ([partition, first]): SearchCursor => ({
        partition,
        first,
        low: first,
        next: first,
        end: ends.get(partition) ?? 0,
      }),
    )
    .filter(({ next, end }) => next < end);
  const reached = (): Map<number, number> =>
    new Map([...ends, ...cursors.map(({ partition, next }) => [partition, next] as const)]);
  const storageErrors = new Set<string>();
  let wantsMore = true;
  const step: Omit<StepOptions, "cursors"> = {
    ...options,
    matches,
    isNewestFirst: false,
    limit: 0,
    retryLimitMs: RETRY_LIMIT_MS,
    async onMatch(record) {
      wantsMore = await onMatch(record);
      return wantsMore;
    },
    onStorageError(text) {
      if (!storageErrors.has(text)) options.onStorageError?.(text);
      storageErrors.add(text);
    },
  };
  for (let topicId: string | undefined; cursors.length > 0 && wantsMore && stop?.() !== true;) {
    const result = await searchStep(admin, topic, ports, {
      ...step,
      topicId,
      cursors: cursors.splice(0, MAX_STEP_PARTITIONS),
    });
    if (result.problems.length > 0) throw new Failure(`Topic ${topic}: ${result.problems[0]}`);
    topicId = result.topicId;
    cursors.push(...result.cursors);
    onProgress?.({ done: distance(from, reached()), total: distance(from, ends) });
  }
  return { next: reached(), ends };
}

/**
 * Returns the offsets that a search must read. A filter's `until` cannot lower the ends, because a later
 * record may have an earlier timestamp.
 */
export async function searchBounds(
  admin: RecordSource,
  topic: string,
  { since = 0, partitions, from, to, isolation }: SearchOptions,
): Promise<SearchBounds> {
  const places = await placesOf(admin, topic, partitions);
  // The ends come first, so that a record that arrives between the two requests is not skipped.
  const latest = await offsetsAt(admin, places, LATEST, isolation);
  const starts = await offsetsAt(admin, places, since > 0 ? since : EARLIEST, isolation);
  const bounds = { next: new Map<number, number>(), ends: new Map<number, number>() };
  for (const place of places) {
    const { partition } = place;
    const start = starts.get(nameOf(place)) as number;
    const end = Math.min(to?.get(partition) ?? Infinity, latest.get(nameOf(place)) as number);
    bounds.next.set(partition, start < 0 ? end : Math.min(end, Math.max(start, from?.get(partition) ?? 0)));
    bounds.ends.set(partition, end);
  }
  return bounds;
}

/** Returns a sentence for each partition in which an open transaction hides records from `read_committed`. */
export async function openTransactionNotes(
  admin: RecordSource,
  topic: string,
  partitions?: readonly number[] | null,
): Promise<string[]> {
  const held = await heldPartitions(admin, topic, partitions);
  return held.map(({ partition, offset }) => openTransactionNote(topic, partition, offset));
}

/** Returns the partitions in which an open transaction hides records, each with the first hidden offset. */
export async function heldPartitions(
  admin: RecordSource,
  topic: string,
  partitions?: readonly number[] | null,
): Promise<(TopicPartition & { readonly offset: number })[]> {
  const places = await placesOf(admin, topic, partitions);
  const highWatermarks = await offsetsAt(admin, places, LATEST);
  const stable = await offsetsAt(admin, places, LATEST, "read_committed");
  return places
    .map((place) => ({ ...place, offset: stable.get(nameOf(place)) as number }))
    .filter((each) => each.offset < (highWatermarks.get(nameOf(each)) as number));
}

export function openTransactionNote(topic: string, partition: number, offset: number): string {
  return `An open transaction hides the records of ${topic} from ${partition}@${offset} on.`;
}

async function placesOf(
  admin: RecordSource,
  topic: string,
  partitions?: readonly number[] | null,
): Promise<TopicPartition[]> {
  const all = (await requireTopic(admin, topic)).partitions.map((each) => each.partitionIndex);
  return [...new Set(partitions ?? all)].map((partition) => ({ topic, partition }));
}

function distance(from: ReadonlyMap<number, number>, to: ReadonlyMap<number, number>): number {
  return [...from].reduce((sum, [partition, offset]) => sum + (to.get(partition) ?? offset) - offset, 0);
}
