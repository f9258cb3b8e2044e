import { RECORD_KINDS } from "../core/base/events.ts";
import type { ConsoleEvent, ConsoleEventKind } from "./event.ts";

/** Number of events that the history keeps of each kind. */
export const MAX_EVENTS_PER_KIND = 1000;

/** Kinds that only the course needs. The `isr` event already says that a replica has caught up. */
const OMITTED_KINDS: ReadonlySet<string> = new Set<ConsoleEventKind>([
  "feed",
  "clock",
  "caught-up",
  "run",
  "answer",
  "read",
  "program",
  "store",
]);

/**
 * The changes that the Events page lists. Each kind has its own limit, so that a group that keeps rebalancing does not
 * displace an election.
 *
 * Changes are recorded before anybody asks, and brokers keep their own in memory for a console that connects later.
 * Traffic costs processor time for every batch, so the console reconnects to add it on demand. A second stream would be
 * simpler, but the two would replay independently, and could show a follower's append before its truncation.
 */
export class EventHistory {
  /** Sequence number of the newest event that was dropped; 0 if there is none. */
  lastDropped = 0;
  private readonly byKind = new Map<string, ConsoleEvent[]>();
  private lastCreated: ConsoleEvent | null = null;

  add(event: ConsoleEvent): void {
    const { kind, cause } = event;
    if (RECORD_KINDS.has(kind) || OMITTED_KINDS.has(kind) || this.repeatsCreation(event)) return;
    // The committed change follows, and names the client that requested it.
    if (kind === "config" && event.detail?.proposed === true) return;
    if (kind === "topic" && cause === "created") this.lastCreated = event;
    const events = this.byKind.get(kind) ?? [];
    this.byKind.set(kind, events);
    if (events.push(event) > MAX_EVENTS_PER_KIND)
      this.lastDropped = Math.max(this.lastDropped, events.shift()?.seq ?? 0);
  }

  /** Returns the events in the order of their numbers. */
  get all(): ConsoleEvent[] {
    return [...this.byKind.values()].flat().sort((a, b) => a.seq - b.seq);
  }

  /** A new topic has one event, instead of two more for each partition. A partition that is added later has one. */
  private repeatsCreation({ kind, cause, topic, partition = 0 }: ConsoleEvent): boolean {
    if (cause !== "the partition was created") return false;
    const { lastCreated } = this;
    return kind !== "leader" || (topic === lastCreated?.topic && partition < Number(lastCreated?.detail?.partitions));
  }
}
