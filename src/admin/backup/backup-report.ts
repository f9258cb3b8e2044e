import { BACKUP_INTERVAL, BACKUP_TIME } from "../../core/base/backup-time.js";
import { Failure } from "../../runtime/failure.js";
import type { Admin } from "../admin.js";
import { alterConfigs } from "../configs.js";

/**
 * Tells the cluster the time of its last complete backup, and the interval of a continuous one. Returns a warning
 * instead of throwing, because the backup itself needs no right to change configs.
 */
export async function reportBackup(admin: Admin, takenAt: number, intervalMs?: number): Promise<string | null> {
  const changes = [{ name: BACKUP_TIME, value: String(takenAt) }];
  if (intervalMs !== undefined) changes.push({ name: BACKUP_INTERVAL, value: String(intervalMs) });
  try {
    await alterConfigs(admin, { type: "broker", name: "" }, changes);
    return null;
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    return `The backup is stored, but \`status\` and the alerts do not know of it. ${error.message} ${error.advice}`.trim();
  }
}
