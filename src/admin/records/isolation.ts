/** Isolation levels, indexed by their codes in Kafka's protocol. */
export const ISOLATIONS = ["read_uncommitted", "read_committed"] as const;
export type Isolation = (typeof ISOLATIONS)[number];

/** Returns the protocol code of an isolation level. */
export function isolationLevel(isolation: Isolation | undefined): number {
  return isolation === undefined ? 0 : ISOLATIONS.indexOf(isolation);
}
