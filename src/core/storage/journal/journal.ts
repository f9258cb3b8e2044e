import { assert } from "../../base/assert.ts";
import { type Task, TaskRunner, wait } from "../../base/tasks.ts";
import { DiskError, type DiskFile, type Ports, type TurnTask } from "../../ports/index.ts";
import { removeJournal } from "../deletion/files.ts";
import { type DiskReserve, spaceOf } from "../directories/disk-reserve.ts";
import { identityOf } from "../files/identified-write.ts";
import { onDisk } from "../files/on-disk.ts";
import type { StorageConfig } from "../log-config.ts";
import { type BatchEnd, BLOCK_BYTES, FrameBuilder, JOURNAL_FILES, JOURNAL_FOLDER } from "./journal-format.ts";
import { MAX_OVERLAP } from "./overlap-limit.ts";
import { type CommitOwner, type CommitWait, RunningCommits } from "./running-commits.ts";

/** The part of `LogContext` that a journal uses. */
export interface JournalContext {
  readonly ports: Ports;
  readonly config: StorageConfig;
  reserveOf(path: string): DiskReserve;
}

/** The part of `LogDirectory` that its journal uses. */
export interface JournalDirectory {
  readonly path: string;
  /** Stamps the directory so that releases without a journal refuse it, or accept it again. */
  stampJournal(hasJournal: boolean, done: () => void): void;
}

/** The part of `Log` that a journal uses. */
export interface JournaledLog {
  readonly logEndOffset: number;
  flush(completion: { onLogDone(): void }, endOffset: number): void;
}

/** A log, and the offset up to which it relies on the journal. */
type Reliance = readonly [JournaledLog, number];

/** One write to a segment. */
export interface JournalEntry extends CommitWait {
  readonly log: JournaledLog;
  readonly previous: BatchEnd;
  readonly endOffset: number;
}

/** Larger writes are synced directly, because writing them twice would cost a typical cloud disk more than a sync. */
const MAX_ENTRY_BYTES = 32768;
/** While a commit hangs, further writes are synced directly rather than kept in memory. */
const MAX_FRAME_BYTES = 8388608;
/** A journal takes at most this part of its disk. */
const DISK_SHARE = 1 / 16;
/** Number of logs that are synced at once to retire a lap, so that commits get most of the disk. */
const RETIREMENT_SYNCS = 4;
/** A truncation blocks the thread, so a file shrinks by at most this much at a time. */
const TRUNCATION_BYTES = 8388608;

/** One pass over a journal file. */
interface Lap {
  /** The file, opened once for each commit that may run. */
  readonly descriptors: readonly DiskFile[];
  number: number;
  startedMs: number;
  /** Position of the next frame; 0 if the file is free. */
  position: number;
  /** Whether the file may still have the records of its previous lap. */
  hasOldFrames: boolean;
  /** The offsets up to which logs must be synced before the file is free again. */
  readonly logs: Map<JournaledLog, number>;
}

/**
 * Makes small writes to many logs of a directory durable with one sync (decision 65). Several commits
 * can run at once. The journal writes to one of two files until that is full or old. It
 * then changes to the other one, and retires the lap by syncing its logs. Whenever the journal cannot
 * take a write, the log syncs its segment instead.
 */
export class Journal implements TurnTask, CommitOwner {
  private readonly context: JournalContext;
  private readonly directory: JournalDirectory;
  private readonly onFailed: (error: DiskError, duringSync: boolean) => void;
  private readonly folder: string;
  private readonly running: RunningCommits;
  private readonly runner = new TaskRunner(DiskError);
  /** `unread` until the logs are loaded. The folder may exist in every state but `absent`. */
  private state: "unread" | "absent" | "creating" | "open" | "removing" = "unread";
  private isClosing = false;
  /** The current lap, and then the other one. Empty unless the journal is open. */
  private laps: Lap[] = [];
  private lapBytes = 0;
  private frame = new FrameBuilder();
  private spareFrame = new FrameBuilder();
  private waiting: JournalEntry[] = [];
  private isScheduled = false;
  private taskCount = 0;

  constructor(context: JournalContext, directory: JournalDirectory, onFailed: Journal["onFailed"]) {
    this.context = context;
    this.directory = directory;
    this.onFailed = onFailed;
    this.folder = `${directory.path}/${JOURNAL_FOLDER}`;
    this.running = new RunningCommits(context.ports.clock, this);
  }

