/** Checksum functions, implemented natively on a server and in plain JavaScript elsewhere. */
export interface Digest {
  /** Returns the CRC-32C (Castagnoli) of `bytes[start, end)` as an unsigned number. */
  crc32c(bytes: Uint8Array, start: number, end: number): number;
  /** Continues a CRC-32C over more bytes: `crc32cUpdate(crc32c(a), b) = crc32c(a ‖ b)`. */
  crc32cUpdate(crc: number, bytes: Uint8Array, start: number, end: number): number;
}
