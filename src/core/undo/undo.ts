import { contained } from "../base/containment.ts";
import { type Task, wait } from "../base/tasks.ts";
import { type Uuid, ZERO_UUID } from "../base/uuid.ts";
import type { ControllerChannel } from "../client/controller-channel.ts";
import type { Coordinator } from "../coordinator/coordinator.ts";
import type { GroupCoordinator } from "../groups/group-coordinator.ts";
import { TRANSACTION_COORDINATOR } from "../metadata/coordinator-types.ts";
import type { MetadataDelta } from "../metadata/delta.ts";
import { ConfigResource, configKey } from "../metadata/image.ts";
import { changedNotes, notesIn, readNote } from "../metadata/undo-notes.ts";
import type { Ports, Work } from "../ports/index.ts";
import { errorName } from "../protocol/errors.ts";
import type { Partition } from "../replication/partition.ts";
import type { ReplicaManager } from "../replication/replica-manager.ts";
import type { KeepingRules } from "../storage/kept/kept-source.ts";
import type { TransactionCoordinator } from "../transactions/transaction-coordinator.ts";
import type { Source } from "./catalogue.ts";
import { UndoContext, type UndoResponse } from "./context.ts";
import { UndoError } from "./errors.ts";
import { KeptReader } from "./kept-reader.ts";
import { LateOutcomes } from "./late-outcomes.ts";
import { PartitionCopy } from "./partition-copy.ts";
import { RestoreJob, type RestoreOrder } from "./restore-job.ts";
import { survey } from "./survey.ts";

/** Time for which the result of a restore waits for its client, in ms. */
const RESULT_MS = 60_000;
const CLUSTER = configKey(ConfigResource.broker, "");

export interface UndoParts {
  readonly replicas: ReplicaManager;
  readonly groups: GroupCoordinator;
  readonly transactions: TransactionCoordinator;
  readonly channel: ControllerChannel;
  readonly rules: KeepingRules;
}

export interface RestoreListener {
  onStarted(): void;
  onEnded(error: UndoError | null): void;
}

/** Work that runs in the background, and its result once it has ended. */
interface Running<T> {
  readonly work: T;
  result?: UndoError | "done";
}

/** A broker's part of `holdfast undo`. Its tasks and methods throw UndoError. */
export class Undo implements Coordinator {
  readonly context: UndoContext;
  readonly reader: KeptReader;
  readonly rules: KeepingRules;
  private readonly parts: UndoParts;
  private readonly outcomes: LateOutcomes;
  private readonly jobs = new Map<string, Running<RestoreJob>>();
  private readonly copies = new WeakMap<Partition, Running<PartitionCopy>>();

  constructor(ports: Ports, parts: UndoParts) {
    this.parts = parts;
    this.rules = parts.rules;
    this.context = new UndoContext(ports, parts.replicas, parts.channel);
    this.reader = new KeptReader(this.context);
    this.outcomes = new LateOutcomes(this.context);
    parts.transactions.onDecided = (fields) => this.outcomes.onDecided(fields);
  }

  start(): void {
    for (const topicId of notesIn(this.context.image, "deleted").keys()) this.outcomes.onNoteChanged(topicId);
    this.applyRules();
  }

  stop(): void {
    this.context.stop();
  }

  onMetadata(delta: MetadataDelta): void {
    const { context } = this;
    context.onBrokersChanged(delta.brokersChanged);
    const topicIds = new Set([...changedNotes(delta).map(({ subject }) => subject), ...delta.topics.deleted.keys()]);
    for (const topicId of topicIds) this.outcomes.onNoteChanged(topicId);
    if (delta.configsChanged.has(CLUSTER)) this.applyRules();
    else if (topicIds.size > 0) this.applyRules(topicIds);
  }

  /** The changes may first turn logs into copies. */
  private applyRules(topicIds?: ReadonlySet<Uuid>): void {
    const { replicas } = this.parts;
    replicas.whenMetadataApplied(() => replicas.options.logs.context.retained.applyRules(topicIds));
  }

