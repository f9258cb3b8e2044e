import { concatBytes, EMPTY_BYTES } from "../../core/base/bytes.js";
import { Failure } from "../../runtime/failure.js";
import { Utf8OrWindows1252, windows1252Text } from "./utf8-or-windows1252.js";

/** Format of the input: lines of arbitrary bytes, JSON records, plain JSON values, or a table. */
export type InputFormat = "text" | "json" | "json-values" | "csv";

export interface EncodingOptions {
  readonly form: InputFormat;
  /** Encoding that the user chose; null to detect it. */
  readonly encoding: string | null;
  /** Called with a message if an encoding other than UTF-8 was detected. */
  onNote(text: string): void;
}

const UTF8_MARK = [0xef, 0xbb, 0xbf];
/**
 * Maximum number of bytes of the first line to examine when detecting UTF-16 without a byte order
 * mark.
 */
const MAX_FIRST_LINE_BYTES = 64 * 1024;

/**
 * Converts the next chunk to UTF-8. Unless `isLastChunk` is true, it may buffer an incomplete
 * character or line.
 */
type Decode = (bytes: Uint8Array, isLastChunk: boolean) => Uint8Array;

/**
 * Yields the input as UTF-8 without a byte order mark. UTF-16 is detected by its byte order mark or
 * by its zero bytes. If the input is neither UTF-8 nor UTF-16, a table is read as Windows-1252, but
 * lines of text are left unchanged because values may be binary.
 */
export async function* toUtf8(input: AsyncIterable<Uint8Array>, options: EncodingOptions): AsyncGenerator<Uint8Array> {
  let start: Uint8Array = EMPTY_BYTES;
  let decode: Decode | null = null;
  for await (const chunk of withEnd(input)) {
    const isLastChunk = chunk === null;
    let bytes = chunk ?? EMPTY_BYTES;
    if (decode === null) {
      start = concatBytes([start, bytes]);
      const found = detectEncoding(start, isLastChunk, options);
      if (found === null) continue;
      decode = decoderFor(found.name, options);
      bytes = start.subarray(found.bomBytes);
    }
    const decoded = decode(bytes, isLastChunk);
    if (decoded.length > 0) yield decoded;
  }
}

/** Yields all elements of the input, and then null. */
export async function* withEnd<T>(input: AsyncIterable<T>): AsyncGenerator<T | null> {
  yield* input;
  yield null;
}

interface DetectedEncoding {
  /** Name of the encoding; null for UTF-8, or if the first bytes do not reveal the encoding. */
  readonly name: string | null;
  readonly bomBytes: number;
}

/** Returns the encoding of an input that begins with these bytes; null if more bytes are needed. */
function detectEncoding(
  bytes: Uint8Array,
  isLastChunk: boolean,
  { form, encoding }: EncodingOptions,
): DetectedEncoding | null {
  // The chosen decoder removes the byte order mark itself.
  if (encoding !== null) return { name: encoding, bomBytes: 0 };
  if (bytes.length < UTF8_MARK.length && !isLastChunk) return null;
  const [first, second] = bytes;
  if (first === 0xff && second === 0xfe) return { name: "utf-16le", bomBytes: 2 };
  if (first === 0xfe && second === 0xff) return { name: "utf-16be", bomBytes: 2 };
  if (UTF8_MARK.every((byte, at) => bytes[at] === byte)) return { name: null, bomBytes: UTF8_MARK.length };
  // The first character is nearly always ASCII, which has one zero byte in UTF-16.
  const isWide = bytes.length > 1 && (first === 0) !== (second === 0);
  if (!isWide) return { name: null, bomBytes: 0 };
  const wide = { name: first === 0 ? "utf-16be" : "utf-16le", bomBytes: 0 };
  if (form !== "text") return wide;
  // A binary value may also begin with a zero byte. In UTF-16, however, the first line break is two
  // bytes long.
  const lineFeed = bytes.indexOf(10);
  const isCut = lineFeed < 0 ? bytes.length < MAX_FIRST_LINE_BYTES : lineFeed === bytes.length - 1;
  if (isCut && !isLastChunk) return null;
  const isWideBreak = first === 0 ? lineFeed % 2 === 1 && bytes[lineFeed - 1] === 0 : isWideAt(bytes, lineFeed);
  return isWideBreak ? wide : { name: null, bomBytes: 0 };
}

function isWideAt(bytes: Uint8Array, lineFeed: number): boolean {
  return lineFeed >= 0 && lineFeed % 2 === 0 && bytes[lineFeed + 1] === 0;
}

function decoderFor(name: string | null, { form, encoding, onNote }: EncodingOptions): Decode {
  if (name !== null) {
    if (encoding === null) onNote(`The input is ${name.toUpperCase()}. Records are sent as UTF-8.`);
    return strictDecoder(name);
  }
  if (form !== "csv") return (bytes) => bytes;
  const decoder = new Utf8OrWindows1252(onNote);
  return (bytes, isLastChunk) => decoder.decode(bytes, isLastChunk);
}

/**
 * Returns a decoder for this encoding. On invalid bytes, the decoder throws a `Failure` that names
 * the line.
 */
function strictDecoder(name: string): Decode {
  const encoder = new TextEncoder();
  if (name === "windows-1252") return (bytes) => encoder.encode(windows1252Text(bytes));
  const decoder = new TextDecoder(name, { fatal: true });
  let line = 1;
  const lineBreaksIn = (text: string): number => text.split("\n").length - 1;
  return (bytes, isLastChunk) => {
    let text: string;
    try {
      text = decoder.decode(bytes, { stream: !isLastChunk });
    } catch {
      // The error does not contain the position, so decode again and look for the first replacement
      // character.
      const [valid] = new TextDecoder(name).decode(bytes).split("\ufffd");
      throw new Failure(
        `line ${line + lineBreaksIn(valid)}: invalid ${name}.`,
        "Use --encoding to choose the encoding.",
      );
    }
    line += lineBreaksIn(text);
    return encoder.encode(text);
  };
}
