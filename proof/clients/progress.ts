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

/**
 * Returns each client's longest stall, in ms. For an idempotent producer, that is the time between two acknowledgements
 * for one partition, and for a transactional one, between the ends of two transactions. A group commits only what it
 * has read, so its stall lasts from an attempt to commit until the next success on that partition.
 */
export function longestStallMs(events: readonly Event[]): Record<string, number> {
  const partitions = new Map<string, string>();
  /** Start of the current wait, by client and partition. */
  const waits = new Map<string, number>();
  const longest: Record<string, number> = {};
  const endWait = ({ client, at }: Event, key: string): void => {
    longest[client] = Math.max(longest[client] ?? 0, at - (waits.get(key) ?? at));
    waits.delete(key);
  };
  const restartWait = (event: Event, key: string): void => {
    endWait(event, key);
    waits.set(key, event.at);
  };
  for (const event of events) {
    const { client } = event;
    if (event.type === "send" && event.transaction === undefined) partitions.set(event.value, event.partition);
    else if (event.type === "acknowledged" && partitions.has(event.value))
      restartWait(event, `${client} ${partitions.get(event.value)}`);
    else if (event.type === "committed" || event.type === "aborted") restartWait(event, client);
    else if (event.type === "committing-offset") waits.getOrInsert(`${client} ${event.partition}`, event.at);
    else if (event.type === "committed-offset") endWait(event, `${client} ${event.partition}`);
  }
  return longest;
}
