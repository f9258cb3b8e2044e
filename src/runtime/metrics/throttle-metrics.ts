import type { ReplicaManager } from "../../core/replication/replica-manager.ts";
import { THROTTLE_SIDES } from "../../core/replication/throttles/replication-throttles.ts";
import type { Exposition } from "./exposition.ts";

/** Adds the metrics about replication throttles. */
export function exposeThrottles(replicas: ReplicaManager, into: Exposition): void {
  const { throttles } = replicas;
  const counts = { leader: 0, follower: 0 };
  for (const { isLeader, isLeaderThrottled, isFollowerThrottled } of replicas.partitions()) {
    if (isLeader && isLeaderThrottled) counts.leader++;
    if (!isLeader && isFollowerThrottled) counts.follower++;
  }
  into.family("holdfast_replication_throttle_bytes_per_second");
  for (const side of THROTTLE_SIDES) into.sample(throttles[side].isLimited ? throttles[side].rate : -1, { side });
  into.family("holdfast_replication_throttled_bytes_total");
  for (const side of THROTTLE_SIDES) into.sample(throttles[side].totalBytes, { side });
  into.family("holdfast_replication_throttled_replicas");
  for (const side of THROTTLE_SIDES) into.sample(counts[side], { side });
}
