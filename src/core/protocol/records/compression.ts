import { concatBytes, readInt32, writeInt32 } from "../../base/bytes.ts";
import { type CodecId, type Compression, CompressionError } from "../../ports/index.ts";

export const CODEC_NAMES = ["none", "gzip", "snappy", "lz4", "zstd"] as const;

export const DECOMPRESSED_MAX_CONFIG = "holdfast.decompressed.batch.max.bytes";
/**
 * Maximum size of a batch's decompressed records, in bytes. This is the default value of
 * `DECOMPRESSED_MAX_CONFIG`, and it also applies where no config is available.
 */
export const MAX_DECOMPRESSED_BYTES = 268435456;

/**
 * Decompresses a batch's records in `bytes[at, end)`. Throws CompressionError on failure, or if
 * `isStrict` and Apache Kafka would reject the framing.
 */
export function decompressRecords(
  compression: Compression,
  codec: number,
  bytes: Uint8Array,
  at: number,
  end: number,
  limit: number = MAX_DECOMPRESSED_BYTES,
  isStrict = false,
): Uint8Array {
  if (codec < 1 || codec > 4) throw new CompressionError(`unknown codec ${codec}`);
  const id = codec as CodecId;
  if (!compression.supports(id)) throw new CompressionError(`${CODEC_NAMES[id]} is not available in this build`);
  const input = bytes.subarray(at, end);
  if (id === 2 && hasJavaFraming(input)) return decompressJavaSnappy(compression, input, limit, isStrict);
  return compression.decompress(id, input, limit, isStrict);
}

/**
 * Compresses records in the same format as Kafka's Java client: snappy with the framing of
 * snappy-java, other codecs as a single gzip member, lz4 frame or zstd frame.
 */
export function compressRecords(
  compression: Compression,
  codec: CodecId,
  records: Uint8Array,
  level?: number,
): Uint8Array {
  if (codec === 2) return compressJavaSnappy(compression, records);
  return compression.compress(codec, records, level);
}

/**
 * Header that snappy-java's SnappyOutputStream writes, with version 1 and lowest compatible version
 * 1. The blocks follow, each prefixed with its int32 length.
 */
const JAVA_SNAPPY = new Uint8Array([0x82, 0x53, 0x4e, 0x41, 0x50, 0x50, 0x59, 0, 0, 0, 0, 1, 0, 0, 0, 1]);
const JAVA_SNAPPY_BLOCK_BYTES = 32768;

export function hasJavaFraming(bytes: Uint8Array): boolean {
  if (bytes.length < 16) return false;
  for (let i = 0; i < 8; i++) if (bytes[i] !== JAVA_SNAPPY[i]) return false;
  return true;
}

function decompressJavaSnappy(
  compression: Compression,
  bytes: Uint8Array,
  limit: number,
  isStrict: boolean,
): Uint8Array {
  const chunks: Uint8Array[] = [];
  let total = 0;
  let at = 16;
  while (at < bytes.length) {
    if (bytes.length - at < 4) throw new CompressionError("a snappy frame ends in the middle of a length");
    const length = readInt32(bytes, at);
    at += 4;
    if (length === HEADER_READ_AS_LENGTH) {
      // snappy-java checks the version of every header but the first.
      if (isStrict && !(hasJavaFraming(bytes.subarray(at - 4)) && readInt32(bytes, at + 4) >= 1))
        throw new CompressionError("a snappy stream has an invalid header");
      // If several streams are concatenated, each has its own header. Skip the rest of that header.
      at += 12;
      continue;
    }
    if (length < 0 || length > bytes.length - at) throw new CompressionError("a snappy block is longer than its frame");
    const chunk = compression.decompress(2, bytes.subarray(at, at + length), limit - total);
    total += chunk.length;
    chunks.push(chunk);
    at += length;
  }
  return concatBytes(chunks);
}

const HEADER_READ_AS_LENGTH = 0x82534e41 | 0;

function compressJavaSnappy(compression: Compression, records: Uint8Array): Uint8Array {
  const chunks: Uint8Array[] = [JAVA_SNAPPY];
  for (let at = 0; at < records.length; at += JAVA_SNAPPY_BLOCK_BYTES) {
    const block = compression.compress(2, records.subarray(at, Math.min(at + JAVA_SNAPPY_BLOCK_BYTES, records.length)));
    const length = new Uint8Array(4);
    writeInt32(length, 0, block.length);
    chunks.push(length, block);
  }
  return concatBytes(chunks);
}
