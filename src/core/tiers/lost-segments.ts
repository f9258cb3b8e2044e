import type { Task } from "../base/tasks.ts";
import type { RemoteSegmentName } from "../ports/remote-store.ts";
import type { Partition } from "../replication/partition.ts";
import type { Log } from "../storage/log.ts";
import type { MetadataTopic } from "./metadata-topic.ts";
import type { RemoteSegment } from "./remote-segments.ts";
import { type DoomedSegment, removeSegments } from "./removals.ts";
import type { SegmentCopier } from "./segment-copier.ts";
import { SegmentState } from "./segment-events.ts";
import { isReplacement, isStored } from "./store-check.ts";
import { inStore } from "./store-tasks.ts";
import type { TierContext } from "./tier-context.ts";

/** Number of rounds after which the leader checks that one more of its segments is still in the store. */
const ROUNDS_PER_PROBE = 10;

/**
 * Replaces the segments that the store has lost, as far as the leader still has their records.
 * A lost segment is deleted only once others cover it, because a replica would take a gap for retention.
 */
export class LostSegments {
  private readonly context: TierContext;
  private readonly metadata: MetadataTopic;
  private readonly partition: Partition;
  private readonly log: Log;
  private readonly ids = new Set<string>();
  /** Id of the last segment that was found damaged. It counts as lost, although the store lists it. */
  private damagedId: string | null = null;
  /** Identifies the store and the leader epoch for which `ids` were determined. */
  private listed = "";
  /** Offset from which the next probe looks, and the rounds since the last one. */
  private probeOffset = 0;
  private rounds = 0;
  /** Whether the next probe checks all segments. */
  private isSuspect = false;

  constructor(context: TierContext, metadata: MetadataTopic, partition: Partition, log: Log) {
    this.context = context;
    this.metadata = metadata;
    this.partition = partition;
    this.log = log;
  }

  /** Deletes the lost segments that are covered, or else makes one more copy. Returns false if it did neither. */
  *replaceNext(copier: SegmentCopier): Task<boolean> {
    const { log, metadata } = this;
    if (this.damagedId !== null) this.ids.add(this.damagedId);
    if (![...this.ids].some((id) => metadata.segmentsOf(log).byId.has(id))) return false;
    yield* this.context.owner.membership.requireSharedStore();
    if (!this.partition.isActiveLeader) return false;
    const segments = metadata.segmentsOf(log);
    const lost = [...this.ids].flatMap((id) => segments.byId.get(id) ?? []);
    if (lost.length === 0 || log.isTruncating) return false;
    const stored = segments.without(this.ids);
    const covered: DoomedSegment[] = [];
    let from = Number.POSITIVE_INFINITY;
    let gap = -1;
    for (const segment of lost.sort((a, b) => a.startOffset - b.startOffset)) {
      const start = Math.max(segment.startOffset, log.logStartOffset);
      // A segment that starts before the last gap has the same gap, so each stored segment is visited once.
      if (start > gap) gap = stored.wholeEnd(log, start);
      if (gap <= segment.endOffset) {
        if (gap >= log.localLogStartOffset) from = Math.min(from, gap);
      } else if (segment.endOffset >= log.logStartOffset)
        covered.push({ segment, reason: { kind: "lost and replaced", log, others: stored } });
    }
    if (covered.length > 0) {
      yield* removeSegments(this.context, metadata, covered);
      return true;
    }
    if (from >= log.appendEndOffset) return false;
    // This replica may not have closed the segment that a former leader uploaded.
    if (from >= log.activeSegment.baseOffset) log.guard(() => log.roll());
    return yield* copier.copyFrom(from);
  }

  /** Has a segment uploaded again once this broker leads. */
  onDamaged({ id }: RemoteSegment): void {
    this.damagedId = id;
  }

  /** Makes the next `find` check all segments again, after one could not be read. */
  onMissing(): void {
    this.listed = "";
    this.isSuspect = true;
  }

  /** Looks for one of the segments whose records are still local, in turn, or for all of them after a loss. */
  *probe(): Task {
    const { log } = this;
    if (!this.isSuspect && ++this.rounds < ROUNDS_PER_PROBE) return;
    this.rounds = 0;
    const spans = [...this.metadata.segmentsOf(log).spansFrom(log, log.localLogStartOffset)].filter(
      ({ segment }) => segment.sizeBytes > 0 && segment.startOffset >= log.localLogStartOffset,
    );
    const next = spans.find(({ to }) => to > this.probeOffset) ?? spans.at(0);
    if (next === undefined) return;
    this.probeOffset = next.to;
    const { store, owner, logger } = this.context;
    const wasSuspect = this.isSuspect;
    let hasLoss = false;
    for (const { segment } of wasSuspect ? spans : [next]) {
      if (this.ids.has(segment.id) || (yield* isStored(store, segment))) continue;
      // A wrong store would lack all segments.
      yield* owner.confirm();
      yield* owner.membership.requireSharedStore();
      const { topic, partition, startOffset: from, endOffset } = segment;
      logger.warn("The store has lost a segment, which is uploaded again.", {
        topic,
        partition,
        from,
        to: endOffset + 1,
      });
      this.ids.add(segment.id);
      hasLoss = true;
    }
    this.isSuspect = hasLoss && !wasSuspect;
  }

  /** Lists the log's objects, if the store is a replacement. */
  *find(): Task {
    const { log } = this;
    const { owner, store } = this.context;
    const key = `${owner.term} ${this.partition.leaderEpoch}`;
    if (owner.term === null || key === this.listed) return;
    const finished = [...this.metadata.segmentsOf(log).byId.values()].filter(
      ({ state }) => state === SegmentState.COPY_FINISHED,
    );
    this.ids.clear();
    if (finished.length > 0 && (yield* isReplacement(store))) {
      const names = yield* inStore<readonly RemoteSegmentName[]>((done) => store.list(log, done));
      for (const { id } of finished) this.ids.add(id);
      for (const { id } of names) this.ids.delete(id);
    }
    this.listed = key;
  }
}
