import { assert } from "../base/assert.ts";
import { attempt, type Task } from "../base/tasks.ts";
import type { TopicSettings } from "../config/settings.ts";
import { SAME_AS_TOTAL } from "../config/tiered-storage.ts";
import type { Partition } from "../replication/partition.ts";
import { exceedsRetention, sizeAndAgeOf } from "../storage/deletion/retention-limits.ts";
import type { Log } from "../storage/log.ts";
import type { LogRead, OffsetLookup } from "../storage/log-read.ts";
import type { RemoteExtent, RemoteLog } from "../storage/remote-log.ts";
import { countRemovable } from "../storage/segment-lifecycle.ts";
import { CopyCheck } from "./copy-check.ts";
import { FollowerRestart } from "./follower-restart.ts";
import { LeaderCheck } from "./leader-check.ts";
import { coverLeadingGap, producersAt, requireHistory, saveProducers, syncProducers } from "./local-history.ts";
import { LostSegments } from "./lost-segments.ts";
import type { MetadataTopic } from "./metadata-topic.ts";
import { OffsetSearch } from "./offset-search.ts";
import type { ReadCache } from "./read-cache.ts";
import { RemoteDamage } from "./remote-indexes.ts";
import type { RemoteReader } from "./remote-reader.ts";
import { countedSizes, RemoteRetention } from "./remote-retention.ts";
import { removeSegments } from "./removals.ts";
import type { StateWriter } from "./saved/state-writer.ts";
import { TieredState } from "./saved/tiered-state.ts";
import { SegmentCopier } from "./segment-copier.ts";
import { SegmentState } from "./segment-events.ts";
import { requireOwnSegments } from "./store-check.ts";
import { inStore, TierError } from "./store-tasks.ts";
import type { StoredSegments } from "./stored-segments.ts";
import type { TierContext } from "./tier-context.ts";

/** The parts that all tiered logs of a broker share. */
export interface TierParts {
  readonly context: TierContext;
  readonly metadata: MetadataTopic;
  readonly reader: RemoteReader;
  /** The reader for `CopyCheck`. */
  readonly checker: RemoteReader;
  readonly cache: ReadCache;
  readonly states: StateWriter;
  readonly stored: StoredSegments;
}

/** How much of a tiered log is in remote storage. */
export interface TierUsage {
  readonly remoteBytes: number;
  /** Size of the local segments that are not completely copied, including the active one. */
  readonly pendingBytes: number;
  /** Age of the first of these segments' records, in ms; 0 if there are none. */
  readonly pendingMs: number;
}

/** Number of segments that a partition copies, or checks, before the other partitions get their turn. */
const COPIES_PER_TURN = 8;

/** A replica of a tiered topic, or of one whose remote segments remain to be deleted. */
export class TieredLog implements RemoteLog {
  readonly partition: Partition;
  readonly log: Log;
  values: TopicSettings;
  /** Offset from which the last copy began, or at which the local log first started. */
  copyOffset: number;
  private readonly parts: TierParts;
  private readonly copier: SegmentCopier;
  private readonly lost: LostSegments;
  private readonly copyCheck: CopyCheck;
  private readonly state: TieredState;
  private readonly leaderCheck: LeaderCheck;
  /** Offset below which this broker has found the local records in the store, as of `log.truncations` and a term. */
  private verified = { end: 0, truncations: 0, term: null as string | null };
  /** Offset below which the copies were read a moment ago; 0 outside of `withFoundEnd`. */
  private foundEnd = 0;
  /** The last reported reason why work failed; null if it succeeded since. */
  private problem: string | null = null;
  /** Whether the store is known to be the one that has this log's remote records. */
  private isStoreChecked = false;
  /** The active segment, and the monotonic time at which it was first seen with records. */
  private waiting: { readonly baseOffset: number; readonly sinceMs: number } | null = null;

