import { assert } from "../base/assert.ts";
import { type DiskCompletion, DiskError } from "../ports/index.ts";
import { PooledFile } from "./files/file-pool.ts";
import type { LogAnnouncer } from "./inventory/log-announcer.ts";
import type { LocalLog } from "./local-log.ts";
import type { LogContext } from "./log-context.ts";
import type { ProducerSnapshots } from "./producers/producer-snapshots.ts";
import type { Segment } from "./segment.ts";

/** The part of `Log` that the syncer uses. */
export interface SyncerOwner extends LocalLog {
  readonly snapshots: ProducerSnapshots;
  readonly writer: { readonly announcer: LogAnnouncer };
  notifyFlushed(): void;
}

/**
 * Syncs the writes of a log. Only one sync runs at a time, and it covers all waiting writes (group
 * commit). Before `flushedOffset` passes a rolled segment, that segment's indexes and the producer
 * snapshot are synced too. For a new file, the directory is synced as well, and an announced batch waits for
 * its announcement.
 *
 * A leader could postpone each sync until a follower fetches the records. Large writes would be a tenth faster, but
 * have longer tails.
 */
export class LogSyncer implements DiskCompletion {
  /** Called once, when the next segment has been synced. */
  afterNextSync: (() => void) | null = null;
  private readonly log: SyncerOwner;
  private readonly context: LogContext;
  /** Offset up to which the log must be synced, exclusive. */
  private requestedOffset = 0;
  /** Offset up to which the log will be durable after the current sync. */
  private target = 0;
  private segment: Segment | null = null;
  /** Remaining steps to sync `segment`. */
  private steps: SyncStep[] = [];
  private extraFile: PooledFile | null = null;
  /** Number of bytes written since the last early sync started. */
  private unsyncedBytes = 0;

  constructor(log: SyncerOwner, context: LogContext) {
    this.log = log;
    this.context = context;
  }

  get isIdle(): boolean {
    return this.segment === null;
  }

  request(offset: number): void {
    if (offset > this.requestedOffset) this.requestedOffset = offset;
    if (this.segment === null) this.start();
  }

  addUnsynced(bytes: number): void {
    this.unsyncedBytes += bytes;
  }

  /** Returns whether the caller must request a sync now. See `EarlySyncs`. */
  isEarlySyncDue(): boolean {
    const { config, earlySyncs } = this.context;
    if (this.unsyncedBytes < config.backgroundFlushBytes || !earlySyncs.begin(this)) return false;
    this.unsyncedBytes = 0;
    return true;
  }

  onTruncated(end: number): void {
    if (this.requestedOffset > end) this.requestedOffset = end;
    if (this.target > end) this.target = end;
  }

  private start(): void {
    const log = this.log;
    if (log.failure !== null) return;
    const goal = Math.min(this.requestedOffset, log.offsets.logEndOffset);
    const segments = log.segments.all;
    const last = segments.length - 1;
    const first = this.firstUnsynced();
    const isComplete = first === last && !(log.isClosing && segments[last].indexesDirty);
    if (log.offsets.flushedOffset >= goal && isComplete) return;
    for (let i = Math.min(first, log.segments.indexFor(log.offsets.flushedOffset)); i < segments.length; i++) {
      const segment = segments[i];
      const isActive = i === segments.length - 1;
      const end = isActive ? log.offsets.logEndOffset : Math.min(log.offsets.logEndOffset, segments[i + 1].baseOffset);
      let steps: SyncStep[] = [];
      const endOfFiles = isActive ? this.closingEndOffset() : segments[i + 1].baseOffset;
      const isSaved = log.guard(() => {
        steps = this.stepsFor(segment, endOfFiles);
      });
      if (!isSaved) return;
      if (steps.length > 0) {
        this.segment = segment;
        this.target = end;
        this.steps = steps;
        // Any later write marks the segment as dirty again.
        segment.dirty = false;
        if (steps[steps.length - 1].kind === "names") segment.indexesDirty = false;
        this.runStep();
        return;
      }
      log.offsets.onFlushed(end);
      if (end >= goal && i >= first) break;
    }
    log.notifyFlushed();
  }

