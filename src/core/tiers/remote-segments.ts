import { assert } from "../base/assert.ts";
import type { RemotePartition, RemoteSegmentInfo } from "../ports/remote-store.ts";
import type { Lineage } from "../replication/tiers/tier-manager.ts";
import type { EpochEntry } from "../storage/leader-epochs.ts";
import type { ImagePosition } from "./deleted-topics.ts";
import { type SegmentEvent, SegmentState } from "./segment-events.ts";

export interface RemoteSegment extends RemoteSegmentInfo {
  /** Whether the segment may have a transaction index. */
  readonly hasAborts: boolean;
  state: number;
  /** See `SegmentEvent`. */
  checksums: readonly number[];
}

/** The offsets `[from, to)` of a finished segment, all in one leader epoch. */
export interface Span {
  readonly segment: RemoteSegment;
  readonly from: number;
  readonly to: number;
}

/** Number of deleted segments per partition whose objects are removed again if they reappear. */
const MAX_DELETED_IDS = 10_000;

/**
 * The remote segments of one partition (Kafka: RemoteLogMetadataCache). Segments from different
 * leaders may overlap, and after an unclean election they may have different records at the same
 * offsets. An offset is therefore looked up together with its leader epoch.
 */
export class RemoteSegments {
  readonly name: RemotePartition;
  /** The segments that are not completely deleted, in the order in which their copies began. */
  readonly byId = new Map<string, RemoteSegment>();
  /** Ids of the most recently deleted segments. */
  readonly deletedIds = new Set<string>();
  deletedCount = 0;
  /** A metadata image in which the topic existed, of the latest epoch that an event names; null if none does. */
  existed: ImagePosition | null = null;
  /** For each epoch, its spans in the order of their first offsets. */
  private readonly spans = new Map<number, Span[]>();
  /** For each epoch, the highest end of a span that was deleted. */
  private readonly deletedEnds = new Map<number, number>();

  constructor({ topic, topicId, partition }: RemotePartition) {
    this.name = { topic, topicId, partition };
  }

  /** Applies an event, unless it is a repetition or the segment's state does not allow it. */
  apply({ id, state, added, checksums, metadataOffset: offset, metadataEpoch: epoch = 0 }: SegmentEvent): void {
    if (offset >= 0 && epoch > (this.existed?.epoch ?? -1)) this.existed = { offset, epoch };
    const segment = this.byId.get(id);
    if (segment === undefined) {
      if (added !== null && state === SegmentState.COPY_STARTED) this.byId.set(id, { ...added, state, checksums });
      return;
    }
    const isAbandoned = segment.state === SegmentState.COPY_STARTED && state === SegmentState.DELETE_STARTED;
    if (added !== null || (state !== segment.state + 1 && !isAbandoned)) return;
    if (segment.state === SegmentState.COPY_FINISHED) this.removeSpans(segment);
    segment.state = state;
    if (state === SegmentState.COPY_FINISHED) {
      segment.checksums = checksums;
      this.addSpans(segment);
    } else if (state === SegmentState.DELETE_FINISHED) this.forget(id);
  }

  private addSpans(segment: RemoteSegment): void {
    segment.epochs.forEach(({ epoch, startOffset: from }, index) => {
      const to = Math.min(segment.epochs[index + 1]?.startOffset ?? Number.POSITIVE_INFINITY, segment.endOffset + 1);
      if (from >= to) return;
      const spans = this.spans.get(epoch) ?? [];
      this.spans.set(epoch, spans);
      spans.splice(firstAbove(spans, from), 0, { segment, from, to });
    });
  }

  private removeSpans(segment: RemoteSegment): void {
    for (const { epoch } of segment.epochs) {
      const spans = this.spans.get(epoch) ?? [];
      const index = spans.findIndex((span) => span.segment === segment);
      if (index < 0) continue;
      const [{ to }] = spans.splice(index, 1);
      this.deletedEnds.set(epoch, Math.max(to, this.deletedEnds.get(epoch) ?? 0));
    }
  }

  private forget(id: string): void {
    this.byId.delete(id);
    this.deletedIds.add(id);
    this.deletedCount++;
    const [oldest] = this.deletedIds;
    if (this.deletedIds.size > MAX_DELETED_IDS) this.deletedIds.delete(oldest);
  }

