/** The cluster-wide configs in which `holdfast backup` reports its progress. */
export const BACKUP_TIME = "holdfast.backup.time.ms";
export const BACKUP_INTERVAL = "holdfast.backup.interval.ms";

/** Returns whether a config is such a report. It is neither a change by an operator, nor true of a restored cluster. */
export function isBackupReport(name: string): boolean {
  return name === BACKUP_TIME || name === BACKUP_INTERVAL;
}