  constructor(parts: TierParts, partition: Partition, log: Log, values: TopicSettings) {
    this.parts = parts;
    this.partition = partition;
    this.log = log;
    this.values = values;
    this.copyOffset = log.localLogStartOffset;
    this.copier = new SegmentCopier(parts.context, parts.metadata, partition, log);
    this.lost = new LostSegments(parts.context, parts.metadata, partition, log);
    this.copyCheck = new CopyCheck(parts.checker, log);
    this.state = new TieredState(parts.context, parts.metadata, parts.states, partition, log);
    this.leaderCheck = new LeaderCheck(parts, partition, log, (result) =>
      this.report(result, "An elected replica does not lead yet, because remote storage may have more records."),
    );
  }

  mayLead(): boolean {
    return this.leaderCheck.mayLead();
  }

  /** Marks the log as damaged if it lacks the history of its remote records, unless it is about to load that. */
  requireHistory(): void {
    if (this.log.remote === this && !this.leaderCheck.isRunning) requireHistory(this.log);
  }

  get isCopying(): boolean {
    return this.log.remote === this && !this.values.boolean("remote.log.copy.disable");
  }

  get isOffloading(): boolean {
    return this.isCopying || this.log.localLogStartOffset > this.log.logStartOffset;
  }

  /** First local offset that is not in remote storage. It is derived from the live segments alone. */
  get copiedEnd(): number {
    return this.parts.metadata.segmentsOf(this.log).wholeEnd(this.log, this.log.localLogStartOffset);
  }

  private get verifiedEnd(): number {
    const { end, truncations, term } = this.verified;
    // After another term has begun, the store may be a replacement.
    return truncations === this.log.truncations && term === this.parts.context.owner.term ? end : 0;
  }

  /** A log that only waits for its holes may go on offloading, because the store may be all that has their records. */
  private get isBeyondOffloading(): boolean {
    return this.log.damage !== null && this.log.damage.reason !== "holes";
  }

  mayOffload(end: number, ageMs: () => number, laterBytes: number): boolean {
    const { log, foundEnd } = this;
    // Above the recovery point, a restart would need the batches to know their leader epochs.
    if (end > Math.min(foundEnd, log.checkpoint.recoveryPoint) || this.isBeyondOffloading) return false;
    // The other replicas may no longer have the records of a hole, but the store does.
    const hasHole =
      log.holes.needsRepair &&
      log.segments.all.some(
        (segment) =>
          segment.baseOffset < foundEnd &&
          log.segments.endOffsetOf(segment) >= end &&
          ["holed", "cut"].includes(log.holes.stateOf(segment)),
      );
    return hasHole || this.exceedsLocalRetention(ageMs, laterBytes);
  }

  private exceedsLocalRetention(ageMs: () => number, laterBytes: number): boolean {
    const { config } = this.log;
    const ms = this.values.number("local.retention.ms");
    const bytes = this.values.number("local.retention.bytes");
    const retentionMs = ms === SAME_AS_TOTAL ? config.retentionMs : ms;
    const retentionBytes = bytes === SAME_AS_TOTAL ? config.retentionBytes : bytes;
    return exceedsRetention(sizeAndAgeOf({ delete: config.delete, retentionMs, retentionBytes }), ageMs, laterBytes);
  }

  read(read: LogRead): void {
    this.parts.cache.read(this.partition, this.log, read);
  }

  extents(): RemoteExtent[] {
    const { log } = this;
    const { context, metadata } = this.parts;
    if (metadata.topic === undefined) return [];
    // If the metadata cannot be read, the periodic work reports that.
    context.tasks.run(metadata.catchUp(metadata.indexOf(log)), () => {});
    const spans = [...metadata.segmentsOf(log).spansFrom(log, log.logStartOffset)];
    const sizes = countedSizes(spans);
    return spans.map(({ to, segment }, at) => ({ end: to, bytes: sizes[at], maxTimestamp: segment.maxTimestamp }));
  }

  lookUp(lookup: OffsetLookup): boolean {
    const { context, metadata, reader } = this.parts;
    return new OffsetSearch(context, metadata, reader, this.log, lookup).start();
  }

