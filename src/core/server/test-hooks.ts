import { rebalanceLeaders } from "../metadata/controller/elections.ts";
import { TRANSACTION_COORDINATOR } from "../metadata/coordinator-types.ts";
import type { AdoptedProducer } from "../transactions/rules.ts";
import type { HoldfastNode } from "./node.ts";

// What in-process and simulated clusters ask of their nodes. A node of `holdfast serve` needs none of it.

/**
 * Runs the wall-clock checks now instead of at their next scheduled time. The checks abort
 * timed-out transactions, compact logs, and delete expired offsets, unused transactional ids,
 * expired delegation tokens and old records. Returns a description of unfinished work, or null.
 * Call this function repeatedly until it returns null.
 */
export function runDueChecks({ parts }: HoldfastNode): string | null {
  parts?.delay.flush();
  if (parts?.controllerService?.tokenExpiry.expireNow() === false) return "expired tokens have not been removed";
  return parts?.broker?.runDueChecks() ?? null;
}

/** Applies the metadata that `holdfast.strict` has delayed. */
export function applyDelayedMetadata({ parts }: HoldfastNode): void {
  parts?.delay.flush();
}

/** Hands partitions to their preferred leaders where possible, if this node is the active controller. */
export function electPreferredLeaders({ parts }: HoldfastNode): void {
  parts?.controllerService?.controller.maintain((scope) => rebalanceLeaders(scope).records);
}

/** Returns the states of the transactions whose markers this node's coordinator is writing. */
export function endingTransactions({ parts }: HoldfastNode): readonly object[] {
  const shards = parts?.broker?.transactions.coordinator.shards() ?? [];
  const all = shards.flatMap((shard) => [...(shard?.transactions.values() ?? [])]);
  return all.filter(({ isEnding }) => isEnding).map(({ fields }) => fields);
}

/**
 * Calls `onAdopted` if this broker coordinates the transactional id and has adopted its producer.
 * Creates the coordinators' topic if it is missing.
 */
export function adoptProducer(
  { parts, isReady }: HoldfastNode,
  transactionalId: string,
  producer: AdoptedProducer,
  onAdopted: () => void,
): void {
  if (!isReady || !parts?.broker) return;
  const { topic } = TRANSACTION_COORDINATOR;
  if (!parts.loader.image.topics.byName.has(topic)) parts.services.topicCreation.createInternal(topic);
  parts.broker.transactions.coordinator.adopt(transactionalId, producer, (errorCode) => {
    if (errorCode === 0) onAdopted();
  });
}
