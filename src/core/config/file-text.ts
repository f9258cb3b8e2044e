// Every runtime has this class and it does no I/O, but the core is compiled without any runtime's types.
declare const TextDecoder: new (
  encoding?: string,
  options?: { fatal: boolean },
) => { decode(bytes: Uint8Array): string };

/** Returns the encoding that a byte order mark at the start of `bytes` names; undefined if there is no mark. */
export function markedEncoding([first, second, third]: Uint8Array): string | undefined {
  if (first === 0xff && second === 0xfe) return "utf-16le";
  if (first === 0xfe && second === 0xff) return "utf-16be";
  return first === 0xef && second === 0xbb && third === 0xbf ? "utf-8" : undefined;
}

/**
 * Decodes a file as UTF-8, or as its byte order mark says. Throws if the bytes are invalid, with a message that
 * names the line and continues a sentence such as "FILE cannot be read: ".
 */
export function decodeTextFile(bytes: Uint8Array): string {
  const encoding = markedEncoding(bytes) ?? "utf-8";
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch {
    const line = decodeLossily(bytes).split("\ufffd", 1)[0].split("\n").length;
    throw new Error(`line ${line} is not valid ${encoding.toUpperCase()}; save the file as UTF-8`);
  }
}

/** Decodes like `decodeTextFile`, but replaces invalid bytes with U+FFFD. Use it only for text that is not stored. */
export function decodeLossily(bytes: Uint8Array): string {
  return new TextDecoder(markedEncoding(bytes)).decode(bytes);
}

/** Decodes a `.properties` file. As in Java, a file that is not valid Unicode is Latin-1. */
export function decodeProperties(bytes: Uint8Array): string {
  try {
    return decodeTextFile(bytes);
  } catch {
    // For `TextDecoder`, "latin1" means Windows-1252.
    return Array.from(bytes, (byte) => String.fromCharCode(byte)).join("");
  }
}
