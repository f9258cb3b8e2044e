import { assert } from "../../base/assert.ts";
import { type Task, wait } from "../../base/tasks.ts";
import { type Disk, type DiskCompletion, DiskError, type DiskFile } from "../../ports/index.ts";
import { removeFolder } from "../deletion/files.ts";
import { LOG_SUFFIX, offsetName, setAsideName } from "../files/file-names.ts";
import { onDisk } from "../files/on-disk.ts";
import type { LogFolder } from "../log-context.ts";
import type { Segment } from "../segment.ts";
import { type Cause, DESCRIPTION_FILE } from "./copy-folders.ts";

const COPY_BYTES = 1048576;

/** The log that records come from. It need not have a folder. */
export type RecordSource = Pick<LogFolder, "topic" | "topicId" | "partition" | "parentDirectory" | "context">;

/**
 * A new directory for records that are removed from a log although they may be the only copy of
 * something acknowledged. Apache Kafka accepts its name as that of a stray log. It gets that name once
 * its first files are durable; until then, the next start would remove it. All methods throw DiskError.
 */
export class SetAsideFolder {
  private readonly cause: Cause;
  private readonly log: RecordSource;
  private readonly disk: Disk;
  private readonly from: number;
  private readonly to: number;
  private readonly path: string;
  private readonly draftPath: string;
  private readonly files: DiskFile[] = [];

  constructor(log: RecordSource, from: number, to: number, cause: Cause) {
    assert(from >= 0 && from <= to, "a range of records must not end before it starts");
    const { disk, random } = log.context.ports;
    this.log = log;
    this.disk = disk;
    this.from = from;
    this.to = to;
    this.cause = cause;
    this.path = `${log.parentDirectory}/${setAsideName(log.topic, log.partition, random, "stray")}`;
    this.draftPath = `${log.parentDirectory}/${setAsideName(log.topic, log.partition, random, "delete")}`;
  }

  /** Creates the directory with a file that has `batches`, and then moves the record files of `segments` there. */
  createNow(batches: Iterable<Uint8Array>, segments: readonly Segment[]): void {
    try {
      this.begin();
      let target: DiskFile | null = null;
      for (const bytes of batches) {
        target ??= this.open(fileName(this.from));
        target.writeSync(bytes, target.size());
      }
      for (const file of this.files) file.syncSync();
      this.disk.syncDirectorySync(this.draftPath);
      this.rename();
      this.disk.syncDirectorySync(this.log.parentDirectory);
      this.finish(segments);
    } catch (error) {
      this.giveUp(error);
    }
  }

  /** Like `createNow`, but copies the file of `cut` from `position` in the background, unless that is −1. */
  *create(cut: Segment, position: number, segments: readonly Segment[], isCancelled: () => boolean): Task {
    const { disk } = this;
    try {
      this.begin();
      if (position >= 0) yield* this.copy(cut, position, isCancelled);
      const syncs = this.files.map((file) => (done: DiskCompletion) => file.sync(done));
      yield* onDisk(...syncs, (done) => disk.syncDirectory(this.draftPath, done));
      if (isCancelled()) return this.removeDraft();
      this.rename();
      yield* onDisk((done) => disk.syncDirectory(this.log.parentDirectory, done));
      this.finish(isCancelled() ? [] : segments);
    } catch (error) {
      this.giveUp(error);
    }
  }

  private begin(): void {
    const { context, topicId } = this.log;
    this.disk.makeDirectory(this.draftPath);
    const description = context.retained.describe(this.draftPath, topicId, this.from, this.to, this.cause);
    this.open(DESCRIPTION_FILE).writeSync(description, 0);
  }

  private open(name: string): DiskFile {
    const file = this.disk.open(`${this.draftPath}/${name}`, true);
    this.files.push(file);
    return file;
  }

  private *copy(segment: Segment, position: number, isCancelled: () => boolean): Task {
    const target = this.open(fileName(this.from));
    const source = this.disk.open(segment.path, true);
    try {
      const length = Math.max(0, source.size() - position);
      const buffer = new Uint8Array(Math.min(COPY_BYTES, length));
      for (let at = 0; at < length && !isCancelled();) {
        const count = yield* wait<DiskError | number>((resume) =>
          source.read(position + at, buffer, { onDiskRead: (error, bytes) => resume(error ?? bytes) }),
        );
        if (count instanceof DiskError) throw count;
        if (count === 0) return;
        yield* onDisk((done) => target.write(at, [buffer.subarray(0, count)], done));
        at += count;
      }
    } finally {
      source.close();
    }
  }

  private rename(): void {
    for (const file of this.files.splice(0)) file.close();
    this.disk.rename(this.draftPath, this.path);
  }

  private finish(segments: readonly Segment[]): void {
    const { disk, from, to, path } = this;
    const { kind, reason } = this.cause;
    const { topic, partition, context } = this.log;
    for (const segment of segments.toReversed()) {
      if (context.flushAfterWrite) segment.syncBeforeLeaving();
      if (!disk.exists(segment.path)) continue;
      segment.closeFile();
      disk.rename(segment.path, `${path}/${fileName(segment.baseOffset)}`);
      disk.syncDirectorySync(path);
    }
    context.retained.add(path);
    const { logger } = context.ports;
    const fields = { topic, partition, from, to, reason, path };
    if (kind !== "set-aside")
      logger.info("A copy of the records that were cut from a log is kept as a precaution.", fields);
    else {
      logger.error('Records were removed from a log and set aside; "holdfast recover" exports them.', fields);
      const event = { kind: "set-aside", topic, partition, offset: from, cause: reason, detail: { to } } as const;
      if (context.events?.active) context.events.emit(event);
    }
  }

  /** A precaution must not keep a node with a full disk from running. */
  private giveUp(error: unknown): void {
    const { topic, partition, context } = this.log;
    this.removeDraft();
    if (!(error instanceof DiskError && error.code === "ENOSPC" && this.cause.kind !== "set-aside")) throw error;
    if (this.disk.exists(this.path)) context.retained.add(this.path);
    const fields = { topic, partition, from: this.from, to: this.to };
    context.ports.logger.warn("The disk has no room for a copy of the records that were cut from a log.", fields);
  }

  private removeDraft(): void {
    for (const file of this.files.splice(0)) file.close();
    removeFolder(this.log.context.ports, this.draftPath);
  }
}

function fileName(offset: number): string {
  return `${offsetName(offset)}${LOG_SUFFIX}`;
}
