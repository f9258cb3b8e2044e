import type { EventFeed } from "../base/events.ts";
import { type Completion, type CoordinatorResult, EMPTY_RESULT, resultOf } from "../coordinator/coordinator-result.ts";
import type { CoordinatorShard, ReplayedRecord, ShardContext } from "../coordinator/shard.ts";
import type { TurnTask } from "../ports/index.ts";
import { decodeRecordKey, decodeRecordValue, recordTypeOf } from "../protocol/coordinator-record.ts";
import { ErrorCode } from "../protocol/errors.ts";
import { TransactionRecords } from "../protocol/transaction-records.ts";
import { Ending } from "./ending.ts";
import { completedFields, type DecisionContext, fence, type Outcome } from "./rules.ts";
import {
  type PartitionSets,
  Transaction,
  type TransactionFields,
  toTransactionFields,
  transactionRecord,
  transactionTombstone,
} from "./transaction.ts";
import type { TransactionSettings } from "./transaction-settings.ts";

const TIMEOUTS_KEY = "timeouts";
const EXPIRY_KEY = "expiry";
/** Delay in ms before retrying the completion of a transaction whose record the log rejected. */
const RETRY_MS = 100;

/** The part of the coordinator that a shard uses. */
export interface TransactionHost {
  readonly events: EventFeed;
  readonly settings: TransactionSettings;
  /** The finalized level of `transaction.version`. */
  readonly level: number;
  /**
   * Writes the markers of a transaction that was committed or aborted. Calls `ending.onMarked` for
   * each partition, now or later.
   */
  sendMarkers(ending: Ending): void;
  /** Called before and after the markers of a committed or aborted transaction are written. */
  readonly onDecided?: ((fields: TransactionFields) => void) | null;
  /**
   * Requests an unused producer id. Calls `receive` later with the id, or with −1 if none is
   * available.
   */
  requestProducerId(receive: (producerId: number) => void): void;
}

/**
 * The transactional ids in one partition of `__transaction_state` (Kafka: TransactionStateManager
 * and TransactionCoordinator).
 */
export class TransactionShard implements CoordinatorShard, TurnTask {
  readonly transactions = new Map<string, Transaction>();
  readonly context: ShardContext;
  private readonly host: TransactionHost;
  private readonly endings = new Map<string, Ending>();
  /** Callbacks of requests that are waiting for a transaction to end, by transactional id. */
  private waiting = new Map<string, (() => void)[]>();
  /** Callbacks of waiting requests that resume at the end of this turn of the event loop. */
  private resumed: (() => void)[] = [];
  private isUnloaded = false;

  constructor(context: ShardContext, host: TransactionHost) {
    this.context = context;
    this.host = host;
  }

  replay({ key, value }: ReplayedRecord): void {
    const { TransactionLog } = TransactionRecords;
    if (recordTypeOf(key) !== TransactionLog.type) return;
    const { transactionalId: id } = decodeRecordKey(TransactionLog, key);
    if (value === null) {
      this.transactions.delete(id);
      return;
    }
    const fields = toTransactionFields(decodeRecordValue(TransactionLog, value).value);
    const existing = this.transactions.get(id);
    if (existing === undefined) this.transactions.set(id, new Transaction(id, fields));
    else existing.fields = fields;
  }

  /**
   * Aborts timed-out transactions and deletes unused transactional ids. Returns whether all
   * timed-out transactions have ended, which requires a marker in each of their partitions.
   */
  expireNow(): boolean {
    this.abortAllTimedOut();
    this.context.commit(this.deleteExpired());
    const { nowMs } = this.decisionContext();
    return ![...this.transactions.values()].some((transaction) => {
      return (transaction.isEnding || transaction.fields.state === "Ongoing") && hasTimedOut(transaction, nowMs);
    });
  }

  /** Does nothing, because `__transaction_state` is never written within a transaction. */
  replayEndTransaction(): void {}

  onLoaded(): void {
    for (const transaction of this.transactions.values()) if (transaction.isEnding) this.endWhenCommitted(transaction);
    this.scheduleTimeouts();
    this.scheduleExpiry();
  }

  /**
   * Does nothing, because metadata only affects the markers (see `MarkerSender`), not the state.
   */
  onMetadata(): void {}

