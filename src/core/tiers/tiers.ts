import { workOn } from "../base/containment.ts";
import type { Task } from "../base/tasks.ts";
import type { TopicSettings } from "../config/settings.ts";
import { REMOTE_METADATA_TOPIC } from "../config/tiered-storage.ts";
import { isInternalTopic } from "../metadata/coordinator-types.ts";
import type { Timer, TimerTask, Work } from "../ports/index.ts";
import type { RemotePartition, RemoteStore } from "../ports/remote-store.ts";
import type { Partition } from "../replication/partition.ts";
import type {
  ForgottenLog,
  KeptRecords,
  Lineage,
  StoredRange,
  StoreExclusion,
  TierManager,
  TierTrouble,
} from "../replication/tiers/tier-manager.ts";
import type { Log } from "../storage/log.ts";
import { MetadataTopic } from "./metadata-topic.ts";
import { OrphanCleaner } from "./orphan-cleaner.ts";
import { ReadCache } from "./read-cache.ts";
import { RemoteReader } from "./remote-reader.ts";
import { lastEpochOf } from "./remote-segments.ts";
import { findForgottenLogs } from "./saved/forgotten-logs.ts";
import { StateSaver } from "./saved/state-saver.ts";
import { StateWriter } from "./saved/state-writer.ts";
import { isStored, requireClusterSegments } from "./store-check.ts";
import { TierError } from "./store-tasks.ts";
import { StoredSegments } from "./stored-segments.ts";
import { TierContext, type TierHost } from "./tier-context.ts";
import { TieredLog, type TierParts } from "./tiered-log.ts";
import { StoreWatch } from "./watch/store-watch.ts";
import { UploadWatch } from "./watch/upload-watch.ts";

/** Longest time that a broker's first start with tiered storage waits for the store, in ms. */
const CHECK_MS = 5000;
/** Longest time that `holdfast recover` waits for the store, in ms. */
const FIND_MS = 20_000;
/** The same for its search for forgotten topics, which no decision depends on. */
const FORGOTTEN_MS = 5000;
/** Number of rounds for which a failure of the store counts, and that an upload may wait, with their least times. */
const FAILURE_AGE = { rounds: 3, minMs: 10_000 };
const UPLOAD_DELAY = { rounds: 20, minMs: 60_000 };
const NO_RANGE: StoredRange = { from: 0, to: 0, lastEpoch: -1, problem: null };

/** A broker's tiered storage (KIP-405; Kafka: RemoteLogManager). It schedules the work of its tiered replicas. */
export class Tiers implements TierManager, TimerTask {
  readonly parts: TierParts;
  readonly logs = new Map<Partition, TieredLog>();
  readonly saver: StateSaver;
  private readonly orphans: OrphanCleaner;
  private readonly storeWatch: StoreWatch;
  private readonly uploadWatch = new UploadWatch();
  /** Replicas that wait for their turn, and those that are at work. */
  private readonly due = new Set<TieredLog>();
  private readonly busy = new Set<TieredLog>();
  /** Partitions of the metadata topic whose orphans are being removed. */
  private readonly cleaning = new Set<number>();
  /** Time at which the current round began, in monotonic ms. */
  private roundMs = 0;
  private timer: Timer | null = null;
  private isDispatching = false;

  constructor(host: TierHost, store: RemoteStore) {
    this.storeWatch = new StoreWatch(store, host.ports.clock);
    const context = new TierContext(host, this.storeWatch.store);
    const metadata = new MetadataTopic(context);
    context.owner.checkUnrecordedStore = () => requireClusterSegments(context, metadata);
    const reader = new RemoteReader(context, metadata);
    const states = new StateWriter(context);
    const stored = new StoredSegments(context, metadata, states);
    context.owner.membership.permit.load();
    const checker = new RemoteReader(context, metadata, "checks");
    this.parts = { context, metadata, reader, checker, states, stored, cache: new ReadCache(context, reader) };
    this.saver = new StateSaver(context, states);
    this.orphans = new OrphanCleaner(context, metadata);
  }

