import { currentMoment, elapsedMs, type Moment } from "../client/contact.ts";
import { LivenessProbe, StallDetector } from "../client/liveness-probe.ts";
import type { BrokerRegistration, Endpoint } from "../metadata/image.ts";
import type { Timer, TimerTask, TurnTask } from "../ports/index.ts";
import { ErrorCode } from "../protocol/errors.ts";
import { livenessTimes } from "../raft/liveness-times.ts";
import { removeSilentFollowers } from "./isr-changes.ts";
import type { Partition } from "./partition.ts";
import type { ReplicaContext } from "./replica-context.ts";

interface FollowerContactsOwner extends ReplicaContext {
  partitions(): readonly Partition[];
}

/**
 * Time without a fetch after which a follower is overdue, in ms. Followers fetch
 * continuously, and a fetch waits for at most 500 ms.
 */
const OVERDUE_MS = 1100;
/**
 * Timeout of a probe, in ms, after which the follower counts as silent. If the follower had also
 * lost contact with the controller, it would have been fenced by then.
 */
const PROBE_TIMEOUT_MS = 800;
/** Interval between checks while a follower is silent or no controller responds, in ms. */
const CHECK_INTERVAL_MS = 250;

/**
 * Number of overdue followers at which this broker suspects that it is isolated and probes all
 * other brokers too.
 */
const MIN_OVERDUE_FOLLOWERS = 2;

/**
 * Tracks which followers this broker can still reach, and whether it may act as leader. If only
 * this broker has lost contact with a follower, no other node notices, so this broker requests that
 * the controller remove the follower from the ISRs of the partitions that it leads. A follower that
 * is merely slow still responds to liveness probes, and may lag for `replica.lag.time.max.ms`. If
 * the user has set that config, it alone shrinks the ISR, and probes begin only after it. Silent
 * followers are also reported to the controller, because a broker that reaches the controller but
 * few other brokers is itself isolated. A leader that reaches neither a controller nor enough
 * followers may have been replaced. It cannot commit anything, but its producer sequences may be
 * outdated, so it redirects clients to other brokers until its metadata is current again.
 */
export class FollowerContacts implements TimerTask, TurnTask {
  private readonly manager: FollowerContactsOwner;
  private readonly removesSilentFollowers: boolean;
  /** Time without a fetch after which a follower is probed, in ms. */
  private readonly probeAfterMs: number;
  private readonly isolatedMs: number;
  private readonly followers = new Map<number, Follower>();
  private readonly stalls: StallDetector;
  /** Result of `silentBrokers` at the last `onSilentBrokers` call, as comma-separated ids. */
  private reported = "";
  /** The arguments of the last call of `onBrokenLinks`. */
  private unlinkedBrokers: readonly number[] = [];
  private blockedFollowers: readonly number[] = [];
  private timer: Timer | null = null;
  private isStopped = false;

  constructor(manager: FollowerContactsOwner) {
    this.manager = manager;
    const { followerGraceMs, isolatedMs } = livenessTimes(manager.options.config);
    this.removesSilentFollowers = followerGraceMs === null;
    this.probeAfterMs = Math.max(OVERDUE_MS, followerGraceMs ?? 0);
    this.isolatedMs = isolatedMs;
    this.stalls = new StallDetector(manager.ports.loop);
  }

  /**
   * Starts monitoring a follower. Called when this broker becomes the leader of a partition with a
   * replica on that follower.
   */
  monitor(brokerId: number): void {
    const known = this.followers.get(brokerId);
    if (known === undefined) this.followers.set(brokerId, new Follower(this.manager));
    else if (!known.isSilent) known.contactMs = this.manager.activeMs();
    this.scheduleCheck(OVERDUE_MS);
  }

  onFetch(brokerId: number, connection: object): void {
    const follower = this.followers.get(brokerId);
    if (follower === undefined) return;
    const respondedAt = follower.responses.get(connection);
    if (respondedAt !== undefined && respondedAt.monotonicMs > follower.confirmedAt.monotonicMs)
      follower.confirmedAt = respondedAt;
    follower.contactMs = this.manager.activeMs();
    follower.isSilent = false;
  }

  onResponse(brokerId: number, connection: object): void {
    this.followers.get(brokerId)?.responses.set(connection, currentMoment(this.manager.ports.clock));
  }

