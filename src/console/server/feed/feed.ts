import type { HttpAddress } from "../../../admin/client/broker-link.ts";
import type { ClientRuntime, ScheduledCall } from "../../../admin/client/client-runtime.ts";
import { type ClockReading, probeClock } from "../../../admin/clock-probe.ts";
import type { Rebalance } from "../../../admin/groups/group-rebalance-report.ts";
import type { RunningBroker } from "../../../cluster/running-cluster.ts";
import { type BrokerEvent, type EventScope, RECORD_KINDS } from "../../../core/base/events.ts";
import { clientText } from "../../../core/base/text.ts";
import type { TopicPartition } from "../../../core/base/topic-partition.ts";
import type { ConsoleEvent, Hello } from "../../event.ts";
import { EventHistory } from "../../event-history.ts";
import type { Target } from "../target.ts";
import { BrokerStream, type StreamedBroker } from "./broker-stream.ts";
import { CommittedChanges, dropOldest } from "./committed-changes.ts";
import { EventDiscovery } from "./event-discovery.ts";
import { EventOrder } from "./event-order.ts";
import { FindingWatch } from "./finding-watch.ts";
import { ProtocolWatch } from "./protocol-watch.ts";

export type ReportedEvent = Omit<ConsoleEvent, "seq" | "tNs"> & { readonly tNs?: number };
type TimedEvent = Omit<ConsoleEvent, "seq">;

const MAX_STORED_EVENTS = 8192;
/** Maximum time between a request and a config change that is attributed to it, in ns. */
const CAUSE_WINDOW_NS = 10e9;
/** Maximum number of entries in each of `rebalances` and `configRequesters`. */
const MAX_STORED_CAUSES = 2000;
/**
 * How long the console keeps receiving the brokers' traffic after the last watcher of a topic has
 * left, in ms. Afterwards it receives only changes, which cost the brokers nothing per record.
 */
const TRAFFIC_LINGER_MS = 30_000;
const POLLED_KINDS: readonly string[] = ["fenced", "unfenced", "topic", "move", "leader", "isr"];

export interface Watcher {
  /** Topic whose record events the watcher needs; null if it needs none. */
  readonly topic: string | null;
  /** Partition to poll if the brokers publish no events. */
  readonly partition: number;
  onEvent(event: ConsoleEvent): void;
}

/** Merges events from all brokers, their processes and the console itself into one sequence. */
export class ConsoleFeed {
  /** Id of the console's process. A new id means that event numbers have restarted at 1. */
  readonly run: string;
  private readonly target: Target;
  private readonly runtime: ClientRuntime;
  private readonly watchesAll: boolean;
  private readonly streams: BrokerStream[] = [];
  private readonly watchers = new Set<Watcher>();
  private readonly topics = new Set<string>();
  private readonly changes = new CommittedChanges();
  /** The last client that requested a config change, by resource type and name. */
  private readonly configRequesters = new Map<string, { readonly client: string; readonly at: number }>();
  private readonly rebalances = new Map<string, { readonly tNs: number; readonly last: Rebalance }>();
  /** Offset that converts another clock's times to this process's clock, in ns, by clock id. */
  private readonly shifts = new Map<string, number>();
  private readonly clockShifts = {
    shiftOf: (clock: string): number | undefined => this.shifts.get(clock),
    learn: ({ clock, tNs, fromNs, toNs }: ClockReading): void => {
      if (!this.shifts.has(clock)) this.shifts.set(clock, Math.round((fromNs + toNs) / 2 - tNs));
    },
  };
  private openSince = 0;
  private readonly order: EventOrder<TimedEvent>;
  /** The latest events of all kinds, for watchers of a topic. */
  private recentEvents: ConsoleEvent[] = [];
  private readonly history = new EventHistory();
  private scope: EventScope;
  private lastSeq = 0;
  private idleTimer: ScheduledCall | null = null;
  private protocol: ProtocolWatch | null = null;
  /** Period in which polling has reported changes, in ns. Brokers that are found later would repeat them. */
  private polled: { readonly fromNs: number; readonly toNs: number } | null = null;
  private discovery: EventDiscovery | null = null;
  private findings: FindingWatch | null = null;
  private isOpen = false;
  private unsubscribe: (() => void) | null = null;

