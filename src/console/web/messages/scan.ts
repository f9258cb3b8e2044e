import { useRef, useState } from "react";
import { isTruncated } from "../../record-search";
import { MAX_SEARCH_RECORDS, type Message, type Shown, type Slice } from "../../shapes";
import { ask } from "../ui/api";
import { count } from "../ui/parts";
import { type Filter, FilterRunner } from "./filter";
import { messagesPath } from "./tail";

const MAX_MATCHES = 1000;
/**
 * Maximum number of records passed to a filter at a time. The limit is needed because filters have
 * a timeout.
 */
const MAX_FILTER_BATCH = 500;
/** Maximum length of a text that the server searches for, because the text is part of a URL. */
const MAX_SENT_CHARS = 500;
const SHOWN_CHARS = 16 * 1024;

/** The state of a search. Its progress is counted in offsets, some of which have no record. */
export interface Scan {
  readonly done: number;
  readonly total: number;
  /** Description of the searched offsets, for use within a sentence. */
  readonly where: string;
  readonly found: readonly Message[];
  /** Number of records that were too long to be searched completely. */
  readonly cut: number;
  readonly isRunning: boolean;
  /** Descriptions of the partitions that could not be searched. */
  readonly problems: readonly string[];
  readonly error: unknown;
}

export interface ScanStep {
  readonly records: readonly Message[];
  readonly done: number;
  readonly total: number;
  readonly where: string;
  readonly problems: readonly string[];
  /**
   * Whether records arrive in display order across all steps. If not, the page sorts them by
   * timestamp.
   */
  readonly isSorted: boolean;
}

/** The records to search. Each call of `steps` starts from the beginning. */
export interface ScanSource {
  /** Yields the records. The server omits those without the text `contains`, unless it is "". */
  steps(contains: string): AsyncGenerator<ScanStep>;
}

export function useScan() {
  const [scan, setScan] = useState<Scan | null>(null);
  const currentScan = useRef(0);
  const stop = (): void => {
    currentScan.current++;
    setScan((old) => (old === null ? null : { ...old, isRunning: false }));
  };
  const clear = (): void => {
    currentScan.current++;
    setScan(null);
  };
  const start = async (filter: Filter, source: ScanSource): Promise<void> => {
    const own = ++currentScan.current;
    const runner = new FilterRunner();
    let state: Scan = { done: 0, total: 0, where: "", found: [], cut: 0, isRunning: true, problems: [], error: null };
    const update = (change: Partial<Scan>): void => {
      state = { ...state, ...change };
      if (currentScan.current === own) setScan(state);
    };
    const contains = filter.mode === "contains" && filter.text.length <= MAX_SENT_CHARS ? filter.text : "";
    update({});
    try {
      for await (const { records, isSorted, ...progress } of source.steps(contains)) {
        if (currentScan.current !== own) break;
        const matches: boolean[] = [];
        for (let at = 0; at < records.length; at += MAX_FILTER_BATCH)
          matches.push(...(await runner.matches(filter, records.slice(at, at + MAX_FILTER_BATCH))));
        const found = [...state.found, ...records.filter((_, index) => matches[index]).map(shortenRecord)];
        update({
          ...progress,
          found: isSorted ? found : found.sort(compareByTime),
          cut: state.cut + countTruncated(records),
        });
        if (found.length >= MAX_MATCHES) break;
      }
      update({ isRunning: false });
    } catch (error) {
      update({ isRunning: false, error });
    } finally {
      runner.close();
    }
  };
  return { scan, start, stop, clear };
}

/** Searches one partition from offset `from` to `to` (exclusive). */
export function partitionScan(topic: string, partition: string, from: number, to: number): ScanSource {
  const about = { total: to - from, where: `from ${count(from)}`, problems: [], isSorted: true };
  return {
    async *steps(contains) {
      yield { ...about, records: [], done: 0 };
      for (let at = from; at < to; ) {
        const path = messagesPath(topic, partition, String(at), MAX_SEARCH_RECORDS, true);
        const slice = await ask<Slice>(`${path}&${new URLSearchParams({ contains })}`);
        const isStuck = slice.next <= at;
        at = Math.max(at, slice.next);
        const records = slice.records.filter((record) => record.offset < to);
        yield { ...about, records, done: Math.min(at, to) - from };
        if (isStuck) return;
      }
    },
  };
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
