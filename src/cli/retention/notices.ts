/** Tells the user of a restore or recovery about the hold that it sets. */
export const HOLD_SET =
  "Retention is held, so nothing expires and the disks fill up. Once the cluster runs, `holdfast retention release` shows what would expire, and asks before it ends the hold.";

export const HOLD_ACTIVE =
  "Retention is held, so nothing expires and the disks fill up. `holdfast retention` shows what would expire.";
