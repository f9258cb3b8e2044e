import type { ByteWriter, LengthForm } from "./byte-writer.ts";
import { toJsonBytes } from "./json-bytes.ts";
import { MINUS, POINT, ZERO } from "./json-codes.ts";
import {
  ALL_TYPES,
  CELLS,
  FROM,
  type JsonOptions,
  JsonScanner,
  MAY_BE_MALFORMED,
  NEEDS_PARSING,
  NEXT,
  NONE,
  type Node,
  TO,
  TYPE,
} from "./json-scanner.ts";
import { type Json, JsonNumber } from "./json-tree.ts";

export const ROOT: Node = 0;
/** Length from which a call to Node's UTF-8 decoder is faster than checking for ASCII in a loop. */
const NATIVE_TEXT_BYTES = 128;
const SHARED_BYTES = 64 * 1024;
/** Marks a node that is not in the text. Its bytes cannot be read. */
const ADDED = NEEDS_PARSING | MAY_BE_MALFORMED;

let sharedScanner: JsonScanner | undefined;

/** Parses JSON. Throws a `SchemaError` with the position if it is invalid or exceeds a limit. */
export function parseJsonTree(text: string, options?: JsonOptions): Json {
  const bytes = toJsonBytes(text);
  // A schema may be parsed while the index of a value is in use.
  return new JsonIndex(new JsonScanner(bytes.length, options), bytes).tree(ROOT);
}

/** Returns the index of valid UTF-8, which is usable only until the next index is made. Throws like `parseJsonTree`. */
export function indexOfText(bytes: Uint8Array): JsonIndex {
  return new JsonIndex(scannerFor(bytes.length), bytes);
}

/** Like `indexOfText`, for a value that has no text. */
export function indexOfTree(value: Json): JsonIndex {
  const index = new JsonIndex(scannerFor(0), null);
  index.add(value);
  return index;
}

/** Like `indexOfTree`, for the arguments of `addObject`. */
export function indexOfObject(names: readonly string[], values: readonly (Json | undefined)[]): JsonIndex {
  const index = new JsonIndex(scannerFor(0), null);
  index.addObject(names, values);
  return index;
}

function scannerFor(size: number): JsonScanner {
  sharedScanner ??= new JsonScanner(SHARED_BYTES);
  return size <= SHARED_BYTES ? sharedScanner : new JsonScanner(size);
}

/** The structure of a JSON value. Its parts are converted on demand, because most are only checked or copied. */
export class JsonIndex {
  /** Number of bytes in the text, and of code units in what was added. */
  size: number;
  /** Whether there are spaces outside of strings. */
  readonly hasSpaces: boolean;
  /** The first name that occurs twice in one object; null if none does. It has its first position and its last value. */
  readonly repeatedName: string | null;
  private readonly scanner: JsonScanner;
  private readonly codes: Uint8Array;
  private cells: Int32Array;
  /** The first node that is not in the text, and the values of the nodes from there on, as far as they are built. */
  private readonly firstAdded: Node;
  private readonly added: (Json | undefined)[] = [];
  /** All bytes as Latin-1 once a value is needed, because slicing a string costs far less than decoding one. */
  private characters = "";

