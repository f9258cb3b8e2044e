import type { Event, Send } from "../history.ts";
import type { Library } from "./libraries.ts";
import { PARTITIONS } from "./load.ts";

/** Number of records that must be acknowledged in each phase with a quorum. */
const MIN_RECORDS = 100;

/** Returns the records that were both sent and acknowledged within `events`. */
export function acknowledgedSends(events: readonly Event[]): (Event & Send)[] {
  const values = new Set(events.flatMap((event) => (event.type === "acknowledged" ? [event.value] : [])));
  return events.filter((event) => event.type === "send").filter(({ value }) => values.has(value));
}

/**
 * Returns the work that the clients have yet to do in the phase that consists of `events`. Only
 * records that were sent in this phase count.
 */
export function missingProgress(events: readonly Event[], libraries: readonly Omit<Library, "command">[]): string[] {
  const sends = acknowledgedSends(events);
  const values = new Set(sends.map(({ value }) => value));
  const done = new Set(sends.map(({ client, partition }) => `${client} to write to ${partition}`));
  for (const event of events) {
    const { client } = event;
    if (event.type === "read" && values.has(event.value)) done.add(`${client} to read ${event.partition}`);
    else if (event.type === "committed-offset") done.add(`${client} to commit`);
    else if (
      event.type === "committed" &&
      sends.some((send) => send.client === client && send.transaction === event.transaction)
    )
      done.add(`${client} to commit`);
  }
  const partitionsOf = (topic: string): string[] => Array.from({ length: PARTITIONS }, (_, id) => `${topic}-${id}`);
  const allPartitions = libraries.flatMap(({ name }) => partitionsOf(name));
  const required = libraries.flatMap(({ name, idempotent, transactional, groups }) => [
    ...partitionsOf(name).map((partition) => `${idempotent} to write to ${partition}`),
    ...[transactional, ...groups].map((client) => `${client} to commit`),
    ...groups.flatMap((group) => allPartitions.map((partition) => `${group} to read ${partition}`)),
  ]);
  const missing = required.filter((work) => !done.has(work));
  return sends.length < MIN_RECORDS ? [...missing, `${MIN_RECORDS} acknowledged records`] : missing;
}

/** Returns each idempotent producer's longest time between two acknowledgements for one partition, in ms. */
export function longestStallMs(events: readonly Event[]): Record<string, number> {
  const partitions = new Map<string, string>();
  const lastTimes = new Map<string, number>();
  const longest: Record<string, number> = {};
  for (const event of events) {
    if (event.type === "send" && event.transaction === undefined) partitions.set(event.value, event.partition);
    const partition = event.type === "acknowledged" ? partitions.get(event.value) : undefined;
    if (partition === undefined) continue;
    const { client, at } = event;
    longest[client] = Math.max(longest[client] ?? 0, at - (lastTimes.get(partition) ?? at));
    lastTimes.set(partition, at);
  }
  return longest;
}
