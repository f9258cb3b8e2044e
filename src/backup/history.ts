import type { Cut } from "../admin/backup/cut.ts";
import type { EarlierLog } from "../admin/backup/log-copy.ts";
import { type Deletion, keyOf, type Loss, type Manifest, type SavedLog } from "../admin/backup/manifest.ts";
import { counted } from "../core/base/text.ts";
import { nameOf } from "../core/base/topic-partition.ts";
import { REMOTE_METADATA_TOPIC } from "../core/config/tiered-storage.ts";
import type { MetadataImage } from "../core/metadata/image.ts";
import { Failure } from "../runtime/failure.ts";
import { liveIn, nextIdIn } from "./catalogue/catalogue.ts";
import { findEarlyDeletions } from "./early-deletions.ts";
import { type ObjectFiles, objectName } from "./object-files.ts";
import { inParallel } from "./parallel.ts";
import { nextToRead, type Pace, shareToRead } from "./read-back.ts";
import type { Repository } from "./repository.ts";
import { MAX_TIME_MS } from "./rounds/round.ts";

const MAX_NAMED = 5;

/** A cluster as one backup saw it. */
interface State {
  /** The metadata; null if its object is damaged. */
  readonly image: MetadataImage | null;
  readonly lacksUsers: boolean;
  readonly logs: readonly SavedLog[];
}

/** The earlier backups of a repository, with which a new one is compared. */
export class History {
  private readonly repository: Repository;
  readonly nextId: number;
  private readonly ids: readonly number[];
  /** The newest intact manifests, oldest first. */
  private readonly manifests: readonly Manifest[];

  private constructor(repository: Repository, ids: readonly number[], nextId: number, manifests: readonly Manifest[]) {
    this.repository = repository;
    this.ids = ids;
    this.nextId = nextId;
    this.manifests = manifests;
  }

  /** Reads back to a backup that has all remote records and has recorded the earlier losses. */
  static async read(repository: Repository): Promise<History> {
    const catalogue = await repository.catalogue.read();
    const ids = liveIn(catalogue).map(({ id }) => id);
    const manifests: Manifest[] = [];
    for (const id of ids.toReversed()) {
      const manifest = await repository.manifest(id);
      if (manifest === null) continue;
      const isComplete = (manifest.missing ?? []).length === 0;
      if (manifests[0]?.losses === undefined || isComplete) manifests.unshift(manifest);
      if (manifest.losses !== undefined && isComplete) break;
    }
    return new History(repository, ids, nextIdIn(catalogue), manifests);
  }

  get highestProducerId(): number {
    return this.manifests.at(-1)?.highestProducerId ?? -1;
  }

  /** Throws a `Failure` if the cluster has nothing but its id in common with that of the newest backup. */
  async requireSameCluster({ image, clusterId }: Cut): Promise<void> {
    const newest = this.manifests.at(-1);
    const saved = newest && (await this.stateOf(newest)).image;
    if (!saved || isSameCluster(saved, image)) return;
    throw new Failure(
      `${this.repository.store.location} holds backups of another cluster with the id ${clusterId}, or of this one before it lost its data: it has none of the topics and disks of backup ${newest.id}.`,
      "No backup was added or removed. Get the data back with `holdfast backup restore`, or choose another directory or prefix.",
    );
  }

  /** Reads back those of the reusable objects whose turn it is. Returns the names of the damaged ones. */
  async readBack(
    files: ObjectFiles,
    { takenAt }: Cut,
    limits: Pick<Pace, "keep" | "keepMs">,
  ): Promise<{ damaged: string[]; to: number }> {
    const { lanes = 1, isMetered = false } = this.repository.store;
    const { takenAt: previousMs = takenAt, readBackTo: from = 0 } = this.manifests.at(-1) ?? {};
    const share = shareToRead({ ...limits, elapsedMs: Math.abs(takenAt - previousMs), isMetered });
    const chunks = this.reusable().flatMap(({ logs }) => logs.flatMap((log) => log.chunks));
    const { objects, to } = nextToRead(
      chunks.filter((chunk) => files.has(chunk)),
      from,
      share,
    );
    const areIntact = await inParallel(objects, lanes, (object) => files.isIntact(object));
    return { damaged: objects.filter((_, at) => !areIntact[at]).map(objectName), to };
  }

  /** Returns the newest backup, and the newest with all remote records. */
  private reusable(): Manifest[] {
    const found = [this.manifests.at(-1), this.manifests.findLast(({ missing = [] }) => missing.length === 0)];
    return [...new Set(found.filter((each) => each !== undefined))];
  }

  /** Returns each log as the reusable backups have it. */
  logs(files: ObjectFiles, isReusable: boolean): Map<string, EarlierLog[]> {
    const found = new Map<string, EarlierLog[]>();
    for (const { id: backupId, logs } of this.reusable()) {
      for (const log of logs) {
        const absent = log.chunks.findIndex((chunk) => !files.has(chunk));
        const present = absent < 0 ? log.chunks : log.chunks.slice(0, absent);
        const reusable = isReusable ? present : [];
        found.set(keyOf(log), [...(found.get(keyOf(log)) ?? []), { ...log, backupId, present, reusable }]);
      }
    }
    return found;
  }

