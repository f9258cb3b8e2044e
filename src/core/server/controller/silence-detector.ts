import { LivenessProbe, StallDetector } from "../../client/liveness-probe.ts";
import type { NodeConfig } from "../../config/node-config.ts";
import type { Controller } from "../../metadata/controller.ts";
import type { BrokerRegistration, Endpoint, MetadataImage } from "../../metadata/image.ts";
import type { Ports, Timer, TimerTask, TurnTask } from "../../ports/index.ts";
import { type LivenessTimes, livenessTimes } from "../../raft/liveness-times.ts";
import type { RaftNode } from "../../raft/raft-node.ts";

/**
 * Feature that a broker lists in its ApiVersions response if it steps down as leader on losing
 * contact with the controller. Brokers without this feature are fenced only when their session
 * expires. The feature is listed only in responses to nodes of this cluster.
 */
export const STEPS_DOWN_FEATURE = "holdfast.steps.down";
/**
 * Minimum time, in ms, that the previous quorum leader has to respond to this node's probe, even if
 * it has been silent for a long time.
 */
const LAST_RESPONSE_MS = 100;

/**
 * Maximum expected interval between a broker's fetches of the metadata log, in ms. A broker that
 * takes longer may be unable to reach this node.
 */
const FETCH_TIMEOUT_MS = 500;
/**
 * Interval between routine probes of each broker, in ms. These probes keep a working connection
 * open from each controller to each broker.
 */
const PROBE_INTERVAL_MS = 60_000;

/**
 * Lets the active controller detect silent brokers long before their sessions expire.
 *
 * A broker that is late with its next fetch of the metadata log is probed, and fenced if it does
 * not respond. A fetch or a response clears the suspicion. A heartbeat does not, because it shows
 * only that the broker can send, not that it can receive.
 *
 * A broker that has never responded to this node is fenced only when its session expires. The same
 * holds for all brokers while at least half of them are silent, because this node's own network
 * may be the cause. If `broker.session.timeout.ms` is set, only that timeout applies, and no broker
 * is probed.
 */
export class SilenceDetector implements TimerTask, TurnTask {
  private readonly ports: Ports;
  private readonly controller: Controller;
  private readonly raft: RaftNode;
  private readonly nodeId: number;
  private readonly listenerName: string;
  private readonly sessionMs: number;
  private readonly times: LivenessTimes;
  private readonly isDisabled: boolean;
  private readonly brokers = new Map<number, ProbedBroker>();
  /**
   * Brokers that were fenced because they were silent. An entry is removed when the broker is back
   * in service, or when its session would have expired.
   */
  private readonly fenced = new Map<number, Fencing>();
  /** End of the grace period during which no fetch counts as overdue, in ms. */
  private graceEndMs = 0;
  private readonly stalls: StallDetector;
  private timer: Timer | null = null;
  private isStopped = false;

  constructor(ports: Ports, config: NodeConfig, controller: Controller, raft: RaftNode) {
    this.ports = ports;
    this.controller = controller;
    this.raft = raft;
    this.nodeId = config.nodeId;
    this.listenerName = config.interBrokerListenerName;
    this.sessionMs = config.number("broker.session.timeout.ms");
    this.times = livenessTimes(config);
    this.isDisabled = this.times.fenceAfterMs !== null;
    this.stalls = new StallDetector(ports.loop);
  }

  /** Starts probing unfenced brokers, and stops probing fenced and removed ones. */
  onMetadata(image: MetadataImage): void {
    if (this.isDisabled || this.isStopped) return;
    const { brokers } = image.cluster;
    for (const known of [...this.brokers.values()]) {
      if (brokers.get(known.id)?.epoch === known.epoch) continue;
      known.probe.close();
      this.brokers.delete(known.id);
    }
    for (const broker of brokers.values()) {
      if (broker.id === this.nodeId) continue;
      const fencing = this.fenced.get(broker.id);
      if (broker.fenced) {
        if (fencing !== undefined) fencing.isCommitted = true;
        this.brokers.get(broker.id)?.stopProbing();
      } else if (fencing === undefined || fencing.isCommitted) {
        this.onServing(broker, fencing);
      }
    }
    this.scheduleCheck();
  }

  private onServing(broker: BrokerRegistration, fencing: Fencing | undefined): void {
    const now = this.now();
    this.fenced.delete(broker.id);
    const known = this.brokers.get(broker.id);
    if (known !== undefined) {
      // The broker was slow, not silent.
      if (fencing !== undefined && now - fencing.atMs < this.sessionMs) {
        known.probe.slowestResponse.add(this.responseTimeoutMs(known, now), now);
      }
      known.isServing = true;
      return;
    }
    const endpoint = broker.listeners.get(this.listenerName) ?? broker.listeners.values().next().value;
    if (endpoint === undefined) return;
    const probed = new ProbedBroker(this.ports, this.nodeId, broker, endpoint);
    this.brokers.set(broker.id, probed);
  }

  /** Returns whether a broker is fetching the metadata log from this node on schedule. */
  isFetching(brokerId: number): boolean {
    return (
      brokerId === this.nodeId || this.now() - this.raft.fetches.contacts.fetchDueSince(brokerId) < FETCH_TIMEOUT_MS
    );
  }

