import { readInt16, readInt32, readInt64, readUint32, writeInt16, writeInt32, writeInt64 } from "../../base/bytes.ts";
import type { Digest } from "../../ports/index.ts";
import { ProducerEntry, type ProducerState } from "./producer-state.ts";

const ENTRY_BYTES = 46;
const HEADER_BYTES = 10;
/** Size of a producer's id and batch count in a `.producers` file. */
const WINDOW_HEADER_BYTES = 9;

/**
 * Encodes a `.snapshot` file. Format: int16 version 1, uint32 CRC-32C of the rest, int32 count,
 * then for each producer its id, epoch and last batch (last sequence, last offset, offset delta,
 * timestamp), the coordinator epoch, and the first offset of its open transaction.
 */
export function encodeProducerSnapshot(digest: Digest, state: ProducerState): Uint8Array {
  const bytes = new Uint8Array(HEADER_BYTES + state.size * ENTRY_BYTES);
  writeInt16(bytes, 0, 1);
  writeInt32(bytes, 6, state.size);
  let at = HEADER_BYTES;
  for (const entry of state.producers()) {
    const last = entry.batches.length === 0 ? null : entry.batches[entry.batches.length - 1];
    writeInt64(bytes, at, entry.producerId);
    writeInt16(bytes, at + 8, entry.epoch);
    writeInt32(bytes, at + 10, last === null ? -1 : last.lastSequence);
    writeInt64(bytes, at + 14, last === null ? -1 : last.lastOffset);
    writeInt32(bytes, at + 22, last === null ? 0 : last.offsetDelta);
    writeInt64(bytes, at + 26, entry.lastTimestamp);
    writeInt32(bytes, at + 34, entry.coordinatorEpoch);
    writeInt64(bytes, at + 38, entry.transactionFirstOffset);
    at += ENTRY_BYTES;
  }
  writeInt32(bytes, 2, digest.crc32c(bytes, 6, bytes.length));
  return bytes;
}

/** Returns the producers of a snapshot file, or null if it is damaged. */
export function decodeProducerSnapshot(digest: Digest, bytes: Uint8Array): ProducerEntry[] | null {
  if (bytes.length < HEADER_BYTES || readInt16(bytes, 0) !== 1) return null;
  if (readUint32(bytes, 2) !== digest.crc32c(bytes, 6, bytes.length)) return null;
  const count = readInt32(bytes, 6);
  if (count < 0 || bytes.length !== HEADER_BYTES + count * ENTRY_BYTES) return null;
  const entries: ProducerEntry[] = [];
  for (let at = HEADER_BYTES; at < bytes.length; at += ENTRY_BYTES) {
    const entry = new ProducerEntry(readInt64(bytes, at));
    const epoch = readInt16(bytes, at + 8);
    const timestamp = readInt64(bytes, at + 26);
    const lastOffset = readInt64(bytes, at + 14);
    entry.epoch = epoch;
    entry.lastTimestamp = timestamp;
    entry.coordinatorEpoch = readInt32(bytes, at + 34);
    entry.transactionFirstOffset = readInt64(bytes, at + 38);
    if (lastOffset >= 0) {
      entry.addBatch(epoch, readInt32(bytes, at + 10), lastOffset, readInt32(bytes, at + 22), timestamp);
    }
    entries.push(entry);
  }
  return entries;
}

/**
 * Encodes a `.producers` file, which accompanies the snapshot with the same offset and contains all
 * remembered batches of each producer, not just the last one. With this file, a retry of any of the
 * last five batches is still recognized after a restart. Format: int16 version 1, uint32 CRC-32C of
 * the rest, the snapshot's int64 offset and uint32 CRC, and an int32 producer count. Each producer
 * has an int64 id and an int8 batch count. Each batch has an int32 last sequence, int64 last
 * offset, int32 offset delta and int64 timestamp. An int32 `owner` at the end tells the file from
 * another log's; earlier releases did not write it. Apache Kafka ignores the file.
 *
 * If the time of a producer's last append is known, another entry follows the producer's, with
 * the negated time as its id and no batches. Earlier releases skip it as an unknown producer.
 */
export function encodeProducerWindows(
  digest: Digest,
  state: ProducerState,
  snapshot: Uint8Array,
  owner: number,
): Uint8Array {
  let size = 26;
  for (const entry of state.producers())
    size += WINDOW_HEADER_BYTES * (entry.appendedMs > 0 ? 2 : 1) + entry.batches.length * 24;
  const bytes = new Uint8Array(size);
  writeInt16(bytes, 0, 1);
  writeInt64(bytes, 6, state.endOffset);
  writeInt32(bytes, 14, readInt32(snapshot, 2));
  writeInt32(bytes, 18, state.size);
  let at = 22;
  for (const entry of state.producers()) {
    writeInt64(bytes, at, entry.producerId);
    bytes[at + 8] = entry.batches.length;
    at += WINDOW_HEADER_BYTES;
    for (const batch of entry.batches) {
      writeInt32(bytes, at, batch.lastSequence);
      writeInt64(bytes, at + 4, batch.lastOffset);
      writeInt32(bytes, at + 12, batch.offsetDelta);
      writeInt64(bytes, at + 16, batch.timestamp);
      at += 24;
    }
    if (entry.appendedMs > 0) {
      writeInt64(bytes, at, -Math.ceil(entry.appendedMs));
      at += WINDOW_HEADER_BYTES;
    }
  }
  writeInt32(bytes, at, owner);
  writeInt32(bytes, 2, digest.crc32c(bytes, 6, bytes.length));
  return bytes;
}

/**
 * Adds the older batches and the append times from a `.producers` file to the entries of the snapshot at `offset`. If
 * the file does not belong to this snapshot, returns false and changes nothing.
 */
export function applyProducerWindows(
  digest: Digest,
  bytes: Uint8Array,
  offset: number,
  snapshot: Uint8Array,
  entries: ProducerEntry[],
  owner: number,
): boolean {
  if (bytes.length < 22 || readInt16(bytes, 0) !== 1) return false;
  if (readUint32(bytes, 2) !== digest.crc32c(bytes, 6, bytes.length)) return false;
  if (readInt64(bytes, 6) !== offset || readInt32(bytes, 14) !== readInt32(snapshot, 2)) return false;
  const byId = new Map(entries.map((entry) => [entry.producerId, entry]));
  let at = 22;
  let entry: ProducerEntry | undefined;
  while (at + WINDOW_HEADER_BYTES <= bytes.length) {
    const id = readInt64(bytes, at);
    const count = bytes[at + 8];
    at += WINDOW_HEADER_BYTES;
    if (id < 0 && entry !== undefined) entry.appendedMs = -id;
    entry = byId.get(id);
    if (entry !== undefined && count > 0) entry.batches.length = 0;
    for (let i = 0; i < count; i++, at += 24) {
      entry?.batches.push({
        lastSequence: readInt32(bytes, at),
        lastOffset: readInt64(bytes, at + 4),
        offsetDelta: readInt32(bytes, at + 12),
        timestamp: readInt64(bytes, at + 16),
      });
    }
  }
  return at === bytes.length || readUint32(bytes, at) === owner;
}
