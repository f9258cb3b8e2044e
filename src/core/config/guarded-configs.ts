import { majorityView } from "../base/majority.ts";

export interface Guard {
  readonly name: string;
  /** The topic config that overrides it. */
  readonly topic?: string;
  /** The direction that loses no records, and so wins a tie; absent if neither is safe. */
  readonly safe?: "higher" | "lower";
}

/**
 * The configs with which one node's file could lose records, by their fields in the nodes' reports (decision 51).
 * Brokers send theirs in heartbeats, and voters in fetches.
 */
export const GUARDED_CONFIGS = {
  brokers: {
    delete: { name: "log.cleanup.policy", topic: "cleanup.policy", safe: "lower" },
    compact: { name: "log.cleanup.policy", topic: "cleanup.policy", safe: "lower" },
    retentionMs: { name: "log.retention.ms", topic: "retention.ms", safe: "higher" },
    retentionBytes: { name: "log.retention.bytes", topic: "retention.bytes", safe: "higher" },
    minCompactionLagMs: { name: "log.cleaner.min.compaction.lag.ms", topic: "min.compaction.lag.ms", safe: "higher" },
    deleteRetentionMs: { name: "log.cleaner.delete.retention.ms", topic: "delete.retention.ms", safe: "higher" },
    offsetsRetentionMs: { name: "offsets.retention.minutes", safe: "higher" },
    transactionalIdExpirationMs: { name: "transactional.id.expiration.ms", safe: "higher" },
    timestampType: { name: "log.message.timestamp.type", topic: "message.timestamp.type" },
  },
  voters: {
    allowsUncleanElections: { name: "unclean.leader.election.enable", safe: "lower" },
    defaultReplicationFactor: { name: "default.replication.factor", safe: "higher" },
  },
} as const;

/** Returns the least safe value that both this node and a majority allow. `reports` includes this node's. */
export function agreedValue<T extends number | boolean>(
  { safe }: Guard,
  own: T,
  reports: readonly T[],
  electorate?: number,
): T {
  if (safe === undefined) return own;
  const { lower, upper } = majorityView(reports, electorate);
  const value = safe === "higher" ? Math.max(Number(own), upper) : Math.min(Number(own), lower);
  return (typeof own === "boolean" ? value > 0 : value) as T;
}
