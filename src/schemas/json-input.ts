import { ARRAY, ARRAY_END, COLON, COMMA, OBJECT, OBJECT_END, QUOTE } from "./json-codes.ts";
import { endOfString, findRepeatedName } from "./json-text.ts";
import { type Json, JsonParser } from "./json-tree.ts";
import { MAX_NESTING } from "./limits.ts";
import { EncodingError } from "./typed-value.ts";

/** Numbers of digits from which `JsonParser` may reject a number. */
const LONG_EXPONENT_DIGITS = 10;
const LONG_NUMBER_DIGITS = 1000;

/**
 * The JSON text of one value. A codec parses it once, with `tree` or `plain`. Both throw the same
 * `EncodingError` if the text is invalid or exceeds a limit, and keep the last value of a name that repeats.
 */
export class JsonInput {
  readonly text: string;
  /** Returns whether a name repeats in the parsed text; null before it is parsed. */
  private hasRepeats: (() => boolean) | boolean | null = null;

  constructor(text: string) {
    this.text = text;
  }

  /** Returns the value with the digits of its numbers and the order of its keys. */
  tree(): Json {
    const parser = new JsonParser(this.text);
    try {
      const value = parser.parse();
      this.hasRepeats = parser.hasRepeatedName;
      return value;
    } catch (error) {
      throw new EncodingError(`Invalid JSON: ${(error as Error).message}.`);
    }
  }

  /** Returns the result of `JSON.parse`, in which long numbers are rounded. */
  plain(): unknown {
    const written = countWrittenMembers(this.text);
    if (written < 0) this.tree();
    try {
      const value: unknown = JSON.parse(this.text);
      this.hasRepeats ??= () => countMembers(value) < written;
      return value;
    } catch (error) {
      // Our parser's error has a line and a column.
      this.tree();
      throw error;
    }
  }

  /** Returns the first name that occurs twice in one object of valid text; null if there is none. */
  repeatedName(): string | null {
    const { hasRepeats } = this;
    return (typeof hasRepeats === "function" ? hasRepeats() : hasRepeats) === false
      ? null
      : findRepeatedName(this.text);
  }
}

/** Counts the members of all objects. Returns −1 if the text may exceed a limit of `JsonParser`. */
function countWrittenMembers(text: string): number {
  let members = 0;
  let depth = 0;
  let digitsLeft = LONG_NUMBER_DIGITS;
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at);
    if (code === QUOTE) at = endOfString(text, at) - 1;
    else if (code >= 48 && code <= 57) {
      if (--digitsLeft === 0) return -1;
    } else if (code === COLON) members++;
    else if (code === ARRAY || code === OBJECT) {
      if (++depth > MAX_NESTING) return -1;
    } else if (code === ARRAY_END || code === OBJECT_END) depth--;
    else if (code === 101 || code === 69) digitsLeft = LONG_EXPONENT_DIGITS;
    else if (code === COMMA) digitsLeft = LONG_NUMBER_DIGITS;
  }
  return members;
}

function countMembers(value: unknown): number {
  if (typeof value !== "object" || value === null) return 0;
  let count = 0;
  if (Array.isArray(value)) for (const each of value) count += countMembers(each);
  else for (const name in value) count += 1 + countMembers((value as Record<string, unknown>)[name]);
  return count;
}
