/** A file that is not UTF-8 text. */
export interface BinaryFile {
  readonly name: string;
  readonly bytes: number;
  readonly base64: string;
}

/**
 * Reads a file without altering its bytes. Returns its text if it is valid UTF-8, or a `BinaryFile`
 * otherwise.
 */
export async function readValueFile(file: File): Promise<string | BinaryFile> {
  const bytes = new Uint8Array(await file.arrayBuffer());
  try {
    return new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    // The decoder throws if the bytes are not valid UTF-8.
    const base64 = btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(""));
    return { name: file.name, bytes: bytes.length, base64 };
  }
}
