/**
 * Proof that the transaction of a batch was verified (Kafka: VerificationStateEntry, KIP-890). The
 * first batch that a transaction writes to a partition needs a guard. The guard is created before
 * the coordinator checks whether the transaction is open. If the transaction ends in this partition
 * before the response arrives, the log drops the guard, and the batch is rejected.
 */
export class VerificationGuard {
  readonly producerId: number;
  readonly producerEpoch: number;
  /** Whether the producer gets a new epoch for each transaction. */
  readonly isV2: boolean;
  /**
   * Lowest sequence number among the batches awaiting verification. No batch with a higher sequence
   * number may be appended before that batch.
   */
  lowestSequence: number;
  readonly createdMs: number;

  constructor(producerId: number, producerEpoch: number, isV2: boolean, firstSequence: number, createdMs: number) {
    this.producerId = producerId;
    this.producerEpoch = producerEpoch;
    this.isV2 = isV2;
    this.lowestSequence = firstSequence;
    this.createdMs = createdMs;
  }
}

/**
 * The guard of a transactional batch: null if the transaction was not verified, undefined if no
 * verification is needed.
 */
export type BatchGuard = VerificationGuard | null | undefined;
