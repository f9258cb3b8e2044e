import { ErrorCode } from "../protocol/errors.ts";
import {
  FENCING_EPOCH,
  LAST_EPOCH,
  NO_PARTITIONS,
  type PartitionSets,
  type Transaction,
  type TransactionFields,
} from "./transaction.ts";

/** The state that a decision depends on, apart from the transaction and the request. */
export interface DecisionContext {
  readonly nowMs: number;
  /** The finalized `transaction.version`. */
  readonly level: number;
  /**
   * An unused producer id for this decision; −1 if none has been requested yet
   * (`Outcome.needsProducerId`).
   */
  readonly freshProducerId: number;
}

/** The coordinator's decision on a request. */
export interface Outcome {
  /**
   * Error code for the response. CONCURRENT_TRANSACTIONS means that the client must retry after the
   * current transaction has ended. In that case, `next` may hold the state change that begins to
   * end that transaction.
   */
  readonly errorCode: number;
  /** Producer id in the response; −1 if the response has none. */
  readonly producerId: number;
  readonly producerEpoch: number;
  /** New state to write to the log; null if the state does not change. */
  readonly next: TransactionFields | null;
  /** New value of `Transaction.lastEpoch`; −2 if it does not change. */
  readonly lastEpoch: number;
  /**
   * Whether the decision was postponed because it needs a new producer id. The request must then be
   * retried once an id is available.
   */
  readonly needsProducerId: boolean;
}

/** Producer id and epoch that a client sent; both are −1 if the client has none yet. */
export interface ProducerIdentity {
  readonly producerId: number;
  readonly producerEpoch: number;
}

/** A producer that got its id and epoch before the cluster was restored from a snapshot. */
export interface AdoptedProducer extends ProducerIdentity {
  readonly timeoutMs: number;
  /** Whether the producer was in a transaction, whose records the restore has discarded. */
  readonly isOpen: boolean;
}

const UNCHANGED = -2;

function rejection(errorCode: number): Outcome {
  return { errorCode, producerId: -1, producerEpoch: -1, next: null, lastEpoch: UNCHANGED, needsProducerId: false };
}

const NEEDS_PRODUCER_ID: Outcome = { ...rejection(ErrorCode.NONE), needsProducerId: true };
const DONE = rejection(ErrorCode.NONE);

function grantProducerId(next: TransactionFields, lastEpoch: number): Outcome {
  const { producerId, producerEpoch } = next;
  return { errorCode: ErrorCode.NONE, producerId, producerEpoch, next, lastEpoch, needsProducerId: false };
}

/**
 * Assigns an id and epoch to a new or restarted producer. If the previous producer left a
 * transaction open, that transaction is aborted first.
 */
export function initProducerId(
  transaction: Transaction | undefined,
  request: ProducerIdentity & { readonly timeoutMs: number },
  { nowMs, level, freshProducerId }: DecisionContext,
): Outcome {
  const fresh = emptyFields(freshProducerId, request.timeoutMs, nowMs);
  if (transaction === undefined) return freshProducerId < 0 ? NEEDS_PRODUCER_ID : grantProducerId(fresh, -1);
  const { fields } = transaction;
  if (transaction.isInitializing || transaction.isEnding) return rejection(ErrorCode.CONCURRENT_TRANSACTIONS);
  const hasProducerId = request.producerId >= 0;
  const { producerId, producerEpoch, previousProducerId } = fields;
  const hasPreviousId = isPredecessor(fields, request);
  if (hasProducerId && request.producerId !== producerId && !hasPreviousId) return rejection(ErrorCode.PRODUCER_FENCED);
  if (fields.state === "Ongoing") {
    // Apache Kafka would abort the transaction here, even though the producer is fenced.
    if (hasProducerId && request.producerEpoch !== producerEpoch) return rejection(ErrorCode.PRODUCER_FENCED);
    return fence(transaction, { nowMs, level, freshProducerId });
  }
  if (producerEpoch >= LAST_EPOCH) {
    if (hasProducerId && request.producerEpoch !== producerEpoch) return rejection(ErrorCode.UNKNOWN_SERVER_ERROR);
    if (freshProducerId < 0) return NEEDS_PRODUCER_ID;
    return grantProducerId({ ...fresh, previousProducerId: producerId }, hasProducerId ? producerEpoch : -1);
  }
  const next = { ...fresh, producerId, previousProducerId };
  if (!hasProducerId) return grantProducerId({ ...next, producerEpoch: producerEpoch + 1 }, -1);
  if (request.producerId === producerId && request.producerEpoch === producerEpoch) {
    return grantProducerId({ ...next, producerEpoch: producerEpoch + 1 }, producerEpoch);
  }
  if (request.producerEpoch !== transaction.lastEpoch) return rejection(ErrorCode.PRODUCER_FENCED);
  return grantProducerId({ ...next, producerEpoch }, UNCHANGED);
}

