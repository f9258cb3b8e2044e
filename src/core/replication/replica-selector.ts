import type { MetadataImage } from "../metadata/image.ts";
import type { Partition } from "./partition.ts";

/** The part of `ReplicaManager` that selects replicas for consumers. */
export interface RackSelection {
  readonly isRackAware: boolean;
  readonly rack: string | null;
  readonly image: MetadataImage;
}

const RACK_AWARE = "org.apache.kafka.common.replica.RackAwareReplicaSelector";

/**
 * Returns the preferred replica for a consumer in rack `rackId`, or −1 for the leader (KIP-392;
 * Kafka: RackAwareReplicaSelector). Of the followers in that rack whose logs contain `offset`, the
 * one with the highest end offset is preferred. Only used if `replica.selector.class` is set.
 */
export function preferredReplica(manager: RackSelection, partition: Partition, rackId: string, offset: number): number {
  if (!manager.isRackAware || manager.rack === rackId) return -1;
  const { brokers } = manager.image.cluster;
  let best = -1;
  let bestEnd = -1;
  for (const replica of partition.replicas) {
    if (replica.endOffset < offset || replica.logStartOffset > offset || replica.endOffset <= bestEnd) continue;
    if (!partition.isr.includes(replica.brokerId)) continue;
    const broker = brokers.get(replica.brokerId);
    if (broker === undefined || broker.fenced || broker.rack !== rackId) continue;
    best = replica.brokerId;
    bestEnd = replica.endOffset;
  }
  return best;
}

/**
 * Returns whether `className` names the rack-aware selector. Holdfast does not load Kafka's
 * selectors, but recognizes them by their class names.
 */
export function isRackAwareSelector(className: string | null): boolean {
  return className !== null && (className === RACK_AWARE || className.endsWith("RackAwareReplicaSelector"));
}
