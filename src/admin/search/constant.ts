import { NANOS_PER_DAY } from "../../schemas/iso-times.ts";
import { type Comparison, isMethod, JSON_NUMBER, pathText } from "./condition.ts";
import { compareDecimals, DECIMAL, parseTime, type Time } from "./scalars.ts";
import { type Doubt, isDoubt, type Verdict } from "./verdict.ts";

/** Negative if the value is below the constant, and NaN if they are unequal without an order. */
type Order = number | Doubt;

const BOOLEAN = /^(true|false)$/i;
const NOT_FINITE = /^(NaN|-?Infinity)$/;
/** The usual form of an enum's symbols. */
const SYMBOL = /^[A-Z][A-Z\d_]+$/;
const UUID = /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/i;
export const BYTES = /^0x([\da-f]{2})*$/;
const DATE_PREFIX = /^\d{4}(-\d\d(-\d\d[T ]\d\d)?)?$/;
export const NOT_ASCII = /\P{ASCII}/u;
const HAS_BYTES = 'has bytes. Write them as "0x00ff".';
const EXAMPLES = { date: "2026-01-31T12:00:00Z", "time of day": "09:30:00", duration: "1.5s" };

/** The right side of a comparison, which is read as whatever the value on the left is. It treats != as ==. */
export class Constant {
  readonly isMethod: boolean;
  /** Whether the constant is a year or a compact date in quotation marks, which also reads as a number. */
  readonly mayBeDate: boolean;
  private readonly comparison: Comparison;
  private readonly number: number | null;
  private readonly time: Time | null;
  private readonly isEquality: boolean;
  private readonly field: string;

  constructor(comparison: Comparison) {
    const { text, operator, path } = comparison;
    this.isMethod = isMethod(operator);
    this.mayBeDate = typeof comparison.value === "string" && /^\d{4}(\d{4})?$/.test(text);
    this.comparison = comparison;
    this.number = DECIMAL.test(text) || NOT_FINITE.test(text) ? Number(text) : null;
    this.time = parseTime(text);
    this.isEquality = !/^[<>]/.test(operator);
    this.field = pathText(path.root, path.steps);
  }

  /** Tests a JSON value. For a number, `digits` returns its exact text, which is expensive. */
  test(value: unknown, digits: () => string): Verdict {
    const { operator, value: wanted, text } = this.comparison;
    if (value === null || wanted === null) return value === wanted && !isMethod(operator);
    if (Array.isArray(value)) return this.doubt(`is a list. \`${this.field}[*]\` tests its items.`);
    if (typeof value === "object") {
      const example = pathText(this.field, [Object.keys(value)[0]?.slice(0, 60) ?? "NAME"]);
      return this.doubt(`is an object. Compare one of its fields, such as \`${example}\`.`);
    }
    if (isMethod(operator)) {
      const whole = typeof value === "number" ? digits() : String(value);
      return whole[operator](text) || (this.encodingDoubt(whole) ?? false);
    }
    if (typeof value === "number") return this.holds(this.orderOfNumber(value, digits));
    return this.holds(typeof value === "string" ? this.orderOfText(value) : this.orderOfBoolean(String(value)));
  }

  /** Tests a whole key, value or header. These have no type, so text of another kind is simply unequal. */
  testUntyped(text: string): Verdict {
    const verdict = this.test(text, String);
    return isDoubt(verdict) && this.isEquality && this.time === null ? false : verdict;
  }

  /** Tests a value whose schema says that it is bytes, which `hex` shows like 0x00ff. */
  testBytes(hex: string): Verdict {
    const { operator, value, text } = this.comparison;
    if (value === null) return false;
    const wanted = text.toLowerCase();
    // A string can look like bytes, so a match of the text counts too.
    if (!BYTES.test(wanted)) return (isMethod(operator) && hex[operator](text)) || this.doubt(HAS_BYTES);
    if (!isMethod(operator)) return this.holds(hex === wanted ? 0 : hex < wanted ? -1 : 1);
    const spaced = (bytes: string): string => bytes.slice(2).replace(/../g, "$& ");
    return spaced(hex)[operator](spaced(wanted));
  }

  /** Tests the text of a value whose schema says that it is a time, a decimal or a UUID. */
  testLogical(text: string): Verdict {
    return this.test(DECIMAL.test(text) ? Number(text) : text, () => text);
  }

  /** Returns the doubt about `.length` of bytes, which would count the characters of their hexadecimal form. */
  lengthOfBytes(): Doubt {
    return this.doubt("belongs to bytes, or to text that looks like them, so its unit is not known.");
  }

  private holds(order: Order): Verdict {
    if (typeof order !== "number") return order;
    return !Number.isNaN(order) && this.comparison.operator.includes(order === 0 ? "=" : order < 0 ? "<" : ">");
  }

