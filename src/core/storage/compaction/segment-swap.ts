import { fatal, workOn } from "../../base/containment.ts";
import type { DiskCompletion, DiskError } from "../../ports/index.ts";
import { SWAP_FILE_SUFFIX } from "../files/file-names.ts";
import type { Log } from "../log.ts";
import type { Segment } from "../segment.ts";
import { discardSegments, dropTailBelow } from "../segment-lifecycle.ts";

export interface SwapOwner {
  /** Called just before the old files are removed. Throws DiskError. */
  onReplacing?(): void;
  onSwapped(): void;
  /** Aborts the cleaning. Called if the log changes before the old segments are removed. */
  abort(): void;
}

/**
 * Replaces old segments with a cleaned one, whose files are already durable and have the suffix
 * `.cleaned`. The steps are:
 * 1. The checkpoint files are written, so that the whole segment is below the recovery point and
 *    the inventory accepts both the old files and the new ones.
 * 2. The suffix `.cleaned` is changed to `.swap`, with the record file renamed last, and the
 *    directory is synced. From here on, a restart completes the swap.
 * 3. The old files get the suffix `.deleted`, and the directory is synced, so that no old segment
 *    can reappear next to the new one.
 * 4. The suffix `.swap` is removed, and the directory is synced.
 *
 * The names and the order are the same as in Kafka, so Apache Kafka and Holdfast can each complete
 * a swap that the other started. Apache Kafka does not sync between the steps, and instead detects
 * overlapping segments at startup. The syncs cost a few milliseconds per segment, in the background.
 */
export class SegmentSwap implements DiskCompletion {
  /** Whether the old segments were removed from the log. If so, the swap must be completed. */
  isIrrevocable = false;
  private readonly log: Log;
  private readonly sources: readonly Segment[];
  private readonly cleaned: Segment;
  private readonly owner: SwapOwner;
  /** Offset below which the log had gaps before this swap. */
  private readonly gapsEnd: number;
  private isCancelled = false;
  private step: "swap" | "removal" | "name" = "swap";

  constructor(log: Log, sources: readonly Segment[], cleaned: Segment, owner: SwapOwner) {
    this.log = log;
    this.sources = sources;
    this.cleaned = cleaned;
    this.owner = owner;
    this.gapsEnd = log.offsets.gaps.end;
  }

  start(): void {
    const { log } = this;
    this.sources[0].replacement = { segment: this.cleaned, mergedCount: this.sources.length - 1 };
    const next = (): void => this.renameToSwap();
    if (log.context.onTruncated === null) next();
    else log.context.onTruncated(log, next);
  }

  cancel(): void {
    this.isCancelled = true;
    this.sources[0].replacement = null;
  }

  private get isCurrent(): boolean {
    const { log, sources } = this;
    return log.failure === null && !log.isClosing && sources.every((each) => !each.isRemoved);
  }

  private renameToSwap(): void {
    if (this.isCancelled) return;
    if (!this.isCurrent) {
      this.owner.abort();
      return;
    }
    if (this.log.guard(() => this.renameTo(SWAP_FILE_SUFFIX))) this.sync();
  }

  private renameTo(suffix: string): void {
    const { cleaned, log } = this;
    const { disk } = log.context.ports;
    const from = cleaned.paths();
    cleaned.setSuffix(suffix);
    const to = cleaned.paths();
    // An empty index may be missing, because the checkpointer removes it.
    for (let i = 0; i < from.length; i++) if (disk.exists(from[i])) disk.rename(from[i], to[i]);
  }

  private sync(): void {
    this.log.context.ports.disk.syncDirectory(this.log.directory, this);
  }

  onDiskDone(error: DiskError | null): void {
    try {
      this.onSynced(error);
    } catch (thrown) {
      throw fatal(thrown, workOn(this.log, "segment swap", this.cleaned.baseOffset));
    }
  }

  private onSynced(error: DiskError | null): void {
    const { log } = this;
    if (log.failure !== null || this.isCancelled) return;
    if (error !== null) {
      log.fail(error, true);
      return;
    }
    switch (this.step) {
      case "swap":
        if (this.isCurrent) this.replaceSegments();
        else this.owner.abort();
        break;
      case "removal":
        this.step = "name";
        if (this.cleaned.isRemoved) this.finish();
        else if (log.guard(() => this.renameTo(""))) this.sync();
        break;
      case "name":
        this.finish();
        break;
    }
  }

  private replaceSegments(): void {
    const { log, sources, cleaned } = this;
    this.step = "removal";
    this.isIrrevocable = true;
    cleaned.dirty = false;
    cleaned.nameDirty = false;
    cleaned.indexesDirty = false;
    const end = log.segments.endOffsetOf(sources[sources.length - 1]);
    const moveKept = log.context.kept.takeSegments(log, sources, end, true, this.gapsEnd);
    log.segments.replace(sources, cleaned);
    dropTailBelow(log, log.segments.endOffsetOf(cleaned));
    log.reader.forgetHint();
    log.guard(() => this.owner.onReplacing?.());
    moveKept();
    discardSegments(log, sources);
    log.guard(() => log.snapshots.removeStrays(log.segments.baseOffsets(), log.checkpoint.writtenPoint));
    if (log.failure === null) this.sync();
  }

  private finish(): void {
    const { cleaned } = this;
    if (!cleaned.isRemoved) cleaned.closeFile();
    this.owner.onSwapped();
  }
}
