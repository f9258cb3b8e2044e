import { skipCharacters } from "../json-bytes.ts";
import { ARRAY, ARRAY_END, BACKSLASH, COLON, COMMA, OBJECT, OBJECT_END, QUOTE } from "../json-codes.ts";
import { MAX_DIGITS, MAX_EXPONENT_DIGITS } from "../json-tree.ts";
import { MAX_NESTING } from "../limits.ts";
import { type ExactNumber, exactNumber } from "./json-values.ts";

/** A bit for each value of `type`. An integer is also a number. */
export const TYPE = { null: 1, boolean: 2, integer: 4, number: 8, string: 16, array: 32, object: 64 } as const;
export const ALL_TYPES = 127;
/** Marks a string or number that is more than the plain characters or few digits of its text. */
const NEEDS_PARSING = 128;
/** Marks a string that may have other characters than ASCII. */
const NEEDS_DECODING = 256;

/** A value, or the name of a member, as the position of its four cells. */
export type Node = number;
export const ROOT: Node = 0;
/** In place of the node that follows the last one. */
export const NONE: Node = 0;
// After the type, the cells hold the range of the text, and the next item or name. An array or object has its first
// item or name and their count in place of the range. A member's value follows its name, and has the name's hash.
const FROM = 1;
const TO = 2;
const NEXT = 3;
const CELLS = 4;

const INVALID = -1;
/** Number of bytes at the beginning of a string that are hashed. The others are skipped faster. */
const HASHED_BYTES = 24;
const SHORT_ESCAPES = new Set(Array.from('"\\/bfnrt', (char) => char.charCodeAt(0)));
const EXACT_DIGITS = 15;
/** Number of names up to which comparing all pairs is faster than a `Map`. */
const FEW_NAMES = 48;
const SHARED_CODES = new Uint8Array(64 * 1024);
const SHARED_VIEW = new DataView(SHARED_CODES.buffer);
const SHARED_CELLS = new Int32Array(4096 * CELLS);
/** The memory of `SHARED_CODES`. It is set on first use, because a browser tab has no `Buffer`. */
let sharedBytes: Buffer | undefined;

/**
 * The structure of a JSON text, without its values, of which a schema needs few. It takes the texts that `JsonParser`
 * takes. An index is usable only until the next one is made.
 */
export class JsonIndex {
  /** Number of bytes in the text. */
  readonly size: number;
  readonly isValid: boolean;
  /** Whether there are spaces outside of strings. */
  hasSpaces = false;
  /** Whether an object had a name twice. The name has its last value. */
  hasRepeatedName = false;
  /** The bytes of the text, followed by a 0. */
  private readonly codes: Uint8Array;
  private readonly view: DataView;
  private readonly buffer: Buffer;
  /** All bytes as Latin-1 once a value is needed, because slicing a string costs far less than decoding one. */
  private characters = "";
  private cells = SHARED_CELLS;
  private used = 0;
  /** Hash of the beginning of the last string. */
  private hash = 0;

  /** `bytes` must be valid UTF-8. */
  constructor(bytes: Uint8Array) {
    const isShared = bytes.length < SHARED_CODES.length;
    sharedBytes ??= Buffer.from(SHARED_CODES.buffer);
    this.size = bytes.length;
    this.codes = isShared ? SHARED_CODES : new Uint8Array(this.size + 1);
    this.view = isShared ? SHARED_VIEW : new DataView(this.codes.buffer);
    this.buffer = isShared ? sharedBytes : Buffer.from(this.codes.buffer);
    this.codes.set(bytes);
    this.codes[this.size] = 0;
    const end = this.scanValue(0, 0);
    this.isValid = end !== INVALID && this.skipSpaces(end) === this.size;
  }

  typeOf(node: Node): number {
    return this.cells[node] & ALL_TYPES;
  }

  /** Returns the first item of an array, or the first name of an object. */
  first(node: Node): Node {
    return this.cells[node + FROM];
  }

  next(node: Node): Node {
    return this.cells[node + NEXT];
  }

  count(node: Node): number {
    return this.cells[node + TO];
  }

  valueAfter(name: Node): Node {
    return name + CELLS;
  }

  /** Returns the number of bytes that a string or number has in the text. */
  width(node: Node): number {
    return this.cells[node + TO] - this.cells[node + FROM];
  }

