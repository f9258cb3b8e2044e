import { attempt, type Task, wait } from "../base/tasks.ts";
import type { Log } from "../storage/log.ts";
import type { MetadataTopic } from "./metadata-topic.ts";
import { lastEpochOf, type RemoteSegment } from "./remote-segments.ts";
import { logFolder, type SavedState } from "./saved/format.ts";
import type { StateWriter } from "./saved/state-writer.ts";
import { finishedIn } from "./saved/tiered-state.ts";
import { SegmentState } from "./segment-events.ts";
import { TierError } from "./store-tasks.ts";
import type { TierContext } from "./tier-context.ts";

/** Number of saved states that are read at a time. */
const PARALLEL_READS = 16;
/** Longest wait for the store if `__remote_log_metadata` may answer in its place, in ms. */
const OPTIONAL_WAIT_MS = 3000;

/** The finished segments of a partition, whatever its replicas know. */
export interface StoredLog {
  /** The last log start offset that a leader has saved, or has shown by deleting all segments; 0 if unknown. */
  readonly start: number;
  /** Newest first, by last leader epoch and then by end offset. */
  readonly segments: readonly RemoteSegment[];
}

/**
 * Finds a partition's segments in both of their indexes. `__remote_log_metadata` may have lost records together
 * with the partition, and the saved state may lack the last uploads.
 */
export class StoredSegments {
  private readonly context: TierContext;
  private readonly metadata: MetadataTopic;
  private readonly states: StateWriter;
  private reading = 0;
  private readonly waiting: (() => void)[] = [];

  constructor(context: TierContext, metadata: MetadataTopic, states: StateWriter) {
    this.context = context;
    this.metadata = metadata;
    this.states = states;
  }

  /** Throws TierError if neither index can be read, or if the saved state is required and cannot be read. */
  *find(log: Log, requiresSaved: boolean): Task<StoredLog> {
    const { context, metadata } = this;
    const { isCopy } = context.owner.membership.permit;
    const read = this.readSaved(log);
    const result = requiresSaved ? yield* read : yield* attempt(context.within(OPTIONAL_WAIT_MS, read), TierError);
    const indexError = yield* attempt(metadata.readCommitted(metadata.indexOf(log)), TierError);
    if (result instanceof TierError && indexError instanceof TierError) throw result;
    // A copy does not read the saved state, so the topic is its only index.
    if (isCopy && indexError instanceof TierError) throw indexError;
    const saved = result instanceof TierError ? null : result;
    const listed = metadata.segmentsOf(log);
    const { byId, deletedIds } = listed;
    const all = new Map(byId);
    for (const segment of saved === null ? [] : finishedIn(log, saved, context.ports))
      if (!deletedIds.has(segment.id) && (byId.get(segment.id)?.state ?? 0) === SegmentState.COPY_STARTED)
        all.set(segment.id, segment);
    const start = saved?.start ?? 0;
    const segments = [...all.values()]
      .filter(({ state, endOffset }) => state === SegmentState.COPY_FINISHED && endOffset >= start)
      .sort((a, b) => lastEpochOf(b) - lastEpochOf(a) || b.endOffset - a.endOffset);
    if (segments.length > 0) return { start, segments };
    // A finished segment that nothing replaces was below a leader's start, even if that start could not be saved.
    const deletedEnd = listed.highestDeletedEnd(log.epochs.epochForOffset(log.appendEndOffset - 1));
    return { start: Math.max(start, deletedEnd), segments };
  }

  private *readSaved(log: Log): Task<SavedState | null> {
    const { owner } = this.context;
    // The original may have gone on in the same leader epochs as its copy, with other records.
    if (owner.membership.permit.isCopy) return null;
    if (this.reading < PARALLEL_READS) this.reading++;
    else yield* wait((done) => this.waiting.push(done));
    try {
      yield* owner.confirmReading();
      return yield* this.states.newest(logFolder(log));
    } finally {
      const next = this.waiting.shift();
      if (next === undefined) this.reading--;
      else this.context.ports.timers.schedule(0, { onTimer: next });
    }
  }
}
