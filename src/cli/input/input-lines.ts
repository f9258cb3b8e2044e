import { concatBytes } from "../../core/base/bytes.ts";
import { Failure } from "../../runtime/failure.ts";

const LINE_FEED = 10;
const CARRIAGE_RETURN = 13;

export interface LineLimits {
  /** Maximum length of a line, in bytes. A longer line is rejected without being read in full. */
  readonly maxBytes: number;
  /** Description of the limit, for the error message. */
  readonly limitName: string;
}

/**
 * Yields the lines of an input as bytes, in batches as they arrive. Lines end with LF or CR LF. All
 * other bytes stay unchanged.
 */
export async function* linesOf(
  input: AsyncIterable<Uint8Array>,
  { maxBytes, limitName }: LineLimits,
): AsyncGenerator<Uint8Array[]> {
  const pending: Uint8Array[] = [];
  let pendingBytes = 0;
  let lineNumber = 1;
  const tooLongFailure = (bytes: number): Failure =>
    new Failure(
      `line ${lineNumber} has ${bytes > maxBytes ? `${bytes} bytes or more` : `${bytes} bytes`}: ${limitName} is ${maxBytes}.`,
    );
  for await (const chunk of input) {
    const lines: Uint8Array[] = [];
    // A `Buffer` is faster to search, but slower to slice.
    const plain = new Uint8Array(chunk.buffer, chunk.byteOffset, chunk.length);
    let from = 0;
    for (let end = chunk.indexOf(LINE_FEED); end >= 0; end = chunk.indexOf(LINE_FEED, from)) {
      const bytes = pendingBytes + end - from;
      if (bytes > maxBytes + 1) {
        if (lines.length > 0) yield lines;
        throw tooLongFailure(bytes);
      }
      const part = plain.subarray(from, end);
      lines.push(withoutCarriageReturn(pendingBytes === 0 ? part : concatBytes([...pending.splice(0), part])));
      pendingBytes = 0;
      from = end + 1;
      lineNumber++;
    }
    if (lines.length > 0) yield lines;
    if (from < chunk.length) {
      pending.push(chunk.subarray(from));
      pendingBytes += chunk.length - from;
    }
    if (pendingBytes > maxBytes + 1) throw tooLongFailure(pendingBytes);
  }
  if (pendingBytes > 0) yield [concatBytes(pending)];
}

function withoutCarriageReturn(line: Uint8Array): Uint8Array {
  return line[line.length - 1] === CARRIAGE_RETURN ? line.subarray(0, -1) : line;
}
