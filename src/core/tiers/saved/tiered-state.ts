import { assert } from "../../base/assert.ts";
import type { Task } from "../../base/tasks.ts";
import type { RemotePartition } from "../../ports/remote-store.ts";
import { batchBytes } from "../../protocol/records/batch.ts";
import { RecordCursor } from "../../protocol/records/cursor.ts";
import type { Partition } from "../../replication/partition.ts";
import type { Log } from "../../storage/log.ts";
import type { MetadataTopic } from "../metadata-topic.ts";
import { type RemoteSegment, RemoteSegments } from "../remote-segments.ts";
import { decodeSegmentEvent, SegmentState } from "../segment-events.ts";
import { TierError } from "../store-tasks.ts";
import type { TierContext } from "../tier-context.ts";
import { logFolder, type RecordCodecs, type SavedState } from "./format.ts";
import { SegmentList } from "./segment-list.ts";
import type { StateWriter } from "./state-writer.ts";

/** Returns the finished segments that a tiered log's state lists. */
export function finishedIn(name: RemotePartition, { batches }: SavedState, codecs: RecordCodecs): RemoteSegment[] {
  const segments = new RemoteSegments(name);
  const cursor = new RecordCursor(codecs.compression);
  for (let at = 0; at < batches.length; at += batchBytes(batches, at)) {
    for (cursor.reset(batches, at); cursor.next();) {
      const event = decodeSegmentEvent(cursor);
      if (event !== null) segments.apply(event);
    }
  }
  return [...segments.byId.values()].filter(({ state }) => state === SegmentState.COPY_FINISHED);
}

/** Saves a tiered log's start, epochs and remote segments for a recovery. A state never ends below the previous one. */
export class TieredState {
  private readonly context: TierContext;
  private readonly metadata: MetadataTopic;
  private readonly states: StateWriter;
  private readonly list: SegmentList;
  private readonly partition: Partition;
  private readonly log: Log;
  /** Identifies the last state that this broker saved. */
  private saved = "";
  /** End of the newest state in the store, and the ownership and leader epoch in which it was read. */
  private previous = { end: 0, term: "" };

  constructor(context: TierContext, metadata: MetadataTopic, states: StateWriter, partition: Partition, log: Log) {
    this.context = context;
    this.metadata = metadata;
    this.states = states;
    this.list = new SegmentList(context, states);
    this.partition = partition;
    this.log = log;
  }

  private get remoteEnd(): number {
    return this.metadata.segmentsOf(this.log).coveredEnd(this.log, this.log.logStartOffset);
  }

  private get term(): string {
    return `${this.context.owner.term} ${this.partition.leaderEpoch}`;
  }

  /** Saves the state of a leader, if it has changed. Throws TierError. */
  *save(): Task {
    const { log, partition, context, metadata } = this;
    if (!partition.isActiveLeader) return;
    if (context.owner.term === null) yield* context.owner.confirm();
    const { term } = this;
    if (this.previous.term !== term || this.remoteEnd < log.localLogStartOffset) yield* this.readPrevious(term);
    if (!partition.isActiveLeader || log.remote === null || this.term !== term) return;
    const { leaderEpoch } = partition;
    const { logStartOffset: start } = log;
    const { remoteEnd: end } = this;
    const segments = metadata.segmentsOf(log);
    if (end < log.localLogStartOffset) throw new TierError(`no remote segment has offset ${end}`);
    assert(end <= log.appendEndOffset, "a log's remote records must not end after the log");
    const key = [term, start, end, segments.byId.size, segments.deletedCount].join();
    if (key === this.saved || end < this.previous.end) return;
    const epochs = log.epochs.entries.filter(({ startOffset }) => startOffset < end);
    yield* this.list.save(logFolder(log), term, { leaderEpoch, start, end, epochs }, segments.byId.values());
    this.saved = key;
    this.previous = { end, term };
  }

  /** Reads the newest state. It is also a second index of the records that have left this disk. */
  private *readPrevious(term: string): Task {
    const { log, states } = this;
    const state = yield* states.newest(logFolder(log));
    this.previous = { end: state === null || states.isFormerOwners(state) ? 0 : state.end, term };
    const { remoteEnd: gap } = this;
    if (state === null || gap >= log.localLogStartOffset) return;
    const needed = finishedIn(log, state, this.context.ports).filter(
      ({ startOffset, endOffset }) => endOffset >= gap && startOffset < log.localLogStartOffset,
    );
    yield* this.metadata.restore(log, needed);
  }
}
