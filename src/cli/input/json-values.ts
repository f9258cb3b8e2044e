import { concatBytes } from "../../core/base/bytes.ts";
import { Failure } from "../../runtime/failure.ts";
import { skipCharacters } from "../../schemas/json-bytes.ts";
import { ARRAY, ARRAY_END, BACKSLASH, COLON, COMMA, OBJECT, OBJECT_END, QUOTE } from "../../schemas/json-codes.ts";

/**
 * The bytes of one JSON value in the input. They are not parsed yet, so the value may be invalid.
 */
export interface JsonValue {
  readonly bytes: Uint8Array;
  /** Line number at which the value begins (1-based). */
  readonly line: number;
  readonly hasLineBreak: boolean;
}

const TAB = 9;
const LINE_FEED = 10;
const CARRIAGE_RETURN = 13;
const SPACE = 32;

/**
 * Yields the JSON values of an input. The input is either a sequence of values, each on one or more
 * lines, or a single array. This function only finds where each value ends, so it never buffers
 * more than one incomplete value. The caller parses the values with `JSON.parse`, which detects
 * errors. Unless `splitsArrays`, an array is one value.
 */
export async function* jsonValuesOf(
  input: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  maxBytes: number,
  splitsArrays = true,
): AsyncGenerator<JsonValue[]> {
  const splitter = new JsonSplitter(maxBytes, splitsArrays);
  for await (const chunk of input) {
    // A `Buffer` takes longer to slice.
    const values = splitter.split(new Uint8Array(chunk.buffer, chunk.byteOffset, chunk.length));
    if (values.length > 0) yield values;
    splitter.checkLength();
  }
  const lastValue = splitter.end();
  if (lastValue !== null) yield [lastValue];
  splitter.checkArrayClosed();
}

class JsonSplitter {
  private readonly maxBytes: number;
  private readonly splitsArrays: boolean;
  private line = 1;
  private isAfterCarriageReturn = false;
  /** Number of the line on which the array of values begins; 0 if there is none. */
  private arrayLine = 0;

  /** Number of the line on which the incomplete value begins; 0 between two values. */
  private valueLine = 0;
  private readonly parts: Uint8Array[] = [];
  private pendingBytes = 0;
  private depth = 0;
  private isInString = false;
  private isEscaped = false;
  /** Last non-whitespace byte of the incomplete value. */
  private lastByte = 0;
  private hasLineBreak = false;

  /**
   * Whether the current or last value extends to the end of its line. Outside an array, that applies
   * to all but objects and arrays, so that 1,5 is not taken for two values.
   */
  private isWholeLine = true;

  constructor(maxBytes: number, splitsArrays: boolean) {
    this.splitsArrays = splitsArrays;
    this.maxBytes = maxBytes;
  }

  /** Returns the values completed by `chunk`. */
  split(chunk: Uint8Array): JsonValue[] {
    const values: JsonValue[] = [];
    const view = new DataView(chunk.buffer, chunk.byteOffset, chunk.length);
    let from = 0;
    for (let at = 0; at < chunk.length; at++) {
      if (this.depth > 0 && !this.isEscaped) at = this.skipInside(chunk, view, at);
      if (at === chunk.length) break;
      const byte = chunk[at];
      if (byte === CARRIAGE_RETURN || (byte === LINE_FEED && !this.isAfterCarriageReturn)) this.line++;
      this.isAfterCarriageReturn = byte === CARRIAGE_RETURN;
      if (this.valueLine === 0) {
        if (this.isBetweenValues(byte)) continue;
        this.valueLine = this.line;
        this.isWholeLine = this.arrayLine === 0 && byte !== OBJECT && byte !== ARRAY;
        from = at;
      }
      const end = this.endAfter(byte, at);
      if (end < 0) continue;
      values.push(this.completeValue(chunk.subarray(from, end)));
      // The value ended before this byte, so the byte must be read again as part of the text that
      // follows.
      if (end === at && !isWhitespace(byte)) at--;
    }
    if (this.valueLine !== 0) {
      this.parts.push(chunk.subarray(from));
      this.pendingBytes += chunk.length - from;
    }
    return values;
  }

  /**
   * Returns the pending value at the end of the input, whether complete or truncated; null if there
   * is none.
   */
  end(): JsonValue | null {
    return this.valueLine === 0 ? null : this.completeValue(new Uint8Array(0));
  }

