import { keyOf, type SavedLog, sizeOf } from "../../admin/backup/manifest.ts";
import { nameOf } from "../../core/base/topic-partition.ts";
import { GROUP_COORDINATOR, SHARE_COORDINATOR } from "../../core/metadata/coordinator-types.ts";
import { ConfigResource } from "../../core/metadata/image.ts";
import type { Disk, Ports } from "../../core/ports/index.ts";
import type { MetadataRecord } from "../../core/protocol/metadata-records.ts";
import {
  encodeSourceProtection,
  isProtected,
  protectionOf,
  type StoredProtection,
  sourceProtectionPath,
} from "../../core/security/source-protection.ts";
import { INDEX_CACHE } from "../../core/server/broker/tiered-topics.ts";
import { formatNode, type InitialVoters } from "../../core/server/format.ts";
import {
  CLEANED_OFFSETS,
  HIGH_WATERMARKS,
  LogDirectory,
  RECOVERY_POINTS,
  START_OFFSETS,
} from "../../core/storage/directories/log-directory.ts";
import { STAGING } from "../../core/storage/directories/unfinished-restore.ts";
import { formatCheckpoint } from "../../core/storage/files/checkpoint-file.ts";
import { DEFAULT_STORAGE_CONFIG } from "../../core/storage/log-config.ts";
import { LogContext } from "../../core/storage/log-context.ts";
import { RELEASE } from "../../runtime/release.ts";
import { inParallel } from "../parallel.ts";
import { RESTORED_BROKER_EPOCH } from "../restored-records.ts";
import type { SavedCluster } from "../saved-cluster.ts";
import { completed, moveEntries, moveEntry, type Restrict, removeTree, syncFile } from "./disk-steps.ts";
import { type LogState, StagedLog } from "./staged-log.ts";

/** Retention deletes whole segments, so they are kept smaller than the default. */
const MAX_SEGMENT_BYTES = 128 * 1024 * 1024;
/** Size of the batches that may wait for their indexes. It limits the work of a promotion. */
const MAX_UNINDEXED_BYTES = 512 * 1024 * 1024;
const PARALLEL_SYNCS = 32;

export interface NodeLayout {
  readonly nodeId: number;
  /** The node's id in the backup. */
  readonly savedId: number;
  readonly logDirs: readonly string[];
  readonly metadataLogDir: string;
}

export function stagingOf(directory: string): string {
  return `${directory.replaceAll("\\", "/")}/${STAGING}`;
}

export function directoriesOf({ logDirs, metadataLogDir }: Pick<NodeLayout, "logDirs" | "metadataLogDir">): string[] {
  return [...new Set([...logDirs, metadataLogDir])];
}

/** The folders with the logs, and with all other files of a data directory. */
const logsIn = (directory: string): string => `${stagingOf(directory)}/logs`;
const filesIn = (directory: string): string => `${stagingOf(directory)}/files`;

/** The files of a node while they are restored or follow a backup. No broker starts on them until they are published. */
export class StagedNode {
  /** Called after each write of batches. */
  onWritten: () => Promise<void> | void = () => undefined;
  maxUnindexedBytes = MAX_UNINDEXED_BYTES;
  maxSegmentBytes = MAX_SEGMENT_BYTES;
  private readonly context: LogContext;
  private readonly disk: Disk;
  private readonly layout: NodeLayout;
  private readonly logs = new Map<string, StagedLog>();
  /** The files and folders that the last saved state still needs. */
  private obsolete = { files: [] as string[], folders: [] as string[] };
  private nextFolder = 1;

  private constructor(ports: Ports, layout: NodeLayout) {
    this.context = new LogContext(ports, DEFAULT_STORAGE_CONFIG);
    this.disk = ports.disk;
    this.layout = layout;
  }

  /** Opens the staging areas, and removes what the `saved` state does not name. */
  static async open(ports: Ports, layout: NodeLayout, saved: readonly LogState[] = []): Promise<StagedNode> {
    const node = new StagedNode(ports, layout);
    const { disk } = ports;
    for (const state of saved) {
      const log = new StagedLog(node.context, `${logsIn(layout.logDirs[state.directory])}/${state.folder}`, state);
      if (log.recover()) node.logs.set(keyOf(state), log);
      node.nextFolder = Math.max(node.nextFolder, Number(state.folder) + 1);
    }
    const known = new Set([...node.logs.values()].map(({ path }) => path));
    for (const directory of directoriesOf(layout)) {
      const folder = logsIn(directory);
      disk.makeDirectory(folder);
      await removeTree(disk, filesIn(directory));
      for (const { name } of disk.list(folder))
        if (!known.has(`${folder}/${name}`)) await removeTree(disk, `${folder}/${name}`);
      for (const path of [folder, stagingOf(directory), directory]) disk.syncDirectorySync(path);
    }
    return node;
  }

