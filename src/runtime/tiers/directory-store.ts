import { createHash } from "node:crypto";
import { constants } from "node:fs";
import { access, type FileHandle, mkdir, open, readdir, readFile, rmdir, stat, unlink } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import {
  REMOTE_INDEXES,
  type RemoteIndex,
  type RemoteIndexes,
  type RemoteObjects,
  type RemotePartition,
  type RemoteSegmentName,
  type RemoteStore,
  type RemoteUpload,
  type StoreCompletion,
} from "../../core/ports/remote-store.ts";
import { offsetName } from "../../core/storage/files/file-names.ts";
import { SYNCS_DIRECTORIES } from "../disk/directory-sync.ts";
import { modesIn } from "../disk/file-modes.ts";
import { md5Of } from "../objects/checksums.ts";
import { verifyFile } from "../objects/directory-files.ts";
import { DirectoryObjects, unless } from "../objects/directory-objects.ts";
import { complete, remoteObjects } from "./completion.ts";
import { MountGuard } from "./mount-guard.ts";

const RECORDS_SUFFIX = ".log";
const SUFFIXES: Readonly<Record<RemoteIndex, string>> = {
  offset: ".index",
  timestamp: ".timeindex",
  producerSnapshot: ".snapshot",
  leaderEpoch: ".leader_epoch_checkpoint",
  transaction: ".txnindex",
  producerWindows: ".producers",
};
/**
 * Number of operations at a time in each of a store's three lanes. All files share Node's threads, and a mount that
 * hangs must leave some of them to the local logs.
 */
const MAX_OPERATIONS = Number(process.env.UV_THREADPOOL_SIZE) >= 16 ? 2 : 1;

/** Runs a limited number of operations at a time, in order. */
class Lane {
  private readonly waiting: (() => void)[] = [];
  private running = 0;

  add<T>(done: StoreCompletion<T>, operation: () => Promise<T>): void {
    const start = (): void => {
      this.running++;
      const result = operation().finally(() => {
        this.running--;
        this.waiting.shift()?.();
      });
      complete(result, done);
    };
    if (this.running < MAX_OPERATIONS) start();
    else this.waiting.push(start);
  }
}

/** Keeps remote segments in a directory, in the layout of Apache Kafka's LocalTieredStorage. */
export class DirectoryStore implements RemoteStore {
  readonly location: string;
  readonly objects: RemoteObjects;
  private readonly configName: string;
  private readonly guard: MountGuard;
  /** The sync of a large segment can take minutes, for which neither reads nor small objects may wait. */
  private readonly lanes = { uploads: new Lane(), reads: new Lane(), other: new Lane() };

  /** `directory` must exist, because an automatically created one would hide a missing mount. */
  constructor(directory: string, configName: string) {
    this.location = resolve(directory);
    this.configName = configName;
    this.guard = new MountGuard(this.location);
    const files = new DirectoryObjects(this.location, { verifiesWrites: true, mayBeShared: true });
    this.objects = remoteObjects(files, (done, operation) => this.run("other", done, operation));
  }

  check(done: StoreCompletion<string | null>): void {
    this.lanes.other.add(done, async () => {
      const unusable = (why: string): string =>
        `${this.configName}: ${this.location} ${why}. It must be a writable directory that all brokers share.`;
      try {
        if (!(await stat(this.location)).isDirectory()) return unusable("is not a directory");
        await access(this.location, constants.R_OK | constants.W_OK);
        return null;
      } catch (error) {
        const { code } = error as NodeJS.ErrnoException;
        return unusable(code === "ENOENT" ? "does not exist" : `cannot be used (${code})`);
      }
    });
  }

