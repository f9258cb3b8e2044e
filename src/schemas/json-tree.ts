// Parses and prints JSON without losing the digits of numbers or the order of keys.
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

const LITERAL = /true|false|null|-?(?:0|[1-9]\d{0,999})(?:\.\d{1,1000})?(?:[eE][+-]?\d{1,9})?/y;

/** Parses JSON. Throws a `SchemaError` with the position if it is invalid or nested too deeply. */
export function parseJsonTree(text: string, options: JsonOptions = {}): Json {
  let at = 0;

  function unexpected(expected: string): SchemaError {
    const found = at < text.length ? JSON.stringify(text.slice(at, at + 12)) : "the end";
    return new SchemaError(`expected ${expected} at ${describePosition(text, at)}, but found ${found}`);
  }

  function peek(): string | undefined {
    for (;;) {
      const char = text[at];
      if (char === " " || char === "\n" || char === "\r" || char === "\t") at++;
      else if (char === "/" && options.allowsComments && endOfComment(text, at) > at) at = endOfComment(text, at);
      else return char;
    }
  }

  function accept(char: string): boolean {
    if (peek() !== char) return false;
    at++;
    return true;
  }

  function readString(): string {
    if (peek() !== '"') throw unexpected("a string");
    const end = endOfString(text, at);
    try {
      const value = JSON.parse(text.slice(at, end)) as string;
      at = end;
      return value;
    } catch {
      throw unexpected("a valid string");
    }
  }

  function readItems(close: string, readItem: () => void): void {
    if (accept(close)) return;
    do readItem();
    while (accept(","));
    if (!accept(close)) throw unexpected(`a comma or ${close}`);
  }

  function readValue(depth: number): Json {
    checkNesting(depth);
    options.parts?.add();
    if (peek() === '"') return readString();
    if (accept("[")) {
      const items: Json[] = [];
      readItems("]", () => items.push(readValue(depth + 1)));
      return items;
    }
    if (accept("{")) {
      const members: JsonObject = new Map();
      readItems("}", () => {
        const name = readString();
        if (!accept(":")) throw unexpected("a colon");
        members.set(name, readValue(depth + 1));
      });
      return members;
    }
    LITERAL.lastIndex = at;
    const word = LITERAL.exec(text)?.[0];
    if (word === undefined) throw unexpected("a JSON value");
    at += word.length;
    return /^[tfn]/.test(word) ? (JSON.parse(word) as Json) : new JsonNumber(word);
  }

  const value = readValue(0);
  if (!options.ignoresTrailingText && peek() !== undefined) throw unexpected("the end");
  return value;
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
