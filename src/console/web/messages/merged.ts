import { useEffect, useRef, useState } from "react";
import type { PartFormats } from "../../../admin/search/part-formats";
import { MAX_MERGED_PARTITIONS, type MergedRequest, type MergedSlice, type PartitionOffset } from "../../shapes";
import { ask } from "../ui/api";
import { EMPTY_TAIL, MAX_TAIL_RECORDS, type Tail } from "./tail";

/** Value of `partition` in the page's URL that means all partitions. */
export const ALL = "all";

/** Number of records per live tail request. */
const REQUEST_RECORDS = 500;
const BUSY_MS = 100;
const IDLE_MS = 250;
/** Delay between requests if the topic has many partitions, in ms. */
const IDLE_MANY_MS = 1000;
const RETRY_MS = 1000;
/**
 * Maximum number of unread offsets across all partitions. If there are more, the live tail skips to
 * the newest records.
 */
const MAX_BEHIND = 2000;

type From = Pick<MergedRequest, "from" | "time" | "positions">;

/**
 * Parses the `from` value in the page's URL: `newest`, `oldest`, `time:MS`, or `before:` or
 * `after:` with an offset for each partition (`partition.offset_…`). Anything else means `newest`.
 */
export function parseMergedFrom(text: string): From {
  const [name, rest = ""] = text.split(":", 2);
  if (name === "oldest") return { from: "oldest" };
  if (name === "time" && Number.isFinite(Number(rest))) return { from: "time", time: Number(rest) };
  if (name === "before" || name === "after") return { from: name, positions: parsePositions(rest) };
  return { from: "newest" };
}

/** Returns whether `from` names offsets, which are meaningless in other partitions. */
export function isPositioned(from: string): boolean {
  return /^(\d+$|before:|after:)/.test(from);
}

/** Returns whether the list and the search begin with the newest record. */
export function isNewestFirst(from: string): boolean {
  return from === "newest" || from.startsWith("before:");
}

/** Returns the `from` value for a URL that shows the same records again. */
export function formatMergedFrom(name: "before" | "after", positions: readonly PartitionOffset[]): string {
  return `${name}:${positions.map(([partition, offset]) => `${partition}.${offset}`).join("_")}`;
}

function parsePositions(text: string): PartitionOffset[] {
  return [...text.matchAll(/(\d+)\.(\d+)/g)].map(([, partition, offset]) => [Number(partition), Number(offset)]);
}

export function fetchMerged(request: MergedRequest & { readonly formats: PartFormats }): Promise<MergedSlice> {
  return ask<MergedSlice>("/api/messages/merged", request);
}

/**
 * Tails all partitions of a topic, each from its own offset. Also counts the offsets that were
 * skipped or deleted.
 */
export function useMergedTail(on: boolean, topic: string, formats: PartFormats): Tail {
  const [state, setState] = useState<Tail>(EMPTY_TAIL);
  const known = useRef<Map<number, number> | null>(null);
  useEffect(() => {
    if (!on) return;
    let isOver = false;
    let mustSkip = false;
    known.current = null;
    let topicId: string | null = null;
    setState(EMPTY_TAIL);
    const round = async (): Promise<number> => {
      const positions = known.current;
      const isNewest = positions === null || mustSkip;
      const where = isNewest ? ({ from: "newest" } as const) : ({ from: "after", positions: [...positions] } as const);
      const slice = await fetchMerged({ topic, formats, ...where, follow: true, limit: REQUEST_RECORDS });
      if (isOver) return 0;
      const isRecreated = topicId !== null && slice.topicId !== topicId;
      topicId = slice.topicId;
      if (isRecreated) {
        // The topic was recreated. A partition without a known offset is read from its start.
        known.current = new Map();
        mustSkip = false;
        setState(EMPTY_TAIL);
        return 0;
      }
      const records = slice.records.filter(({ partition, offset }) => offset >= (positions?.get(partition) ?? 0));
      const lost = slice.gone + (positions !== null && isNewest ? countSkipped(slice, positions) : 0);
      known.current = new Map([...(positions ?? []), ...slice.high]);
      mustSkip = slice.ahead > MAX_BEHIND;
      const error = slice.problems.length === 0 ? null : new Error(slice.problems.join(" "));
      setState((old) => {
        if (records.length === 0 && lost === 0)
          return errorMessage(old.error) === errorMessage(error) ? old : { ...old, error };
        const all = [...records.reverse(), ...old.records];
        return {
          records: all.slice(0, MAX_TAIL_RECORDS),
          seen: old.seen + records.length + lost,
          dropped: old.dropped + Math.max(0, all.length - MAX_TAIL_RECORDS) + lost,
          hasSkipped: old.hasSkipped || lost > 0,
          error,
        };
      });
      if (records.length > 0 || mustSkip) return BUSY_MS;
      return slice.partitions > MAX_MERGED_PARTITIONS ? IDLE_MANY_MS : IDLE_MS;
    };
    const follow = async (): Promise<void> => {
      while (!isOver) {
        let pauseMs: number;
        try {
          pauseMs = await round();
        } catch (error) {
          // Keep the known offsets, so that no records are missed once the server responds again.
          setState((old) => ({ ...old, error }));
          pauseMs = RETRY_MS;
        }
        await new Promise((done) => setTimeout(done, pauseMs));
      }
    };
    void follow();
    return () => {
      isOver = true;
    };
  }, [on, topic, formats]);
  return state;
}

function errorMessage(error: unknown): string {
  return error instanceof Error ? error.message : "";
}

/**
 * Returns the total number of offsets skipped by jumping from `positions` to the newest records.
 */
function countSkipped(slice: MergedSlice, positions: ReadonlyMap<number, number>): number {
  const low = new Map(slice.low);
  let sum = 0;
  for (const [partition, end] of slice.high)
    sum += Math.max(0, (low.get(partition) ?? end) - (positions.get(partition) ?? 0));
  return sum;
}
