import { ENTRY_BYTES, textSize } from "../config/memory/state-kinds.ts";
import { type CoordinatorRecord, record, tombstone } from "../coordinator/coordinator-result.ts";
import { ProtocolError } from "../protocol/protocol-error.ts";
import type { TransactionLogValue } from "../protocol/transaction-records/00-transaction-log.ts";
import { TransactionRecords } from "../protocol/transaction-records.ts";

/** Transaction states, indexed by the id used in log records. The last two are never written. */
const STATES = [
  "Empty",
  "Ongoing",
  "PrepareCommit",
  "PrepareAbort",
  "CompleteCommit",
  "CompleteAbort",
  "Dead",
  "PrepareEpochFence",
] as const;

export type TransactionState = (typeof STATES)[number];

export function isTransactionState(name: string): name is TransactionState {
  return (STATES as readonly string[]).includes(name);
}

/**
 * Highest producer epoch that clients get. The next epoch is used only to fence the last producer.
 */
export const LAST_EPOCH = 32766;
export const FENCING_EPOCH = 32767;

/** Partitions by topic. */
export type PartitionSets = ReadonlyMap<string, ReadonlySet<number>>;

export const NO_PARTITIONS: PartitionSets = new Map();

/** Content of a `__transaction_state` record (Kafka: TxnTransitMetadata). */
export interface TransactionFields {
  readonly state: TransactionState;
  readonly producerId: number;
  readonly producerEpoch: number;
  /** Previous producer id, whose epochs were exhausted; −1 if there is none. */
  readonly previousProducerId: number;
  /** Producer id to use after this transaction; −1 if it does not change. */
  readonly nextProducerId: number;
  readonly timeoutMs: number;
  readonly partitions: PartitionSets;
  /** Start time of the last transaction, in ms since 1970; −1 if there has been no transaction. */
  readonly startMs: number;
  readonly updatedMs: number;
  /**
   * `transaction.version` of the client: 2 if it gets a new epoch for each transaction (KIP-890).
   */
  readonly clientVersion: number;
}

/** State of a transactional id (Kafka: TransactionMetadata). */
export class Transaction {
  readonly id: string;
  /** State as written to the log. */
  fields: TransactionFields;
  /**
   * Previous epoch, which a producer may still use to retry its request; −1 if no retry is allowed.
   * This epoch is not stored in the log, so a new coordinator does not know it.
   */
  lastEpoch = -1;
  /** Whether a producer was given a new epoch that is not committed yet. */
  isInitializing = false;
  /** Id of the newest connection on which the producer has added to a transaction; −1 if none. */
  newestConnection = -1;
  /** Id of the last older connection whose EndTxn request was told to retry; −1 if none. */
  doubtedConnection = -1;

  constructor(id: string, fields: TransactionFields) {
    this.id = id;
    this.fields = fields;
  }

  /**
   * Returns whether an EndTxn request on this connection may be meant for an earlier transaction
   * (KAFKA-17754). A client repeats a request that has timed out on a new connection, and never
   * returns to the old one. So a second request on that connection is not late. A fenced producer's
   * request ends nothing, and must get its own error.
   */
  doubts(connection: number, producerId: number, producerEpoch: number): boolean {
    if (producerId !== this.fields.producerId || producerEpoch !== this.fields.producerEpoch) return false;
    if (this.fields.state !== "Ongoing" || connection >= this.newestConnection) return false;
    const isFirst = connection !== this.doubtedConnection;
    this.doubtedConnection = connection;
    return isFirst;
  }

  /** Whether the transaction was committed or aborted, but some partitions have no marker yet. */
  get isEnding(): boolean {
    const { state } = this.fields;
    return state === "PrepareCommit" || state === "PrepareAbort";
  }

  get isComplete(): boolean {
    const { state } = this.fields;
    return state === "CompleteCommit" || state === "CompleteAbort";
  }

  /** Returns whether the id has no open transaction, and has not changed after `sinceMs`. */
  isUnusedSince(sinceMs: number): boolean {
    return (
      (this.fields.state === "Empty" || this.isComplete) && !this.isInitializing && this.fields.updatedMs <= sinceMs
    );
  }

  has(topic: string, partition: number): boolean {
    return this.fields.partitions.get(topic)?.has(partition) ?? false;
  }
}

/**
 * Returns the log record of a transactional id. `level` is the finalized `transaction.version`.
 * From level 1 on, records have version 1.
 */
export function transactionRecord(id: string, fields: TransactionFields, level: number): CoordinatorRecord {
  const { TransactionLog } = TransactionRecords;
  const partitions = Array.from(fields.partitions, ([topic, ids]) => ({ topic, partitionIds: [...ids] }));
  const value = {
    producerId: fields.producerId,
    producerEpoch: fields.producerEpoch,
    transactionTimeoutMs: fields.timeoutMs,
    transactionStatus: STATES.indexOf(fields.state),
    transactionPartitions: fields.state === "Empty" ? null : partitions,
    transactionLastUpdateTimestampMs: fields.updatedMs,
    transactionStartTimestampMs: fields.startMs,
  };
  if (level < 1) return record(TransactionLog, { transactionalId: id }, 0, value);
  const { previousProducerId, nextProducerId, clientVersion } = fields;
  const tagged = { previousProducerId, nextProducerId, clientTransactionVersion: clientVersion };
  return record(TransactionLog, { transactionalId: id }, 1, { ...value, ...tagged });
}

/** Returns the memory of a transactional id, in bytes. */
export function transactionBytes(id: string): number {
  return ENTRY_BYTES.transactionalId + textSize(id);
}

export function transactionTombstone(id: string): CoordinatorRecord {
  return tombstone(TransactionRecords.TransactionLog, { transactionalId: id });
}

/** Returns the fields of a log record. Throws ProtocolError if the state is unknown. */
export function toTransactionFields(value: TransactionLogValue): TransactionFields {
  const state = STATES[value.transactionStatus];
  if (state === undefined || state === "Dead" || state === "PrepareEpochFence") {
    throw new ProtocolError(`TransactionLog: invalid status ${value.transactionStatus}`);
  }
  return {
    state,
    producerId: value.producerId,
    producerEpoch: value.producerEpoch,
    previousProducerId: value.previousProducerId,
    nextProducerId: value.nextProducerId,
    timeoutMs: value.transactionTimeoutMs,
    partitions: new Map(
      value.transactionPartitions?.map(({ topic, partitionIds }) => [topic, new Set(partitionIds)] as const),
    ),
    startMs: value.transactionStartTimestampMs,
    updatedMs: value.transactionLastUpdateTimestampMs,
    clientVersion: value.clientTransactionVersion,
  };
}