  /**
   * Returns the known losses, and those that the new backup shows. `lostRecords` describes the records
   * that the cluster has replaced or given up, by the id of the backup that has them.
   */
  async losses(current: State, lostRecords: ReadonlyMap<number, readonly string[]>): Promise<Loss[]> {
    const { manifests } = this;
    const known = manifests.flatMap((each) => each.losses ?? []).filter(({ id }) => this.ids.includes(id));
    const losses = new Map(known.map((loss) => [loss.id, loss]));
    // Earlier releases did not compare their backups.
    const firstUnchecked = Math.max(
      0,
      manifests.findLastIndex((each) => each.losses !== undefined),
    );
    for (const [at, manifest] of manifests.entries()) {
      const { id } = manifest;
      if (losses.has(id)) continue;
      const lost = [...(lostRecords.get(id) ?? [])];
      if (at >= firstUnchecked) {
        const next = at + 1 < manifests.length ? await this.stateOf(manifests[at + 1]) : current;
        lost.push(...lostBetween(await this.stateOf(manifest), next));
      }
      if (lost.length > 0) losses.set(id, { id, what: listText(lost) });
    }
    return [...losses.values()];
  }

  /** Returns the known deletions whose records would not have expired yet, and those that the new backup shows. */
  async deletions(cut: Cut, logs: readonly SavedLog[]): Promise<Deletion[]> {
    const known = this.manifests
      .flatMap((each) => each.deletions ?? [])
      .filter(({ id, until }) => this.ids.includes(id) && (until === null || until > cut.earliestMs));
    const deletions = new Map(known.map((deletion) => [deletion.id, deletion]));
    for (const manifest of this.manifests) {
      const { id } = manifest;
      const { image } = await this.stateOf(manifest);
      const found = await findEarlyDeletions(this.repository, { ...manifest, image }, cut, logs);
      if (found.length === 0) continue;
      const until = found.reduce((latest, each) => Math.max(latest, each.until), 0);
      const what = listText([...new Set(found.map((each) => each.what))]);
      deletions.set(id, { id, what, until: until <= MAX_TIME_MS ? until : null });
    }
    return [...deletions.values()];
  }

  private async stateOf(manifest: Manifest): Promise<State> {
    const image = await this.repository.image(manifest).catch((error: unknown) => {
      // Damage to an old backup must not prevent a new one. Without the image, no deletion counts as requested.
      if (error instanceof Failure) return null;
      throw error;
    });
    return { ...manifest, image };
  }
}

export function listText(things: readonly string[]): string {
  const more = things.length > MAX_NAMED ? ` and ${things.length - MAX_NAMED} more` : "";
  return things.slice(0, MAX_NAMED).join(", ") + more;
}

/** Names what `older` has and `newer` lacks, except for what retention or a request has deleted. */
function lostBetween(older: State, newer: State): string[] {
  const [before, after] = [older.image, newer.image];
  const isContinuous = before !== null && after !== null && hasRunSince(before, after);
  const ends = new Map(newer.logs.map((log) => [keyOf(log), log.end]));
  const topicIds = new Set(newer.logs.map(({ topicId }) => topicId));
  const lost = new Set<string>();
  for (const log of older.logs) {
    if (log.start === log.end || log.isGenerated || log.topic === REMOTE_METADATA_TOPIC) continue;
    const from = Math.max(ends.get(keyOf(log)) ?? 0, log.start);
    if (!topicIds.has(log.topicId)) {
      if (!isContinuous) lost.add(`the topic ${log.topic}`);
    } else if (from < log.end) lost.add(`${nameOf(log)} from offset ${from} to ${log.end - 1}`);
  }
  if (isContinuous || before === null || after === null) return [...lost];
  const acls = [...before.acls.keys()].filter((id) => !after.acls.has(id)).length;
  const users = newer.lacksUsers ? 0 : [...before.scram.keys()].filter((key) => !after.scram.has(key)).length;
  if (acls > 0) lost.add(counted(acls, "ACL"));
  if (users > 0) lost.add(counted(users, "SCRAM credential"));
  return [...lost];
}

/**
 * Returns whether a broker has run from one image to the other. Only then is the metadata known to be neither an older
 * copy nor rebuilt, so that whatever it lacks was deleted on request.
 */
export function hasRunSince(before: MetadataImage, after: MetadataImage): boolean {
  return [...after.cluster.brokers.values()].some(
    ({ id, fenced, incarnationId }) => !fenced && before.cluster.brokers.get(id)?.incarnationId === incarnationId,
  );
}

/** Returns whether two images with one cluster id have anything else in common. */
export function isSameCluster(saved: MetadataImage, image: MetadataImage): boolean {
  if (hasRunSince(saved, image)) return true;
  const [before, now] = [identitiesIn(saved), new Set(identitiesIn(image))];
  return before.length === 0 || before.some((id) => now.has(id));
}

/** Returns the random ids that a cluster keeps across restarts. */
function identitiesIn({ cluster, topics }: MetadataImage): string[] {
  return [...topics.byId.keys(), ...[...cluster.brokers.values()].flatMap(({ directories }) => directories)];
}
