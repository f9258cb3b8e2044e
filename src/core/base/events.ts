/**
 * An event for the event feed, such as an append or a config change. Check `feed.active` before
 * building an event object, so that an unused feed costs only one property read.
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

export type BrokerEventKind =
  | "produce-received"
  | "validated"
  | "appended"
  | "replica-appended"
  | "replica-fetched"
  | "high-watermark"
  | "acknowledged"
  | "refused"
  | "fetched"
  | "offset-committed"
  | "leader"
  | "isr"
  | "elr"
  | "fenced"
  | "unfenced"
  | "group"
  | "transaction"
  | "config"
  | "topic"
  | "truncated"
  | "caught-up"
  | "compacted"
  | "damaged"
  | "repaired"
  | "set-aside";

export interface EventSubscriber {
  onEvent(event: BrokerEvent): void;
}

export class EventFeed {
  active = false;
  private readonly subscribers: EventSubscriber[] = [];

  subscribe(subscriber: EventSubscriber): void {
    this.subscribers.push(subscriber);
    this.active = true;
  }

  unsubscribe(subscriber: EventSubscriber): void {
    const at = this.subscribers.indexOf(subscriber);
    if (at >= 0) this.subscribers.splice(at, 1);
    this.active = this.subscribers.length > 0;
  }

  emit(event: BrokerEvent): void {
    for (const subscriber of this.subscribers) subscriber.onEvent(event);
  }
}
