import type { RemoteIndex, RemoteIndexes, RemoteSegmentInfo } from "../../core/ports/remote-store.ts";
import { ObjectDamage } from "./completion.ts";

// The `.rsm-manifest` object of Aiven's plugin for Apache Kafka, which rejects unknown fields.

/** The indexes in the `.indexes` object, in their order. */
export const JOINED_INDEXES = ["offset", "timestamp", "producerSnapshot", "leaderEpoch", "transaction"] as const;
const CHUNK_BYTES = 4194304;

export interface ByteRange {
  readonly position: number;
  readonly size: number;
}

/** The place of each index in the `.indexes` object; null if the segment lacks the index. */
export type IndexRanges = Readonly<Partial<Record<RemoteIndex, ByteRange | null>>>;

export function encodeManifest(segment: RemoteSegmentInfo, indexes: RemoteIndexes): Uint8Array {
  const { topic, topicId, partition, id, sizeBytes, startOffset, endOffset, brokerId } = segment;
  const segmentIndexes: Partial<Record<RemoteIndex, ByteRange | null>> = {};
  let position = 0;
  for (const index of JOINED_INDEXES) {
    const size = indexes[index]?.length;
    segmentIndexes[index] = size === undefined ? null : { position, size };
    position += size ?? 0;
  }
  const manifest = {
    version: "1",
    chunkIndex: {
      type: "fixed",
      originalChunkSize: CHUNK_BYTES,
      originalFileSize: sizeBytes,
      transformedChunkSize: CHUNK_BYTES,
      finalTransformedChunkSize: sizeBytes % CHUNK_BYTES || Math.min(sizeBytes, CHUNK_BYTES),
    },
    segmentIndexes,
    compression: false,
    remoteLogSegmentMetadata: {
      remoteLogSegmentId: { topicIdPartition: { topicId, topicPartition: { topic, partition } }, id },
      startOffset,
      endOffset,
      maxTimestampMs: segment.maxTimestamp,
      brokerId,
      eventTimestampMs: segment.eventTimestamp,
      segmentLeaderEpochs: Object.fromEntries(segment.epochs.map((entry) => [entry.epoch, entry.startOffset])),
    },
  };
  return Buffer.from(JSON.stringify(manifest));
}

/** Throws if the manifest of the object `key` is invalid, or describes a segment that Holdfast cannot read. */
export function decodeManifest(bytes: Buffer, key: string): IndexRanges {
  let manifest: { version?: unknown; compression?: unknown; encryption?: unknown; segmentIndexes?: IndexRanges } | null;
  try {
    manifest = JSON.parse(String(bytes));
  } catch {
    throw new ObjectDamage(`${key} is not valid JSON`);
  }
  if (manifest?.version !== "1") throw new Error(`${key} does not have version 1`);
  if (manifest.compression === true) throw new Error(`${key} describes a compressed segment, which is not supported`);
  if (manifest.encryption != null) throw new Error(`${key} describes an encrypted segment, which is not supported`);
  const ranges = manifest.segmentIndexes ?? {};
  for (const index of JOINED_INDEXES) {
    const range = ranges[index];
    const isValid = range == null ? index === "transaction" : [range.position, range.size].every(isByteCount);
    if (!isValid) throw new ObjectDamage(`${key} has no valid place for the ${index} index`);
  }
  return ranges;
}

function isByteCount(value: number): boolean {
  return Number.isInteger(value) && value >= 0 && value < 2 ** 28;
}
