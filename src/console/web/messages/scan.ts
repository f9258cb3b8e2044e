import { useEffect, useRef, useState } from "react";
import type { SearchProgress } from "../../read-summary";
import { isTruncated } from "../../record-search";
import { MAX_MERGED_PARTITIONS, MAX_SEARCH_RECORDS, type Message, type SearchRange, type Shown } from "../../shapes";
import { command } from "../ui/api";
import { counted } from "../ui/parts";
import { type Filter, FilterRunner } from "./filter";
import { ALL, fetchMerged, isNewestFirst, parseMergedFrom } from "./merged";

const MAX_MATCHES = 1000;
/**
 * Maximum number of records passed to a filter at a time. The limit is needed because filters have
 * a timeout.
 */
const MAX_FILTER_BATCH = 500;
const SHOWN_CHARS = 16 * 1024;

export interface ScanRequest {
  readonly topic: string;
  readonly partition: string;
  /** Value of `from` in the page's URL, which determines where the search starts and its direction. */
  readonly from: string;
  readonly filter: Filter;
}

/** The state of a search. */
export interface Scan extends SearchProgress {
  readonly found: readonly Message[];
  /** Number of records that were too long to be searched completely. */
  readonly cut: number;
  /** Descriptions of the partitions that could not be searched. */
  readonly problems: readonly string[];
  readonly error: unknown;
}

const STARTING: Scan = { done: 0, total: 0, where: "", found: [], cut: 0, isRunning: true, problems: [], error: null };

/** Runs a search whenever `request` changes. `scan` is null if `request` is null. */
export function useScan(request: ScanRequest | null): { scan: Scan | null; stop(): void; restart(): void } {
  const [attempt, setAttempt] = useState(0);
  const key = request === null ? null : JSON.stringify({ ...request, attempt });
  const [state, setState] = useState<{ readonly key: string; readonly scan: Scan } | null>(null);
  const running = useRef<AbortController | null>(null);
  useEffect(() => {
    if (key === null) return;
    const controller = new AbortController();
    running.current = controller;
    void runScan(JSON.parse(key) as ScanRequest, controller.signal, (scan) => setState({ key, scan }));
    return () => {
      controller.abort();
      setState(null);
    };
  }, [key]);
  const scan = key === null ? null : state?.key === key ? state.scan : STARTING;
  return {
    scan,
    stop() {
      running.current?.abort();
      if (key !== null && scan !== null) setState({ key, scan: { ...scan, total: scan.total || 1, isRunning: false } });
    },
    restart: () => setAttempt(attempt + 1),
  };
}

async function runScan(request: ScanRequest, signal: AbortSignal, report: (scan: Scan) => void): Promise<void> {
  const { partition, filter } = request;
  const runner = new FilterRunner();
  let scan = STARTING;
  const update = (change: Partial<Scan>): void => {
    scan = { ...scan, ...change };
    if (!signal.aborted) report(scan);
  };
  try {
    const { ranges, problems } = await fetchRanges(request);
    const total = ranges.reduce((sum, [, first, end]) => sum + end - first, 0);
    update({
      total,
      problems,
      where: partition === ALL ? counted(ranges.length, "partition") : `partition ${partition}`,
    });
    for await (const step of readRanges(request, ranges)) {
      if (signal.aborted) return;
      const matches: boolean[] = [];
      for (let at = 0; at < step.records.length; at += MAX_FILTER_BATCH)
        matches.push(...(await runner.matches(filter, step.records.slice(at, at + MAX_FILTER_BATCH))));
      const found = [...scan.found, ...step.records.filter((_, index) => matches[index]).map(shortenRecord)];
      // Records arrive in order only if all partitions are merged at once.
      if (ranges.length > MAX_MERGED_PARTITIONS)
        found.sort((a, b) => (isNewestFirst(request.from) ? -1 : 1) * compareByTime(a, b));
      update({
        found,
        done: scan.done + step.offsets,
        cut: scan.cut + countTruncated(step.records),
        problems: [...new Set([...scan.problems, ...step.problems])],
      });
      if (found.length >= MAX_MATCHES) break;
    }
    update({ isRunning: false });
  } catch (error) {
    update({ isRunning: false, error });
  } finally {
    runner.close();
  }
}

