import type { CoordinatorType } from "../../metadata/coordinator-types.ts";
import type { BrokerScope } from "./scope.ts";

/**
 * Calls `then` once this broker knows which partitions of the coordinator's topic it leads, or
 * after one second at the latest. Another broker may have named this broker as the coordinator
 * before the metadata arrived here or was applied to all partitions. A strict broker does not wait.
 */
export function whenCoordinated({ topic }: CoordinatorType, scope: BrokerScope, then: () => void): void {
  const onKnown = (): void => scope.replicas.whenMetadataApplied(then);
  if (scope.config.boolean("holdfast.strict")) then();
  else if (scope.image.topics.byName.has(topic)) onKnown();
  else scope.services.topicCreation.whenKnown(topic, scope.image, onKnown);
}
