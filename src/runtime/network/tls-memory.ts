/** Size of the writes that every connection may make, in bytes. */
export const MIN_WRITE_BYTES: number = 16 * 1024;
const MAX_WRITE_BYTES = 1024 * 1024;
/** Node keeps up to two buffers of a connection's largest write. */
const KEPT_BUFFERS = 2;
/** Share of the free memory that one connection may take. */
const CONNECTION_SHARE = 1 / 16;

/**
 * Limits the memory for encrypted data. Node encrypts a write at once, and keeps that memory until the connection
 * closes. But it completes only one write in each turn of the event loop, so larger writes are faster.
 */
export class TlsMemory {
  /** Memory that connections keep because their writes exceed `MIN_WRITE_BYTES`. */
  bytes = 0;
  private readonly max: number;

  constructor(max: number) {
    this.max = max;
  }

  /** Returns the new size of a connection's writes. It only doubles, because each size leaves a buffer behind. */
  grow(writeBytes: number, waitingBytes: number): number {
    const allowed = Math.min(MAX_WRITE_BYTES, ((this.max - this.bytes) * CONNECTION_SHARE) / KEPT_BUFFERS);
    let grown = writeBytes;
    while (grown < waitingBytes && 2 * grown <= allowed) grown *= 2;
    this.bytes += KEPT_BUFFERS * (grown - writeBytes);
    return grown;
  }

  /** Called when a connection whose writes had this size has closed. */
  release(writeBytes: number): void {
    this.bytes -= KEPT_BUFFERS * (writeBytes - MIN_WRITE_BYTES);
  }
}
