import { Matcher, type RecordFilter } from "../admin/search/record-filter.ts";
import type { DecodedParts, SearchedRecord } from "../admin/search/record-view.ts";
import type { StepRequest } from "../admin/search/stepped-search.ts";
import { CHOSEN_FORMAT, type Message, type Shown } from "./shapes.ts";

// The parts of the search that the server and the page share.

/** Number of matches at which a search pauses. */
export const MAX_MATCHES = 1000;

const UTF8 = new TextEncoder();

/** A page's request for one step of a search. */
export interface SearchRequest extends StepRequest {
  readonly topic: string;
  readonly filter: RecordFilter;
}

/** Tests records that were converted for the page. `notes` are about the answers, as in `Matcher`. */
export function matchMessages(
  filter: RecordFilter,
  records: readonly Message[],
): { matches: boolean[]; notes: string[] } {
  const matcher = new Matcher(filter, (record: SearchedRecord & { decoded: DecodedParts }) => record.decoded);
  const matches = records.map(({ key, value, headers, ...place }) =>
    matcher.matches({
      ...place,
      key: key && toBytes(key),
      value: value && toBytes(value),
      headers: headers.map((each) => ({ key: UTF8.encode(each.key), value: each.value && toBytes(each.value) })),
      decoded: {
        key: key?.decoded?.json ?? undefined,
        value: value?.decoded?.json ?? undefined,
        reason: value?.decoded?.problem ?? key?.decoded?.problem ?? undefined,
        misfits: { key: misfitOf(key), value: misfitOf(value) },
        logicalValues: (part) => ({ key, value })[part]?.decoded?.logicalValues,
      },
    }),
  );
  return { matches, notes: matcher.notes() };
}

/** Returns the chosen format if the part does not fit it. */
export function misfitOf(part: Shown | null): string | undefined {
  return part?.decoded?.type === CHOSEN_FORMAT && part.decoded.problem !== null ? part.decoded.name : undefined;
}

export function toBytes({ text, hex }: Shown): Uint8Array {
  if (text !== null) return UTF8.encode(text);
  return Uint8Array.from((hex ?? "").match(/../g) ?? [], (pair) => Number.parseInt(pair, 16));
}

/** Returns whether only the first part of a record's key or value was loaded. */
export function isTruncated({ key, value }: Message): boolean {
  return [key, value].some((shown) => shown !== null && (shown.cut || shown.decoded?.cut === true));
}

/**
 * Removes the records that do not contain `text` from a response, so that a search does not send
 * them to the page. Truncated records stay, because the page warns about them.
 */
export function keepMatches<T extends { readonly records: readonly Message[] }>(slice: T, text: string): T {
  if (text === "") return slice;
  const { matches } = matchMessages({ contains: text }, slice.records);
  return { ...slice, records: slice.records.filter((each, index) => matches[index] || isTruncated(each)) };
}
