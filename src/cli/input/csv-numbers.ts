import { ExitCode, Failure } from "../../runtime/failure.ts";

export const DECIMAL_MARKS = [".", ","] as const;
export type DecimalMark = (typeof DECIMAL_MARKS)[number];

/** Numbers by their decimal mark. The other mark, a space or an apostrophe may separate the thousands. */
const FORMS = {
  ".": /^(\d*|[1-9]\d{0,2}([,\s'’])\d{3}(?:\2\d{3})*)(?:\.(\d*))?(e[+-]?\d+)?$/i,
  ",": /^(\d*|[1-9]\d{0,2}([.\s'’])\d{3}(?:\2\d{3})*)(?:,(\d*))?(e[+-]?\d+)?$/i,
};
/** A number that is JSON already, and whose point cannot separate thousands. */
const PLAIN = /^-?(?:0|[1-9]\d*)(?:\.(?!\d{3}$)\d+)?$/;
const CURRENCY = /\s?\p{Sc}\s?/u;
const ACCOUNTING_ZERO = /^(\p{Sc}\s*-|-\s*\p{Sc})$/u;
const ADVICE = "Name the table's decimal mark: --decimal-mark . or --decimal-mark ,";

/** Reads the numbers of a table. Cells such as 12,5 reveal the decimal mark, which cells such as 1,234 need. */
export class CsvNumbers {
  private readonly given: DecimalMark | undefined;
  /** Whether 1.234 has a decimal point unless other cells show otherwise. */
  private readonly assumesPoint: boolean;
  private readonly seen = new Set<DecimalMark>();
  /** The first cell that either mark could have explained, and the mark with which it was read. */
  private assumed: { readonly text: string; readonly mark: DecimalMark } | undefined;
  /** The first currency symbol of each column. */
  private readonly currencies = new Map<string, string>();

  constructor(given: DecimalMark | undefined, assumesPoint: boolean) {
    this.given = given;
    this.assumesPoint = assumesPoint;
  }

  /** Returns the cell as a JSON number; undefined if it is not a number. Throws a `Failure` if it is ambiguous. */
  read(text: string, column: string, isInteger: boolean): string | undefined {
    if (PLAIN.test(text)) return text.includes(".") ? this.choose(text, column, text, undefined, isInteger) : text;
    if (ACCOUNTING_ZERO.test(text)) return "0";
    const [withPoint, withComma] = DECIMAL_MARKS.map((mark) => readWith(mark, text.replace(CURRENCY, "")));
    if (withPoint === undefined && withComma === undefined) return undefined;
    if (isInteger && isRounded(text))
      throw new Failure(
        `${describe(column, text)}, which a spreadsheet has probably rounded.`,
        "Format the column as text, or as a number without decimals, and save the table again.",
        ExitCode.usage,
      );
    const currency = CURRENCY.exec(text)?.[0].trim();
    if (currency !== undefined) {
      const first = this.currencies.get(column) ?? currency;
      if (first !== currency)
        throw new Failure(`${describe(column, text)}, but earlier values are in ${first}.`, "", ExitCode.usage);
      this.currencies.set(column, currency);
    }
    return withPoint === withComma ? withPoint : this.choose(text, column, withPoint, withComma, isInteger);
  }

  /** Chooses between the readings of a cell with a decimal point and with a decimal comma. */
  private choose(
    text: string,
    column: string,
    withPoint: string | undefined,
    withComma: string | undefined,
    isInteger: boolean,
  ): string | undefined {
    if (this.given !== undefined) {
      const number = this.given === "." ? withPoint : withComma;
      if (number !== undefined) return number;
      throw new Failure(
        `${describe(column, text)}; expected a number with the decimal mark "${this.given}".`,
        "",
        ExitCode.usage,
      );
    }
    if (withPoint === undefined || withComma === undefined) {
      const mark = withComma === undefined ? "." : ",";
      this.seen.add(mark);
      if (this.assumed === undefined || this.assumed.mark === mark) return withPoint ?? withComma;
      const earlier = `${JSON.stringify(this.assumed.text)} was read with a decimal ${mark === "," ? "point" : "comma"}`;
      throw new Failure(`${describe(column, text)}, but the earlier value ${earlier}.`, ADVICE, ExitCode.usage);
    }
    if (this.seen.size === 1) {
      this.assumed ??= { text, mark: this.seen.has(".") ? "." : "," };
      return this.seen.has(".") ? withPoint : withComma;
    }
    if (this.seen.size > 0 || !this.assumesPoint || isInteger || text.includes(","))
      throw new Failure(
        `${describe(column, text)}, which may be ${withPoint} or ${withComma}.`,
        ADVICE,
        ExitCode.usage,
      );
    this.assumed ??= { text, mark: "." };
    return withPoint;
  }
}

function describe(column: string, text: string): string {
  return `${column} is ${JSON.stringify(text)}`;
}

/** Spreadsheets save a number of twelve or more digits as they show it, such as 4.00638E+12. */
function isRounded(text: string): boolean {
  const [, fraction = "", exponent = "0"] = /^-?\d(?:[.,](\d+))?E\+(\d\d)$/.exec(text) ?? [];
  return Number(exponent) >= 11 && fraction.length < Number(exponent);
}

function readWith(mark: DecimalMark, cell: string): string | undefined {
  // Accountants write a negative number in brackets, or with the sign at its end.
  const text = cell.replace(/^\((.*)\)$|^(.*\d)-$/, "-$1$2");
  const [, whole = "", , fraction = "", exponent = ""] = FORMS[mark].exec(text.replace(/^[+−-]/, "")) ?? [];
  if (whole === "" && fraction === "") return undefined;
  const digits = whole.replace(/\D/g, "").replace(/^0+/, "") || "0";
  return `${/^[−-]/.test(text) ? "-" : ""}${digits}${fraction === "" ? "" : "."}${fraction}${exponent}`;
}
