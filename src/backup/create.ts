import type { Admin } from "../admin/admin.ts";
import { type Cut, type CutLog, type CutSource, Cutter } from "../admin/backup/cut.ts";
import { type CopyContext, type EarlierLog, LogCopy } from "../admin/backup/log-copy.ts";
import { LogReader } from "../admin/backup/log-reader.ts";
import { keyOf, type LogName, type Manifest, type SavedLog } from "../admin/backup/manifest.ts";
import { newUuid } from "../cluster/engines/meta-properties.ts";
import { nameOf } from "../core/base/topic-partition.ts";
import { ConfigResource } from "../core/metadata/image.ts";
import { hasClusterHold } from "../core/metadata/retention-hold.ts";
import { loadDigest } from "../runtime/codecs/digest.ts";
import { Failure, NoResponseFailure } from "../runtime/failure.ts";
import { RELEASE } from "../runtime/release.ts";
import { isCompacted } from "./early-deletions.ts";
import { History, listText } from "./history.ts";
import { Lanes } from "./lanes.ts";
import { ObjectFiles } from "./object-files.ts";
import { inParallel } from "./parallel.ts";
import { Damage, ownerOfFiles, Repository } from "./repository.ts";
import { type Removal, RepositoryWriter } from "./repository-writer.ts";
import { requireRestorable } from "./restored-records.ts";
import { unrecordedText } from "./room.ts";
import { endOf } from "./rounds/round.ts";
import { Timeline } from "./rounds/timeline.ts";
import { type BackupStore, PlaceFull } from "./store.ts";
import { Uploads } from "./uploads.ts";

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
  /** Time for which the caller keeps the moments of a base, in ms. Default: for ever. */
  readonly keepMs?: number;
  /** Whether rounds will build on the backup. Its caller then removes what is unused. */
  readonly isBase?: boolean;
  /** Default: the cuts of a Holdfast cluster. */
  readonly source?: CutSource;
  /** Called with the size of each piece that was copied. */
  onProgress?(bytes: number): void;
}

export interface CreatedBackup {
  readonly manifest: Manifest;
  readonly cut: Cut;
  /** Size of the records that were copied. */
  readonly copiedBytes: number;
  /** Names of the objects of earlier backups that turned out to be damaged. This backup does not depend on them. */
  readonly damaged: readonly string[];
  /** The removals before and after the backup. */
  readonly removals: readonly Removal[];
}

/** A cut, and the `after` of a backup that ends there. */
type OrderedCut = Cut & { readonly after: string };

/**
 * Adds a backup of a running cluster to a store. If it fails, the earlier backups are unchanged. Remote records that
 * cannot be read do not fail it, but are listed in the manifest's `missing`. A partition without a leader keeps its
 * previous copy.
 */
export async function createBackup(
  admin: Admin,
  store: BackupStore,
  options: CreateOptions = {},
): Promise<CreatedBackup> {
  const unlock = await store.lock();
  try {
    const source = options.source ?? new Cutter(admin);
    const take = async (): Promise<OrderedCut> => ({ after: await lastRoundIn(store), ...(await source.take()) });
    const cut = await take();
    const unused = { kind: "unused", nowMs: cut.earliestMs, takenAt: cut.takenAt } as const;
    // A backup that is refused must not claim the store for its cluster.
    requireRestorable(cut.image);
    const { keep } = options;
    const rotation = keep === undefined ? unused : ({ ...unused, kind: "rotation", keep } as const);
    const attempt = async (writer: RepositoryWriter, isRepair = false): Promise<CreatedBackup> => {
      const history = await History.read(writer.repository);
      await history.requireSameCluster(cut);
      const add = (): ReturnType<typeof addBackup> => addBackup(admin, writer, history, cut, { ...options, take });
      if (options.isBase) return { ...(await add()), removals: [] };
      // A killed backup may have left objects behind, whose space this one needs.
      const before = await writer.remove(unused);
      const created = await add().catch(async (error: unknown) => {
        await writer.remove(unused);
        throw error;
      });
      const removals = [before, await writer.remove(rotation)];
      const damage = removals[1].kept.find(({ reason }) => reason === "damaged");
      if (damage === undefined || (await ObjectFiles.list(store)).hasAll(created.manifest))
        return { ...created, removals };
      if (isRepair) throw new Failure(damage.detail, `Check the disk or the server behind ${store.location}.`);
      // The rotation has recorded the damage, so another backup copies these records again.
      const repaired = await attempt(writer, true);
      return { ...repaired, removals: [...removals, ...repaired.removals] };
    };
    return await RepositoryWriter.use(store, cut.clusterId, (writer) =>
      attempt(writer).catch(async (error: unknown) => {
        if (!(error instanceof PlaceFull) || options.isBase) throw error;
        const room = await writer.remove({ ...rotation, isFull: true });
        if (room.isUnrecorded) throw new PlaceFull(error.message, unrecordedText(room));
        if (room.objects + room.backups.length === 0) throw error;
        const created = await attempt(writer);
        return { ...created, removals: [room, ...created.removals] };
      }),
    );
  } finally {
    await unlock();
  }
}

async function lastRoundIn(store: BackupStore): Promise<string> {
  if ((await ownerOfFiles(store)) === null) return "";
  const chain = (await Timeline.read(await Repository.open(store))).chains.at(-1);
  return chain === undefined ? "" : endOf(chain);
}