  checkLength(): void {
    if (this.pendingBytes > this.maxBytes)
      throw new Failure(
        `line ${this.valueLine}: the JSON value that starts here has more than ${this.maxBytes} bytes.`,
      );
  }

  checkArrayClosed(): void {
    if (this.arrayLine !== 0)
      throw new Failure(`line ${this.arrayLine}: the array that starts here is not closed.`, "Is the input complete?");
  }

  private isBetweenValues(byte: number): boolean {
    if (byte === ARRAY && this.arrayLine === 0 && this.splitsArrays) this.arrayLine = this.line;
    else if (byte === ARRAY_END && this.arrayLine !== 0) this.arrayLine = 0;
    else return (byte === COMMA && (this.arrayLine !== 0 || !this.isWholeLine)) || isWhitespace(byte);
    return true;
  }

  /**
   * Returns the position after the value's last byte, or −1 if the value continues after `byte`.
   */
  private endAfter(byte: number, at: number): number {
    if (this.isWholeLine) return byte === LINE_FEED || byte === CARRIAGE_RETURN ? at : -1;
    if (this.isInString) {
      if (this.isEscaped) this.isEscaped = false;
      else if (byte === BACKSLASH) this.isEscaped = true;
      else if (byte === QUOTE) {
        this.isInString = false;
        if (this.depth === 0) return at + 1;
      } else if (byte === LINE_FEED || byte === CARRIAGE_RETURN) return at;
      return -1;
    }
    if (isWhitespace(byte)) {
      if (this.depth === 0) return at;
      this.hasLineBreak ||= byte === LINE_FEED || byte === CARRIAGE_RETURN;
      return -1;
    }
    const { lastByte } = this;
    this.lastByte = byte;
    switch (byte) {
      case QUOTE:
      case ARRAY:
      case OBJECT:
        // A new value cannot begin here, so the previous value is truncated. Ending it keeps the
        // following lines out of the error message.
        if (!mayPrecedeValue(lastByte)) return at;
        if (byte === QUOTE) this.isInString = true;
        else this.depth++;
        return -1;
      case ARRAY_END:
      case OBJECT_END:
        if (this.depth === 0) return lastByte === 0 ? at + 1 : at;
        this.depth--;
        return this.depth === 0 ? at + 1 : -1;
      case COMMA:
        return this.depth === 0 ? at : -1;
      default:
        return -1;
    }
  }

  /**
   * Skips the strings, numbers and separators in an object or array, which are most bytes of the input.
   * Returns the position of the next byte that `endAfter` must see.
   */
  private skipInside(chunk: Uint8Array, view: DataView, from: number): number {
    let { isInString, lastByte } = this;
    let at = from;
    for (; at < chunk.length; at++) {
      if (isInString) {
        at = skipCharacters(chunk, view, at);
        if (at === chunk.length || chunk[at] !== QUOTE) break;
        isInString = false;
        continue;
      }
      const byte = chunk[at];
      if (byte === SPACE) continue;
      if (byte < SPACE || byte === OBJECT || byte === OBJECT_END || byte === ARRAY || byte === ARRAY_END) break;
      if (byte === QUOTE) {
        if (!mayPrecedeValue(lastByte)) break;
        isInString = true;
      }
      lastByte = byte;
    }
    this.isInString = isInString;
    this.lastByte = lastByte;
    if (at > from) this.isAfterCarriageReturn = false;
    return at;
  }

  private completeValue(part: Uint8Array): JsonValue {
    const bytes = this.parts.length === 0 ? part : concatBytes([...this.parts.splice(0), part]);
    const value = { bytes, line: this.valueLine, hasLineBreak: this.hasLineBreak };
    this.hasLineBreak = false;
    this.pendingBytes = 0;
    this.valueLine = 0;
    this.depth = 0;
    this.isInString = false;
    this.isEscaped = false;
    this.lastByte = 0;
    return value;
  }
}

/** `byte` is 0 at the beginning of a value. */
function mayPrecedeValue(byte: number): boolean {
  return byte === COLON || byte === COMMA || byte === OBJECT || byte === ARRAY || byte === 0;
}

function isWhitespace(byte: number): boolean {
  return byte === SPACE || byte === LINE_FEED || byte === CARRIAGE_RETURN || byte === TAB;
}