/**
 * Gives a transactional id to a producer that the restored state does not know, or knows with an
 * older epoch. The producer's open transaction counts as aborted, as after a timeout. A transaction
 * that is open in the restored state stays open.
 */
export function adoptProducer(
  transaction: Transaction | undefined,
  { producerId, producerEpoch: knownEpoch, timeoutMs, isOpen }: AdoptedProducer,
  { nowMs }: DecisionContext,
): Outcome {
  if (transaction?.isInitializing || transaction?.isEnding) return rejection(ErrorCode.CONCURRENT_TRANSACTIONS);
  const producerEpoch = isOpen ? knownEpoch + 1 : knownEpoch;
  const fields = transaction?.fields;
  if (fields?.state === "Ongoing" || (fields?.producerId === producerId && fields.producerEpoch >= producerEpoch))
    return DONE;
  const next = { ...emptyFields(producerId, timeoutMs, nowMs), producerEpoch };
  return isOpen ? grantProducerId({ ...next, state: "CompleteAbort" }, knownEpoch) : grantProducerId(next, -1);
}

/** Returns the state of a transactional id whose producer has not begun a transaction. */
function emptyFields(producerId: number, timeoutMs: number, nowMs: number): TransactionFields {
  return {
    state: "Empty",
    producerId,
    producerEpoch: 0,
    previousProducerId: -1,
    nextProducerId: -1,
    timeoutMs,
    partitions: NO_PARTITIONS,
    startMs: -1,
    updatedMs: nowMs,
    clientVersion: 0,
  };
}

/**
 * Returns whether the producer used the last epoch of the previous producer id. Such a producer may
 * not know its new id yet.
 */
function isPredecessor({ previousProducerId }: TransactionFields, request: ProducerIdentity): boolean {
  return previousProducerId >= 0 && request.producerId === previousProducerId && request.producerEpoch === LAST_EPOCH;
}

/**
 * Aborts an open transaction and bumps the epoch to fence its producer. From `transaction.version`
 * 2 on, the producer may request the new epoch and continue with it. If the epochs are exhausted,
 * the producer gets a new id.
 */
export function fence(transaction: Transaction, { nowMs, level, freshProducerId }: DecisionContext): Outcome {
  const { fields } = transaction;
  const { producerEpoch } = fields;
  const needsNewId = level >= 2 && producerEpoch >= LAST_EPOCH;
  if (needsNewId && freshProducerId < 0) return NEEDS_PRODUCER_ID;
  const next: TransactionFields = {
    ...fields,
    state: "PrepareAbort",
    producerEpoch: Math.min(producerEpoch + 1, FENCING_EPOCH),
    nextProducerId: needsNewId ? freshProducerId : -1,
    updatedMs: nowMs,
    clientVersion: level >= 2 ? 2 : fields.clientVersion,
  };
  const lastEpoch = level >= 2 ? producerEpoch : -1;
  return { ...rejection(ErrorCode.CONCURRENT_TRANSACTIONS), next, lastEpoch };
}

