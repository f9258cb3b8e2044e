// Describes which records the message list shows, so that nobody mistakes a part for the whole topic.

import type { Message } from "./shapes.ts";
import { count, counted } from "./units.ts";

/** The records that the page has loaded. */
export interface Loaded {
  readonly records: number;
  /** Number of offsets in the chosen partitions, some of which may have no record. */
  readonly held: number;
  readonly hasOlder: boolean;
  readonly hasNewer: boolean;
  /** Whether some partitions were not read. */
  readonly isPartial: boolean;
}

export function isEverything({ hasOlder, hasNewer, isPartial }: Loaded): boolean {
  return !hasOlder && !hasNewer && !isPartial;
}

/** Names the loaded records, as in "the newest 100". */
export function loadedName({ records, hasOlder, hasNewer }: Loaded): string {
  const which = hasOlder === hasNewer ? "these" : hasOlder ? "the newest" : "the oldest";
  return `${which} ${count(records)}`;
}

/** Describes the loaded records. `matches` is the number that match the filter; null without a filter. */
export function describeLoaded(loaded: Loaded, matches: number | null): string {
  const { records, held } = loaded;
  if (records === 0) return "";
  if (isEverything(loaded))
    return matches === null
      ? `${counted(records, "record")}.`
      : `${matchText(matches)} in ${counted(records, "record")}.`;
  const part = `${loadedName(loaded)} of about ${counted(held, "record")}.`;
  return matches === null ? `${part[0].toUpperCase()}${part.slice(1)}` : `${matchText(matches)} in ${part}`;
}

type Marked = Pick<Message, "transaction">;

export function countCommitted(records: readonly Marked[]): number {
  return records.filter(({ transaction }) => transaction === undefined).length;
}

/** Counts the listed records that are aborted or undecided; "" if there are none. */
export function describeUncommitted(records: readonly Marked[]): string {
  const parts = (["aborted", "undecided"] as const).flatMap((state) => {
    const { length } = records.filter(({ transaction }) => transaction === state);
    return length === 0 ? [] : `${count(length)} ${state}${state === "undecided" ? " (a transaction is open)" : ""}`;
  });
  const start = countCommitted(records) === 0 ? "Only" : "Also";
  return parts.length === 0 ? "" : `${start} ${parts.join(" and ")}, which exports and searches leave out.`;
}

/** The progress of a search, counted in offsets. */
export interface SearchProgress {
  readonly done: number;
  readonly total: number;
  /** Description of the searched partitions, such as "3 partitions". */
  readonly where: string;
  readonly isRunning: boolean;
}

export function describeSearch({ done, total, where, isRunning }: SearchProgress, matches: number): string {
  if (where === "") return isRunning ? "Searching …" : "";
  const range = `about ${counted(total, "record")} in ${where}: ${matchText(matches)}.`;
  if (isRunning) return `Searching, at ${count(done)} of ${range}`;
  return done < total ? `Stopped at ${count(done)} of ${range}` : `Searched ${range}`;
}

function matchText(matches: number): string {
  return `${count(matches)} ${matches === 1 ? "match" : "matches"}`;
}