/** Returns the offsets to search: from the chosen time or offset if there is one, otherwise all. */
async function fetchRanges({ topic, partition, from }: ScanRequest): Promise<SearchRange> {
  const fetch = (start: object) => command<SearchRange>("/api/messages/range", { topic, ...start, limit: 1 });
  const start = parseMergedFrom(from);
  if (partition === ALL) return fetch(start.from === "before" ? { from: "oldest" } : start);
  if (start.from !== "time")
    return fetch({ from: "after", positions: [[Number(partition), /^\d+$/.test(from) ? Number(from) : 0]] });
  const { ranges, problems } = await fetch(start);
  return { ranges: ranges.filter(([each]) => each === Number(partition)), problems };
}

interface ScanStep {
  /** Records in the order of the search. The server omits those without the filter's text. */
  readonly records: readonly Message[];
  /** Number of offsets that this step covers. */
  readonly offsets: number;
  readonly problems: readonly string[];
}

/** Reads the ranges, in groups of partitions that are small enough to be merged. */
async function* readRanges(
  { topic, from, filter }: ScanRequest,
  ranges: SearchRange["ranges"],
): AsyncGenerator<ScanStep> {
  const isBackward = isNewestFirst(from);
  const contains = filter.mode === "contains" ? filter.text : "";
  for (let index = 0; index < ranges.length; index += MAX_MERGED_PARTITIONS) {
    const group = ranges.slice(index, index + MAX_MERGED_PARTITIONS);
    const left = new Map(group.map(([partition, first, end]) => [partition, { first, end }]));
    while (left.size > 0) {
      const slice = await fetchMerged({
        topic,
        from: isBackward ? "before" : "after",
        positions: Array.from(left, ([partition, { first, end }]) => [partition, isBackward ? end : first]),
        limit: MAX_SEARCH_RECORDS,
        whole: true,
        contains,
      });
      const records = slice.records.filter(({ partition, offset }) => offset < (left.get(partition)?.end ?? 0));
      let offsets = 0;
      for (const [partition, reached] of isBackward ? slice.low : slice.high) {
        const range = left.get(partition);
        if (range === undefined) continue;
        const at = Math.max(range.first, Math.min(range.end, reached));
        offsets += isBackward ? range.end - at : at - range.first;
        range[isBackward ? "end" : "first"] = at;
        if (range.first === range.end) left.delete(partition);
      }
      // Give up on partitions that cannot be read. `problems` reports them.
      for (const partition of slice.unread) left.delete(partition);
      yield { records: isBackward ? records.reverse() : records, offsets, problems: slice.problems };
      if (offsets === 0 && slice.unread.length === 0) break;
    }
  }
}

function compareByTime(a: Message, b: Message): number {
  return a.timestamp - b.timestamp || a.partition - b.partition || a.offset - b.offset;
}

/** Returns the number of records that were too long to be searched completely. */
export function countTruncated(records: readonly Message[]): number {
  return records.filter(isTruncated).length;
}

/**
 * Truncates a record's fields to the length shown in lists, because a thousand results of up to a
 * megabyte each would need too much memory.
 */
function shortenRecord(record: Message): Message {
  return { ...record, key: shortenField(record.key), value: shortenField(record.value) };
}

function shortenField(shown: Shown | null): Shown | null {
  if (shown === null) return null;
  const { text, hex, decoded } = shown;
  const isLong = (text ?? hex ?? "").length > SHOWN_CHARS;
  const isDecodedLong = (decoded?.json ?? "").length > SHOWN_CHARS;
  if (!isLong && !isDecodedLong) return shown;
  return {
    ...shown,
    text: text?.slice(0, SHOWN_CHARS) ?? null,
    hex: hex?.slice(0, SHOWN_CHARS) ?? null,
    cut: shown.cut || isLong,
    decoded:
      isDecodedLong && decoded ? { ...decoded, json: decoded.json?.slice(0, SHOWN_CHARS) ?? null, cut: true } : decoded,
  };
}