  /**
   * Takes the running brokers with which replication fails in either direction, and the followers that cannot fetch
   * from this broker. They may all respond to its probes.
   */
  onBrokenLinks(brokers: readonly number[], followers: readonly number[]): void {
    if (this.isStopped) return;
    this.unlinkedBrokers = brokers;
    this.blockedFollowers = followers;
    this.reportSilentBrokers();
    if (this.blockedFollowers.length > 0) this.manager.ports.loop.atTurnEnd(this);
  }

  /** Returns whether a follower must leave the ISRs without waiting for `replica.lag.time.max.ms`. */
  isSilent(brokerId: number): boolean {
    if (!this.removesSilentFollowers) return false;
    return this.followers.get(brokerId)?.isSilent === true || this.blockedFollowers.includes(brokerId);
  }

  /** Followers that neither fetch nor respond to probes, and brokers behind a broken link. */
  get silentBrokers(): number[] {
    const silent = [...this.followers].filter(([, follower]) => follower.isUnreachable).map(([brokerId]) => brokerId);
    return [...new Set([...silent, ...this.unlinkedBrokers])];
  }

  /** Whether the controller may have elected other leaders; see `QuorumContact.isIsolated`. */
  get isIsolated(): boolean {
    return this.manager.options.isIsolated();
  }

  /**
   * Returns whether this broker must stop acting as leader of the partition, because it reaches
   * neither a controller nor enough followers.
   */
  mustStepDown(partition: Partition): boolean {
    return this.isIsolated && this.lacksFollowers(partition);
  }

  /**
   * Returns whether clients must look for another leader. While this broker is in doubt after a stall, new
   * requests wait in their connections, and those that started before the stall continue.
   */
  mustRedirect(partition: Partition): boolean {
    return this.mustStepDown(partition) && this.manager.options.isInDoubt?.() !== true;
  }

  /** Returns whether too few followers have fetched recently for `min.insync.replicas`. */
  lacksFollowers(partition: Partition): boolean {
    const { clock } = this.manager.ports;
    let reachable = 1;
    for (const { brokerId } of partition.replicas) {
      const follower = this.followers.get(brokerId);
      if (follower !== undefined && elapsedMs(clock, follower.confirmedAt) < this.isolatedMs) reachable++;
    }
    return reachable < partition.effectiveMinIsr;
  }

  stop(): void {
    this.isStopped = true;
    this.timer?.cancel();
    this.timer = null;
    for (const follower of this.followers.values()) follower.probe?.close();
    this.followers.clear();
  }

  private scheduleCheck(delayMs: number): void {
    if (!this.isStopped) this.timer ??= this.manager.ports.timers.schedule(Math.max(1, delayMs), this);
  }

  /**
   * Schedules a check of the followers for the end of the turn, when all pending requests have been
   * read from the sockets.
   */
  onTimer(): void {
    this.timer = null;
    this.manager.ports.loop.atTurnEnd(this);
  }

  onTurnEnd(): void {
    if (this.isStopped) return;
    const now = this.manager.activeMs();
    if (this.stalls.hasStalled()) for (const follower of this.followers.values()) follower.restartTimeouts(now);
    const isSuspicious = this.probeOthers(now);
    let next = Number.POSITIVE_INFINITY;
    const silent: number[] = [];
    for (const [brokerId, follower] of this.followers) {
      const dueMs = this.checkFollower(brokerId, follower, now, isSuspicious);
      if (this.isSilent(brokerId)) silent.push(brokerId);
      next = Math.min(next, dueMs);
    }
    this.reportSilentBrokers();
    const { isIsolated } = this;
    if (isIsolated || silent.length > 0) {
      for (const partition of this.manager.partitions()) {
        if (!partition.isLeader) continue;
        if (isIsolated && this.mustRedirect(partition)) {
          // Another broker may already be the leader, so waiting clients must look for it.
          partition.failAppends(ErrorCode.NOT_LEADER_OR_FOLLOWER);
        }
        if (silent.length > 0) removeSilentFollowers(partition, silent);
      }
      next = now + CHECK_INTERVAL_MS;
    }
    if (this.followers.size > 0) this.scheduleCheck(Math.min(next - now, OVERDUE_MS));
  }

  private reportSilentBrokers(): void {
    const silentIds = this.silentBrokers.join();
    if (silentIds === this.reported) return;
    this.reported = silentIds;
    this.manager.options.hooks.onSilentBrokers?.();
  }

