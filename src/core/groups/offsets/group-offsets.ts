import type { Tally } from "../../config/memory/state-kinds.ts";
import type { OffsetCommitKey, OffsetCommitValue } from "../../protocol/group-records/01-offset-commit.ts";
import { PackedTable } from "./packed-offsets.ts";
import { type CommittedOffset, OffsetTable } from "./table.ts";

/**
 * The offsets of all groups in a shard, whether committed or in open transactions (Kafka:
 * OffsetMetadataManager). They change only when records are replayed.
 */
export class GroupOffsets {
  readonly committed = new PackedTable();
  /** Offsets in open transactions, by producer id. */
  private readonly pending = new Map<number, PackedTable>();
  /**
   * Ids of the producers whose open transactions contain an offset, by group, topic and partition.
   */
  private readonly openProducers = new OffsetTable<Set<number>>(() => new Map());

  /** Returns whether an open transaction may change the offset. */
  isUnstable(group: string, topic: string, partition: number): boolean {
    return this.openProducers.get(group, topic, partition) !== undefined;
  }

  hasOpenTransactions(group: string): boolean {
    return this.openProducers.hasGroup(group);
  }

  /** Returns the topics and partitions for which the group has offsets in open transactions. */
  openTopicsOf(group: string): ReadonlyMap<string, Iterable<[number, unknown]>> | undefined {
    return this.openProducers.topicsOf(group);
  }

  forEachPending(visit: (group: string, topic: string, partition: number, value: CommittedOffset) => void): void {
    for (const offsets of this.pending.values()) offsets.forEach(visit);
  }

  weigh(tally: Tally): void {
    this.committed.weigh(tally);
    for (const offsets of this.pending.values()) offsets.weigh(tally);
  }

  replay(recordOffset: number, producerId: number, key: OffsetCommitKey, value: OffsetCommitValue | null): void {
    const { group, topic, partition } = key;
    if (value === null) {
      this.committed.delete(group, topic, partition);
      for (const producer of this.openProducers.get(group, topic, partition) ?? []) {
        this.pending.get(producer)?.delete(group, topic, partition);
      }
      this.openProducers.delete(group, topic, partition);
      return;
    }
    const offset: CommittedOffset = {
      recordOffset,
      offset: value.offset,
      leaderEpoch: value.leaderEpoch,
      metadata: value.metadata,
      commitTimestampMs: value.commitTimestamp,
      expireTimestampMs: value.expireTimestamp,
      topicId: value.topicId,
    };
    if (producerId < 0) this.committed.set(group, topic, partition, offset);
    else this.setPending(producerId, group, topic, partition, offset);
  }

  /** Applies the offsets of a transaction when it commits, or discards them when it aborts. */
  replayEndTransaction(producerId: number, isCommit: boolean): void {
    const offsets = this.pending.get(producerId);
    if (offsets === undefined) return;
    this.pending.delete(producerId);
    offsets.forEach((group, topic, partition, offset) => {
      const producers = this.openProducers.get(group, topic, partition);
      producers?.delete(producerId);
      if (producers?.size === 0) this.openProducers.delete(group, topic, partition);
      if (!isCommit) return;
      // An offset that was committed later, outside the transaction, takes precedence. After
      // compaction, the record of that offset may be the only record left.
      const other = this.committed.get(group, topic, partition);
      if (other === undefined || other.recordOffset < offset.recordOffset) {
        this.committed.set(group, topic, partition, offset);
      }
    });
  }

  private setPending(
    producerId: number,
    group: string,
    topic: string,
    partition: number,
    offset: CommittedOffset,
  ): void {
    let offsets = this.pending.get(producerId);
    if (offsets === undefined) this.pending.set(producerId, (offsets = new PackedTable()));
    offsets.set(group, topic, partition, offset);
    let producers = this.openProducers.get(group, topic, partition);
    if (producers === undefined) this.openProducers.set(group, topic, partition, (producers = new Set()));
    producers.add(producerId);
  }
}
