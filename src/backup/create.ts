import type { Admin } from "../admin/admin.js";
import { type Cut, takeCut } from "../admin/backup/cut.js";
import { CHUNK_BYTES, type CopyContext, type EarlierLog, LogCopy } from "../admin/backup/log-copy.js";
import { LogReader } from "../admin/backup/log-reader.js";
import { keyOf, type Manifest, type SavedLog } from "../admin/backup/manifest.js";
import { newUuid } from "../cluster/engines/meta-properties.js";
import { nameOf } from "../core/base/topic-partition.js";
import { ConfigResource } from "../core/metadata/image.js";
import { hasClusterHold } from "../core/metadata/retention-hold.js";
import { loadDigest } from "../runtime/codecs/digest.js";
import { Failure, NoResponseFailure } from "../runtime/failure.js";
import { RELEASE } from "../runtime/release.js";
import { History } from "./history.js";
import { type Removal, RepositoryWriter } from "./repository-writer.js";
import { requireRestorable } from "./restored-records.js";
import type { BackupStore } from "./store.js";

const MAX_PASSES = 20;
/** Pause before the third pass, in ms. Later pauses are multiples of it. */
const PASS_PAUSE_MS = 100;

export interface CreateOptions {
  /** Whether to copy everything again, instead of only what the previous backup lacks. */
  readonly full?: boolean;
  /** Whether to leave out the records of tiered topics that are only in remote storage. */
  readonly localOnly?: boolean;
  /** Number of backups to keep, including the new one. Default: all. */
  readonly keep?: number;
  /** Called with the size of each piece that was copied. */
  onProgress?(bytes: number): void;
}

export interface CreatedBackup {
  readonly manifest: Manifest;
  /** Size of the records that were copied. */
  readonly copiedBytes: number;
  /** The removals before and after the backup. */
  readonly removals: readonly Removal[];
}

/**
 * Adds a backup of a running cluster to a store. If it fails, the earlier backups are unchanged. Remote records that
 * cannot be read do not fail it, but are listed in the manifest's `missing`.
 */
export async function createBackup(
  admin: Admin,
  store: BackupStore,
  options: CreateOptions = {},
): Promise<CreatedBackup> {
  const unlock = await store.lock();
  try {
    const cut = await takeCut(admin);
    // A backup that is refused must not claim the store for its cluster.
    requireRestorable(cut.image);
    return await RepositoryWriter.use(store, cut.clusterId, async (writer) => {
      const history = await History.read(writer.repository);
      await history.requireSameCluster(cut);
      // A killed backup may have left objects behind, whose space this one needs.
      const before = await writer.remove({ kind: "unused" });
      const created = await addBackup(admin, writer, history, cut, options).catch(async (error: unknown) => {
        await writer.remove({ kind: "unused" });
        throw error;
      });
      const { keep } = options;
      const after = await writer.remove(keep === undefined ? { kind: "unused" } : { kind: "rotation", keep });
      return { ...created, removals: [before, after] };
    });
  } finally {
    await unlock();
  }
}

async function addBackup(
  admin: Admin,
  writer: RepositoryWriter,
  history: History,
  firstCut: Cut,
  options: CreateOptions,
): Promise<Omit<CreatedBackup, "removals">> {
  let copiedBytes = 0;
  const context: CopyContext = {
    admin,
    reader: new LogReader(admin, loadDigest()),
    buffer: new Uint8Array(CHUNK_BYTES),
    isLocalOnly: options.localOnly === true,
    write(bytes) {
      copiedBytes += bytes.length;
      options.onProgress?.(bytes.length);
      return writer.write(bytes);
    },
  };
  const { cut, copies } = await copyLogs(context, firstCut, await history.logs(options.full !== true));
  await history.requireSameCluster(cut);
  const lost = new Map<number, string[]>();
  const addLost = (id: number, what: string): void => void lost.set(id, [...(lost.get(id) ?? []), what]);
  const hold = hasClusterHold(cut.image) && { isHeld: true as const };
  const logs = cut.logs.map((log, at): SavedLog => {
    const { topic, topicId, partition, highWatermark: end, retentionMs: ms, retentionBytes: bytes } = log;
    const retention = ms >= -1 && { retention: { ms, bytes, ...hold } };
    for (const id of copies[at].contradicted) addLost(id, `the last records of ${nameOf(log)}`);
    const policy = cut.image.configs.of(ConfigResource.topic, topic).get("cleanup.policy") ?? "";
    if (log.cleanedOffset <= 0 && !policy.includes("compact"))
      for (const id of copies[at].moreCompleteBackups()) addLost(id, `records that ${nameOf(log)} has given up`);
    return { topic, topicId, partition, start: copies[at].start, end, chunks: copies[at].chunks, ...retention };
  });
  const manifest = {
    id: history.nextId,
    release: RELEASE,
    takenAt: cut.takenAt,
    clusterId: cut.clusterId,
    restoredClusterId: newUuid(),
    lacksUsers: cut.lacksUsers,
    metadata: await writer.write(cut.metadata),
    logs,
    hasUsers: cut.image.scram.size > 0,
    isLocalOnly: context.isLocalOnly,
    missing: copies.flatMap(({ missing }) => missing ?? []),
    losses: await history.losses({ ...cut, logs }, lost),
    deletions: await history.deletions(cut, logs),
  };
  await writer.commit(manifest);
  return { manifest, copiedBytes };
}

/**
 * Copies all logs up to a cut, and returns a copy for each of its logs. If the cluster no longer has what the cut
 * names, continues to a newer cut.
 */
async function copyLogs(
  context: CopyContext,
  firstCut: Cut,
  earlier: ReadonlyMap<string, readonly EarlierLog[]>,
): Promise<{ cut: Cut; copies: LogCopy[] }> {
  const started = new Map<string, LogCopy>();
  for (let cut = firstCut, pass = 1; ; pass++) {
    const copies: LogCopy[] = [];
    let problem: string | null = null;
    const silent = new Set<number>();
    for (const log of cut.logs) {
      if (silent.has(log.leader)) continue;
      const copy = started.get(keyOf(log)) ?? new LogCopy(context, earlier.get(keyOf(log)) ?? []);
      started.set(keyOf(log), copy);
      copies.push(copy);
      try {
        problem = (await copy.advance(log)) ?? problem;
      } catch (error) {
        if (!(error instanceof NoResponseFailure)) throw error;
        // Do not wait for the same broker again for each of its partitions.
        silent.add(log.leader);
        problem = error.message;
      }
    }
    if (problem === null) return { cut, copies };
    if (pass === MAX_PASSES)
      throw new Failure(
        `The backup failed after ${pass} attempts. ${problem}`,
        "Check `holdfast status`, and try again.",
      );
    await context.admin.runtime.pause((pass - 1) * PASS_PAUSE_MS);
    cut = await takeCut(context.admin);
    if (cut.clusterId !== firstCut.clusterId) throw new Failure("The cluster was replaced during the backup.");
    requireRestorable(cut.image);
  }
}
