import { awakeMs } from "../../base/awake-time.ts";
import type { Uuid } from "../../base/uuid.ts";
import { findTopic } from "../../metadata/image.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import { appendAsLeader } from "../leader-append.ts";
import type { Partition } from "../partition.ts";
import type { WaitingFetch } from "../partition-waits.ts";
import type { ReplicaContext } from "../replica-context.ts";
import type { AppendCompletion, AppendOperation, AppendPart } from "./append-operation.ts";
import { Deadlines } from "./deadlines.ts";
import type { DeleteRecordsOperation } from "./delete-records.ts";
import { HeldAppends } from "./held-appends.ts";

interface OperationsOwner extends ReplicaContext {
  partition(topic: string, index: number): Partition | null;
  partitionOf(part: Pick<AppendPart, "topic" | "topicId" | "index">): Partition | null;
  /** Returns the error for a partition without a replica on this broker. */
  missingReplicaError(topic: string, topicId: Uuid, index: number): number;
  /** Adds the partition's current leader to an error. */
  addCurrentLeader(part: AppendPart): void;
  /** Calls `onTurnEnd` at the end of this turn. */
  atTurnEnd(): void;
}

/**
 * Client and follower requests that wait for replicas (Kafka: DelayedOperationPurgatory). Requests
 * that complete during a turn get their responses at the end of that turn.
 */
export class Operations implements AppendCompletion {
  readonly deadlines: Deadlines;
  private readonly manager: OperationsOwner;
  /** Appends that cannot start because the disk cannot keep up. */
  private readonly held: HeldAppends;
  /** Whether held appends may start at the end of this turn. */
  private hasProgress = false;
  private completed: AppendOperation[] = [];
  private woken: WaitingFetch[] = [];

  constructor(manager: OperationsOwner) {
    this.manager = manager;
    this.deadlines = new Deadlines(manager.ports);
    this.held = new HeldAppends(this.deadlines, manager.options.logs.context.tail.limit, (operation) =>
      this.failHeld(operation),
    );
  }

  append(operation: AppendOperation): void {
    const now = awakeMs(this.manager.ports);
    if (this.mustWait(operation)) this.held.add(operation, now);
    else this.appendNow(operation, now);
  }

  private mustWait(operation: AppendOperation): boolean {
    // A marker is small, and its producer could begin the next transaction under another leader while it waited.
    if (operation.origin === "coordinator") return false;
    if (this.held.size > 0 && this.held.hasEarlier(operation)) return true;
    return this.manager.options.logs.context.tail.isNearlyFull && this.isBackedUp(operation);
  }

  private isBackedUp({ parts }: AppendOperation): boolean {
    const { tail } = this.manager.options.logs.context;
    return parts.some((part) => {
      const partition = this.manager.partitionOf(part);
      return partition?.isLeader === true && partition.log !== null && tail.isBackedUpFor(partition.log);
    });
  }

  /** Called after a write to a log, because held appends may now be able to start. */
  onLogProgress(): void {
    if (this.held.size === 0) return;
    this.hasProgress = true;
    this.manager.atTurnEnd();
  }

  private startHeld(): void {
    this.hasProgress = false;
    this.held.release(
      (operation) => !this.isBackedUp(operation),
      (operation, sinceMs) => this.appendNow(operation, sinceMs),
    );
  }

  /** Appends without waiting for the disk. The timeout counts from `sinceMs`, measured with `awakeMs`. */
  private appendNow(operation: AppendOperation, sinceMs: number): void {
    const { manager } = this;
    const { tail } = manager.options.logs.context;
    const kept = tail.keptCount;
    operation.completion = this;
    const bytes = operation.parts.reduce((sum, { records }) => sum + records.length, 0);
    const nowMs = manager.ports.clock.monotonicMs();
    try {
      for (const part of operation.parts) {
        const partition = manager.partitionOf(part);
        if (partition !== null) manager.throttles.bulk.onAppend(partition, operation.acks, bytes, nowMs);
        this.appendPart(part, partition, operation);
      }
    } catch (error) {
      operation.onThrown(error);
      return;
    }
    operation.onRecordsProcessed(tail.keptCount === kept);
    if (operation.waitingParts > 0) {
      this.deadlines.watch(operation, sinceMs);
      return;
    }
    operation.isDone = true;
    operation.onAppended();
  }

  private appendPart(part: AppendPart, partition: Partition | null, operation: AppendOperation): void {
    const { manager } = this;
    const { topic, topicId, index } = part;
    if (partition === null) part.error = manager.missingReplicaError(topic, topicId, index);
    else {
      const outcome = appendAsLeader(partition, part, operation);
      part.setOutcome(outcome);
      if (outcome.waits !== null) part.waitIn(outcome.waits, operation);
    }
    if (part.error !== ErrorCode.NONE) this.onPartFailed(part, operation);
  }

  /** Completes an append that never started. Each part already has its error. */
  private failHeld(operation: AppendOperation): void {
    for (const part of operation.parts) this.onPartFailed(part, operation);
    operation.isDone = true;
    operation.onAppended();
  }

  onPartsDone(operation: AppendOperation): void {
    this.completed.push(operation);
    this.manager.atTurnEnd();
  }

  onPartFailed(part: AppendPart, operation: AppendOperation): void {
    const { image, ports } = this.manager;
    const topicId = findTopic(image.topics, part.topic, part.topicId)?.id ?? "";
    const leaderEpoch = this.manager.partitionOf(part)?.leaderEpoch ?? -1;
    operation.rejectedBatches?.add(part, topicId, leaderEpoch, ports.clock.monotonicMs());
    if (part.error === ErrorCode.NOT_LEADER_OR_FOLLOWER) this.manager.addCurrentLeader(part);
  }

  deleteRecords(operation: DeleteRecordsOperation): void {
    const { manager } = this;
    for (const part of operation.parts) {
      const partition = manager.partition(part.topic, part.index);
      if (partition === null) part.error = manager.missingReplicaError(part.topic, "", part.index);
      else part.begin(partition);
    }
    operation.onPartsStarted();
    if (!operation.isDone) this.deadlines.watch(operation);
  }

  /**
   * Resumes a waiting fetch at the end of this turn. Called when a change may allow the fetch to
   * complete.
   */
  wake(operation: WaitingFetch): void {
    if (operation.isWoken) return;
    operation.isWoken = true;
    this.woken.push(operation);
    this.manager.atTurnEnd();
  }

  onTurnEnd(): void {
    if (this.hasProgress) this.startHeld();
    if (this.completed.length > 0) {
      const { completed } = this;
      this.completed = [];
      for (const operation of completed) {
        if (operation.isDone) continue;
        operation.isDone = true;
        this.deadlines.forget(operation);
        operation.onAppended();
      }
    }
    if (this.woken.length > 0) {
      const { woken } = this;
      this.woken = [];
      for (const operation of woken) operation.resume();
    }
  }

  /**
   * Fails the appends that have not started. Called after the partitions have completed all other
   * waiting operations.
   */
  stop(): void {
    for (let held = this.held.shift(); held !== null; held = this.held.shift()) {
      for (const part of held.operation.parts) part.error = ErrorCode.NOT_LEADER_OR_FOLLOWER;
      held.operation.isDone = true;
      held.operation.onAppended();
    }
    this.deadlines.stop();
  }
}
