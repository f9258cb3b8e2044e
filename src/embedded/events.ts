import type { RunningCluster } from "../cluster/running-cluster.ts";
import type { BrokerEvent } from "../core/base/events.ts";
import { performance } from "../runtime/time/real-time.ts";
import { listenToBrokers } from "./broker-events.ts";

interface BaseEvent<K extends string> {
  readonly kind: K;
  /** Sequence number of the event within this process, starting at 1. */
  readonly seq: number;
  /** Time at which this process received the event, in ns on its monotonic clock. */
  readonly tNs: number;
  /** Id of the broker that reported the event. */
  readonly broker: number;
  /**
   * Id of the other broker involved, such as the follower that fetched or the broker that was
   * fenced.
   */
  readonly peer?: number;
  /** Reason for the event, as a short phrase. */
  readonly cause?: string;
  /** Additional fields, which depend on `kind`. */
  readonly detail?: Readonly<Record<string, string | number | boolean | null>>;
}

interface PartitionEvent<K extends string> extends BaseEvent<K> {
  readonly topic: string;
  readonly partition: number;
  /** Leader epoch of the partition. */
  readonly epoch?: number;
}

interface OffsetEvent<K extends string> extends PartitionEvent<K> {
  readonly offset: number;
}

/** Records were received, appended, replicated, acknowledged, rejected or read. */
export type RecordEvent =
  | OffsetEvent<"validated">
  | OffsetEvent<"appended">
  | OffsetEvent<"replica-appended">
  | OffsetEvent<"replica-fetched">
  | OffsetEvent<"fetched">
  | PartitionEvent<"produce-received">
  | PartitionEvent<"refused">
  | (PartitionEvent<"acknowledged"> & { readonly offset?: number });

/** The high watermark advanced to `hw`. */
export type HighWatermarkEvent = OffsetEvent<"high-watermark"> & { readonly hw: number; readonly leader?: number };
/** A partition has a new leader or leader epoch. */
export type LeaderEvent = PartitionEvent<"leader"> & { readonly leader: number; readonly isr: readonly number[] };
/** The in-sync replicas of a partition changed. */
export type IsrEvent = PartitionEvent<"isr"> & { readonly leader: number; readonly isr: readonly number[] };
/** The ELR changed, or a replica moved, was truncated, caught up, was compacted, damaged or repaired, or set records aside. */
export type ReplicaEvent =
  | PartitionEvent<"elr">
  | PartitionEvent<"move">
  | OffsetEvent<"truncated">
  | OffsetEvent<"caught-up">
  | OffsetEvent<"compacted">
  | OffsetEvent<"damaged">
  | OffsetEvent<"repaired">
  | OffsetEvent<"set-aside">;
/** The controller fenced or unfenced the broker `peer`. */
export type BrokerStateEvent =
  (BaseEvent<"fenced"> & { readonly peer: number }) | (BaseEvent<"unfenced"> & { readonly peer: number });
/**
 * The state of a consumer group changed. `detail` contains `group`, `state`, `members` (a count)
 * and, if a broker reported it, `generation`.
 */
export type GroupEvent = BaseEvent<"group">;
/**
 * The state of a transaction changed. `detail` contains `transactionalId`, `state`, `producerId`,
 * `producerEpoch` and `partitions` (for example, "orders-0,orders-1").
 */
export type TransactionEvent = BaseEvent<"transaction">;
/** A topic was created or deleted, or a config changed. */
export type AdminEvent =
  (BaseEvent<"topic"> & { readonly topic: string }) | (BaseEvent<"config"> & { readonly topic?: string });
/** A consumer group committed an offset. */
export type OffsetCommittedEvent = BaseEvent<"offset-committed"> & {
  readonly topic?: string;
  readonly partition?: number;
  readonly offset?: number;
};

/** An event reported by a broker, discriminated by `kind`. */
export type HoldfastEvent =
  | RecordEvent
  | HighWatermarkEvent
  | LeaderEvent
  | IsrEvent
  | ReplicaEvent
  | BrokerStateEvent
  | GroupEvent
  | TransactionEvent
  | AdminEvent
  | OffsetCommittedEvent;

