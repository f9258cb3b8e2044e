// Checks the syntax of JSON in UTF-8, and records where its values are. `JsonIndex` reads the result.
import { skipCharacters } from "./json-bytes.ts";
import {
  ARRAY,
  ARRAY_END,
  BACKSLASH,
  COLON,
  COMMA,
  MINUS,
  OBJECT,
  OBJECT_END,
  POINT,
  QUOTE,
  ZERO,
} from "./json-codes.ts";
import { describePosition } from "./json-text.ts";
import { checkNesting, type PartCount, SchemaError } from "./limits.ts";

/** A bit for each type of JSON Schema. A number that has neither a fraction nor an exponent is also an integer. */
export const TYPE = { null: 1, boolean: 2, integer: 4, number: 8, string: 16, array: 32, object: 64 } as const;
export const ALL_TYPES = 127;
/** Marks a string with escapes, and a number with an exponent or many digits. */
export const NEEDS_PARSING = 128;
/** Marks a string that may have half of a surrogate pair. */
export const MAY_BE_MALFORMED = 256;

/** A value, or the name of a member, as the position of its four cells. */
export type Node = number;
/** In place of the node that follows the last one. */
export const NONE: Node = 0;
// After the type, the cells hold the range of the text, and the next item or name. An array or object has its first
// item or name and their count in place of the range. A member's value follows its name.
export const FROM = 1;
export const TO = 2;
export const NEXT = 3;
export const CELLS = 4;

const MAX_DIGITS = 1000;
const MAX_EXPONENT_DIGITS = 9;
const EXACT_DIGITS = 15;
/** Number of names up to which comparing all pairs is faster than a `Map`. */
const FEW_NAMES = 48;
const SHORT_ESCAPES = new Set(Array.from('"\\/bfnrt', (char) => char.charCodeAt(0)));
const SPACE = 32;
const PLUS = 43;
const SLASH = 47;
const NINE = 57;

export interface JsonOptions {
  readonly parts?: PartCount;
  readonly allowsComments?: boolean;
  readonly ignoresTrailingText?: boolean;
}

/** Holds one text at a time, and reuses its memory for the next. */
export class JsonScanner {
  /** The bytes of the text, followed by a 0. */
  readonly codes: Uint8Array;
  /** The same memory as `codes`. */
  readonly buffer: Buffer;
  readonly view: DataView;
  /** Number of bytes in the text. */
  size = 0;
  cells: Int32Array;
  /** Number of cells in use. */
  used = 0;
  /** Whether there are spaces outside of strings. */
  hasSpaces = false;
  /** The objects that may have a name twice. */
  readonly suspects: Node[] = [];
  private readonly options: JsonOptions | undefined;

  constructor(maxBytes: number, options?: JsonOptions) {
    this.codes = new Uint8Array(maxBytes + 1);
    this.buffer = Buffer.from(this.codes.buffer);
    this.view = new DataView(this.codes.buffer);
    this.cells = new Int32Array(CELLS * Math.min(4096, maxBytes + 1));
    this.options = options;
  }

  clear(): void {
    this.used = 0;
    this.hasSpaces = false;
    if (this.suspects.length > 0) this.suspects.length = 0;
  }

  /** Takes valid UTF-8. Throws a `SchemaError` with the position if it is not JSON, or exceeds a limit. */
  scan(bytes: Uint8Array): void {
    this.size = bytes.length;
    this.codes.set(bytes);
    this.codes[this.size] = 0;
    const end = this.skipSpaces(this.scanValue(0, 0));
    if (end < this.size && !this.options?.ignoresTrailingText) throw this.unexpected(end, "the end");
  }

  /** Appends a node, and returns `to`. */
  add(type: number, from: number, to: number): number {
    const node = this.used;
    if (node === this.cells.length) this.grow();
    const { cells } = this;
    cells[node] = type;
    cells[node + FROM] = from;
    cells[node + TO] = to;
    cells[node + NEXT] = NONE;
    this.used = node + CELLS;
    return to;
  }

  private grow(): void {
    const larger = new Int32Array(2 * this.cells.length);
    larger.set(this.cells);
    this.cells = larger;
  }

  // The following methods return the position after what they scan.

  private scanValue(start: number, depth: number): number {
    checkNesting(depth);
    this.options?.parts?.add();
    const at = this.skipSpaces(start);
    const code = this.codes[at];
    if (code === QUOTE) return this.scanString(at);
    if (code <= NINE) return this.scanNumber(at);
    if (code === OBJECT) return this.scanChildren(at, depth + 1, TYPE.object, OBJECT_END);
    if (code === ARRAY) return this.scanChildren(at, depth + 1, TYPE.array, ARRAY_END);
    const word = code === 116 ? "true" : code === 102 ? "false" : "null";
    for (let each = 0; each < word.length; each++)
      if (this.codes[at + each] !== word.charCodeAt(each)) throw this.unexpected(at, "a JSON value");
    return this.add(word === "null" ? TYPE.null : TYPE.boolean, at, at + word.length);
  }

