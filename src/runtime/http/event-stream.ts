import type { IncomingMessage, ServerResponse } from "node:http";
import type { BrokerEvent, EventFeed, EventSubscriber } from "../../core/base/events.js";
import type { Timer, Timers } from "../../core/ports/index.js";
import type { EventClock } from "./event-clock.js";

const CLOCK_HEADER = "Holdfast-Clock";

/**
 * Number of recent events kept for watchers that reconnect with the id of the last event they saw.
 */
const MAX_KEPT_EVENTS = 4096;
/**
 * Time for which events are kept after the last watcher has disconnected, in ms. After that, the
 * feed has no overhead.
 */
const KEEP_EVENTS_MS = 60_000;
/**
 * Time for which events are kept after startup, in ms, so that watchers from before a restart can
 * reconnect.
 */
const KEEP_AFTER_START_MS = 5_000;
/**
 * Maximum number of unsent bytes per watcher. A watcher that exceeds this limit is disconnected and
 * can resume from the kept events.
 */
const MAX_WAITING_BYTES = 4 * 1024 * 1024;

interface KeptEvent {
  readonly id: number;
  readonly tNs: number;
  readonly event: BrokerEvent;
}

/**
 * Serves the broker's events as server-sent events: `id` is a sequence number, `event` is the kind,
 * and `data` is the event as JSON. An event's `tNs` is the time on the clock named in the response
 * header. Only times from the same clock are comparable.
 */
export class EventStream implements EventSubscriber {
  private readonly feed: EventFeed;
  private readonly timers: Timers;
  private readonly clock: EventClock;
  private readonly watchers = new Set<ServerResponse>();
  /**
   * Ring buffer of events, indexed by sequence number modulo `MAX_KEPT_EVENTS`. `sequence` is the
   * number of the latest event.
   */
  private kept: KeptEvent[] = [];
  private sequence = 0;
  /** Sequence number of the first event since recording last started. */
  private firstRecorded = 1;
  private isSubscribed: boolean;
  private idleTimer: Timer | null;

  constructor(feed: EventFeed, timers: Timers, clock: EventClock) {
    this.feed = feed;
    this.timers = timers;
    this.clock = clock;
    // Clients that were connected before a restart reconnect quickly and need the startup events.
    this.isSubscribed = true;
    feed.subscribe(this);
    this.idleTimer = timers.schedule(KEEP_AFTER_START_MS, { onTimer: () => this.stopRecording() });
  }

  /** Streams events in response to `request`. `clockId` is the id of `clock` in this cluster. */
  serve(request: IncomingMessage, response: ServerResponse, clockId: string): void {
    response.writeHead(200, {
      "Content-Type": "text/event-stream",
      "Cache-Control": "no-store",
      Connection: "keep-alive",
      [CLOCK_HEADER]: clockId,
    });
    this.idleTimer?.cancel();
    this.idleTimer = null;
    if (!this.isSubscribed) {
      this.isSubscribed = true;
      this.feed.subscribe(this);
    }
    const last = Number(request.headers["last-event-id"] ?? Number.NaN);
    response.write(": events of one broker\n\n");
    if (Number.isSafeInteger(last)) this.replay(response, last);
    this.watchers.add(response);
    response.once("close", () => this.onWatcherLeft(response));
  }

  onEvent(event: BrokerEvent): void {
    const kept = { id: ++this.sequence, tNs: this.clock.nowNs(), event };
    this.kept[this.sequence % MAX_KEPT_EVENTS] = kept;
    // Most events from startup are never requested, and formatting them would add about 10% to the
    // CPU cost of small records.
    if (this.watchers.size === 0) return;
    const text = formatEvent(kept);
    for (const watcher of this.watchers) {
      watcher.write(text);
      if (watcher.writableLength > MAX_WAITING_BYTES) watcher.destroy();
    }
  }

  close(): void {
    this.idleTimer?.cancel();
    for (const watcher of this.watchers) watcher.destroy();
    if (this.isSubscribed) this.feed.unsubscribe(this);
    this.isSubscribed = false;
  }

  /** Sends the kept events that follow `last`, preceded by a `gap` event if some are missing. */
  private replay(response: ServerResponse, last: number): void {
    const oldest = Math.max(this.firstRecorded, this.sequence - MAX_KEPT_EVENTS + 1);
    // An id above the current sequence number predates a restart, so replay all kept events.
    const from = last >= 0 && last <= this.sequence ? last + 1 : oldest;
    if (from < oldest || last > this.sequence) {
      response.write(`event: gap\ndata: ${JSON.stringify({ after: last, next: Math.max(from, oldest) })}\n\n`);
    }
    for (let at = Math.max(from, oldest); at <= this.sequence; at++)
      response.write(formatEvent(this.kept[at % MAX_KEPT_EVENTS]));
  }

  private onWatcherLeft(response: ServerResponse): void {
    this.watchers.delete(response);
    if (this.watchers.size > 0 || !this.isSubscribed) return;
    this.idleTimer?.cancel();
    this.idleTimer = this.timers.schedule(KEEP_EVENTS_MS, { onTimer: () => this.stopRecording() });
  }

  private stopRecording(): void {
    this.idleTimer = null;
    this.isSubscribed = false;
    this.feed.unsubscribe(this);
    this.kept = [];
    // Skip a sequence number, so that a watcher that resumes is told of the gap.
    this.sequence++;
    this.firstRecorded = this.sequence + 1;
  }
}

function formatEvent({ id, tNs, event: { kind, ...rest } }: KeptEvent): string {
  return `id: ${id}\nevent: ${kind}\ndata: ${JSON.stringify({ kind, tNs, ...rest })}\n\n`;
}
