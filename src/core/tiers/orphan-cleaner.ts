import type { Task } from "../base/tasks.ts";
import type { RemoteSegmentName } from "../ports/remote-store.ts";
import type { MetadataTopic } from "./metadata-topic.ts";
import type { RemoteSegments } from "./remote-segments.ts";
import { removeLeftovers, removeSegments } from "./removals.ts";
import { inStore } from "./store-tasks.ts";
import type { TierContext } from "./tier-context.ts";

/** Maximum number of rounds between two listings of a partition's objects: a day by default. */
const MAX_ROUNDS = 2880;
/** Number of listed segments that delay the next listing by one round. */
const SEGMENTS_PER_ROUND = 100;

interface Sweep {
  /** Value of `RemoteSegments.deletedCount` at the last listing. */
  deletedCount: number;
  /** Rounds since the last listing, and the least and most that should pass before the next. */
  rounds: number;
  minRounds: number;
  maxRounds: number;
}

/**
 * Removes the objects that no replica is responsible for: the segments of deleted topics, and
 * objects that arrived after their segment was deleted. The leader of a partition of
 * `__remote_log_metadata` does this for the partitions that it lists, so the work survives any crash.
 * Objects that the topic never listed are left alone.
 */
export class OrphanCleaner {
  private readonly context: TierContext;
  private readonly metadata: MetadataTopic;
  private readonly sweeps = new WeakMap<RemoteSegments, Sweep>();
  private readonly reported = new WeakSet<RemoteSegments>();

  constructor(context: TierContext, metadata: MetadataTopic) {
    this.context = context;
    this.metadata = metadata;
  }

  /** Does one round of work for the partition `index` of the metadata topic. Throws TierError. */
  *clean(index: number, sinceMs: number): Task {
    const { metadata } = this;
    yield* metadata.catchUp(index, sinceMs);
    for (const segments of metadata.segmentsIn(index)) {
      yield* this.removeIfDeleted(segments);
      if (segments.deletedCount > 0) yield* this.sweepIfDue(segments);
    }
  }

  private *removeIfDeleted(segments: RemoteSegments): Task {
    const { context, metadata } = this;
    const { topic, topicId, partition } = segments.name;
    const fate = context.deletedTopics.fateOf(topicId, segments.existed);
    if (fate === "deleted") {
      const doomed = [...segments.byId.values()].map((segment) => ({
        segment,
        reason: { kind: "topic deleted" } as const,
      }));
      yield* removeSegments(context, metadata, doomed);
    } else if (fate === "forgotten" && segments.byId.size > 0 && !this.reported.has(segments)) {
      this.reported.add(segments);
      const message = "The remote segments of an unknown topic are kept, because nothing shows that it was deleted.";
      context.logger.warn(message, { topic, topicId, partition, segments: segments.byId.size });
    }
  }

  /** Lists the objects soon after each deletion, and then at doubling intervals. */
  private *sweepIfDue(segments: RemoteSegments): Task {
    const { store } = this.context;
    const sweep = this.sweeps.get(segments) ?? { deletedCount: 0, rounds: 0, minRounds: 0, maxRounds: 1 };
    this.sweeps.set(segments, sweep);
    const { deletedCount } = segments;
    if (deletedCount !== sweep.deletedCount) sweep.maxRounds = 1;
    if (++sweep.rounds < Math.max(sweep.minRounds, sweep.maxRounds)) return;
    const listed = yield* inStore<readonly RemoteSegmentName[]>((done) => store.list(segments.name, done));
    for (const name of listed)
      if (segments.deletedIds.has(name.id) && !segments.byId.has(name.id))
        yield* removeLeftovers(this.context, segments, name);
    const maxRounds = Math.min(sweep.maxRounds * 2, MAX_ROUNDS);
    Object.assign(sweep, { deletedCount, rounds: 0, minRounds: listed.length / SEGMENTS_PER_ROUND, maxRounds });
  }
}
