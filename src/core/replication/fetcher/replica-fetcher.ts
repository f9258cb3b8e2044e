import type { CallHandler, NoResponse } from "../../client/peer-link.ts";
import { PeerLink } from "../../client/peer-link.ts";
import { Stamper } from "../../client/stamper.ts";
import type { HostPort } from "../../config/node-config.ts";
import type { BrokerRegistration } from "../../metadata/image.ts";
import type { Timer, TimerTask, TurnTask } from "../../ports/index.ts";
import { Apis, type RequestOf, type ResponseOf } from "../../protocol/apis.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import type { Log } from "../../storage/log.ts";
import type { Partition } from "../partition.ts";
import type { DamagedReplicas } from "../repair/damaged-replicas.ts";
import type { ReplicaContext } from "../replica-context.ts";
import { FollowerThrottle } from "../throttles/follower-throttle.ts";
import { cleaningReportOf } from "../tombstone-agreement.ts";
import { CatchUpThrottle } from "./catch-up-throttle.ts";
import { FetchNotices } from "./fetch-notices.ts";
import { FetchedPartitions } from "./fetched-partitions.ts";
import type { FetcherSettings } from "./fetcher-settings.ts";
import { hasUnwrittenData } from "./follower-log.ts";
import { FollowerSession } from "./follower-session.ts";
import { PartitionFetchState } from "./partition-fetch-state.ts";
import { TransferTimer } from "./transfer-timer.ts";

type Fetch = typeof Apis.Fetch;
type RequestTopic = NonNullable<RequestOf<Fetch>["topics"]>[number];
type RequestPartition = NonNullable<RequestTopic["partitions"]>[number];

export interface FetcherOwner extends ReplicaContext {
  /** Highest Fetch version that all brokers of this cluster support. */
  readonly fetchVersion: number;
  readonly uncleanElections: { has(partition: Partition): boolean };
  onCaughtUp(partition: Partition, log: Log): void;
  onTruncated(partition: Partition, log: Log): void;
  readonly damaged: DamagedReplicas;
}

/** Called between two fetches, with the time that the last response took to arrive, in ms. */
type OnApplied = (fetcher: ReplicaFetcher, transferMs: number) => void;

/** Initial backoff after a failed connection, in ms. It doubles with each failure. */
const BACKOFF_MS = 20;
/**
 * Maximum wait time, in ms, for a fetch that omits partitions that are being written or reset. It
 * is short, so that the next fetch can include those partitions soon.
 */
const PARTIAL_FETCH_WAIT_MS = 20;
/** How long a slow log may delay the fetches of the leader's other partitions, in ms. */
const WRITE_WAIT_MS = 100;
/** Duration above which a fetch has probably waited at the leader for new data, in ms. */
const LONG_POLL_MS = 5;
const BACKED_UP_RETRY_MS = 5;
/** Default limit on a response while no partition is catching up. Each acknowledgement waits for about two responses. */
const IN_SYNC_RESPONSE_BYTES = 4 * 1024 * 1024;
/** Largest response after which a follower fetches ahead. Heavier loads need their large batches more than a quick sync. */
const MAX_AHEAD_BYTES = 64 * 1024;
/** Limit on a connection's first response for a replica outside the ISR, because the link may be narrow. */
const FIRST_REBUILD_BYTES = 1024 * 1024;
/**
 * How long to wait beyond the fetch's maximum wait before trying a new connection, in ms. It
 * doubles with each timeout, because the leader's disk may be slow.
 */
const SILENCE_MS = 1000;

/**
 * Fetches from one leader (Kafka: ReplicaFetcherThread). Each fetch covers all partitions that this
 * broker replicates from that leader, and a fetch session lets requests list only changes. The next
 * fetch is sent only after the data of the previous fetch has been written (or synced), because the
 * fetch offsets report to the leader which records this replica has. After small writes, an in-sync
 * replica fetches ahead of its sync, and reports that separately (decision 109).
 */
