import type { IncomingMessage, ServerResponse } from "node:http";
import { type BrokerEvent, type EventFeed, type EventSubscriber, isTraffic } from "../../core/base/events.ts";
import type { Timer, Timers } from "../../core/ports/index.ts";
import type { EventClock } from "./event-clock.ts";
import { UNRESTRICTED, type Viewer } from "./viewer.ts";

const CLOCK_HEADER = "Holdfast-Clock";

/**
 * Number of recent events kept for watchers that reconnect with the id of the last event they saw.
 * The same number of changes is kept separately, so that traffic does not displace them.
 */
const MAX_KEPT_EVENTS = 4096;
/**
 * Time for which traffic is kept after its last watcher has disconnected, in ms. After that, the
 * feed costs nothing per record.
 */
const KEEP_EVENTS_MS = 60_000;
/**
 * Time for which traffic is kept after startup, in ms, so that watchers from before a restart can
 * reconnect.
 */
const KEEP_AFTER_START_MS = 5_000;
/**
 * Maximum number of unsent bytes per watcher. A watcher that exceeds this limit is disconnected and
 * can resume from the kept events.
 */
const MAX_WAITING_BYTES = 4 * 1024 * 1024;

/** Values of the query's `traffic`: all of it, only what happens after connecting, or none. */
export const TRAFFIC_CHOICES = ["all", "new", "none"] as const;
export type TrafficChoice = (typeof TRAFFIC_CHOICES)[number];

interface Watcher {
  readonly viewer: Viewer;
  readonly wantsTraffic: boolean;
}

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
  private readonly capacity: number;
  private readonly watchers = new Map<ServerResponse, Watcher>();
  /** The latest changes, oldest first. They are always recorded. */
  private changes: KeptEvent[] = [];
  /** Sequence number of the newest change that is no longer kept. */
  private lastDroppedChange = 0;
  /**
   * Ring buffer of events, indexed by sequence number modulo `capacity`. `sequence` is the
   * number of the latest event.
   */
  private kept: KeptEvent[] = [];
  private sequence = 0;
  /** Sequence number of the first event since the recording of traffic last started. */
  private firstRecorded = 1;
  private recordsTraffic = true;
  private idleTimer: Timer | null;

  /** `scale` comes from `heapPartScale`. */
  constructor(feed: EventFeed, timers: Timers, clock: EventClock, scale = 1) {
    this.capacity = Math.ceil(MAX_KEPT_EVENTS * scale);
    this.feed = feed;
    this.timers = timers;
    this.clock = clock;
    // Clients that were connected before a restart reconnect quickly and need the startup events.
    feed.subscribe(this);
    this.idleTimer = timers.schedule(KEEP_AFTER_START_MS, { onTimer: () => this.stopRecording() });
  }

  /** Streams the events that `viewer` may see in response to `request`. `clockId` is the id of `clock` in this cluster. */
  serve(
    request: IncomingMessage,
    response: ServerResponse,
    clockId: string,
    traffic: TrafficChoice = "all",
    viewer = UNRESTRICTED,
  ): void {
    response.writeHead(200, {
      "Content-Type": "text/event-stream",
      "Cache-Control": "no-store",
      Connection: "keep-alive",
      [CLOCK_HEADER]: clockId,
    });
    if (traffic !== "none") this.startRecording();
    const last = Number(request.headers["last-event-id"] ?? Number.NaN);
    response.write(": events of one broker\n\n");
    if (Number.isSafeInteger(last)) this.replay(response, last, traffic === "all", viewer);
    this.watchers.set(response, { viewer, wantsTraffic: traffic !== "none" });
    response.once("close", () => this.onWatcherLeft(response));
  }

  onEvent(event: BrokerEvent): void {
    const kept = { id: ++this.sequence, tNs: this.clock.nowNs(), event };
    if (this.recordsTraffic) this.kept[this.sequence % this.capacity] = kept;
    const isChange = !isTraffic(event);
    if (isChange) this.keepChange(kept);
    // Most events from startup are never requested, and formatting them would add about 10% to the
    // CPU cost of small records.
    if (this.watchers.size === 0) return;
    let text: string | undefined;
    for (const [watcher, { viewer, wantsTraffic }] of this.watchers) {
      if (!viewer.isCurrent()) watcher.destroy();
      const visible = !watcher.destroyed && (isChange || wantsTraffic) ? viewer.filter(event) : null;
      if (visible === null) continue;
      watcher.write(visible === event ? (text ??= formatEvent(kept)) : formatEvent({ ...kept, event: visible }));
      if (watcher.writableLength > MAX_WAITING_BYTES) watcher.destroy();
    }
  }

  close(): void {
    this.idleTimer?.cancel();
    this.recordsTraffic = false;
    for (const watcher of this.watchers.keys()) watcher.destroy();
    this.feed.unsubscribe(this);
  }

  private keepChange(change: KeptEvent): void {
    if (this.changes.push(change) < this.capacity * 2) return;
    this.lastDroppedChange = this.changes[this.capacity - 1].id;
    this.changes = this.changes.slice(this.capacity);
  }

  /** Sends the kept events that follow `last`, preceded by a `gap` event if some are missing. */
  private replay(response: ServerResponse, last: number, withTraffic: boolean, viewer: Viewer): void {
    const oldest = Math.max(this.firstRecorded, this.sequence - this.capacity + 1);
    const completeFrom = withTraffic ? oldest : this.lastDroppedChange + 1;
    // An id above the current sequence number predates a restart, so replay all kept events.
    const isKnown = last >= 0 && last <= this.sequence;
    const from = isKnown ? last + 1 : 1;
    if ((isKnown && from < completeFrom) || last > this.sequence) {
      const gap = { after: last, next: Math.max(from, completeFrom) };
      response.write(`event: gap\ndata: ${JSON.stringify(gap)}\n\n`);
    }
    const trafficFrom = withTraffic ? Math.max(from, oldest) : this.sequence + 1;
    const events = this.changes.filter(({ id }) => id >= from && id < trafficFrom);
    for (let at = trafficFrom; at <= this.sequence; at++) events.push(this.kept[at % this.capacity]);
    const texts = events.map((kept) => {
      const event = viewer.filter(kept.event);
      return event === null ? "" : formatEvent({ ...kept, event });
    });
    // A write costs more than formatting an event, and there may be thousands.
    response.write(texts.join(""));
  }

  private onWatcherLeft(response: ServerResponse): void {
    const hadTraffic = this.watchers.get(response)?.wantsTraffic;
    this.watchers.delete(response);
    if (!hadTraffic || !this.recordsTraffic || this.watchers.values().some(({ wantsTraffic }) => wantsTraffic)) return;
    this.idleTimer?.cancel();
    this.idleTimer = this.timers.schedule(KEEP_EVENTS_MS, { onTimer: () => this.stopRecording() });
  }

  private startRecording(): void {
    this.idleTimer?.cancel();
    this.idleTimer = null;
    if (this.recordsTraffic) return;
    this.recordsTraffic = true;
    this.feed.subscribe(this);
    // Skip a sequence number, so that a watcher that resumes learns of the missed traffic.
    this.sequence++;
    this.firstRecorded = this.sequence + 1;
  }

  private stopRecording(): void {
    this.idleTimer = null;
    this.recordsTraffic = false;
    this.feed.subscribe(this, "changes");
    this.kept = [];
  }
}

function formatEvent({ id, tNs, event: { kind, ...rest } }: KeptEvent): string {
  return `id: ${id}\nevent: ${kind}\ndata: ${JSON.stringify({ kind, tNs, ...rest })}\n\n`;
}
