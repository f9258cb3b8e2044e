import type { Task } from "../base/tasks.ts";
import { REMOTE_INDEXES } from "../ports/remote-store.ts";
import type { Log } from "../storage/log.ts";
import { RemoteDamage } from "./remote-indexes.ts";
import type { Place, RemoteReader } from "./remote-reader.ts";
import type { Span } from "./remote-segments.ts";

/** Time for which a check also serves the next local segments of the same copy, in ms. */
const VALID_MS = 600_000;

/**
 * Reads a whole remote segment as a consumer would, before a replica deletes its own copy of the records.
 *
 * The upload may be months old by then. One read by the leader would be cheaper, but a follower cannot know that it
 * happened, and may delete days later. So each replica reads each segment, outside the fetch quota.
 */
export class CopyCheck {
  private readonly reader: RemoteReader;
  private readonly log: Log;
  /** Where a check was interrupted. A retry begins there, so that a bad copy costs one block per round. */
  private interrupted: { readonly place: Place; readonly atDamage: boolean } | null = null;
  private passed = { key: "", atMs: 0 };

  constructor(reader: RemoteReader, log: Log) {
    this.reader = reader;
    this.log = log;
  }

  /** `term` identifies the store. Throws RemoteDamage if the copy is damaged, and TierError if it cannot be read. */
  *verify(span: Span, term: string | null): Task {
    const { clock } = this.log.context.ports;
    const { segment, to } = span;
    const key = `${term} ${segment.id} ${to}`;
    if (key === this.passed.key && clock.monotonicMs() - this.passed.atMs < VALID_MS) return;
    // Without its offset or timestamp index, a segment is scanned instead.
    for (const index of REMOTE_INDEXES)
      if (index !== "offset" && index !== "timestamp" && segment.checksums.length > 0)
        yield* this.reader.indexes.download(segment, index);
    const resumed = this.interrupted?.place.segment === segment ? this.interrupted : null;
    yield* this.readFrom(span, resumed?.place ?? null);
    // The object has been replaced, so its beginning may have changed too.
    if (resumed?.atDamage) yield* this.readFrom(span, null);
    this.passed = { key, atMs: clock.monotonicMs() };
  }

  private *readFrom(span: Span, start: Place | null): Task {
    let place = start;
    try {
      for (let from = place?.nextOffset ?? span.from; from < span.to; from = place.nextOffset) {
        const batches = yield* this.reader.read(this.log, { ...span, from }, place);
        if (batches === null) break;
        batches.loan.release();
        place = batches.next;
      }
      this.interrupted = null;
    } catch (error) {
      this.interrupted = place && { place, atDamage: error instanceof RemoteDamage };
      throw error;
    }
  }
}
