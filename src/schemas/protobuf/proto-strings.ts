// A string in a .proto file is a sequence of bytes. Here, NUL and bytes that are not UTF-8 are kept as
// U+DC00 plus the byte. Valid text has no such unpaired surrogates.
import { isUtf8 } from "node:buffer";

const RAW_BYTE = /([\udc00-\udcff])/u;
const RAW_BASE = 0xdc00;
const ESCAPE = /\\(?:([0-7]{1,3})|[xX]([\da-fA-F]{1,2})|u([\da-fA-F]{4})|U(000[\da-fA-F]{5}|0010[\da-fA-F]{4})|(.))/gs;
const CONTROLS: Readonly<Record<string, string>> = { a: "\x07", b: "\b", f: "\f", n: "\n", r: "\r", t: "\t", v: "\v" };
const LETTERS = new Map(Object.entries(CONTROLS).map(([letter, char]) => [char, letter]));

export function bytesOf(text: string): Buffer {
  const parts = text.split(RAW_BYTE);
  return Buffer.concat(parts.map((each, at) => (at % 2 === 0 ? Buffer.from(each) : Buffer.of(each.charCodeAt(0)))));
}

export function textOf(bytes: Uint8Array): string {
  const raw = (char: string): string => String.fromCharCode(RAW_BASE + char.charCodeAt(0));
  const buffer = Buffer.from(bytes);
  const text = isUtf8(buffer) ? buffer.toString() : buffer.toString("latin1").replace(/[\x80-\xff]/g, raw);
  return text.replaceAll("\0", raw);
}

/**
 * Returns the value of a string, given the text between the quotes of each of its parts. If `isLossy`,
 * an escaped byte is read as a character of Latin-1, as Confluent's registry does.
 */
export function unescaped(parts: readonly string[], isLossy = false): string {
  const replace = (_: string, octal?: string, hex?: string, unit?: string, point?: string, char?: string): string => {
    if (char !== undefined) return CONTROLS[char] ?? char;
    if (point !== undefined) return isLossy ? `U${point}` : String.fromCodePoint(Number.parseInt(point, 16));
    const code = Number.parseInt(octal ?? hex ?? unit ?? "", octal === undefined ? 16 : 8);
    return String.fromCharCode(isLossy || unit !== undefined ? code : RAW_BASE + (code & 0xff));
  };
  const text = parts.map((each) => each.replace(ESCAPE, replace)).join("");
  return isLossy ? text : textOf(bytesOf(text));
}

/** Returns a string as it is written in a .proto file. */
export function quoted(text: string): string {
  const escaped = text.replace(/[\p{Cc}"'\\\udc00-\udcff]/gu, (char) => {
    if (RAW_BYTE.test(char)) return octal(char);
    return LETTERS.has(char) || `"'\\`.includes(char) ? `\\${LETTERS.get(char) ?? char}` : char;
  });
  return `"${escaped}"`;
}

/** Returns bytes as a descriptor has them in the default of a field. */
export function escapedBytes(text: string): string {
  return bytesOf(text)
    .toString("latin1")
    .replace(/[^ -~]|["'\\]/g, (char) => (/[\n\r\t"'\\]/.test(char) ? `\\${LETTERS.get(char) ?? char}` : octal(char)));
}

function octal(char: string): string {
  return `\\${(char.charCodeAt(0) & 0xff).toString(8).padStart(3, "0")}`;
}