  restartFollower(done: (isRestarted: boolean) => void): void {
    const { context, metadata, reader } = this.parts;
    const restart = new FollowerRestart(context, metadata, reader.indexes, this.partition, this.log);
    context.tasks.run(restart.run(), (result) => {
      this.report(result, "A follower cannot continue from remote storage yet.");
      context.ports.timers.schedule(0, { onTimer: () => done(!(result instanceof TierError)) });
    });
  }

  /** Counts a failure, and logs it unless it repeats the previous one. */
  report(result: unknown, message: string): void {
    const { context } = this.parts;
    const reason = result instanceof TierError ? result.message : null;
    if (reason !== null) context.stats.taskErrors++;
    if (reason !== null && reason !== this.problem)
      context.logger.warn(message, { topic: this.log.topic, partition: this.log.partition, reason });
    this.problem = reason;
  }

  /**
   * Does the periodic work, with segment metadata from `sinceMs` or later. Returns whether more
   * segments are ready to be copied or removed. Throws TierError.
   */
  *maintain(sinceMs: number): Task<boolean> {
    const { log, partition } = this;
    const { context, metadata } = this.parts;
    this.requireHistory();
    if (log.remote === this && log.damage === null && !log.isTruncating) yield* coverLeadingGap(log);
    yield* metadata.catchUp(metadata.indexOf(log), sinceMs);
    if (!partition.isUsable || log.isTruncating) return false;
    const retention = (): RemoteRetention => new RemoteRetention(partition, log, metadata.segmentsOf(log));
    // A copy's limits may be outdated, and what it has given up would be deleted after a takeover.
    if (partition.isActiveLeader && log.remote === this) retention().advanceStart(!context.owner.membership.mayBeCopy);
    const copies = yield* attempt(this.copy(), TierError);
    // A recovery must not count on segments that are deleted next.
    const saved = log.remote === this ? yield* attempt(this.state.save(), TierError) : null;
    if (partition.isActiveLeader) yield* removeSegments(context, metadata, retention().obsolete());
    const offloaded = log.remote === this ? yield* attempt(this.offload(), TierError) : null;
    if (offloaded instanceof RemoteDamage) this.lost.onDamaged(offloaded.segment);
    else if (offloaded instanceof TierError) this.lost.onMissing();
    // These errors are thrown last, because deletions make room in a full store.
    for (const result of [copies, offloaded, saved]) if (result instanceof TierError) throw result;
    return copies === COPIES_PER_TURN || offloaded === true;
  }

  /** Returns the number of segments that were copied. */
  private *copy(): Task<number> {
    const { log, partition } = this;
    const { context, metadata } = this.parts;
    let copies = 0;
    if (partition.isActiveLeader && !this.isStoreChecked) {
      yield* requireOwnSegments(context.store, log, metadata.segmentsOf(log));
      this.isStoreChecked = true;
    }
    if (partition.isActiveLeader && this.isCopying) yield* this.lost.find();
    if (partition.isActiveLeader && this.isCopying) yield* this.lost.probe();
    if (partition.isActiveLeader && this.isCopying) this.rollIfDue();
    while (copies < COPIES_PER_TURN && partition.isActiveLeader && this.isCopying) {
      this.copyOffset = this.copiedEnd;
      if (!(yield* this.lost.replaceNext(this.copier)) && !(yield* this.copier.copyFrom(this.copiedEnd))) break;
      copies++;
    }
    return copies;
  }

  /** Closes an old active segment without waiting for an append, which bounds the delay of its copy. */
  private rollIfDue(): void {
    const { log } = this;
    const { clock } = log.context.ports;
    const { activeSegment: active } = log;
    if (active.size === 0 || log.isTruncating) return;
    // Timestamps may be in the future, if the clock of a producer or a leader was ahead.
    if (this.waiting?.baseOffset !== active.baseOffset)
      this.waiting = { baseOffset: active.baseOffset, sinceMs: clock.monotonicMs() };
    const hasWaited = clock.monotonicMs() - this.waiting.sinceMs >= log.config.segmentMs;
    log.guard(() => {
      const ageMs = (): number => clock.wallMs() - active.arrivalMs(active.retentionTimestamp(), clock);
      const isOld = clock.wallMs() >= active.rollTimeMs(log.config, clock) || this.exceedsLocalRetention(ageMs, 0);
      if (isOld || hasWaited || this.hasInterruptedCopy) log.roll();
    });
  }

