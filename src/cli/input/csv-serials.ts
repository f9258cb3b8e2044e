import { ExitCode, Failure } from "../../runtime/failure.ts";

/** What a number in a date column counts from: a spreadsheet's first day, or 1970 as in Avro. */
export const DATE_SYSTEMS = ["1900", "1904", "1970"] as const;
export type DateSystem = (typeof DATE_SYSTEMS)[number];

const SECONDS_PER_DAY = 86_400;
/** Serial number of 1970-01-01. */
const EPOCH_SERIALS = { "1900": 25_569, "1904": 24_107 };
/** Serial numbers of 1900-03-01, before which spreadsheets disagree by a day, and of 10000-01-01. */
const [MIN_SERIAL_1900, END_SERIAL_1900] = [61, 2_958_466];
/** Serial number of 1990-01-01. As days since 1970 it is in 2060, so from here on a serial number is more likely. */
const FIRST_LIKELY_SERIAL = 32_874;
const ADVICE =
  "For a spreadsheet's serial numbers, use --date-system 1900. To count from 1970, use --date-system 1970.";

/** Reads plain numbers in the columns for dates and times. */
export class CsvSerials {
  private readonly system: DateSystem | undefined;
  private readonly onDoubt: (column: string, text: string) => void;

  constructor(system: DateSystem | undefined, onDoubt: (column: string, text: string) => void) {
    this.system = system;
    this.onDoubt = onDoubt;
  }

  /**
   * Returns a serial number in ISO 8601 without a time zone, and any other cell unchanged. Throws a
   * `Failure` if a number probably does not count from 1970, and no system was given.
   */
  read(text: string, column: string, kind: "date" | "time" | "instant" | "local"): string {
    const { system } = this;
    if (system === "1970" || !/^-?\d+([.,]\d+)?$/.test(text)) return text;
    const what = `${column} is ${text}, which`;
    if (system !== undefined) {
      const written = kind === "time" ? timeOfSerial(text) : dateOfSerial(text, system);
      if (written !== undefined) return written;
      const expected = kind === "time" ? "a fraction of a day" : `a date in the ${system} date system`;
      throw new Failure(`${what} is not ${expected}.`, "", ExitCode.usage);
    }
    if (kind === "time") {
      if (/^0[.,]/.test(text) && timeOfSerial(text) !== undefined)
        throw new Failure(
          `${what} is ${timeOfSerial(text)} in a spreadsheet.`,
          "Use --date-system 1900.",
          ExitCode.usage,
        );
      if (/^([01]\d|2[0-3])([0-5]\d){1,2}$/.test(text))
        this.onDoubt(column, `${what} counts from midnight. If it is a time of day, write it with colons.`);
    } else if (/^\d{5}([.,]|$)/.test(text)) {
      const days = Number(text);
      const counted = kind === "date" && Number.isInteger(days) ? isoOf(days * SECONDS_PER_DAY * 1000) : "1970-01-01";
      const readings = `${dateOfSerial(text, "1900")} in a spreadsheet`;
      const doubt = Number.isInteger(days) ? `${readings}, but ${counted} if it counts from 1970` : readings;
      if (kind !== "date" || !Number.isInteger(days) || days >= FIRST_LIKELY_SERIAL)
        throw new Failure(`${what} is ${doubt}.`, ADVICE, ExitCode.usage);
      this.onDoubt(column, `${what} is read as ${counted}. If it is ${readings}, use --date-system 1900.`);
    } else if (/^(19|20)\d\d(0[1-9]|1[0-2])[0-3]\d(\d{4}|\d{6})?$/.test(text)) {
      const advice = "If it begins with a year, write it like 2026-01-31.";
      // Twelve such digits are also the milliseconds of a day in 1976.
      if (text.length === 12) this.onDoubt(column, `${what} counts from 1970. ${advice}`);
      else
        throw new Failure(
          `${what} looks like a date without separators.`,
          `${advice} To count from 1970, use --date-system 1970.`,
          ExitCode.usage,
        );
    }
    return text;
  }
}

function dateOfSerial(text: string, system: keyof typeof EPOCH_SERIALS): string | undefined {
  const ms = millisecondsOf(text) - EPOCH_SERIALS[system] * SECONDS_PER_DAY * 1000;
  const serial1900 = ms / 1000 / SECONDS_PER_DAY + EPOCH_SERIALS["1900"];
  return text.startsWith("-") || serial1900 < MIN_SERIAL_1900 || serial1900 >= END_SERIAL_1900 ? undefined : isoOf(ms);
}

function timeOfSerial(text: string): string | undefined {
  const ms = millisecondsOf(text);
  return ms >= 0 && ms < SECONDS_PER_DAY * 1000 ? new Date(ms).toISOString().slice(11, 23) : undefined;
}

/** Converts days to ms. Fewer than eight decimals cannot state a millisecond, so they are rounded to seconds. */
function millisecondsOf(days: string): number {
  const seconds = Number(days.replace(",", ".")) * SECONDS_PER_DAY;
  return /[.,]\d{8}/.test(days) ? Math.round(seconds * 1000) : Math.round(seconds) * 1000;
}

function isoOf(ms: number): string {
  return new Date(ms).toISOString().replace(/(T00:00:00)?\.000Z$|Z$/, "");
}
