import { attempt, sleep, type Task } from "../base/tasks.ts";
import { RECOVERING } from "../metadata/image.ts";
import type { Partition } from "../replication/partition.ts";
import type { Log } from "../storage/log.ts";
import { REBUILD_EPOCHS } from "./deleted-topics.ts";
import { LogRestart, type RemoteHistory } from "./log-restart.ts";
import type { MetadataTopic } from "./metadata-topic.ts";
import { RemoteDamage, type RemoteIndexCache } from "./remote-indexes.ts";
import { lastEpochOf, type RemoteSegment } from "./remote-segments.ts";
import { isStored } from "./store-check.ts";
import { TierError } from "./store-tasks.ts";
import type { StoredSegments } from "./stored-segments.ts";
import type { TierContext } from "./tier-context.ts";

const RETRY_MS = 500;

export interface LeaderCheckParts {
  readonly context: TierContext;
  readonly metadata: MetadataTopic;
  readonly stored: StoredSegments;
  readonly reader: { readonly indexes: RemoteIndexCache };
}

/**
 * Compares an elected replica that may lack committed records with the store, before it leads. If the store is
 * ahead, the log continues after the remote segments, so that their records are kept and their offsets not reused.
 */
export class LeaderCheck {
  private readonly parts: LeaderCheckParts;
  private readonly partition: Partition;
  private readonly log: Log;
  private readonly report: (result: unknown) => void;
  private passedEpoch: number;
  isRunning = false;

  constructor(parts: LeaderCheckParts, partition: Partition, log: Log, report: (result: unknown) => void) {
    this.parts = parts;
    this.partition = partition;
    this.log = log;
    this.report = report;
    this.passedEpoch = partition.isLeader ? partition.leaderEpoch : -1;
  }

  /** Returns whether the replica may lead in the current epoch. If not, the partition is updated once it may. */
  mayLead(): boolean {
    const { partition } = this;
    const { context } = this.parts;
    if (this.isRunning) return false;
    if (!this.mayBeBehind()) this.passedEpoch = partition.leaderEpoch;
    if (this.passedEpoch === partition.leaderEpoch) return true;
    this.isRunning = true;
    context.tasks.run(this.run(partition.leaderEpoch), () => {
      this.isRunning = false;
      if (partition.isRemoved) return;
      partition.update(partition.image);
      context.host.replicas.onChanged(partition);
    });
    return false;
  }

  /** An election from the ELR counts as clean, even if a rebuilt quorum has an outdated ELR. */
  mayBeBehind(): boolean {
    const { partition, log } = this;
    if (this.parts.metadata.topic === undefined || partition.leaderEpoch === 0) return false;
    if (partition.recoveryState === RECOVERING) return true;
    return partition.isr.length === 1 && (log.appendEndOffset === 0 || this.isAfterRebuild);
  }

  private get isAfterRebuild(): boolean {
    return this.partition.leaderEpoch - this.log.latestEpoch >= REBUILD_EPOCHS;
  }

  private isElected(epoch: number): boolean {
    const { partition, log } = this;
    const isUsable = !partition.isRemoved && log.failure === null && log.damage === null && log.remote !== null;
    return isUsable && !partition.isLeader && partition.leaderEpoch === epoch;
  }

  private *run(epoch: number): Task {
    for (let delayMs = 0; ; delayMs = RETRY_MS) {
      yield* sleep(this.parts.context.ports.timers, delayMs);
      if (!this.isElected(epoch)) return;
      const result = yield* attempt(this.catchUpWithStore(epoch), TierError);
      if (!this.isElected(epoch)) return;
      this.report(result);
      if (!(result instanceof TierError)) break;
    }
    this.passedEpoch = epoch;
  }

  private *catchUpWithStore(epoch: number): Task {
    const { log, partition } = this;
    const { context, metadata, stored, reader } = this.parts;
    // In these cases, `__remote_log_metadata` has probably lost records too.
    const isOnNewDisk = context.owner.membership.permit.claim === 0 && partition.recoveryState === RECOVERING;
    const found = yield* stored.find(log, this.isAfterRebuild || isOnNewDisk);
    // Only a leader that has been replaced finds later epochs.
    const segments = found.segments.filter((segment) => lastEpochOf(segment) < epoch);
    const restart = new LogRestart(context, reader.indexes, log);
    const ahead = segments.filter((segment) => this.isAhead(segment));
    const expired = found.start > log.appendEndOffset ? { end: found.start, epochs: [], producers: [] } : null;
    const history = (yield* this.loadNewest(restart, ahead)) ?? expired;
    if (history === null) return;
    // Without its epochs, the log may be the result of an interrupted restart, whose start means nothing.
    const start = Math.max(found.start, log.latestEpoch < 0 ? 0 : log.logStartOffset);
    yield* metadata.restore(log, segments.filter(({ endOffset }) => endOffset >= start).reverse());
    const hasLastCopy = yield* restart.hasLastCopy(metadata.segmentsOf(log), start);
    if (!this.isElected(epoch)) return;
    context.logger.warn("An elected replica is behind remote storage, and continues after the remote records.", {
      topic: log.topic,
      partition: log.partition,
      localEndOffset: log.appendEndOffset,
      offset: history.end,
    });
    restart.apply(history, start, hasLastCopy);
    yield* restart.makeDurable(history.end);
  }

  /** Compares like the controller compares replicas: by last epoch, and then by end offset. */
  private isAhead(segment: RemoteSegment): boolean {
    const { epochs, appendEndOffset, logStartOffset, latestEpoch } = this.log;
    const end = segment.endOffset + 1;
    const lastEpoch = epochs.epochForOffset(appendEndOffset - 1);
    if (lastEpoch < 0) return end > appendEndOffset || (end === appendEndOffset && latestEpoch < 0);
    return end > logStartOffset && (lastEpochOf(segment) - lastEpoch || end - appendEndOffset) > 0;
  }

  /** Returns the history after the first of these segments that is intact, or null. */
  private *loadNewest(restart: LogRestart, segments: readonly RemoteSegment[]): Task<RemoteHistory | null> {
    const { owner, store, logger } = this.parts.context;
    // A wrong store would lack all segments.
    if (segments.length > 0) yield* owner.confirmReading();
    for (const segment of segments) {
      const isPresent = segment.sizeBytes === 0 || (yield* isStored(store, segment));
      const result = isPresent
        ? yield* attempt(restart.load(segment), TierError)
        : new RemoteDamage(segment, "it is missing");
      if (!(result instanceof TierError)) return result;
      if (!(result instanceof RemoteDamage)) throw result;
      const fields = { topic: segment.topic, partition: segment.partition, reason: result.message };
      logger.error("An elected replica cannot continue after a remote segment, whose records are lost.", fields);
    }
    return null;
  }
}
