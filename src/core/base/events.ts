/**
 * An event for the event feed, such as an append or a config change. Before building one, check
 * `feed.wantsTraffic` if it is traffic, and `feed.active` otherwise.
 */
export interface BrokerEvent {
  readonly kind: BrokerEventKind;
  readonly topic?: string;
  readonly partition?: number;
  readonly offset?: number;
  readonly epoch?: number;
  readonly leader?: number;
  readonly isr?: readonly number[];
  readonly hw?: number;
  /**
   * Id of the other broker involved, such as the follower that fetched or the broker that was
   * fenced.
   */
  readonly peer?: number;
  /** Cause of the event, as a short phrase. */
  readonly cause?: string;
  readonly detail?: Readonly<Record<string, string | number | boolean | null>>;
}

export type BrokerEventKind = (typeof EVENT_KINDS)[number];

const PER_BATCH = [
  "produce-received",
  "validated",
  "appended",
  "replica-appended",
  "replica-fetched",
  "high-watermark",
  "acknowledged",
  "refused",
  "fetched",
  "offset-committed",
] as const;

export const EVENT_KINDS = [
  ...PER_BATCH,
  "leader",
  "isr",
  "elr",
  "move",
  "fenced",
  "unfenced",
  "group",
  "transaction",
  "config",
  "acl",
  "quota",
  "user",
  "topic",
  "truncated",
  "caught-up",
  "compacted",
  "damaged",
  "repaired",
  "set-aside",
] as const;

/** Kinds of events that occur for each batch of records. */
export const RECORD_KINDS: ReadonlySet<string> = new Set(PER_BATCH);

/**
 * Returns whether an event is traffic, which grows with the clients' load: an event about records, or a step of a
 * transaction other than its abort. All other events are changes.
 */
export function isTraffic({ kind, detail }: BrokerEvent): boolean {
  return RECORD_KINDS.has(kind) || (kind === "transaction" && detail?.state !== "PrepareAbort");
}

/** The events that a subscriber receives. Subscribing to changes costs nothing per record. */
export type EventScope = "all" | "changes";

export interface EventSubscriber {
  onEvent(event: BrokerEvent): void;
}

export class EventFeed {
  /** Whether the feed has a subscriber. */
  active = false;
  /** Whether a subscriber receives all events. */
  wantsTraffic = false;
  private readonly subscribers = new Map<EventSubscriber, EventScope>();

  /** Adds a subscriber, or changes its scope. */
  subscribe(subscriber: EventSubscriber, scope: EventScope = "all"): void {
    this.subscribers.set(subscriber, scope);
    this.updateFlags();
  }

  unsubscribe(subscriber: EventSubscriber): void {
    this.subscribers.delete(subscriber);
    this.updateFlags();
  }

  emit(event: BrokerEvent): void {
    for (const [subscriber, scope] of this.subscribers)
      if (scope === "all" || !isTraffic(event)) subscriber.onEvent(event);
  }

  private updateFlags(): void {
    this.active = this.subscribers.size > 0;
    this.wantsTraffic = [...this.subscribers.values()].includes("all");
  }
}
