import { ExitCode, Failure } from "../runtime/failure.ts";

const TIME_FORMAT = /^\d{4}-\d\d-\d\d(?:[T ]\d\d:\d\d(?::[0-5]\d(?:\.\d{1,9})?)?(?<zone>Z|[+-]\d\d:?\d\d)?)?$/;

/**
 * Returns a parser for times on the command line. The parser returns ms since 1970. A time without
 * a zone is local, and a date alone means the start of that day.
 */
export function timeParser(option: string, advice = "Use the form 2026-01-31T12:00:00Z."): (text: string) => number {
  return (text) => {
    const found = TIME_FORMAT.exec(text);
    const invalidTime = (why: string): Failure => new Failure(`${option} ${text}: ${why}.`, advice, ExitCode.usage);
    if (found === null) throw invalidTime("invalid time");
    try {
      if (found.groups?.zone !== undefined) return Temporal.Instant.from(text).epochMilliseconds;
      // Only `Date` knows the local offset under a POSIX setting such as TZ=CST-8, which Temporal takes for UTC.
      return new Date(Temporal.PlainDateTime.from(text).toString()).getTime();
    } catch {
      throw invalidTime("this day or hour does not exist");
    }
  };
}

/** Formats a time in the local time zone: 2026-01-31T12:00:00+01:00 (Europe/Berlin). */
export function formatTime(ms: number): string {
  const minutes = -new Date(ms).getTimezoneOffset();
  const local = new Date(ms + minutes * 60_000).toISOString().replace(/(\.000)?Z$/, "");
  const twoDigits = (value: number): string => String(Math.floor(value)).padStart(2, "0");
  const offset = `${minutes < 0 ? "-" : "+"}${twoDigits(Math.abs(minutes) / 60)}:${twoDigits(Math.abs(minutes) % 60)}`;
  return `${local}${offset} (${Intl.DateTimeFormat().resolvedOptions().timeZone})`;
}
