import { attempt, type Task, TaskRunner } from "../../base/tasks.ts";
import { DiskError, type Timer, type TimerTask } from "../../ports/index.ts";
import { partitionDirectoryName } from "../files/file-names.ts";
import type { Log } from "../log.ts";
import type { LogContext } from "../log-context.ts";
import { LogRead } from "../log-read.ts";
import type { Segment } from "../segment.ts";
import { isFileLost } from "./lost-files.ts";
import { readScrubPosition, saveScrubPosition } from "./scrub-position.ts";

const READ_BYTES = 262144;
/** Cost that is charged for a read of few or no bytes, so that many small logs are paced too. */
const MIN_READ_BYTES = 4096;
/** Delay before the first pass, in ms, so that the pass does not compete with the startup. */
const FIRST_PASS_MS = 60000;
/** Time between two saves of the position, in ms. A crash repeats at most this much work. */
const SAVE_INTERVAL_MS = 10000;

/** The part of `LogManager` that the scrubber uses. */
export interface ScrubberOwner {
  /** Returns all logs; null while they are being loaded. */
  logs(): Log[] | null;
  /** Returns the log directory that keeps the position; undefined if none is online. */
  directory(): string | undefined;
}

/**
 * Reads all logs again and again at a limited rate, so that damage is found and repaired while the
 * other replicas are still intact. The checks are those of any read. After a restart, the pass continues.
 */
export class Scrubber extends LogRead implements TimerTask {
  private readonly context: LogContext;
  private readonly owner: ScrubberOwner;
  /** Logs that remain in this pass. The last one is being read. */
  private queue: Log[] = [];
  /** Offset at which the current log ended when its turn came; −1 before its turn. */
  private endOffset = -1;
  private stepStartMs = 0;
  private savedMs = 0;
  private timer: Timer | null = null;
  private isStopped = false;

  constructor(context: LogContext, owner: ScrubberOwner) {
    super();
    this.context = context;
    this.owner = owner;
    this.isBackground = true;
  }

  start(): void {
    const { scrubBytesPerSecond, scrubIntervalMs } = this.context.config;
    if (scrubBytesPerSecond > 0 && this.timer === null && !this.isStopped)
      this.schedule(Math.min(FIRST_PASS_MS, scrubIntervalMs));
  }

  stop(): void {
    this.isStopped = true;
    this.timer?.cancel();
    this.timer = null;
  }

  /** Saves the position of the current pass, if there is one. */
  save(): void {
    const { ports, repairStats } = this.context;
    const directory = this.owner.directory();
    if (directory === undefined || repairStats.scrubStartMs === null) return;
    const log = this.queue.at(-1);
    this.savedMs = ports.clock.monotonicMs();
    const progress = { offset: this.startOffset, elapsedMs: this.savedMs - repairStats.scrubStartMs };
    saveScrubPosition(ports, directory, log === undefined ? null : { name: nameOf(log), ...progress });
  }

  onTimer(): void {
    this.stepStartMs = this.context.ports.clock.monotonicMs();
    if (this.queue.length === 0 && !this.beginPass()) {
      this.timer = null;
      this.start();
      return;
    }
    const log = this.queue.at(-1);
    if (log === undefined) {
      this.advance(0);
      return;
    }
    if (this.endOffset < 0) this.endOffset = log.logEndOffset;
    this.startOffset = Math.max(this.startOffset, log.localLogStartOffset);
    this.maxOffset = Math.min(this.endOffset, log.logEndOffset);
    this.maxBytes = READ_BYTES;
    if (log.failure !== null || this.startOffset >= this.maxOffset) this.finishLog(0);
    else if (log.read(this)) this.onLogRead();
  }

  /** Returns false if the logs are not loaded yet. */
  private beginPass(): boolean {
    const { ports, repairStats } = this.context;
    const [logs, directory] = [this.owner.logs(), this.owner.directory()];
    if (logs === null || directory === undefined) return false;
    const saved = repairStats.scrubPasses === 0 ? readScrubPosition(ports, directory) : null;
    const byName = new Map(logs.map((log) => [nameOf(log), log]));
    const names = [...byName.keys()].filter((name) => name >= (saved?.name ?? "")).sort();
    this.queue = names.map((name) => byName.get(name) as Log).reverse();
    this.startOffset = saved !== null && names[0] === saved.name ? saved.offset : 0;
    this.savedMs = this.stepStartMs;
    repairStats.scrubStartMs = this.stepStartMs - (saved?.elapsedMs ?? 0);
    return true;
  }

  onLogRead(): void {
    const log = this.queue.at(-1) as Log;
    const { bytes } = this;
    for (const loan of this.loans) loan.release();
    this.context.repairStats.scrubbedBytes += bytes;
    if (this.isStopped) return;
    const index = log.segments.indexFor(this.startOffset);
    const segment = log.segments.all[index];
    const segmentEnd = log.segments.endOffsetOf(segment);
    // After an error, the repair checks the rest of the segment.
    this.startOffset = bytes > 0 ? this.nextOffset : Math.max(segmentEnd, this.startOffset + 1);
    this.clear();
    const next = (): void => (this.startOffset >= this.maxOffset ? this.finishLog(bytes) : this.advance(bytes));
    if (log.failure === null && this.startOffset >= Math.min(segmentEnd, this.maxOffset))
      new TaskRunner(null).run(checkFiles(log, segment), next);
    else next();
  }

  private finishLog(bytes: number): void {
    this.queue.pop();
    this.endOffset = -1;
    this.startOffset = 0;
    this.advance(bytes);
  }

  private advance(bytes: number): void {
    if (this.isStopped) return;
    const { config, ports, repairStats } = this.context;
    const nowMs = ports.clock.monotonicMs();
    const stepMs = (Math.max(bytes, MIN_READ_BYTES) * 1000) / config.scrubBytesPerSecond;
    const pauseMs = Math.max(1, Math.floor(this.stepStartMs + stepMs - nowMs));
    if (this.queue.length === 0 || nowMs >= this.savedMs + SAVE_INTERVAL_MS) this.save();
    if (this.queue.length > 0) {
      this.schedule(pauseMs);
      return;
    }
    repairStats.scrubPasses++;
    repairStats.lastScrubPassMs = nowMs - (repairStats.scrubStartMs ?? nowMs);
    repairStats.scrubStartMs = null;
    this.schedule(Math.max(pauseMs, config.scrubIntervalMs - repairStats.lastScrubPassMs));
  }

  private schedule(delayMs: number): void {
    this.timer = this.context.ports.timers.schedule(Math.ceil(delayMs), this);
  }
}

function nameOf({ topic, partition }: Log): string {
  return partitionDirectoryName(topic, partition);
}

/** Checks the files of a segment that reading its records does not cover. */
function* checkFiles(log: Log, segment: Segment): Task {
  log.guard(() => {
    if (isFileLost(log, segment)) log.holes.addRebuild(segment, segment.path);
  });
  for (const index of [segment.offsetIndex, segment.timeIndex]) {
    const result = yield* attempt(index.check(), DiskError);
    if (log.failure !== null || segment.isRemoved) return;
    if (result !== true) log.guard(() => index.checkSync());
  }
  // Once the index has a checksum, the inventory needs this too, or each start would read the whole file for it.
  log.guard(() => segment.newestTimestamp());
}
