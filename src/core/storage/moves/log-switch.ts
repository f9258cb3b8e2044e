import { assert } from "../../base/assert.ts";
import { sleep, type Task, TaskRunner } from "../../base/tasks.ts";
import { DiskError } from "../../ports/index.ts";
import { removeFolderLater } from "../deletion/files.ts";
import { announceDeletion } from "../deletion/records.ts";
import type { LogDirectory } from "../directories/log-directory.ts";
import { partitionDirectoryName, setAsideName } from "../files/file-names.ts";
import { onDisk } from "../files/on-disk.ts";
import type { Log } from "../log.ts";
import type { LogManager } from "../log-manager.ts";
import type { FutureLog, Pace } from "./future-log.ts";

const POLL_MS = 2;
/** Errors with which Windows refuses to rename a folder while one of its files is being read. */
const IN_USE_CODES = ["EPERM", "EBUSY", "EACCES"];
const MAX_RENAME_ATTEMPTS = 250;

/**
 * One attempt to continue a log in its future log. Appends go on, but stay in memory meanwhile.
 * 1. The rest of the log is copied and synced.
 * 2. The target's inventory and checkpoint files list the log. This marks the copy as complete.
 * 3. The old folder is renamed to `-delete`, and its directory is synced.
 * 4. The future folder gets the plain name, and its directory is synced.
 *
 * After a crash before step 3, the old folder is the log. After that, the future folder is, and no
 * two folders ever have the plain name, with which Apache Kafka would not start.
 */
export class LogSwitch {
  /** Whether step 3 has begun, so that the log is in the target directory. */
  isCommitted = false;
  private readonly logs: LogManager;
  private readonly future: FutureLog;
  private readonly log: Log;
  private readonly source: LogDirectory;
  private readonly target: LogDirectory;
  private isHolding = false;
  private isListed = false;

  constructor(logs: LogManager, future: FutureLog) {
    this.logs = logs;
    this.future = future;
    this.log = future.log;
    this.source = logs.directoryAt(future.log.parentDirectory);
    this.target = future.folder.directory;
  }

  /**
   * Runs the steps. If the log changes in a way that the copy lacks, or `mayCommit` returns false,
   * the attempt ends without a commit. Throws a DiskError of the target; then call `abort`.
   */
  *run(pace: Pace, mayCommit: () => boolean): Task {
    const { log, future } = this;
    if (log.writer.isHeld) return;
    log.writer.hold();
    this.isHolding = true;
    while (log.writer.busySegment !== null || log.isTruncating) yield* this.poll();
    if ((yield* future.pass(pace)) && !log.isTruncating && (yield* future.complete()) && future.isComplete) {
      const { logStartOffset } = log;
      let isAnnounced = false;
      const { key } = log.writer.announcer;
      this.target.announcements.add(key, this.source.announcements.of(key), () => {
        isAnnounced = true;
      });
      yield* this.listInTarget(true);
      while (!isAnnounced && this.target.online && log.failure === null) yield* this.poll();
      yield* this.untilFilesRest();
      const isCurrent =
        this.target.online && log.failure === null && future.isComplete && log.logStartOffset === logStartOffset;
      const removed = isCurrent && mayCommit() ? this.commit() : null;
      if (removed !== null) return yield* this.finish(removed);
    }
    if (this.target.online) future.reopenEnd();
    yield* this.retreat();
  }

  private poll(): Task {
    return sleep(this.log.context.ports.timers, POLL_MS);
  }

  /** Waits until no operation of the log relies on the path of its folder. */
  private *untilFilesRest(): Task {
    const { log } = this;
    while (log.failure === null && (!log.syncer.isIdle || log.epochs.isSaving || log.isTruncating)) yield* this.poll();
  }

  private *listInTarget(isListed: boolean): Task {
    const { log, target } = this;
    let isWritten = false;
    this.isListed = isListed;
    this.logs.setListed(log, target, isListed, () => {
      isWritten = true;
    });
    while (!isWritten && target.online && log.failure === null) yield* this.poll();
  }