  /** Whether a former leader's unfinished copy ends in the active segment. Its objects stay until a copy replaces it. */
  private get hasInterruptedCopy(): boolean {
    const { log } = this;
    return [...this.parts.metadata.segmentsOf(log).byId.values()].some(
      ({ state, endOffset }) =>
        state === SegmentState.COPY_STARTED &&
        endOffset >= log.activeSegment.baseOffset &&
        endOffset < log.appendEndOffset,
    );
  }

  /**
   * Applies the local retention limits. Each replica reads the end of a copy when it is new, and all of it
   * right before the local records go, because the store may have lost or damaged it in between.
   * Returns whether more segments are due.
   */
  private *offload(): Task<boolean> {
    const { log } = this;
    const { context, metadata } = this.parts;
    const { truncations } = log;
    const { term } = context.owner;
    if (log.isTruncating || this.isBeyondOffloading) return false;
    const { copiedEnd } = this;
    this.verified = { end: Math.min(this.verifiedEnd, copiedEnd), truncations, term };
    assert(copiedEnd <= log.appendEndOffset, "a log's copied records must not end after the log");
    // This removes what is below the log start offset.
    log.guard(() => log.removeOldSegments());
    let dueEnd = 0;
    this.withFoundEnd(copiedEnd, () => {
      dueEnd = log.segments.all[countRemovable(log, log.highWatermark)]?.baseOffset ?? log.appendEndOffset;
    });
    const localStart = log.localLogStartOffset;
    let checks = 0;
    for (const span of [...metadata.segmentsOf(log).spansFrom(log, log.localLogStartOffset)]) {
      const { segment, from, to } = span;
      if (to > copiedEnd) break;
      if (to <= this.verified.end && from >= dueEnd) continue;
      // Any of these offsets may become the local start, where only a snapshot has the producers.
      const bases = log.segments.baseOffsets().filter((each) => each > from && each <= to);
      for (const base of bases)
        if (log.snapshots.pathsOf(base).length === 0) saveProducers(log, yield* producersAt(log, base));
      if (from < dueEnd) {
        // A check that has made no room must not be repeated at once.
        if (++checks > COPIES_PER_TURN && log.localLogStartOffset > localStart) return true;
        yield* syncProducers(log, bases);
        yield* this.copyCheck.verify(span, term);
      }
      const into = new Uint8Array(Math.min(1, segment.sizeBytes));
      const position = segment.sizeBytes - into.length;
      const count = yield* inStore<number>((done) => context.store.readRecords(segment, position, into, done));
      if (count < into.length) throw new RemoteDamage(segment, `it has fewer than ${segment.sizeBytes} bytes`);
      this.verified = { end: Math.max(to, this.verified.end), truncations, term };
      if (from < dueEnd) this.withFoundEnd(Math.min(to, this.verifiedEnd), () => log.removeOldSegments());
    }
    return false;
  }

  /** Runs `work` while the local records below `end` count as found in the store. */
  private withFoundEnd(end: number, work: () => void): void {
    this.foundEnd = end;
    try {
      this.log.guard(work);
    } finally {
      this.foundEnd = 0;
    }
  }

  usage(): TierUsage {
    const { log, copiedEnd } = this;
    const { clock } = log.context.ports;
    const spans = [...this.parts.metadata.segmentsOf(log).spansFrom(log, log.logStartOffset)];
    const pending = copiedEnd < log.appendEndOffset ? log.segments.all.slice(log.segments.indexFor(copiedEnd)) : [];
    let oldestMs = -1;
    log.guard(() => {
      oldestMs = pending[0]?.firstBatchTimestamp() ?? -1;
    });
    return {
      remoteBytes: countedSizes(spans).reduce((sum, size) => sum + size, 0),
      pendingBytes: pending.reduce((sum, { size }) => sum + size, 0),
      pendingMs: oldestMs < 0 ? 0 : Math.max(0, clock.wallMs() - pending[0].arrivalMs(oldestMs, clock)),
    };
  }
}
