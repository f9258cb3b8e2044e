// Formats record timestamps for display, in the user's time zone.

const ZONE = Intl.DateTimeFormat().resolvedOptions().timeZone;

/** Returns the name of the time zone in which the pages show all times. */
export function zoneName(): string {
  return ZONE;
}

/**
 * Formats ms since 1970 as a local date and time. Clients may write any number as a timestamp, so a
 * number that is not a valid date is returned unchanged.
 */
export function formatTimestamp(ms: number): string {
  return localIso(ms)?.replace("T", " ") ?? String(ms);
}

/**
 * Formats ms since 1970 for a date-and-time input, to the minute. Returns "" if the number is not a
 * valid date.
 */
export function formatTimestampInput(ms: number): string {
  return localIso(ms)?.slice(0, 16) ?? "";
}

function localIso(ms: number): string | null {
  const offsetMinutes = new Date(ms).getTimezoneOffset();
  const local = new Date(ms - offsetMinutes * 60_000);
  return Number.isNaN(local.getTime()) ? null : local.toISOString().replace("Z", "");
}

/** Formats ms since 1970 as an ISO timestamp in UTC. */
export function formatTimestampIso(ms: number): string {
  const moment = new Date(ms);
  return Number.isNaN(moment.getTime()) ? String(ms) : moment.toISOString();
}
