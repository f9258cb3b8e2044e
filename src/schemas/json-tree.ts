// JSON with the digits of its numbers and the order of its keys.
import { SchemaError } from "./limits.ts";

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
