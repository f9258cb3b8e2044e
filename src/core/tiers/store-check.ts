import type { RemoteStore, StoreCompletion } from "../ports/remote-store.js";
import type { Log } from "../storage/log.js";
import type { RemoteSegments } from "./remote-segments.js";
import { type Task, TierError, wait } from "./tasks.js";

/**
 * Throws TierError if the store has neither the first nor the last segment that has left the log's disk.
 * The store's configs are then probably wrong, and uploads would spread the log over two stores.
 */
export function* requireOwnSegments(store: RemoteStore, log: Log, segments: RemoteSegments): Task {
  const { logStartOffset: start, localLogStartOffset: end } = log;
  if (start >= end) return;
  for (const span of [segments.spanAt(log, end - 1), segments.spanAt(log, start)]) {
    if (span === null || span.segment.sizeBytes === 0) return;
    const result = yield* wait<Parameters<StoreCompletion<number>>[0]>((done) =>
      store.readRecords(span.segment, 0, new Uint8Array(1), done),
    );
    if ("value" in result) return;
    if (result.isDamage !== true) throw new TierError(result.problem);
  }
  throw new TierError(
    `${store.location} lacks the first and the last segment of the offsets ${start} to ${end - 1}, so nothing is uploaded. ` +
      "Check rsm.config.dir, or the bucket and key.prefix. If the records are lost, give them up with DeleteRecords",
  );
}
