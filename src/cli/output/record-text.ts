import type { DecodedRecord } from "../../admin/registry/record-decoder.ts";

const UTF8 = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/**
 * Returns a record's key, value or header as a JSON value: a string, or an object with Base64 if
 * the bytes are not UTF-8.
 */
export function textOrBase64(bytes: Uint8Array | null): string | null | { base64: string } {
  if (bytes === null) return null;
  try {
    return UTF8.decode(bytes);
  } catch {
    // Decoding would replace the invalid bytes, whereas Base64 preserves them.
    return { base64: Buffer.from(bytes).toString("base64") };
  }
}

/**
 * Replaces the first timestamp in `json` with its exact value, because a JavaScript number cannot
 * represent every 64-bit integer. The search cannot match the contents of strings, because their
 * quotation marks are escaped.
 */
export function withExactTimestamp(
  json: string,
  { timestamp, exactTimestamp }: { readonly timestamp: number; readonly exactTimestamp: string | null },
): string {
  if (exactTimestamp === null) return json;
  return json.replace(`"timestamp":${timestamp}`, `"timestamp":${exactTimestamp}`);
}

/** Adds the decoded key and value to a record's JSON. They are not parsed, so their numbers stay exact. */
export function withDecoded(json: string, { key, value, ambiguity }: DecodedRecord = {}): string {
  const doubt = ambiguity ? `,"ambiguity":${JSON.stringify(ambiguity)}` : "";
  const decoded = (key ? `,"decodedKey":${key}` : "") + (value ? `,"decodedValue":${value}` : "");
  return `${json.slice(0, -1)}${decoded}${doubt}}`;
}