  private scanChildren(from: number, depth: number, type: number, close: number): number {
    const { codes } = this;
    const node = this.used;
    this.add(type, NONE, 0);
    let at = this.skipSpaces(from + 1);
    if (codes[at] === close) return at + 1;
    /** A bit for each name, by its length and its last byte. */
    let seen = 0;
    let mayRepeat = false;
    for (let link = node + FROM; ; at++) {
      const child = this.used;
      if (type === TYPE.object) {
        const start = this.skipSpaces(at);
        if (codes[start] !== QUOTE) throw this.unexpected(start, "a string");
        const end = this.scanString(start);
        const bit = 1 << (5 * (end - start) + codes[end - 2]);
        mayRepeat ||=
          (this.cells[child] & NEEDS_PARSING) !== 0 || ((seen & bit) !== 0 && this.mayHaveName(node, start, end));
        seen |= bit;
        at = this.skipSpaces(end);
        if (codes[at] !== COLON) throw this.unexpected(at, "a colon");
        at++;
      }
      at = this.skipSpaces(this.scanValue(at, depth));
      const { cells } = this;
      cells[link] = child;
      link = child + NEXT;
      cells[node + TO]++;
      if (codes[at] !== COMMA) break;
    }
    if (codes[at] !== close) throw this.unexpected(at, `a comma or ${String.fromCharCode(close)}`);
    if (mayRepeat) this.suspects.push(node);
    return at + 1;
  }

  /** Returns whether an object has many names, or one that is written like the bytes between `from` and `to`. */
  private mayHaveName(object: Node, from: number, to: number): boolean {
    const { cells, codes } = this;
    if (cells[object + TO] > FEW_NAMES) return true;
    for (let name = cells[object + FROM]; name !== NONE; name = cells[name + NEXT]) {
      const shift = cells[name + FROM] - from;
      if (cells[name + TO] !== to + shift) continue;
      let at = to - 2;
      while (at > from && codes[at] === codes[at + shift]) at--;
      if (at === from) return true;
    }
    return false;
  }

  private scanString(from: number): number {
    const end = skipCharacters(this.codes, this.view, from + 1);
    return this.codes[end] === QUOTE ? this.add(TYPE.string, from, end + 1) : this.scanEscapes(from, end);
  }

  /** Scans the rest of a string, from `start` on. */
  private scanEscapes(from: number, start: number): number {
    const { codes, view } = this;
    let type = TYPE.string | NEEDS_PARSING;
    let at = start;
    while (codes[at] === BACKSLASH) {
      if (SHORT_ESCAPES.has(codes[at + 1])) at += 2;
      else if (isUnicodeEscape(codes, at)) {
        if (codes[at + 2] === 100 || codes[at + 2] === 68) type |= MAY_BE_MALFORMED;
        at += 6;
      } else break;
      at = skipCharacters(codes, view, at);
    }
    if (codes[at] !== QUOTE) throw this.unexpected(from, "a valid string");
    return this.add(type, from, at + 1);
  }

  /** Scans the longest valid number. The caller rejects what follows it, such as further digits. */
  private scanNumber(from: number): number {
    const { codes } = this;
    const whole = codes[from] === MINUS ? from + 1 : from;
    const point = codes[whole] === ZERO ? whole + 1 : this.scanDigits(whole, MAX_DIGITS, whole);
    if (point === whole) throw this.unexpected(from, "a JSON value");
    const mark = codes[point] === POINT ? this.scanDigits(point + 1, MAX_DIGITS, point) : point;
    let end = mark;
    if (codes[mark] === 101 || codes[mark] === 69) {
      const sign = codes[mark + 1];
      end = this.scanDigits(mark + (sign === PLUS || sign === MINUS ? 2 : 1), MAX_EXPONENT_DIGITS, mark);
    }
    const isShort = end === mark && end - whole <= EXACT_DIGITS;
    return this.add(TYPE.number | (end === point ? TYPE.integer : 0) | (isShort ? 0 : NEEDS_PARSING), from, end);
  }

  /** Scans at most `max` digits. Returns `otherwise` if there is none. */
  private scanDigits(from: number, max: number, otherwise: number): number {
    const { codes } = this;
    let at = from;
    while (codes[at] >= ZERO && codes[at] <= NINE) at++;
    return at === from ? otherwise : Math.min(at, from + max);
  }

  /** Skips spaces and comments. */
  private skipSpaces(from: number): number {
    const code = this.codes[from];
    return code > SPACE && code !== SLASH ? from : this.endOfSpaces(from);
  }

  private endOfSpaces(from: number): number {
    for (let at = from, end = from; ; at = end) {
      const code = this.codes[at];
      if (code === SPACE || code === 10 || code === 13 || code === 9) end++;
      else if (code === SLASH && this.options?.allowsComments) end = this.scanComment(at);
      if (end === at) return at;
      this.hasSpaces = true;
    }
  }

  /** Returns `from` if no complete comment starts there. */
  private scanComment(from: number): number {
    const text = this.buffer.subarray(0, this.size);
    if (text[from + 1] === SLASH) return text.indexOf("\n", from) + 1 || text.length;
    const close = text[from + 1] === 42 ? text.indexOf("*/", from + 2) : -1;
    return close < 0 ? from : close + 2;
  }

  private unexpected(at: number, expected: string): SchemaError {
    const before = this.buffer.toString("utf8", 0, at);
    const after = this.buffer.toString("utf8", at, this.size);
    const found = after === "" ? "the end" : JSON.stringify(after.slice(0, 12));
    return new SchemaError(`expected ${expected} at ${describePosition(before, before.length)}, but found ${found}`);
  }
}

function isUnicodeEscape(codes: Uint8Array, from: number): boolean {
  for (let at = from + 2; at < from + 6; at++) if (!isHexDigit(codes[at])) return false;
  return codes[from + 1] === 117;
}

function isHexDigit(code: number): boolean {
  return (code >= ZERO && code <= NINE) || (code >= 65 && code <= 70) || (code >= 97 && code <= 102);
}
