import { BATCH_HEADER_BYTES, baseOffset, crc, partitionLeaderEpoch } from "../protocol/records/batch.ts";
import type { Log } from "../storage/log.ts";
import { LogRead } from "../storage/log-read.ts";
import { StorageError } from "../storage/storage-error.ts";
import type { Standing } from "./standing.ts";

/** The part of `RaftNode` that `HistoryCheck` uses. */
export interface HistoryCheckOwner {
  readonly log: Log;
  readonly standing: Standing;
  pollSoon(): void;
  onRaftLogFailed(error: Error): void;
}

/** The quorum lacks metadata that this node knows to be committed. */
export class OtherHistoryError extends StorageError {}

/** A committed batch of the local log. `offset` is its last offset. */
export interface CommittedBatch {
  readonly offset: number;
  readonly baseOffset: number;
  readonly epoch: number;
  readonly crc: number;
}

/**
 * Checks once per epoch that the leader has this node's last committed batch. Offsets and epochs
 * cannot show that: if a majority has lost its disks, it founds a new cluster that uses the same
 * numbers again. A node with another history stops, and keeps what it has.
 */
export class HistoryCheck extends LogRead {
  private readonly node: HistoryCheckOwner;
  private checkedEpoch = -1;
  private batch: CommittedBatch | null = null;
  private isReading = false;

  constructor(node: HistoryCheckOwner) {
    super();
    this.node = node;
  }

  /** Returns whether the leader of `epoch` has yet to show this node's last committed batch. */
  isDue(epoch: number): boolean {
    const { log, standing } = this.node;
    if (standing.committedOffset <= log.logStartOffset) this.checkedEpoch = epoch;
    return epoch !== this.checkedEpoch;
  }

  /** Returns the batch to fetch from the leader, or null while it is being read. */
  batchToFetch(): CommittedBatch | null {
    const { log, standing } = this.node;
    const offset = standing.committedOffset - 1;
    if (this.batch?.offset !== offset && !this.isReading) {
      this.startOffset = offset;
      this.maxOffset = log.appendEndOffset;
      this.isReading = true;
      if (log.read(this)) this.onLogRead();
    }
    return this.batch?.offset === offset ? this.batch : null;
  }

  onLogRead(): void {
    const { node, startOffset: offset } = this;
    const [bytes] = this.chunks;
    this.isReading = false;
    if (bytes === undefined) {
      node.onRaftLogFailed(node.log.failure ?? new Error(`The batch at offset ${offset} cannot be read.`));
      return;
    }
    this.batch = {
      offset,
      baseOffset: baseOffset(bytes, 0),
      epoch: partitionLeaderEpoch(bytes, 0),
      crc: crc(bytes, 0),
    };
    for (const loan of this.loans) loan.release();
    this.clear();
    node.pollSoon();
  }

  /**
   * Handles the leader's response. `records` is null if the leader has only a snapshot for that
   * offset, so that there is nothing to compare.
   */
  onFetched(epoch: number, leaderId: number, batch: CommittedBatch, records: Uint8Array | null): void {
    const isSame =
      records === null ||
      (records.length >= BATCH_HEADER_BYTES &&
        baseOffset(records, 0) === batch.baseOffset &&
        crc(records, 0) === batch.crc);
    if (isSame) {
      this.checkedEpoch = epoch;
      return;
    }
    const { directory } = this.node.log;
    const message =
      `The metadata in ${directory} is committed up to offset ${batch.offset}, but controller ${leaderId} leads the quorum with another history. ` +
      "Either a disk was rolled back to an earlier state, or restored twice, and formed a quorum without this node; " +
      "or new disks have founded a second cluster: a majority of them, or one that took itself for the only voter. " +
      "If this node's disk is such a new one, correct its voters, and empty and format the disk again. Otherwise this node may have the only copy of some metadata and records. " +
      'Nothing was changed. Run "holdfast recover" with this node\'s configuration.';
    this.node.onRaftLogFailed(new OtherHistoryError("DAMAGED", directory, message));
  }
}
