import type { MetadataDelta } from "../../metadata/delta.ts";
import type { MetadataImage } from "../../metadata/image.ts";
import type { MetadataPublisher } from "../../metadata/loader.ts";
import { isUncleanElection } from "../../metadata/partition.ts";

/** Counts unclean leader elections. */
export class ElectionCounter implements MetadataPublisher {
  /** Those that were committed while this node was the active controller. */
  uncleanElections = 0;
  /** Those that were recent when this node applied them, so that a restart of the controller does not hide them. */
  seenUncleanElections = 0;
  private readonly raft: { readonly isLeader: boolean };
  private readonly isRecent: () => boolean;

  constructor(raft: { readonly isLeader: boolean }, isRecent: () => boolean) {
    this.raft = raft;
    this.isRecent = isRecent;
  }

  onMetadata(delta: MetadataDelta, _image: MetadataImage): void {
    for (const { topicId, changedPartitions } of delta.topics.changed.values()) {
      const before = delta.image.topics.byId.get(topicId);
      for (const after of changedPartitions.values()) {
        if (!isUncleanElection(before?.partitions[after.index], after)) continue;
        if (this.raft.isLeader) this.uncleanElections++;
        if (this.isRecent()) this.seenUncleanElections++;
      }
    }
  }
}
