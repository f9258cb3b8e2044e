// Converts the fields of records to text.

import { formatRow, markText, RECORD_COLUMNS } from "../../../admin/spreadsheet-text";
import { formatTimestampIso } from "../../moment";
import { toBytes } from "../../record-search";
import type { Message, Shown } from "../../shapes";

export const TRANSACTION_NOTES = {
  aborted: "This record's transaction was aborted, so read_committed consumers skip it.",
  undecided: "When this record was read, its transaction or an earlier one was still open. It may yet be aborted.",
} as const;

/** Returns the name of a record within its topic, which the page's URL also uses. */
export function recordId({ partition, offset }: Pick<Message, "partition" | "offset">): string {
  return `${partition}-${offset}`;
}

/** Returns all that was loaded of a key, value or header. */
export function fullText(shown: Shown): string {
  const { cut } = shown.decoded?.json ? shown.decoded : shown;
  return `${previewText(shown, Number.POSITIVE_INFINITY)}${cut ? "…" : ""}`;
}

/**
 * Converts records to text for a spreadsheet, with one row per record and the same fields as in
 * the list.
 */
export function toSpreadsheetText(records: readonly Message[]): string {
  const field = (shown: Shown | null): string => (shown === null ? "" : markText(fullText(shown)));
  const rows = records.map(({ partition, offset, timestamp, exactTimestamp, key, value }) => [
    partition,
    markText(String(offset)),
    exactTimestamp ? markText(exactTimestamp) : formatTimestampIso(timestamp),
    field(key),
    field(value),
  ]);
  return [RECORD_COLUMNS, ...rows].map((cells) => formatRow(cells, "\t")).join("");
}

/** Returns whether a value contains invalid UTF-8 or invisible characters. */
export function isBinary({ text }: Shown): boolean {
  // biome-ignore lint/suspicious/noControlCharactersInRegex: finds control characters
  return text === null || /[\0-\x08\x0e-\x1f]/.test(text);
}

export function previewText(shown: Shown, chars = 160): string {
  const { decoded, text: whole } = shown;
  const beginning: Shown = {
    ...shown,
    text: whole?.slice(0, chars + 40) ?? null,
    hex: shown.hex?.slice(0, chars + 40) ?? null,
  };
  const text = decoded?.json ?? (isBinary(beginning) ? `0x${toHex(toBytes(beginning))}` : (beginning.text ?? ""));
  return text.length > chars ? `${text.slice(0, chars)}…` : text;
}

export function toHex(bytes: Uint8Array): string {
  return [...bytes].map((byte) => byte.toString(16).padStart(2, "0")).join("");
}
