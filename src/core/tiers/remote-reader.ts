import { readInt32, readInt64 } from "../base/bytes.ts";
import type { Task } from "../base/tasks.ts";
import {
  BATCH_HEADER_BYTES,
  baseOffset,
  batchBytes,
  batchFlaw,
  computeCrc,
  crc,
  lastOffset,
  partitionLeaderEpoch,
} from "../protocol/records/batch.ts";
import type { Loan } from "../storage/files/slabs.ts";
import type { Log } from "../storage/log.ts";
import type { AbortedTransaction } from "../storage/log-read.ts";
import type { MetadataTopic } from "./metadata-topic.ts";
import { RemoteDamage, RemoteIndexCache } from "./remote-indexes.ts";
import { countWhile, type RemoteSegment, type Span } from "./remote-segments.ts";
import { inStore, TierError } from "./store-tasks.ts";
import type { TierContext } from "./tier-context.ts";

/** Number of bytes in one read from the store, unless a single batch is larger. */
const BLOCK_BYTES = 1048576;
/** The same for a check of a whole segment, whose speed depends on the store's latency. */
const CHECK_BLOCK_BYTES = 4194304;
/** No request can contain a larger batch by default, so a larger size is damage. */
const MAX_BATCH_BYTES = 104857600;
const OFFSET_BYTES = 8;
export const ABORT_ENTRY_BYTES = 34;

/** A position in a segment's records. */
export interface Place {
  readonly segment: RemoteSegment;
  readonly position: number;
  /** Offset after the previous batch; −1 if the position comes from the index. */
  readonly nextOffset: number;
  /** Offset that the index has for this position; absent if the index was not used. */
  readonly indexedOffset?: number;
}

/** Checked batches in reusable memory, and the place after them. */
export interface Batches {
  readonly bytes: Uint8Array;
  readonly loan: Loan;
  readonly next: Place;
}

/** The aborted transactions that remote segments list for a range of offsets. */
export interface RemoteAborts {
  readonly found: readonly (AbortedTransaction & { readonly lastOffset: number })[];
  /** Offset from which the local segments may list more; infinite if there are no more. */
  readonly searchedEnd: number;
}

/** Reads from remote segments, and checks everything that it returns. Its tasks throw TierError. */
export class RemoteReader {
  readonly indexes: RemoteIndexCache;
  private readonly context: TierContext;
  private readonly metadata: MetadataTopic;
  private readonly isForClients: boolean;

  /** Reads for "checks" count neither against the fetch quota nor in its metrics. */
  constructor(context: TierContext, metadata: MetadataTopic, purpose: "clients" | "checks" = "clients") {
    this.isForClients = purpose === "clients";
    this.context = context;
    this.metadata = metadata;
    this.indexes = new RemoteIndexCache(context);
  }

  /** Returns the span that starts at `offset`. */
  *spanAt(log: Log, offset: number): Task<Span> {
    const { metadata } = this;
    const known = metadata.segmentsOf(log).spanAt(log, offset);
    if (known !== null) return known;
    yield* metadata.catchUp(metadata.indexOf(log));
    const span = metadata.segmentsOf(log).spanAt(log, offset);
    if (span === null) throw new TierError(`no remote segment has offset ${offset}`);
    return span;
  }

  /** Returns the first batches of a span, or null if it has none. `hint` is where an earlier read ended. */
  *read(log: Pick<Log, "context">, span: Span, hint: Place | null): Task<Batches | null> {
    const { segment, from } = span;
    if (hint?.segment === segment && hint.nextOffset === from) return yield* this.scan(log, span, hint);
    const index = from > segment.startOffset ? yield* this.indexes.loadHints(segment, "offset") : new Uint8Array(0);
    const offsetAt = (entry: number): number => segment.startOffset + readInt32(index, entry * 8);
    // The indexed batch is never returned, because no previous batch confirms its offset.
    const entry = countWhile(index.length >>> 3, (each) => offsetAt(each) < from) - 1;
    const position = entry < 0 ? 0 : readInt32(index, entry * 8 + 4);
    if (position > 0 && position < segment.sizeBytes) {
      try {
        return yield* this.scan(log, span, { segment, position, nextOffset: -1, indexedOffset: offsetAt(entry) });
      } catch (error) {
        // Without a checksum, the index may be what is damaged.
        if (!(error instanceof RemoteDamage) || segment.checksums.length > 0) throw error;
      }
    }
    return yield* this.scan(log, span, { segment, position: 0, nextOffset: segment.startOffset });
  }

