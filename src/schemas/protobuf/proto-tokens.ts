import { describePosition, endOfComment } from "../json-tree.js";
import { checkNesting, type PartCount, SchemaError } from "../limits.js";
import { parseInteger } from "./proto-tree.js";

const SPACE = /\s*/y;
const TOKEN = /[+-]?[\d.]+[eE][+-]\d+|[+-]?[\w.]+|./sy;
const ESCAPE = /\\(?:([0-7]{1,3})|[xX]([\da-fA-F]{1,2})|u([\da-fA-F]{4})|(.))/gs;
const CONTROLS: Readonly<Record<string, string>> = { a: "\x07", b: "\b", f: "\f", n: "\n", r: "\r", t: "\t", v: "\v" };

/** Reads the tokens of a .proto file. Its methods throw a `SchemaError` with the position. */
export class ProtoTokens {
  /** The next token; "" at the end. */
  current = "";
  private readonly text: string;
  private readonly parts: PartCount;
  private at = 0;
  private depth = 0;

  constructor(text: string, parts: PartCount) {
    this.parts = parts;
    this.text = text;
    this.next();
  }

  get isString(): boolean {
    return this.current[0] === '"' || this.current[0] === "'";
  }

  next(): string {
    const { text, current } = this;
    this.parts.add();
    this.at += current.length;
    for (let before = -1; before !== this.at; ) {
      before = SPACE.lastIndex = this.at;
      SPACE.test(text);
      this.at = endOfComment(text, SPACE.lastIndex);
    }
    TOKEN.lastIndex = this.at;
    this.current = TOKEN.exec(text)?.[0] ?? "";
    if (this.isString) {
      let end = this.at + 1;
      while (end < text.length && text[end] !== this.current) end += text[end] === "\\" ? 2 : 1;
      if (end >= text.length) throw this.unexpected("a string that ends");
      this.current = text.slice(this.at, end + 1);
    }
    return current;
  }

  accept(token: string): boolean {
    if (this.current !== token) return false;
    this.next();
    return true;
  }

  expect(token: string): void {
    if (!this.accept(token)) throw this.unexpected(token);
  }

  /** Reads a token that matches `pattern`. */
  matching(pattern: RegExp, expected: string): string {
    if (!pattern.test(this.current)) throw this.unexpected(expected);
    return this.next();
  }

  name(): string {
    return this.matching(/^[A-Za-z_]\w*$/, "a name");
  }

  dottedName(): string {
    return this.matching(/^\.?[A-Za-z_]/, "a name");
  }

  integer(): number {
    const value = parseInteger(this.current);
    if (value === null || BigInt.asIntN(32, value) !== value) throw this.unexpected("a 32-bit integer");
    this.next();
    return Number(value);
  }

  /** Reads a string, which may consist of several adjacent parts. */
  string(): string {
    if (!this.isString) throw this.unexpected("a string");
    let value = "";
    while (this.isString) value += this.next().slice(1, -1).replace(ESCAPE, unescaped);
    return value;
  }

  /** Reads at least one item, and another after each comma. */
  list<T>(readItem: () => T): T[] {
    const items = [readItem()];
    while (this.accept(",")) items.push(readItem());
    return items;
  }

  /** Calls `readItem` for everything between two brackets. */
  block(readItem: () => void, [open, close] = "{}"): void {
    this.expect(open);
    checkNesting(++this.depth);
    while (!this.accept(close)) if (!this.accept(";")) readItem();
    this.depth--;
  }

  unexpected(expected: string): SchemaError {
    const found = this.current.slice(0, 40) || "the end";
    return new SchemaError(`expected ${expected} at ${describePosition(this.text, this.at)}, but found ${found}`);
  }
}

function unescaped(_: string, octal?: string, hex?: string, unicode?: string, char?: string): string {
  if (char !== undefined) return CONTROLS[char] ?? char;
  return String.fromCharCode(Number.parseInt(octal ?? hex ?? unicode ?? "", octal === undefined ? 16 : 8));
}
