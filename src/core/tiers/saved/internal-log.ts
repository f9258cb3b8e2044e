import { concatBytes } from "../../base/bytes.ts";
import { sleep, type Task } from "../../base/tasks.ts";
import { heapPart } from "../../config/memory/budget.ts";
import { GROUP_COORDINATOR, SHARE_COORDINATOR } from "../../metadata/coordinator-types.ts";
import { batchBytes } from "../../protocol/records/batch.ts";
import type { RecordInput } from "../../protocol/records/builder.ts";
import { SCHEMAS_TOPIC } from "../../replication/conditional-append.ts";
import type { Log } from "../../storage/log.ts";
import { readLocal, release } from "../local-reads.ts";
import { TierError } from "../store-tasks.ts";
import type { TierContext } from "../tier-context.ts";
import { batchesOf, logFolder } from "./format.ts";
import { Positions } from "./positions.ts";
import { SharePositions } from "./share-positions.ts";
import type { StateWriter } from "./state-writer.ts";

/** The topics whose contents are saved, because they cannot be tiered. */
export const SAVED_TOPICS: readonly string[] = [SCHEMAS_TOPIC, GROUP_COORDINATOR.topic, SHARE_COORDINATOR.topic];

/** Saves a partition of one of `SAVED_TOPICS` during one leader epoch: all schemas, or only the latest positions. */
export class InternalLog {
  readonly log: Log;
  readonly leaderEpoch: number;
  private readonly context: TierContext;
  private readonly positions: Positions | SharePositions | null = null;
  /** Offset up to which `positions` has the log's records. */
  private replayedEnd = 0;
  /** Identifies the last state that was saved. */
  private saved = "";

  constructor(context: TierContext, log: Log, leaderEpoch: number) {
    this.context = context;
    this.log = log;
    this.leaderEpoch = leaderEpoch;
    if (log.topic === GROUP_COORDINATOR.topic) this.positions = new Positions(context.ports);
    if (log.topic === SHARE_COORDINATOR.topic) this.positions = new SharePositions(context.ports);
  }

  /** Saves the committed records, if they have changed. Throws TierError. */
  *save(writer: StateWriter): Task {
    const { log, leaderEpoch, positions, context } = this;
    const { logStartOffset: start } = log;
    const end = Math.min(log.highWatermark, log.logEndOffset);
    const key = `${context.owner.term} ${start} ${end}`;
    if (end === 0 || end < start || key === this.saved) return;
    let batches: Uint8Array[] = [];
    if (positions === null) {
      const maxBytes = heapPart("savedSchemas", context.host.replicas.options.config.memory);
      if (log.sizeInBytes > maxBytes)
        throw new TierError(`${log.topic} has ${log.sizeInBytes} bytes, but at most ${maxBytes} are saved`);
      yield* this.read(start, end, (batch) => batches.push(new Uint8Array(batch)));
    } else {
      yield* this.read(Math.max(start, this.replayedEnd), end, (batch) => positions.replay(batch));
      const first = { baseOffset: 0, leaderEpoch, timestamp: Math.round(context.ports.clock.wallMs()) };
      batches = batchesOf(this.recordsOf(positions, first.timestamp), first, context.ports);
    }
    yield* writer.save(logFolder(log), { leaderEpoch, start, end, epochs: [], batches: concatBytes(batches) });
    this.saved = key;
  }

  private recordsOf(positions: Positions | SharePositions, timestamp: number): RecordInput[] {
    const end = Number.POSITIVE_INFINITY;
    if (positions instanceof SharePositions) return positions.toRecords(() => end);
    const { byName } = this.context.host.replicas.image.topics;
    return positions.toRecords(({ topic }) => {
      const topicId = byName.get(topic)?.id;
      return topicId === undefined ? undefined : { topicId, end };
    }, timestamp);
  }

  private *read(from: number, to: number, visit: (batch: Uint8Array) => void): Task {
    const { log } = this;
    const { truncations } = log;
    for (let offset = from; offset < to;) {
      const read = yield* readLocal(log, offset, to);
      for (const chunk of read.chunks)
        for (let at = 0; at < chunk.length; at += batchBytes(chunk, at))
          visit(chunk.subarray(at, at + batchBytes(chunk, at)));
      release(read);
      offset = read.bytes === 0 ? to : read.nextOffset;
      this.replayedEnd = offset;
      // A read from memory completes within the turn.
      if (offset < to) yield* sleep(this.context.ports.timers, 0);
    }
    if (log.truncations !== truncations) throw new TierError(`${log.topic}-${log.partition} was truncated`);
  }
}
