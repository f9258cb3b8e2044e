/** Maximum size of one read from a low-traffic socket, in bytes. */
const READ_BYTES = 64 * 1024;
/** Read size at which a socket gets its own buffer, in bytes. */
const BUSY_READ_BYTES = 16 * 1024;
const OWN_BUFFER_BYTES = 256 * 1024;
/**
 * Size up to which the own buffers of a socket grow if it fills them before it recycles them. A
 * message that spans two buffers must be copied.
 */
const LARGE_BUFFER_BYTES = 1024 * 1024;
/** Size up to which those buffers grow for responses. It exceeds the default of `replica.fetch.response.max.bytes`. */
const RESPONSE_BUFFER_BYTES = 12 * 1024 * 1024;
/**
 * Minimum free space in a socket's own buffer. Below this, the buffer is replaced, because small
 * reads cost as much as large ones.
 */
const MIN_REMAINING_BYTES = 64 * 1024;
/** A socket counts as low-traffic if it takes more reads than this to fill its own buffer. */
const MAX_OWN_READS = 64;
const SLAB_BYTES = 64 * 1024;
/**
 * Maximum number of sockets with their own buffer. This limits the memory that idle sockets hold.
 */
const MAX_OWN_BUFFERS = 32;

/**
 * Provides the buffers into which sockets read.
 *
 * Low-traffic sockets share one buffer. This is safe because a read and its callback run in one
 * step of the event loop. The received bytes are copied from the shared buffer into a slab.
 *
 * A socket that receives a lot of data has its own buffer, which consecutive reads fill. Its bytes
 * are passed on without copying, and a message that took several reads is still contiguous. If the
 * receiver recycles the bytes, the socket alternates between two buffers. Allocating new buffers
 * would trigger more garbage collections, which cost more than the reads.
 *
 * Node's default, a new 64 KiB buffer per read that is shrunk to the received size, costs twice as
 * much for small reads.
 */
export class ReceiveBuffers {
  readonly shared: Uint8Array;
  private slab: Uint8Array;
  private slabOffset = 0;
  private ownBufferCount = 0;

  constructor() {
    this.shared = allocate(READ_BYTES);
    this.slab = allocate(SLAB_BYTES);
  }

  reader(): SocketReader {
    return new SocketReader(this);
  }

  copy(from: Uint8Array, count: number): Uint8Array {
    if (this.slabOffset + count > SLAB_BYTES) {
      this.slab = allocate(SLAB_BYTES);
      this.slabOffset = 0;
    }
    const bytes = this.slab.subarray(this.slabOffset, this.slabOffset + count);
    bytes.set(count === from.length ? from : from.subarray(0, count));
    this.slabOffset += count;
    return bytes;
  }

  /**
   * Reserves a buffer for one socket's exclusive use. Returns false if too many sockets already
   * have one.
   */
  reserveOwn(): boolean {
    if (this.ownBufferCount >= MAX_OWN_BUFFERS) return false;
    this.ownBufferCount++;
    return true;
  }

  releaseOwn(): void {
    this.ownBufferCount--;
  }
}

/** Manages the buffer of one socket. */
export class SocketReader {
  private readonly buffers: ReceiveBuffers;
  /** Buffer for the next read: the shared one, or the rest of the socket's own buffer. */
  private buffer: Uint8Array;
  private hasOwnBuffer = false;
  private ownBufferReads = 0;
  /** The whole of the socket's own buffer, in which the latest message begins. */
  private ownBuffer: Uint8Array;
  /**
   * Whether the receiver keeps some of the bytes in the socket's own buffer, in which case the
   * buffer cannot be reused.
   */
  private isOwnBufferRetained = false;
  /**
   * The socket's previous own buffer, which holds earlier messages; null if it cannot be reused.
   */
  private previousBuffer: Uint8Array | null = null;
  private bytesSinceRecycled = 0;
  /** Size of the buffers between which the socket alternates. It grows with the messages. */
  private recycledBytes: number = OWN_BUFFER_BYTES;
  private maxRecycledBytes: number = LARGE_BUFFER_BYTES;
  /** Buffer for the next read; undefined if the buffer has not changed. */
  private next: Uint8Array | undefined = undefined;
  /** The buffer in which reads continue once the receiver's memory is full; null unless they go into such memory. */
  private interrupted: Uint8Array | null = null;

  constructor(buffers: ReceiveBuffers) {
    this.buffers = buffers;
    this.buffer = buffers.shared;
    this.ownBuffer = buffers.shared;
  }

  /** Lets the buffers grow to hold a follower's whole fetch response. */
  expectResponses(): void {
    this.maxRecycledBytes = RESPONSE_BUFFER_BYTES;
  }

  get current(): Uint8Array {
    return this.buffer;
  }

