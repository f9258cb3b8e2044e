// Parses dates and times in ISO 8601. Each function returns undefined if the text has another form or does not exist.

export const NANOS_PER_DAY = 86_400_000_000_000n;
const NANOS_PER_MINUTE = 60_000_000_000n;
const NANOS_PER_SECOND = 1_000_000_000n;
const MS_PER_DAY = 86_400_000;

/** Returns the days since 1970 of a date like 2026-01-31. */
export function parseIsoDate(text: string): bigint | undefined {
  const ms = /^\d{4}-\d\d-\d\d$/.test(text) ? Date.parse(text) : Number.NaN;
  // `Date.parse` turns 30 February into a day in March.
  return !Number.isNaN(ms) && new Date(ms).toISOString().startsWith(text) ? BigInt(ms / MS_PER_DAY) : undefined;
}

/** Returns the nanoseconds since midnight of a time like 09:30 or 09:30:00.25. */
export function parseIsoTime(text: string): bigint | undefined {
  const [, hours, minutes, seconds = "0", fraction = ""] =
    /^([01]\d|2[0-3]):([0-5]\d)(?::([0-5]\d)(?:[.,](\d{1,9}))?)?$/.exec(text) ?? [];
  if (hours === undefined) return undefined;
  return (BigInt(hours) * 60n + BigInt(minutes)) * NANOS_PER_MINUTE + BigInt(seconds + fraction.padEnd(9, "0"));
}

/** Returns the nanoseconds since 1970 of a date and time without a time zone. A space may replace the T. */
export function parseIsoLocal(text: string): bigint | undefined {
  const [days, time] = [parseIsoDate(text.slice(0, 10)), parseIsoTime(text.slice(11))];
  return days !== undefined && time !== undefined && "Tt ".includes(text[10]) ? days * NANOS_PER_DAY + time : undefined;
}

/** Returns the nanoseconds since 1970 of a date and time that ends with Z, UTC or an offset. */
export function parseIsoInstant(text: string): bigint | undefined {
  const [, local = "", sign, hours = "0", minutes = "0"] =
    /^(.{16,29}?) ?(?:Z|UTC|([+-])([01]\d|2[0-3])(?::?([0-5]\d))?)$/i.exec(text) ?? [];
  const nanos = parseIsoLocal(local);
  const offset = (BigInt(hours) * 60n + BigInt(minutes)) * NANOS_PER_MINUTE;
  return nanos === undefined ? undefined : sign === "-" ? nanos + offset : nanos - offset;
}

/** The opposite of `parseIsoLocal`, for the years 0 to 9999. */
export function formatIsoLocal(nanos: bigint): string | undefined {
  const fraction = ((nanos % NANOS_PER_SECOND) + NANOS_PER_SECOND) % NANOS_PER_SECOND;
  const date = new Date(Number((nanos - fraction) / NANOS_PER_SECOND) * 1000);
  const year = date.getUTCFullYear();
  return year >= 0 && year <= 9999 ? date.toISOString().slice(0, 20) + String(fraction).padStart(9, "0") : undefined;
}
