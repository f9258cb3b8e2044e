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
/** Marks a string that may have other characters than ASCII. */
export const NEEDS_DECODING = 256;
/** Marks a string that may have half of a surrogate pair. */
export const MAY_BE_MALFORMED = 512;

/** A value, or the name of a member, as the position of its four cells. */
export type Node = number;
/** In place of the node that follows the last one. */
export const NONE: Node = 0;
// After the type, the cells hold the range of the text, and the next item or name. An array or object has its first
// item or name and their count in place of the range. A member's value follows its name, and has the name's hash.
export const FROM = 1;
export const TO = 2;
export const NEXT = 3;
export const CELLS = 4;

const MAX_DIGITS = 1000;
const MAX_EXPONENT_DIGITS = 9;
const EXACT_DIGITS = 15;
/** Number of bytes at the beginning of a string that are hashed. The others are skipped faster. */
const HASHED_BYTES = 24;
/** Number of names up to which comparing all pairs is faster than a `Map`. */
const FEW_NAMES = 48;
const SHORT_ESCAPES = '"\\/bfnrt';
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
  /** Hash of the beginning of the last string. */
  private hash = 0;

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
    /** A bit for each name, by its hash. */
    let seen = 0;
    let mayRepeat = false;
    for (let link = node + FROM; ; at++) {
      const child = this.used;
      let hash = 0;
      if (type === TYPE.object) {
        at = this.skipSpaces(at);
        if (codes[at] !== QUOTE) throw this.unexpected(at, "a string");
        at = this.skipSpaces(this.scanString(at));
        if (codes[at] !== COLON) throw this.unexpected(at, "a colon");
        at++;
        hash = this.hash;
        mayRepeat ||=
          (this.cells[child] & NEEDS_PARSING) !== 0 || ((seen & (1 << hash)) !== 0 && this.mayHaveName(node, hash));
        seen |= 1 << hash;
      }
      at = this.skipSpaces(this.scanValue(at, depth));
      const { cells } = this;
      if (type === TYPE.object) cells[child + CELLS + NEXT] = hash;
      cells[link] = child;
      link = child + NEXT;
      cells[node + TO]++;
      if (codes[at] !== COMMA) break;
    }
    if (codes[at] !== close) throw this.unexpected(at, `a comma or ${String.fromCharCode(close)}`);
    if (mayRepeat) this.suspects.push(node);
    return at + 1;
  }

  private mayHaveName(object: Node, hash: number): boolean {
    const { cells } = this;
    if (cells[object + TO] > FEW_NAMES) return true;
    for (let name = cells[object + FROM]; name !== NONE; name = cells[name + NEXT])
      if (cells[name + CELLS + NEXT] === hash) return true;
    return false;
  }

  private scanString(from: number): number {
    const { codes } = this;
    let hash = 0;
    let allBits = 0;
    let at = from + 1;
    for (const limit = at + HASHED_BYTES; at < limit; at++) {
      const code = codes[at];
      if (code === QUOTE) {
        this.hash = hash & 0x3fff_ffff;
        return this.add(allBits < 0x80 ? TYPE.string : TYPE.string | NEEDS_DECODING, from, at + 1);
      }
      if (code === BACKSLASH || code < SPACE) break;
      hash = ((hash << 5) + hash + code) | 0;
      allBits |= code;
    }
    this.hash = hash & 0x3fff_ffff;
    return this.scanRestOfString(from, at);
  }

  /** Scans a string that is long or has escapes, from `start` on. */
  private scanRestOfString(from: number, start: number): number {
    const { codes, view } = this;
    let type = TYPE.string | NEEDS_DECODING;
    let at = skipCharacters(codes, view, start);
    while (codes[at] === BACKSLASH) {
      type |= NEEDS_PARSING;
      if (SHORT_ESCAPES.includes(String.fromCharCode(codes[at + 1]))) at += 2;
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
