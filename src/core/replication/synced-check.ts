import { AssertionError } from "../base/assert.ts";
import type { MetadataImage } from "../metadata/image.ts";
import { savedAckAfter } from "../metadata/image-configs.ts";

/** The part of `Partition` that the check uses. */
interface AcknowledgingReplica {
  readonly log: { readonly durableOffset: number } | null;
  readonly manager: { readonly image: MetadataImage };
  broken(error: unknown, job: string): Error;
}

/**
 * Stops the node before a replica acknowledges the records below `offset` without a sync that the cluster has promised.
 * This reads the metadata, and not the flag that the logs follow, so that it notices if the two differ.
 */
export function assertSynced(replica: AcknowledgingReplica, offset: number): void {
  if (offset <= (replica.log?.durableOffset ?? 0) || savedAckAfter(replica.manager.image) !== "fsync") return;
  throw replica.broken(new AssertionError("a durable write must be synced before it is acknowledged"), "commit");
}
