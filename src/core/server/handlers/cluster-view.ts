import type { BrokerRegistration, MetadataImage, PartitionImage } from "../../metadata/image.ts";
import { directoryOf } from "../../metadata/partition.ts";
import { hasOnlineDirectory } from "../../metadata/registration.ts";
import type { Random } from "../../ports/index.ts";

/** A broker with its address on one listener. */
export interface BrokerNode {
  readonly nodeId: number;
  readonly host: string;
  readonly port: number;
  readonly rack: string | null;
  readonly isFenced: boolean;
}

/** Returns the broker, or null if it does not exist or lacks the listener. */
export function brokerNode(image: MetadataImage, id: number, listener: string): BrokerNode | null {
  const broker = image.cluster.brokers.get(id);
  return broker === undefined ? null : toBrokerNode(broker, listener);
}

/** Returns all registered brokers that have the listener, sorted by id. */
export function brokerNodes(image: MetadataImage, listener: string): BrokerNode[] {
  const nodes: BrokerNode[] = [];
  for (const broker of image.cluster.brokers.values()) {
    const node = toBrokerNode(broker, listener);
    if (node !== null) nodes.push(node);
  }
  return nodes.sort((a, b) => a.nodeId - b.nodeId);
}

/**
 * Returns the unfenced brokers, or broker `ownId` if all are fenced. librdkafka drops every broker
 * that a response omits, and never reconnects if none is left.
 */
export function brokersToReport(image: MetadataImage, listener: string, ownId: number): BrokerNode[] {
  const nodes = brokerNodes(image, listener);
  const unfenced = nodes.filter(({ isFenced }) => !isFenced);
  return unfenced.length > 0 ? unfenced : nodes.filter(({ nodeId }) => nodeId === ownId);
}

function toBrokerNode(broker: BrokerRegistration, listener: string): BrokerNode | null {
  const endpoint = broker.listeners.get(listener);
  if (endpoint === undefined) return null;
  return {
    nodeId: broker.id,
    host: endpoint.host,
    port: endpoint.port,
    rack: broker.rack,
    isFenced: broker.fenced,
  };
}

/**
 * Returns a random live broker to report as the controller, because clients must not connect to the
 * real controller (KIP-590). Returns −1 if no broker is alive.
 */
export function randomAliveBrokerId(image: MetadataImage, random: Random): number {
  const alive: number[] = [];
  for (const broker of image.cluster.brokers.values()) if (!broker.fenced) alive.push(broker.id);
  return alive.length === 0 ? -1 : alive[random.below(alive.length)];
}

/** Returns whether the replica's broker is unfenced and has the listener. */
export function isAvailable(image: MetadataImage, id: number, listener: string): boolean {
  const broker = image.cluster.brokers.get(id);
  return broker !== undefined && !broker.fenced && broker.listeners.has(listener);
}

const NONE: readonly number[] = [];

/** Returns replicas whose broker is unavailable or whose data directory is offline. */
export function offlineReplicas(image: MetadataImage, partition: PartitionImage, listener: string): readonly number[] {
  let offline: number[] | null = null;
  for (const id of partition.replicas) {
    const broker = image.cluster.brokers.get(id);
    if (
      broker !== undefined &&
      !broker.fenced &&
      broker.listeners.has(listener) &&
      hasOnlineDirectory(broker, directoryOf(partition, id))
    ) {
      continue;
    }
    offline ??= [];
    offline.push(id);
  }
  return offline ?? NONE;
}
