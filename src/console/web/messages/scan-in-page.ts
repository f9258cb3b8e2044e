// Searches with a JavaScript filter. The server runs no code, so every record is sent to the page.

import type { PartFormats } from "../../../admin/search/part-formats";
import { firstMatches, type SearchState } from "../../../admin/search/stepped-search";
import { isTruncated, MAX_MATCHES } from "../../record-search";
import { MAX_MERGED_PARTITIONS, MAX_SEARCH_RECORDS, type Message, type SearchRange, type Shown } from "../../shapes";
import { type Filter, FilterRunner } from "./filter";
import { fetchMerged } from "./merged";

/**
 * Maximum number of records passed to a filter at a time. The limit is needed because filters have
 * a timeout.
 */
const MAX_FILTER_BATCH = 500;
const SHOWN_CHARS = 16 * 1024;

interface Source {
  readonly topic: string;
  readonly formats: PartFormats;
}

/** Yields the state after each response. `cut` counts the records that were too long to be searched completely. */
export async function* scanInPage(
  source: Source,
  ranges: SearchRange["ranges"],
  isNewestFirst: boolean,
  filter: Filter,
  since = -Infinity,
): AsyncGenerator<SearchState<Message> & { cut: number }> {
  const runner = new FilterRunner();
  let state: SearchState<Message> & { cut: number } = { found: [], done: 0, cut: 0, problems: [] };
  try {
    for await (const { records, offsets, problems } of readRanges(source, ranges, isNewestFirst)) {
      const matches: Message[] = [];
      for (let at = 0; at < records.length; at += MAX_FILTER_BATCH)
        matches.push(...(await runner.apply(filter, records.slice(at, at + MAX_FILTER_BATCH))).shown);
      const found = matches.filter(({ timestamp }) => timestamp >= since).map(shortenRecord);
      state = {
        found: firstMatches([...state.found, ...found], { isNewestFirst, limit: MAX_MATCHES }),
        done: state.done + offsets,
        cut: state.cut + records.filter(isTruncated).length,
        problems: [...new Set([...state.problems, ...problems])],
      };
      yield state;
      if (state.found.length === MAX_MATCHES) return;
    }
  } finally {
    runner.close();
  }
}

interface ScanStep {
  readonly records: readonly Message[];
  /** Number of offsets that this step covers. */
  readonly offsets: number;
  readonly problems: readonly string[];
}

/** Reads the ranges, in groups of partitions that are small enough to be merged. */
async function* readRanges(
  source: Source,
  ranges: SearchRange["ranges"],
  isBackward: boolean,
): AsyncGenerator<ScanStep> {
  for (let index = 0; index < ranges.length; index += MAX_MERGED_PARTITIONS) {
    const group = ranges.slice(index, index + MAX_MERGED_PARTITIONS);
    const left = new Map(group.map(([partition, first, end]) => [partition, { first, end }]));
    while (left.size > 0) {
      const slice = await fetchMerged({
        ...source,
        from: isBackward ? "before" : "after",
        positions: Array.from(left, ([partition, { first, end }]) => [partition, isBackward ? end : first]),
        limit: MAX_SEARCH_RECORDS,
        whole: true,
      });
      const records = slice.records.filter(
        ({ partition, offset, transaction }) => transaction === undefined && offset < (left.get(partition)?.end ?? 0),
      );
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
      yield { records, offsets, problems: slice.problems };
      if (offsets === 0 && slice.unread.length === 0) break;
    }
  }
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
