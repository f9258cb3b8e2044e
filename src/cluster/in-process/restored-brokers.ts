import { pause } from "../../admin/readiness.ts";
import { GROUP_COORDINATOR } from "../../core/metadata/coordinator-types.ts";
import type { MetadataImage } from "../../core/metadata/image.ts";
import { hasPreferredLeader } from "../../core/metadata/partition.ts";
import type { ClusterParts } from "./cluster-parts.ts";
import type { InProcessBroker } from "./in-process-broker.ts";
import { POLL_MS, pollWhile } from "./work-limit.ts";

/** Member ids of each group, by group id. */
type Members = ReadonlyMap<string, readonly string[]>;

/**
 * Returns the latest metadata that any of the brokers has applied, which includes all acknowledged
 * changes.
 */
export function latestImage(brokers: readonly InProcessBroker[]): MetadataImage | null {
  let latest: MetadataImage | null = null;
  for (const { image } of brokers) if (image !== null && image.offset > (latest?.offset ?? -1)) latest = image;
  return latest;
}

/** Returns the member ids of all groups. */
export function groupMembers(brokers: readonly InProcessBroker[]): Members {
  return new Map(brokers.flatMap(({ node }) => [...(node?.groups?.memberIds() ?? [])]));
}

/** Returns whether each partition of a topic has a running in-sync replica, and none has ever had a record. */
export function isKnownEmpty(brokers: readonly InProcessBroker[], topic: string): boolean {
  const running = brokers.filter(({ node }) => node !== null);
  return (latestImage(brokers)?.topics.byName.get(topic)?.partitions ?? []).every(
    ({ index, isr }) =>
      running.some(({ plan }) => isr.includes(plan.id)) &&
      running.every(({ node }) => (node?.replicas?.partition(topic, index)?.log?.appendEndOffset ?? 0) === 0),
  );
}

/** Returns whether any replica is missing from its ISR, or any broker has no metadata yet. */
export function hasOutOfSyncReplicas(brokers: readonly InProcessBroker[]): boolean {
  return brokers.some(({ image }) => {
    for (const { partitions } of image?.topics.byId.values() ?? []) {
      if (partitions.some(({ isr, replicas }) => isr.length < replicas.length)) return true;
    }
    return image === null;
  });
}

/** Returns whether any broker knows of a partition that its first replica does not lead. */
export function hasDisplacedLeaders(brokers: readonly InProcessBroker[]): boolean {
  return brokers.some(({ image }) =>
    [...(image?.topics.byId.values() ?? [])].some(({ partitions }) => !partitions.every(hasPreferredLeader)),
  );
}

/** Returns whether a running broker has not loaded all the groups that it coordinates. */
function isLoadingGroups(brokers: readonly InProcessBroker[]): boolean {
  return brokers.some(({ state, plan, image, node }) => {
    const partitions = image?.topics.byName.get(GROUP_COORDINATOR.topic)?.partitions ?? [];
    const led = partitions.filter(({ leader }) => leader === plan.id);
    return state === "running" && (node?.groups?.coordinatedPartitions().length ?? 0) < led.length;
  });
}

/**
 * Removes members from their groups, so that the groups need not wait for session timeouts. `check`
 * is called between attempts to find a group's coordinator, and aborts the search by throwing.
 */
export async function removeFromGroups(
  brokers: readonly InProcessBroker[],
  membersByGroup: Members,
  reason: string,
  check: () => void,
): Promise<void> {
  for (const [groupId, ids] of membersByGroup) {
    const members = ids.map((memberId) => ({ memberId, groupInstanceId: null, reason }));
    // Only the group's coordinator accepts the request, and only after it has loaded the group.
    for (let next = 0; !(await brokers[next % brokers.length].removeMembers(groupId, members)); next++) {
      check();
      await pause(POLL_MS);
    }
  }
}

/** Removes the members of all groups, once `brokers` have loaded them. `check` aborts the removal by throwing. */
export async function removeAllMembers(
  parts: ClusterParts,
  brokers: readonly InProcessBroker[],
  reason: string,
  check: () => void,
): Promise<void> {
  await pollWhile(() => isLoadingGroups(brokers));
  check();
  await removeFromGroups(brokers, groupMembers(brokers), reason, () => {
    check();
    parts.requireNotStopped();
  });
}
