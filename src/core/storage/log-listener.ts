import type { DiskError } from "../ports/index.ts";
import type { TombstoneAgreement } from "./compaction/tombstone-waits.ts";

/**
 * A listener for the events of a log, implemented by a partition or by Raft. Unless stated
 * otherwise, each call comes in its own turn of the event loop.
 */
export interface LogListener {
  /**
   * Called when `logEndOffset` has advanced. All records below that offset have been passed to the
   * operating system. `isJournaled` says whether the journal will make them durable.
   */
  onLogWritten(isJournaled: boolean): void;
  /**
   * Called when `durableOffset` has advanced. All records below that offset survive a power
   * failure.
   */
  onLogFlushed(): void;
  /** Called immediately when the log start offset has moved. */
  onLogStartMoved?(): void;
  /** Called when `durableStartOffset` has advanced. */
  onLogStartSaved?(): void;
  /**
   * Called when the log can no longer be written or read. The log's directory goes offline, and the
   * listener is never called again.
   */
  onLogFailed(error: DiskError): void;
  /**
   * Called when durable data is damaged or missing (`log.damage`). The replica must not become
   * leader with this log, and must fetch the data again.
   */
  onLogDamaged(): void;
  /** Called immediately when a segment must be repaired (`log.holes`). */
  onLogHole?(): void;
  /** Called immediately when the other replicas must learn again how far this log is cleaned. */
  onCleaningChanged?(): void;
  tombstoneAgreement?(): TombstoneAgreement;
}

/** Location and cause of a loss of durable data. */
export interface LogDamage {
  /** First offset that cannot be trusted. */
  readonly offset: number;
  /**
   * With "holes", the log is complete except for its holes, but its producer state is unknown until
   * they are filled. With the other reasons, everything from `offset` must be fetched again.
   */
  readonly reason: "bad bytes" | "missing bytes" | "outdated" | "holes";
  /**
   * End offset of the data that was durable before the damage. After a restart, this offset is used
   * to detect the damage again.
   */
  readonly expectedEnd: number;
  readonly detail: string;
}
