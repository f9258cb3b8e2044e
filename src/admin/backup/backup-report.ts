import {
  BACKUP_INTERVAL,
  BACKUP_PLACE,
  BACKUP_TIME,
  NEWEST_PLACE,
  NO_MOMENT,
  placeReportText,
} from "../../core/base/backup-time.ts";
import { Failure } from "../../runtime/failure.ts";
import type { Admin } from "../admin.ts";
import { alterConfigs } from "../configs.ts";
import { sha256Of } from "./manifest.ts";

export interface BackupReport {
  readonly location: string;
  /** Time of the place's newest complete backup or moment; null if it has none. */
  readonly takenAt: number | null;
  /** Present for a continuous backup. */
  readonly intervalMs?: number;
  /** Whether this is the first backup that `create` has made in the place. */
  readonly isFirst?: boolean;
}

/**
 * Tells the cluster how old a place's backup is. Returns a warning instead of throwing, because the backup itself needs
 * no right to change configs.
 */
export async function reportBackup(admin: Admin, report: BackupReport): Promise<string | null> {
  const { location, takenAt, intervalMs = 0, isFirst } = report;
  const timeMs = takenAt ?? NO_MOMENT;
  // `create` must not hide a `run` that has stopped in the same place.
  const own = `${BACKUP_PLACE}${intervalMs > 0 ? "run" : "create"}.${sha256Of(location).slice(0, 12)}`;
  const changes = [
    { name: isFirst ? NEWEST_PLACE : own, value: placeReportText({ location, timeMs, intervalMs }) },
    // The brokers of earlier releases know only these two.
    { name: BACKUP_TIME, value: String(timeMs) },
    ...(intervalMs > 0 ? [{ name: BACKUP_INTERVAL, value: String(intervalMs) }] : []),
  ];
  try {
    if (admin.runtime.isReadOnly) throw new Failure("The cluster is read-only.");
    await alterConfigs(admin, { type: "broker", name: "" }, changes);
    return null;
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    const state = takenAt === null ? "No restore point can be restored" : "The backup is stored";
    return `${state}, but \`status\` and the alerts do not know of it. ${error.message} ${error.advice}`.trim();
  }
}