  onUnloaded(): void {
    this.isUnloaded = true;
    for (const ending of this.endings.values()) ending.isCancelled = true;
    this.endings.clear();
    // The waiting requests are retried and then fail with NOT_COORDINATOR.
    for (const waiting of this.waiting.values()) this.resumed.push(...waiting);
    this.waiting.clear();
    this.wakeLater();
  }

  /**
   * Returns the transaction's partitions. If the transaction is ending, returns only those that
   * have no marker yet.
   */
  partitionsOf(transaction: Transaction): PartitionSets {
    return this.endings.get(transaction.id)?.remainingPartitions ?? transaction.fields.partitions;
  }

  decisionContext(freshProducerId = -1): DecisionContext {
    return { nowMs: this.context.ports.clock.wallMs(), level: this.host.level, freshProducerId };
  }

  /**
   * Returns whether the transaction cannot finish ending until the coordinator's epoch increases.
   */
  isStalled(id: string): boolean {
    return this.endings.get(id)?.isStalled ?? false;
  }

  /**
   * Calls `wake` once, when the current transaction ends, stalls or moves to another coordinator.
   */
  whenEnded(id: string, wake: () => void): void {
    const waiting = this.waiting.get(id);
    if (waiting === undefined) this.waiting.set(id, [wake]);
    else waiting.push(wake);
  }

  /**
   * Returns a result containing the record that applies `outcome`. The optional `cause` explains
   * the outcome in the event feed.
   */
  decide(id: string, outcome: Outcome, cause = ""): CoordinatorResult {
    const { next, lastEpoch } = outcome;
    if (next === null) return EMPTY_RESULT;
    const isInitializing = next.state === "Empty";
    const isEnding = next.state === "PrepareCommit" || next.state === "PrepareAbort";
    const before = this.transactions.get(id);
    const isOpen = before?.fields.state === "Ongoing";
    const { events } = this.host;
    const hasSubscribers = next.state === "PrepareAbort" ? events.active : events.wantsTraffic;
    const hasFollowUp = isInitializing || isEnding || lastEpoch >= -1;
    let completion: Completion | null = null;
    if (hasFollowUp || hasSubscribers) {
      if (isInitializing && before !== undefined) before.isInitializing = true;
      completion = {
        timeoutMs: Number.POSITIVE_INFINITY,
        onCommitted: () => {
          if (hasSubscribers) this.publishState(id, next, cause || outcomeCause(outcome, isOpen));
          const transaction = this.transactions.get(id);
          if (transaction === undefined || !hasFollowUp) return;
          transaction.isInitializing = false;
          if (lastEpoch >= -1) transaction.lastEpoch = lastEpoch;
          if (isEnding) this.end(transaction);
          else this.wake(id);
        },
        onFailed: () => {
          if (before !== undefined) before.isInitializing = false;
        },
      };
    }
    return { ...resultOf([this.buildRecord(id, next)]), completion };
  }

  private publishState(transactionalId: string, fields: TransactionFields, cause: string): void {
    const { state, producerId, producerEpoch } = fields;
    const partitions = Array.from(fields.partitions, ([topic, ids]) => [...ids].map((id) => `${topic}-${id}`)).flat();
    const detail = { transactionalId, state, producerId, producerEpoch, partitions: partitions.join() };
    this.host.events.emit({ kind: "transaction", cause, detail });
  }

  private buildRecord(id: string, fields: TransactionFields) {
    return transactionRecord(id, fields, this.host.level);
  }

  /**
   * Writes the markers of a loaded transaction once its state records are committed. Writing them
   * earlier would reveal an outcome that could still be lost.
   */
  private endWhenCommitted(transaction: Transaction): void {
    const completion = {
      timeoutMs: Number.POSITIVE_INFINITY,
      onCommitted: () => this.end(transaction),
      onFailed: () => {},
    };
    this.context.commit({ ...EMPTY_RESULT, completion });
  }

  private end(transaction: Transaction): void {
    const { id } = transaction;
    this.host.onDecided?.(transaction.fields);
    const ending = new Ending(transaction, this.context, {
      onEnded: () => this.context.run(() => this.complete(transaction)),
      onStalled: () => this.wake(id),
    });
    if (ending.remainingPartitions.size === 0) {
      this.complete(transaction);
      return;
    }
    this.endings.set(id, ending);
    this.host.sendMarkers(ending);
  }

