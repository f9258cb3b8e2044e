import { asciiBytes, asciiText } from "./checkpoint-file.ts";
import { checksum } from "./checksum.ts";

/** Length of the first line: eight hexadecimal digits and a line feed. */
const HEAD_BYTES = 9;

/** Encodes ASCII text behind a line with its checksum. */
export function encodeCheckedText(text: string): Uint8Array {
  const bytes = asciiBytes(`00000000\n${text}`);
  bytes.set(asciiBytes(checksum(bytes, HEAD_BYTES).toString(16).padStart(8, "0")));
  return bytes;
}

/** Returns the text that `encodeCheckedText` encoded, or null if it does not match its checksum. */
export function decodeCheckedText(bytes: Uint8Array): string | null {
  const head = `${checksum(bytes, HEAD_BYTES).toString(16).padStart(8, "0")}\n`;
  return asciiText(bytes.subarray(0, HEAD_BYTES)) === head ? asciiText(bytes.subarray(HEAD_BYTES)) : null;
}