  /** Makes the logs equal to those of `saved`. */
  async advance(saved: SavedCluster): Promise<void> {
    // The groups of any coordinator are derived from all the state of share groups.
    const hasGroups = this.ownLogs(saved).some(({ topic }) => topic === GROUP_COORDINATOR.topic);
    const shares = saved.manifest.logs.filter(({ topic }) => hasGroups && topic === SHARE_COORDINATOR.topic);
    const wanted = new Map([...this.ownLogs(saved), ...shares].map((log) => [keyOf(log), log]));
    this.dropUnless((key, staged) => {
      const log = wanted.get(key);
      return log !== undefined && staged.leadsTo(log, saved.copyOf(log));
    });
    await this.fill(saved, [...wanted.values()]);
    this.dropUnless((_, staged) => !staged.hasForgottenTransaction);
    await this.fill(
      saved,
      [...wanted.values()].filter((log) => !this.logs.has(keyOf(log))),
    );
    const all = [...this.logs.values()].sort((a, b) => b.state.unindexedBytes - a.state.unindexedBytes);
    let excess = all.reduce((sum, { state }) => sum + state.unindexedBytes, -this.maxUnindexedBytes);
    for (const staged of all) {
      if (excess <= 0) break;
      excess -= staged.state.unindexedBytes;
      staged.index();
      await this.onWritten();
    }
  }

  /** Makes the next `advance` look for the missing offsets in all rounds. */
  forgetRounds(): void {
    for (const { state } of this.logs.values()) state.round = 0;
  }

  /** Syncs the files, lets `save` store their state, and then removes what only the previous state needed. */
  async sync(save: (logs: LogState[]) => void = () => undefined): Promise<LogState[]> {
    const { disk, obsolete } = this;
    const all = [...this.logs.values()];
    const states = structuredClone(all.map(({ state }) => state));
    const unsynced = all.map((log) => log.takeUnsynced());
    this.obsolete = { files: [], folders: [] };
    await inParallel(
      unsynced.flatMap(({ files }) => files),
      PARALLEL_SYNCS,
      (path) => syncFile(disk, path),
    );
    const folders = [...unsynced.flatMap((each) => each.folders), ...this.layout.logDirs.map(logsIn)];
    await inParallel(folders, PARALLEL_SYNCS, (path) => completed((done) => disk.syncDirectory(path, done)));
    save(states);
    for (const path of obsolete.files) disk.remove(path);
    for (const path of obsolete.folders) await removeTree(disk, path);
    return states;
  }

  /**
   * Adds what turns the logs of `saved` into those of a node that has stopped cleanly. Its first start compares its
   * config with the source's protection, as amended by `changes`.
   */
  async finish(
    saved: SavedCluster,
    restored: readonly MetadataRecord[],
    initialVoters: InitialVoters | null,
    changes: Partial<StoredProtection> = {},
  ): Promise<void> {
    const { disk, layout } = this;
    const own = new Map(this.ownLogs(saved).map((log) => [keyOf(log), log]));
    const stagedOf = (log: SavedLog): StagedLog => this.logs.get(keyOf(log)) as StagedLog;
    for (const log of own.values()) {
      const { state, path } = stagedOf(log);
      const added = await saved.addedBatches(log, state.open, async (each, visit) => stagedOf(each).read(visit));
      if (log.topic === GROUP_COORDINATOR.topic) {
        this.obsolete.folders.push(path);
        this.add(saved, log, state.directory);
      }
      stagedOf(log).append(Buffer.concat(added), this.segmentBytes(saved, log));
      stagedOf(log).complete(saved.remotePartOf(log));
    }
    this.dropUnless((key) => own.has(key));
    const { ports } = this.context;
    const { restoredClusterId: clusterId, takenAt: timestamp } = saved.manifest;
    const directories = layout.logDirs.map(filesIn);
    const places = { nodeId: layout.nodeId, directories, metadataDirectory: filesIn(layout.metadataLogDir) };
    formatNode(
      { ...places, initialVoters, clusterId, timestamp, restored, release: RELEASE, ignoreFormatted: false },
      ports,
    );
    const protection = { ...protectionOf(saved.image), accepted: [], ...changes };
    if (isProtected(protection)) {
      const path = sourceProtectionPath({ metadataLogDir: places.metadataDirectory });
      disk.writeFileAtomicallySync(path, Buffer.from(encodeSourceProtection(protection)));
    }
    for (const [index, path] of directories.entries()) {
      const logs = [...own.values()].filter((log) => stagedOf(log).state.directory === index);
      // Without this folder, a broker that lacks tiered storage would drop the remote records.
      if (logs.some((log) => saved.remotePartOf(log) !== null)) disk.makeDirectory(`${path}/${INDEX_CACHE}`);
      const write = (file: string, some: readonly SavedLog[], offsetOf: (log: SavedLog) => number): void => {
        const lines = some.map((log) => `${log.topic} ${log.partition} ${offsetOf(log)}`);
        disk.writeFileAtomicallySync(`${path}/${file}`, Buffer.from(formatCheckpoint(lines)));
      };
      // Brokers accept gaps only in a log that was compacted. A low offset lets compaction go over all of it again.
      write(
        CLEANED_OFFSETS,
        logs.filter((log) => stagedOf(log).state.hasGaps),
        ({ start }) => Math.max(1, start),
      );
      write(START_OFFSETS, logs, ({ start }) => start);
      for (const file of [RECOVERY_POINTS, HIGH_WATERMARKS]) write(file, logs, (log) => stagedOf(log).state.end);
      new LogDirectory(ports, path, () => undefined).writeCleanMarker(RESTORED_BROKER_EPOCH);
    }
  }

