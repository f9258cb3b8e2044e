import { readInt16, readInt32, writeInt16, writeInt32 } from "../../base/bytes.ts";
import type { Compression, Digest } from "../../ports/index.ts";
import { buildBatch } from "./builder.ts";
import type { RecordCursor } from "./cursor.ts";

/** Types of control records (Kafka's ControlRecordType). */
export const ControlType = {
  ABORT: 0,
  COMMIT: 1,
  LEADER_CHANGE: 2,
  SNAPSHOT_HEADER: 3,
  SNAPSHOT_FOOTER: 4,
  KRAFT_VERSION: 5,
  KRAFT_VOTERS: 6,
} as const;

/** Returns the key of a control record: int16 version 0, int16 type. */
export function controlKey(type: number): Uint8Array {
  const key = new Uint8Array(4);
  writeInt16(key, 2, type);
  return key;
}

/** Returns the type stored in a control record's key, or −1 if `key` is not such a key. */
export function parseControlType(key: Uint8Array | null): number {
  return key === null || key.length < 4 || readInt16(key, 0) < 0 ? -1 : readInt16(key, 2);
}

/** Returns the type of the control batch at `at`, or −1 if compaction has left it without a record. Moves `cursor`. */
export function controlTypeAt(cursor: RecordCursor, batches: Uint8Array, at: number): number {
  cursor.reset(batches, at);
  return cursor.next() ? parseControlType(cursor.key) : -1;
}

/**
 * Builds the control batch that ends a producer's transaction. The record's value is an int16
 * version (0), followed by an int32 coordinator epoch.
 */
export function buildEndTransactionMarker(
  options: {
    timestamp: number;
    producerId: number;
    producerEpoch: number;
    coordinatorEpoch: number;
    commit: boolean;
    baseOffset?: number;
    leaderEpoch?: number;
  },
  ports: { digest: Digest; compression: Compression },
): Uint8Array {
  const value = new Uint8Array(6);
  writeInt32(value, 2, options.coordinatorEpoch);
  return buildBatch(
    {
      baseOffset: options.baseOffset ?? 0,
      leaderEpoch: options.leaderEpoch ?? -1,
      timestamp: options.timestamp,
      producerId: options.producerId,
      producerEpoch: options.producerEpoch,
      isTransactional: true,
      isControl: true,
    },
    [{ key: controlKey(options.commit ? ControlType.COMMIT : ControlType.ABORT), value }],
    ports,
  );
}

/**
 * Returns the coordinator epoch in a transaction marker, or −1 if the marker's value is malformed.
 */
export function markerCoordinatorEpoch(cursor: RecordCursor): number {
  if (cursor.valueLength < 6) return -1;
  return readInt32(cursor.bytes, cursor.valueAt + 2);
}
