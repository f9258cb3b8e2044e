/** Protocol codes of the ACL operations, keyed by the names that Apache Kafka's tools use. */
export const OPERATIONS = {
  any: 1,
  all: 2,
  read: 3,
  write: 4,
  create: 5,
  delete: 6,
  alter: 7,
  describe: 8,
  "cluster-action": 9,
  "describe-configs": 10,
  "alter-configs": 11,
  "idempotent-write": 12,
  "create-tokens": 13,
  "describe-tokens": 14,
  "two-phase-commit": 15,
} as const;

/** Returns whether a bit mask of authorized operations, as brokers report it, has an operation. */
export function hasOperation(mask: number, operation: keyof typeof OPERATIONS): boolean {
  return (mask & (1 << OPERATIONS[operation])) !== 0;
}
