import { readInt32 } from "../../base/bytes.ts";

/** Size of a response's length and correlation id, in bytes. */
const HEADER_BYTES = 8;
const CORRELATION_ID_BYTES = 4;

/**
 * Separates the responses to authentication requests, which have negative correlation ids, from all
 * other responses. Responses can arrive in chunks of any size.
 */
export class ResponseSplitter {
  private header: Uint8Array = new Uint8Array(HEADER_BYTES);
  private headerBytes = 0;
  /** Number of bytes of the current response that have not arrived yet. */
  private remainingBytes = 0;
  private isLogin = false;

  push(bytes: Uint8Array, onLogin: (bytes: Uint8Array) => void, onOther: (bytes: Uint8Array) => void): void {
    for (let at = 0; at < bytes.length;) {
      let part: Uint8Array;
      if (this.remainingBytes > 0) {
        part = bytes.subarray(at, at + this.remainingBytes);
        this.remainingBytes -= part.length;
        at += part.length;
      } else {
        const found = bytes.subarray(at, at + HEADER_BYTES - this.headerBytes);
        this.header.set(found, this.headerBytes);
        this.headerBytes += found.length;
        at += found.length;
        if (this.headerBytes < HEADER_BYTES) return;
        part = this.header;
        // The receiver keeps the old array, so allocate a new one.
        this.header = new Uint8Array(HEADER_BYTES);
        this.headerBytes = 0;
        this.remainingBytes = Math.max(0, readInt32(part, 0) - CORRELATION_ID_BYTES);
        this.isLogin = readInt32(part, CORRELATION_ID_BYTES) < 0;
      }
      if (this.isLogin) onLogin(part);
      else onOther(part);
    }
  }
}
