import { isRoundedInt64 } from "../base/bytes.ts";
import {
  type CoordinatorRecord,
  type CoordinatorResult,
  record,
  resultOf,
  tombstone,
} from "../coordinator/coordinator-result.ts";
import type { CoordinatorShard, ReplayedRecord, ShardContext } from "../coordinator/shard.ts";
import type { MetadataDelta } from "../metadata/delta.ts";
import { decodeRecordKey, decodeRecordValue, recordTypeOf } from "../protocol/coordinator-record.ts";
import { ErrorCode } from "../protocol/errors.ts";
import { ShareRecords } from "../protocol/share-records.ts";
import { countFinished, mergeBatches, type StateBatch } from "./state-batches.ts";
import {
  coordinatorKey,
  failedResult,
  NO_STATE_RESULT,
  type ShareKey,
  type StateOperation,
  type StateResult,
  UNKNOWN_OFFSET,
} from "./state-operations.ts";

const { ShareSnapshot, ShareUpdate } = ShareRecords;
const RECORD_VERSION = 0;
/** An epoch in a request that is not compared with the stored one. */
const ANY_EPOCH = -1;

export interface ShareShardSettings {
  readonly updatesPerSnapshot: number;
  readonly snapshotIntervalMs: number;
  readonly pruneIntervalMs: number;
  /** Deletes the committed records below `offset` in a partition of the state topic. */
  prune(partition: number, offset: number): void;
}

/** The stored state of a share partition (Kafka: ShareGroupOffset). */
export interface ShareState {
  readonly key: ShareKey;
  readonly snapshotEpoch: number;
  readonly stateEpoch: number;
  readonly leaderEpoch: number;
  readonly startOffset: number;
  readonly stateBatches: readonly StateBatch[];
  readonly createTimestamp: number;
  /** Time of the latest snapshot, in ms since 1970, and its offset in the state topic. */
  readonly writeTimestamp: number;
  readonly snapshotOffset: number;
  /** Number of updates since the latest snapshot. */
  readonly updates: number;
  /** Whether a partition leader has written anything in this state epoch. */
  readonly isInUse: boolean;
}

type Progress = Pick<ShareState, "leaderEpoch" | "startOffset" | "stateBatches">;

/** The state of the share partitions in one partition of `__share_group_state` (Kafka: ShareCoordinatorShard). */
export class ShareShard implements CoordinatorShard {
  /** States by `coordinatorKey`. */
  readonly states = new Map<string, ShareState>();
  private readonly context: ShardContext;
  private readonly settings: ShareShardSettings;
  private endOffset = 0;
  /** Offset after the last periodic snapshot. If it is `endOffset`, all partitions are idle. */
  private idleOffset = 0;

  constructor(context: ShardContext, settings: ShareShardSettings) {
    this.context = context;
    this.settings = settings;
  }

  /** Returns the records for an operation, and the result to report once they are committed. */
  decide(key: ShareKey, operation: StateOperation): { records: CoordinatorRecord[]; result: StateResult } {
    const state = this.states.get(coordinatorKey(key));
    const failure = this.failureOf(key, operation, state);
    if (failure !== null) return { records: [], result: failure };
    const changed = (...records: CoordinatorRecord[]) => ({ records, result: NO_STATE_RESULT });
    if (operation.kind === "initialize") {
      const { stateEpoch, startOffset } = operation;
      // A delayed copy of the request must not undo the progress made since the original.
      if (state?.stateEpoch === stateEpoch && state.isInUse) return changed();
      const base = { snapshotEpoch: -1, leaderEpoch: 0, ...state, key, stateEpoch, createTimestamp: this.nowMs };
      return changed(this.snapshotRecord({ ...base, startOffset, stateBatches: [] }));
    }
    if (state === undefined) return changed();
    switch (operation.kind) {
      case "delete":
        return changed(tombstone(ShareSnapshot, key));
      case "write":
        return changed(this.changeRecord(state, operation));
      case "summary":
        return { records: [], result: summaryOf(state) };
      case "read": {
        // The new epoch is committed before the response, so the former leader can no longer write.
        const fence = { leaderEpoch: operation.leaderEpoch, startOffset: state.startOffset, stateBatches: [] };
        const records = fence.leaderEpoch > state.leaderEpoch ? [this.changeRecord(state, fence)] : [];
        return { records, result: summaryOf(state) };
      }
    }
  }

