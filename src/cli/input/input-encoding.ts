import { isUtf8 } from "node:buffer";
import { concatBytes, EMPTY_BYTES } from "../../core/base/bytes.ts";
import { markedEncoding } from "../../core/config/file-text.ts";
import { Failure } from "../../runtime/failure.ts";

/** Format of the input: lines of arbitrary bytes, JSON records, plain JSON values, or a table. */
export type InputFormat = "text" | "json" | "json-values" | "csv";

export interface EncodingOptions {
  readonly form: InputFormat;
  /** Whether the user chose `form`. Text may then be any binary file. */
  readonly isFormChosen?: boolean;
  /** Encoding that the user chose; null if none. A byte order mark takes precedence. */
  readonly encoding: string | null;
  /** Called with a message if a byte order mark selects UTF-16. */
  onNote(text: string): void;
}

export const ENCODING_ADVICE =
  "Name the input's encoding with --encoding, such as windows-1252, shift_jis or utf-16le.";

/** The first bytes of files that are not text, in Latin-1. */
const SIGNATURES = Object.entries({
  "Obj\x01": "an Avro container file",
  "PAR1\x15": "a Parquet file",
  "\x1f\x8b\x08": "compressed with gzip",
  "\x28\xb5\x2f\xfd": "compressed with zstd",
  "\xfd7zXZ": "compressed with xz",
  "PK\x03\x04": "a ZIP archive, such as an .xlsx workbook",
  "\xd0\xcf\x11\xe0": "an Office file, such as an .xls workbook",
});
const LONGEST_SIGNATURE = Math.max(...SIGNATURES.map(([signature]) => signature.length));

const UTF8_MARK_BYTES = 3;
const LINE_FEED = 10;

/** Converts the next chunk to UTF-8. Unless `isLastChunk` is true, it may hold back an incomplete character. */
type Convert = (bytes: Uint8Array, isLastChunk: boolean) => Iterable<Uint8Array>;

/**
 * Yields the input as UTF-8 without a byte order mark. At invalid bytes, yields the lines before them and throws a
 * `Failure` that names the line. Lines of text may be binary, so they are decoded only if the input is marked as
 * UTF-16 or the user chose an encoding.
 */
export async function* toUtf8(input: AsyncIterable<Uint8Array>, options: EncodingOptions): AsyncGenerator<Uint8Array> {
  let start: Uint8Array = EMPTY_BYTES;
  let convert: Convert | null = null;
  for await (const chunk of withEnd(input)) {
    const isLastChunk = chunk === null;
    let bytes = chunk ?? EMPTY_BYTES;
    if (convert === null) {
      start = concatBytes([start, bytes]);
      const first = String.fromCharCode(...start.subarray(0, LONGEST_SIGNATURE));
      const mayBeSignature = SIGNATURES.some(([each]) => each.length > first.length && each.startsWith(first));
      if ((start.length < UTF8_MARK_BYTES || mayBeSignature) && !isLastChunk) continue;
      rejectBinaryFile(first, options);
      const marked = markedEncoding(start);
      convert = converterFor(marked, options);
      // UTF-16 without a mark can be valid UTF-8, and would then be stored with a zero byte next to each letter.
      if (options.form !== "text" && (marked ?? options.encoding) === null && start.subarray(0, 2).includes(0))
        throw new Failure("line 1: the input has zero bytes, so it is not UTF-8 text.", ENCODING_ADVICE);
      bytes = start.subarray(marked === "utf-8" ? UTF8_MARK_BYTES : 0);
    }
    yield* convert(bytes, isLastChunk);
  }
}

function rejectBinaryFile(first: string, { form, isFormChosen }: EncodingOptions): void {
  const [, kind] = SIGNATURES.find(([signature]) => first.startsWith(signature)) ?? [];
  if (kind === undefined || (form === "text" && isFormChosen)) return;
  const asLines = form === "text" ? " To send its bytes, split at each LF, use --input text." : "";
  throw new Failure(`The input is not text. It is ${kind}.`, `Convert it to lines, JSON or CSV first.${asLines}`);
}

function converterFor(marked: string | undefined, { form, encoding, onNote }: EncodingOptions): Convert {
  if (marked?.startsWith("utf-16")) onNote(`The input is ${marked.toUpperCase()}. Records are sent as UTF-8.`);
  else if (form === "text" && encoding === null) return (bytes) => [bytes];
  const name = marked ?? encoding ?? "utf-8";
  return name === "utf-8" ? utf8Checker() : strictConverter(name);
}

/** UTF-8 needs no conversion, so its bytes are only checked. */
function utf8Checker(): Convert {
  let line = 1;
  let incomplete: Uint8Array = EMPTY_BYTES;
  let isStart = true;
  return function* (chunk, isLastChunk) {
    const all = incomplete.length === 0 ? chunk : concatBytes([incomplete, chunk]);
    const bytes = Buffer.from(all.buffer, all.byteOffset, isLastChunk ? all.length : endOfCharacters(all));
    incomplete = all.subarray(bytes.length);
    const isValid = isUtf8(bytes);
    let end = 0;
    for (let at = bytes.indexOf(LINE_FEED); at >= 0; at = bytes.indexOf(LINE_FEED, end), line++) {
      if (!isValid && !isUtf8(bytes.subarray(end, at))) break;
      end = at + 1;
    }
    if (isValid) end = bytes.length;
    // Some programs add a byte order mark to a file that has one.
    const start = isStart && markedEncoding(bytes) === "utf-8" ? UTF8_MARK_BYTES : 0;
    isStart &&= bytes.length === 0;
    if (end > start) yield bytes.subarray(start, end);
    if (!isValid) throw invalidBytes(line, "utf-8");
  };
}

/** Returns the position at which an incomplete last character of UTF-8 begins, or the length if there is none. */
function endOfCharacters(bytes: Uint8Array): number {
  for (let present = 1; present <= Math.min(3, bytes.length); present++) {
    // The number of leading ones in a character's first byte is its length.
    const ones = Math.clz32(~(bytes[bytes.length - present] << 24));
    if (ones !== 1) return ones > present ? bytes.length - present : bytes.length;
  }
  return bytes.length;
}

function invalidBytes(line: number, encoding: string): Failure {
  return new Failure(`line ${line}: invalid ${encoding.toUpperCase()}.`, ENCODING_ADVICE);
}

function strictConverter(encoding: string): Convert {
  const decoder = new TextDecoder(encoding, { fatal: true });
  let line = 1;
  // In UTF-16LE, a line feed has a second byte, which may be in the next chunk.
  let isInLineFeed = false;
  return function* (bytes, isLastChunk) {
    let text = "";
    let problem: Failure | null = null;
    try {
      // The decoder's error has no position, so it gets one line at a time.
      for (let from = 0, to = 0; from < bytes.length; from = to) {
        to = isInLineFeed ? from + 1 : bytes.indexOf(LINE_FEED, from) + 1 || bytes.length;
        isInLineFeed = encoding === "utf-16le" && bytes[to - 1] === LINE_FEED;
        const part = decoder.decode(bytes.subarray(from, to), { stream: true });
        if (part.includes("\n")) line++;
        text += part;
      }
      if (isLastChunk) text += decoder.decode();
    } catch {
      problem = invalidBytes(line, encoding);
    }
    if (text !== "") yield Buffer.from(text);
    if (problem !== null) throw problem;
  };
}

/** Yields all elements of the input, and then null. */
export async function* withEnd<T>(input: AsyncIterable<T>): AsyncGenerator<T | null> {
  yield* input;
  yield null;
}
