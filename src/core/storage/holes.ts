import type { Segment } from "./segment.ts";

/** Offsets `[from, to)` of a log whose records are damaged or missing on this replica. */
export interface LogHole {
  readonly from: number;
  readonly to: number;
  readonly detail: string;
  /** The damaged bytes in the segment's file; absent until the segment is surveyed. */
  readonly place?: { readonly position: number; readonly size: number };
  /** Whether flipping one bit makes the bytes intact; absent until no replica has filled the hole. */
  isCorrectable?: boolean;
}

/** With `bad-index`, the records are intact. A `cut` file is missing or has the wrong size. */
export type SegmentState = "intact" | "bad-index" | "holed" | "cut";

/**
 * All that readers, writers, retention, compaction, moves and tiers know of the damage inside a log. Only loading and
 * repair use the rest of `damage/` (test/house/layers.test.ts).
 */
export interface Holes {
  /** The holes above the local log start offset, in order. */
  readonly all: readonly LogHole[];
  /** Whether any of the log's files must still be replaced. */
  readonly needsRepair: boolean;
  /** Whether the producer state or a transaction index was built from a log with holes. */
  readonly needsReplay: boolean;
  stateOf(segment: Segment): SegmentState;
  /**
   * Returns whether `segment` has gaps, but no index that shows where its batches belong within them. It is neither
   * read nor compacted until its repair has compared it with another replica.
   */
  isUnconfirmed(segment: Segment): boolean;
  /** Returns whether a read at `offset` fails until an operator gives up the damaged records. */
  isIrreparableAt(offset: number): boolean;
  /** Records a hole in `segment`. Further reports about the same segment add nothing. */
  add(segment: Segment, hole: LogHole, isCut: boolean): void;
  /** Forgets what a truncation of `segment` to `endOffset` has removed. */
  onTruncated(segment: Segment, endOffset: number): void;
}
