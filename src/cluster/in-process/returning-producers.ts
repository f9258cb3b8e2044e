import { Apis } from "../../core/protocol/apis.ts";
import { ErrorCode } from "../../core/protocol/errors.ts";
import { BATCH_HEADER_BYTES, producerEpoch, producerId } from "../../core/protocol/records/batch.ts";
import type { Partition } from "../../core/replication/partition.ts";
import type { ReplicaManager } from "../../core/replication/replica-manager.ts";
import type { Request } from "../../core/server/front/request.ts";
import type { AdoptedProducer } from "../../core/transactions/rules.ts";
import { isRequestFor, withResponseHook } from "./requests.ts";

/** Asks the coordinator of a transactional id to adopt a producer. Calls `onAdopted` only on success. */
export type Adopt = (transactionalId: string, producer: AdoptedProducer, onAdopted: () => void) => void;

/**
 * Lets producers that stay connected continue after a restore. Their ids, epochs and sequence
 * numbers are ahead of the restored state, so the brokers would reject them. The state is brought
 * up to date only for producers that send a request again, so that others leave no trace.
 */
export class ReturningProducers {
  private readonly adopt: Adopt;
  /**
   * The latest producer of each transactional id, as the producer sees itself. It is learned from
   * requests and responses, because the coordinator may be down when the cluster is restored.
   */
  private readonly known = new Map<string, AdoptedProducer>();
  /** The known producers that the restored coordinators have not adopted yet. */
  private unadopted = new Map<string, AdoptedProducer>();
  /** End offsets of the logs at the last restore, by topic id and partition. */
  private readonly restoredEnds = new Map<string, number>();

  constructor(adopt: Adopt) {
    this.adopt = adopt;
  }

  /** Must be called with all replicas of the restored brokers, before they serve producers. */
  onRestored(replicas: readonly Partition[]): void {
    this.unadopted = new Map(this.known);
    this.restoredEnds.clear();
    for (const replica of replicas) {
      const key = keyOf(replica);
      this.restoredEnds.set(key, Math.max(this.restoredEnds.get(key) ?? 0, replica.log?.appendEndOffset ?? 0));
    }
  }

  /** Returns whether the request must wait for its producer's adoption, which each call attempts. */
  mustWait(request: Request): boolean {
    const { unadopted } = this;
    const id = transactionalIdOf(request);
    const producer = id === null ? undefined : unadopted.get(id);
    if (id === null || producer === undefined) return false;
    this.adopt(id, producer, () => unadopted.delete(id));
    return true;
  }

  /** Prepares the broker for a request, and returns the request to handle in its place. */
  admit(request: Request, replicas: ReplicaManager): Request {
    if (isRequestFor(Apis.Produce, request) && this.restoredEnds.size > 0) this.forgetSequences(request, replicas);
    const id = transactionalIdOf(request);
    if (id === null) return request;
    if (isRequestFor(Apis.InitProducerId, request)) {
      const timeoutMs = request.body.transactionTimeoutMs;
      return withResponseHook(request, (response) => {
        const { errorCode = ErrorCode.NONE, producerId = -1, producerEpoch = 0 } = response;
        if (errorCode === ErrorCode.NONE) this.known.set(id, { producerId, producerEpoch, timeoutMs, isOpen: false });
        return response;
      });
    }
    const producer = this.known.get(id);
    if (producer === undefined) return request;
    if (!isRequestFor(Apis.EndTxn, request)) {
      // The request may come from a fenced predecessor of the producer.
      if (!producer.isOpen && epochOf(request) === producer.producerEpoch)
        this.known.set(id, { ...producer, isOpen: true });
      return request;
    }
    return withResponseHook(request, (response) => {
      const { errorCode = ErrorCode.NONE, producerId = -1, producerEpoch = -1 } = response;
      // From version 5 on, each transaction has its own epoch (KIP-890).
      const next = request.version >= 5 && producerId >= 0 ? { producerId, producerEpoch } : {};
      if (errorCode === ErrorCode.NONE) this.known.set(id, { ...producer, ...next, isOpen: false });
      return response;
    });
  }

  /**
   * Makes the partitions forget the request's producer if its last batch is from the snapshot, so
   * that they accept any sequence number. This must be checked for each request, because a broker
   * that restarts rebuilds the old state from its log.
   */
  private forgetSequences({ body }: Request<typeof Apis.Produce>, replicas: ReplicaManager): void {
    for (const { name, topicId, partitionData } of body.topicData) {
      for (const { index, records } of partitionData) {
        const partition = replicas.partition(name, index) ?? replicas.partitionById(topicId, index);
        if (!partition?.log || records === null || records.length < BATCH_HEADER_BYTES) continue;
        const { producers } = partition.log;
        const entry = producers.lastEntry(producerId(records, 0));
        const restoredEnd = this.restoredEnds.get(keyOf(partition));
        if (entry === undefined || restoredEnd === undefined || entry.lastOffset >= restoredEnd) continue;
        if (producerEpoch(records, 0) >= entry.epoch) producers.removeIfIdle(entry.producerId);
      }
    }
  }
}

function keyOf({ topicId, index }: Partition): string {
  return `${topicId}:${index}`;
}

/** Returns the transactional id of a producer's request; null if it has none. */
function transactionalIdOf(request: Request): string | null {
  if (isRequestFor(Apis.AddPartitionsToTxn, request)) return request.body.v3AndBelowTransactionalId || null;
  return (request.body as { transactionalId?: string | null }).transactionalId ?? null;
}

/** Returns the producer epoch of a request within a transaction; −1 if it has none. */
function epochOf(request: Request): number {
  if (isRequestFor(Apis.AddPartitionsToTxn, request)) return request.body.v3AndBelowProducerEpoch;
  if (!isRequestFor(Apis.Produce, request)) return (request.body as { producerEpoch: number }).producerEpoch;
  const records = request.body.topicData[0]?.partitionData[0]?.records;
  return records && records.length >= BATCH_HEADER_BYTES ? producerEpoch(records, 0) : -1;
}
