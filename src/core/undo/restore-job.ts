import { subtractRanges } from "../base/offset-ranges.ts";
import { attempt, type Task } from "../base/tasks.ts";
import { type Uuid, ZERO_UUID } from "../base/uuid.ts";
import { usableTopicConfigs } from "../config/settings.ts";
import { GROUP_COORDINATOR } from "../metadata/coordinator-types.ts";
import { type RestorePlan, readNote } from "../metadata/undo-notes.ts";
import { ErrorCode } from "../protocol/errors.ts";
import { type Entry, type KeptRange, missingOf } from "./catalogue.ts";
import type { UndoContext } from "./context.ts";
import { UndoError } from "./errors.ts";
import { type MissingRecords, missingText } from "./missing.ts";
import { type Survey, survey } from "./survey.ts";

/** Time without progress after which a restore gives up, in ms. */
const PATIENCE_MS = 45_000;
/** Time after its client's last request at which a restore that has changed nothing yet ends, in ms. */
const ABANDONED_MS = 5000;
const RETRY_MS = 250;
const PARALLEL_PARTITIONS = 8;

export interface RestoreOrder {
  readonly id: string;
  readonly topicId: Uuid;
  /** Name of the new topic. */
  readonly name: string;
  readonly acceptsLoss: boolean;
  /** Whether a topic with that name is deleted first. */
  readonly replaces: boolean;
  readonly by: string;
  /** Returns why the entry must not get the new name in view of the ACLs; null if it may. */
  refusalOf(entry: Entry): string | null;
}

/**
 * Restores one entry as a new topic: it creates the topic closed to clients, has its leaders copy the records, and
 * opens it. The job keeps no state that matters, so any broker can repeat it after a kill at any step.
 */
export class RestoreJob {
  step: "transactions" | "records" | "done" = "records";
  /** Progress of the step, in transactions or offsets. */
  total = 0;
  partitions = 0;
  readonly groups = new Set<string>();
  undecidedTransactions = 0;
  missing: readonly MissingRecords[] = [];
  /** Monotonic time of the client's last request. */
  polledMs: number;
  private readonly context: UndoContext;
  private readonly order: RestoreOrder;
  /** Number of restored offsets of each partition. */
  private readonly copied = new Map<number, number>();
  private readonly finished = new Set<number>();
  private progressMs: number;

  constructor(context: UndoContext, order: RestoreOrder) {
    this.context = context;
    this.order = order;
    this.progressMs = this.nowMs;
    this.polledMs = this.nowMs;
  }

  get done(): number {
    return this.step === "done" ? this.total : [...this.copied.values()].reduce((sum, count) => sum + count, 0);
  }

  private get nowMs(): number {
    return this.context.replicas.activeMs();
  }

  *run(): Task {
    for (;;) {
      const error = yield* attempt(this.advance(), UndoError);
      if (this.step === "done") return;
      if (error instanceof UndoError && (!error.isRetriable || this.nowMs - this.progressMs > PATIENCE_MS)) throw error;
      yield* this.context.pause(RETRY_MS);
    }
  }

  /** Does as much as the cluster's state allows. */
  private *advance(): Task {
    const { context, order } = this;
    const found = yield* survey(context, order.topicId);
    const entry = found.entries.find(({ id, topicId }) => id === order.id && topicId === order.topicId);
    const existing = context.image.topics.byName.get(order.name)?.id ?? null;
    const ours = (kind: "restoring" | "restored"): RestorePlan | null => {
      const plan = existing === null ? null : readNote(context.notes, kind, existing);
      return plan?.id === order.id && plan.sourceId === order.topicId ? plan : null;
    };
    const restored = ours("restored");
    if (restored !== null && (this.finished.size > 0 || entry === undefined || hasAllOf(restored, entry))) {
      this.follow(restored, entry);
      this.step = "done";
      return;
    }
    if (entry === undefined) {
      const code = found.missingBrokers.length > 0 ? undefined : ErrorCode.UNKNOWN_TOPIC_ID;
      throw new UndoError("no available broker keeps its records any more", code);
    }
    const topicId = ours("restoring") === null ? yield* this.begin(entry, found, existing) : existing;
    const plan = topicId === null ? null : readNote(context.notes, "restoring", topicId);
    if (topicId === null || plan === null) return;
    this.follow(plan, entry);
    yield* this.inParallel(plan.ranges.length, (index) => this.copy(topicId, plan, index, entry.partitions[index]));
    if (plan.kind === "deleted") yield* this.restorePositions(topicId);
    yield* context.change({ finishRestore: { topicId } });
    this.step = "done";
  }

  private follow({ ranges }: RestorePlan, entry: Entry | undefined): void {
    this.step = "records";
    // A broker that returns does not widen the plan, so what was missing stays missing.
    if (entry !== undefined && this.order.acceptsLoss) {
      const further = missingOf(entry).filter(
        ({ partition }) => !this.finished.has(partition) && !this.missing.some((each) => each.partition === partition),
      );
      this.missing = [...this.missing, ...further];
    }
    this.partitions = ranges.length;
    this.total = ranges.reduce((sum, [from, to]) => sum + to - from, 0);
  }