  private *scan(log: Pick<Log, "context">, { segment, from, to }: Span, start: Place): Task<Batches | null> {
    let place = start;
    let wantedBytes = this.isForClients ? BLOCK_BYTES : CHECK_BLOCK_BYTES;
    while (place.position < segment.sizeBytes) {
      const length = Math.min(wantedBytes, segment.sizeBytes - place.position);
      const loan = log.context.readBuffers.take(length);
      const bytes = loan.memory.subarray(0, length);
      yield* this.download(segment, place.position, bytes);
      let first = -1;
      let at = 0;
      let verdict = this.check(place, bytes, at);
      while (verdict === null && baseOffset(bytes, at) < to) {
        const size = batchBytes(bytes, at);
        if (first < 0 && lastOffset(bytes, at) >= from) first = at;
        place = { segment, position: place.position + size, nextOffset: lastOffset(bytes, at) + 1 };
        at += size;
        verdict = this.check(place, bytes, at);
      }
      if (first >= 0) return { bytes: bytes.subarray(first, at), loan, next: place };
      loan.release();
      if (verdict === null) return null;
      if (typeof verdict === "string") throw new RemoteDamage(segment, `${verdict} at position ${place.position}`);
      wantedBytes = Math.max(BLOCK_BYTES, verdict);
    }
    return null;
  }

  private *download(segment: RemoteSegment, position: number, into: Uint8Array): Task {
    const { context } = this;
    if (this.isForClients) yield* context.throttle("fetch", into.length);
    const count = yield* inStore<number>((done) => context.store.readRecords(segment, position, into, done));
    if (count < into.length) throw new RemoteDamage(segment, `it has fewer than ${segment.sizeBytes} bytes`);
    if (this.isForClients) context.stats.fetchedBytes += count;
  }

  /**
   * Returns null if the batch at `at` is intact and belongs at `place`. Otherwise returns its flaw,
   * or the number of bytes from `at` on that are needed to decide.
   */
  check(place: Place, bytes: Uint8Array, at: number): string | number | null {
    const { segment, position, nextOffset, indexedOffset = segment.endOffset } = place;
    const left = segment.sizeBytes - position;
    if (left === 0) return 0;
    const size = bytes.length - at < BATCH_HEADER_BYTES ? BATCH_HEADER_BYTES : batchBytes(bytes, at);
    if (size < BATCH_HEADER_BYTES || size > Math.min(left, MAX_BATCH_BYTES)) return "a batch has an invalid size";
    const needed = Math.min(left, size + OFFSET_BYTES);
    if (bytes.length - at < needed) return needed;
    const flaw = batchFlaw(bytes, at, bytes.length);
    if (flaw !== null) return `a batch has an invalid ${flaw}`;
    if (crc(bytes, at) !== computeCrc(this.context.ports.digest, bytes, at)) return "a batch does not match its CRC";
    // The CRC covers neither the offset nor the epoch. Earlier compaction may have left a gap, but
    // a batch that was moved up would overlap the next one.
    const first = baseOffset(bytes, at);
    const last = lastOffset(bytes, at);
    const isMovedUp = first > nextOffset && needed === size + OFFSET_BYTES && baseOffset(bytes, at + size) <= last;
    if (first < nextOffset || last > indexedOffset || isMovedUp) return `a batch has the wrong offset ${first}`;
    const epoch = partitionLeaderEpoch(bytes, at);
    const expected = segment.epochs.findLast(({ startOffset }) => startOffset <= last)?.epoch ?? epoch;
    return epoch === expected || epoch === -1 ? null : `a batch has the wrong leader epoch ${epoch}`;
  }

  /**
   * Finds the aborted transactions that overlap the offsets `[from, to)`. An abort is listed in the
   * segment of its marker, which may be any later one.
   */
  *aborts(log: Log, from: number, to: number): Task<RemoteAborts> {
    const found: RemoteAborts["found"][number][] = [];
    let offset = from;
    while (offset < log.localLogStartOffset) {
      const span = yield* this.spanAt(log, offset);
      const index = span.segment.hasAborts ? yield* this.indexes.load(span.segment, "transaction") : null;
      if (index !== null && index.length % ABORT_ENTRY_BYTES !== 0)
        throw new RemoteDamage(span.segment, "its transaction index has an incomplete entry");
      for (let at = 0; index !== null && at < index.length; at += ABORT_ENTRY_BYTES) {
        const [producerId, firstOffset, lastOffset, stable] = [2, 10, 18, 26].map((i) => readInt64(index, at + i));
        if (lastOffset < span.from || lastOffset >= span.to) continue;
        if (firstOffset < to) found.push({ producerId, firstOffset, lastOffset });
        if (stable >= to) return { found, searchedEnd: Number.POSITIVE_INFINITY };
      }
      offset = span.to;
    }
    return { found, searchedEnd: offset };
  }
}
