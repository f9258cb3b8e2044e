import { coordinatorRecord } from "./coordinator-record.ts";
import { ShareSnapshotKey, ShareSnapshotValue } from "./share-records/00-share-snapshot.ts";
import { ShareUpdateKey, ShareUpdateValue } from "./share-records/01-share-update.ts";

/** The types of records in `__share_group_state`. */
export const ShareRecords = {
  ShareSnapshot: coordinatorRecord(0, "ShareSnapshot", ShareSnapshotKey, ShareSnapshotValue),
  ShareUpdate: coordinatorRecord(1, "ShareUpdate", ShareUpdateKey, ShareUpdateValue),
} as const;