  /** Creates the topic and returns its id; null if transactions must end first. */
  private *begin(entry: Entry, found: Survey, existing: Uuid | null): Task<Uuid | null> {
    const { context, order } = this;
    const { name, by, id } = order;
    if (this.partitions > 0) throw new UndoError(`${name} was deleted meanwhile`, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
    if (existing !== null && (!order.replaces || existing === order.topicId))
      throw new UndoError(`a topic named ${name} exists`, ErrorCode.TOPIC_ALREADY_EXISTS);
    const refusal = order.refusalOf(entry);
    if (refusal !== null) throw new UndoError(refusal, ErrorCode.POLICY_VIOLATION);
    const missing = missingOf(entry);
    if (missing.length > 0 && !order.acceptsLoss)
      throw new UndoError(missingText(missing), ErrorCode.NOT_ENOUGH_REPLICAS);
    if (this.nowMs - this.polledMs > ABANDONED_MS)
      throw new UndoError("its client has gone", ErrorCode.NETWORK_EXCEPTION);
    if (entry.kind === "deleted") {
      if (found.openTransactions === null) throw new UndoError("a transaction coordinator is not available");
      if (found.openTransactions > 0) {
        this.step = "transactions";
        this.total = found.openTransactions;
        this.progressMs = this.nowMs;
        return null;
      }
    }
    const beginRestore = {
      name,
      by,
      id,
      sourceId: entry.topicId,
      kind: entry.kind,
      replacedId: existing ?? ZERO_UUID,
      replicationFactor: Math.min(entry.replicationFactor, context.image.cluster.brokers.size),
      configs: usableTopicConfigs(entry.configs),
      ranges: entry.partitions,
    };
    const result = yield* attempt(context.change({ beginRestore }), UndoError);
    if (!(result instanceof UndoError)) return result.topicId;
    // A client may have auto-created the topic just now.
    throw order.replaces && result.code === ErrorCode.TOPIC_ALREADY_EXISTS ? new UndoError(result.message) : result;
  }

  private *copy(topicId: Uuid, plan: RestorePlan, partition: number, range: KeptRange): Task {
    const { context, order } = this;
    const [from, planned] = plan.ranges[partition];
    if (this.finished.has(partition)) return;
    if (!range.isComplete && !order.acceptsLoss)
      throw new UndoError(missingText([{ partition, ranges: range.missing }]));
    // Another complete copy of a deleted log may end earlier, but lacks no acknowledged record.
    const to = plan.kind === "deleted" ? Math.min(planned, range.to) : planned;
    for (;;) {
      const leader = context.image.topics.byId.get(topicId)?.partitions[partition].leader ?? -1;
      if (leader < 0) throw new UndoError(`partition ${partition} has no leader`);
      const copyKept = { topicId, partition, to, sources: range.sources };
      const { offset, isDone, undecidedTransactions } = yield* context.ask(leader, { copyKept }, "copied");
      const count = Math.max(0, Math.min(offset, to) - from);
      if (isDone || count > (this.copied.get(partition) ?? 0)) this.progressMs = this.nowMs;
      this.copied.set(partition, count);
      if (isDone) {
        this.finished.add(partition);
        this.undecidedTransactions += undecidedTransactions;
        return;
      }
      if (this.nowMs - this.progressMs > PATIENCE_MS) throw new UndoError(`partition ${partition} makes no progress`);
      yield* context.pause();
    }
  }

  /** The coordinators write the positions when they learn of the topic. This waits until they are committed. */
  private restorePositions(topicId: Uuid): Task {
    const { context, groups } = this;
    const partitions = context.image.topics.byName.get(GROUP_COORDINATOR.topic)?.partitions ?? [];
    return this.inParallel(partitions.length, function* (partition) {
      const { leader } = partitions[partition];
      if (leader < 0) throw new UndoError(`${GROUP_COORDINATOR.topic}-${partition} has no leader`);
      const answer = yield* context.ask(leader, { restorePositions: { topicId, partition } }, "positions");
      for (const group of answer.groups) groups.add(group);
    });
  }

  /** Runs `work` for the indexes below `count`, a few at a time. Starts no more after an error. */
  private *inParallel(count: number, work: (index: number) => Task): Task {
    let next = 0;
    function* worker(): Task {
      try {
        while (next < count) yield* work(next++);
      } catch (error) {
        next = count;
        throw error;
      }
    }
    const results = yield* this.context.all(Array.from({ length: PARALLEL_PARTITIONS }, worker));
    const errors = results.filter((result) => result instanceof UndoError);
    if (errors.length > 0) throw errors.find(({ isRetriable }) => !isRetriable) ?? errors[0];
  }
}

/** Returns whether a finished restore has all the records of the entry, which a low limit or a returning broker extends. */
function hasAllOf({ kind, ranges }: RestorePlan, { partitions }: Entry): boolean {
  const restored = ranges.map(([from, to]) => [{ from, to }]);
  const isRestored = (range: KeptRange, index: number): boolean =>
    range.from === range.to || subtractRanges([range], restored[index] ?? []).length === 0;
  return kind === "deleted" || partitions.every(isRestored);
}
