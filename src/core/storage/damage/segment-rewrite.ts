import { assert } from "../../base/assert.ts";
import type { DiskCompletion, DiskError } from "../../ports/index.ts";
import { batchBytes } from "../../protocol/records/batch.ts";
import { SegmentSwap, type SwapOwner } from "../compaction/segment-swap.ts";
import { removeFile } from "../deletion/files.ts";
import { CLEANED_FILE_SUFFIX } from "../files/file-names.ts";
import { PooledFile } from "../files/file-pool.ts";
import type { Log, RunningCompaction } from "../log.ts";
import { SetAsideFolder } from "../retained/set-aside-folder.ts";
import type { Segment } from "../segment.ts";

/**
 * Writes a new version of a closed segment with new indexes, and swaps it in as a compaction would.
 * The old files stay untouched until the new ones are durable. Each method calls its callback in a
 * later turn, with false if the rewrite was aborted or the log has failed.
 */
export class SegmentRewrite implements SwapOwner, RunningCompaction {
  readonly target: Segment;
  private readonly log: Log;
  private readonly source: Segment;
  private readonly truncations: number;
  private swap: SegmentSwap | null = null;
  private onSwapEnded: ((isSwapped: boolean) => void) | null = null;
  /** Reason for keeping the old file; null if the new one has all its intact records. */
  private setAsideReason: string | null = null;

  constructor(log: Log, source: Segment) {
    this.log = log;
    this.source = source;
    this.truncations = log.truncations;
    this.target = log.newSegment(source.baseOffset, source.createdMs);
    this.target.setSuffix(CLEANED_FILE_SUFFIX);
    this.removeFiles();
  }

  /** Whether the segment is still the one that was surveyed. */
  get isCurrent(): boolean {
    const { log } = this;
    return log.failure === null && !log.isClosing && !this.source.isRemoved && log.truncations === this.truncations;
  }

  get isSwapping(): boolean {
    return this.swap !== null;
  }

  /** Appends whole batches. */
  append(batches: Uint8Array, done: (isWritten: boolean) => void): void {
    const { log, target } = this;
    const position = target.size;
    for (let at = 0; at < batches.length; at += batchBytes(batches, at)) target.append(batches, at, log.config);
    target.writtenBytes = target.size;
    this.start(done, (completion) => target.file.open(true).write(position, [batches], completion));
  }

  /** Syncs the new files and replaces the old ones. */
  finish(setAsideReason: string | null, done: (isSwapped: boolean) => void): void {
    const { log, target, source } = this;
    this.setAsideReason = setAsideReason;
    target.modifiedMs = source.modifiedMs;
    target.needsReplay = source.needsReplay;
    log.guard(() => {
      target.file.open(true);
      for (const { producerId, firstOffset, lastOffset, lastStableOffset } of source.transactionIndex.transactions()) {
        target.transactionIndex.append(producerId, firstOffset, lastOffset, lastStableOffset);
      }
      target.completeTimeIndex();
      for (const index of [target.offsetIndex, target.timeIndex, target.transactionIndex]) index.save();
    });
    this.syncFiles(target.paths(), done);
  }

  private syncFiles(paths: readonly string[], done: (isSwapped: boolean) => void): void {
    const { log } = this;
    if (paths.length === 0) {
      log.onCompactionStarted(this);
      this.onSwapEnded = done;
      this.swap = new SegmentSwap(log, [this.source], this.target, this);
      this.swap.start();
      return;
    }
    const file = new PooledFile(log.context.files, paths[0]);
    const next = (isSynced: boolean): void => {
      file.close();
      if (isSynced) this.syncFiles(paths.slice(1), done);
      else done(false);
    };
    this.start(next, (completion) => file.sync(completion));
  }

  private start(done: (isDone: boolean) => void, operation: (completion: DiskCompletion) => void): void {
    const { log } = this;
    const onDiskDone = (error: DiskError | null): void => {
      if (error !== null && this.isCurrent) log.fail(error, false);
      done(this.isCurrent);
    };
    if (!this.isCurrent || !log.guard(() => operation({ onDiskDone }))) {
      log.context.ports.timers.schedule(0, { onTimer: () => done(false) });
    }
  }

  onReplacing(): void {
    const { log, source, target, setAsideReason } = this;
    assert(target.writtenBytes === target.size, "a segment must be written completely before it replaces another");
    if (setAsideReason === null) return;
    const cause = { kind: "set-aside", reason: setAsideReason } as const;
    new SetAsideFolder(log, source.baseOffset, log.segments.endOffsetOf(source), cause).createNow([], [source]);
  }

  onSwapped(): void {
    this.endSwap(true);
  }

  /** Gives up the rewrite, unless its swap can no longer be undone. */
  abort(): void {
    if (this.swap?.isIrrevocable === true && this.log.failure === null) return;
    this.swap?.cancel();
    this.removeFiles();
    this.endSwap(false);
  }

  private removeFiles(): void {
    const { log, target } = this;
    target.closeFile();
    if (log.failure !== null || target.isRemoved || log.segments.all.includes(target)) return;
    log.guard(() => {
      for (const path of target.paths()) removeFile(log.context.ports.disk, path, "unfinished");
    });
  }

  private endSwap(isSwapped: boolean): void {
    const { log, onSwapEnded } = this;
    this.swap = null;
    this.onSwapEnded = null;
    log.onCompactionEnded(this);
    if (onSwapEnded !== null) log.context.ports.timers.schedule(0, { onTimer: () => onSwapEnded(isSwapped) });
  }
}
