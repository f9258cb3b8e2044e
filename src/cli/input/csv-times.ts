import { ExitCode, Failure } from "../../runtime/failure.ts";
import { parseIsoDate } from "../../schemas/iso-times.ts";

export const DATE_ORDERS = ["dmy", "mdy"] as const;
export type DateOrder = (typeof DATE_ORDERS)[number];

const TIME = /(?:^|T|,? )(\d\d?):(\d\d)(?::(\d\d)(?:[.,](\d+))?)?\s?([AP]M)? ?(Z|UTC|GMT|[+-]\d\d(?::?\d\d)?)?$/i;
const MONTHS = "january february march april may june july august september october november december".split(" ");
const ORDER_ADVICE = "Use --date-order dmy or --date-order mdy.";
const MS_PER_DAY = 86_400_000;

/** Rewrites the dates and times of a table in ISO 8601. A date such as 25/01/2026 reveals the order of day and month. */
export class CsvTimes {
  private readonly given: DateOrder | undefined;
  private readonly zone: Intl.DateTimeFormat | undefined;
  private readonly seen = new Set<DateOrder>();
  private readonly onShortYear: (text: string) => void;
  /** The first date that was read in the order that earlier ones had revealed. */
  private inferred: string | undefined;

  constructor(given: DateOrder | undefined, timeZone: string | undefined, onShortYear: (text: string) => void) {
    this.given = given;
    this.onShortYear = onShortYear;
    this.zone =
      timeZone === undefined ? undefined : new Intl.DateTimeFormat("en", { timeZone, timeZoneName: "longOffset" });
  }

  /** Returns undefined if the cell is not of this kind. Throws a `Failure` if it is ambiguous. */
  read(text: string, column: string, kind: "date" | "time" | "instant" | "local"): string | undefined {
    const what = `${column} is ${JSON.stringify(text)}`;
    const found = TIME.exec(text);
    const [, hours = "0", minutes = "00", seconds = "00", fraction, half, zone] = found ?? [];
    if (half !== undefined && (Number(hours) < 1 || Number(hours) > 12)) return undefined;
    const hour = half === undefined ? Number(hours) : (Number(hours) % 12) + (/p/i.test(half) ? 12 : 0);
    const time = `${twoDigits(hour)}:${minutes}:${seconds}${fraction === undefined ? "" : `.${fraction}`}`;
    if (hour > 23 || (zone !== undefined && kind !== "instant")) return undefined;
    if (kind === "time") return found?.index === 0 ? time : undefined;
    const date = this.readDate(text.slice(0, found?.index), what);
    if (date === undefined) return undefined;
    if (kind === "date") return /^[0:.]+$/.test(time) ? date : undefined;
    const local = `${date}T${time}`;
    if (kind === "local") return local;
    if (zone === undefined) return this.withOffset(local, what);
    return /^[+-]/.test(zone) ? `${local}${zone.slice(0, 3)}:${zone.length > 3 ? zone.slice(-2) : "00"}` : `${local}Z`;
  }

  private readDate(text: string, what: string): string | undefined {
    const parts = text.split(/[-/., ]+/);
    if (parts.length !== 3) return undefined;
    const [first, second, last] = parts;
    if (first.length === 4 && /^\d/.test(first)) return isoDate(first, second, last);
    // With hyphens, two digits at the start may be the year.
    const isShort = /^\d\d$/.test(last) && !/^\d+-\d+-/.test(text);
    const third = isShort ? `${Number(last) < 30 ? 20 : 19}${last}` : last;
    if (isShort)
      this.onShortYear(`${what}, which is read as a date in ${third}. Years with two digits are 1930 to 2029.`);
    const [dmy, mdy] = [isoDate(third, second, first), isoDate(third, first, second)];
    if (/[a-z]/i.test(text) || dmy === mdy) return dmy ?? mdy;
    // Only dates that begin with the day are written with dots.
    const order = this.given ?? (text.includes(".") ? "dmy" : undefined);
    if (order !== undefined) return order === "dmy" ? dmy : mdy;
    if (dmy === undefined || mdy === undefined) {
      this.seen.add(dmy === undefined ? "mdy" : "dmy");
      if (this.seen.size === 1 || this.inferred === undefined) return dmy ?? mdy;
      const earlier = `${JSON.stringify(this.inferred)} was read in the other order`;
      throw new Failure(`${what}, but the earlier date ${earlier}.`, ORDER_ADVICE, ExitCode.usage);
    }
    if (this.seen.size !== 1)
      throw new Failure(`${what}, which may be ${dmy} or ${mdy}.`, ORDER_ADVICE, ExitCode.usage);
    this.inferred ??= text;
    return this.seen.has("dmy") ? dmy : mdy;
  }

  /** Adds the offset that the table's time zone has at a local time. */
  private withOffset(local: string, what: string): string | undefined {
    const { zone } = this;
    if (zone === undefined)
      throw new Failure(
        `${what}, which has no time zone.`,
        "Name one, for example --time-zone UTC or --time-zone Europe/Berlin.",
        ExitCode.usage,
      );
    const ms = Date.parse(`${local}Z`);
    if (Number.isNaN(ms)) return undefined;
    const offsetAt = (at: number): string => /[+-]\d\d:\d\d/.exec(zone.format(at))?.[0] ?? "+00:00";
    const fitting = [...new Set([offsetAt(ms - MS_PER_DAY), offsetAt(ms + MS_PER_DAY)])].filter(
      (offset) => offsetAt(Date.parse(local + offset)) === offset,
    );
    if (fitting.length === 1) return local + fitting[0];
    const problem = fitting.length === 0 ? "does not exist" : "occurs twice";
    throw new Failure(
      `${what}, which ${problem} in this time zone, because the clocks change.`,
      "Add an offset to it, such as +01:00.",
      ExitCode.usage,
    );
  }
}

/** Returns undefined if there is no such date. The month may be an English name, or its beginning. */
function isoDate(year: string, month: string, day: string): string | undefined {
  const named = month.length < 3 ? -1 : MONTHS.findIndex((name) => name.startsWith(month.toLowerCase()));
  const date = `${year}-${twoDigits(named < 0 ? month : named + 1)}-${twoDigits(day)}`;
  return parseIsoDate(date) === undefined ? undefined : date;
}

function twoDigits(value: number | string): string {
  return String(value).padStart(2, "0");
}
