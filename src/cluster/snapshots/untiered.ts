import type { MetadataImage } from "../../core/metadata/image.ts";
import { describeTieredTopics } from "../../core/metadata/tiered-topics.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";

/** Throws a `Failure` if the cluster has tiered topics. A restored copy would delete the original's remote segments. */
export function requireUntiered(image: MetadataImage): void {
  const topics = describeTieredTopics(image);
  if (topics === null) return;
  throw new Failure(
    `Snapshots of clusters with tiered topics are not supported: ${topics}.`,
    "A restored cluster would share the remote segments with this one, and each would delete what the other needs. Use `holdfast backup create` instead.",
    ExitCode.usage,
  );
}
