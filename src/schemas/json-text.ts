// Formats JSON without parsing its values. JSON.parse would lose digits of long numbers and the
// order of numeric keys.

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
  return [...tokenize(text)].join("");
}

/** Converts JSON numbers that JavaScript cannot represent to strings. */
export function quoteLongNumbers(text: string): string {
  const parts: string[] = [];
  for (const token of tokenize(text)) {
    const isLong = /^[-\d]/.test(token) && !isRepresentable(token);
    parts.push(isLong ? `"${token}"` : token);
  }
  return parts.join("");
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
  let member = "";
  /** Index of the first character that has not been added to `member` yet; −1 if there is none. */
  let from = -1;
  for (let at = 0, next = 0; at < text.length; at = next) {
    const char = text[at];
    next = char === '"' ? endOfString(text, at) : at + 1;
    if (char === "}" || char === "]") depth--;
    const isEnd = depth === 0 || (depth === 1 && char === ",");
    const isName = isObject && name === null && char === '"';
    if (isEnd || isName || isSpace(char) || (depth === 1 && char === ":")) {
      if (from >= 0) member += text.slice(from, at);
      from = -1;
    } else if (from < 0) from = at;
    if (isName) name = JSON.parse(text.slice(at, next)) as string;
    if (isEnd && member !== "") {
      members.push([name ?? String(members.length), member]);
      name = null;
      member = "";
    }
    if (char === "{" || char === "[") depth++;
  }
  return members;
}

/** Returns the first name that occurs twice in one object of valid JSON; null if there is none. */
export function findRepeatedName(text: string): string | null {
  const objects: Set<string>[] = [];
  let previous = "";
  for (const token of tokenize(text)) {
    if (token === "{") objects.push(new Set());
    else if (token === "}") objects.pop();
    else if (token === ":") {
      const [names, name] = [objects[objects.length - 1], JSON.parse(previous) as string];
      if (names.has(name)) return name;
      names.add(name);
    }
    previous = token;
  }
  return null;
}

function isSpace(char: string): boolean {
  return char === " " || char === "\n" || char === "\r" || char === "\t";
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
    if (isSpace(char)) {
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
    while (text[quote - 1 - backslashes] === "\\") backslashes++;
    if (backslashes % 2 === 0) return quote + 1;
  }
  return text.length;
}
