import { describeDiskError } from "../../core/base/system-error.ts";
import { type Disk, DiskError, type DiskFile } from "../../core/ports/index.ts";
import { BATCH_HEADER_BYTES, baseOffset, batchBytes, lastOffset } from "../../core/protocol/records/batch.ts";
import {
  INDEX_SUFFIX,
  LOG_SUFFIX,
  parseOffsetName,
  parsePartitionDirectoryName,
  partitionDirectoryName,
} from "../../core/storage/files/file-names.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import { removeTree } from "../remove-tree.ts";
import type { Corruption, CorruptionSpec } from "./corruption.ts";

/** A batch in a segment file. */
interface StoredBatch {
  readonly first: number;
  readonly last: number;
  readonly position: number;
  readonly bytes: number;
}

type Outcome = Pick<Corruption, "path" | "offsets" | "description">;

const GARBAGE = 0xa5;
/** Size of the garbage that replaces an empty or missing index: eight entries. */
const MIN_INDEX_BYTES = 64;
const MAX_LISTED_LOGS = 10;

/**
 * Damages a log in `dataDir`, the directory of `broker`, without the broker's knowledge. Throws a
 * `Failure` and changes nothing if the log or the offset does not exist there.
 */
export async function corruptLog(
  disk: Disk,
  broker: number,
  dataDir: string,
  spec: CorruptionSpec,
  removeFolder = (path: string): Promise<void> | void => removeTree(disk, path),
): Promise<Corruption> {
  const { damage, topic, partition = 0 } = spec;
  const name = partitionDirectoryName(topic, partition);
  const folder = `${dataDir.replaceAll("\\", "/")}/${name}`;
  try {
    const logs = disk.exists(dataDir) ? disk.list(dataDir).map((entry) => entry.name) : [];
    if (!logs.includes(name)) throw missingLogFailure(broker, name, logs);
    const log = new StoredLog(disk, folder, `Broker ${broker}'s replica of ${name}`);
    const outcome = damage === "remove-folder" ? await log.remove(removeFolder) : log.damage(spec);
    return { broker, damage, topic, partition, ...outcome };
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    throw new Failure(`Broker ${broker}'s replica of ${name} could not be changed. ${describeDiskError(error)}`);
  }
}

function missingLogFailure(broker: number, name: string, entries: readonly string[]): Failure {
  const logs = entries.filter((each) => parsePartitionDirectoryName(each) !== null);
  // The user's topics come first, because the internal ones have many partitions.
  const listed = [...logs.filter((each) => !each.startsWith("__")), ...logs.filter((each) => each.startsWith("__"))];
  const more = logs.length > MAX_LISTED_LOGS ? ` and ${logs.length - MAX_LISTED_LOGS} more` : "";
  const advice =
    logs.length === 0 ? "It has no logs." : `It has ${listed.slice(0, MAX_LISTED_LOGS).join(", ")}${more}.`;
  return new Failure(`Broker ${broker} has no replica of ${name} on its disk.`, advice, ExitCode.usage);
}

/** The files of one log, as another program sees them. */
class StoredLog {
  private readonly disk: Disk;
  private readonly folder: string;
  /** Name of the log in error messages. */
  private readonly subject: string;
  /** Paths of the segment files, oldest first. */
  private readonly segments: readonly string[];

  constructor(disk: Disk, folder: string, subject: string) {
    this.disk = disk;
    this.folder = folder;
    this.subject = subject;
    const entries = disk.list(folder).filter(({ name }) => parseOffsetName(name, LOG_SUFFIX) >= 0);
    this.segments = entries.map(({ name }) => `${folder}/${name}`);
  }

  async remove(removeFolder: (path: string) => Promise<void> | void): Promise<Outcome> {
    const path = this.folder;
    const offsets = this.offsets();
    await removeFolder(path);
    return { path, offsets, description: `Removed the folder ${path}, with ${describeOffsets(offsets)}.` };
  }