  /**
   * Creates the feed. With `watchesAll`, the feed receives the events of all topics from the start.
   * This option is for simulated brokers, whose events are never late and whose run must not depend
   * on watchers.
   */
  constructor(target: Target, watchesAll = false) {
    this.target = target;
    this.watchesAll = watchesAll;
    this.scope = watchesAll ? "all" : "changes";
    this.runtime = target.runtime;
    this.run = this.runtime.below(2 ** 48).toString(16);
    this.order = new EventOrder(this.runtime, (event) => this.publish(event));
    for (const broker of target.local?.brokers ?? []) broker.stateListeners.add(this.onProcessState);
    if (watchesAll) this.connect();
  }

  /** "events" if the brokers publish events, "protocol" if the console polls them. */
  get source(): "events" | "protocol" {
    const { local, http } = this.target;
    if (local === null) return http.length + this.streams.length > 0 ? "events" : "protocol";
    return local.subscribe !== null || local.brokers.some(({ plan }) => plan.httpPort !== null) ? "events" : "protocol";
  }

  /** Records changes from now on, beginning with those that the brokers have kept. */
  startRecording(): void {
    this.connect(true);
  }

  /** Records when findings begin and end, which takes requests in the background. */
  recordFindings(): void {
    this.findings ??= new FindingWatch(this.target, (event) => this.add(event));
  }

  /** Looks for the events of remote brokers, and stops polling once it has found them. */
  discoverEvents(): void {
    if (this.source === "protocol")
      this.discovery ??= new EventDiscovery(this.target, (found) => this.addStream(found));
  }

  private addStream({ broker: id, ...address }: HttpAddress): void {
    this.protocol?.close();
    this.protocol = null;
    const moved = this.streams.findIndex(({ broker }) => broker.id === id);
    if (moved >= 0) this.streams.splice(moved, 1)[0].close();
    const { fromNs = 0, toNs = 0 } = this.polled ?? {};
    const emit = (event: ReportedEvent): void => {
      const { kind, tNs = toNs } = event;
      if (!POLLED_KINDS.includes(kind) || tNs < fromNs || tNs >= toNs) this.add(event);
    };
    const broker = { id, address: this.target.endpointAt(address), isUp: () => true, pid: () => null };
    this.streams.push(new BrokerStream(broker, this.clockShifts, emit, { scope: this.scope, fromBeginning: true }));
  }

  private startPolling(): void {
    const fromNs = this.runtime.monotonicNs();
    this.protocol = new ProtocolWatch(this.target, (event) => {
      this.polled = { fromNs, toNs: this.runtime.monotonicNs() };
      this.add(event);
    });
  }

  get newest(): number {
    this.order.flush();
    return this.lastSeq;
  }

  /** Returns the first message of an event stream. */
  hello(): Hello {
    const { newest, source, run, runtime } = this;
    // Events have monotonic times. Pair the clock's reading with the wall clock, so that pages can
    // convert them.
    return { newest, source, run, tNs: runtime.monotonicNs(), ms: runtime.wallMs() };
  }

  /**
   * Sends the watcher all stored events after number `since`, then each new event. For a watcher
   * without a topic, the stored events are the history. Returns a function that ends the subscription.
   */
  watch(since: number, watcher: Watcher): () => void {
    const { topic } = watcher;
    if (topic !== null) {
      this.idleTimer?.cancel();
      this.topics.add(topic);
      this.setScope("all");
    }
    this.connect();
    const stored = topic === null ? this.history.all : this.recentEvents;
    const oldest = stored[0]?.seq ?? this.lastSeq + 1;
    if (since < 0 || since > this.lastSeq || since < (topic === null ? this.history.lastDropped : oldest - 1)) {
      const cause = "Some events are missing before this point.";
      const tNs = topic === null ? Math.min(...stored.map((each) => each.tNs)) : Number.POSITIVE_INFINITY;
      watcher.onEvent({
        seq: Math.max(0, oldest - 1),
        tNs: Math.min(tNs, this.runtime.monotonicNs()),
        broker: -1,
        kind: "gap",
        cause,
      });
    }
    for (const event of stored) if (event.seq > since && isRelevantTo(watcher, event)) watcher.onEvent(event);
    this.watchers.add(watcher);
    this.updatePolling();
    return () => this.removeWatcher(watcher);
  }