  private complete(transaction: Transaction): void {
    const { id, fields } = transaction;
    this.host.onDecided?.(fields);
    const next = completedFields(fields, this.context.ports.clock.wallMs());
    let isRejected = false;
    const completion = {
      timeoutMs: Number.POSITIVE_INFINITY,
      onCommitted: () => {
        if (this.host.events.wantsTraffic) this.publishState(id, next, "all its partitions have their marker");
      },
      onFailed: (_error: number, isLogged: boolean) => {
        isRejected = !isLogged;
      },
    };
    this.context.commit({ ...resultOf([this.buildRecord(id, next)]), completion });
    if (isRejected) {
      this.context.timers.schedule(`complete/${id}`, RETRY_MS, () => {
        this.complete(transaction);
        return EMPTY_RESULT;
      });
      return;
    }
    this.endings.delete(id);
    this.wake(id);
  }

  private wake(id: string): void {
    const waiting = this.waiting.get(id);
    if (waiting === undefined) return;
    this.waiting.delete(id);
    this.resumed.push(...waiting);
    this.wakeLater();
  }

  private wakeLater(): void {
    if (this.resumed.length > 0) this.context.ports.loop.atTurnEnd(this);
  }

  onTurnEnd(): void {
    const { resumed } = this;
    this.resumed = [];
    for (const wake of resumed) wake();
  }

  private scheduleTimeouts(): void {
    this.context.timers.schedule(TIMEOUTS_KEY, this.host.settings.timeoutCheckIntervalMs, () => {
      this.scheduleTimeouts();
      this.abortAllTimedOut();
      return EMPTY_RESULT;
    });
  }

  private abortAllTimedOut(): void {
    const { nowMs } = this.decisionContext();
    for (const transaction of this.transactions.values()) {
      if (isOverdue(transaction, nowMs)) this.abortIfTimedOut(transaction, -1);
    }
  }

  private abortIfTimedOut(transaction: Transaction, freshProducerId: number): void {
    const { id } = transaction;
    const decisionContext = this.decisionContext(freshProducerId);
    if (this.isUnloaded || !isOverdue(transaction, decisionContext.nowMs)) return;
    const outcome = fence(transaction, decisionContext);
    if (outcome.needsProducerId) {
      this.host.requestProducerId((fresh) => {
        // If no producer id is available, the next check tries again.
        if (fresh >= 0) this.context.run(() => this.abortIfTimedOut(transaction, fresh));
      });
      return;
    }
    const { producerId, producerEpoch, timeoutMs, startMs } = transaction.fields;
    this.context.ports.logger.info("Aborting a transaction that timed out.", {
      transactionalId: id,
      producerId,
      producerEpoch,
      timeoutMs,
      openMs: decisionContext.nowMs - startMs,
    });
    this.context.commit(this.decide(id, outcome, `it was open for longer than its ${timeoutMs} ms`));
  }

  private scheduleExpiry(): void {
    this.context.timers.schedule(EXPIRY_KEY, this.host.settings.expiryCheckIntervalMs, () => {
      this.scheduleExpiry();
      return this.deleteExpired();
    });
  }

  /** Returns tombstones for transactional ids that have been unused for too long. */
  private deleteExpired(): CoordinatorResult {
    const limits = this.context.retention;
    if (limits === null) return resultOf([], false);
    const dueMs = limits.nowMs - Math.max(this.host.settings.idExpirationMs, limits.transactionalIdExpirationMs);
    const unused = [...this.transactions.values()].filter((transaction) => transaction.isUnusedSince(dueMs));
    return resultOf(
      unused.map(({ id }) => transactionTombstone(id)),
      false,
    );
  }
}

function outcomeCause({ errorCode, next }: Outcome, isOpen: boolean): string {
  switch (next?.state) {
    case "Empty":
      return "a producer starts with this id";
    case "Ongoing":
      return isOpen ? "it writes to more partitions" : "it starts";
    case "PrepareCommit":
      return "its producer commits";
    default:
      // An error code means that the abort was caused by another producer's request, which waits
      // until this transaction has ended.
      return errorCode === ErrorCode.NONE ? "its producer aborts" : "another producer starts with its id";
  }
}

function isOverdue(transaction: Transaction, nowMs: number): boolean {
  return transaction.fields.state === "Ongoing" && hasTimedOut(transaction, nowMs);
}

function hasTimedOut({ fields }: Transaction, nowMs: number): boolean {
  return fields.startMs + fields.timeoutMs < nowMs;
}
