// Parses and prints JSON without losing the digits of numbers or the order of keys.
import { ARRAY, ARRAY_END, BACKSLASH, COLON, COMMA, OBJECT, OBJECT_END, QUOTE } from "./json-codes.ts";
import { endOfString } from "./json-text.ts";
import { checkNesting, type PartCount, SchemaError } from "./limits.ts";

export class JsonNumber {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }

  get isInteger(): boolean {
    return !/[.eE]/.test(this.text);
  }

  get value(): number {
    return Number(this.text);
  }
}

export type JsonObject = Map<string, Json>;
export type Json = null | boolean | string | JsonNumber | Json[] | JsonObject;

interface JsonOptions {
  readonly parts?: PartCount;
  readonly allowsComments?: boolean;
  readonly ignoresTrailingText?: boolean;
}

/** Recent names, by their place and first characters. A `Map` takes such a string without hashing it again. */
const KEPT_NAMES: string[] = new Array(512).fill("");
/** A name is a slice, which keeps its whole text in memory. */
const MAX_KEPT_TEXT_CHARS = 16 * 1024;
export const MAX_DIGITS = 1000;
export const MAX_EXPONENT_DIGITS = 9;
/** Length from which `JSON.parse` checks a string faster than a loop does. */
const NATIVE_STRING_CHARS = 80;
/** The result of `codeAt` at the end of the text. */
const END = -1;
const SPACE = 32;
const PLUS = 43;
const MINUS = 45;
const POINT = 46;
const SLASH = 47;
const ZERO = 48;
const NINE = 57;

/** Parses JSON. Throws a `SchemaError` with the position if it is invalid or nested too deeply. */
export function parseJsonTree(text: string, options?: JsonOptions): Json {
  return new JsonParser(text, options).parse();
}

export class JsonParser {
  /** Whether an object had a name twice. The name keeps its first position and gets the last value. */
  hasRepeatedName = false;
  private readonly text: string;
  private readonly options: JsonOptions | undefined;
  private at = 0;

  constructor(text: string, options?: JsonOptions) {
    this.text = text;
    this.options = options;
  }

  parse(): Json {
    const value = this.readValue(0);
    if (!this.options?.ignoresTrailingText && this.peek() !== END) throw this.unexpected("the end");
    return value;
  }

  private readValue(depth: number): Json {
    checkNesting(depth);
    this.options?.parts?.add();
    const code = this.peek();
    if (code === QUOTE) return this.readString();
    if (code === OBJECT) return this.readObject(depth + 1);
    if (code === ARRAY) return this.readArray(depth + 1);
    if (code <= NINE) return this.readNumber();
    if (this.acceptWord("true")) return true;
    if (this.acceptWord("false")) return false;
    if (this.acceptWord("null")) return null;
    throw this.unexpected("a JSON value");
  }

  private readObject(depth: number): JsonObject {
    const members: JsonObject = new Map();
    this.at++;
    if (this.accept(OBJECT_END)) return members;
    let count = 0;
    do {
      if (this.peek() !== QUOTE) throw this.unexpected("a string");
      const name = this.readName(depth * 53 + count);
      if (!this.accept(COLON)) throw this.unexpected("a colon");
      members.set(name, this.readValue(depth));
      count++;
    } while (this.accept(COMMA));
    if (!this.accept(OBJECT_END)) throw this.unexpected("a comma or }");
    if (count > members.size) this.hasRepeatedName = true;
    return members;
  }

  private readArray(depth: number): Json[] {
    const items: Json[] = [];
    this.at++;
    if (this.accept(ARRAY_END)) return items;
    do items.push(this.readValue(depth));
    while (this.accept(COMMA));
    if (!this.accept(ARRAY_END)) throw this.unexpected("a comma or ]");
    return items;
  }

  /** Like `readString`, but reuses a name that was recently at the same `place`. */
  private readName(place: number): string {
    const { text } = this;
    const from = this.at + 1;
    const slot = ((place * 31 + this.codeAt(from)) * 31 + this.codeAt(from + 1)) & (KEPT_NAMES.length - 1);
    const kept = KEPT_NAMES[slot];
    const end = from + kept.length;
    if (this.codeAt(end) === QUOTE && text.slice(from, end) === kept) {
      this.at = end + 1;
      return kept;
    }
    const name = this.readString();
    const hasEscapes = name.length < this.at - from - 1;
    if (!hasEscapes && text.length <= MAX_KEPT_TEXT_CHARS) KEPT_NAMES[slot] = name;
    return name;
  }

  private readString(): string {
    const { text, at: from } = this;
    for (let at = from + 1, limit = Math.min(text.length, at + NATIVE_STRING_CHARS); at < limit; at++) {
      const code = text.charCodeAt(at);
      if (code === QUOTE) {
        this.at = at + 1;
        return text.slice(from + 1, at);
      }
      if (code === BACKSLASH || code < SPACE) break;
    }
    const end = endOfString(text, from);
    try {
      const value = JSON.parse(text.slice(from, end)) as string;
      this.at = end;
      return value;
    } catch {
      throw this.unexpected("a valid string");
    }
  }

