import { RECOVERING } from "../metadata/image.ts";
import type { MetadataRecord } from "../protocol/metadata-records.ts";
import type { Partition } from "./partition.ts";

/**
 * The partitions that have had an unclean election since this broker's replica last caught up. The
 * image does not show that once the new leader has recovered, so the records are watched instead.
 */
export class UncleanElections {
  private readonly keys = new Set<string>();

  onCommit(records: readonly MetadataRecord[]): void {
    for (const record of records) {
      if (record.kind !== "PartitionChangeRecord" || record.value.leaderRecoveryState !== RECOVERING) continue;
      this.keys.add(`${record.value.topicId} ${record.value.partitionId}`);
    }
  }

  has({ topicId, index }: Partition): boolean {
    return this.keys.has(`${topicId} ${index}`);
  }

  onCaughtUp({ topicId, index }: Partition): void {
    if (this.keys.size > 0) this.keys.delete(`${topicId} ${index}`);
  }
}