  /**
   * Wrong configs stop only the first start, because later the local records must be served regardless. Later
   * starts do not wait for the store, so `done` is called again if it turns out to be another cluster's.
   */
  start(done: (problem: string | null) => void): void {
    const { host, store, ports, logger, owner, tasks } = this.parts.context;
    let isDecided = false;
    const decide = (problem: string | null): void => {
      if (isDecided) return;
      isDecided = true;
      timer.cancel();
      if (problem === null) this.schedule();
      done(problem);
    };
    const timer = ports.timers.schedule(host.isFirstUse ? CHECK_MS : 0, { onTimer: () => decide(null) });
    const fail = (reason: string): void => {
      logger.error("Remote storage cannot be used.", { reason });
      decide(null);
    };
    owner.onRefused = (problem) => {
      this.stop();
      isDecided = true;
      timer.cancel();
      done(problem);
    };
    function* checkOwner(): Task {
      const isClaimed = yield* owner.isClaimed();
      if (isClaimed) yield* owner.claim();
      decide(null);
      yield* owner.checkInstance();
      if (host.isFirstUse && !isClaimed) yield* owner.claimForNewCluster();
    }
    store.check((result) => {
      if ("problem" in result) fail(result.problem);
      else if (result.value !== null) (host.isFirstUse && !isDecided ? decide : fail)(result.value);
      else tasks.run(checkOwner(), (error) => error instanceof TierError && fail(error.message));
    });
  }

  stop(): void {
    const { tasks, links } = this.parts.context;
    tasks.stop();
    this.timer?.cancel();
    links.close();
  }

  configure(partition: Partition): void {
    const { host, owner, deletedTopics } = this.parts.context;
    const { log, topic } = partition;
    deletedTopics.note();
    // A deleted topic loses its configs before its replicas are removed.
    if (log === null || !host.replicas.image.topics.byId.has(partition.topicId)) return;
    owner.isClusterNew ||= this.parts.metadata.topic === undefined;
    const values = host.configs.valuesOf(topic, host.replicas.image);
    const mayBeTiered = !isInternalTopic(topic) && topic !== REMOTE_METADATA_TOPIC;
    const isTiered = mayBeTiered && (values.boolean("remote.storage.enable") || this.isForgotten(log, values));
    // Without tiered storage, the records that have left this disk are no longer part of the log.
    if (!isTiered) log.advanceStart(log.localLogStartOffset, "tiering-disabled");
    if (!isTiered && !values.boolean("remote.log.delete.on.disable")) {
      this.logs.delete(partition);
      log.setRemote(null);
      return;
    }
    const tiered = this.logs.get(partition) ?? new TieredLog(this.parts, partition, log, values);
    tiered.values = values;
    this.logs.set(partition, tiered);
    log.setRemote(isTiered ? tiered : null);
    tiered.requireHistory();
    if (isTiered && this.parts.metadata.topic === undefined) host.createInternalTopic(REMOTE_METADATA_TOPIC);
  }

  /** Returns whether a log keeps its remote records although its topic is not tiered, because a rebuilt quorum may have lost that config. */
  private isForgotten(log: Log, values: TopicSettings): boolean {
    const { topic, partition, logStartOffset: from, localLogStartOffset: to } = log;
    if (from === to || !log.context.retention.isHeld || values.boolean("remote.log.delete.on.disable")) return false;
    const message =
      "A topic that is not tiered has remote records. Set remote.storage.enable before you release retention.";
    if (log.remote === null) this.parts.context.logger.error(message, { topic, partition, from, to });
    return true;
  }

  get storeLocation(): string {
    return this.parts.context.store.location;
  }

  get exclusion(): StoreExclusion | null {
    return this.parts.context.owner.membership.exclusion;
  }

  get trouble(): TierTrouble {
    const { settings, ports } = this.parts.context;
    const intervalMs = settings.number("remote.log.manager.task.interval.ms");
    const timeOf = ({ rounds, minMs }: typeof FAILURE_AGE): number => Math.max(minMs, rounds * intervalMs);
    const lateMs = timeOf(UPLOAD_DELAY);
    const sinceMs = ports.clock.monotonicMs() - lateMs;
    return {
      storeProblem: this.storeWatch.problem(timeOf(FAILURE_AGE)),
      lateUploads: this.uploadWatch.waitingSince(sinceMs).map(({ log }) => log),
      isStateLate: this.saver.savedMs <= sinceMs,
      lateMs,
    };
  }

  findStored(logs: readonly Log[], done: (ranges: ReadonlyMap<Log, StoredRange>) => void): void {
    const { context, metadata } = this.parts;
    const ranges = new Map<Log, StoredRange>();
    const tiered = metadata.topic === undefined ? [] : logs.filter(({ remote }) => remote !== null);
    if (tiered.length === 0) done(ranges);
    for (const log of tiered) {
      context.tasks.run(context.within(FIND_MS, this.storedRange(log)), (result) => {
        ranges.set(log, result instanceof TierError ? { ...NO_RANGE, problem: result.message } : result);
        if (ranges.size === tiered.length) done(ranges);
      });
    }
  }

