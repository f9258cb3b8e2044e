import { assert } from "../base/assert.ts";
import { sleep, type Task, wait } from "../base/tasks.ts";
import { parseEpochCheckpoint } from "../storage/files/checkpoint-file.ts";
import type { EpochEntry } from "../storage/leader-epochs.ts";
import type { Log } from "../storage/log.ts";
import { applyProducerWindows, decodeProducerSnapshot } from "../storage/producers/producer-snapshot.ts";
import type { ProducerEntry } from "../storage/producers/producer-state.ts";
import { saveProducers } from "./local-history.ts";
import { RemoteDamage, type RemoteIndexCache } from "./remote-indexes.ts";
import { areAscending, type RemoteSegment, type RemoteSegments } from "./remote-segments.ts";
import { isStored } from "./store-check.ts";
import { TierError } from "./store-tasks.ts";
import type { TierContext } from "./tier-context.ts";

/** Interval between checks whether the restarted log is durable, in ms. */
const POLL_MS = 10;

/** What a log must know about the records below `end`. */
export interface RemoteHistory {
  readonly end: number;
  readonly epochs: readonly EpochEntry[];
  readonly producers: readonly ProducerEntry[];
}

/** Empties a log, so that it continues after a remote segment. Its tasks throw TierError. */
export class LogRestart {
  private readonly context: TierContext;
  private readonly indexes: RemoteIndexCache;
  private readonly log: Log;

  constructor(context: TierContext, indexes: RemoteIndexCache, log: Log) {
    this.context = context;
    this.indexes = indexes;
    this.log = log;
  }

  *load(segment: RemoteSegment): Task<RemoteHistory> {
    const epochs = yield* this.loadEpochs(segment);
    return { end: segment.endOffset + 1, epochs, producers: yield* this.loadProducers(segment) };
  }

  /** Returns whether the store has lost the copy of any local record from `start` on. */
  *hasLastCopy(segments: RemoteSegments, start: number): Task<boolean> {
    const { log } = this;
    for (const { segment, from } of [...segments.spansFrom(log, Math.max(start, log.localLogStartOffset))]) {
      if (from >= log.logEndOffset) break;
      if (segment.sizeBytes > 0 && !(yield* isStored(this.context.store, segment))) return true;
    }
    return false;
  }

  /** Replaces the log's records with the remote ones from `start` on. With `hasLastCopy`, they are set aside. */
  apply({ end, epochs, producers }: RemoteHistory, start: number, hasLastCopy: boolean): void {
    const { log } = this;
    assert(log.remote !== null, "only a tiered log can continue after remote records");
    assert(
      areAscending(epochs) && epochs.every(({ startOffset }) => startOffset < end),
      "epochs must ascend below the end",
    );
    log.truncateFullyAndStartAt(end, hasLastCopy ? "remote-lost" : "remote-restart");
    log.offsets.extendDownTo(Math.min(end, Math.max(start, epochs[0]?.startOffset ?? end)));
    log.epochs.replace(epochs);
    log.epochs.truncateFromStart(log.logStartOffset);
    this.restoreProducers(producers, end);
  }

  private *loadEpochs(segment: RemoteSegment): Task<readonly EpochEntry[]> {
    const bytes = yield* this.indexes.load(segment, "leaderEpoch");
    const all = (bytes === null ? null : parseEpochCheckpoint(bytes)) ?? [];
    const epochs = all.filter(
      ({ startOffset }, index) => startOffset <= segment.endOffset && all[index + 1]?.startOffset !== startOffset,
    );
    if (epochs.length === 0 || !areAscending(epochs)) throw new RemoteDamage(segment, "its leader epochs are invalid");
    return epochs;
  }

  private *loadProducers(segment: RemoteSegment): Task<readonly ProducerEntry[]> {
    const { digest } = this.context.ports;
    const snapshot = yield* this.indexes.load(segment, "producerSnapshot");
    const entries = snapshot === null ? null : decodeProducerSnapshot(digest, snapshot);
    if (snapshot === null || entries === null) throw new RemoteDamage(segment, "its producer snapshot is invalid");
    const windows = yield* this.indexes.load(segment, "producerWindows");
    if (windows !== null)
      applyProducerWindows(digest, windows, segment.endOffset + 1, snapshot, entries, this.log.snapshots.owner);
    return entries;
  }

  restoreProducers(entries: readonly ProducerEntry[], end: number): void {
    const { log } = this;
    log.producers.restore(entries, end, log.context.ports.clock, Number.POSITIVE_INFINITY);
    saveProducers(log, log.producers);
  }

  /** Waits until the inventory has the epochs, so that the replica cannot lead or join the ISR without them. */
  *makeDurable(end: number): Task {
    const { log, context } = this;
    const { logs } = context.host.replicas.options;
    const { truncations } = log;
    // The hold also stops the fetches from a leader that is elected meanwhile.
    log.writer.hold();
    try {
      while (log.checkpoint.recoveryPoint < end) {
        yield* sleep(context.ports.timers, POLL_MS);
        if (log.failure !== null || log.truncations !== truncations) throw new TierError("the log has changed");
        if (!log.isTruncating) logs.raiseRecoveryPoints([log]);
      }
      yield* wait((done) => log.context.onTruncated?.(log, done));
    } finally {
      log.writer.release();
    }
  }
}