  private orderOfBoolean(value: string): Order {
    const { text } = this.comparison;
    if (!BOOLEAN.test(text)) return this.doubt(`is a boolean. Write \`${this.field} == true\`, or false.`);
    return value.toLowerCase() === text.toLowerCase() ? 0 : Number.NaN;
  }

  private orderOfNumber(value: number, digits: () => string): Order {
    const { number, time, comparison } = this;
    if (time?.kind === "date") {
      const ms = (time.instant ?? time.nanos) / 1_000_000n;
      return this.doubt(
        `is a number without a unit. Compare it with the days (${ms / 86_400_000n}), seconds (${ms / 1000n}), ms (${ms}) or µs (${ms * 1000n}) since 1970.`,
      );
    }
    if (number === null) return this.doubt("is a number. Compare it with one, such as 12.5.");
    // Rounding preserves the order, so only a tie needs the digits.
    if (value !== number) return value - number;
    const exact = digits();
    return DECIMAL.test(exact) && DECIMAL.test(comparison.text) ? compareDecimals(exact, comparison.text) : 0;
  }

  private orderOfText(value: string): Order {
    const { value: wanted, text } = this.comparison;
    if (value === text) return 0;
    if (typeof wanted === "boolean" && BOOLEAN.test(value)) return this.orderOfBoolean(value);
    if (BYTES.test(value) && !text.startsWith("0x")) return this.doubt(HAS_BYTES);
    const isPlainEquality = this.isEquality && typeof wanted === "string" && this.time === null;
    if (isPlainEquality) return this.encodingDoubt(value) ?? this.inequalityOf(value);
    if ((DECIMAL.test(value) || NOT_FINITE.test(value)) && (this.number !== null || /\d/.test(text)))
      return this.orderOfNumber(Number(value), () => value);
    const time = parseTime(value);
    if (time !== null && this.time?.kind === time.kind) return this.orderOfTime(time, this.time);
    const byText = value < text ? -1 : 1;
    if (time?.kind === "date" && typeof wanted === "string" && DATE_PREFIX.test(text)) return byText;
    if (time !== null) return this.doubt(`is a ${time.kind}. Compare it with one, such as "${EXAMPLES[time.kind]}".`);
    if (this.time !== null) return this.doubt(`is not a ${this.time.kind} like "${EXAMPLES[this.time.kind]}".`);
    if (DATE_PREFIX.test(text) && this.number === null && !/^\d{4}-\d\d/.test(value))
      return this.doubt(`is not a date like "${EXAMPLES.date}".`);
    if (typeof wanted === "string" && this.number === null) return byText;
    return this.doubt(`is text that is not a ${this.number === null ? "boolean" : "number"}.`);
  }

  /** Returns a doubt if text that does not fit might, if its letters were encoded as in the constant. */
  private encodingDoubt(value: string): Doubt | null {
    const { operator, text } = this.comparison;
    if (!NOT_ASCII.test(text)) return null;
    const [left, right] = [value.normalize(), text.normalize()];
    if (isMethod(operator) ? left[operator](right) : left === right)
      return this.doubt("has these letters in another Unicode form. --contains finds both forms.");
    return value.includes("\ufffd") ? this.doubt("is not UTF-8. --contains also reads Latin-1.") : null;
  }

  /** "1.10" and "1.1" are equal as prices, but not as versions. */
  private inequalityOf(value: string): Order {
    const { text } = this.comparison;
    if (SYMBOL.test(value) && value === text.toUpperCase()) return this.doubt(`is in capitals. Write "${value}".`);
    if (UUID.test(text) && value.toLowerCase() === text.toLowerCase())
      return this.doubt(`is this UUID in another letter case. Write "${value}".`);
    if (!JSON_NUMBER.test(text) || !JSON_NUMBER.test(value) || compareDecimals(value, text) !== 0) return Number.NaN;
    return this.doubt(
      `is the same number as "${text}", but other text. For a number, write ${text} without quotation marks.`,
    );
  }

  private orderOfTime(value: Time, wanted: Time): Order {
    if (wanted.instant !== undefined)
      return value.instant === undefined
        ? this.doubt("has no time zone. Compare it with a time without one.")
        : Number(value.instant - wanted.instant);
    const later = value.nanos - wanted.nanos;
    const isWithinDay = /^[\d-]{10}$/.test(this.comparison.text) && later > 0n && later < NANOS_PER_DAY;
    if (!this.isEquality || !isWithinDay) return Number(later);
    return this.doubt("has a time of day. For a whole day, use >= with its date and < with the next.");
  }

  private doubt(predicate: string): Doubt {
    return { reason: `\`${this.field}\` ${predicate}` };
  }
}
