import { ProtocolError } from "../protocol/protocol-error.ts";

/** One value of an ASN.1 structure in DER. */
export interface DerValue {
  readonly tag: number;
  readonly content: Uint8Array;
  /** The whole value: tag, length and content. */
  readonly encoded: Uint8Array;
}

export const DerTag = {
  integer: 0x02,
  octetString: 0x04,
  objectId: 0x06,
  sequence: 0x30,
  set: 0x31,
} as const;

/** Decodes consecutive values. Throws ProtocolError if they are malformed. */
export function decodeDerValues(bytes: Uint8Array): DerValue[] {
  const values: DerValue[] = [];
  for (let at = 0; at < bytes.length;) {
    const from = at;
    const tag = bytes[at++];
    let length = bytes[at++] ?? -1;
    if (length > 0x80) {
      const count = length & 0x7f;
      if (count > 4) throw new ProtocolError("a DER length is too long");
      length = 0;
      for (let i = 0; i < count; i++) length = length * 256 + (bytes[at++] ?? Number.POSITIVE_INFINITY);
    } else if (length === 0x80) throw new ProtocolError("DER does not allow indefinite lengths");
    if (length < 0 || at + length > bytes.length) throw new ProtocolError("a DER value is incomplete");
    values.push({ tag, content: bytes.subarray(at, at + length), encoded: bytes.subarray(from, at + length) });
    at += length;
  }
  return values;
}

/** Returns an object identifier in dotted notation. */
export function objectIdText(content: Uint8Array): string {
  const parts: number[] = [];
  let part = 0;
  for (const byte of content) {
    part = part * 128 + (byte & 0x7f);
    if (byte >= 0x80) continue;
    if (parts.length === 0) {
      const first = Math.min(2, Math.floor(part / 40));
      parts.push(first, part - 40 * first);
    } else parts.push(part);
    part = 0;
  }
  return parts.join(".");
}
