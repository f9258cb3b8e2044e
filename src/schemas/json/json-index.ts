import { ARRAY, ARRAY_END, BACKSLASH, COLON, COMMA, OBJECT, OBJECT_END, QUOTE } from "../json-codes.ts";
import { endOfString } from "../json-text.ts";
import { MAX_DIGITS, MAX_EXPONENT_DIGITS } from "../json-tree.ts";
import { MAX_NESTING } from "../limits.ts";
import { type ExactNumber, exactNumber } from "./json-values.ts";

/** A bit for each value of `type`. An integer is also a number. */
export const TYPE = { null: 1, boolean: 2, integer: 4, number: 8, string: 16, array: 32, object: 64 } as const;
export const ALL_TYPES = 127;
/** Marks a string or number that is more than the plain characters or few digits of its text. */
const NEEDS_PARSING = 128;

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
/** Length from which `JSON.parse` checks a string faster than a loop does. */
const NATIVE_STRING_CHARS = 80;
const EXACT_DIGITS = 15;
/** Number of names up to which comparing all pairs is faster than a `Map`. */
const FEW_NAMES = 48;
const SHARED_CODES = new Uint16Array(32 * 1024);
const SHARED_CELLS = new Int32Array(4096 * CELLS);
/** The memory of `SHARED_CODES`. It is set on first use, because a browser tab has no `Buffer`. */
let sharedBytes: Buffer | undefined;

/**
 * The structure of a JSON text, without its values, of which a schema needs few. It takes the texts that `JsonParser`
 * takes. An index is usable only until the next one is made.
 */
export class JsonIndex {
  readonly text: string;
  readonly isValid: boolean;
  /** Whether there are spaces outside of strings. */
  hasSpaces = false;
  /** Whether an object had a name twice. The name has its last value. */
  hasRepeatedName = false;
  /** The code units of the text, followed by a 0. An array is read twice as fast as a string. */
  private readonly codes: Uint16Array;
  private cells = SHARED_CELLS;
  private used = 0;
  /** Hash of the beginning of the last string. */
  private hash = 0;

  constructor(text: string) {
    this.text = text;
    this.codes = text.length < SHARED_CODES.length ? SHARED_CODES : new Uint16Array(text.length + 1);
    sharedBytes ??= Buffer.from(SHARED_CODES.buffer);
    (this.codes === SHARED_CODES ? sharedBytes : Buffer.from(this.codes.buffer)).write(text, 0, "utf16le");
    this.codes[text.length] = 0;
    const end = this.scanValue(0, 0);
    this.isValid = end !== INVALID && this.skipSpaces(end) === text.length;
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

  /** Returns the number of characters that a string or number has in the text. */
  width(node: Node): number {
    return this.cells[node + TO] - this.cells[node + FROM];
  }

  string(node: Node): string {
    const { cells, text } = this;
    if (cells[node] === TYPE.string) return text.slice(cells[node + FROM] + 1, cells[node + TO] - 1);
    return JSON.parse(text.slice(cells[node + FROM], cells[node + TO])) as string;
  }

  /** Returns whether a string is written as exactly these code units. */
  isSpelled(node: Node, expected: readonly number[]): boolean {
    const { cells, codes } = this;
    if (cells[node] !== TYPE.string || this.width(node) !== expected.length + 2) return false;
    for (let at = 0, from = cells[node + FROM] + 1; at < expected.length; at++)
      if (codes[from + at] !== expected[at]) return false;
    return true;
  }

  number(node: Node): ExactNumber {
    const { cells, text } = this;
    if ((cells[node] & NEEDS_PARSING) !== 0) return exactNumber(text.slice(cells[node + FROM], cells[node + TO]));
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
    if (!this.text.startsWith(word, at)) return INVALID;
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
        mayRepeat ||= this.cells[child] !== TYPE.string || ((seen & (1 << hash)) !== 0 && this.mayHaveName(node, hash));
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
    for (let at = from + 1, limit = at + NATIVE_STRING_CHARS; at < limit; at++) {
      const code = codes[at];
      if (code === QUOTE) {
        this.hash = hash & 0x3fff_ffff;
        return this.add(TYPE.string, from, at + 1);
      }
      if (code === BACKSLASH || code < 32) break;
      hash = ((hash << 5) + hash + code) | 0;
    }
    this.hash = hash & 0x3fff_ffff;
    return this.scanLongString(from);
  }

  /** Scans a string that is long or has escapes. */
  private scanLongString(from: number): number {
    const { text } = this;
    const end = endOfString(text, from);
    try {
      const hasEscapes = (JSON.parse(text.slice(from, end)) as string).length + 2 < end - from;
      return this.add(hasEscapes ? TYPE.string | NEEDS_PARSING : TYPE.string, from, end);
    } catch {
      return INVALID;
    }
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
      const value = Number(this.text.slice(from, end));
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