/**
 * Adds partitions to the producer's transaction. Adding the first partition starts the transaction.
 * `isV2` means that the request came from a partition leader rather than the producer.
 */
export function addPartitions(
  transaction: Transaction | undefined,
  request: ProducerIdentity,
  partitions: PartitionSets,
  isV2: boolean,
  nowMs: number,
): Outcome {
  if (transaction === undefined) return rejection(ErrorCode.INVALID_PRODUCER_ID_MAPPING);
  // This check comes first, because the producer may already be using its next id or epoch while
  // the current transaction is ending.
  if (transaction.isInitializing || transaction.isEnding) return rejection(ErrorCode.CONCURRENT_TRANSACTIONS);
  const { fields } = transaction;
  if (request.producerId !== fields.producerId) return rejection(ErrorCode.INVALID_PRODUCER_ID_MAPPING);
  if (request.producerEpoch !== fields.producerEpoch) return rejection(ErrorCode.PRODUCER_FENCED);
  const isOngoing = fields.state === "Ongoing";
  if (isOngoing && hasAllPartitions(transaction, partitions)) return DONE;
  const next: TransactionFields = {
    ...fields,
    state: "Ongoing",
    partitions: isOngoing ? union(fields.partitions, partitions) : partitions,
    previousProducerId: -1,
    startMs: isOngoing ? fields.startMs : nowMs,
    updatedMs: nowMs,
    clientVersion: isV2 ? 2 : 0,
  };
  return { ...DONE, next };
}

function hasAllPartitions(transaction: Transaction, partitions: PartitionSets): boolean {
  for (const [topic, ids] of partitions) for (const id of ids) if (!transaction.has(topic, id)) return false;
  return true;
}

function union(known: PartitionSets, added: PartitionSets): PartitionSets {
  const all = new Map(known);
  for (const [topic, ids] of added) all.set(topic, new Set([...(known.get(topic) ?? []), ...ids]));
  return all;
}

/**
 * Returns an error code if the producer is unknown or fenced, or if its transaction is ending.
 * Returns 0 if the partitions can be verified.
 */
export function verificationError(transaction: Transaction | undefined, request: ProducerIdentity): number {
  if (transaction === undefined) return ErrorCode.INVALID_PRODUCER_ID_MAPPING;
  const { fields } = transaction;
  if (request.producerId !== fields.producerId) return ErrorCode.INVALID_PRODUCER_ID_MAPPING;
  if (request.producerEpoch !== fields.producerEpoch) return ErrorCode.PRODUCER_FENCED;
  return transaction.isEnding ? ErrorCode.CONCURRENT_TRANSACTIONS : ErrorCode.NONE;
}

/** Commits or aborts the producer's transaction. */
export function endTransaction(
  transaction: Transaction | undefined,
  request: ProducerIdentity & { readonly isCommit: boolean; readonly isV2: boolean },
  decisionContext: DecisionContext,
): Outcome {
  if (transaction === undefined) return rejection(ErrorCode.INVALID_PRODUCER_ID_MAPPING);
  // Under `transaction.version` 0, log records cannot store the new producer id that is needed
  // after the last epoch. In that case, the producer keeps its id and epoch, like a producer
  // without KIP-890.
  const keepsEpoch = !request.isV2 || (decisionContext.level < 1 && request.producerEpoch >= LAST_EPOCH);
  return keepsEpoch ? endV1(transaction, request, decisionContext) : endV2(transaction, request, decisionContext);
}

