import { ExitCode, Failure } from "../runtime/failure.js";

const TIME_FORMAT = /^(\d{4})-(\d\d)-(\d\d)(?:[T ](\d\d):(\d\d)(?::(\d\d)(?:\.(\d{1,9}))?)?(Z|[+-]\d\d:?\d\d)?)?$/;

/**
 * Returns a parser for times on the command line. The parser returns ms since 1970. A time without
 * a zone is local, and a date alone means the start of that day.
 */
export function timeParser(option: string, advice = "Use the form 2026-01-31T12:00:00Z."): (text: string) => number {
  return (text) => {
    const found = TIME_FORMAT.exec(text);
    const invalidTime = (why: string): Failure => new Failure(`${option} ${text}: ${why}.`, advice, ExitCode.usage);
    if (found === null) throw invalidTime("invalid time");
    const [year, month, day, hour, minute, second] = found.slice(1, 7).map((word) => Number(word ?? 0));
    // JavaScript rolls an out-of-range day or hour over into a later date, so a changed date
    // reveals an invalid time.
    const asUtc = new Date(Date.UTC(year, month - 1, day, hour, minute, second));
    const isReal =
      asUtc.getUTCMonth() === month - 1 && asUtc.getUTCDate() === day && hour < 24 && minute < 60 && second < 60;
    if (!isReal) throw invalidTime("this day or hour does not exist");
    const ms = Math.floor(Number(`0.${found[7] ?? 0}`) * 1000);
    const zone = found[8];
    if (zone === undefined) return new Date(year, month - 1, day, hour, minute, second, ms).getTime();
    const [, sign, hours, minutes] = /^([+-])(\d\d):?(\d\d)$/.exec(zone) ?? ["", "+", "0", "0"];
    return asUtc.getTime() + ms - (sign === "-" ? -1 : 1) * (Number(hours) * 60 + Number(minutes)) * 60_000;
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
