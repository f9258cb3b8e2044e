import { toJsonBytes } from "./json-bytes.ts";
import { indexOfText, type JsonIndex } from "./json-index.ts";
import { SchemaError } from "./limits.ts";
import { EncodingError } from "./typed-value.ts";

/** The JSON text of one value, which a codec parses once. */
export class JsonInput {
  /** The first name that `index` found twice in one object; null if there is none. */
  repeatedName: string | null = null;
  private source: Uint8Array | (() => string);
  private readonly makeIndex: (() => JsonIndex) | undefined;

  /** Bytes must be valid UTF-8. A caller that has the values passes functions that print and index them on demand. */
  constructor(text: string | Uint8Array | (() => string), makeIndex?: () => JsonIndex) {
    this.source = typeof text === "string" ? toJsonBytes(text) : text;
    this.makeIndex = makeIndex;
  }

  /** The text in UTF-8. */
  get bytes(): Uint8Array {
    if (typeof this.source === "function") this.source = toJsonBytes(this.source());
    return this.source;
  }

  /** Throws an `EncodingError` if the text is invalid or exceeds a limit. */
  index(): JsonIndex {
    if (this.makeIndex !== undefined) return this.makeIndex();
    try {
      const index = indexOfText(this.bytes);
      this.repeatedName = index.repeatedName;
      return index;
    } catch (error) {
      throw error instanceof SchemaError ? new EncodingError(`Invalid JSON: ${error.message}.`) : error;
    }
  }
}
