import { describePosition } from "../json-text.ts";
import { checkNesting, type PartCount, SchemaError } from "../limits.ts";
import { unescaped } from "./proto-strings.ts";
import { parseInteger } from "./proto-tree.ts";

/** White space, which includes a byte order mark, or one comment. */
const SKIPPED = /\s+|\/\/[^\r\n]*|\/\*[\s\S]*?\*\//y;
const TOKEN = /[+-]?[\d.]+[eE][+-]\d+|[+-]?[\w.]+|./sy;

/** Reads the tokens of a .proto file. Its methods throw a `SchemaError` with the position. */
export class ProtoTokens {
  /** The next token; "" at the end. */
  current = "";
  private readonly text: string;
  private readonly parts: PartCount;
  private readonly isLossy: boolean;
  private at = 0;
  private depth = 0;

  constructor(text: string, parts: PartCount, isLossy: boolean) {
    this.isLossy = isLossy;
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
    for (SKIPPED.lastIndex = this.at; SKIPPED.test(text);) this.at = SKIPPED.lastIndex;
    TOKEN.lastIndex = this.at;
    this.current = TOKEN.exec(text)?.[0] ?? "";
    if (text.startsWith("/*", this.at)) throw this.unexpected("a comment that ends");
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

  /** Reads a name with dots, around which there may be spaces or line breaks. */
  dottedName(): string {
    let name = this.accept(".") ? "." : "";
    let part = this.matching(/^\.?[A-Za-z_]/, "a name");
    for (; part.endsWith(".") || this.current.startsWith("."); part = this.matching(/^[.A-Za-z_]/, "a name"))
      name += part;
    return name + part;
  }

  /** Reads a number or a word, with its sign. */
  signed(expected: string): string {
    return (this.accept("-") ? "-" : "") + this.matching(/\w/, expected);
  }

  integer(): number {
    const value = parseInteger((this.accept("-") ? "-" : "") + this.current);
    if (value === null || BigInt.asIntN(32, value) !== value) throw this.unexpected("a 32-bit integer");
    this.next();
    return Number(value);
  }

  /** Reads a string, which may consist of several adjacent parts. */
  string(): string {
    if (!this.isString) throw this.unexpected("a string");
    const parts: string[] = [];
    while (this.isString) parts.push(this.next().slice(1, -1));
    return unescaped(parts, this.isLossy);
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
    const before = this.text.slice(0, this.at).replace(/\r\n?/g, "\n");
    return new SchemaError(`expected ${expected} at ${describePosition(before, before.length)}, but found ${found}`);
  }
}