  private failureOf(key: ShareKey, operation: StateOperation, state: ShareState | undefined): StateResult | null {
    const { kind } = operation;
    if (key.partition < 0) return failedResult(ErrorCode.INVALID_REQUEST, "The partition id cannot be negative.");
    if (!hasExactOffsets(operation))
      return failedResult(ErrorCode.OFFSET_OUT_OF_RANGE, "An offset must be below 2^53.");
    if (state === undefined && (kind === "read" || kind === "write"))
      return failedResult(ErrorCode.INVALID_REQUEST, "The share partition is not initialized.");
    if (state !== undefined && (kind === "read" || kind === "write")) {
      if (operation.leaderEpoch !== ANY_EPOCH && operation.leaderEpoch < state.leaderEpoch)
        return failedResult(ErrorCode.FENCED_LEADER_EPOCH);
    }
    if (state !== undefined && (kind === "initialize" || kind === "write") && operation.stateEpoch !== ANY_EPOCH) {
      // A writer with a higher epoch has read the state of a deleted group with the same id.
      const isStale = kind === "write" && operation.stateEpoch > state.stateEpoch;
      if (isStale || operation.stateEpoch < state.stateEpoch) return failedResult(ErrorCode.FENCED_STATE_EPOCH);
    }
    if (kind === "delete" || this.exists(key)) return null;
    return failedResult(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
  }

  private exists({ topicId, partition }: ShareKey): boolean {
    return this.context.image.topics.byId.get(topicId)?.partitions[partition] !== undefined;
  }

  private changeRecord(state: ShareState, change: Progress): CoordinatorRecord {
    const after = applied(state, change);
    if (state.updates >= this.settings.updatesPerSnapshot) return this.snapshotRecord(after);
    return record(ShareUpdate, state.key, RECORD_VERSION, {
      snapshotEpoch: state.snapshotEpoch,
      leaderEpoch: after.leaderEpoch,
      startOffset: after.startOffset,
      deliveryCompleteCount: completeCount(after),
      stateBatches: mergeBatches([], change.stateBatches, after.startOffset),
    });
  }

  private snapshotRecord(
    state: Progress & Pick<ShareState, "key" | "snapshotEpoch" | "stateEpoch" | "createTimestamp">,
  ): CoordinatorRecord {
    const { key, stateEpoch, leaderEpoch, startOffset, stateBatches, createTimestamp } = state;
    return record(ShareSnapshot, key, RECORD_VERSION, {
      snapshotEpoch: state.snapshotEpoch + 1,
      stateEpoch,
      leaderEpoch,
      startOffset,
      deliveryCompleteCount: completeCount(state),
      createTimestamp,
      writeTimestamp: this.nowMs,
      stateBatches,
    });
  }

  replay({ key: keyBytes, value, offset }: ReplayedRecord): void {
    this.endOffset = offset + 1;
    const type = recordTypeOf(keyBytes);
    if (type !== ShareSnapshot.type && type !== ShareUpdate.type) return;
    const key: ShareKey = decodeRecordKey(type === ShareSnapshot.type ? ShareSnapshot : ShareUpdate, keyBytes);
    const id = coordinatorKey(key);
    const state = this.states.get(id);
    if (value === null) this.states.delete(id);
    else if (type === ShareSnapshot.type) {
      const snapshot = decodeRecordValue(ShareSnapshot, value).value;
      const stateBatches = mergeBatches([], snapshot.stateBatches, snapshot.startOffset);
      const isInUse = stateBatches.length > 0 || (state?.stateEpoch === snapshot.stateEpoch && state.isInUse);
      this.states.set(id, { ...snapshot, key, stateBatches, snapshotOffset: offset, updates: 0, isInUse });
    } else if (state !== undefined) {
      // An update without a state follows a pruned snapshot, and a later snapshot includes it.
      const update = decodeRecordValue(ShareUpdate, value).value;
      const isInUse = state.isInUse || update.stateBatches.length > 0 || update.startOffset !== state.startOffset;
      this.states.set(id, { ...applied(state, update), updates: state.updates + 1, isInUse });
    }
  }

  replayEndTransaction(): void {}

  onLoaded(): void {
    this.context.commit(this.deleteStateOfDeletedTopics());
    this.every("snapshot", this.settings.snapshotIntervalMs, () => this.snapshotColdPartitions());
    this.every("prune", this.settings.pruneIntervalMs, () => this.prune());
  }

  onMetadata(delta: MetadataDelta): void {
    if (delta.topics.deleted.size > 0) this.context.commit(this.deleteStateOfDeletedTopics());
  }

  onUnloaded(): void {}

  private get nowMs(): number {
    return this.context.ports.clock.wallMs();
  }

  private every(key: string, intervalMs: number, task: () => CoordinatorResult): void {
    this.context.timers.schedule(key, intervalMs, () => {
      this.every(key, intervalMs, task);
      return task();
    });
  }

  private deleteStateOfDeletedTopics(): CoordinatorResult {
    const deleted = [...this.states.values()].filter(({ key }) => !this.exists(key));
    return resultOf(
      deleted.map(({ key }) => tombstone(ShareSnapshot, key)),
      false,
    );
  }

  /** Writes new snapshots of the partitions with old ones, because an old snapshot prevents pruning. */
  private snapshotColdPartitions(): CoordinatorResult {
    this.context.commit(this.deleteStateOfDeletedTopics());
    const limitMs = this.nowMs - this.settings.snapshotIntervalMs;
    const all = this.endOffset === this.idleOffset ? [] : [...this.states.values()];
    const cold = all.filter(({ writeTimestamp }) => writeTimestamp <= limitMs);
    if (cold.length === this.states.size) this.idleOffset = this.endOffset + cold.length;
    return resultOf(
      cold.map((state) => this.snapshotRecord(state)),
      false,
    );
  }

  /** Deletes the records below the oldest snapshot that is still needed, once all snapshots are committed. */
  private prune(): CoordinatorResult {
    let offset = this.endOffset;
    for (const { snapshotOffset } of this.states.values()) offset = Math.min(offset, snapshotOffset);
    const onCommitted = () => this.settings.prune(this.context.partition, offset);
    return { ...resultOf([]), completion: { onCommitted, onFailed: () => {} } };
  }
}

function hasExactOffsets(operation: StateOperation): boolean {
  if (operation.kind === "initialize") return !isRoundedInt64(operation.startOffset);
  if (operation.kind !== "write") return true;
  const offsets = operation.stateBatches.flatMap(({ firstOffset, lastOffset }) => [firstOffset, lastOffset]);
  return !isRoundedInt64(operation.startOffset) && offsets.every(Number.isSafeInteger);
}

/** Returns the state after a change. Neither the start offset nor the leader epoch ever falls. */
function applied(state: ShareState, change: Progress): ShareState {
  const startOffset = Math.max(state.startOffset, change.startOffset);
  const leaderEpoch = Math.max(state.leaderEpoch, change.leaderEpoch);
  const stateBatches = mergeBatches(state.stateBatches, change.stateBatches, startOffset);
  return { ...state, startOffset, leaderEpoch, stateBatches };
}

function completeCount({ startOffset, stateBatches }: Progress): number {
  return startOffset === UNKNOWN_OFFSET ? -1 : countFinished(stateBatches);
}

function summaryOf(state: ShareState): StateResult {
  const { stateEpoch, leaderEpoch, startOffset, stateBatches } = state;
  const deliveryCompleteCount = completeCount(state);
  return { ...NO_STATE_RESULT, stateEpoch, leaderEpoch, startOffset, deliveryCompleteCount, stateBatches };
}
