/** Isolation levels, indexed by their codes in Kafka's protocol. */
export const ISOLATIONS = ["read_uncommitted", "read_committed"] as const;
export type Isolation = (typeof ISOLATIONS)[number];

/** Returns the number of an isolation level in Kafka's protocol. */
export function isolationLevel(isolation: Isolation | undefined): number {
  return isolation === undefined ? 0 : ISOLATIONS.indexOf(isolation);
}
