import { isAscii, isUtf8 } from "node:buffer";
import { concatBytes, EMPTY_BYTES } from "../../core/base/bytes.js";
import { Failure } from "../../runtime/failure.js";

const LINE_FEED = 10;
const CARRIAGE_RETURN = 13;

/**
 * Converts text of unknown encoding to UTF-8. The text is either UTF-8 already or Windows-1252, in
 * which every byte is valid. The first line with non-ASCII bytes determines the encoding. A later
 * line that contradicts this choice is an error, because neither encoding would be right for all
 * lines.
 */
export class Utf8OrWindows1252 {
  private readonly onNote: (text: string) => void;
  /** Bytes of an incomplete last line. */
  private pending: Uint8Array[] = [];
  private encoding: "UTF-8" | "Windows-1252" | null = null;
  private line = 1;

  constructor(onNote: (text: string) => void) {
    this.onNote = onNote;
  }

  /**
   * Returns the lines completed by `bytes`, as UTF-8. If `isLastChunk` is true, also returns an
   * unterminated last line. Throws a `Failure` that names the line if the encoding is ambiguous.
   */
  decode(bytes: Uint8Array, isLastChunk: boolean): Uint8Array {
    // A carriage return at the end does not end the line yet, because the next bytes may begin with
    // a line feed.
    const carriageReturn = bytes.subarray(0, -1).lastIndexOf(CARRIAGE_RETURN);
    const end = isLastChunk ? bytes.length : Math.max(bytes.lastIndexOf(LINE_FEED), carriageReturn) + 1;
    if (end === 0 && !isLastChunk) {
      this.pending.push(bytes);
      return EMPTY_BYTES;
    }
    const whole = concatBytes([...this.pending, bytes.subarray(0, end)]);
    this.pending = end < bytes.length ? [bytes.subarray(end)] : [];
    this.detectEncoding(whole);
    return this.encoding === "Windows-1252" ? new TextEncoder().encode(windows1252Text(whole)) : whole;
  }

  private detectEncoding(lines: Uint8Array): void {
    const isExpected = isAscii(lines) || (this.encoding === "UTF-8" && isUtf8(lines));
    for (let from = 0; from < lines.length;) {
      const to = endOfLine(lines, from);
      if (!isExpected) this.checkLine(lines.subarray(from, to));
      from = to;
      this.line++;
    }
  }

  private checkLine(line: Uint8Array): void {
    if (isAscii(line)) return;
    const encoding = isUtf8(line) ? "UTF-8" : "Windows-1252";
    if (this.encoding === null) {
      this.encoding = encoding;
      if (encoding === "Windows-1252")
        this.onNote(
          `The input is not UTF-8 (line ${this.line}), so it is read as Windows-1252. Use --encoding to choose another.`,
        );
    } else if (this.encoding !== encoding)
      throw new Failure(
        `line ${this.line}: this line is ${encoding}, but the lines before it are ${this.encoding}.`,
        "Choose one encoding for all lines, for example with --encoding windows-1252.",
      );
  }
}

/** Characters for the bytes 0x80 to 0x9f, where Windows-1252 differs from Latin-1. */
const SYMBOLS = "€\x81‚ƒ„…†‡ˆ‰Š‹Œ\x8dŽ\x8f\x90‘’“”•–—˜™š›œ\x9džŸ";

/**
 * Decodes Windows-1252. Avoids `TextDecoder`, because Node 20 treats this encoding as Latin-1,
 * which has no euro sign.
 */
export function windows1252Text(bytes: Uint8Array): string {
  const latin1 = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString("latin1");
  return latin1.replace(/[\x80-\x9f]/g, (char) => SYMBOLS[char.charCodeAt(0) - 0x80]);
}

/** Returns the position after the current line and its line ending: LF, CR LF or CR. */
function endOfLine(bytes: Uint8Array, from: number): number {
  for (let at = from; at < bytes.length; at++) {
    if (bytes[at] === LINE_FEED) return at + 1;
    if (bytes[at] === CARRIAGE_RETURN) return bytes[at + 1] === LINE_FEED ? at + 2 : at + 1;
  }
  return bytes.length;
}