  constructor(scanner: JsonScanner, bytes: Uint8Array | null) {
    scanner.clear();
    if (bytes !== null) scanner.scan(bytes);
    this.size = bytes?.length ?? 0;
    this.hasSpaces = scanner.hasSpaces;
    this.scanner = scanner;
    this.codes = scanner.codes;
    this.cells = scanner.cells;
    this.firstAdded = scanner.used;
    this.repeatedName = scanner.suspects.length === 0 ? null : this.dropRepeatedNames(scanner.suspects);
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

  /** Returns the items of an array, or the names of an object. */
  children(node: Node): Node[] {
    const all: Node[] = [];
    for (let each = this.first(node); each !== NONE; each = this.next(each)) all.push(each);
    return all;
  }

  /** Returns the number of bytes that a string or number has in the text. An added one has its code units and two quotation marks. */
  width(node: Node): number {
    return this.cells[node + TO] - this.cells[node + FROM];
  }

  /** Returns whether a string is written without escapes. */
  isPlain(node: Node): boolean {
    return (this.cells[node] & NEEDS_PARSING) === 0;
  }

  /** Returns whether a string is written as exactly these bytes, without escapes. */
  isSpelled(node: Node, expected: readonly number[]): boolean {
    const { cells, codes } = this;
    if (!this.isPlain(node) || this.width(node) !== expected.length + 2) return false;
    for (let at = 0, from = cells[node + FROM] + 1; at < expected.length; at++)
      if (codes[from + at] !== expected[at]) return false;
    return true;
  }

  /** Returns whether a value is a string that UTF-8 can represent, unlike half of a surrogate pair. */
  isText(node: Node): boolean {
    const type = this.cells[node];
    return (type & TYPE.string) !== 0 && ((type & MAY_BE_MALFORMED) === 0 || this.string(node).isWellFormed());
  }

  string(node: Node): string {
    if (node >= this.firstAdded) return this.addedAt(node) as string;
    const { cells } = this;
    const from = cells[node + FROM];
    const to = cells[node + TO];
    if (!this.isPlain(node)) return JSON.parse(this.scanner.buffer.toString("utf8", from, to)) as string;
    let allBits = to - from < NATIVE_TEXT_BYTES ? 0 : 0x80;
    for (let at = from + 1; at < to && allBits < 0x80; at++) allBits |= this.codes[at];
    return allBits < 0x80 ? this.ascii(from + 1, to - 1) : this.scanner.buffer.toString("utf8", from + 1, to - 1);
  }

  /** Writes the number of a string's bytes in UTF-8, and then these bytes. */
  writeString(node: Node, out: ByteWriter, form: LengthForm): void {
    if (this.isPlain(node)) {
      const length = this.width(node) - 2;
      out.varint(form === "zigzag" ? 2 * length : length);
      out.part(this.scanner.view, this.cells[node + FROM] + 1, length);
    } else {
      const position = out.beginSized();
      out.text(this.string(node));
      out.endSized(position, form);
    }
  }

  /** Like `simple`, but a number with at most 15 digits and no exponent becomes a JavaScript number. */
  numeric(node: Node): number | Json | undefined {
    const { cells, codes } = this;
    if ((cells[node] & (TYPE.number | NEEDS_PARSING)) !== TYPE.number) return this.simple(node);
    const from = cells[node + FROM];
    let digits = 0;
    let divisor = 0;
    for (let at = codes[from] === MINUS ? from + 1 : from, to = cells[node + TO]; at < to; at++) {
      if (codes[at] === POINT) divisor = 1;
      else {
        digits = 10 * digits + (codes[at] - ZERO);
        divisor *= 10;
      }
    }
    // Both operands are exact, so the division rounds correctly.
    return (codes[from] === MINUS ? -digits : digits) / (divisor || 1);
  }

  /** Like `tree`, but returns undefined for an array or object. */
  simple(node: Node): Json | undefined {
    const type = this.typeOf(node);
    if (type >= TYPE.array) return undefined;
    if (node >= this.firstAdded) return this.addedAt(node);
    if (type === TYPE.string) return this.string(node);
    if (type === TYPE.null) return null;
    if (type === TYPE.boolean) return this.width(node) === "true".length;
    return new JsonNumber(this.ascii(this.cells[node + FROM], this.cells[node + TO]));
  }

  /** Builds a value with the digits of its numbers and the order of its keys. */
  tree(node: Node): Json {
    const known = node >= this.firstAdded ? this.addedAt(node) : undefined;
    if (known !== undefined) return known;
    const type = this.typeOf(node);
    if (type === TYPE.array) return this.children(node).map((each) => this.tree(each));
    if (type !== TYPE.object) return this.simple(node) as Json;
    return new Map(this.children(node).map((name) => [this.string(name), this.tree(this.valueAfter(name))]));
  }

  /** Returns a new node for a value that is not in the text, such as a field's default. */
  add(value: Json): Node {
    if (typeof value === "string") return this.addNode(TYPE.string, value.length, value);
    if (value === null || typeof value === "boolean")
      return this.addNode(value === null ? TYPE.null : TYPE.boolean, 0, value);
    if (value instanceof JsonNumber) return this.addNode(TYPE.number, value.text.length, value);
    if (value instanceof Map) return this.addObject([...value.keys()], [...value.values()], value);
    const array = this.addNode(TYPE.array, 0, value);
    this.link(
      array,
      value.map((each) => this.add(each)),
    );
    return array;
  }

  /** Like `add`, for an object with different names. It lacks the names whose value is undefined. */
  addObject(names: readonly string[], values: readonly (Json | undefined)[], tree?: Json): Node {
    const object = this.addNode(TYPE.object, 0, tree);
    let count = 0;
    for (let at = 0, link = object + FROM; at < names.length; at++) {
      const value = values[at];
      if (value === undefined) continue;
      const name = this.addNode(TYPE.string, names[at].length, names[at]);
      this.add(value);
      this.cells[link] = name;
      link = name + NEXT;
      count++;
    }
    this.cells[object + TO] = count;
    return object;
  }

  private addNode(type: number, length: number, value: Json | undefined): Node {
    const { scanner } = this;
    const node = scanner.used;
    scanner.add(type | ADDED, NONE, length + 2);
    this.cells = scanner.cells;
    this.size += length;
    this.added.push(value);
    return node;
  }

  private addedAt(node: Node): Json | undefined {
    return this.added[(node - this.firstAdded) / CELLS];
  }

  private ascii(from: number, to: number): string {
    this.characters ||= this.scanner.buffer.toString("latin1", 0, this.scanner.size);
    return this.characters.slice(from, to);
  }

  /** Sets the items of an array, or the names of an object. */
  private link(parent: Node, children: readonly Node[]): void {
    const { cells } = this;
    cells[parent + TO] = children.length;
    let link = parent + FROM;
    for (const child of children) {
      cells[link] = child;
      link = child + NEXT;
    }
    cells[link] = NONE;
  }

  /** Returns the first name that repeats; null if none does. */
  private dropRepeatedNames(objects: readonly Node[]): string | null {
    let earliest = NONE;
    for (const object of objects) {
      const last = new Map<string, Node>();
      for (const name of this.children(object)) {
        const text = this.string(name);
        if (last.has(text) && (earliest === NONE || name < earliest)) earliest = name;
        last.set(text, name);
      }
      if (last.size < this.count(object)) this.link(object, [...last.values()]);
    }
    return earliest === NONE ? null : this.string(earliest);
  }
}
