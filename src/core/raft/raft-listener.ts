import type { DiskError } from "../ports/index.ts";
import type { MetadataRecord } from "../protocol/metadata-records.ts";

/** A committed batch of the metadata log. For a control batch, `records` is empty. */
export interface CommittedRecords {
  readonly baseOffset: number;
  readonly lastOffset: number;
  readonly epoch: number;
  readonly appendTimestamp: number;
  readonly records: readonly MetadataRecord[];
}

/** A snapshot of the metadata. It replaces all previously delivered records. */
export interface RaftSnapshot {
  /** End offset of the snapshot (exclusive), as in its file name. */
  readonly offset: number;
  readonly epoch: number;
  readonly timestamp: number;
  readonly records: Iterable<MetadataRecord>;
}

/**
 * Receives quorum events. Commits and snapshots are delivered in log order, each exactly once, and
 * never while the listener is calling `RaftNode`.
 */
export interface RaftListener {
  onCommit(batch: CommittedRecords): void;
  onLoadSnapshot(snapshot: RaftSnapshot): void;
  /** Called when the committed level of kraft.version has changed. */
  onKraftVersion(level: number): void;
  /** Called when this node leads and all records of earlier epochs are committed and delivered. */
  onLeading(epoch: number): void;
  /** Called when this node no longer leads the epoch that `onLeading` reported. */
  onResigned(epoch: number): void;
  onLeaderChanged(leaderId: number | null, epoch: number): void;
  /** Called when the leader responds again after a silence that the network may have caused. */
  onContactRestored?(): void;
  /** End offset of the records that the listener has applied (exclusive). By default, it is never behind. */
  readonly appliedOffset?: number;
  /** The controllers that have registered in the applied records. */
  readonly controllerIds?: readonly number[];
  /**
   * Called when the metadata log or the election state can no longer be stored or understood, so the
   * node must stop. No other call follows.
   */
  onRaftFailed(error: DiskError | Error): void;
}