  /** Returns a view for lookups by offset that lacks the segments with these ids. It does not follow later events. */
  without(ids: ReadonlySet<string>): RemoteSegments {
    const others = new RemoteSegments(this.name);
    for (const segment of this.byId.values())
      if (segment.state === SegmentState.COPY_FINISHED && !ids.has(segment.id)) others.addSpans(segment);
    return others;
  }

  /** Returns the span from `offset` on of a segment that has this offset in this epoch, or null. */
  find(epoch: number, offset: number): Span | null {
    const spans = this.spans.get(epoch) ?? [];
    for (let index = firstAbove(spans, offset) - 1; index >= 0; index--)
      if (spans[index].to > offset) return { ...spans[index], from: offset };
    return null;
  }

  /** Returns the span that has the log's records from `offset` on, or null if there is none. */
  spanAt(log: Lineage, offset: number): Span | null {
    const { epoch, end } = epochAt(log, offset);
    const span = offset < end ? this.find(epoch, offset) : null;
    return span === null || span.to <= end ? span : { ...span, to: end };
  }

  /** Returns consecutive spans of the log that start at `from`, until an offset is not in remote storage. */
  *spansFrom(log: Lineage, from: number): Iterable<Span> {
    for (let span = this.spanAt(log, from); span !== null; span = this.spanAt(log, span.to)) {
      assert(span.from < span.to && span.to <= span.segment.endOffset + 1, "a span must lie within its segment");
      yield span;
    }
  }

  /** Returns the first offset at or above `from` that is not in remote storage. */
  coveredEnd(log: Lineage, from: number): number {
    let end = from;
    for (const { to } of this.spansFrom(log, from)) end = to;
    return end;
  }

  /**
   * Like `coveredEnd`, but stops before a last segment that goes on with records which the log lacks. A new
   * replica can continue only after a whole segment, so that segment is not enough of a copy.
   */
  wholeEnd(log: Lineage, from: number): number {
    let end = from;
    for (const { segment, to } of this.spansFrom(log, from))
      if (segment.endOffset < log.appendEndOffset && epochAt(log, segment.endOffset).epoch === lastEpochOf(segment))
        end = to;
    return end;
  }

  /**
   * Given an offset without a span, returns the end of the deleted records that start there. Returns
   * `offset` if no deletion explains why the span is missing.
   */
  deletedEnd(log: Lineage, offset: number): number {
    const { epoch, end } = epochAt(log, offset);
    const spans = this.spans.get(epoch) ?? [];
    const next = spans[firstAbove(spans, offset)]?.from ?? end;
    return Math.max(offset, Math.min(this.deletedEnds.get(epoch) ?? 0, next, end));
  }

  /** Returns the highest end of the deleted records whose epoch is `fromEpoch` or later; 0 if there are none. */
  highestDeletedEnd(fromEpoch: number): number {
    return [...this.deletedEnds].reduce((max, [epoch, end]) => (epoch < fromEpoch ? max : Math.max(max, end)), 0);
  }
}

/** Returns whether both the epochs and their offsets rise strictly. */
export function areAscending(epochs: readonly EpochEntry[]): boolean {
  return epochs.every(
    ({ epoch, startOffset }, index) =>
      index === 0 || (epoch > epochs[index - 1].epoch && startOffset > epochs[index - 1].startOffset),
  );
}

export function lastEpochOf({ epochs, endOffset }: RemoteSegmentInfo): number {
  return epochs.findLast(({ startOffset }) => startOffset <= endOffset)?.epoch ?? -1;
}

function epochAt({ epochs: { entries }, appendEndOffset }: Lineage, offset: number): { epoch: number; end: number } {
  const index = entries.findLastIndex(({ startOffset }) => startOffset <= offset);
  return { epoch: entries[index]?.epoch ?? -1, end: entries[index + 1]?.startOffset ?? appendEndOffset };
}

/** Returns the index of the first span that starts above `offset`. */
function firstAbove(spans: readonly Span[], offset: number): number {
  return countWhile(spans.length, (index) => spans[index].from <= offset);
}

/** Returns for how many leading indexes `holds` is true. It must be false for all later ones. */
export function countWhile(length: number, holds: (index: number) => boolean): number {
  let low = 0;
  let high = length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (holds(middle)) low = middle + 1;
    else high = middle;
  }
  return low;
}