  string(node: Node): string {
    const { cells, buffer } = this;
    const from = cells[node + FROM];
    const to = cells[node + TO];
    if (cells[node] === TYPE.string) return this.ascii(from + 1, to - 1);
    if ((cells[node] & NEEDS_PARSING) === 0) return buffer.toString("utf8", from + 1, to - 1);
    return JSON.parse(buffer.toString("utf8", from, to)) as string;
  }

  /** Returns whether a string is written as exactly these bytes, without escapes. */
  isSpelled(node: Node, expected: readonly number[]): boolean {
    const { cells, codes } = this;
    if ((cells[node] & NEEDS_PARSING) !== 0 || this.width(node) !== expected.length + 2) return false;
    for (let at = 0, from = cells[node + FROM] + 1; at < expected.length; at++)
      if (codes[from + at] !== expected[at]) return false;
    return true;
  }

  number(node: Node): ExactNumber {
    const { cells } = this;
    if ((cells[node] & NEEDS_PARSING) !== 0) return exactNumber(this.ascii(cells[node + FROM], cells[node + TO]));
    let value = 0;
    for (let at = cells[node + FROM]; at < cells[node + TO]; at++) value = 10 * value + this.codes[at] - 48;
    return value;
  }

  /** Returns the items of an array, or the names of an object. */
  children(node: Node): Node[] {
    const all: Node[] = [];
    for (let each = this.first(node); each !== NONE; each = this.next(each)) all.push(each);
    return all;
  }

  /** Builds a value like `exactValue`. Calls `onPart` with the width of each string and number, and 0 for other parts. */
  value(node: Node, onPart?: (width: number) => void): unknown {
    const type = this.typeOf(node);
    onPart?.(type >= TYPE.array ? 0 : this.width(node));
    if (type === TYPE.string) return this.string(node);
    if (type === TYPE.null) return null;
    if (type === TYPE.boolean) return this.width(node) === "true".length;
    if (type === TYPE.array) return this.children(node).map((each) => this.value(each, onPart));
    if (type !== TYPE.object) return this.number(node);
    const entry = (name: Node) => [this.value(name, onPart), this.value(this.valueAfter(name), onPart)];
    return Object.fromEntries(this.children(node).map(entry));
  }

  private ascii(from: number, to: number): string {
    this.characters ||= this.buffer.toString("latin1", 0, this.size);
    return this.characters.slice(from, to);
  }

  // The following methods return the position after what they scan, or `INVALID`.

  private scanValue(start: number, depth: number): number {
    const at = this.skipSpaces(start);
    const code = this.codes[at];
    if (depth > MAX_NESTING) return INVALID;
    if (code === QUOTE) return this.scanString(at);
    if (code === OBJECT) return this.scanChildren(at, depth + 1, TYPE.object, OBJECT_END);
    if (code === ARRAY) return this.scanChildren(at, depth + 1, TYPE.array, ARRAY_END);
    if (code < COLON) return this.scanNumber(at);
    const word = code === 116 ? "true" : code === 102 ? "false" : "null";
    for (let each = 0; each < word.length; each++) if (this.codes[at + each] !== word.charCodeAt(each)) return INVALID;
    return this.add(word === "null" ? TYPE.null : TYPE.boolean, at, at + word.length);
  }

