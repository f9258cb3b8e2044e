import type { DiskError } from "../ports/index.ts";
import type { FlawKind } from "./flaw.ts";
import type { LogFolder } from "./log-context.ts";
import type { LogOffsets } from "./log-offsets.ts";
import type { LogSegments } from "./log-segments.ts";

/**
 * The part of `Log` that any work on its files needs: the segments on this disk, how far they
 * reach, and whether the disk has failed (Kafka: LocalLog).
 */
export interface LocalLog extends LogFolder {
  readonly segments: LogSegments;
  readonly offsets: LogOffsets;
  readonly isTruncating: boolean;
  readonly isClosing: boolean;
  readonly failure: DiskError | null;
  fail(error: DiskError, duringSync: boolean): void;
  guard(work: () => void): boolean;
}

/**
 * Result of loading a log. `truncatedBytes` is the size of the incomplete, unsynced tail that was
 * removed.
 */
export interface LogRecovery {
  readonly clean: boolean;
  /** The flaw at which the start has ended the log; absent if there was none. */
  readonly flaw?: FlawKind | undefined;
  readonly truncatedBytes: number;
  readonly truncatedFrom: number;
  /** Size of the records that were restored from the journal. */
  readonly journalBytes: number;
  /**
   * Whether a truncation from this run or the previous one may not be durable yet. If so, it must
   * be synced before anything is written.
   */
  readonly needsSync: boolean;
}
