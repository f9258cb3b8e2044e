import { type Task, TaskRunner, wait } from "../../base/tasks.ts";
import type { DiskCompletion, DiskError, Ports, Timer, TurnTask } from "../../ports/index.ts";
import { encodeEpochs } from "../files/checkpoint-file.ts";
import { LEADER_EPOCH_CHECKPOINT } from "../files/file-names.ts";
import type { Log } from "../log.ts";
import type { LogContext } from "../log-context.ts";
import type { LogDirectory } from "./log-directory.ts";
import { RecoveryLines } from "./recovery-lines.ts";

/** The part of `LogManager` that the checkpointer uses. */
export interface CheckpointerOwner {
  readonly openDirectories: readonly LogDirectory[];
  logsIn(directory: LogDirectory): Iterable<Log>;
}

/** Maximum number of background flushes per tick. */
const FLUSHES_PER_TICK = 8;
/** A directory with more segments than this has its inventory written in every second tick, and so on up to a limit. */
const SEGMENTS_PER_TICK = 2000;
const MAX_TICKS_PER_WRITE = 15;
/** Number of logs that are listed in one turn. */
const LOGS_PER_SLICE = 1000;

/**
 * Keeps restarts fast by saving checkpoints. Every few seconds, it saves the indexes and epochs of
 * changed logs, and the producer snapshots that are due. It also saves two offsets of each log: everything below the
 * written point has been written, and everything below the recovery point has been synced. High
 * watermarks are saved at a separate interval. The work is spread over several turns.
 */
export class LogCheckpointer {
  /** Changes that wait for the checkpoint files. */
  private readonly unrecorded = new Set<TruncatedLog>();
  private readonly logs: CheckpointerOwner;
  private readonly context: LogContext;
  private readonly ports: Ports;
  private readonly runner = new TaskRunner(null);
  /** Directories whose inventories are being built over several turns. */
  private readonly unfinished = new Set<LogDirectory>();
  private highWatermarksDueMs = 0;
  private readonly truncations: PendingTruncations;

  constructor(logs: CheckpointerOwner, context: LogContext) {
    this.logs = logs;
    this.context = context;
    this.ports = context.ports;
    this.truncations = new PendingTruncations(this);
  }

  /** Writes the inventories of the loaded logs, and starts the periodic work. */
  start(): void {
    this.runner.run(this.run(), () => {});
  }

  stop(): void {
    this.runner.stop();
  }

  private *run(): Task {
    const { context } = this;
    for (const directory of this.logs.openDirectories) yield* this.writeRecoveryPointsInSlices(directory);
    for (let tick = 1; ; tick++) {
      yield* this.sleep(context.config.recoveryPointCheckpointMs);
      context.tail.tick();
      context.readBuffers.shrink();
      for (const { online, path } of this.logs.openDirectories) if (online) context.reserveOf(path).measureIfDue();
      for (const journal of context.journals.values()) journal.endLapIfDue();
      const changed = this.raisePoints();
      for (const directory of this.logs.openDirectories) {
        if (tick % this.ticksPerWrite(directory) !== 0) continue;
        yield* this.writeRecoveryPointsInSlices(directory);
        this.writeLogStartOffsets(directory, null);
        this.writeCleanedOffsets(directory, null);
      }
      this.saveHighWatermarksIfDue();
      yield* this.saveInSlices(changed);
    }
  }

  /** Unlike `sleep`, leaves no timer behind when the checkpointer stops. */
  private *sleep(ms: number): Task {
    let timer = null as Timer | null;
    try {
      yield* wait((resume) => (timer = this.ports.timers.schedule(ms, { onTimer: resume })));
      timer = null;
    } finally {
      timer?.cancel();
    }
  }

  /** A large inventory is written less often, so that one record does not cost megabytes. */
  private ticksPerWrite(directory: LogDirectory): number {
    let segments = 0;
    for (const log of this.logs.logsIn(directory)) segments += log.segments.all.length;
    return Math.min(MAX_TICKS_PER_WRITE, 1 + Math.floor(segments / SEGMENTS_PER_TICK));
  }