export class ReplicaFetcher implements CallHandler<Fetch>, TurnTask, TimerTask {
  readonly brokerId: number;
  readonly link: PeerLink;
  /** Whether the last connection attempt was refused. */
  isRefused = false;
  /** The leader's broker epoch when this fetcher was created. */
  readonly leaderBrokerEpoch: number;
  readonly manager: FetcherOwner;
  private readonly settings: FetcherSettings;
  private readonly byTopic = new Map<string, Map<number, PartitionFetchState>>();
  /**
   * Partitions that are outdated in the leader's session or could not be fetched. The next request
   * checks only these partitions.
   */
  private stale = new Set<PartitionFetchState>();
  private count = 0;
  private writingCount = 0;
  private readonly session = new FollowerSession();
  private readonly notices: FetchNotices;
  readonly fetched: FetchedPartitions;
  private readonly catchUpThrottle = new CatchUpThrottle();
  private readonly transfers: TransferTimer;
  private readonly onApplied: OnApplied;
  private readonly throttle: FollowerThrottle<PartitionFetchState>;
  private isInFlight = false;
  private sentMs = 0;
  /** Whether a partition was added after the current fetch was sent. */
  private hasUnfetchedPartition = false;
  /** Whether the current fetch includes new partitions. If so, the leader responds quickly. */
  private includesNewPartition = false;
  private isInterrupting = false;
  private needsNewSession = false;
  private isScheduled = false;
  private isClosed = false;
  private failures = 0;
  /** The number of consecutive fetches that timed out. */
  private timeouts = 0;
  private timer: Timer | null = null;
  private timerDueMs = 0;
  private writeWaitUntilMs = 0;

  constructor(
    manager: FetcherOwner,
    settings: FetcherSettings,
    { id: brokerId, epoch, incarnationId }: BrokerRegistration,
    { host, port }: HostPort,
    onApplied: OnApplied,
  ) {
    this.manager = manager;
    this.settings = settings;
    this.brokerId = brokerId;
    this.leaderBrokerEpoch = epoch;
    this.throttle = new FollowerThrottle(manager.throttles.follower);
    this.fetched = new FetchedPartitions(this, settings, this.throttle);
    this.link = new PeerLink(manager.ports, {
      host,
      port,
      clientId: `broker-${manager.nodeId}-fetcher-${brokerId}`,
      requestTimeoutMs: settings.requestTimeoutMs,
      isUrgent: !settings.isTimeoutSet,
      nodeId: brokerId,
      incarnationId,
      stamper: new Stamper(manager.ports),
    });
    this.notices = new FetchNotices(manager, this.link, this.session);
    this.onApplied = onApplied;
    this.transfers = new TransferTimer(manager.ports);
    this.link.listener = this.transfers;
  }

  get isEmpty(): boolean {
    return this.count === 0;
  }

  get isFailing(): boolean {
    return this.failures > 0 || this.timeouts > 0;
  }

  follow(partition: Partition): PartitionFetchState {
    let parts = this.byTopic.get(partition.topicId);
    if (parts === undefined) {
      parts = new Map();
      this.byTopic.set(partition.topicId, parts);
    }
    const fetchState = new PartitionFetchState(partition, this);
    parts.set(partition.index, fetchState);
    partition.fetchState = fetchState;
    this.stale.add(fetchState);
    this.count++;
    const log = partition.log as Log;
    if (log.epochs.latestEpoch < 0 && log.appendEndOffset > log.highWatermark) {
      // Without a last epoch, the leader cannot tell where the logs diverge. Keep only the records
      // below the high watermark, which are the same in both logs.
      log.truncateTo(log.highWatermark, "unknown-epoch");
    }
    const future = log.epochs.entries.find(({ epoch }) => epoch > partition.leaderEpoch);
    // No CRC covers the epoch of a batch, and the leader cannot tell where such a log diverges.
    if (future !== undefined) log.truncateTo(future.startOffset, "unknown-epoch");
    if (hasUnwrittenData(log)) {
      this.startWriting(fetchState);
      if (log.flushAfterWrite) log.flush();
    }
    // This leader was just elected, so it is probably reachable and the next fetch needs no
    // backoff.
    this.failures = 0;
    this.hasUnfetchedPartition = this.isInFlight && !this.includesNewPartition;
    this.scheduleFetch();
    return fetchState;
  }

  /** Takes over a partition from the leader's other fetcher, which must have no fetch in flight. */
  adopt(former: PartitionFetchState): void {
    const { hasUnfetchedPartition } = this;
    former.fetcher.unfollow(former);
    this.follow(former.partition).continueFrom(former);
    // Nobody waits for this partition, so the current fetch is not interrupted.
    this.hasUnfetchedPartition = hasUnfetchedPartition;
  }

  fetchStates(): PartitionFetchState[] {
    return [...this.byTopic.values()].flatMap((parts) => [...parts.values()]);
  }

  /** Marks a partition for inclusion in the next fetch. */
  markStale(fetchState: PartitionFetchState): void {
    if (fetchState.partition.fetchState === fetchState) this.stale.add(fetchState);
  }