function endV1(
  transaction: Transaction,
  request: ProducerIdentity & { readonly isCommit: boolean },
  { nowMs }: DecisionContext,
): Outcome {
  const { fields } = transaction;
  if (request.producerId !== fields.producerId) return rejection(ErrorCode.INVALID_PRODUCER_ID_MAPPING);
  if (request.producerEpoch !== fields.producerEpoch) return rejection(ErrorCode.PRODUCER_FENCED);
  if (transaction.isInitializing || transaction.isEnding) return rejection(ErrorCode.CONCURRENT_TRANSACTIONS);
  if (fields.state === "Ongoing") {
    const state = request.isCommit ? "PrepareCommit" : "PrepareAbort";
    return { ...DONE, next: { ...fields, state, updatedMs: nowMs, clientVersion: 0 } };
  }
  return hasEndedAs(transaction, request.isCommit) ? DONE : rejection(ErrorCode.INVALID_TXN_STATE);
}

/**
 * Ends a transaction according to KIP-890, under which each transaction has its own epoch. The
 * response contains the next epoch.
 */
function endV2(
  transaction: Transaction,
  request: ProducerIdentity & { readonly isCommit: boolean },
  { nowMs, freshProducerId }: DecisionContext,
): Outcome {
  if (transaction.isInitializing || transaction.isEnding) return rejection(ErrorCode.CONCURRENT_TRANSACTIONS);
  const { fields } = transaction;
  const { state, producerId, producerEpoch } = fields;
  const hasPreviousId = isPredecessor(fields, request);
  if (request.producerId !== producerId && !hasPreviousId) return rejection(ErrorCode.INVALID_PRODUCER_ID_MAPPING);
  if (hasPreviousId || request.producerEpoch === producerEpoch - 1) {
    if (!transaction.isComplete) return rejection(ErrorCode.PRODUCER_FENCED);
    if (!hasEndedAs(transaction, request.isCommit)) return rejection(ErrorCode.INVALID_TXN_STATE);
    // The request is a retry after a lost response, or the transaction was already aborted by a
    // timeout.
    return producerEpoch === FENCING_EPOCH
      ? rejection(ErrorCode.PRODUCER_FENCED)
      : { ...DONE, producerId, producerEpoch };
  }
  if (request.producerEpoch !== producerEpoch) return rejection(ErrorCode.PRODUCER_FENCED);
  // A producer may abort an empty transaction to get its next epoch, but may not commit one.
  if (state !== "Ongoing" && request.isCommit) return rejection(ErrorCode.INVALID_TXN_STATE);
  const needsNewId = producerEpoch >= LAST_EPOCH;
  if (needsNewId && freshProducerId < 0) return NEEDS_PRODUCER_ID;
  const next: TransactionFields = {
    ...fields,
    state: request.isCommit ? "PrepareCommit" : "PrepareAbort",
    producerEpoch: Math.min(producerEpoch + 1, FENCING_EPOCH),
    nextProducerId: needsNewId ? freshProducerId : -1,
    updatedMs: nowMs,
    clientVersion: 2,
  };
  const nextIdentity = needsNewId ? { producerId: freshProducerId, producerEpoch: 0 } : next;
  return {
    ...DONE,
    producerId: nextIdentity.producerId,
    producerEpoch: nextIdentity.producerEpoch,
    next,
    lastEpoch: producerEpoch,
  };
}

function hasEndedAs({ fields }: Transaction, isCommit: boolean): boolean {
  return fields.state === (isCommit ? "CompleteCommit" : "CompleteAbort");
}

/** Returns the transaction's state once its marker has been written to all partitions. */
export function completedFields(fields: TransactionFields, nowMs: number): TransactionFields {
  const hasNewId = fields.nextProducerId >= 0;
  return {
    ...fields,
    state: fields.state === "PrepareCommit" ? "CompleteCommit" : "CompleteAbort",
    producerId: hasNewId ? fields.nextProducerId : fields.producerId,
    producerEpoch: hasNewId ? 0 : fields.producerEpoch,
    previousProducerId: hasNewId ? fields.producerId : fields.previousProducerId,
    nextProducerId: -1,
    partitions: NO_PARTITIONS,
    updatedMs: nowMs,
  };
}