  get commits(): number {
    return this.running.ended;
  }

  /** Whether the next start could find entries. */
  get hasEntries(): boolean {
    return this.state === "removing" || this.laps.some(({ position }) => position > 0);
  }

  get isIdle(): boolean {
    return this.taskCount === 0 && this.waiting.length === 0 && this.running.isEmpty;
  }

  /** Removes the previous run's journal once `logs`, which have replayed it, are synced. */
  start(logs: Iterable<JournaledLog>): void {
    if (!this.context.ports.disk.exists(this.folder)) this.state = "absent";
    else this.run(this.remove([...logs].map((log) => [log, log.logEndOffset])));
  }

  /** Creates the files if they do not exist. A log calls this from its first write on, so they are ready for its second. */
  prepare(): void {
    if (this.state === "absent" && !this.isClosing && this.context.config.journalBytes > 0 && !this.reserve.isLow)
      this.run(this.create());
  }

  /** Queues a write of `length` bytes for the next commit. Returns false if the log must sync it itself. */
  add(entry: JournalEntry, name: Uint8Array, chunks: readonly Uint8Array[], length: number): boolean {
    if (this.state !== "open" || this.isClosing) return false;
    if (length > MAX_ENTRY_BYTES || this.frame.length > MAX_FRAME_BYTES) return false;
    if (this.laps[0].position >= this.lapBytes && this.taskCount > 0) return false;
    if (this.waiting.length === 0 && this.reserve.isLow) return false;
    this.frame.add(name, entry.previous, chunks, length);
    this.waiting.push(entry);
    this.onCommitProgress();
    return true;
  }

  private get reserve(): DiskReserve {
    return this.context.reserveOf(this.directory.path);
  }

  onCommitProgress(): void {
    if (this.isScheduled || this.waiting.length === 0 || !this.running.hasRoom) return;
    this.isScheduled = true;
    this.context.ports.loop.atTurnEnd(this);
  }

  onCommitFailed(error: DiskError, duringSync: boolean): void {
    this.onFailed(error, duringSync);
  }

  /** Starts the next commit, unless the lap is over and waits for its last ones. */
  onTurnEnd(): void {
    this.isScheduled = false;
    if (this.runner.isStopped || !this.running.hasRoom || this.waiting.length === 0) return;
    if (!this.running.isEmpty && this.isLapOver) return;
    this.endLapIfDue();
    if (this.state !== "open") return;
    const [lap] = this.laps;
    const bytes = this.frame.finish(this.context.ports.digest, lap.number);
    [this.frame, this.spareFrame] = [this.spareFrame, this.frame];
    const entries = this.waiting;
    this.waiting = [];
    for (const { log, endOffset } of entries) lap.logs.set(log, endOffset);
    this.reserve.onAdded(bytes.length);
    lap.position += bytes.length;
    this.running.begin(lap.descriptors, lap.position - bytes.length, bytes, entries);
  }

  /** Whether the current lap is full or old, and the other file is free. */
  private get isLapOver(): boolean {
    if (this.taskCount > 0 || this.isClosing) return false;
    const { ports, config } = this.context;
    const [{ position, startedMs }] = this.laps;
    const isOld = ports.clock.monotonicMs() - startedMs >= config.backgroundFlushMs;
    return position >= this.lapBytes || isOld || this.reserve.isLow;
  }

  /** Changes to the other file if the current lap is over. Also called every few seconds. */
  endLapIfDue(): void {
    if (this.state !== "open" || !this.running.isEmpty || this.taskCount > 0) return;
    const [lap, next] = this.laps;
    // Even empty laps end until both files are empty, so that deleted records do not stay on an idle node.
    if (lap.position === 0 && !lap.hasOldFrames && !next.hasOldFrames)
      lap.startedMs = this.context.ports.clock.monotonicMs();
    else if (this.isLapOver) this.run(this.endLap(lap, next));
  }

  /** Takes no more writes. Once all logs are synced and the journal is idle, call `removeIfOpen`. */
  close(): void {
    this.isClosing = true;
  }

  removeIfOpen(): void {
    assert(this.isClosing && this.isIdle, "a journal must be at rest before it is removed");
    if (this.state === "open") this.run(this.remove(this.unsyncedLogs()));
  }