  /**
   * Probes all brokers immediately, because no broker has fetched from this node yet, and some may
   * have become unreachable along with the previous controller.
   */
  onActivated(): void {
    if (this.isDisabled) return;
    const now = this.now();
    this.graceEndMs = now;
    for (const broker of this.brokers.values()) {
      broker.probe.sentMs = null;
      if (!broker.isServing) continue;
      broker.probe.start(now);
      // The previous quorum leader did not respond to this node's fetch, which counts as a probe. Like any probe,
      // it begins after `nextFetchMs`, so that the broker has stepped down when it is fenced.
      const { silentLeaderId, silentSinceMs } = this.raft.quorum;
      const sentMs = Math.min(now, silentSinceMs + this.times.nextFetchMs);
      if (broker.id === silentLeaderId)
        broker.probe.sentMs = Math.max(sentMs, now - this.times.responseMs + LAST_RESPONSE_MS);
    }
    this.scheduleCheck();
  }

  /** Forgets fencing decisions that were not committed. The next controller will decide again. */
  onResigned(): void {
    for (const [id, { isCommitted }] of this.fenced) if (!isCommitted) this.fenced.delete(id);
  }

  stop(): void {
    this.isStopped = true;
    this.timer?.cancel();
    this.timer = null;
    for (const broker of this.brokers.values()) broker.probe.close();
    this.brokers.clear();
  }

  /**
   * Schedules a check of the brokers for the end of the turn, because responses that have already
   * arrived on the sockets must be read first.
   */
  onTimer(): void {
    this.timer = null;
    this.ports.loop.atTurnEnd(this);
  }

  onTurnEnd(): void {
    if (this.isStopped) return;
    const now = this.now();
    if (this.stalls.hasStalled()) {
      this.graceEndMs = now;
      for (const { probe } of this.brokers.values()) if (probe.sentMs !== null) probe.sentMs = now;
    }
    const silent: number[] = [];
    let next = now + PROBE_INTERVAL_MS;
    for (const broker of this.brokers.values()) {
      if (!broker.isServing) continue;
      const dueMs = this.check(broker, now);
      if (dueMs <= now) silent.push(broker.id);
      else next = Math.min(next, dueMs);
    }
    if (silent.length > 0) next = Math.min(next, now + FETCH_TIMEOUT_MS);
    this.fence(silent, now);
    this.timer?.cancel();
    this.timer = this.ports.timers.schedule(Math.max(1, next - now), this);
  }

  /**
   * Returns the time of the broker's next check. A time at or before `now` means that the broker is
   * silent.
   */
  private check(broker: ProbedBroker, now: number): number {
    const { probe } = broker;
    const { active } = this.controller;
    const fetchDueMs = active ? Math.max(this.graceEndMs, this.raft.fetches.contacts.fetchDueSince(broker.id)) : now;
    if (probe.sentMs !== null && active && fetchDueMs === Number.POSITIVE_INFINITY) probe.confirmAlive(now);
    if (probe.sentMs === null) {
      const idleMs = probe.respondedMs + PROBE_INTERVAL_MS;
      // A broker that responds but does not fetch is busy, so it is probed again after a while.
      const suspectMs = active
        ? Math.max(Math.min(fetchDueMs, now), probe.respondedMs) + this.times.nextFetchMs
        : idleMs;
      const dueMs = Math.min(idleMs, suspectMs);
      if (dueMs > now) return dueMs;
      probe.start(now);
    }
    const repeatMs = probe.repeatIfDue(now);
    if (repeatMs !== Number.POSITIVE_INFINITY) return repeatMs;
    const endMs = (probe.sentMs ?? now) + Math.min(this.sessionMs, this.responseTimeoutMs(broker, now));
    return endMs > now || (active && broker.stepsDown) ? endMs : now + FETCH_TIMEOUT_MS;
  }

  private responseTimeoutMs({ probe }: ProbedBroker, nowMs: number): number {
    return probe.slowestResponse.timeoutMs(this.times.responseMs, nowMs);
  }

  private fence(silent: readonly number[], now: number): void {
    for (const [id, { atMs }] of this.fenced) if (now - atMs >= this.sessionMs) this.fenced.delete(id);
    const fenced = this.fenced.size;
    const serving = this.controller.unfencedBrokers().length;
    if (silent.length === 0 || (silent.length + fenced) * 2 >= serving + fenced) return;
    for (const id of silent) {
      this.fenced.set(id, { atMs: now, isCommitted: false });
      this.brokers.get(id)?.stopProbing();
    }
    this.controller.fenceSilent(silent);
  }

  private scheduleCheck(): void {
    this.timer?.cancel();
    this.timer = this.ports.timers.schedule(1, this);
  }

  private now(): number {
    return this.raft.clock.nowMs();
  }
}

interface Fencing {
  readonly atMs: number;
  /** Whether the metadata already shows that the broker is fenced. */
  isCommitted: boolean;
}

/** A registered broker and its probe state on this node. */
class ProbedBroker {
  readonly id: number;
  readonly epoch: number;
  readonly probe: LivenessProbe;
  isServing = true;

  constructor(ports: Ports, nodeId: number, broker: BrokerRegistration, { host, port }: Endpoint) {
    this.id = broker.id;
    this.epoch = broker.epoch;
    const target = { nodeId: broker.id, incarnationId: broker.incarnationId, host, port };
    this.probe = new LivenessProbe(ports, `controller-${nodeId}-liveness`, target);
  }

  /**
   * Whether the broker has reported to this node that it stops leading when it loses contact with
   * the controller.
   */
  get stepsDown(): boolean {
    return this.probe.features.includes(STEPS_DOWN_FEATURE);
  }

  /** Stops probing a fenced broker until it is back in service. */
  stopProbing(): void {
    this.isServing = false;
    this.probe.close();
  }
}
