import { ARRAY, ARRAY_END, BACKSLASH, OBJECT, OBJECT_END, QUOTE } from "./json-codes.ts";
import { endOfString, findRepeatedName } from "./json-text.ts";
import { type Json, JsonParser } from "./json-tree.ts";
import { MAX_NESTING } from "./limits.ts";
import { EncodingError } from "./typed-value.ts";

/** Matches every exponent that `JsonParser` rejects. V8 searches several times faster if the digits are spelled out. */
const LONG_EXPONENT = /\d[eE][\d+-]\d\d\d\d\d\d\d\d\d/;
/** Half of the digits that `JsonParser` allows in a row. A longer row has as many from some multiple of this position. */
const DIGIT_STRIDE = 500;
const MANY_DIGITS = new RegExp(`\\d{${DIGIT_STRIDE}}`, "y");

/**
 * The JSON text of one value. A codec parses it once, with `tree` or `plain`. Both throw the same
 * `EncodingError` if the text is invalid or exceeds a limit, and keep the last value of a name that repeats.
 */
export class JsonInput {
  private source: string | (() => string);
  private readonly knownTree: Json | undefined;
  /** Returns whether a name may repeat in the parsed text; null before it is parsed. */
  private hasRepeats: (() => boolean) | boolean | null = null;

  /** A caller that has the tree passes it too, with a function that prints the text on demand. */
  constructor(text: string | (() => string), tree?: Json) {
    this.source = text;
    this.knownTree = tree;
    if (tree !== undefined) this.hasRepeats = false;
  }

  get text(): string {
    if (typeof this.source !== "string") this.source = this.source();
    return this.source;
  }

  /** Returns the value with the digits of its numbers and the order of its keys. */
  tree(): Json {
    if (this.knownTree !== undefined) return this.knownTree;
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
    if (mayHaveLongNumber(this.text) || mayBeTooDeep(this.text)) this.tree();
    try {
      const value: unknown = JSON.parse(this.text);
      this.hasRepeats ??= () => countMembers(value) < countNameEnds(this.text);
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

function mayHaveLongNumber(text: string): boolean {
  for (let at = 0; at + DIGIT_STRIDE <= text.length; at += DIGIT_STRIDE) {
    MANY_DIGITS.lastIndex = at;
    if (MANY_DIGITS.test(text)) return true;
  }
  return LONG_EXPONENT.test(text);
}

function mayBeTooDeep(text: string): boolean {
  if (text.length <= 2 * MAX_NESTING || countUpTo(text, "{") + countUpTo(text, "[") <= MAX_NESTING) return false;
  let depth = 0;
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at);
    if (code === QUOTE) at = endOfString(text, at) - 1;
    else if (code === ARRAY_END || code === OBJECT_END) depth--;
    else if ((code === ARRAY || code === OBJECT) && ++depth > MAX_NESTING) return true;
  }
  return false;
}

/** Counts a character, but stops above `MAX_NESTING`. */
function countUpTo(text: string, char: string): number {
  let count = 0;
  for (let at = text.indexOf(char); at >= 0 && count <= MAX_NESTING; at = text.indexOf(char, at + 1)) count++;
  return count;
}

/** Returns at least the number of members of all objects: that of the colons which follow an unescaped quote. */
function countNameEnds(text: string): number {
  let count = 0;
  for (let colon = text.indexOf(":"); colon >= 0; colon = text.indexOf(":", colon + 1)) {
    let at = colon - 1;
    while (text[at] <= " ") at--;
    const isEscaped = text.charCodeAt(at - 1) === BACKSLASH && text.charCodeAt(at - 2) !== BACKSLASH;
    if (text.charCodeAt(at) === QUOTE && !isEscaped) count++;
  }
  return count;
}

function countMembers(value: unknown): number {
  if (typeof value !== "object" || value === null) return 0;
  let count = 0;
  if (Array.isArray(value)) for (const each of value) count += countMembers(each);
  else for (const name in value) count += 1 + countMembers((value as Record<string, unknown>)[name]);
  return count;
}