  findForgotten(done: (logs: readonly ForgottenLog[]) => void): void {
    const { context, states } = this.parts;
    const search = context.within(FORGOTTEN_MS, findForgottenLogs(context, this.parts.metadata, states));
    context.tasks.run(search, (result) => done(result instanceof TierError ? [] : result));
  }

  readKept(name: RemotePartition, lineage: Lineage, offset: number, done: (read: KeptRecords | string) => void): void {
    const { context, metadata, reader } = this.parts;
    function* read(): Task<KeptRecords> {
      const find = () => metadata.segmentsOf(name).spanAt(lineage, offset);
      if (find() === null) yield* metadata.catchUp(metadata.indexOf(name));
      const span = find();
      if (span === null) throw new TierError(`no remote segment has offset ${offset} of partition ${name.partition}`);
      const batches = yield* reader.read(context.host.replicas.options.logs, span, null);
      const records = new Uint8Array(batches?.bytes ?? []);
      batches?.loan.release();
      return { records, nextOffset: batches?.next.nextOffset ?? span.to };
    }
    const work = (): Work => workOn(name, "remote read", offset);
    context.runJob(read(), work, (result) => done(result instanceof TierError ? result.message : result));
  }

  private *storedRange(log: Log): Task<StoredRange> {
    const { context, stored } = this.parts;
    const { start, segments } = yield* stored.find(log, true);
    const lowest = segments.reduce((min, { startOffset }) => Math.min(min, startOffset), Number.POSITIVE_INFINITY);
    for (const segment of segments) {
      if (segment.sizeBytes === 0 || (yield* isStored(context.store, segment)))
        return {
          from: Math.max(start, lowest),
          to: segment.endOffset + 1,
          lastEpoch: lastEpochOf(segment),
          problem: null,
        };
    }
    return NO_RANGE;
  }

  private schedule(): void {
    const { ports, settings, tasks } = this.parts.context;
    if (!tasks.isStopped)
      this.timer = ports.timers.schedule(settings.number("remote.log.manager.task.interval.ms"), this);
  }

  onTimer(): void {
    const { context, metadata, cache } = this.parts;
    const { replicas } = context.host;
    this.schedule();
    this.roundMs = context.ports.clock.monotonicMs();
    cache.dropIdle();
    context.deletedTopics.note();
    for (const id of replicas.image.cluster.brokers.keys()) context.links.closeIfGone(id, replicas.image);
    for (const partition of this.logs.keys())
      if (partition.isRemoved || !partition.isUsable) this.logs.delete(partition);
    if (metadata.topic === undefined) {
      this.saver.savedMs = this.roundMs;
      const isNeeded = [...this.logs.values()].some(({ log }) => log.remote !== null);
      if (isNeeded) context.host.createInternalTopic(REMOTE_METADATA_TOPIC);
      return;
    }
    this.uploadWatch.onRound(this.logs.values(), this.roundMs);
    this.saver.startRound();
    for (const tiered of this.logs.values()) if (!this.busy.has(tiered)) this.due.add(tiered);
    this.dispatch();
    for (const partition of replicas.partitionsOf(REMOTE_METADATA_TOPIC))
      if (partition?.isActiveLeader === true) this.removeOrphans(partition.index);
  }

  /** Starts the work of waiting replicas, as far as the limit allows. */
  private dispatch(): void {
    if (this.isDispatching) return;
    const { context } = this.parts;
    const limit = context.settings.number("remote.log.manager.copier.thread.pool.size");
    this.isDispatching = true;
    for (const tiered of this.due) {
      if (this.busy.size >= limit) break;
      this.due.delete(tiered);
      this.busy.add(tiered);
      const work = (): Work => workOn(tiered.log, "upload", tiered.copyOffset);
      context.runJob(tiered.maintain(this.roundMs), work, (result) => {
        this.busy.delete(tiered);
        if (!tiered.partition.isRemoved)
          tiered.report(result, "The work on remote segments failed, and will be retried.");
        if (result === true) this.due.add(tiered);
        this.dispatch();
      });
    }
    this.isDispatching = false;
  }

  private removeOrphans(index: number): void {
    const { stats, logger } = this.parts.context;
    if (this.cleaning.has(index)) return;
    this.cleaning.add(index);
    const work = (): Work => ({ job: "removal of orphaned segments", topic: REMOTE_METADATA_TOPIC, partition: index });
    this.parts.context.runJob(this.orphans.clean(index, this.roundMs), work, (result) => {
      this.cleaning.delete(index);
      if (!(result instanceof TierError)) return;
      stats.taskErrors++;
      logger.debug("Orphaned remote segments could not be removed yet.", { reason: result.message });
    });
  }
}
