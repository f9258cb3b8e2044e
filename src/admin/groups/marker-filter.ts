import type { TopicPartition } from "../../core/base/topic-partition.ts";
import {
  baseOffset,
  batchBytes,
  isControl,
  LOG_OVERHEAD_BYTES,
  lastOffset,
} from "../../core/protocol/records/batch.ts";
import type { StateBatch } from "../../core/shares/state-batches.ts";
import { Failure } from "../../runtime/failure.ts";
import type { Admin } from "../admin.ts";
import { fetchPartition } from "../records/fetch-records.ts";

const MAX_FETCHES = 5;
const FETCH_LIMITS = { bytes: 256 * 1024, waitMs: 0 };

/**
 * Removes transaction markers from the archived ranges of one share partition. Consumers acknowledge a
 * marker as a gap, which is stored like a rejected record, so only the log distinguishes the two.
 */
export class MarkerFilter {
  /** The parts without markers of each range that has been examined. */
  private examined = new Map<string, StateBatch[]>();
  private hasSeenMarker = false;

  /**
   * Returns `ranges`, which must be sorted, without their markers. Each call examines some more of
   * them. If the partition has markers, the remaining ranges are left out until then.
   */
  async apply(
    admin: Admin,
    leader: number,
    place: TopicPartition,
    ranges: readonly StateBatch[],
  ): Promise<StateBatch[]> {
    const current = new Set(ranges.map(keyOf));
    this.examined = new Map([...this.examined].filter(([key]) => current.has(key)));
    for (let fetches = 0; fetches < MAX_FETCHES; fetches++) {
      const waiting = ranges.filter((range) => !this.examined.has(keyOf(range)));
      if (waiting.length === 0) break;
      const found = await findMarkers(admin, leader, { ...place, offset: waiting[0].firstOffset });
      if (found === null) return ranges.flatMap((range) => this.examined.get(keyOf(range)) ?? range);
      this.hasSeenMarker ||= found.markers.length > 0;
      for (const range of waiting)
        if (range.firstOffset < found.end) this.examined.set(keyOf(range), withoutOffsets(range, found.markers));
    }
    return ranges.flatMap((range) => this.examined.get(keyOf(range)) ?? (this.hasSeenMarker ? [] : range));
  }
}

function keyOf({ firstOffset, lastOffset }: StateBatch): string {
  return `${firstOffset}-${lastOffset}`;
}

/** Returns the markers from `at` up to `end`, or null if the log cannot be read there. */
async function findMarkers(
  admin: Admin,
  leader: number,
  at: TopicPartition & { readonly offset: number },
): Promise<{ markers: number[]; end: number } | null> {
  let bytes: Uint8Array;
  try {
    bytes = (await fetchPartition(admin, leader, at, FETCH_LIMITS)).records ?? new Uint8Array(0);
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    // A range whose records retention has deleted must not keep the later ranges from being examined.
    return error.code === "OFFSET_OUT_OF_RANGE" ? { markers: [], end: at.offset + 1 } : null;
  }
  const markers: number[] = [];
  let end = at.offset + 1;
  for (let position = 0; position + LOG_OVERHEAD_BYTES <= bytes.length; position += batchBytes(bytes, position)) {
    if (position + batchBytes(bytes, position) > bytes.length) break;
    if (isControl(bytes, position)) markers.push(baseOffset(bytes, position));
    end = Math.max(end, lastOffset(bytes, position) + 1);
  }
  return { markers, end };
}

function withoutOffsets(range: StateBatch, offsets: readonly number[]): StateBatch[] {
  const parts: StateBatch[] = [];
  let firstOffset = range.firstOffset;
  for (const offset of [...offsets.filter((each) => each <= range.lastOffset), range.lastOffset + 1]) {
    if (offset > firstOffset) parts.push({ ...range, firstOffset, lastOffset: offset - 1 });
    firstOffset = Math.max(firstOffset, offset + 1);
  }
  return parts;
}
