import type { Uuid } from "../../base/uuid.ts";
import type { RetainedLog, SizeAndAge } from "../deletion/retention-limits.ts";
import type { LeaderEpochs } from "../leader-epochs.ts";
import type { LogOffsets } from "../log-offsets.ts";
import type { LogSegments } from "../log-segments.ts";
import type { CopyFacts } from "../retained/fate.ts";
import type { StoredCopy } from "../retained/retained-copy.ts";
import type { Segment } from "../segment.ts";
import type { KeptCause, KeptSegment, KeptState } from "./kept-copy.ts";

/** The part of `Log` from which records are kept. */
export interface KeptSource extends RetainedLog {
  readonly topicId: Uuid;
  readonly parentDirectory: string;
  readonly directory: string;
  readonly hasDirectory: boolean;
  readonly offsets: LogOffsets;
  readonly segments: LogSegments;
  readonly epochs: LeaderEpochs;
  readonly remote: object | null;
  readonly failure: object | null;
  readonly damage: object | null;
  readonly holes: { readonly all: readonly object[] };
  readonly isUnverified: boolean;
  mayHaveGapAt(offset: number): boolean;
}

/** The offsets `[from, to)` that a request removes from the start of a log. A leader passes them on to its followers. */
export interface Removal {
  readonly from: number;
  readonly to: number;
  readonly cause: string;
  readonly by: string;
  readonly timeMs: number;
  /** See `KeptState`. */
  readonly purgedMs: number;
}

/** What the metadata says about keeping records. */
export interface KeepingRules {
  /** Value of `holdfast.undo.window.ms`. */
  readonly windowMs: number;
  /** The time for new copies, which is late if in doubt. */
  nowMs(): number;
  /** The time by which copies expire; null while nothing may expire. */
  expiryTimeMs(): number | null;
  purgedMs(topicId: Uuid): number;
  factsOf(copy: StoredCopy): Pick<CopyFacts, "topic" | "isPurged" | "isHeld">;
  /** Returns whether any restore is unfinished. */
  isRestoring(): boolean;
  /** Returns the widest limits that the log has had within the window; null unless a request has lowered them. */
  formerLimitsOf(log: KeptSource): (SizeAndAge & { readonly by: string }) | null;
  /** Returns who has switched the log to compaction within the window; null if nobody has. */
  compactedBy(log: KeptSource): string | null;
}

export function describeSegment(log: KeptSource, segment: Segment, to: number): KeptSegment {
  const { path, baseOffset: from, readableBytes: bytes } = segment;
  return { path, from, to, bytes, mayHaveGaps: log.mayHaveGapAt(from) };
}

/** Returns the files of a log, as far as they are written and below `end`. */
export function segmentsOf(log: KeptSource, end: number): KeptSegment[] {
  const { segments, offsets } = log;
  const written = Math.min(end, offsets.logEndOffset);
  return segments.all
    .map((segment) => describeSegment(log, segment, Math.min(segments.endOffsetOf(segment), written)))
    .filter(({ from, to }) => from < to);
}

/** The epoch in which a replica leads. Its predecessor may have committed everything before `startOffset`. */
export interface Leadership {
  readonly epoch: number;
  readonly startOffset: number;
}

/** The files of a log at its deletion, and what it knew about their records. */
interface LastState extends Pick<KeptState, "committedEnd" | "ledEpoch" | "isIntact"> {
  readonly segments: readonly KeptSegment[];
}

export function lastStateOf(log: KeptSource, led: Leadership | null): LastState {
  return {
    segments: segmentsOf(log, log.offsets.logEndOffset),
    committedEnd: Math.max(log.offsets.highWatermark, led?.startOffset ?? 0),
    ledEpoch: led?.epoch ?? -1,
    isIntact: log.damage === null && !log.isUnverified && log.holes.all.length === 0,
  };
}

/** Returns the offset from which the files have everything up to `end`. It stops looking at `floor`. */
export function coveredFrom(segments: readonly KeptSegment[], end: number, floor: number): number {
  let start = end;
  for (const { from, to } of segments.toSorted((a, b) => b.to - a.to))
    if (start > floor && to >= start) start = Math.min(start, from);
  return start;
}

export function isKeptCause(cause: string): cause is KeptCause {
  return ["delete-topic", "delete-records", "retention", "compaction"].includes(cause);
}
