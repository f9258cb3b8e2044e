import { JsonIndex } from "./json/json-index.ts";
import { findRepeatedName } from "./json-text.ts";
import { type Json, JsonParser } from "./json-tree.ts";
import { toShownText } from "./shown-value.ts";
import { EncodingError } from "./typed-value.ts";

/**
 * The JSON text of one value. A codec parses it once, with `tree` or `index`. Both throw the same
 * `EncodingError` if the text is invalid or exceeds a limit, and keep the last value of a name that repeats.
 */
export class JsonInput {
  private source: string | Uint8Array | (() => string);
  private readonly knownTree: Json | undefined;
  /** Whether a name repeats in the parsed text; null before it is parsed. */
  private hasRepeats: boolean | null = null;

  /** Bytes must be valid UTF-8. A caller that has the tree passes it too, with a function that prints the text on demand. */
  constructor(text: string | Uint8Array | (() => string), tree?: Json) {
    this.source = text;
    this.knownTree = tree;
    if (tree !== undefined) this.hasRepeats = false;
  }

  get text(): string {
    if (typeof this.source === "function") this.source = this.source();
    return typeof this.source === "string" ? this.source : toShownText(this.source);
  }

  /** The text in UTF-8. */
  get bytes(): Uint8Array {
    return this.source instanceof Uint8Array ? this.source : Buffer.from(this.text);
  }

  /** Returns the value with the digits of its numbers and the order of its keys. */
  tree(): Json {
    if (this.knownTree !== undefined) return this.knownTree;
    const parser = new JsonParser(this.text);
    try {
      const value = parser.parse();
      this.hasRepeats = parser.hasRepeatedName;
      return value;
    } catch (error) {
      throw new EncodingError(`Invalid JSON: ${(error as Error).message}.`);
    }
  }

  /** Returns the structure of the text, for a codec that needs few of its values. */
  index(): JsonIndex {
    const index = new JsonIndex(this.bytes);
    if (!index.isValid) {
      // The parser's error has a line and a column.
      new JsonInput(this.text).tree();
      throw new EncodingError("Invalid JSON.");
    }
    this.hasRepeats = index.hasRepeatedName;
    return index;
  }

  /** Returns the first name that occurs twice in one object of valid text; null if there is none. */
  repeatedName(): string | null {
    return this.hasRepeats === false ? null : findRepeatedName(this.text);
  }
}