  /** Reads the longest valid number. The caller rejects what follows it, such as further digits. */
  private readNumber(): JsonNumber {
    const from = this.at;
    const whole = this.codeAt(from) === MINUS ? from + 1 : from;
    let end = this.codeAt(whole) === ZERO ? whole + 1 : this.endOfDigits(whole, MAX_DIGITS, whole);
    if (end === whole) throw this.unexpected("a JSON value");
    if (this.codeAt(end) === POINT) end = this.endOfDigits(end + 1, MAX_DIGITS, end);
    if (end < this.text.length && (this.text[end] === "e" || this.text[end] === "E")) {
      const sign = this.codeAt(end + 1);
      end = this.endOfDigits(end + (sign === PLUS || sign === MINUS ? 2 : 1), MAX_EXPONENT_DIGITS, end);
    }
    this.at = end;
    return new JsonNumber(this.text.slice(from, end));
  }

  /** Returns the position after at most `max` digits, or `otherwise` if there is no digit at `from`. */
  private endOfDigits(from: number, max: number, otherwise: number): number {
    const { text } = this;
    let at = from;
    for (const limit = Math.min(text.length, from + max); at < limit; at++) {
      const code = text.charCodeAt(at);
      if (code < ZERO || code > NINE) break;
    }
    return at === from ? otherwise : at;
  }

  private acceptWord(word: string): boolean {
    if (!this.text.startsWith(word, this.at)) return false;
    this.at += word.length;
    return true;
  }

  private accept(code: number): boolean {
    if (this.peek() !== code) return false;
    this.at++;
    return true;
  }

  /** Skips spaces and comments, and returns the code of the next character. */
  private peek(): number {
    const code = this.codeAt(this.at);
    return code > SPACE && code !== SLASH ? code : this.skipSpaces();
  }

  private skipSpaces(): number {
    for (;;) {
      const { text, at } = this;
      const code = this.codeAt(at);
      if (code === SPACE || code === 10 || code === 13 || code === 9) this.at++;
      else if (code === SLASH && this.options?.allowsComments && endOfComment(text, at) > at)
        this.at = endOfComment(text, at);
      else return code;
    }
  }

  private codeAt(at: number): number {
    return at < this.text.length ? this.text.charCodeAt(at) : END;
  }

  private unexpected(expected: string): SchemaError {
    const { text, at } = this;
    const found = at < text.length ? JSON.stringify(text.slice(at, at + 12)) : "the end";
    return new SchemaError(`expected ${expected} at ${describePosition(text, at)}, but found ${found}`);
  }
}

/** Returns the position after the comment at `at`, or `at` if no complete comment starts there. */
export function endOfComment(text: string, at: number): number {
  if (text.startsWith("//", at)) return text.indexOf("\n", at) + 1 || text.length;
  const close = text.startsWith("/*", at) ? text.indexOf("*/", at + 2) : -1;
  return close < 0 ? at : close + 2;
}

export function describePosition(text: string, at: number): string {
  const before = text.slice(0, at);
  return `line ${before.split("\n").length}, column ${at - before.lastIndexOf("\n")}`;
}

/** Prints JSON without spaces, with the escapes of Java's Jackson. */
export function printJson(value: Json, printNumber = (number: JsonNumber): string => number.text): string {
  if (value instanceof JsonNumber) return printNumber(value);
  if (Array.isArray(value)) return `[${commaSeparated(value.map((each) => printJson(each, printNumber)))}]`;
  if (value instanceof Map)
    return `{${commaSeparated(Array.from(value, ([name, each]) => `${printJson(name)}:${printJson(each, printNumber)}`))}}`;
  const text = JSON.stringify(value);
  if (!text.includes("\\u")) return text;
  return text.replace(/\\(?:u(\w{4})|.)/g, (all, code?: string) => (code ? `\\u${code.toUpperCase()}` : all));
}

/** Like `join`, which would copy a long text again at each level of nesting. */
function commaSeparated(items: readonly string[]): string {
  return items.length === 0 ? "" : items.reduce((text, each) => `${text},${each}`);
}

/** Returns a copy in which the keys of all objects are sorted. */
export function withSortedKeys<T extends Json>(value: T): T {
  if (Array.isArray(value)) return value.map(withSortedKeys) as T;
  if (!(value instanceof Map)) return value;
  return new Map([...value.keys()].sort().map((name) => [name, withSortedKeys(value.get(name) as Json)])) as T;
}

/** Returns a value for an error message, truncated if it is long. */
export function describeJson(value: Json | undefined): string {
  const text = value === undefined ? "missing" : printJson(value);
  return text.length > 60 ? `${text.slice(0, 60)}…` : text;
}

/** Returns the error for a part of a schema that has the wrong form. */
export function invalid(what: string, value: Json | undefined, expected: string): SchemaError {
  return new SchemaError(`${what} is ${describeJson(value)}; expected ${expected}`);
}

export function requireStrings(value: Json | undefined, what: string): string[] {
  if (Array.isArray(value) && value.every((each) => typeof each === "string")) return value;
  throw invalid(what, value, "a list of strings");
}