  damage({ damage, offset }: CorruptionSpec): Outcome {
    const { path, batches, batch } = this.find(offset);
    const { last } = batches[batches.length - 1];
    if (damage === "flip-bit") {
      const position = batch.position + batch.bytes - 1;
      this.withFile(path, (file) => {
        const byte = new Uint8Array(1);
        file.readSync(byte, 0, 1, position);
        byte[0] ^= 1;
        file.writeSync(byte, position);
      });
      const offsets = { first: batch.first, last: batch.last };
      const description = `Flipped the lowest bit of byte ${position} of ${path}, in the batch with ${describeOffsets(offsets)}.`;
      return { path, offsets, description };
    }
    if (damage === "cut-segment") {
      const length = batch.position + Math.floor(batch.bytes / 2);
      const before = this.withFile(path, (file) => {
        const size = file.size();
        file.truncate(length);
        return size;
      });
      const offsets = { first: batch.first, last };
      const description = `Cut ${path} from ${before} to ${length} bytes, which removed ${describeOffsets(offsets)}.`;
      return { path, offsets, description };
    }
    if (damage === "remove-segment") {
      this.disk.remove(path);
      const offsets = { first: batches[0].first, last };
      return { path, offsets, description: `Removed ${path}, with ${describeOffsets(offsets)}.` };
    }
    return this.garbleIndex(path.slice(0, -LOG_SUFFIX.length) + INDEX_SUFFIX);
  }

  private garbleIndex(path: string): Outcome {
    // A broker writes the index of its newest segment late, so the file may not exist yet.
    this.disk.open(path, true).close();
    const bytes = this.withFile(path, (file) => {
      const garbage = new Uint8Array(file.size() || MIN_INDEX_BYTES).fill(GARBAGE);
      file.writeSync(garbage, 0);
      return garbage.length;
    });
    return { path, offsets: null, description: `Overwrote ${path} with ${bytes} bytes of garbage.` };
  }

  /** Returns the batch that contains `offset`, or the oldest batch, with its segment's batches. */
  private find(offset: number | undefined): { path: string; batches: StoredBatch[]; batch: StoredBatch } {
    const baseOf = (path: string): number => parseOffsetName(path.slice(this.folder.length + 1), LOG_SUFFIX);
    const candidates =
      offset === undefined ? this.segments : this.segments.filter((path) => baseOf(path) <= offset).slice(-1);
    for (const path of candidates) {
      const batches = this.batchesOf(path);
      const batch = batches.find(({ first, last }) => offset === undefined || (first <= offset && offset <= last));
      if (batch !== undefined) return { path, batches, batch };
    }
    const offsets = this.offsets();
    if (offsets === null) throw new Failure(`${this.subject} has no records.`, "Produce some first.", ExitCode.usage);
    const advice = `Its first offset is ${offsets.first}, and its last is ${offsets.last}.`;
    throw new Failure(`${this.subject} has no batch with offset ${offset}.`, advice, ExitCode.usage);
  }

  /** Returns the first and last offset in the log's files, or null if they contain no batch. */
  private offsets(): Corruption["offsets"] {
    const firstFilled = (paths: readonly string[]): StoredBatch[] => {
      for (const path of paths) {
        const batches = this.batchesOf(path);
        if (batches.length > 0) return batches;
      }
      return [];
    };
    const oldest = firstFilled(this.segments).at(0);
    const newest = firstFilled(this.segments.toReversed()).at(-1);
    return oldest === undefined || newest === undefined ? null : { first: oldest.first, last: newest.last };
  }

  /** Returns the batches of a segment, up to the first incomplete one. */
  private batchesOf(path: string): StoredBatch[] {
    return this.withFile(path, (file) => {
      const batches: StoredBatch[] = [];
      const header = new Uint8Array(BATCH_HEADER_BYTES);
      const size = file.size();
      for (let position = 0; file.readSync(header, 0, header.length, position) === header.length;) {
        const bytes = batchBytes(header, 0);
        if (bytes < BATCH_HEADER_BYTES || position + bytes > size) break;
        batches.push({ first: baseOffset(header, 0), last: lastOffset(header, 0), position, bytes });
        position += bytes;
      }
      return batches;
    });
  }

  private withFile<T>(path: string, use: (file: DiskFile) => T): T {
    const file = this.disk.open(path, false);
    try {
      return use(file);
    } finally {
      file.close();
    }
  }
}

function describeOffsets(offsets: Corruption["offsets"]): string {
  if (offsets === null) return "no records";
  return offsets.first === offsets.last ? `offset ${offsets.first}` : `offsets ${offsets.first} to ${offsets.last}`;
}
