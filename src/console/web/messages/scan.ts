import { useEffect, useRef, useState } from "react";
import type { PartFormats } from "../../../admin/search/part-formats";
import { rangesAfter, type SearchState, type StepResult, steppedSearch } from "../../../admin/search/stepped-search";
import type { SearchProgress } from "../../read-summary";
import { MAX_MATCHES, type SearchRequest } from "../../record-search";
import type { Message, SearchRange } from "../../shapes";
import { ask } from "../ui/api";
import { counted } from "../ui/parts";
import { type Filter, splitFilter } from "./filter";
import { ALL, isNewestFirst, parseMergedFrom } from "./merged";
import { scanInPage } from "./scan-in-page";

export interface ScanRequest {
  readonly topic: string;
  readonly partition: string;
  /** Value of `from` in the page's URL, which determines where the search starts and its direction. */
  readonly from: string;
  readonly filter: Filter;
  readonly formats: PartFormats;
}

/** The state of a search. */
export interface Scan extends SearchProgress, Pick<SearchState<Message>, "undecided"> {
  readonly found: readonly Message[];
  /** Number of records that were too long to be searched completely. */
  readonly cut: number;
  /** Descriptions of the partitions that could not be searched. */
  readonly problems: readonly string[];
  readonly error: unknown;
  /** Offsets that are left after the search has paused at its limit. */
  readonly rest: SearchRange["ranges"];
}

const STARTING: Scan = {
  done: 0,
  total: 0,
  where: "",
  found: [],
  cut: 0,
  isRunning: true,
  problems: [],
  error: null,
  rest: [],
};

/** Runs a search whenever `request` changes. `scan` is null if `request` is null. */
export function useScan(request: ScanRequest | null): {
  scan: Scan | null;
  stop(): void;
  restart(): void;
  findMore(): void;
} {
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
      running.current?.abort();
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
    findMore() {
      if (request === null || key === null || scan === null) return;
      running.current = new AbortController();
      void runScan(request, running.current.signal, (next) => setState({ key, scan: next }), scan);
    },
    restart: () => setAttempt(attempt + 1),
  };
}

const sizeOf = (ranges: SearchRange["ranges"]): number => ranges.reduce((sum, [, first, end]) => sum + end - first, 0);

/** Runs a search, or continues the one that has `paused`. */
async function runScan(
  request: ScanRequest,
  signal: AbortSignal,
  report: (scan: Scan) => void,
  paused?: Scan,
): Promise<void> {
  const { partition } = request;
  let scan = paused ?? STARTING;
  const update = (change: Partial<Scan>): void => {
    scan = { ...scan, ...change };
    if (!signal.aborted) report(scan);
  };
  try {
    const { ranges, problems } = paused ? { ...paused, ranges: paused.rest } : await fetchRanges(request);
    const where = partition === ALL ? counted(ranges.length, "partition") : `partition ${partition}`;
    update(paused ? { isRunning: true, rest: [] } : { total: sizeOf(ranges), problems, where });
    const before = { ...scan, done: scan.total - sizeOf(ranges) };
    for await (const state of searchRanges(request, ranges)) {
      if (signal.aborted) return;
      update({
        ...state,
        found: [...before.found, ...state.found],
        done: before.done + state.done,
        problems: [...new Set([...problems, ...state.problems])],
        // The two searches overlap, so their counts cannot be added.
        ...(!state.undecided?.length && { undecided: before.undecided }),
      });
    }
    const isAtLimit = scan.found.length - before.found.length === MAX_MATCHES;
    update({ isRunning: false, rest: isAtLimit ? rangesAfter(ranges, scan.found, isNewestFirst(request.from)) : [] });
  } catch (error) {
    update({ isRunning: false, error });
  }
}

function searchRanges(request: ScanRequest, ranges: SearchRange["ranges"]): AsyncIterable<SearchState<Message>> {
  const { topic, from, formats } = request;
  const { filter, script } = splitFilter(request.filter);
  const since = parseMergedFrom(from).time;
  if (script !== undefined) return scanInPage({ topic, formats }, ranges, isNewestFirst(from), request.filter, since);
  const wanted = { topic, formats, filter: { ...filter, since } };
  return steppedSearch(ranges, { isNewestFirst: isNewestFirst(from), limit: MAX_MATCHES }, (step) =>
    ask<StepResult<Message>>("/api/messages/search", { ...step, ...wanted } satisfies SearchRequest),
  );
}

/** Returns the offsets to search: from the chosen time or offset if there is one, otherwise all. */
async function fetchRanges({ topic, partition, from }: ScanRequest): Promise<SearchRange> {
  const fetch = (start: object) => ask<SearchRange>("/api/messages/range", { topic, ...start, limit: 1 });
  const start = parseMergedFrom(from);
  if (partition === ALL) return fetch(start.from === "before" ? { from: "oldest" } : start);
  if (start.from !== "time")
    return fetch({ from: "after", positions: [[Number(partition), /^\d+$/.test(from) ? Number(from) : 0]] });
  const { ranges, problems } = await fetch(start);
  return { ranges: ranges.filter(([each]) => each === Number(partition)), problems };
}