  /** Lets the log write again, once the target no longer claims that its copy is complete. */
  private *retreat(): Task {
    if (this.isListed) yield* this.listInTarget(false);
    this.release();
  }

  private release(): void {
    if (this.isHolding) this.log.writer.release();
    this.isHolding = false;
  }

  /** Returns the new path of the old folder; null if the folder is in use. */
  private commit(): string | null {
    const { log, future, source, target } = this;
    const { topic, topicId, partition } = log;
    assert(source !== target && this.isListed, "the target must list a log before its old folder is given up");
    assert(log.writer.isHeld && log.writer.busySegment === null, "a log must not be written while it changes folders");
    future.addNewFiles();
    future.close();
    const removed = `${source.path}/${setAsideName(topic, partition, log.context.ports.random, "delete")}`;
    log.setEndSlot(target.ends.slotsOf(topicId, partition));
    log.noteEnd();
    if (!this.renameFolder(removed)) {
      if (log.failure === null) log.setEndSlot(source.ends.slotsOf(topicId, partition));
      target.ends.forget(topicId, partition);
      return null;
    }
    this.isCommitted = true;
    log.relocate(future.identity);
    source.ends.forget(topicId, partition);
    this.logs.setListed(log, source, false, () => {});
    return removed;
  }

  /** Returns whether the log's folder was renamed. If not, it is in use, or the log has failed. */
  private renameFolder(path: string): boolean {
    const { log } = this;
    for (const segment of log.segments.all) segment.closeFile();
    try {
      log.context.ports.disk.rename(log.directory, path);
      return true;
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      if (!IN_USE_CODES.includes(error.code)) log.fail(error, false);
      return false;
    }
  }

  private *finish(removed: string): Task {
    const { log, source, target } = this;
    const { ports } = log.context;
    yield* this.syncNames(source);
    assert(log.parentDirectory === target.path, "the old folder must not be deleted while the log uses it");
    if (source.online) {
      announceDeletion(ports, log, log.localLogStartOffset, log.logEndOffset, "directory-moved");
      removeFolderLater(ports, removed, log.config.fileDeleteDelayMs);
    }
    const directory = `${target.path}/${partitionDirectoryName(log.topic, log.partition)}`;
    // If the folder stays in use, the log keeps the future name until the next start.
    for (let attempt = 0; attempt < MAX_RENAME_ATTEMPTS; attempt++) {
      yield* this.untilFilesRest();
      if (log.failure !== null) break;
      if (this.renameFolder(directory)) {
        log.relocate({ ...this.future.identity, directory });
        yield* this.syncNames(target);
        break;
      }
      yield* this.poll();
    }
    this.release();
  }

  private *syncNames(directory: LogDirectory): Task {
    try {
      yield* onDisk((done) => this.log.context.ports.disk.syncDirectory(directory.path, done));
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.logs.fail(directory, error, false);
    }
  }

  /** Ends an attempt that has not committed, after its steps were stopped. Calls `done` when the log is free. */
  abort(runner: TaskRunner<DiskError>, done: () => void): void {
    runner.run(this.retreat(), done);
  }

  /** Ends the attempt because the broker stops, after its steps were stopped. The next start does the rest. */
  stop(hasFutureLog: boolean): void {
    const { log, logs, source, target } = this;
    if (!this.isHolding) return;
    // The old folder must not come back once the log has written to the new one, and an outdated
    // copy must not count as complete.
    const directory = this.isCommitted ? source : target;
    try {
      if (!this.isCommitted && hasFutureLog && target.online) this.future.reopenEnd();
      if (this.isCommitted && source.online) log.context.ports.disk.syncDirectorySync(source.path);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      logs.fail(directory, error, false);
    }
    if (this.isCommitted) this.release();
    else new TaskRunner(DiskError).run(this.listInTarget(false), () => this.release());
  }
}
