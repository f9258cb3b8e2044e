import type { Task } from "../base/tasks.ts";
import { type DiskCompletion, DiskError } from "../ports/index.ts";
import { baseOffset, batchBytes, lastOffset, producerId } from "../protocol/records/batch.ts";
import { PooledFile } from "../storage/files/file-pool.ts";
import { onDisk } from "../storage/files/on-disk.ts";
import type { Log } from "../storage/log.ts";
import { ProducerState } from "../storage/producers/producer-state.ts";
import { readLocal, release } from "./local-reads.ts";
import { TierError } from "./store-tasks.ts";

// What a replica must remember of the records that have left its disk: their leader epochs, by which
// it finds them, and their producers, whose transactions may still be open.

/** Marks a log as damaged if it has lost either, so that it gets them again from the leader or the store. */
export function requireHistory(log: Log): void {
  const { logStartOffset: offset, snapshots } = log;
  const lacksProducers = snapshots.missingAt === log.localLogStartOffset;
  snapshots.missingAt = -1;
  if (offset >= log.localLogStartOffset || (log.epochs.epochForOffset(offset) >= 0 && !lacksProducers)) return;
  if (lacksProducers) snapshots.isSuspended = true;
  if (log.damage !== null && log.damage.reason !== "holes" && log.damage.offset <= offset) return;
  const detail = `the ${lacksProducers ? "producers" : "leader epochs"} of the records in remote storage are unknown`;
  log.markDamaged({ offset, reason: "missing bytes", expectedEnd: 0, detail });
}

/**
 * Gives an epoch to the gap at the start of a log that was compacted before this replica copied it. Remote
 * segments are found by epoch, and the lowest one stands for any that the gap may have had.
 */
export function* coverLeadingGap(log: Log): Task {
  const { epochs, logStartOffset: startOffset } = log;
  const { version } = epochs;
  const [first] = epochs.entries;
  if (first === undefined || first.startOffset <= startOffset || log.localLogStartOffset > startOffset) return;
  const read = yield* readLocal(log, startOffset, first.startOffset);
  const isGap = read.bytes === 0 || baseOffset(read.chunks[0], 0) >= first.startOffset;
  release(read);
  if (isGap && epochs.version === version && log.logStartOffset === startOffset)
    epochs.replace([{ epoch: 0, startOffset }, ...epochs.entries.filter(({ epoch }) => epoch > 0)]);
}

/** Returns the producer state at offset `end`. If its snapshot is missing, an earlier one is brought up to date. */
export function* producersAt(log: Log, end: number): Task<ProducerState> {
  const { truncations } = log;
  const state = new ProducerState();
  requireHistory(log);
  if (log.guard(() => log.snapshots.load(state, end, log.localLogStartOffset))) requireHistory(log);
  for (let from = state.endOffset; from < end && log.damage === null;) {
    const read = yield* readLocal(log, from, end);
    for (const batches of read.chunks) {
      for (let at = 0; at < batches.length; at += batchBytes(batches, at))
        if (lastOffset(batches, at) >= from && producerId(batches, at) >= 0)
          state.update(batches, at, log.context.cursor);
    }
    state.trimExpired(log.context, log.producers.rememberedFrom);
    release(read);
    from = read.bytes === 0 ? end : read.nextOffset;
  }
  if (log.failure !== null || log.damage !== null || log.truncations !== truncations)
    throw new TierError(`the producers at offset ${end} are unknown`);
  state.endOffset = end;
  return state;
}

/** Writes and syncs a snapshot of `state`. This is rare enough to block the event loop. */
export function saveProducers(log: Log, state: ProducerState): void {
  log.guard(() => {
    log.snapshots.take(state);
    for (const path of log.snapshots.pathsOf(state.endOffset)) {
      const file = log.context.ports.disk.open(path, false);
      try {
        file.syncSync();
      } finally {
        file.close();
      }
    }
    log.context.ports.disk.syncDirectorySync(log.directory);
  });
}

/** Makes the snapshots at `offsets` durable. A roll syncs its own, but a checkpoint does not. */
export function* syncProducers(log: Log, offsets: readonly number[]): Task {
  const { files, ports } = log.context;
  const snapshots = offsets.flatMap((each) => log.snapshots.pathsOf(each)).map((path) => new PooledFile(files, path));
  try {
    const syncs = snapshots.map((file) => (done: DiskCompletion) => file.sync(done));
    yield* onDisk(...syncs, (done) => ports.disk.syncDirectory(log.directory, done));
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    // A truncation or a deletion may have removed the files.
    if (error.code !== "ENOENT") log.fail(error, true);
    throw new TierError(`a producer snapshot was not synced: ${error.message}`);
  } finally {
    for (const file of snapshots) file.close();
  }
}