  /**
   * Returns the index of the first rolled segment whose records and indexes are not all synced, or
   * the index of the active segment if there is none.
   */
  private firstUnsynced(): number {
    const segments = this.log.segments.all;
    let first = segments.length - 1;
    while (first > 0) {
      const before = segments[first - 1];
      if (!before.indexesDirty && !before.dirty && before !== this.segment) break;
      first--;
    }
    return first;
  }

  /** Offset below which all segments, including their indexes and snapshots, are synced. */
  get syncedSegmentsEnd(): number {
    const first = this.firstUnsynced();
    return first === this.log.segments.all.length - 1
      ? Number.MAX_SAFE_INTEGER
      : this.log.segments.all[first].baseOffset;
  }

  /**
   * Returns the end offset of the active segment if its indexes must be synced too, otherwise −1.
   * The indexes are synced only when the log is closed.
   */
  private closingEndOffset(): number {
    const { log } = this;
    return log.isClosing && log.offsets.logEndOffset === log.offsets.appendEndOffset ? log.offsets.appendEndOffset : -1;
  }

  private stepsFor(segment: Segment, endOffset: number): SyncStep[] {
    const steps: SyncStep[] = [];
    if (segment.dirty) steps.push({ kind: "data", path: segment.path });
    if (segment.dirty && this.log.writer.announcer.isSyncing) steps.push({ kind: "announcement", path: segment.path });
    // The first write creates the file, so until then there is no directory entry to sync.
    if (segment.nameDirty && segment.writtenBytes > 0) steps.push({ kind: "directory", path: this.log.directory });
    if (endOffset >= 0 && segment.indexesDirty && !this.log.isTruncating) {
      segment.saveIndexes();
      steps.push({ kind: "file", path: segment.offsetIndex.path }, { kind: "file", path: segment.timeIndex.path });
      if (segment.transactionIndex.count > 0) steps.push({ kind: "file", path: segment.transactionIndex.path });
      for (const path of this.log.snapshots.pathsOf(endOffset)) steps.push({ kind: "file", path });
      steps.push({ kind: "names", path: this.log.directory });
    }
    return steps;
  }

  private runStep(): void {
    const segment = this.segment as Segment;
    const step = this.steps[0];
    try {
      if (step.kind === "data") {
        segment.file.sync(this);
      } else if (step.kind === "announcement") {
        this.log.writer.announcer.whenDurable(() => this.onStepDone(null));
      } else if (step.kind === "directory" || step.kind === "names") {
        this.context.ports.disk.syncDirectory(step.path, this);
      } else {
        this.extraFile = new PooledFile(this.context.files, step.path);
        this.extraFile.sync(this);
      }
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.onStepDone(error);
    }
  }

  onDiskDone(error: DiskError | null): void {
    if (this.extraFile !== null) {
      this.extraFile.close();
      this.extraFile = null;
    }
    this.onStepDone(error);
  }

  private onStepDone(outcome: DiskError | null): void {
    const segment = this.segment as Segment;
    assert(this.steps.length > 0, "a completed sync must have been pending");
    const step = this.steps.shift() as SyncStep;
    // A truncation may have removed a snapshot file in the meantime, so a missing file is not an
    // error.
    const error = step.kind === "file" && outcome?.code === "ENOENT" ? null : outcome;
    if (this.log.failure !== null) {
      this.segment = null;
      return;
    }
    if (error !== null && !segment.isRemoved) {
      this.segment = null;
      this.log.fail(error, true);
      return;
    }
    if (step.kind === "directory") segment.nameDirty = false;
    if (this.steps.length > 0 && !segment.isRemoved) {
      this.runStep();
      return;
    }
    this.segment = null;
    this.steps = [];
    this.log.offsets.onFlushed(this.target);
    this.log.notifyFlushed();
    const { afterNextSync } = this;
    this.afterNextSync = null;
    afterNextSync?.();
    if (this.segment === null) this.start();
  }
}

interface SyncStep {
  readonly kind: "data" | "announcement" | "directory" | "file" | "names";
  readonly path: string;
}
