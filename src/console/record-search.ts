import type { Message, Shown } from "./shapes.js";

// The search for text in records, which the server and the page share.

/** Returns whether a record's key, value or headers contain `text`, ignoring case. */
export function containsText(record: Message, text: string): boolean {
  const wanted = text.toLowerCase();
  const has = (shown: Shown | null): boolean =>
    (shown?.text ?? shown?.hex ?? "").toLowerCase().includes(wanted) ||
    (shown?.decoded?.json ?? "").toLowerCase().includes(wanted);
  return (
    has(record.key) ||
    has(record.value) ||
    record.headers.some((each) => each.key.toLowerCase().includes(wanted) || has(each.value))
  );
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
  return { ...slice, records: slice.records.filter((each) => containsText(each, text) || isTruncated(each)) };
}