  private scanChildren(from: number, depth: number, type: number, close: number): number {
    const node = this.used;
    this.add(type, NONE, 0);
    let at = this.skipSpaces(from + 1);
    if (this.codes[at] === close) return at + 1;
    /** A bit for each name, by its hash. */
    let seen = 0;
    let mayRepeat = false;
    for (let link = node + FROM; ; at++) {
      const child = this.used;
      let hash = 0;
      if (type === TYPE.object) {
        at = this.skipSpaces(at);
        at = this.codes[at] === QUOTE ? this.scanString(at) : INVALID;
        if (at === INVALID) return INVALID;
        at = this.skipSpaces(at);
        if (this.codes[at++] !== COLON) return INVALID;
        hash = this.hash;
        mayRepeat ||=
          (this.cells[child] & NEEDS_PARSING) !== 0 || ((seen & (1 << hash)) !== 0 && this.mayHaveName(node, hash));
        seen |= 1 << hash;
      }
      at = this.scanValue(at, depth);
      if (at === INVALID) return INVALID;
      const { cells } = this;
      if (type === TYPE.object) cells[child + CELLS + NEXT] = hash;
      cells[link] = child;
      link = child + NEXT;
      cells[node + TO]++;
      at = this.skipSpaces(at);
      if (this.codes[at] !== COMMA) break;
    }
    if (mayRepeat) this.dropRepeatedNames(node);
    return this.codes[at] === close ? at + 1 : INVALID;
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
      if (code === BACKSLASH || code < 32) break;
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
      at = this.scanEscape(at);
      if (at === INVALID) return INVALID;
      at = skipCharacters(codes, view, at);
    }
    return codes[at] === QUOTE ? this.add(type, from, at + 1) : INVALID;
  }

  private scanEscape(from: number): number {
    const { codes } = this;
    if (codes[from + 1] !== 117) return SHORT_ESCAPES.has(codes[from + 1]) ? from + 2 : INVALID;
    for (let at = from + 2; at < from + 6; at++) if (!isHexDigit(codes[at])) return INVALID;
    return from + 6;
  }

  private scanNumber(from: number): number {
    const whole = this.codes[from] === 45 ? from + 1 : from;
    const point = this.codes[whole] === 48 ? whole + 1 : this.scanDigits(whole, MAX_DIGITS);
    if (point === INVALID) return INVALID;
    const mark = this.codes[point] === 46 ? this.scanDigits(point + 1, MAX_DIGITS) : point;
    if (mark === INVALID) return INVALID;
    let end = mark;
    if (this.codes[mark] === 101 || this.codes[mark] === 69) {
      const sign = this.codes[mark + 1];
      end = this.scanDigits(mark + (sign === 43 || sign === 45 ? 2 : 1), MAX_EXPONENT_DIGITS);
      if (end === INVALID) return INVALID;
    }
    const isShort = end - from <= EXACT_DIGITS;
    let isInteger = end === point;
    if (!isInteger && !(end === mark && isShort && this.codes[end - 1] !== 48)) {
      const value = Number(this.ascii(from, end));
      isInteger = Math.floor(value) === value;
    }
    const isPlain = end === point && isShort && whole === from;
    return this.add(TYPE.number | (isInteger ? TYPE.integer : 0) | (isPlain ? 0 : NEEDS_PARSING), from, end);
  }

  private scanDigits(from: number, max: number): number {
    let at = from;
    for (let code = this.codes[at]; code >= 48 && code <= 57; code = this.codes[at]) at++;
    return at === from || at - from > max ? INVALID : at;
  }

  private skipSpaces(from: number): number {
    return this.codes[from] > 32 ? from : this.endOfSpaces(from);
  }

  private endOfSpaces(from: number): number {
    let at = from;
    for (let code = this.codes[at]; code === 32 || code === 10 || code === 13 || code === 9; code = this.codes[++at])
      this.hasSpaces = true;
    return at;
  }

  private add(type: number, from: number, to: number): number {
    const node = this.used;
    if (node === this.cells.length) this.grow();
    const { cells } = this;
    cells[node] = type;
    cells[node + FROM] = from;
    cells[node + TO] = to;
    cells[node + NEXT] = NONE;
    this.used += CELLS;
    return to;
  }

  private grow(): void {
    const larger = new Int32Array(2 * this.cells.length);
    larger.set(this.cells);
    this.cells = larger;
  }

  private mayHaveName(object: Node, hash: number): boolean {
    if (this.count(object) > FEW_NAMES) return true;
    for (let name = this.first(object); name !== NONE; name = this.next(name))
      if (this.cells[name + CELLS + NEXT] === hash) return true;
    return false;
  }

  private dropRepeatedNames(object: Node): void {
    const last = new Map<string, Node>();
    for (let name = this.first(object); name !== NONE; name = this.next(name)) last.set(this.string(name), name);
    if (last.size === this.count(object)) return;
    this.hasRepeatedName = true;
    this.cells[object + TO] = last.size;
    let link = object + FROM;
    for (const name of last.values()) {
      this.cells[link] = name;
      link = name + NEXT;
    }
    this.cells[link] = NONE;
  }
}

function isHexDigit(code: number): boolean {
  return (code >= 48 && code <= 57) || (code >= 65 && code <= 70) || (code >= 97 && code <= 102);
}
