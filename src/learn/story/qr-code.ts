import { encode } from "uqr";

/** The modules of a QR code by row, without the margin. True means dark. */
export type QrCode = readonly (readonly boolean[])[];

/** Maximum number of bytes in a QR code. */
const MAX_BYTES = 2953;

/** Encodes a string as a QR code. Returns null if the string is too long. */
export function qrCode(text: string): QrCode | null {
  if (new TextEncoder().encode(text).length > MAX_BYTES) return null;
  return encode(text, { ecc: "L", boostEcc: false, border: 0 }).data;
}
