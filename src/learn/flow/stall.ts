import type { Settings } from "./run.ts";
import type { PartitionView } from "./view.ts";

/** Returns what a partition's unacknowledged messages are waiting for. */
export function stallReason({ leader, replicas }: PartitionView, { acks, minInsync }: Settings): string {
  if (leader < 0) return replicas.length === 1 ? `broker ${replicas[0].broker}` : "a leader";
  if (acks === 1) return "the leader";
  const isr = replicas.filter(({ isInSync }) => isInSync);
  if (isr.length < minInsync) return `${minInsync} in sync`;
  return isr.some(({ broker, copying }) => broker !== leader && copying === null) ? "followers" : "the leader";
}
