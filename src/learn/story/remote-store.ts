import type { ConsoleEvent } from "../../console/event.js";
import { configQuantity } from "../../console/units.js";

/** What the remote store has of the story's partition, according to the plan of a recovery. */
export interface StoreState {
  /** Offset after the last uploaded message. */
  readonly end: number;
  /** Number of later messages that the brokers have reported, but not uploaded. */
  readonly notUploaded: number;
  /** Committed offset of the chapter's group; null if the store has none. */
  readonly position: number | null;
  /** The topic's `segment.ms`, which bounds the upload delay. */
  readonly segmentMs: string;
  /** Whether the cluster has been recovered. `notUploaded` then stays what that recovery reported. */
  readonly isRecovered: boolean;
}

/** Returns the state after a `store` event. */
export function storeAfter(before: StoreState | null, { offset = 0, cause, detail = {} }: ConsoleEvent): StoreState {
  const position = typeof detail.position === "number" ? detail.position : null;
  if (before?.isRecovered === true) return { ...before, position };
  const { notUploaded, segmentMs } = detail;
  const isRecovered = cause === "recovered";
  return { end: offset, notUploaded: Number(notUploaded), position, segmentMs: String(segmentMs), isRecovered };
}

/** Returns labels and texts that say what the store has, what it lacks, and why. */
export function storeFacts(store: StoreState): readonly (readonly [string, string])[] {
  const { end, notUploaded, segmentMs, isRecovered } = store;
  const rest = rangeText(end, notUploaded);
  return [
    [isRecovered ? "Recovered" : "In the store", rangeText(0, end)],
    isRecovered ? ["Missing", notUploaded === 0 ? rest : `${rest}, never uploaded`] : ["Not uploaded", rest],
    ["Upload delay (segment.ms)", configQuantity("segment.ms", segmentMs) ?? `${segmentMs} ms`],
  ];
}

/** Describes a `store` event for the transcript. */
export function describeStoreEvent(event: ConsoleEvent): string {
  const { end, notUploaded, isRecovered } = storeAfter(null, event);
  const has = isRecovered ? "The cluster was recovered from the remote store, with" : "The remote store has";
  const lacks = notUploaded === 0 ? "" : ` Not uploaded: ${rangeText(end, notUploaded)}.`;
  return `${has} ${rangeText(0, end)}.${lacks}`;
}

function rangeText(from: number, count: number): string {
  if (count <= 1) return count === 0 ? "nothing" : `offset ${from}`;
  return `offsets ${from} ${count === 2 ? "and" : "to"} ${from + count - 1}`;
}