  /**
   * Lowers the checkpointed offsets of a log that was truncated below them, then calls `done`. If
   * the process restarted with the old checkpoint files, the truncated records would look like lost
   * data.
   */
  onTruncated(log: Log, done: () => void): void {
    this.queueTruncation({ log, done, isNew: false });
  }

  /**
   * Removes a deleted log's offsets from the checkpoint files, then calls `done`. Called when a new
   * log with the same name is created, because that log would otherwise inherit the offsets after a
   * restart.
   */
  onReplaced(log: Log, done: () => void): void {
    this.queueTruncation({ log, done, isNew: true });
  }

  /** Calls `hastenRecoveryPoint` for these logs, and writes the points that rose to disk. */
  raiseRecoveryPoints(logs: readonly Log[]): void {
    const raised = new Set<string>();
    for (const log of logs) if (hastenRecoveryPoint(log)) raised.add(log.parentDirectory);
    for (const directory of this.logs.openDirectories)
      if (raised.has(directory.path)) this.writeRecoveryPoints(directory, null);
  }

  /**
   * Runs the periodic checkpoint immediately. The data saved by this call is not reflected in the
   * recovery points and written points until a later call.
   */
  checkpointNow(): void {
    const changed = this.raisePoints();
    for (const directory of this.logs.openDirectories) {
      this.writeRecoveryPoints(directory, null);
      this.writeLogStartOffsets(directory, null);
      this.writeCleanedOffsets(directory, null);
    }
    for (const log of changed) this.save(log);
  }

  private queueTruncation(change: TruncatedLog): void {
    if (this.truncations.waiting.length === 0) this.ports.loop.atTurnEnd(this.truncations);
    this.truncations.waiting.push(change);
    this.unrecorded.add(change);
  }

  /** Number of changes to usable logs that wait for the checkpoint files. */
  get waitingLogs(): number {
    for (const change of this.unrecorded) if (change.log.failure !== null) this.unrecorded.delete(change);
    return this.unrecorded.size;
  }

  recordTruncations(changes: readonly TruncatedLog[]): void {
    for (const directory of this.logs.openDirectories) {
      const directoryChanges = changes.filter(({ log }) => log.parentDirectory === directory.path);
      if (directoryChanges.length === 0) continue;
      const hasNew = directoryChanges.some(({ isNew }) => isNew);
      this.writeFiles(directory, hasNew, () => {
        for (const change of directoryChanges) this.unrecorded.delete(change);
        for (const { log, done } of directoryChanges) if (log.failure === null) done();
      });
    }
  }

  /** Writes the inventory, the recovery points and the start offsets, and with `writesAll` the other files too. */
  writeFiles(directory: LogDirectory, writesAll: boolean, done: () => void): void {
    let files = writesAll ? 5 : 3;
    const onWritten = (): void => {
      if (--files === 0) done();
    };
    this.writeRecoveryPoints(directory, onWritten);
    this.writeLogStartOffsets(directory, onWritten);
    if (!writesAll) return;
    this.writeCleanedOffsets(directory, onWritten);
    this.writeHighWatermarks(directory, onWritten);
  }

  private writeRecoveryPoints(directory: LogDirectory, done: (() => void) | null): void {
    const lines = new RecoveryLines();
    for (const log of this.logs.logsIn(directory)) lines.add(log);
    lines.writeTo(directory, done);
    this.unfinished.delete(directory);
  }

  /** Gives up if the files are written meanwhile, because its first lines would then be outdated. */
  private *writeRecoveryPointsInSlices(directory: LogDirectory): Task {
    const lines = new RecoveryLines();
    const logsPerSlice = this.ports.smallSizes === undefined ? LOGS_PER_SLICE : 8;
    const { announcements } = directory;
    const { count } = announcements;
    this.unfinished.add(directory);
    for (const [index, log] of [...this.logs.logsIn(directory)].entries()) {
      if (index > 0 && index % logsPerSlice === 0) yield* this.sleep(0);
      if (!this.unfinished.has(directory)) return;
      lines.add(log);
    }
    this.unfinished.delete(directory);
    lines.writeTo(directory, null, () => announcements.release(count, lines.listedPoints));
  }