  private ownLogs({ manifest, image }: SavedCluster): SavedLog[] {
    const { savedId } = this.layout;
    return manifest.logs.filter(({ topicId, partition }) => {
      const found = image.topics.byId.get(topicId)?.partitions[partition];
      return found?.replicas.includes(savedId) && !found.removingReplicas.includes(savedId);
    });
  }

  private dropUnless(isKept: (key: string, staged: StagedLog) => boolean): void {
    for (const [key, staged] of this.logs) {
      if (isKept(key, staged)) continue;
      this.obsolete.folders.push(staged.path);
      this.logs.delete(key);
    }
  }

  private async fill(saved: SavedCluster, logs: readonly SavedLog[]): Promise<void> {
    const sizes = this.layout.logDirs.map(() => 0);
    for (const { state, bytes } of this.logs.values()) sizes[state.directory] += bytes + 1;
    const place = (log: SavedLog): StagedLog => {
      const emptiest = sizes.indexOf(Math.min(...sizes));
      sizes[emptiest] += sizeOf(log.chunks) + 1;
      return this.add(saved, log, emptiest);
    };
    const targets = logs.map((log) => {
      const staged = this.logs.get(keyOf(log)) ?? place(log);
      const { state } = staged;
      // Each indexing opens all segments, so small ones wait. It leaves a producer snapshot for the next segment.
      const onFull = (): void => void (state.unindexedBytes >= this.maxSegmentBytes / 4 && staged.index());
      const append = (batches: Uint8Array): Promise<void> | void => {
        staged.append(batches, this.segmentBytes(saved, log), onFull);
        return this.onWritten();
      };
      return { log, staged, from: state.end, afterRound: state.round, append };
    });
    await saved.readMany(targets);
    for (const { log, staged } of targets) {
      staged.state.round = saved.round;
      for (const path of staged.trim(log.start)) this.obsolete.files.push(path);
    }
  }

  private add(saved: SavedCluster, log: SavedLog, directory: number): StagedLog {
    const folder = String(this.nextFolder++);
    const own = {
      directory,
      folder,
      copy: saved.copyOf(log),
      start: saved.remotePartOf(log) === null ? log.start : log.end,
    };
    const staged = StagedLog.create(this.context, `${logsIn(this.layout.logDirs[directory])}/${folder}`, log, own);
    this.logs.set(keyOf(log), staged);
    return staged;
  }

  private segmentBytes({ image }: SavedCluster, { topic }: SavedLog): number {
    const configured = image.configs.of(ConfigResource.topic, topic).get("segment.bytes");
    return Math.min(Number(configured ?? MAX_SEGMENT_BYTES), this.maxSegmentBytes);
  }
}

/** Moves the files of a finished and synced node into place. It can be repeated after a crash. */
export async function publish(
  disk: Disk,
  layout: NodeLayout,
  logs: readonly LogState[],
  restrict: Restrict,
): Promise<void> {
  for (const log of logs) {
    const directory = layout.logDirs[log.directory];
    moveEntry(disk, `${logsIn(directory)}/${log.folder}`, `${directory}/${nameOf(log)}`, (path) =>
      restrict(path, true),
    );
  }
  const directories = directoriesOf(layout);
  for (const directory of directories) moveEntries(disk, filesIn(directory), directory, restrict);
  for (const directory of directories) await removeTree(disk, stagingOf(directory));
}
