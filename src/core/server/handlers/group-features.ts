import { GROUP_VERSION } from "../../metadata/feature-levels.ts";
import type { ServerScope } from "../front/scope.ts";

/**
 * Returns whether both the cluster's feature level and the broker's config enable consumer groups.
 */
export function supportsConsumerGroups({ image, config }: ServerScope): boolean {
  const level = image.features.finalized.get(GROUP_VERSION) ?? 0;
  return level >= 1 && config.list("group.coordinator.rebalance.protocols").includes("consumer");
}