  unfollow(fetchState: PartitionFetchState): void {
    const { partition } = fetchState;
    const parts = this.byTopic.get(partition.topicId);
    if (parts?.get(partition.index) !== fetchState) return;
    parts.delete(partition.index);
    this.stale.delete(fetchState);
    if (parts.size === 0) this.byTopic.delete(partition.topicId);
    if (partition.fetchState === fetchState) partition.fetchState = null;
    this.count--;
    if (fetchState.isWriting) this.writingCount--;
    fetchState.isWriting = false;
    this.session.onUnfollowed(fetchState.sent);
    this.scheduleFetch();
  }

  close(): void {
    this.isClosed = true;
    this.timer?.cancel();
    this.timer = null;
    for (const parts of this.byTopic.values()) {
      for (const fetchState of parts.values())
        if (fetchState.partition.fetchState === fetchState) fetchState.partition.fetchState = null;
    }
    this.byTopic.clear();
    this.stale.clear();
    this.count = 0;
    this.link.close();
  }

  /**
   * Schedules a fetch for the end of the turn, unless one is in progress or the fetcher must wait.
   */
  scheduleFetch(): void {
    if (this.isScheduled || this.isClosed || (this.isInFlight && !this.hasUnfetchedPartition)) return;
    this.isScheduled = true;
    this.manager.ports.loop.atTurnEnd(this);
  }

  startWriting(fetchState: PartitionFetchState): void {
    if (fetchState.isWriting) return;
    fetchState.isWriting = true;
    this.stale.add(fetchState);
    if (this.writingCount++ === 0) this.writeWaitUntilMs = this.manager.ports.clock.monotonicMs() + WRITE_WAIT_MS;
  }

  /** Called by the partition when its log has been written (or synced, if `ack.after=fsync`). */
  onWritten(fetchState: PartitionFetchState): void {
    const { log } = fetchState.partition;
    if (log === null) return;
    if (fetchState.isAhead) {
      this.stale.add(fetchState);
      this.notices.add(fetchState);
    }
    if (hasUnwrittenData(log)) return;
    fetchState.isAhead = false;
    if (!fetchState.isWriting) return;
    this.stopWriting(fetchState);
    if (log.damage !== null) this.manager.damaged.clearIfRefetched(fetchState.partition, log);
  }

  /** Called by the partition when the journal has taken a write to its log. */
  onJournaling(fetchState: PartitionFetchState): void {
    const { log, isr } = fetchState.partition;
    if (!this.session.takesNotices || this.fetched.bytes > MAX_AHEAD_BYTES || !fetchState.isWriting) return;
    if (log?.damage !== null || log.logEndOffset < log.appendEndOffset || !isr.includes(this.manager.nodeId)) return;
    fetchState.isAhead = true;
    this.stopWriting(fetchState);
  }

  private stopWriting(fetchState: PartitionFetchState): void {
    fetchState.isWriting = false;
    if (--this.writingCount === 0) this.scheduleFetch();
  }

  onTurnEnd(): void {
    this.isScheduled = false;
    if (this.isClosed) return;
    const now = this.manager.ports.clock.monotonicMs();
    if (this.isInFlight) {
      if (!this.hasUnfetchedPartition) return;
      if (now - this.sentMs < LONG_POLL_MS) {
        this.wakeAt(this.sentMs + LONG_POLL_MS, now);
        return;
      }
      this.interrupt();
      return;
    }
    if (this.failures > 0 && this.timer !== null) return;
    if (this.manager.options.logs.isBackedUp) {
      this.wakeAt(now + BACKED_UP_RETRY_MS, now);
      return;
    }
    if (this.writingCount > 0 && now < this.writeWaitUntilMs) {
      this.wakeAt(this.writeWaitUntilMs, now);
      return;
    }
    this.send(now);
  }

  /** Ends the fetch that waits at the leader, so that the next one can include new partitions. */
  private interrupt(): void {
    this.hasUnfetchedPartition = false;
    if (this.session.takesNotices) {
      this.notices.endWait();
      return;
    }
    // Apache Kafka handles a connection's requests in order. A new connection costs a new session with all partitions.
    this.isInterrupting = true;
    this.link.close();
    this.isInterrupting = false;
  }

  private wakeAt(dueMs: number, nowMs: number): void {
    if (this.timer !== null) {
      if (this.timerDueMs <= dueMs) return;
      this.timer.cancel();
    }
    this.timerDueMs = dueMs;
    this.timer = this.manager.ports.timers.schedule(Math.max(0, dueMs - nowMs), this);
  }

  onTimer(): void {
    this.timer = null;
    this.scheduleFetch();
  }

