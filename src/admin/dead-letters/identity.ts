// Decides whether the record at a dead letter's origin is the one that failed. Its offset alone does not prove that,
// because the topic may have been recreated or mirrored, and a framework may have re-encoded or omitted the content.

import { equalBytes } from "../../core/base/bytes.ts";
import { PartView } from "../search/record-view.ts";
import { parseTime } from "../search/scalars.ts";
import { copiesBytes, type DeadLetterContext } from "./context.ts";

interface Dated {
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly timestamp: number;
}

/** How a dead letter's key or value relates to that of a record. */
type Likeness = "equal" | "re-encoded" | "omitted" | "contradicting" | "unlike";

/** How much later than its dead letter a record may be dated because clocks differ, in ms. */
const CLOCK_SKEW_MS = 60_000;
const MAX_DEPTH = 16;

export function identify(letter: Dated, context: DeadLetterContext, found: Dated): "same" | "other" | "unsure" {
  const [key, value] = [likeness(letter.key, found.key), likeness(letter.value, found.value)];
  const isEmpty = letter.key === null && letter.value === null;
  const hasTimestamp = context.originTimestamp !== null;
  const laterMs = hasTimestamp ? 0 : found.timestamp - letter.timestamp;
  if (hasTimestamp && context.originTimestamp !== found.timestamp) return "other";
  // Kafka Streams may date a dead letter by a time in its record, so an empty one rules nothing out.
  if (isEmpty) return laterMs <= 0 ? "same" : "unsure";
  if (laterMs > CLOCK_SKEW_MS) return "other";
  if (key === "equal" && value === "equal") return "same";
  if (copiesBytes(context) && (key !== "equal" || value !== "omitted"))
    return key === "omitted" && value === "equal" ? "unsure" : "other";
  const valueAgrees = value === "equal" || value === "re-encoded";
  // The records of one batch often share a timestamp.
  if (key === "unlike" || key === "contradicting") return hasTimestamp || valueAgrees ? "unsure" : "other";
  if (laterMs > 0 || value === "contradicting") return "unsure";
  return valueAgrees || letter.key !== null || hasTimestamp ? "same" : "unsure";
}

export function isSame(a: Uint8Array | null, b: Uint8Array | null): boolean {
  return a === null || b === null ? a === b : equalBytes(a, b);
}

function likeness(copy: Uint8Array | null, original: Uint8Array | null): Likeness {
  if (isSame(copy, original)) return "equal";
  if (copy === null) return "omitted";
  if (original === null) return "contradicting";
  const [ours, theirs] = [new PartView(copy), new PartView(original)];
  // A JSON serializer writes a string in quotation marks, and bytes in base64.
  const text = typeof ours.json === "string" ? ours.json : ours.text;
  const base64 = (): string => btoa(Array.from(original, (byte) => String.fromCharCode(byte)).join(""));
  if (!ours.isBinary && (text === theirs.text || text === theirs.integer || text === base64())) return "re-encoded";
  const agreements = compareFields(ours.json, theirs.json, 0);
  if (agreements.length > 0) return agreements.includes(false) ? "contradicting" : "re-encoded";
  return formOf(ours) === formOf(theirs) ? "contradicting" : "unlike";
}

/** A serializer may change the form of a value, but a different value of the same form suggests another record. */
function formOf(part: PartView): string {
  return part.isBinary ? "binary" : typeof part.json === "object" ? "JSON" : "text";
}

/**
 * Returns whether the values agree, for each simple field that both have with the same type. A serializer may drop
 * fields and add empty ones, so any other field that only the copy `a` has disagrees.
 */
function compareFields(a: unknown, b: unknown, depth: number): boolean[] {
  if (b === undefined && depth > 0) return (a instanceof Object ? Object.keys(a).length > 0 : a) ? [false] : [];
  if (a === null || b === null || a === undefined || typeof a !== typeof b || depth > MAX_DEPTH) return [];
  if (typeof a === "object")
    return Object.entries(a).flatMap(([name, each]) => compareFields(each, Reflect.get(b as object, name), depth + 1));
  const meaning = (value: unknown): unknown => (typeof value === "string" && parseTime(value)?.instant) || value;
  return [a === b || meaning(a) === meaning(b)];
}
