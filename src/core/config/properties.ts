/**
 * One property. `line` is the 1-based line number of its name, or 0 if the property did not come
 * from a file.
 */
export interface Property {
  readonly value: string;
  readonly line: number;
  /**
   * Text of an invalid escape in the name or value: `\u` without four hexadecimal digits. Java
   * rejects a file with such an escape.
   */
  readonly badEscape?: string;
  /** The value as written, if it has escapes. librdkafka's files have none. */
  readonly rawValue?: string;
  /** The variable or file from which the property was derived, if it was not given by its name. */
  readonly origin?: string;
  /** Whether the value is from a config provider, and so must not appear in messages. */
  readonly isSecret?: boolean;
}

/**
 * Parses the text of a `.properties` file according to the rules of java.util.Properties. Comments
 * start with # or !, a trailing backslash continues a line, and a name ends at =, : or whitespace.
 * Escapes are decoded. If a name is repeated, its last value applies, and `onRepeat` is called.
 */
export function parseProperties(
  text: string,
  onRepeat?: (name: string, earlier: Property, later: Property) => void,
): Map<string, Property> {
  const properties = new Map<string, Property>();
  const lines = text.split(/\r\n|\r|\n/);
  for (let at = 0; at < lines.length; at++) {
    const line = at + 1;
    let part = withoutIndent(lines[at]);
    // A line that contains only a backslash is not a property.
    if (part === "" || part === "\\" || part.startsWith("#") || part.startsWith("!")) continue;
    const parts: string[] = [];
    while (endsWithBackslash(part)) {
      parts.push(part.slice(0, -1));
      part = at + 1 < lines.length ? withoutIndent(lines[++at]) : "";
    }
    const [rawName, rawValue] = splitNameAndValue(parts.length === 0 ? part : parts.join("") + part);
    const name = unescapeText(rawName);
    const value = unescapeText(rawValue);
    const badEscape = name.badEscape ?? value.badEscape;
    const earlier = properties.get(name.text);
    if (earlier !== undefined) onRepeat?.(name.text, earlier, { value: value.text, line });
    // Delete the name first, because a map otherwise keeps the order of first insertion.
    properties.delete(name.text);
    const raw = rawValue === value.text ? {} : { rawValue };
    properties.set(name.text, { value: value.text, line, ...raw, ...(badEscape === null ? {} : { badEscape }) });
  }
  return properties;
}

/**
 * Returns the text of a properties file that Java and `parseProperties` read in the same way. The
 * text is ASCII, because Java reads such files as Latin-1.
 */
export function formatProperties(properties: Readonly<Record<string, string>>): string {
  let text = "";
  for (const [name, value] of Object.entries(properties)) {
    text += `${escapeText(name).replace(/[ =:#!]/g, "\\$&")}=${escapeText(value).replace(/^ /, "\\ ")}\n`;
  }
  return text;
}

/** Returns the error message for an invalid escape. */
export function badEscapeReason(badEscape: string): string {
  return `invalid escape ${badEscape}: write \\u and four hexadecimal digits, or \\\\ for a backslash`;
}

function withoutIndent(line: string): string {
  return line.replace(/^[ \t\f]+/, "");
}

function endsWithBackslash(line: string): boolean {
  let count = 0;
  while (count < line.length && line[line.length - 1 - count] === "\\") count++;
  return count % 2 === 1;
}

function splitNameAndValue(logical: string): [string, string] {
  let end = 0;
  while (end < logical.length && !"=: \t\f".includes(logical[end])) end += logical[end] === "\\" ? 2 : 1;
  end = Math.min(end, logical.length);
  return [logical.slice(0, end), logical.slice(end).replace(/^[ \t\f]*[=:]?[ \t\f]*/, "")];
}

const ESCAPES: Readonly<Record<string, string>> = { t: "\t", n: "\n", r: "\r", f: "\f" };

function unescapeText(raw: string): { readonly text: string; readonly badEscape: string | null } {
  if (!raw.includes("\\")) return { text: raw, badEscape: null };
  let badEscape: string | null = null;
  const text = raw.replace(/\\(?:u([0-9a-fA-F]{4})|([\s\S])|$)/g, (_, code?: string, char?: string, at?: number) => {
    if (code !== undefined) return String.fromCharCode(Number.parseInt(code, 16));
    if (char === "u") badEscape ??= raw.slice(at, (at as number) + 6);
    return char === undefined ? "" : (ESCAPES[char] ?? char);
  });
  return { text, badEscape };
}

const NAMES_OF_CONTROLS = new Map(Object.entries(ESCAPES).map(([name, char]) => [char, name]));

function escapeText(text: string): string {
  return text.replace(/[^ -[\]-~]/g, (char) => {
    if (char === "\\") return "\\\\";
    const name = NAMES_OF_CONTROLS.get(char);
    return name === undefined ? `\\u${char.charCodeAt(0).toString(16).padStart(4, "0")}` : `\\${name}`;
  });
}