  /** Starts a restore, or returns the one that `attempt` has started. */
  restore(attempt: string, order: RestoreOrder, listener: RestoreListener): RestoreJob {
    const { context, jobs } = this;
    const running = jobs.get(attempt) ?? { work: new RestoreJob(context, order) };
    if (!jobs.has(attempt)) {
      jobs.set(attempt, running);
      listener.onStarted();
      const work = (): Work => ({ job: "undo", detail: order.name });
      context.tasks.run(contained(context.ports, running.work.run(), UndoError, work), (result) => {
        const error = result instanceof UndoError ? result : null;
        running.result = error ?? "done";
        const fields = { id: order.id, topic: order.name, by: order.by };
        if (error === null) context.ports.logger.info("Kept records were restored.", fields);
        else context.ports.logger.warn("A restore has stopped.", { ...fields, reason: error.message });
        listener.onEnded(error);
        context.ports.timers.schedule(RESULT_MS, { onTimer: () => jobs.delete(attempt) });
      });
    }
    running.work.polledMs = context.replicas.activeMs();
    if (running.result instanceof UndoError) throw running.result;
    return running.work;
  }

  /** Makes all brokers erase what they keep of a topic. Returns those that have not done it yet. */
  *purge(topicId: Uuid): Task<readonly number[]> {
    yield* this.context.change({ purgeKept: { topicId } });
    return (yield* survey(this.context)).missingBrokers;
  }

  /** Returns what this broker keeps, and the open transactions of a deleted topic that it coordinates. */
  *report(topicId: Uuid): Task<NonNullable<UndoResponse["kept"]>> {
    const { replicas, transactions } = this.parts;
    const metadataOffset = replicas.image.offset;
    yield* wait((done) => replicas.whenMetadataApplied(done));
    const reports = yield* this.reader.reports();
    const led = topicId === ZERO_UUID ? [] : replicas.partitionsOf(TRANSACTION_COORDINATOR.topic);
    const loaded = led.flatMap((each) => {
      const shard = each?.isLeader ? transactions.shardAt(each.index) : null;
      return each === undefined || shard === null ? [] : { index: each.index, shard };
    });
    return {
      metadataOffset,
      ...reports,
      transactionPartitions: loaded.map(({ index }) => index),
      openTransactions: this.outcomes.countOpen(
        topicId,
        loaded.flatMap(({ shard }) => [...shard.transactions.values()]),
      ),
    };
  }

  /** Starts filling a partition that this broker leads, unless it already does, and returns the progress. */
  copy(topicId: Uuid, index: number, to: number, sources: readonly Source[]): NonNullable<UndoResponse["copied"]> {
    const { context, copies } = this;
    const partition = context.replicas.partitionById(topicId, index);
    const plan = readNote(context.notes, "restoring", topicId);
    if (partition?.log == null || !partition.isLeader || plan === null)
      throw new UndoError(`broker ${context.replicas.nodeId} does not lead partition ${index}`);
    const running = copies.get(partition) ?? { work: new PartitionCopy(this, partition, plan, to, sources) };
    if (!copies.has(partition)) {
      copies.set(partition, running);
      const work = (): Work => ({ job: "undo", topic: partition.topic, partition: partition.index });
      context.tasks.run(contained(context.ports, running.work.run(), UndoError, work), (result) => {
        running.result = result instanceof UndoError ? result : "done";
      });
    }
    const { work, result } = running;
    if (result instanceof UndoError) {
      copies.delete(partition);
      throw result;
    }
    const { undecidedTransactions } = work;
    return { offset: partition.highWatermark, isDone: result === "done", undecidedTransactions };
  }

  /** Commits the kept positions in one partition of `__consumer_offsets`, and returns their groups. */
  *restorePositions(topicId: Uuid, partition: number): Task<string[]> {
    const { context } = this;
    if (readNote(context.notes, "restoring", topicId) === null)
      throw new UndoError(`the metadata of broker ${context.replicas.nodeId} is behind`);
    const result = yield* wait<string[] | number>((done) => this.parts.groups.restoreOffsets(partition, topicId, done));
    if (typeof result === "number") throw new UndoError(`a group coordinator responds with ${errorName(result)}`);
    return result;
  }
}
