import type { ConsoleEvent } from "../../console/event.ts";

/** What the remote store has of the story's partition, according to the plan of a recovery. */
export interface StoreState {
  /** Offset after the last uploaded message. */
  readonly end: number;
  /** Number of later messages that the brokers have reported, but not uploaded. */
  readonly notUploaded: number;
  /** Committed offset of the chapter's group; null if the store has none. */
  readonly position: number | null;
  /** Whether the cluster has been recovered. `notUploaded` then stays what that recovery reported. */
  readonly isRecovered: boolean;
}

/** Returns the state after a `store` event. */
export function storeAfter(before: StoreState | null, { offset = 0, cause, detail = {} }: ConsoleEvent): StoreState {
  const position = typeof detail.position === "number" ? detail.position : null;
  if (before?.isRecovered === true) return { ...before, position };
  const isRecovered = cause === "recovered";
  return { end: offset, notUploaded: Number(detail.notUploaded), position, isRecovered };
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
