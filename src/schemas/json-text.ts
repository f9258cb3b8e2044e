// Formats JSON without parsing its values. JSON.parse would lose digits of long numbers and the
// order of numeric keys.

import { ARRAY, ARRAY_END, BACKSLASH, COLON, COMMA, OBJECT, OBJECT_END, QUOTE } from "./json-codes.ts";

/** Deeper levels get no more indentation, which would otherwise grow with the square of the text's length. */
const MAX_INDENT_LEVELS = 64;
const WORD = /[^\s"{}[\]:,]+/y;

/**
 * Indents JSON by two spaces and leaves its tokens unchanged. Returns null if the text is not JSON.
 */
export function indentJson(text: string): string | null {
  if (!isJson(text)) return null;
  const parts: string[] = [];
  let depth = 0;
  let isJustOpened = false;
  const newLine = (): number => parts.push(`\n${"  ".repeat(Math.min(depth, MAX_INDENT_LEVELS))}`);
  for (const token of tokenize(text)) {
    if (token === "{" || token === "[") {
      parts.push(token);
      depth++;
      newLine();
    } else if (token === "}" || token === "]") {
      depth--;
      if (isJustOpened) parts.pop();
      else newLine();
      parts.push(token);
    } else if (token === ",") {
      parts.push(token);
      newLine();
    } else if (token === ":") {
      parts.push(": ");
    } else {
      parts.push(token);
    }
    isJustOpened = token === "{" || token === "[";
  }
  return parts.join("");
}

/** One line of indented JSON. */
export interface JsonLine {
  readonly indent: string;
  /** Name of the member in quotation marks; "" if the line has none. */
  readonly name: string;
  readonly value: string;
  readonly kind: "string" | "literal" | "bracket";
  readonly comma: string;
  /** Index of the line that closes the object or array; null if this line opens none. */
  readonly closedAt: number | null;
}

/** Splits the result of `indentJson` into lines, and each line into its parts. */
export function indentedLines(indented: string): JsonLine[] {
  const lines: JsonLine[] = [];
  const opened: number[] = [];
  for (const line of indented.split("\n")) {
    const tokens = [...tokenize(line)];
    const name = tokens[1] === ":" ? tokens.splice(0, 2)[0] : "";
    const comma = tokens.at(-1) === "," ? (tokens.pop() as string) : "";
    const value = tokens.join("");
    if (value === "{" || value === "[") opened.push(lines.length);
    const start = value === "}" || value === "]" ? opened.pop() : undefined;
    if (start !== undefined) lines[start] = { ...lines[start], closedAt: lines.length };
    const kind = value.startsWith('"') ? "string" : /^[[\]{}]/.test(value) ? "bracket" : "literal";
    lines.push({ indent: line.slice(0, line.search(/\S/)), name, value, kind, comma, closedAt: null });
  }
  return lines;
}

/** Removes the spaces and line breaks between the tokens of valid JSON. */
export function compactJson(text: string): string {
  return /[ \n\r\t]/.test(text) ? replaceOutsideStrings(text, isSpaceCode, () => "") : text;
}

/** Converts JSON numbers that JavaScript cannot represent to strings, and removes the spaces between tokens. */
export function quoteLongNumbers(text: string): string {
  const isWordCode = (code: number): boolean => code !== QUOTE && !isSpaceCode(code) && !isPunctuation(code);
  return replaceOutsideStrings(compactJson(text), isWordCode, (word) =>
    /^[-\d]/.test(word) && !isRepresentable(word) ? `"${word}"` : word,
  );
}

/** Replaces each run of characters that is outside of strings and passes `isPart`. */
function replaceOutsideStrings(
  text: string,
  isPart: (code: number) => boolean,
  replace: (run: string) => string,
): string {
  let result = "";
  let copied = 0;
  for (let at = 0; at < text.length;) {
    const from = at;
    const code = text.charCodeAt(at);
    at = code === QUOTE ? endOfString(text, at) : at + 1;
    if (code === QUOTE || !isPart(code)) continue;
    while (at < text.length && isPart(text.charCodeAt(at))) at++;
    const run = text.slice(from, at);
    const replacement = replace(run);
    if (replacement === run) continue;
    result += text.slice(copied, from) + replacement;
    copied = at;
  }
  return result + text.slice(copied);
}

/**
 * Returns the members of an object by name, or the items of an array by index, as JSON without
 * whitespace. `text` must be an object or array.
 */
export function parseMembers(text: string): Map<string, string> {
  return new Map(listMembers(text));
}

/** Like `parseMembers`, but keeps the members whose names repeat. */
export function listMembers(text: string): [name: string, json: string][] {
  const members: [string, string][] = [];
  const isObject = text.trimStart().startsWith("{");
  let depth = 0;
  let name: string | null = null;
  /** Position at which the current member's value, or the whitespace before it, begins. */
  let from = 0;
  let hasSpaces = false;
  for (let at = 0, next = 0; at < text.length; at = next) {
    const code = text.charCodeAt(at);
    next = code === QUOTE ? endOfString(text, at) : at + 1;
    if (code === QUOTE) {
      if (isObject && name === null) name = parseName(text.slice(at, next));
    } else if (code === OBJECT || code === ARRAY) {
      if (depth++ === 0) from = next;
    } else if (code === COLON && depth === 1) from = next;
    else if (code === OBJECT_END || code === ARRAY_END ? --depth === 0 : code === COMMA && depth === 1) {
      const member = hasSpaces ? compactJson(text.slice(from, at)) : text.slice(from, at);
      if (member !== "") members.push([name ?? String(members.length), member]);
      name = null;
      from = next;
      hasSpaces = false;
    } else hasSpaces ||= isSpaceCode(code);
  }
  return members;
}

function parseName(json: string): string {
  return json.includes("\\") ? (JSON.parse(json) as string) : json.slice(1, -1);
}

export function describePosition(text: string, at: number): string {
  const before = text.slice(0, at);
  return `line ${before.split("\n").length}, column ${at - before.lastIndexOf("\n")}`;
}

function isSpaceCode(code: number): boolean {
  return code === 32 || code === 10 || code === 13 || code === 9;
}

function isPunctuation(code: number): boolean {
  return (
    code === COMMA || code === COLON || code === OBJECT || code === OBJECT_END || code === ARRAY || code === ARRAY_END
  );
}

export function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    // The parser throws if the text is not JSON.
    return false;
  }
}