  /** Stops at once, and leaves the files for the next start. */
  abandon(): void {
    this.isClosing = true;
    this.runner.stop();
    this.running.stop();
    this.closeFiles();
    this.state = "unread";
  }

  private run(task: Task): void {
    this.taskCount++;
    this.runner.run(task, (error) => {
      this.taskCount--;
      if (error instanceof DiskError) this.onFailed(error, false);
    });
  }

  private *create(): Task {
    const { ports, config } = this.context;
    const { disk } = ports;
    this.state = "creating";
    const diskBytes = spaceOf(ports, this.directory.path)?.totalBytes || Number.POSITIVE_INFINITY;
    this.lapBytes = Math.min(config.journalBytes, diskBytes * DISK_SHARE) / JOURNAL_FILES.length;
    yield* wait((resume) => this.directory.stampJournal(true, resume));
    disk.makeDirectory(this.folder);
    for (const name of JOURNAL_FILES) {
      const descriptors: DiskFile[] = [];
      this.laps.push({ descriptors, number: 1, startedMs: 0, position: 0, hasOldFrames: false, logs: new Map() });
      while (descriptors.length < MAX_OVERLAP) descriptors.push(disk.open(`${this.folder}/${name}`, true));
    }
    yield* onDisk(
      (done) => disk.syncDirectory(this.folder, done),
      (done) => disk.syncDirectory(this.directory.path, done),
    );
    this.state = "open";
  }

  /**
   * The file keeps the length of this lap, because a sync is cheaper if the file does not grow. So all of its
   * previous lap is now overwritten or cut off.
   */
  private *endLap(lap: Lap, next: Lap): Task {
    if (!this.laps.every(({ descriptors }) => this.isInPlace(descriptors[0]))) {
      this.context.ports.logger.warn("The journal was removed or replaced, and will be created again.", {
        path: this.folder,
      });
      return yield* this.remove(this.unsyncedLogs());
    }
    next.number = lap.number + 1;
    next.startedMs = this.context.ports.clock.monotonicMs();
    this.laps.reverse();
    yield* flushAll([...lap.logs]);
    lap.logs.clear();
    const [file] = lap.descriptors;
    if (this.reserve.isLow) file.truncate(0);
    else if (lap.position > 0) yield* onDisk((done) => file.write(0, [new Uint8Array(BLOCK_BYTES)], done));
    yield* onDisk((done) => file.sync(done));
    for (let size = file.size(); size > lap.position; size -= TRUNCATION_BYTES) {
      file.truncate(Math.max(lap.position, size - TRUNCATION_BYTES));
      yield* onDisk((done) => file.sync(done));
    }
    lap.hasOldFrames = lap.position > 0;
    lap.position = 0;
  }

  private *remove(logs: Reliance[]): Task {
    const { disk } = this.context.ports;
    this.state = "removing";
    this.closeFiles();
    yield* flushAll(logs);
    yield* onDisk((done) => removeJournal(disk, this.folder, done));
    yield* onDisk((done) => disk.syncDirectory(this.directory.path, done));
    yield* wait((resume) => this.directory.stampJournal(false, resume));
    this.state = "absent";
  }

  private isInPlace(file: DiskFile): boolean {
    const { disk } = this.context.ports;
    return disk.exists(file.path) && identityOf(disk, file.path) === (file.identity?.() ?? "");
  }

  /** Returns the logs that rely on the journal, and gives up the writes that wait for a commit. */
  private unsyncedLogs(): Reliance[] {
    this.frame = new FrameBuilder();
    const waiting = this.waiting.splice(0).map(({ log, endOffset }): Reliance => [log, endOffset]);
    return [...this.laps.flatMap(({ logs }) => [...logs]), ...waiting];
  }

  private closeFiles(): void {
    for (const { descriptors } of this.laps.splice(0)) for (const file of descriptors) file.close();
  }
}

/** Syncs the logs, a few at a time. A log can fail only with its directory, which stops the journal, or by its removal. */
function flushAll(logs: Reliance[]): Task {
  return wait((resume) => {
    let running = RETIREMENT_SYNCS;
    const onLogDone = (): void => {
      const next = logs.pop();
      if (next !== undefined) next[0].flush({ onLogDone }, next[1]);
      else if (--running === 0) resume();
    };
    for (let i = 0; i < RETIREMENT_SYNCS; i++) onLogDone();
  });
}
