import { assert } from "../../base/assert.js";
import { type Disk, type DiskCompletion, DiskError, type DiskFile } from "../../ports/index.js";
import { readText } from "../directories/meta-properties.js";
import { asciiBytes } from "../files/checkpoint-file.js";
import {
  isStrayDirectoryName,
  LOG_SUFFIX,
  METADATA_TOPIC,
  offsetName,
  parseOffsetName,
  parsePartitionDirectoryName,
  setAsideName,
} from "../files/file-names.js";
import type { LocalLog } from "../local-log.js";
import type { Segment } from "../segment.js";

/** File that describes records that were set aside: `<from> <to> <time>`, then the reason. */
const DESCRIPTION_FILE = "holdfast.set-aside";
const COPY_BYTES = 1048576;
const SPARE_REASON = "a spare copy, kept after the partition was moved";

/** A `-stray` directory with segments that a broker removed from a log, or with a whole log. */
export interface SetAsideData {
  readonly path: string;
  readonly topic: string;
  readonly partition: number;
  /** The offsets `[fromOffset, toOffset)` of the records; −1 for a whole log. */
  readonly fromOffset: number;
  readonly toOffset: number;
  readonly bytes: number;
  /** Time at which the records were set aside, or at which a whole log was last written. */
  readonly timeMs: number;
  readonly reason: string;
}

/** Returns whether the data is the log of a removed replica. Other brokers should have it, so it needs no attention. */
export function isSpare({ reason }: { readonly reason: string }): boolean {
  return reason === SPARE_REASON;
}

/** Marks the log that was moved to `path` as a spare one. Throws DiskError. */
export function markSpare(disk: Disk, path: string, from: number, to: number, timeMs: number): void {
  writeDescription(disk, path, `${from} ${to} ${timeMs}`, SPARE_REASON);
}

function writeDescription(disk: Disk, path: string, numbers: string, reason: string): void {
  disk.writeFileAtomicallySync(`${path}/${DESCRIPTION_FILE}`, asciiBytes(`${numbers}\n${reason}\n`));
}

/** Returns the data that was set aside in a log directory, oldest first. Throws DiskError. */
export function listSetAside(disk: Disk, directory: string): SetAsideData[] {
  const found: SetAsideData[] = [];
  for (const { name, isDirectory } of disk.list(directory)) {
    if (!isDirectory || !isStrayDirectoryName(name)) continue;
    const log = parsePartitionDirectoryName(name.slice(0, name.lastIndexOf(".")));
    if (log === null) continue;
    const path = `${directory}/${name}`;
    let bytes = 0;
    let modifiedMs = 0;
    for (const entry of disk.list(path)) {
      if (entry.isDirectory || parseOffsetName(entry.name, LOG_SUFFIX) < 0) continue;
      const file = disk.open(`${path}/${entry.name}`, false);
      bytes += file.size();
      modifiedMs = Math.max(modifiedMs, file.modifiedMs());
      file.close();
    }
    const text = /^(\d+) (\d+) (\d+)\n(.*)\n$/.exec(readText(disk, `${path}/${DESCRIPTION_FILE}`) ?? "");
    const [fromOffset, toOffset, timeMs] = text === null ? [-1, -1, modifiedMs] : text.slice(1, 4).map(Number);
    const reason =
      text?.[4] ??
      (log.topic === METADATA_TOPIC
        ? "the quorum was rebuilt"
        : "the metadata does not assign this log to this broker");
    found.push({ path, ...log, fromOffset, toOffset, bytes, timeMs, reason });
  }
  return found.sort((a, b) => a.timeMs - b.timeMs);
}

/**
 * A new directory for records that are removed from a log although they may be the only copy of
 * something committed. Apache Kafka accepts its name as that of a stray log.
 */
export class SetAsideFolder {
  private readonly log: LocalLog;
  private readonly path: string;

  /** Creates the directory. Throws DiskError. */
  constructor(log: LocalLog, from: number, to: number, reason: string) {
    const { topic, partition, context } = log;
    const { disk, random, logger } = context.ports;
    assert(from >= 0 && from <= to, "a range of records must not end before it starts");
    this.log = log;
    this.path = `${log.parentDirectory}/${setAsideName(topic, partition, random, "stray")}`;
    disk.makeDirectory(this.path);
    writeDescription(disk, this.path, `${from} ${to} ${context.retention.clock.wallMs()}`, reason);
    disk.syncDirectorySync(log.parentDirectory);
    logger.error('Records were removed from a log and set aside; "holdfast recover" exports them.', {
      topic,
      partition,
      from,
      to,
      reason,
      path: this.path,
    });
    const event = { kind: "set-aside", topic, partition, offset: from, cause: reason, detail: { to } } as const;
    if (context.events?.active) context.events.emit(event);
  }

  /** Moves the record file of a segment here. Throws DiskError. */
  move(segment: Segment): void {
    const { context } = this.log;
    const { disk } = context.ports;
    if (context.flushAfterWrite) segment.syncBeforeLeaving();
    if (disk.exists(segment.path)) {
      disk.rename(segment.path, this.pathOf(segment.baseOffset));
      disk.syncDirectorySync(this.path);
    }
    context.onSetAside?.();
  }

  /** Copies the record file of a segment from `position`, where `offset` starts, to its end. */
  copy(segment: Segment, offset: number, position: number, completion: DiskCompletion): void {
    const { context } = this.log;
    const { disk } = context.ports;
    const files: DiskFile[] = [];
    const finish = (error: DiskError | null): void => {
      for (const file of files) file.close();
      context.onSetAside?.();
      completion.onDiskDone(error);
    };
    const then = (next: () => void): DiskCompletion => ({
      onDiskDone: (error) => {
        if (error === null && this.log.failure === null) next();
        else finish(error);
      },
    });
    const buffer = new Uint8Array(COPY_BYTES);
    const copyFrom = (at: number): void => {
      const [source, target] = files;
      source.read(at, buffer, {
        onDiskRead: (error, count) => {
          if (error !== null) finish(error);
          else if (count > 0)
            target.write(
              at - position,
              [buffer.subarray(0, count)],
              then(() => copyFrom(at + count)),
            );
          else target.sync(then(() => disk.syncDirectory(this.path, { onDiskDone: finish })));
        },
      });
    };
    try {
      files.push(disk.open(segment.path, true));
      files.push(disk.open(this.pathOf(offset), true));
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      finish(error);
      return;
    }
    copyFrom(position);
  }

  private pathOf(offset: number): string {
    return `${this.path}/${offsetName(offset)}${LOG_SUFFIX}`;
  }
}
