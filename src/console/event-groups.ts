// Folds the changes of many partitions into one row for their common cause.

import type { ConsoleEvent } from "./event.ts";
import { counted } from "./units.ts";

/** Fewer events keep their own rows. */
const MIN_EVENTS = 10;
/** Longest pause between two events of a group, in ns. */
const MAX_GAP_NS = 10e9;
const CHANGES: Readonly<Record<string, string>> = {
  leader: "leader change",
  isr: "ISR change",
  elr: "ELR change",
  truncated: "truncation",
};

export interface EventGroup {
  readonly cause: string;
  /** The events, newest first. */
  readonly events: ConsoleEvent[];
}

/** Returns the events, which are newest first, with each group in the place of its newest event. */
export function groupByCause(events: readonly ConsoleEvent[]): (ConsoleEvent | EventGroup)[] {
  const open = new Map<string, EventGroup>();
  const groupOf = new Map<ConsoleEvent, EventGroup>();
  for (const event of events) {
    if (!Object.hasOwn(CHANGES, event.kind)) continue;
    // What follows the first clause is its consequence for one partition.
    const [cause] = (event.cause ?? "").split(/; |, and /);
    const known = open.get(cause);
    const isNear = known !== undefined && known.events[known.events.length - 1].tNs - event.tNs <= MAX_GAP_NS;
    const group = isNear ? known : { cause, events: [] };
    group.events.push(event);
    open.set(cause, group);
    groupOf.set(event, group);
  }
  const rows = events.map((event) => {
    const group = groupOf.get(event);
    return group === undefined || group.events.length < MIN_EVENTS ? event : group;
  });
  return [...new Set(rows)];
}

export function describeGroupOfEvents({ events }: EventGroup): { kinds: string; subject: string; change: string } {
  const counts = Object.keys(CHANGES)
    .map((kind) => [kind, events.filter((each) => each.kind === kind).length] as const)
    .filter(([, count]) => count > 0);
  return {
    kinds: counts.map(([kind]) => kind).join(", "),
    subject: counted(new Set(events.map(({ topic, partition }) => `${topic}-${partition}`)).size, "partition"),
    change: counts.map(([kind, count]) => counted(count, CHANGES[kind])).join(", "),
  };
}
