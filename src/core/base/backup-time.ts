/** The cluster-wide configs in which `holdfast backup` reports its progress. */
export const BACKUP_TIME = "holdfast.backup.time.ms";
export const BACKUP_INTERVAL = "holdfast.backup.interval.ms";
/** The beginning of the name of each place's config. Separate configs let writers report at the same time. */
export const BACKUP_PLACE = "holdfast.backup.place.";
/** The config that all places with only one backup share, so that a new directory each night leaves nothing behind. */
export const NEWEST_PLACE = `${BACKUP_PLACE}newest`;
/** The time of a place in which nothing can be restored. Its age then counts from 1970. */
export const NO_MOMENT = 1;

export interface PlaceReport {
  readonly location: string;
  /** Time of the newest complete backup or moment, in ms since 1970. */
  readonly timeMs: number;
  /** Interval of `holdfast backup run`; 0 for `create`. */
  readonly intervalMs: number;
}

/** Returns whether a config is such a report. It is neither a change by an operator, nor true of a restored cluster. */
export function isBackupReport(name: string): boolean {
  return name === BACKUP_TIME || name === BACKUP_INTERVAL || name.startsWith(BACKUP_PLACE);
}

export function placeReportText({ timeMs, intervalMs, location }: PlaceReport): string {
  return `${timeMs} ${intervalMs} ${location}`;
}

/** Returns null if the text is not a report. */
export function parsePlaceReport(text: string): PlaceReport | null {
  const match = /^(\d{1,15}) (\d{1,15}) (.+)$/s.exec(text);
  return match && { timeMs: Number(match[1]), intervalMs: Number(match[2]), location: match[3] };
}
