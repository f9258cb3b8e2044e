// Checks that a store is the one that the cluster has used. Otherwise its configs are probably wrong, and
// uploads would spread the logs over two stores.

import { type Task, wait } from "../base/tasks.ts";
import type { RemoteSegmentInfo, RemoteStore, StoreCompletion } from "../ports/remote-store.ts";
import type { Log } from "../storage/log.ts";
import type { MetadataTopic } from "./metadata-topic.ts";
import type { RemoteSegments } from "./remote-segments.ts";
import { REPLACEMENT } from "./saved/format.ts";
import { SegmentState } from "./segment-events.ts";
import { inStore, TierError } from "./store-tasks.ts";
import type { TierContext } from "./tier-context.ts";

const ADVICE = "Check rsm.config.dir, or the bucket and key.prefix";
/** Number of partitions with a missing segment after which a store counts as the wrong one. */
const MAX_PROBES = 10;

/** Throws TierError if the store has neither the first nor the last segment that has left the log's disk. */
export function* requireOwnSegments(store: RemoteStore, log: Log, segments: RemoteSegments): Task {
  const { logStartOffset: start, localLogStartOffset: end } = log;
  if (start >= end) return;
  for (const span of [segments.spanAt(log, end - 1), segments.spanAt(log, start)])
    if (span === null || span.segment.sizeBytes === 0 || (yield* isStored(store, span.segment))) return;
  throw new TierError(
    `${store.location} lacks the first and the last segment of the offsets ${start} to ${end - 1}, so nothing is uploaded. ` +
      `${ADVICE}. If brokers have used another store, copy its segments here. ` +
      "If the records are lost, give them up with DeleteRecords",
  );
}

/**
 * Throws TierError if the cluster has remote segments, but the store does not have the newest segment of
 * any partition that is tried, and is not marked as a replacement.
 */
export function* requireClusterSegments({ store, host }: TierContext, metadata: MetadataTopic): Task {
  if (yield* isReplacement(store)) return;
  const missing: RemoteSegmentInfo[] = [];
  for (let index = 0; index < (metadata.topic?.partitions.length ?? 0) && missing.length < MAX_PROBES; index++) {
    yield* metadata.readCommitted(index);
    for (const { name, byId } of metadata.segmentsIn(index)) {
      if (missing.length === MAX_PROBES || !host.replicas.image.topics.byId.has(name.topicId)) continue;
      const newest = [...byId.values()].findLast(
        ({ state, sizeBytes }) => state === SegmentState.COPY_FINISHED && sizeBytes > 0,
      );
      if (newest === undefined) continue;
      if (yield* isStored(store, newest)) return;
      missing.push(newest);
    }
  }
  if (missing.length === 0) return;
  const [{ topic, partition }] = missing;
  throw new TierError(
    `${store.location} is not the store that this cluster has used: it lacks the segments of ${topic}-${partition}, for example. ` +
      `Nothing is uploaded or deleted. ${ADVICE}. If that store is lost, create the empty file ${REPLACEMENT} in this one`,
  );
}

/** Returns whether an operator has marked the store as the replacement of a lost one. */
export function* isReplacement(store: RemoteStore): Task<boolean> {
  return (yield* inStore<Uint8Array | null>((done) => store.objects.get(REPLACEMENT, done))) !== null;
}

/** Returns false if the store responds that it lacks the segment's records. Throws TierError. */
export function* isStored(store: RemoteStore, segment: RemoteSegmentInfo): Task<boolean> {
  const result = yield* wait<Parameters<StoreCompletion<number>>[0]>((done) =>
    store.readRecords(segment, 0, new Uint8Array(1), done),
  );
  if ("problem" in result && result.isDamage !== true) throw new TierError(result.problem);
  return "value" in result;
}
