import { REFLECTED_POLYNOMIAL } from "../../base/crc32c.ts";
import { batchBytes, batchFlaw, CRC_AT, computeCrc, crc } from "../../protocol/records/batch.ts";
import { BatchPlacement } from "../batch-placement.ts";
import type { LogHole } from "../holes.ts";
import type { Log } from "../log.ts";
import type { Segment } from "../segment.ts";

/** The larger a batch, the likelier it is that other damage looks like one flipped bit. */
const MAX_BATCH_BYTES = 2097152;
const CRC_END = CRC_AT + 4;

/**
 * Returns the batch of a surveyed hole with one bit flipped back, if exactly one such change makes
 * it intact. Returns null otherwise. Throws DiskError.
 */
export function correctedBatch(log: Log, segment: Segment, hole: LogHole): Uint8Array | null {
  const { place } = hole;
  if (place === undefined || place.size === 0 || place.size > MAX_BATCH_BYTES) return null;
  const bytes = new Uint8Array(place.size);
  if (segment.file.open(false).readSync(bytes, 0, bytes.length, place.position) < bytes.length) return null;
  const flip = (bit: number): void => {
    bytes[bit >>> 3] ^= 1 << (bit & 7);
  };
  const fitting = suspectBits(log, bytes).filter((bit) => {
    flip(bit);
    const fits = fillsHole(log, segment, hole, place.position, bytes);
    flip(bit);
    return fits;
  });
  if (fitting.length !== 1) return null;
  flip(fitting[0]);
  return bytes;
}

/** Returns the bits whose change would leave `bytes` with a matching CRC. */
function suspectBits(log: Log, bytes: Uint8Array): number[] {
  if (bytes.length <= CRC_END) return [];
  const syndrome = (crc(bytes, 0) ^ log.context.ports.digest.crc32c(bytes, CRC_END, bytes.length)) >>> 0;
  // The CRC does not cover the fields before it.
  if (syndrome === 0) return Array.from({ length: CRC_AT * 8 }, (_, bit) => bit);
  if ((syndrome & (syndrome - 1)) === 0) {
    const leadingZeros = Math.clz32(syndrome);
    return [CRC_AT * 8 + (leadingZeros ^ 7)];
  }
  // A CRC is linear: each bit changes it by a value that depends only on the distance from the end.
  let change = 1;
  for (let bit = bytes.length * 8 - 1; bit >= CRC_END * 8; bit--) {
    change = (change >>> 1) ^ (change & 1 ? REFLECTED_POLYNOMIAL : 0);
    if (change >>> 0 === syndrome) return [bit];
  }
  return [];
}

function fillsHole(log: Log, segment: Segment, hole: LogHole, position: number, bytes: Uint8Array): boolean {
  if (batchFlaw(bytes, 0, bytes.length) !== null || batchBytes(bytes, 0) !== bytes.length) return false;
  const placement = new BatchPlacement(log, segment, hole.from);
  if (placement.check(bytes, 0, position, hole.to) !== null || placement.isIncomplete(hole.to)) return false;
  if (crc(bytes, 0) !== computeCrc(log.context.ports.digest, bytes, 0)) return false;
  const { cursor } = log.context;
  cursor.reset(bytes, 0);
  while (cursor.next()) {}
  return cursor.flaw === null;
}