/**
 * Returns whether a JavaScript number can hold the token. An integer must be a safe integer; any
 * other number only has to be finite.
 */
function isRepresentable(token: string): boolean {
  const value = Number(token);
  return /^-?\d+$/.test(token) ? Number.isSafeInteger(value) : Number.isFinite(value);
}

/** Yields the tokens of valid JSON. */
export function* tokenize(text: string): Generator<string> {
  for (let at = 0; at < text.length;) {
    const char = text[at];
    if (isSpaceCode(text.charCodeAt(at))) {
      at++;
      continue;
    }
    let token = char;
    if (char === '"') token = text.slice(at, endOfString(text, at));
    else if (!"{}[]:,".includes(char)) {
      WORD.lastIndex = at;
      token = WORD.exec(text)?.[0] ?? char;
    }
    yield token;
    at += token.length;
  }
}

/**
 * Returns the position after the string that starts at `from`. A regular expression would exhaust
 * the stack on a long string.
 */
export function endOfString(text: string, from: number): number {
  for (let quote = text.indexOf('"', from + 1); quote >= 0; quote = text.indexOf('"', quote + 1)) {
    let backslashes = 0;
    while (text.charCodeAt(quote - 1 - backslashes) === BACKSLASH) backslashes++;
    if (backslashes % 2 === 0) return quote + 1;
  }
  return text.length;
}