  /**
   * Probes the other brokers if several followers are overdue, to find out whether this broker can
   * reach any broker. Returns whether several followers are overdue.
   */
  private probeOthers(now: number): boolean {
    let overdue = 0;
    for (const follower of this.followers.values()) if (now >= follower.contactMs + this.probeAfterMs) overdue++;
    if (overdue < MIN_OVERDUE_FOLLOWERS) return false;
    for (const { id, fenced } of this.manager.image.cluster.brokers.values()) {
      if (fenced || id === this.manager.nodeId || this.followers.has(id)) continue;
      const other = new Follower(this.manager);
      other.contactMs = now - this.probeAfterMs;
      this.followers.set(id, other);
    }
    return true;
  }

  /** Checks a follower. Returns the time of the next check. */
  private checkFollower(brokerId: number, follower: Follower, now: number, isSuspicious: boolean): number {
    if (now < follower.contactMs + OVERDUE_MS) {
      if (follower.probe !== null && follower.probe.sentMs !== null) follower.probe.confirmAlive(now);
      return follower.contactMs + OVERDUE_MS;
    }
    if (!isSuspicious && !follower.isUnreachable && !this.isFollowing(brokerId)) {
      follower.probe?.close();
      this.followers.delete(brokerId);
      return Number.POSITIVE_INFINITY;
    }
    const broker = this.manager.image.cluster.brokers.get(brokerId);
    if (broker === undefined || broker.fenced) {
      // Keep monitoring the broker, because it must fetch again once it is unfenced, even if this
      // broker's partitions do not change.
      follower.endProbe(now);
      return now + OVERDUE_MS;
    }
    this.manager.options.hooks.onFollowerOverdue?.();
    if (now < follower.contactMs + this.probeAfterMs) return now + OVERDUE_MS;
    const endpoint = broker.listeners.get(this.manager.interBrokerListener);
    if (endpoint === undefined) return now + OVERDUE_MS;
    const probe = this.getProbe(follower, broker, endpoint);
    if (probe.sentMs === null) {
      // A follower that responds is slow, not silent.
      if (now < probe.respondedMs + OVERDUE_MS) return probe.respondedMs + OVERDUE_MS;
      probe.start(now);
    }
    const repeatMs = probe.repeatIfDue(now);
    if (repeatMs !== Number.POSITIVE_INFINITY) return repeatMs;
    const endMs = (probe.sentMs ?? now) + PROBE_TIMEOUT_MS;
    if (now < endMs) return endMs;
    follower.isSilent = true;
    follower.silentMs = now;
    probe.close();
    return now + CHECK_INTERVAL_MS;
  }

  /** Returns the probe for the broker's registered process. */
  private getProbe(
    follower: Follower,
    { id, incarnationId }: BrokerRegistration,
    { host, port }: Endpoint,
  ): LivenessProbe {
    const { probe: known } = follower;
    if (known?.target.incarnationId === incarnationId && known.target.host === host && known.target.port === port)
      return known;
    known?.close();
    const target = { nodeId: id, incarnationId, host, port };
    const probe = new LivenessProbe(this.manager.ports, `broker-${this.manager.nodeId}-probe`, target);
    follower.probe = probe;
    return probe;
  }

  private isFollowing(brokerId: number): boolean {
    for (const partition of this.manager.partitions()) {
      if (partition.isLeader && partition.replica(brokerId) !== null) return true;
    }
    return false;
  }
}

class Follower {
  /**
   * Time of the last response on each connection. The next fetch on that connection proves that it arrived.
   * A fetch on another one may have waited in its socket during a pause.
   */
  readonly responses = new WeakMap<object, Moment>();
  /** Time of the last response that the follower is known to have received. */
  confirmedAt: Moment;
  /** Time of the last fetch, measured with `ReplicaManager.activeMs`. */
  contactMs: number;
  probe: LivenessProbe | null = null;
  /** Whether the follower did not respond to a probe and has not fetched since. */
  isSilent = false;
  /** Time at which the last probe timed out, in ms. */
  silentMs = 0;

  constructor(manager: FollowerContactsOwner) {
    this.confirmedAt = currentMoment(manager.ports.clock);
    this.contactMs = manager.activeMs();
  }

  /** Whether the follower is silent and has not responded to a later probe either. */
  get isUnreachable(): boolean {
    return this.isSilent && (this.probe === null || this.probe.respondedMs < this.silentMs);
  }

  /** Ends the probe and resets the timeout, because the broker is not expected to fetch. */
  endProbe(nowMs: number): void {
    this.probe?.close();
    this.contactMs = nowMs;
    this.isSilent = false;
  }

  restartTimeouts(nowMs: number): void {
    if (this.isSilent) return;
    this.contactMs = nowMs;
    if (this.probe !== null && this.probe.sentMs !== null) this.probe.sentMs = nowMs;
  }
}
