import type { CallHandler } from "../client/peer-link.ts";
import { TRANSACTION_COORDINATOR } from "../metadata/coordinator-types.ts";
import type { Ports, TurnTask } from "../ports/index.ts";
import { Apis, type RequestOf, type ResponseOf } from "../protocol/apis.ts";
import { ErrorCode } from "../protocol/errors.ts";
import type { Partition } from "../replication/partition.ts";
import type { VerificationGuard } from "../storage/producers/verification-guard.ts";
import type { BrokerLinks } from "./broker-links.ts";
import type { ProducerIdentity } from "./rules.ts";
import type { PartitionSets } from "./transaction.ts";
import type { TransactionCoordinator } from "./transaction-coordinator.ts";

type TransactionEntry = NonNullable<RequestOf<typeof Apis.AddPartitionsToTxn>["transactions"]>[number];

/**
 * A request to check whether partitions of this broker are in a producer's open transaction, or to
 * add them to that transaction.
 */
export interface VerificationRequest extends ProducerIdentity {
  readonly transactionalId: string;
  readonly partitions: PartitionSets;
  /**
   * Whether to add partitions that are not in the transaction yet. Newer clients leave this to the
   * partition leader.
   */
  readonly addsPartitions: boolean;
  /** Called once, with a function that returns the result for each partition. */
  reply(errorOf: PartitionErrorLookup): void;
}

export type PartitionErrorLookup = (topic: string, partition: number) => number;

/** Result of `admit`: whether a transactional batch can be appended, and with which guard. */
export interface Admission {
  readonly errorCode: number;
  readonly guard: VerificationGuard | null;
  /** Whether the batch can be appended without a request to the coordinator. */
  readonly isOpen: boolean;
}

/**
 * Checks whether a transactional batch can be appended. Called before the append. If the
 * transaction is not open in this partition yet, returns the guard that the batch needs while the
 * coordinator verifies it.
 */
export function admit(
  partition: Partition,
  { producerId, producerEpoch }: ProducerIdentity,
  firstSequence: number,
  isV2: boolean,
  nowMs: number,
): Admission {
  const producers = partition.log?.producers;
  // The append will reject the batch, so no verification is needed.
  if (producers === undefined || !partition.isServingLeader) return OPEN;
  if (producers.hasOngoingTransaction(producerId, producerEpoch)) return OPEN;
  const existing = producers.lastEntry(producerId);
  if (existing !== undefined && producerEpoch < existing.epoch) {
    return { errorCode: ErrorCode.INVALID_PRODUCER_EPOCH, guard: null, isOpen: false };
  }
  const guard = producers.guardFor(producerId, producerEpoch, firstSequence, isV2, nowMs);
  return { errorCode: ErrorCode.NONE, guard, isOpen: false };
}

const OPEN: Admission = { errorCode: ErrorCode.NONE, guard: null, isOpen: true };

/**
 * Sends verification requests to the coordinators (Kafka: AddPartitionsToTxnManager). Each
 * coordinator gets one request per turn of the event loop.
 */
export class Verifier implements TurnTask {
  private readonly ports: Ports;
  private readonly nodeId: number;
  private readonly links: BrokerLinks;
  private readonly coordinator: TransactionCoordinator;
  private waiting = new Map<number, VerificationRequest[]>();

  constructor(ports: Ports, nodeId: number, links: BrokerLinks, coordinator: TransactionCoordinator) {
    this.ports = ports;
    this.nodeId = nodeId;
    this.links = links;
    this.coordinator = coordinator;
  }

  verify(request: VerificationRequest): void {
    const topic = this.coordinator.image.topics.byName.get(TRANSACTION_COORDINATOR.topic);
    const leader = topic?.partitions[this.coordinator.partitionFor(request.transactionalId)]?.leader ?? -1;
    if (leader < 0) {
      request.reply(() => ErrorCode.COORDINATOR_NOT_AVAILABLE);
    } else if (leader === this.nodeId) {
      this.verifyLocally(request);
    } else {
      const waiting = this.waiting.get(leader);
      if (waiting !== undefined) {
        waiting.push(request);
        return;
      }
      if (this.waiting.size === 0) this.ports.loop.atTurnEnd(this);
      this.waiting.set(leader, [request]);
    }
  }

  private verifyLocally(request: VerificationRequest): void {
    const { transactionalId, partitions } = request;
    if (request.addsPartitions) {
      this.coordinator.addPartitions(transactionalId, request, partitions, true, (errorCode) => {
        request.reply(() => errorCode);
      });
    } else {
      this.coordinator.verifyPartitions(transactionalId, request, (errorOf) => request.reply(errorOf));
    }
  }

  onTurnEnd(): void {
    const { waiting } = this;
    const { image } = this.coordinator;
    this.waiting = new Map();
    for (const [brokerId, requests] of waiting) {
      const body = { transactions: requests.map(toTransactionEntry) };
      this.links.call(
        brokerId,
        image,
        Apis.AddPartitionsToTxn,
        body,
        new PendingVerification(requests),
        MIN_BATCH_VERSION,
      );
    }
  }
}

/** First version of AddPartitionsToTxn that supports several transactions in a request. */
const MIN_BATCH_VERSION = 4;

function toTransactionEntry({
  transactionalId,
  producerId,
  producerEpoch,
  partitions,
  addsPartitions,
}: VerificationRequest) {
  const topics = Array.from(partitions, ([name, ids]) => ({ name, partitions: [...ids] }));
  const entry: TransactionEntry = { transactionalId, producerId, producerEpoch, verifyOnly: !addsPartitions, topics };
  return entry;
}

class PendingVerification implements CallHandler<typeof Apis.AddPartitionsToTxn> {
  private readonly requests: readonly VerificationRequest[];

  constructor(requests: readonly VerificationRequest[]) {
    this.requests = requests;
  }

  onResponse({ errorCode, resultsByTransaction }: ResponseOf<typeof Apis.AddPartitionsToTxn>): void {
    const errors = new Map<string, number>();
    for (const { transactionalId, topicResults } of resultsByTransaction) {
      for (const { name, resultsByPartition } of topicResults) {
        for (const { partitionIndex, partitionErrorCode } of resultsByPartition) {
          errors.set(`${partitionIndex} ${name} ${transactionalId}`, partitionErrorCode);
        }
      }
    }
    for (const request of this.requests) {
      request.reply((topic, partition) => {
        if (errorCode !== ErrorCode.NONE) return errorCode;
        return errors.get(`${partition} ${topic} ${request.transactionalId}`) ?? ErrorCode.NETWORK_EXCEPTION;
      });
    }
  }

  onNoResponse(): void {
    for (const request of this.requests) request.reply(() => ErrorCode.NETWORK_EXCEPTION);
  }
}
