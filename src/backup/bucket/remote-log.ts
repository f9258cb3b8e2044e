import { checkedBatches } from "../../admin/backup/batches.ts";
import type { RecordPorts } from "../../admin/client/client-runtime.ts";
import { concatBytes } from "../../core/base/bytes.ts";
import { nameOf } from "../../core/base/topic-partition.ts";
import { REMOTE_INDEXES, type RemoteIndex, type RemotePartition } from "../../core/ports/remote-store.ts";
import { RecordCursor } from "../../core/protocol/records/cursor.ts";
import { decodeProducerSnapshot } from "../../core/storage/producers/producer-snapshot.ts";
import { type RemoteSegment, RemoteSegments } from "../../core/tiers/remote-segments.ts";
import { batchesOf, type SavedState } from "../../core/tiers/saved/format.ts";
import { decodeSegmentEvent, eventsOf, SegmentState } from "../../core/tiers/segment-events.ts";
import { inParallel } from "../parallel.ts";
import { type Bucket, DamageFailure, PARALLEL } from "./bucket.ts";

/** The offsets `[from, to)` that a recovered log lacks. Those that are `unreadable` remain part of the log. */
export interface MissingRange {
  readonly from: number;
  readonly to: number;
  readonly reason: "not-tiered" | "not-uploaded" | "damaged" | "unreadable";
}

export interface CheckedLog {
  readonly state: SavedState;
  /** The producer snapshot at the log's end; null if the log has no records. */
  readonly producers: Uint8Array | null;
  readonly missing: readonly MissingRange[];
}

/** Returns the segments that a tiered log's state lists. */
export function segmentsIn(name: RemotePartition, { batches }: SavedState, ports: RecordPorts): RemoteSegments {
  const segments = new RemoteSegments(name);
  const cursor = new RecordCursor(ports.compression);
  for (const batch of checkedBatches(batches, ports.digest, nameOf(name))) {
    for (cursor.reset(batch, 0); cursor.next();) {
      const event = decodeSegmentEvent(cursor);
      if (event !== null) segments.apply(event);
    }
  }
  return segments;
}

/**
 * Compares a tiered log's state with the store, and returns the state with which the log continues. Damaged
 * segments are given up only at the log's ends, so that no intact one is lost with them.
 */
export async function checkRemoteLog(
  bucket: Bucket,
  name: RemotePartition,
  saved: SavedState,
  ports: RecordPorts,
  problems: string[],
): Promise<CheckedLog> {
  const segments = segmentsIn(name, saved, ports);
  const lineage = { epochs: { entries: saved.epochs }, appendEndOffset: saved.end };
  const note = ({ id, startOffset }: RemoteSegment, what: string): void =>
    void problems.push(`${nameOf(name)}: segment ${id} at offset ${startOffset} has missing or damaged ${what}.`);
  const spans = await inParallel([...segments.spansFrom(lineage, saved.start)], PARALLEL, async (span) => ({
    ...span,
    hasRecords: await hasRecords(bucket, span.segment),
    hasAborts: !span.segment.hasAborts || (await readIndex(bucket, span.segment, "transaction")) !== null,
  }));
  for (const span of spans) {
    if (!span.hasRecords) note(span.segment, "records");
    else if (!span.hasAborts) note(span.segment, "aborted transactions");
  }
  const first = spans.findIndex((span) => span.hasRecords);
  const kept = first < 0 ? [] : spans.slice(first);
  const start = kept[0]?.from ?? saved.end;
  let producers: Uint8Array | null = null;
  /** End of the records with which the log could continue if nothing were damaged. */
  let usableEnd = start;
  for (; kept.length > 0; kept.pop()) {
    const { segment, to, hasRecords } = kept[kept.length - 1];
    // After an unclean election, the rest of a segment and its producer snapshot belong to another history.
    if (to <= segment.endOffset) continue;
    usableEnd = Math.max(usableEnd, to);
    const snapshot = hasRecords ? await readIndex(bucket, segment, "producerSnapshot") : null;
    if (snapshot !== null && decodeProducerSnapshot(ports.digest, snapshot) !== null) producers = snapshot;
    if (producers !== null) break;
    if (hasRecords) note(segment, "producers");
  }
  const end = kept.at(-1)?.to ?? start;
  const missing: MissingRange[] = [
    { from: saved.start, to: start, reason: "damaged" },
    ...kept.flatMap(({ from, to, hasRecords, hasAborts }) =>
      hasRecords && hasAborts ? [] : { from, to, reason: "unreadable" as const },
    ),
    { from: end, to: usableEnd, reason: "damaged" },
    { from: usableEnd, to: saved.end, reason: "not-uploaded" },
  ];
  // Like an unfinished copy, an unused segment is never read, and is deleted once other segments replace it.
  const used = new Set(kept.map(({ segment }) => segment));
  const events = [...segments.byId.values()].flatMap((segment) =>
    eventsOf(used.has(segment) ? segment : { ...segment, state: SegmentState.COPY_STARTED }),
  );
  const batches = concatBytes(batchesOf(events, { baseOffset: 0, leaderEpoch: 0, timestamp: 0 }, ports));
  const epochs = end === start ? [] : saved.epochs.filter(({ startOffset }) => startOffset < end);
  return { state: { ...saved, start, end, epochs, batches }, producers, missing };
}

async function hasRecords(bucket: Bucket, segment: RemoteSegment): Promise<boolean> {
  const last = new Uint8Array(Math.min(1, segment.sizeBytes));
  const position = segment.sizeBytes - last.length;
  const read = bucket.call<number>((done) => bucket.store.readRecords(segment, position, last, done));
  return (await read.catch(ignoreDamage)) === last.length;
}

/** Returns null if the index is missing or damaged. */
async function readIndex(bucket: Bucket, segment: RemoteSegment, index: RemoteIndex): Promise<Uint8Array | null> {
  const read = bucket.call<Uint8Array | null>((done) => bucket.store.readIndex(segment, index, done));
  const bytes = await read.catch(ignoreDamage);
  const found = bytes && bucket.digest.crc32c(bytes, 0, bytes.length);
  // Apache Kafka records no checksums.
  return found === (segment.checksums[REMOTE_INDEXES.indexOf(index)] ?? found) ? bytes : null;
}

function ignoreDamage(error: unknown): null {
  if (error instanceof DamageFailure) return null;
  throw error;
}
