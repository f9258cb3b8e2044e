import { ErrorCode } from "../../protocol/errors.ts";
import type { Log } from "../../storage/log.ts";
import { OffsetLookup } from "../../storage/log-read.ts";
import type { Partition } from "../partition.ts";
import type { ReplicaManager } from "../replica-manager.ts";
import { checkEpoch } from "./partition-read.ts";

/** Special timestamps in ListOffsets. */
export const OffsetSpec = {
  LATEST: -1,
  EARLIEST: -2,
  MAX_TIMESTAMP: -3,
  EARLIEST_LOCAL: -4,
  LATEST_TIERED: -5,
  EARLIEST_PENDING_UPLOAD: -6,
} as const;

/**
 * The kind of reader. `uncommitted` and `committed` are consumers at those isolation levels, and
 * see only replicated records. A follower sees all records, and a tool (`debug`) can query any
 * replica.
 */
export type OffsetReader = "uncommitted" | "committed" | "follower" | "debug";

/**
 * A ListOffsets query, which finds the offset for a timestamp or an `OffsetSpec`. The result is
 * complete when `begin` returns true or `onListed` is called.
 */
export abstract class ListOffsetsQuery extends OffsetLookup {
  /** See the field of the response. */
  mayHideCommitted = false;
  private manager: ReplicaManager | null = null;
  private limit = 0;
  private offsetUnavailableError: number = ErrorCode.NONE;
  private initialEpoch = -1;
  private partition: Partition | null = null;

  /** Called when the result is complete, if `begin` returned false. */
  abstract onListed(): void;

  /** Starts the query. Returns whether the result is already complete. */
  begin(
    manager: ReplicaManager,
    topic: string,
    index: number,
    currentLeaderEpoch: number,
    timestamp: number,
    reader: OffsetReader,
    version: number,
  ): boolean {
    this.manager = manager;
    this.timestamp = timestamp;
    const partition = manager.partition(topic, index);
    if (partition === null) return this.fail(manager.missingReplicaError(topic, "", index));
    const { log } = partition;
    if (log === null || log.failure !== null) return this.fail(ErrorCode.KAFKA_STORAGE_ERROR);
    const error = checkEpoch(partition, currentLeaderEpoch);
    if (error !== ErrorCode.NONE) return this.fail(error);
    if (!partition.isLeader && reader !== "debug" && !manager.servesInsteadOfLeader(partition)) {
      return this.fail(ErrorCode.NOT_LEADER_OR_FOLLOWER);
    }
    if (partition.isRestoring && (reader === "committed" || reader === "uncommitted"))
      return this.fail(ErrorCode.NOT_LEADER_OR_FOLLOWER);
    this.partition = partition;
    this.initialEpoch = partition.leaderEpoch;
    this.limit = readLimit(log, reader);
    this.mayHideCommitted =
      reader === "debug" && log.highWatermark < this.limit && manager.servesInsteadOfLeader(partition);
    // Until a new leader has committed all records from earlier epochs, its high watermark may be
    // lower than one that clients have already seen. Open transactions do not matter here, although
    // they hold back the last stable offset.
    const lags = partition.isLeader && partition.epochStartOffset > log.highWatermark;
    if (lags && (reader === "committed" || reader === "uncommitted")) {
      this.offsetUnavailableError = version >= 5 ? ErrorCode.OFFSET_NOT_AVAILABLE : ErrorCode.LEADER_NOT_AVAILABLE;
    }
    return this.lookUp(partition, log);
  }

  private lookUp(partition: Partition, log: Log): boolean {
    switch (this.timestamp) {
      case OffsetSpec.LATEST:
        if (this.offsetUnavailableError !== ErrorCode.NONE) return this.fail(this.offsetUnavailableError);
        return this.setResult(this.limit, partition.leaderEpoch);
      case OffsetSpec.EARLIEST:
      case OffsetSpec.EARLIEST_LOCAL: {
        const start = this.timestamp === OffsetSpec.EARLIEST ? log.logStartOffset : log.localLogStartOffset;
        return this.setResult(start, log.epochs.epochForOffset(start));
      }
      default: {
        if (log.remote === null && this.timestamp <= OffsetSpec.LATEST_TIERED) return this.setResult(-1, -1);
        const isDone =
          log.remote?.lookUp(this) ??
          (this.timestamp === OffsetSpec.MAX_TIMESTAMP ? log.offsetOfMaxTimestamp(this) : log.offsetForTimestamp(this));
        if (isDone) this.checkResult();
        return isDone;
      }
    }
  }

  override onOffsetFound(): void {
    this.checkResult();
    this.onListed();
  }

  /**
   * Discards a result that the reader must not see yet, or that belongs to an earlier leader epoch.
   */
  private checkResult(): void {
    if (this.error !== ErrorCode.NONE) return;
    const isGone = this.partition === null || this.partition.isRemoved || this.manager?.isStopped === true;
    if (isGone || this.partition?.leaderEpoch !== this.initialEpoch) {
      this.fail(ErrorCode.NOT_LEADER_OR_FOLLOWER);
    } else if (this.offset >= this.limit || this.offset < 0) {
      this.setResult(-1, -1);
      this.foundTimestamp = -1;
      if (this.offsetUnavailableError !== ErrorCode.NONE) this.fail(this.offsetUnavailableError);
    }
  }

  private setResult(offset: number, leaderEpoch: number): true {
    this.offset = offset;
    this.leaderEpoch = leaderEpoch;
    return true;
  }

  private fail(error: number): true {
    this.error = error;
    this.offset = -1;
    this.foundTimestamp = -1;
    this.leaderEpoch = -1;
    return true;
  }
}

function readLimit(log: Log, reader: OffsetReader): number {
  if (reader === "follower" || reader === "debug") return log.appendEndOffset;
  return reader === "committed" ? log.lastStableOffset : log.highWatermark;
}