  /**
   * Returns the group's last rebalance and the time at which observation of rebalances began, in ms
   * since 1970.
   */
  rebalanceOf(group: string): { last: Rebalance | null; since: number } {
    this.connect();
    return { last: this.rebalances.get(group)?.last ?? null, since: this.openSince };
  }

  /**
   * Adds an event. Brokers report separately, so events that arrive at about the same time are
   * sorted into the order in which they happened.
   */
  add(event: ReportedEvent): void {
    // Drop record events of topics that no page is watching. Most events are record events, because
    // brokers report every batch.
    if (!this.watchesAll && RECORD_KINDS.has(event.kind) && !this.topics.has(event.topic ?? "")) return;
    // A producer may commit a hundred transactions per second, so keep only aborts.
    if (event.kind === "transaction" && event.detail?.state !== "PrepareAbort") return;
    const timed = { ...event, tNs: event.tNs ?? this.runtime.monotonicNs() };
    if (this.watchesAll) this.publish(timed);
    else this.order.add(timed);
  }

  private publish(event: TimedEvent): void {
    if (this.changes.wasReported(event)) return;
    if (event.kind === "group") this.recordRebalance(event);
    const known = event.kind === "config" ? this.withRequester(event) : event;
    const numbered: ConsoleEvent = { ...known, seq: ++this.lastSeq };
    this.history.add(numbered);
    this.recentEvents.push(numbered);
    if (this.recentEvents.length > MAX_STORED_EVENTS * 2)
      this.recentEvents = this.recentEvents.slice(-MAX_STORED_EVENTS);
    for (const watcher of [...this.watchers]) if (isRelevantTo(watcher, numbered)) watcher.onEvent(numbered);
  }

  private recordRebalance({ cause = "", detail = {}, tNs }: TimedEvent): void {
    const hasNewEpoch = detail.rebalance === true;
    if (detail.state !== "PreparingRebalance" && !hasNewEpoch) return;
    // A classic group keeps its generation until the rebalance ends, but a consumer group begins
    // the rebalance with a new epoch.
    const generation = Number(detail.generation) - (hasNewEpoch ? 1 : 0);
    const at = Math.round(this.runtime.wallMs() - (this.runtime.monotonicNs() - tNs) / 1e6);
    const group = String(detail.group);
    // The events that brokers have kept arrive one broker after the other.
    if (tNs < (this.rebalances.get(group)?.tNs ?? tNs)) return;
    this.rebalances.delete(group);
    this.rebalances.set(group, { tNs, last: { at, cause, generation } });
    dropOldest(this.rebalances, MAX_STORED_CAUSES);
  }

  /**
   * Adds the requesting client to a config change event. All brokers report the change, but only
   * the broker that received the request knows the client.
   */
  private withRequester(event: TimedEvent): TimedEvent {
    const { type, name, proposed, client, principal, host } = event.detail ?? {};
    const key = `${type}/${name}`;
    const at = event.tNs;
    if (proposed === true) {
      this.configRequesters.set(key, { client: `${clientText(client)}, ${principal} at ${host}`, at });
      dropOldest(this.configRequesters, MAX_STORED_CAUSES);
      return event;
    }
    const requester = this.configRequesters.get(key);
    if (requester === undefined || at - requester.at > CAUSE_WINDOW_NS || at < requester.at) return event;
    return { ...event, cause: `${event.cause}, by ${requester.client}` };
  }

  /**
   * Waits until every running broker's event stream is connected. Returns false if that takes
   * longer than `limitMs`.
   */
  async whenConnected(limitMs: number): Promise<boolean> {
    const deadline = this.runtime.wallMs() + limitMs;
    while (this.runtime.wallMs() < deadline) {
      if (this.streams.every((stream) => stream.isConnected || !stream.broker.isUp())) return true;
      await this.runtime.pause(10);
    }
    return false;
  }

  /**
   * Measures the differences between the brokers' clocks if they do not share one. Call this before
   * and after an operation whose times are shown.
   */
  async compareClocks(): Promise<void> {
    const connected = this.streams.filter((stream) => stream.isConnected && stream.clock !== "");
    if (this.target.local !== null && new Set(connected.map(({ clock }) => clock)).size < 2) return;
    await Promise.all(
      connected.map(async ({ broker, clock }) => {
        const reading = await probeClock(broker.address);
        const shift = this.shifts.get(clock) ?? 0;
        const sample: Readonly<Record<string, number>> =
          reading?.clock === clock ? { tNs: reading.tNs + shift, fromNs: reading.fromNs, toNs: reading.toNs } : {};
        this.add({ broker: broker.id, kind: "clock", detail: { clock, ...sample } });
      }),
    );
  }

