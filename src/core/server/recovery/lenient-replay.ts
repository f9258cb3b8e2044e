import { AssertionError } from "../../base/assert.ts";
import type { Uuid } from "../../base/uuid.ts";
import { MetadataDelta } from "../../metadata/delta.ts";
import { emptyImage, type MetadataImage } from "../../metadata/image.ts";
import type { MetadataRecord } from "../../protocol/metadata-records.ts";

/**
 * Builds an image from a metadata log in which batches may be missing. It drops the records that
 * refer to something that a missing batch created.
 */
export class LenientReplay {
  /** Number of records that were dropped. */
  dropped = 0;
  private readonly delta: MetadataDelta;
  private readonly topicIds = new Map<string, Uuid>();
  private readonly partitionCounts = new Map<Uuid, number>();
  /** Records of the open metadata transaction; null if there is none. */
  private transaction: MetadataRecord[] | null = null;

  constructor() {
    this.delta = new MetadataDelta(emptyImage());
  }

  add(record: MetadataRecord): void {
    switch (record.kind) {
      case "BeginTransactionRecord":
      case "EndTransactionRecord":
        // If the end of a transaction is missing, it was most likely committed.
        for (const each of this.transaction ?? []) this.apply(each);
        this.transaction = record.kind === "BeginTransactionRecord" ? [] : null;
        break;
      case "AbortTransactionRecord":
        this.transaction = null;
        break;
      default:
        if (this.transaction === null) this.apply(record);
        else this.transaction.push(record);
    }
  }

  /** Reports missing batches. They may have contained the end of the open transaction. */
  skipDamage(): void {
    this.add({ kind: "EndTransactionRecord", version: 0, value: {} });
  }

  image(offset: number, epoch: number): MetadataImage {
    return this.delta.apply(offset, epoch);
  }

  private apply(record: MetadataRecord): void {
    if (record.kind === "TopicRecord") {
      // The removal of an earlier topic with this name may be missing.
      const topicId = this.topicIds.get(record.value.name);
      if (topicId !== undefined && this.partitionCounts.has(topicId))
        this.apply({ kind: "RemoveTopicRecord", version: 0, value: { topicId } });
      this.topicIds.set(record.value.name, record.value.topicId);
      this.partitionCounts.set(record.value.topicId, 0);
    } else if (record.kind === "RemoveTopicRecord") this.partitionCounts.delete(record.value.topicId);
    else if (record.kind === "PartitionRecord") {
      const { topicId, partitionId } = record.value;
      const count = this.partitionCounts.get(topicId) ?? -1;
      // Partition numbers must not have gaps.
      if (partitionId > count) {
        this.dropped++;
        return;
      }
      this.partitionCounts.set(topicId, Math.max(count, partitionId + 1));
    }
    try {
      this.delta.replay(record);
    } catch (error) {
      if (!(error instanceof AssertionError)) throw error;
      this.dropped++;
    }
  }
}
