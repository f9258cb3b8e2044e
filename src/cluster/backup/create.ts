import type { Admin } from "../../admin/admin.js";
import { type Cut, takeCut } from "../../admin/backup/cut.js";
import { CHUNK_BYTES, type CopyContext, LogCopy } from "../../admin/backup/log-copy.js";
import { type Chunk, keyOf, type Manifest, type SavedLog } from "../../admin/backup/manifest.js";
import { Failure, NoResponseFailure } from "../../admin/failure.js";
import { loadDigest } from "../../runtime/codecs/digest.js";
import { RELEASE } from "../../runtime/release.js";
import { newUuid } from "../engines/meta-properties.js";
import { requireUntiered } from "../snapshots/untiered.js";
import { Repository } from "./repository.js";
import { requireRestorable } from "./restored-records.js";
import type { BackupStore } from "./store.js";

const MAX_PASSES = 20;
/** Pause before the third pass, in ms. Later pauses are multiples of it. */
const PASS_PAUSE_MS = 100;

export interface CreateOptions {
  /** Whether to copy everything again, instead of only what the previous backup lacks. */
  readonly full?: boolean;
  /** Number of backups to keep, including the new one. Default: all. */
  readonly keep?: number;
  /** Called with the size of each piece that was copied. */
  onProgress?(bytes: number): void;
}

export interface CreatedBackup {
  readonly manifest: Manifest;
  /** Size of the records that were copied. */
  readonly copiedBytes: number;
  /** Ids of the backups that were removed because of `keep`. */
  readonly removed: readonly number[];
}

/** Adds a backup of a running cluster to a store. If it fails, the earlier backups are unchanged. */
export async function createBackup(
  admin: Admin,
  store: BackupStore,
  options: CreateOptions = {},
): Promise<CreatedBackup> {
  const unlock = await store.lock();
  try {
    const cut = await takeCut(admin);
    // A backup that is refused must not claim the store for its cluster.
    requireSupported(cut);
    const repository = await Repository.openFor(store, cut.clusterId);
    // A killed backup may have left objects behind, whose space this one needs.
    await repository.sweep();
    try {
      const created = await addBackup(admin, repository, cut, options);
      return { ...created, removed: options.keep === undefined ? [] : await repository.keep(options.keep) };
    } finally {
      await repository.sweep();
    }
  } finally {
    await unlock();
  }
}

async function addBackup(
  admin: Admin,
  repository: Repository,
  firstCut: Cut,
  options: CreateOptions,
): Promise<Omit<CreatedBackup, "removed">> {
  const previousId = (await repository.ids()).at(-1) ?? 0;
  let copiedBytes = 0;
  const context: CopyContext = {
    admin,
    digest: loadDigest(),
    buffer: new Uint8Array(CHUNK_BYTES),
    write(bytes) {
      copiedBytes += bytes.length;
      options.onProgress?.(bytes.length);
      return repository.write(bytes);
    },
  };
  const inherited = options.full ? new Map() : await usableChunks(repository, previousId);
  const { cut, logs } = await copyLogs(context, firstCut, inherited);
  const manifest = {
    id: previousId + 1,
    release: RELEASE,
    takenAt: cut.takenAt,
    clusterId: cut.clusterId,
    restoredClusterId: newUuid(),
    lacksUsers: cut.lacksUsers,
    metadata: await repository.write(cut.metadata),
    logs,
  };
  await repository.commit(manifest);
  return { manifest, copiedBytes };
}

/** Returns the chunks of each log of a backup, up to the first one that is missing. */
async function usableChunks(repository: Repository, id: number): Promise<Map<string, readonly Chunk[]>> {
  const isPresent = await repository.presence();
  const logs = (await repository.manifest(id))?.logs ?? [];
  return new Map(
    logs.map((log) => {
      const missing = log.chunks.findIndex((chunk) => !isPresent(chunk));
      return [keyOf(log), missing < 0 ? log.chunks : log.chunks.slice(0, missing)];
    }),
  );
}

/** Copies all logs up to a cut. If the cluster no longer has what the cut names, continues to a newer cut. */
async function copyLogs(
  context: CopyContext,
  firstCut: Cut,
  inherited: ReadonlyMap<string, readonly Chunk[]>,
): Promise<{ cut: Cut; logs: SavedLog[] }> {
  const copies = new Map<string, LogCopy>();
  for (let cut = firstCut, pass = 1; ; pass++) {
    const logs: SavedLog[] = [];
    let problem: string | null = null;
    const silent = new Set<number>();
    for (const log of cut.logs) {
      if (silent.has(log.leader)) continue;
      const copy = copies.get(keyOf(log)) ?? new LogCopy(context, inherited.get(keyOf(log)) ?? []);
      copies.set(keyOf(log), copy);
      try {
        problem = (await copy.advance(log)) ?? problem;
      } catch (error) {
        if (!(error instanceof NoResponseFailure)) throw error;
        // Do not wait for the same broker again for each of its partitions.
        silent.add(log.leader);
        problem = error.message;
      }
      const { topic, topicId, partition, logStartOffset: start, highWatermark: end } = log;
      logs.push({ topic, topicId, partition, start, end, chunks: copy.chunks });
    }
    if (problem === null) return { cut, logs };
    if (pass === MAX_PASSES)
      throw new Failure(
        `The backup failed after ${pass} attempts. ${problem}`,
        "Check `holdfast status`, and try again.",
      );
    await context.admin.runtime.pause((pass - 1) * PASS_PAUSE_MS);
    cut = await takeCut(context.admin);
    if (cut.clusterId !== firstCut.clusterId) throw new Failure("The cluster was replaced during the backup.");
    requireSupported(cut);
  }
}

function requireSupported({ image }: Cut): void {
  requireUntiered(image, "Backups");
  requireRestorable(image);
}