  /** Raises the points of all logs, and returns the logs with unsaved changes. */
  private raisePoints(): Log[] {
    const now = this.ports.clock.monotonicMs();
    const changed: Log[] = [];
    let flushes = FLUSHES_PER_TICK;
    for (const directory of this.logs.openDirectories) {
      for (const log of this.logs.logsIn(directory)) {
        if (log.failure !== null || !log.hasDirectory) continue;
        raiseRecoveryPoint(log);
        if (log.durableOffset > log.flushedOffset) log.checkpoint.durablePoint = log.durableOffset;
        // The loss of records that still waited for their sync is not damage.
        const acknowledgedEnd = log.claimsOnlyDurable ? log.durableOffset : log.logEndOffset;
        if (
          !log.snapshots.isSuspended &&
          log.checkpoint.checkpointedOffset <= Math.min(acknowledgedEnd, log.checkpoint.epochsSavedOffset)
        ) {
          log.checkpoint.writtenPoint = Math.max(log.checkpoint.writtenPoint, log.checkpoint.checkpointedOffset);
        }
        if (log.checkpoint.checkpointedOffset !== log.appendEndOffset || log.epochs.dirty) changed.push(log);
        if (this.isFlushDue(log, now) && flushes-- > 0) log.flush();
      }
    }
    return changed;
  }

  private writeLogStartOffsets(directory: LogDirectory, done: (() => void) | null): void {
    // Apache Kafka omits a start that the first segment's name shows, but that file can be lost.
    const lines = this.checkpointLines(directory, (log) => log.logStartOffset);
    directory.startOffsetFile.writeLines(lines, done);
  }

  private writeCleanedOffsets(directory: LogDirectory, done: (() => void) | null): void {
    const lines = this.checkpointLines(directory, (log) => log.offsets.cleanedOffset);
    if (lines.length > 0 || done !== null) directory.cleanedOffsetFile.writeLines(lines, done);
  }

  private writeHighWatermarks(directory: LogDirectory, done: (() => void) | null): void {
    directory.highWatermarkFile.writeLines(
      this.checkpointLines(directory, (log) => log.storedHighWatermark),
      done,
    );
  }

  /** Returns the lines of a checkpoint file. Logs whose offset is 0 are omitted. */
  private checkpointLines(directory: LogDirectory, offsetOf: (log: Log) => number): string[] {
    const lines: string[] = [];
    for (const log of this.logs.logsIn(directory)) {
      if (log.failure !== null || !log.hasDirectory) continue;
      const offset = offsetOf(log);
      if (offset > 0) lines.push(`${log.topic} ${log.partition} ${offset}`);
    }
    return lines;
  }

  private isFlushDue(log: Log, now: number): boolean {
    if (log.flushedOffset >= log.logEndOffset) {
      log.checkpoint.unflushedSinceMs = -1;
      return false;
    }
    if (log.checkpoint.unflushedSinceMs < 0) log.checkpoint.unflushedSinceMs = now;
    const { config } = log;
    const after = Math.min(this.context.config.backgroundFlushMs, config.flushMs);
    if (now - log.checkpoint.unflushedSinceMs < after && log.logEndOffset - log.flushedOffset < config.flushMessages)
      return false;
    log.checkpoint.unflushedSinceMs = now;
    return true;
  }

  private saveHighWatermarksIfDue(): void {
    const now = this.ports.clock.monotonicMs();
    if (now < this.highWatermarksDueMs) return;
    this.highWatermarksDueMs = now + this.context.config.highWatermarkCheckpointMs;
    for (const directory of this.logs.openDirectories) this.writeHighWatermarks(directory, null);
  }

  /** Saves logs for a few milliseconds, then continues in the next turn. */
  private *saveInSlices(logs: readonly Log[]): Task {
    const { clock } = this.ports;
    let sliceStartMs = clock.monotonicMs();
    for (const log of logs) {
      this.save(log);
      if (clock.monotonicMs() - sliceStartMs < this.context.config.loadSliceMs) continue;
      yield* this.sleep(0);
      sliceStartMs = clock.monotonicMs();
    }
  }