  private send(now: number): void {
    const { manager, session, fetched } = this;
    if (this.needsNewSession) session.end();
    this.needsNewSession = false;
    const { isFull } = session;
    if (isFull) this.beginSession();
    const topics = new Map<string, RequestPartition[]>();
    if (this.throttle.isActive) {
      for (const each of this.throttle.limited) this.markStale(each);
      this.throttle.divide(this.stale, now);
    }
    const checked = this.stale;
    this.stale = new Set();
    this.includesNewPartition = false;
    let { dueMs } = this.throttle;
    if (fetched.isBusy) this.catchUpThrottle.onBusy(now);
    fetched.isBusy = false;
    let catchingUp = 0;
    let isRebuilding = false;
    for (const { isCaughtUp, throttleBytes, partition } of checked) {
      if (isCaughtUp || throttleBytes === 0) continue;
      catchingUp++;
      isRebuilding ||= !partition.isr.includes(manager.nodeId);
    }
    this.catchUpThrottle.update(catchingUp, now);
    const savingStarts: PartitionFetchState[] = [];
    for (const fetchState of checked) {
      const { partition } = fetchState;
      const { log } = partition;
      const isPaused = fetchState.pausedUntilMs > now;
      const canFetch = fetchState.canFetch(now);
      if (log === null || !canFetch || fetchState.throttleBytes === 0) {
        if (log !== null && !canFetch)
          dueMs = Math.min(dueMs, isPaused ? fetchState.pausedUntilMs : now + PARTIAL_FETCH_WAIT_MS);
        if (fetchState.sent.isInSession) session.forget(fetchState.sent);
        this.stale.add(fetchState);
        continue;
      }
      if (log.durableStartOffset < log.logStartOffset) {
        // A DeleteRecords request may wait for this start, so the next fetch must report it soon.
        log.saveStart();
        savingStarts.push(fetchState);
        dueMs = Math.min(dueMs, now + PARTIAL_FETCH_WAIT_MS);
      }
      const entry = this.requestEntry(fetchState, log);
      if (entry === null) continue;
      const list = topics.get(partition.topicId);
      if (list === undefined) topics.set(partition.topicId, [entry]);
      else list.push(entry);
    }
    const forgotten = session.takeForgotten(({ topicId, index }) => this.byTopic.get(topicId)?.get(index)?.sent);
    if (this.stale.size === this.count) {
      if (dueMs !== Number.POSITIVE_INFINITY) this.wakeAt(dueMs, now);
      // With nothing to fetch, no request is sent that could remove the forgotten partitions, so
      // end the session. A new one starts when there is something to fetch.
      if (forgotten.length > 0) session.end();
      return;
    }
    for (const fetchState of savingStarts) this.stale.add(fetchState);
    this.isInFlight = true;
    this.hasUnfetchedPartition = false;
    this.sentMs = now;
    this.link.call(
      Apis.Fetch,
      manager.fetchVersion,
      {
        replicaState: { replicaId: manager.nodeId, replicaEpoch: manager.options.controller.brokerEpoch },
        maxWaitMs: Math.min(this.settings.waitMs, Math.ceil(dueMs - now)),
        minBytes: this.settings.minBytes,
        maxBytes: this.responseBytes(catchingUp, isRebuilding),
        sessionId: session.id,
        sessionEpoch: session.epoch,
        topics: [...topics].map(([topicId, partitions]) => ({ topicId, partitions })),
        forgottenTopicsData: isFull ? [] : forgotten,
        isLowOnSpace: manager.options.logs.isLowOnSpace,
        withoutRoom: fetched.withoutRoom.splice(0),
      },
      this,
      this.responseTimeoutMs,
    );
  }

  private beginSession(): void {
    for (const each of this.fetchStates()) {
      const { log } = each.partition;
      this.stale.add(each);
      // The leader has yet to say that it tells fetched from durable records.
      if (each.isAhead && log !== null && hasUnwrittenData(log)) this.startWriting(each);
    }
  }

