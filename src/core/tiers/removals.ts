// All removals from the remote store. Each function checks its reason again, so that a broker which is about
// to remove the only copy of something stops instead.

import { assert } from "../base/assert.ts";
import type { Task } from "../base/tasks.ts";
import type { RemoteSegmentName } from "../ports/remote-store.ts";
import type { Log } from "../storage/log.ts";
import type { ImagePosition } from "./deleted-topics.ts";
import type { MetadataTopic } from "./metadata-topic.ts";
import type { RemoteSegment, RemoteSegments } from "./remote-segments.ts";
import { clusterFolder } from "./saved/format.ts";
import { SegmentState } from "./segment-events.ts";
import type { TierContext } from "./tier-context.ts";

const DELETIONS_PER_WRITE = 50;

/** Why a segment that `__remote_log_metadata` lists is deleted. */
export type SegmentRemoval =
  | { readonly kind: "below the log start offset"; readonly log: Log }
  /** The finished segments in `others` have all its records that are part of the log. */
  | {
      readonly kind: "unfinished and replaced" | "lost and replaced";
      readonly log: Log;
      readonly others: RemoteSegments;
    }
  | { readonly kind: "topic deleted" }
  | { readonly kind: "deletion resumed" };

/** Why a version of a saved state is removed. */
export type StateRemoval =
  /** `kept` are the version that was just written, the newest one before it, and their bases. */
  | { readonly kind: "outdated"; readonly version: string; readonly kept: readonly string[] }
  /** The owner before a takeover wrote the version, and `copy` has its contents. */
  | { readonly kind: "superseded"; readonly claim: number; readonly copy: string }
  | { readonly kind: "topic deleted"; readonly topicId: string; readonly existed: ImagePosition | null };

export interface DoomedSegment {
  readonly segment: RemoteSegment;
  readonly reason: SegmentRemoval;
}

/** Deletes segments of one partition, and records that in `__remote_log_metadata`. Throws TierError. */
export function* removeSegments(context: TierContext, metadata: MetadataTopic, doomed: readonly DoomedSegment[]): Task {
  for (const { segment, reason } of doomed) {
    const { topic, partition, id } = segment;
    assert(
      holds(context, metadata, segment, reason),
      `segment ${id} of ${topic}-${partition} must not be removed as "${reason.kind}"`,
    );
  }
  for (let at = 0; at < doomed.length; at += DELETIONS_PER_WRITE) {
    const group = doomed.slice(at, at + DELETIONS_PER_WRITE);
    const segments = group.map(({ segment }) => segment);
    const live = segments.filter(({ state }) => state < SegmentState.DELETE_STARTED);
    if (live.length > 0) yield* metadata.write(live, SegmentState.DELETE_STARTED);
    for (const { segment, reason } of group) yield* removeObjects(context, segment, reason.kind);
    yield* metadata.write(segments, SegmentState.DELETE_FINISHED);
    context.stats.deletedSegments += group.length;
  }
}

function holds(context: TierContext, metadata: MetadataTopic, segment: RemoteSegment, reason: SegmentRemoval): boolean {
  const { topicId, partition, startOffset, endOffset, state } = segment;
  if (reason.kind === "deletion resumed") return state >= SegmentState.DELETE_STARTED;
  if (reason.kind === "topic deleted")
    return context.deletedTopics.fateOf(topicId, metadata.segmentsOf(segment).existed) === "deleted";
  const { log } = reason;
  if (log.topicId !== topicId || log.partition !== partition) return false;
  if (reason.kind === "below the log start offset")
    return endOffset < log.logStartOffset && !log.context.kept.keepsRemoved(log, startOffset, endOffset + 1);
  if (reason.kind === "unfinished and replaced" && state !== SegmentState.COPY_STARTED) return false;
  for (const span of reason.others.spansFrom(log, Math.max(startOffset, log.logStartOffset))) {
    if (span.segment.id === segment.id) return false;
    if (span.to > endOffset) return true;
  }
  return false;
}

/** Removes objects that were written although their segment had been given up. Throws TierError. */
export function* removeLeftovers(context: TierContext, segments: RemoteSegments, name: RemoteSegmentName): Task {
  const state = segments.byId.get(name.id)?.state ?? SegmentState.DELETE_FINISHED;
  assert(state >= SegmentState.DELETE_STARTED, `segment ${name.id} of ${name.topic}-${name.partition} is in use`);
  yield* removeObjects(context, name, "left over");
}

function* removeObjects(
  context: TierContext,
  segment: RemoteSegmentName & { endOffset?: number },
  reason: string,
): Task {
  const { topic, partition, id, startOffset, endOffset = -1 } = segment;
  yield* context.change((done) => {
    context.logger.info("Removing a remote segment.", { topic, partition, startOffset, endOffset, id, reason });
    context.store.remove(segment, done);
  });
}

/** Removes the object `name` in the cluster's folder. Throws TierError. */
export function* removeState(context: TierContext, name: string, reason: StateRemoval): Task {
  const { logger, store, clusterId } = context;
  assert(holdsForState(context, name, reason), `the saved state ${name} must not be removed as "${reason.kind}"`);
  yield* context.change((done) => {
    // Each upload outdates a version.
    logger[reason.kind === "outdated" ? "debug" : "info"]("Removing a saved state.", { name, reason: reason.kind });
    store.objects.remove(`${clusterFolder(clusterId)}/${name}`, done);
  });
}

function holdsForState({ owner, deletedTopics }: TierContext, name: string, reason: StateRemoval): boolean {
  switch (reason.kind) {
    case "outdated":
      return (
        name.endsWith(`/${reason.version}`) &&
        !reason.kept.includes(reason.version) &&
        reason.kept.some((kept) => kept > reason.version)
      );
    case "superseded":
      return reason.claim < owner.membership.claim && reason.copy.endsWith(`/${name}`);
    case "topic deleted":
      return (
        name.startsWith(`logs/${reason.topicId}-`) && deletedTopics.fateOf(reason.topicId, reason.existed) === "deleted"
      );
  }
}