  upload(segment: RemoteSegmentName): RemoteUpload {
    const folder = this.folderOf(segment);
    const folders = [dirname(folder), folder];
    const written = createHash("md5");
    let file: FileHandle | null = null;
    const records = async (): Promise<FileHandle> => {
      if (file !== null) return file;
      const modes = modesIn(this.location);
      for (const path of folders) await unless(["EEXIST"], mkdir(path, modes.folder));
      file = await open(this.pathOf(segment, RECORDS_SUFFIX), "w", modes.file);
      return file;
    };
    const write = async (bytes: Uint8Array): Promise<void> => {
      written.update(bytes);
      await (await records()).writeFile(bytes);
    };
    const finish = async (indexes: RemoteIndexes): Promise<void> => {
      await (await records()).datasync();
      await verifyFile(this.pathOf(segment, RECORDS_SUFFIX), written.digest());
      const modes = modesIn(this.location);
      for (const index of REMOTE_INDEXES) {
        const bytes = indexes[index];
        if (bytes === null) continue;
        const path = this.pathOf(segment, SUFFIXES[index]);
        await withFile(path, "w", (each) => each.writeFile(bytes).then(() => each.datasync()), modes.file);
        await verifyFile(path, md5Of(bytes));
      }
      for (const path of SYNCS_DIRECTORIES ? [this.location, ...folders] : [])
        await withFile(path, "r", (each) => each.sync());
    };
    return {
      write: (bytes, done) => this.run("uploads", done, () => write(bytes)),
      finish: (indexes, done) => this.run("uploads", done, () => finish(indexes)),
      // The records are either synced or given up, so the result does not matter.
      close: () =>
        this.lanes.uploads.add(
          () => {},
          async () => file?.close(),
        ),
    };
  }

  readRecords(segment: RemoteSegmentName, position: number, into: Uint8Array, done: StoreCompletion<number>): void {
    this.run("reads", done, () =>
      withFile(this.pathOf(segment, RECORDS_SUFFIX), "r", async (file) => {
        let count = 0;
        while (count < into.length) {
          const { bytesRead } = await file.read(into, count, into.length - count, position + count);
          if (bytesRead === 0) break;
          count += bytesRead;
        }
        return count;
      }),
    );
  }

  readIndex(segment: RemoteSegmentName, index: RemoteIndex, done: StoreCompletion<Uint8Array | null>): void {
    this.run("reads", done, async () => {
      const bytes = await unless(["ENOENT"], readFile(this.pathOf(segment, SUFFIXES[index])));
      // While the directory is not mounted, every index would seem not to exist.
      if (bytes === null) await access(this.pathOf(segment, RECORDS_SUFFIX));
      return bytes;
    });
  }

  remove(segment: RemoteSegmentName, done: StoreCompletion): void {
    this.run("other", done, async () => {
      await access(this.location);
      for (const suffix of [RECORDS_SUFFIX, ...Object.values(SUFFIXES)])
        await unless(["ENOENT"], unlink(this.pathOf(segment, suffix)));
      await unless(["ENOENT", "ENOTEMPTY", "EEXIST"], rmdir(this.folderOf(segment)));
    });
  }

  list(partition: RemotePartition, done: StoreCompletion<readonly RemoteSegmentName[]>): void {
    this.run("other", done, async () => {
      await access(this.location);
      const found = new Map<string, RemoteSegmentName>();
      for (const name of (await unless(["ENOENT"], readdir(this.folderOf(partition)))) ?? []) {
        const [, offset, id] = /^(\d{20})-([\w-]{22})\./.exec(name) ?? [];
        if (id !== undefined) found.set(id, { ...partition, id, startOffset: Number(offset) });
      }
      return [...found.values()];
    });
  }

  private folderOf({ topic, partition, topicId }: RemotePartition): string {
    return join(this.location, "kafka-tiered-storage", `${topic}-${partition}-${topicId}`);
  }

  private pathOf(segment: RemoteSegmentName, suffix: string): string {
    return join(this.folderOf(segment), `${offsetName(segment.startOffset)}-${segment.id}${suffix}`);
  }

  private run<T>(lane: keyof DirectoryStore["lanes"], done: StoreCompletion<T>, operation: () => Promise<T>): void {
    this.lanes[lane].add(done, () => this.guard.run(operation));
  }
}

async function withFile<T>(
  path: string,
  flags: string,
  work: (file: FileHandle) => Promise<T>,
  mode?: number,
): Promise<T> {
  const file = await open(path, flags, mode);
  try {
    return await work(file);
  } finally {
    await file.close();
  }
}