  /**
   * Returns the partition's entry for the next request, or null if the leader's session is up to
   * date.
   */
  private requestEntry(fetchState: PartitionFetchState, log: Log): RequestPartition | null {
    const { partition } = fetchState;
    const maxPartitionBytes = Math.min(this.settings.maxPartitionBytes, fetchState.throttleBytes);
    const offset = fetchState.nextOffset(log);
    const lastEpoch = offset === log.appendEndOffset ? log.latestEpoch : log.epochs.epochForOffset(offset - 1);
    const { sent, throttleBytes } = fetchState;
    if (!sent.isInSession) this.includesNewPartition = true;
    const cleaning = cleaningReportOf(log);
    const start = log.durableStartOffset;
    const durable = fetchState.isAhead ? Math.min(offset, partition.localEndOffset) : offset;
    if (!this.session.update(sent, offset, durable, partition.leaderEpoch, lastEpoch, start, throttleBytes, cleaning))
      return null;
    const catchUpBytes = fetchState.isCaughtUp ? maxPartitionBytes : this.catchUpThrottle.partitionBytes;
    return {
      partition: partition.index,
      currentLeaderEpoch: partition.leaderEpoch,
      fetchOffset: offset,
      durableOffset: durable < offset ? durable : undefined,
      lastFetchedEpoch: lastEpoch,
      highWatermark: fetchState.witnessOffset >= 0 ? offset : undefined,
      logStartOffset: start,
      cleaning,
      // Without room, the records would probably be dropped, so request as few as possible.
      partitionMaxBytes: fetchState.lacksRoom && log.reserve.isLow ? 1 : Math.min(maxPartitionBytes, catchUpBytes),
    };
  }

  private responseBytes(catchingUp: number, isRebuilding: boolean): number {
    const { maxBytes, isMaxBytesSet } = this.settings;
    if (catchingUp === 0 && !isMaxBytesSet) return IN_SYNC_RESPONSE_BYTES;
    if (isRebuilding && !this.transfers.hasMeasured) return Math.min(maxBytes, FIRST_REBUILD_BYTES);
    return Math.min(maxBytes, this.catchUpThrottle.responseBytes);
  }

  private get responseTimeoutMs(): number {
    const { requestTimeoutMs, isTimeoutSet, waitMs } = this.settings;
    return isTimeoutSet ? requestTimeoutMs : Math.min(requestTimeoutMs, waitMs + SILENCE_MS * 2 ** this.timeouts);
  }

  onNoResponse(why: NoResponse): void {
    if (this.isClosed) return;
    this.isInFlight = false;
    this.session.onDisconnected();
    if (this.isInterrupting) {
      this.scheduleFetch();
      return;
    }
    this.isRefused = why === "refused";
    // The timeout has already caused a long delay, so do not increase the backoff.
    const doublings = why === "timeout" ? 0 : Math.min(this.failures, 10);
    const delay = Math.min(BACKOFF_MS * 2 ** doublings, this.settings.maxBackoffMs);
    this.failures++;
    if (why === "timeout") this.timeouts = Math.min(this.timeouts + 1, 10);
    const now = this.manager.ports.clock.monotonicMs();
    this.wakeAt(now + delay, now);
    this.manager.options.hooks.onPeerUnreachable?.(this.brokerId, why);
  }

  onResponse(response: ResponseOf<Fetch>): void {
    if (this.isClosed) return;
    this.isInFlight = false;
    this.isRefused = false;
    this.failures = 0;
    this.timeouts = 0;
    const transferMs = this.transfers.onResponse();
    this.link.recycle(this.fetched.releaseReceived());
    if (response.errorCode !== ErrorCode.NONE) {
      const wasFull = this.session.isFull;
      this.session.end();
      if (wasFull) {
        this.failures = 1;
        const now = this.manager.ports.clock.monotonicMs();
        this.wakeAt(now + this.settings.maxBackoffMs, now);
      } else {
        this.scheduleFetch();
      }
      return;
    }
    this.session.onResponse(response.sessionId, response.allowsFetchingAhead);
    this.fetched.bytes = 0;
    const { tail } = this.manager.options.logs.context;
    tail.isReceiving = true;
    for (const topic of response.responses) {
      const parts = this.byTopic.get(topic.topicId);
      if (parts === undefined) continue;
      for (const data of topic.partitions) {
        const fetchState = parts.get(data.partitionIndex);
        if (fetchState === undefined) continue;
        this.stale.add(fetchState);
        this.fetched.onPartition(fetchState, data);
      }
    }
    tail.isReceiving = false;
    this.onApplied(this, transferMs);
    this.scheduleFetch();
  }

  /** A `ContentCheck` drops the response that began it, and within one session the leader would not repeat that. */
  onCompared(fetchState: PartitionFetchState): void {
    this.needsNewSession = true;
    this.onReset(fetchState);
  }

  /** Fetches the partition again after `FetchOffsetReset` has finished or failed. */
  onReset(fetchState: PartitionFetchState): void {
    fetchState.isResetting = false;
    this.session.invalidate(fetchState.sent);
    this.markStale(fetchState);
    this.scheduleFetch();
  }
}
