/** Codec ids in bits 0–2 of a batch's attributes: 1 gzip, 2 snappy, 3 lz4, 4 zstd. */
export type CodecId = 1 | 2 | 3 | 4;

/**
 * The compression codecs in their standard formats. The core handles the framing that Kafka's
 * clients add, such as the framing of Java's snappy library.
 */
export interface Compression {
  /** Returns whether this build supports the codec. Call it before `compress` and `decompress`. */
  supports(codec: CodecId): boolean;
  /**
   * Compresses `bytes` into a gzip member, a raw snappy block, an lz4 frame (independent 64 KiB
   * blocks, no content checksum) or a zstd frame. If `level` is omitted, the codec's default
   * applies.
   */
  compress(codec: CodecId, bytes: Uint8Array, level?: number): Uint8Array;
  /**
   * Reverses `compress`. Throws CompressionError if the data is corrupt, would exceed `maxBytes`,
   * or needs more memory than is available. If `isStrict`, it also throws for framing that Apache
   * Kafka's decoders reject. That is only for new batches, because stored ones must stay readable.
   */
  decompress(codec: CodecId, bytes: Uint8Array, maxBytes: number, isStrict?: boolean): Uint8Array;
}

export class CompressionError extends Error {
  /** Whether the decompressed data would exceed `maxBytes`. The data may otherwise be valid. */
  readonly isTooLarge: boolean;
  /** Whether there was not enough memory. The data may be valid. */
  readonly isOutOfMemory: boolean;

  constructor(message: string, isTooLarge = false, isOutOfMemory = false) {
    super(message);
    this.name = "CompressionError";
    this.isTooLarge = isTooLarge;
    this.isOutOfMemory = isOutOfMemory;
  }

  static tooLarge(maxBytes: number): CompressionError {
    return new CompressionError(`larger than the limit of ${maxBytes} bytes`, true);
  }

  static outOfMemory(): CompressionError {
    return new CompressionError("the broker is out of memory", false, true);
  }
}