  /**
   * Reads a partition's state before an operation that changes it, so that the change is detected.
   * Needed only if the brokers publish no events.
   */
  async lookAt(place: TopicPartition): Promise<void> {
    await this.protocol?.lookAt(place);
  }

  /** Waits until the partition's election of `leader` has been published. Needed only if the brokers publish no events. */
  async awaitLeader(place: TopicPartition, leader: number): Promise<void> {
    await this.protocol?.awaitLeader(place, leader);
  }

  close(): void {
    for (const broker of this.target.local?.brokers ?? []) broker.stateListeners.delete(this.onProcessState);
    this.order.flush();
    this.idleTimer?.cancel();
    this.protocol?.close();
    this.discovery?.close();
    this.findings?.close();
    this.unsubscribe?.();
    for (const stream of this.streams) stream.close();
    this.streams.length = 0;
  }

  /** Passes the watched partitions to the poller, if there is one. */
  private updatePolling(): void {
    const places = new Map<string, TopicPartition>();
    for (const { topic, partition } of this.watchers)
      if (topic !== null) places.set(`${topic}-${partition}`, { topic, partition });
    this.protocol?.watch([...places.values()], this.watchers.size > 0);
  }

  private connect(fromBeginning = false): void {
    if (this.isOpen) return;
    this.isOpen = true;
    this.openSince = this.runtime.wallMs();
    if (this.source === "protocol") this.startPolling();
    this.updatePolling();
    this.subscribe();
    // Brokers on this machine share this process's clock. For other brokers, measure the
    // difference.
    const shifts = this.target.local === null ? this.clockShifts : null;
    const start = { scope: this.scope, fromBeginning };
    for (const broker of this.streamedBrokers())
      this.streams.push(new BrokerStream(broker, shifts, (event) => this.add(event), start));
  }

  /** Subscribes to brokers that run in this process. */
  private subscribe(): void {
    this.unsubscribe?.();
    const listener = (broker: number, event: BrokerEvent): void => this.add({ ...event, broker });
    this.unsubscribe = this.target.local?.subscribe?.(listener, this.scope) ?? null;
  }

  private setScope(scope: EventScope): void {
    if (scope === this.scope) return;
    this.scope = scope;
    if (this.isOpen) this.subscribe();
    for (const stream of this.streams) stream.setScope(scope);
  }

  private streamedBrokers(): StreamedBroker[] {
    const { local, http } = this.target;
    if (local === null)
      return http.map(({ broker, ...address }) => ({
        id: broker,
        address: this.target.endpointAt(address),
        isUp: () => true,
        pid: () => null,
      }));
    return local.brokers.flatMap((each) => {
      const { id, httpPort } = each.plan;
      if (httpPort === null) return [];
      const address = this.target.endpointAt({ host: local.plan.host, port: httpPort });
      return [{ id, address, isUp: () => each.state === "running", pid: () => each.pid }];
    });
  }

  private removeWatcher(watcher: Watcher): void {
    if (!this.watchers.delete(watcher)) return;
    this.updatePolling();
    if (this.watchesAll || watcher.topic === null || [...this.watchers].some(({ topic }) => topic !== null)) return;
    this.idleTimer = this.runtime.later(TRAFFIC_LINGER_MS, () => this.stopTraffic(), false);
  }

  private stopTraffic(): void {
    this.topics.clear();
    this.setScope("changes");
  }

  private readonly onProcessState = (broker: RunningBroker, pid: number | null): void => {
    const { state, lastEnd, plan } = broker;
    const ended = state !== "running" && state !== "paused";
    const cause = ended ? lastEnd : state === "paused" ? "SIGSTOP" : "";
    this.add({ broker: plan.id, kind: "process", cause, detail: { pid, state } });
  };
}

function isRelevantTo(watcher: Watcher, event: ConsoleEvent): boolean {
  return !RECORD_KINDS.has(event.kind) || watcher.topic === event.topic;
}
