/**
 * Metadata record 21: the state of a migration from ZooKeeper, which is always "none" in Kafka 4.
 */
import { int8, message, type Value } from "../schema.ts";

export const ZkMigrationStateRecord = message("ZkMigrationStateRecord", "0", "0+", {
  zkMigrationState: int8("0+"),
});
export type ZkMigrationStateRecord = Value<typeof ZkMigrationStateRecord>;
