import type { NodeConfig } from "../../config/node-config.ts";
import { ImageConfigs } from "../../metadata/image-configs.ts";
import type { Clock } from "../../ports/index.ts";
import { ErrorCode, errorMessage } from "../../protocol/errors.ts";
import { BATCH_HEADER_BYTES, isTransactional, magic } from "../../protocol/records/batch.ts";
import type { AppendOperation, AppendPart } from "../../replication/operations/append-operation.ts";
import type { ReplicaManager } from "../../replication/replica-manager.ts";
import { admit, type PartitionErrorLookup, type Verifier } from "../../transactions/verifier.ts";
import type { ClientConnection } from "../front/request.ts";

/** First version of Produce that adds partitions to the transaction implicitly. */
const ADDS_PARTITIONS_FROM = 12;
/** First version whose clients support TRANSACTION_ABORTABLE. */
const ABORTABLE_FROM = 11;

interface QueuedAppend {
  readonly operation: AppendOperation;
  readonly transactionalId: string | null;
}

/**
 * Returns whether `records` is a transactional batch. Returns false for a malformed batch, because
 * the append rejects it anyway.
 */
export function isTransactionalBatch(records: Uint8Array): boolean {
  return records.length >= BATCH_HEADER_BYTES && magic(records, 0) === 2 && isTransactional(records, 0);
}

/**
 * Verifies transactional batches before they are appended (KIP-890). The first batch of a
 * transaction in a partition waits until the transaction coordinator has confirmed it. Later
 * requests on the same connection wait behind it, so that batches stay in order.
 */
export class TransactionalAppends {
  private readonly clock: Clock;
  private readonly configs: ImageConfigs;
  private readonly replicas: ReplicaManager;
  private readonly verifier: Verifier;
  /** Waiting requests per connection. The first request in each queue waits for the coordinator. */
  private readonly queues = new Map<ClientConnection, QueuedAppend[]>();

  constructor(config: NodeConfig, replicas: ReplicaManager, verifier: Verifier) {
    this.clock = replicas.ports.clock;
    this.configs = new ImageConfigs(config);
    this.replicas = replicas;
    this.verifier = verifier;
  }

  append(operation: AppendOperation, transactionalId: string | null, connection: ClientConnection): void {
    const waiting = { operation, transactionalId };
    const queue = this.queues.get(connection);
    if (queue !== undefined) queue.push(waiting);
    else if (this.begin(waiting, connection)) this.replicas.operations.append(operation);
    else this.queues.set(connection, [waiting]);
  }

  /** Returns whether the operation can be appended now. If not, `resume` is called later. */
  private begin({ operation, transactionalId }: QueuedAppend, connection: ClientConnection): boolean {
    if (transactionalId === null) return true;
    const batches = operation.parts.filter(({ records }) => isTransactionalBatch(records));
    if (batches.length === 0) return true;
    const [{ producerId, producerEpoch }] = batches;
    const producer = { producerId, producerEpoch };
    const isMixed = batches.some((part) => part.producerId !== producerId || part.producerEpoch !== producerEpoch);
    if (isMixed) {
      for (const part of [...operation.parts]) this.rejectPart(operation, part, ErrorCode.INVALID_PRODUCER_ID_MAPPING);
      return true;
    }
    const addsPartitions = operation.requestVersion >= ADDS_PARTITIONS_FROM;
    if (
      !addsPartitions &&
      !this.configs.brokerValues(this.replicas.image).boolean("transaction.partition.verification.enable")
    )
      return true;
    const unverified = new Map<string, Set<number>>();
    const parts: { readonly part: AppendPart; readonly topic: string }[] = [];
    for (const part of batches) {
      const partition = this.replicas.partitionOf(part);
      // If this broker becomes the leader before the append, the batch must not be treated as
      // verified.
      part.guard = null;
      if (partition === null) continue;
      if (partition.isServingLeader) part.verifiedEpoch = partition.leaderEpoch;
      const admission = admit(partition, producer, part.baseSequence, addsPartitions, this.clock.wallMs());
      part.guard = admission.guard;
      if (admission.errorCode !== 0) this.rejectPart(operation, part, admission.errorCode);
      if (admission.errorCode !== 0 || admission.isOpen) continue;
      const { topic, index } = partition;
      parts.push({ part, topic });
      const ids = unverified.get(topic);
      if (ids === undefined) unverified.set(topic, new Set([index]));
      else ids.add(index);
    }
    if (parts.length === 0) return true;
    let hasReplied = false;
    let isRequesting = true;
    this.verifier.verify({
      ...producer,
      transactionalId,
      partitions: unverified,
      addsPartitions,
      reply: (errorOf: PartitionErrorLookup) => {
        for (const { part, topic } of parts) {
          const error = toProduceError(errorOf(topic, part.index), operation.requestVersion);
          if (error !== 0) this.rejectPart(operation, part, error);
        }
        hasReplied = true;
        if (!isRequesting) this.resume(connection);
      },
    });
    isRequesting = false;
    return hasReplied;
  }

  /**
   * Appends the first waiting operation, which is now verified, and any operations directly behind
   * it that need no verification.
   */
  private resume(connection: ClientConnection): void {
    const queue = this.queues.get(connection) as QueuedAppend[];
    this.replicas.operations.append((queue.shift() as QueuedAppend).operation);
    while (queue.length > 0) {
      if (!this.begin(queue[0], connection)) return;
      this.replicas.operations.append((queue.shift() as QueuedAppend).operation);
    }
    this.queues.delete(connection);
  }

  /**
   * Removes a part from the append and fails it. The producer's later batches must wait until this
   * batch has been resent.
   */
  private rejectPart(operation: AppendOperation, part: AppendPart, error: number): void {
    part.error = error;
    part.message = errorMessage(error);
    operation.parts.splice(operation.parts.indexOf(part), 1);
    const { topicId = "", leaderEpoch = -1 } = this.replicas.partitionOf(part) ?? {};
    operation.rejectedBatches?.add(part, topicId, leaderEpoch, this.clock.monotonicMs());
  }
}

/** Maps a coordinator's error to the error code that a producer expects. */
function toProduceError(error: number, version: number): number {
  switch (error) {
    case ErrorCode.TRANSACTION_ABORTABLE:
      return version >= ABORTABLE_FROM ? error : ErrorCode.INVALID_TXN_STATE;
    case ErrorCode.PRODUCER_FENCED:
      return ErrorCode.INVALID_PRODUCER_EPOCH;
    case ErrorCode.CONCURRENT_TRANSACTIONS:
      return version >= ADDS_PARTITIONS_FROM ? error : ErrorCode.NOT_ENOUGH_REPLICAS;
    case ErrorCode.NETWORK_EXCEPTION:
    case ErrorCode.REQUEST_TIMED_OUT:
    case ErrorCode.NOT_COORDINATOR:
    case ErrorCode.COORDINATOR_NOT_AVAILABLE:
    case ErrorCode.COORDINATOR_LOAD_IN_PROGRESS:
    case ErrorCode.UNKNOWN_TOPIC_OR_PARTITION:
    case ErrorCode.OPERATION_NOT_ATTEMPTED:
      return ErrorCode.NOT_ENOUGH_REPLICAS;
    default:
      return error;
  }
}