  private save(log: Log): void {
    if (log.failure !== null || log.isClosing || log.isTruncating) return;
    log.guard(() => {
      log.restoreLostDirectory();
      const end = log.appendEndOffset;
      if (log.checkpoint.checkpointedOffset !== end) {
        for (const segment of log.segments.all) segment.saveIndexes();
        if (log.snapshots.isDue && log.snapshots.latestOffset !== end) {
          log.snapshots.take(log.producers);
          log.snapshots.removeStrays(log.segments.baseOffsets(), log.checkpoint.writtenPoint);
        }
        log.checkpoint.checkpointedOffset = end;
      }
    });
    if (log.failure === null && log.epochs.dirty) saveEpochs(log);
  }
}

/**
 * Raises the recovery point, and returns whether it changed. Saves the log's epochs and syncs its rolled segments if
 * necessary, so that a later call can raise it further.
 */
export function hastenRecoveryPoint(log: Log): boolean {
  if (log.epochs.dirty) saveEpochs(log);
  // A roll requests this sync itself, but a segment that was recovered after a crash has none pending.
  log.syncer.request(log.activeSegment.baseOffset);
  return raiseRecoveryPoint(log);
}

/**
 * Raises the recovery point to the end of the durable data. Returns whether the recovery point
 * changed.
 */
function raiseRecoveryPoint(log: Log): boolean {
  if (!log.epochs.dirty) log.checkpoint.epochsSavedOffset = log.appendEndOffset;
  const point = Math.min(log.flushedOffset, log.checkpoint.epochsSavedOffset, log.syncer.syncedSegmentsEnd);
  if (point <= log.checkpoint.recoveryPoint) return false;
  log.checkpoint.recoveryPoint = point;
  return true;
}

/**
 * Writes the leader epoch checkpoint file. `epochs.dirty` becomes false once the current state is
 * durable.
 */
export function saveEpochs(log: Log): void {
  if (log.epochs.isSaving || log.isTruncating) return;
  log.epochs.isSaving = true;
  const path = `${log.directory}/${LEADER_EPOCH_CHECKPOINT}`;
  const task = new EpochSaveCompletion(log, log.epochs.version, log.appendEndOffset);
  log.context.ports.disk.writeFileAtomically(path, encodeEpochs(log.epochs.entries), task);
}

class EpochSaveCompletion implements DiskCompletion {
  private readonly log: Log;
  private readonly version: number;
  private readonly endOffset: number;
  private readonly truncations: number;

  constructor(log: Log, version: number, endOffset: number) {
    this.log = log;
    this.version = version;
    this.endOffset = endOffset;
    this.truncations = log.truncations;
  }

  onDiskDone(error: DiskError | null): void {
    const { log } = this;
    log.epochs.isSaving = false;
    if (log.failure !== null) return;
    if (error !== null) {
      log.fail(error, false);
      return;
    }
    if (this.truncations === log.truncations) {
      log.checkpoint.epochsSavedOffset = Math.max(log.checkpoint.epochsSavedOffset, this.endOffset);
    }
    if (log.epochs.version === this.version) log.epochs.dirty = false;
    // Do not save the epochs during a truncation, because the file would be ahead of the
    // checkpoints.
    else if (!log.isTruncating) saveEpochs(log);
  }
}

/** A log for which the checkpoint files still contain offsets that are too high. */
interface TruncatedLog {
  readonly log: Log;
  /** Whether the offsets in the files belong to a deleted log with the same name. */
  readonly isNew: boolean;
  done(): void;
}

/**
 * Collects the truncated and replaced logs of one turn, so that the checkpoint files are written
 * once for all of them.
 */
class PendingTruncations implements TurnTask {
  private readonly checkpointer: LogCheckpointer;
  waiting: TruncatedLog[] = [];

  constructor(checkpointer: LogCheckpointer) {
    this.checkpointer = checkpointer;
  }

  onTurnEnd(): void {
    const waiting = this.waiting;
    this.waiting = [];
    this.checkpointer.recordTruncations(waiting);
  }
}
