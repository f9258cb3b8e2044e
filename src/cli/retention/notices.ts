export { RETENTION_HELD as HOLD_ACTIVE } from "../../core/server/health/storage-findings.ts";

/** Tells the user of a restore or recovery about the hold that it sets. */
export const HOLD_SET =
  "Retention is held, so nothing expires and the disks fill up. Once the cluster runs, `holdfast retention release` shows what would expire, and asks before it ends the hold.";