/** All values of an event's `kind`. */
export type HoldfastEventKind = HoldfastEvent["kind"];

const MAX_KEPT_EVENTS = 10_000;

/**
 * Numbers the events of all brokers in arrival order, and keeps the most recent ones. Subscribes to
 * the brokers on first use.
 */
export class EventLog {
  /** Sequence number of the newest event; 0 if there is none. */
  newestSeq = 0;
  closed = false;
  private readonly cluster: RunningCluster;
  private keptEvents: HoldfastEvent[] = [];
  private subscription: Promise<() => void> | null = null;
  private readonly listeners = new Set<(event: HoldfastEvent | null) => void>();

  constructor(cluster: RunningCluster) {
    this.cluster = cluster;
  }

  /** Subscribes to the brokers' events. Resolves with false if the engine publishes no events. */
  async subscribe(): Promise<boolean> {
    this.subscription ??= listenToBrokers(this.cluster, (broker, event) => this.add(broker, event));
    if (this.subscription === null) return false;
    const unsubscribe = await this.subscription;
    if (this.closed) unsubscribe();
    return true;
  }

  /**
   * Calls `listener` with each new event, and with null when the log is closed. Returns an
   * unsubscribe function.
   */
  listen(listener: (event: HoldfastEvent | null) => void): () => void {
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  }

  /**
   * Returns the oldest retained event whose sequence number is above `seq`, or null if there is
   * none. The newest 10,000 events are retained.
   */
  after(seq: number): HoldfastEvent | null {
    if (this.keptEvents.length === 0) return null;
    return this.keptEvents[Math.max(0, seq + 1 - this.keptEvents[0].seq)] ?? null;
  }

  async close(): Promise<void> {
    this.closed = true;
    for (const listener of [...this.listeners]) listener(null);
    this.listeners.clear();
    if (this.subscription !== null) (await this.subscription)();
    this.keptEvents = [];
  }

  private add(broker: number, event: BrokerEvent): void {
    if (this.closed) return;
    const numbered = { ...event, seq: ++this.newestSeq, tNs: Math.round(performance.now() * 1e6), broker };
    // The cast is safe, because event sources set all the fields of the event's kind.
    this.keptEvents.push(numbered as HoldfastEvent);
    if (this.keptEvents.length > MAX_KEPT_EVENTS * 2) this.keptEvents = this.keptEvents.slice(-MAX_KEPT_EVENTS);
    for (const listener of [...this.listeners]) listener(numbered as HoldfastEvent);
  }
}

/**
 * Iterates over the events whose sequence number is above `since`, until `signal` is aborted or the
 * cluster stops. Subscribes immediately, so that no event is missed before the first iteration.
 */
export class EventIterable implements AsyncIterable<HoldfastEvent> {
  private readonly log: EventLog;
  private readonly since: number;
  private readonly signal: AbortSignal | null;
  private readonly subscribed: Promise<unknown>;

  constructor(log: EventLog, since: number, signal: AbortSignal | null) {
    this.log = log;
    this.since = since;
    this.signal = signal;
    this.subscribed = log.subscribe();
    // The iteration awaits the same promise and reports its error, so the rejection must not count
    // as unhandled.
    this.subscribed.catch(() => undefined);
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<HoldfastEvent, void, void> {
    const { log, signal } = this;
    let seen = this.since;
    await this.subscribed;
    while (signal?.aborted !== true) {
      const next = log.after(seen);
      if (next !== null) {
        seen = next.seq;
        yield next;
      } else if (log.closed) return;
      else await nextEvent(log, signal);
    }
  }
}

async function nextEvent(log: EventLog, signal: AbortSignal | null): Promise<void> {
  await new Promise<void>((resolve) => {
    const done = (): void => {
      stop();
      signal?.removeEventListener("abort", done);
      resolve();
    };
    const stop = log.listen(done);
    signal?.addEventListener("abort", done);
  });
}