  /** Returns the `count` bytes that were just read. Ownership passes to the receiver. */
  take(count: number): Uint8Array {
    const { buffer, buffers } = this;
    if (!this.hasOwnBuffer) {
      if (count >= BUSY_READ_BYTES && buffers.reserveOwn()) {
        this.hasOwnBuffer = true;
        this.startOwnBuffer();
      }
      return buffers.copy(buffer, count);
    }
    this.ownBufferReads++;
    this.bytesSinceRecycled += count;
    this.buffer = this.next = buffer.subarray(count);
    return buffer.subarray(0, count);
  }

  /** See `Connection.recycle`. The next read reuses the memory of all messages except the last. */
  recycle(isUnused: boolean): void {
    if (!this.hasOwnBuffer) return;
    const { ownBuffer, previousBuffer, isOwnBufferRetained } = this;
    this.previousBuffer = null;
    if (!isUnused) {
      this.isOwnBufferRetained = true;
      this.recycledBytes = OWN_BUFFER_BYTES;
      this.bytesSinceRecycled = 0;
      return;
    }
    if (this.bytesSinceRecycled >= BUSY_READ_BYTES) this.ownBufferReads = 0;
    const neededBytes = this.bytesSinceRecycled + MIN_REMAINING_BYTES;
    if (neededBytes > this.recycledBytes) this.recycledBytes = Math.min(2 * neededBytes, this.maxRecycledBytes);
    const size = this.recycledBytes;
    this.bytesSinceRecycled = 0;
    if (this.ownBufferReads > MAX_OWN_READS) {
      this.release();
      return;
    }
    this.readInto(previousBuffer !== null && previousBuffer.length >= size ? previousBuffer : allocate(size));
    if (!isOwnBufferRetained) this.previousBuffer = ownBuffer;
  }

  /** See `Connection.makeRoom`. */
  makeRoom(headBytes: number, restBytes: number, lent?: Uint8Array): Uint8Array | null {
    // A message that ends in the current buffer, or soon after it, is not worth a buffer of its own.
    if (!this.hasOwnBuffer || restBytes <= this.buffer.length || restBytes < MIN_REMAINING_BYTES) return null;
    const fits = lent !== undefined && headBytes + restBytes <= lent.length;
    const memory = fits
      ? lent.subarray(0, headBytes + restBytes)
      : allocate(headBytes + restBytes + MIN_REMAINING_BYTES);
    if (fits) {
      // The beginning of the message moves, so its place is free for the next one.
      const { buffer, byteOffset } = this.buffer;
      this.interrupted = new Uint8Array(buffer, Math.max(0, byteOffset - headBytes));
    }
    this.ownBufferReads = 0;
    this.buffer = this.next = memory.subarray(headBytes);
    return memory.subarray(0, headBytes);
  }

  private startOwnBuffer(): void {
    this.ownBufferReads = 0;
    this.readInto(allocate(OWN_BUFFER_BYTES));
  }

  /** Continues in memory that is used only once. The own buffer, which may be much larger, can still be recycled. */
  private overflow(): void {
    this.ownBufferReads = 0;
    this.buffer = this.next = allocate(OWN_BUFFER_BYTES);
  }

  /** Directs subsequent reads into `ownBuffer`, starting at its beginning. */
  private readInto(ownBuffer: Uint8Array): void {
    this.ownBuffer = this.buffer = this.next = ownBuffer;
    this.isOwnBufferRetained = false;
  }

  /**
   * Returns the buffer for the next read, or undefined to keep the current one. Node calls this
   * after each read.
   */
  nextBuffer(): Uint8Array | undefined {
    if (this.interrupted !== null && this.buffer.length === 0) {
      this.buffer = this.next = this.interrupted;
      this.interrupted = null;
      this.ownBufferReads = 0;
    }
    // A full buffer is replaced only now, because the receiver may have recycled it.
    if (this.hasOwnBuffer && this.interrupted === null && this.buffer.length < MIN_REMAINING_BYTES) {
      if (this.ownBufferReads > MAX_OWN_READS) this.release();
      else if (this.isOwnBufferRetained) this.startOwnBuffer();
      else this.overflow();
    }
    const { next } = this;
    this.next = undefined;
    return next;
  }

  /** Switches back to the shared buffer. */
  private release(): void {
    this.hasOwnBuffer = false;
    this.buffers.releaseOwn();
    this.recycledBytes = OWN_BUFFER_BYTES;
    this.previousBuffer = null;
    this.ownBuffer = this.buffer = this.next = this.buffers.shared;
  }

  close(): void {
    if (this.hasOwnBuffer) this.release();
  }
}

/**
 * Allocates memory without zeroing it, which is safe because only bytes read from a socket are
 * passed on.
 */
export function allocate(count: number): Uint8Array {
  return new Uint8Array(Buffer.allocUnsafeSlow(count).buffer);
}
