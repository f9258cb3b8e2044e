import { ErrorCode } from "../protocol/errors.ts";
import type { Log } from "../storage/log.ts";
import type {
  CoordinatorAppend,
  CoordinatorObserver,
  CoordinatorPort,
  TransactionOptions,
} from "./coordinator-port.ts";
import { admitOrHandOver } from "./full-disks.ts";
import { type AppendOptions, appendAsLeader } from "./leader-append.ts";
import { AppendPart } from "./operations/append-operation.ts";
import type { Partition } from "./partition.ts";

/** Room that a coordinator needs before it changes its state, because a failed append forces a reload. */
const EXPECTED_BATCH_BYTES = 16384;
const NO_OPTIONS: TransactionOptions = {};
const APPEND_OPTIONS: AppendOptions = {
  acks: -1,
  origin: "coordinator",
  requestVersion: 12,
  transactionVersion: 0,
  rejectedBatches: null,
};

interface CoordinatorAccessOwner {
  readonly options: { mayBeOutdated?(): boolean };
  readonly followers: { lacksFollowers(partition: Partition): boolean };
  partition(topic: string, index: number): Partition | null;
  partitionsOf(topic: string): readonly (Partition | undefined)[];
  /** Calls `deliver` at the end of this event loop turn. */
  atTurnEnd(): void;
}

interface Notification {
  readonly kind: "leading" | "stopped" | "committed";
  readonly observer: CoordinatorObserver;
  readonly partition: Partition;
  readonly leaderEpoch: number;
  readonly log: Log | null;
}

/**
 * Gives the coordinators access to their logs. Observers are called at the end of a turn, in the
 * order in which the events occurred.
 */
export class CoordinatorAccess implements CoordinatorPort {
  private readonly manager: CoordinatorAccessOwner;
  private readonly observers = new Map<string, CoordinatorObserver>();
  private notifications: Notification[] = [];
  private readonly result: { error: number; message: string | null; firstOffset: number; endOffset: number } = {
    error: 0,
    message: null,
    firstOffset: -1,
    endOffset: -1,
  };

  constructor(manager: CoordinatorAccessOwner) {
    this.manager = manager;
  }

  observe(topic: string, observer: CoordinatorObserver): void {
    this.observers.set(topic, observer);
    for (const partition of this.manager.partitionsOf(topic)) {
      if (partition?.isLeader === true) this.onLeading(partition);
    }
  }

  append(
    topic: string,
    index: number,
    leaderEpoch: number,
    records: Uint8Array,
    options: TransactionOptions = NO_OPTIONS,
  ): CoordinatorAppend {
    const { result } = this;
    const partition = this.manager.partition(topic, index);
    result.message = null;
    result.firstOffset = -1;
    result.endOffset = -1;
    result.error = this.leadershipError(partition, leaderEpoch);
    if (partition === null || result.error !== ErrorCode.NONE) return result;
    const batch = new AppendPart(topic, "", index, records);
    batch.guard = options.guard;
    batch.verifiedEpoch = partition.leaderEpoch;
    // Pass acks=−1, but do not wait here, because coordinators wait for the high watermark
    // themselves.
    const outcome = appendAsLeader(partition, batch, {
      ...APPEND_OPTIONS,
      transactionVersion: options.transactionVersion ?? 0,
    });
    result.error = outcome.error;
    result.message = outcome.message;
    result.firstOffset = outcome.baseOffset;
    result.endOffset = outcome.endOffset;
    return result;
  }

  appendError(topic: string, index: number, leaderEpoch: number): number {
    const partition = this.manager.partition(topic, index);
    const error = this.leadershipError(partition, leaderEpoch);
    if (error !== ErrorCode.NONE || !partition?.log) return error;
    const hasRoom = admitOrHandOver(partition, partition.log, "coordinator", EXPECTED_BATCH_BYTES);
    return hasRoom ? ErrorCode.NONE : ErrorCode.KAFKA_STORAGE_ERROR;
  }

  private leadershipError(partition: Partition | null, leaderEpoch: number): number {
    if (partition === null || !partition.isServingLeader || partition.leaderEpoch !== leaderEpoch) {
      return ErrorCode.NOT_LEADER_OR_FOLLOWER;
    }
    if (!partition.isUsable) return ErrorCode.KAFKA_STORAGE_ERROR;
    return partition.isr.length < partition.effectiveMinIsr ? ErrorCode.NOT_ENOUGH_REPLICAS : ErrorCode.NONE;
  }

  mayBeReplaced(topic: string, index: number): boolean {
    const { manager } = this;
    const partition = manager.partition(topic, index);
    if (partition?.isLeader !== true) return true;
    return manager.options.mayBeOutdated?.() === true && manager.followers.lacksFollowers(partition);
  }

  maxBatchBytes(topic: string, index: number): number {
    const log = this.manager.partition(topic, index)?.log;
    return log === undefined || log === null ? 0 : Math.min(log.config.maxMessageBytes, log.config.segmentBytes);
  }

  log(topic: string, index: number): Log | null {
    return this.manager.partition(topic, index)?.log ?? null;
  }

  highWatermark(topic: string, index: number): number {
    return this.manager.partition(topic, index)?.highWatermark ?? 0;
  }

  leaderEpoch(topic: string, index: number): number {
    const partition = this.manager.partition(topic, index);
    return partition?.isLeader === true ? partition.leaderEpoch : -1;
  }

  // --- called by ReplicaManager

  onLeading(partition: Partition): void {
    this.addNotification("leading", partition);
  }

  onStoppedLeading(partition: Partition): void {
    this.addNotification("stopped", partition);
  }

  onHighWatermark(partition: Partition): void {
    if (this.observers.size === 0 || partition.hasPendingNotice || !partition.isLeader) return;
    if (!this.observers.has(partition.topic)) return;
    partition.hasPendingNotice = true;
    this.addNotification("committed", partition);
  }

  private addNotification(kind: Notification["kind"], partition: Partition): void {
    const observer = this.observers.get(partition.topic);
    if (observer === undefined) return;
    this.notifications.push({ kind, observer, partition, leaderEpoch: partition.leaderEpoch, log: partition.log });
    this.manager.atTurnEnd();
  }

  deliver(): void {
    if (this.notifications.length === 0) return;
    const notifications = this.notifications;
    this.notifications = [];
    for (const { kind, observer, partition, leaderEpoch, log } of notifications) {
      if (kind === "stopped") observer.onStoppedLeading(partition.index);
      else if (kind === "committed") {
        partition.hasPendingNotice = false;
        // An observer must not be called again after `onStoppedLeading`.
        if (partition.isLeader && partition.leaderEpoch === leaderEpoch) {
          observer.onHighWatermark(partition.index, partition.highWatermark);
        }
      } else if (log !== null && log.failure === null && !partition.isRemoved) {
        observer.onLeading(partition.index, leaderEpoch, log);
      }
    }
  }
}
