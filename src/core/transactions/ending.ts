import type { ShardContext } from "../coordinator/shard.ts";
import type { TransactionEnd } from "../coordinator/shard-host.ts";
import type { PartitionSets, Transaction, TransactionFields } from "./transaction.ts";

/**
 * The marker that ends a transaction, with the fields of WriteTxnMarkers. `coordinatorEpoch` is the
 * leader epoch of the coordinator's partition.
 */
export interface Marker extends TransactionEnd {
  /**
   * `transaction.version` of the client. With version 2, the marker's producer epoch must be higher
   * than the epoch of the transaction that it ends.
   */
  readonly transactionVersion: number;
}

/** A committed or aborted transaction whose markers are being written. */
export class Ending {
  readonly transactionalId: string;
  /** Partition of `__transaction_state` that stores the transactional id. */
  readonly partition: number;
  /** Partitions that have no marker yet. */
  readonly remainingPartitions: Map<string, Set<number>>;
  /**
   * Whether this broker has lost leadership of `partition`. If so, the new coordinator writes the
   * remaining markers.
   */
  isCancelled = false;
  private readonly fields: TransactionFields;
  private readonly context: ShardContext;
  private readonly onEnded: () => void;
  private readonly onStalled: () => void;
  /** Coordinator epoch in which a partition fenced the marker; −1 if none did. */
  private fencedEpoch = -1;

  constructor(
    { id, fields }: Transaction,
    context: ShardContext,
    { onEnded, onStalled }: { readonly onEnded: () => void; readonly onStalled: () => void },
  ) {
    this.transactionalId = id;
    this.partition = context.partition;
    this.remainingPartitions = copyPartitions(fields.partitions);
    this.fields = fields;
    this.context = context;
    this.onEnded = onEnded;
    this.onStalled = onStalled;
  }

  /** Whether the transaction cannot end until the coordinator's epoch increases. */
  get isStalled(): boolean {
    return this.fencedEpoch === this.context.leaderEpoch;
  }

  get marker(): Marker {
    const { producerId, producerEpoch, state, clientVersion } = this.fields;
    return {
      producerId,
      producerEpoch,
      commit: state === "PrepareCommit",
      coordinatorEpoch: this.context.leaderEpoch,
      transactionVersion: clientVersion,
    };
  }

  onMarked(topic: string, partition: number): void {
    if (this.isCancelled) return;
    const ids = this.remainingPartitions.get(topic);
    if (ids === undefined || !ids.delete(partition)) return;
    if (ids.size === 0) this.remainingPartitions.delete(topic);
    if (this.remainingPartitions.size === 0) this.onEnded();
  }

  /** Called when a partition rejects the marker because it has seen a higher coordinator epoch. */
  onFenced(coordinatorEpoch: number): void {
    this.fencedEpoch = coordinatorEpoch;
    this.onStalled();
  }
}

function copyPartitions(partitions: PartitionSets): Map<string, Set<number>> {
  const copy = new Map<string, Set<number>>();
  for (const [topic, ids] of partitions) if (ids.size > 0) copy.set(topic, new Set(ids));
  return copy;
}