async function addBackup(
  admin: Admin,
  writer: RepositoryWriter,
  history: History,
  firstCut: OrderedCut,
  options: CreateOptions & { take(): Promise<OrderedCut> },
): Promise<Omit<CreatedBackup, "removals">> {
  let copiedBytes = 0;
  const files = await writer.openObjects();
  const { store } = writer.repository;
  const count = (bytes: number): void => {
    copiedBytes += bytes;
    options.onProgress?.(bytes);
  };
  const lanes = new Lanes(store);
  const context: CopyContext = {
    admin,
    reader: new LogReader(admin, loadDigest()),
    isLocalOnly: options.localOnly === true,
    // Only a rotation removes what the new backup leaves out.
    distrustsForeign: options.isBase === true || options.keep !== undefined,
    read: (object) =>
      writer.repository
        .read(object, "")
        .catch((error: unknown) => (error instanceof Damage ? null : Promise.reject(error))),
    rewrite: (bytes) => files.write(bytes),
    newUploads: () => new Uploads(files, lanes, count),
    write(bytes) {
      count(bytes.length);
      return files.write(bytes);
    },
  };
  const { damaged, to: readBackTo } = await history.readBack(files, firstCut, options);
  const earlier = history.logs(files, options.full !== true);
  const { cut, copies } = await copyLogs(context, { take: options.take, lanes: store.lanes ?? 1 }, firstCut, earlier);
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
    return {
      topic,
      topicId,
      partition,
      start: copies[at].start,
      end,
      chunks: copies[at].chunks,
      ...retention,
      ...(copies[at].compaction && { compaction: copies[at].compaction }),
      ...(log.batches && { isGenerated: true }),
    };
  });
  for (const name of cut.offline) logs.push(carriedForward(name, earlier.get(keyOf(name))?.[0]));
  const manifest = {
    id: history.nextId,
    release: RELEASE,
    takenAt: cut.takenAt,
    after: cut.after,
    clusterId: cut.clusterId,
    restoredClusterId: newUuid(),
    lacksUsers: cut.lacksUsers,
    metadata: await files.write(cut.metadata),
    logs,
    hasUsers: cut.image.scram.size > 0,
    isLocalOnly: context.isLocalOnly,
    missing: copies.flatMap(({ missing }) => missing ?? []),
    losses: await history.losses({ ...cut, logs }, lost),
    deletions: await history.deletions(cut, logs),
    highestProducerId: Math.max(history.highestProducerId, context.reader.highestProducerId),
    readBackTo,
    ...(options.isBase && { isBase: options.isBase }),
    ...(cut.flaw !== null && { flaw: cut.flaw }),
  };
  await writer.commit(manifest);
  return { manifest, cut, copiedBytes, damaged };
}

/** Reports the objects in `CreatedBackup.damaged`. */
export function repairText(damaged: readonly string[]): string {
  return `Found damage in ${listText(damaged)}. The new backup has these records from the cluster. Earlier backups may be unusable: \`holdfast backup verify --id ID\` checks one.`;
}

function carriedForward(name: LogName, earlier: EarlierLog | undefined): SavedLog {
  const { start = 0, present: chunks = [], retention, compaction } = earlier ?? {};
  return {
    ...name,
    start,
    end: chunks.at(-1)?.end ?? start,
    chunks,
    ...(retention && { retention }),
    ...(compaction && { compaction }),
  };
}

/**
 * Copies all logs up to a cut, and returns a copy for each of its logs. If the cluster no longer has what the cut
 * names, continues to a newer cut.
 */
async function copyLogs(
  context: CopyContext,
  { take, lanes }: { take(): Promise<OrderedCut>; readonly lanes: number },
  firstCut: OrderedCut,
  earlier: ReadonlyMap<string, readonly EarlierLog[]>,
): Promise<{ cut: OrderedCut; copies: LogCopy[] }> {
  const started = new Map<string, LogCopy>();
  const copyOf = (log: CutLog): LogCopy => {
    const copy = started.get(keyOf(log)) ?? new LogCopy(context, earlier.get(keyOf(log)) ?? []);
    started.set(keyOf(log), copy);
    return copy;
  };
  const advance = async (logs: readonly CutLog[]): Promise<string | null> => {
    let problem: string | null = null;
    const silent = new Set<number>();
    await inParallel(logs, lanes, async (log) => {
      if (silent.has(log.leader)) return;
      try {
        problem = (await copyOf(log).advance(log)) ?? problem;
      } catch (error) {
        if (!(error instanceof NoResponseFailure)) throw error;
        // Do not wait for the same broker again for each of its partitions.
        silent.add(log.leader);
        problem = error.message;
      }
    });
    return problem;
  };
  for (let cut = firstCut, pass = 1; ; pass++) {
    // The source may have its own connections, and this client must know the leaders too.
    await context.admin.metadata([]);
    const { logs, image } = cut;
    const isCleaned = (log: CutLog): boolean => log.cleanedOffset > 0 || isCompacted(image, log.topic);
    // Compacted logs need a pass that is shorter than the time between two cleanings, so the others wait for that.
    const problem = (await advance(logs.filter(isCleaned))) ?? (await advance(logs.filter((log) => !isCleaned(log))));
    if (problem === null) return { cut, copies: logs.map(copyOf) };
    if (pass === MAX_PASSES)
      throw new Failure(
        `The backup failed after ${pass} attempts. ${problem}`,
        "Check `holdfast status`, and try again.",
      );
    await context.admin.runtime.pause((pass - 1) * PASS_PAUSE_MS);
    cut = await take();
    if (cut.clusterId !== firstCut.clusterId) throw new Failure("The cluster was replaced during the backup.");
    requireRestorable(cut.image);
  }
}
