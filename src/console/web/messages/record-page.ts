import { useQuery } from "@tanstack/react-query";
import { useMemo } from "react";
import type { PartFormats } from "../../../admin/search/part-formats";
import type { Loaded } from "../../read-summary";
import type { MergedSlice, Message, Slice } from "../../shapes";
import { ALL, fetchMerged, formatMergedFrom, isNewestFirst, parseMergedFrom } from "./merged";
import { fetchSlice, messagesPath } from "./tail";

const RECORDS_PER_PAGE = 100;
const RETRY_MS = 3000;
const NONE: readonly Message[] = [];

interface PageRequest {
  readonly topic: string;
  readonly partition: string;
  readonly from: string;
  readonly formats: PartFormats;
  /** Whether to load up to a megabyte of each field, as filters require. */
  readonly isWhole: boolean;
}

/** One page of records from a partition, or from all partitions. */
export interface RecordPage {
  /** Records in the order in which they are shown. */
  readonly records: readonly Message[];
  /** Description of the records; null until they have been loaded. */
  readonly loaded: Loaded | null;
  /** Values of `from` for the neighbouring pages; null if there is no such page. */
  readonly older: string | null;
  readonly newer: string | null;
  readonly problems: readonly string[];
  readonly merged: MergedSlice | undefined;
  readonly isPending: boolean;
  /** Whether the records are being reloaded with longer fields. */
  readonly isReloading: boolean;
  readonly error: unknown;
}

export function usePageOfRecords(
  { topic, partition, from, formats, isWhole }: PageRequest,
  isEnabled: boolean,
): RecordPage {
  const place = JSON.stringify([topic, partition, from]);
  const query = useQuery<Slice | MergedSlice>({
    queryKey: ["messages", place, isWhole, formats],
    queryFn: () =>
      partition === ALL
        ? fetchMerged({ topic, formats, ...parseMergedFrom(from), limit: RECORDS_PER_PAGE, whole: isWhole })
        : fetchSlice(messagesPath(topic, partition, from, RECORDS_PER_PAGE, isWhole), formats),
    enabled: isEnabled,
    // A topic that was just created, or has lost its leader, becomes readable by itself.
    refetchInterval: ({ state }) => (state.error !== null || state.data?.incomplete !== undefined) && RETRY_MS,
    // Keep showing the records while they are reloaded with longer fields for a filter.
    placeholderData: (old, previous) => (previous?.queryKey[1] === place ? old : undefined),
  });
  const { data, isPending, error } = query;
  const isReversed = isNewestFirst(from);
  const records = useMemo(() => (isReversed ? data?.records.toReversed() : data?.records) ?? NONE, [data, isReversed]);
  const state = { records, isPending, error, isReloading: query.isPlaceholderData };
  if (data === undefined) return { ...state, loaded: null, older: null, newer: null, problems: [], merged: undefined };
  return { ...state, ...("held" in data ? describeMerged(data) : describeSlice(data, Number(partition), from)) };
}

type Description = Pick<RecordPage, "loaded" | "older" | "newer" | "problems" | "merged">;

function describeMerged(slice: MergedSlice): Description {
  const { records, held, hasOlder, hasNewer, problems, merged, holding } = slice;
  return {
    loaded: { records: records.length, held, hasOlder, hasNewer, isPartial: problems.length > 0 || merged < holding },
    older: hasOlder ? formatMergedFrom("before", slice.low) : null,
    newer: hasNewer ? formatMergedFrom("after", slice.high) : null,
    problems,
    merged: slice,
  };
}

function describeSlice(
  { records, start, next, highWatermark, batchError, problems = [] }: Slice,
  partition: number,
  from: string,
): Description {
  const first = records[0]?.offset ?? next;
  const hasOlder = first > start && from !== "oldest";
  const hasNewer = next < highWatermark;
  // The neighbouring pages keep this page's order.
  const before = (end: number): string =>
    end >= highWatermark ? "newest" : formatMergedFrom("before", [[partition, end]]);
  const [older, newer] = isNewestFirst(from)
    ? [before(first), before(next + RECORDS_PER_PAGE)]
    : [String(Math.max(start, first - RECORDS_PER_PAGE)), String(next)];
  return {
    loaded: {
      records: records.length,
      held: highWatermark - start,
      hasOlder,
      hasNewer,
      isPartial: batchError !== null || problems.length > 0,
    },
    older: hasOlder ? older : null,
    newer: hasNewer ? newer : null,
    problems: batchError === null ? problems : [...problems, `A batch cannot be read: ${batchError}`],
    merged: undefined,
  };
}
