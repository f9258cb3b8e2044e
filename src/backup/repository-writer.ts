import { randomUUID } from "node:crypto";
import { encodeManifest, type Manifest, objectsOf } from "../admin/backup/manifest.ts";
import { assert } from "../core/base/assert.ts";
import { Failure } from "../runtime/failure.ts";
import { type Catalogue, type Entry, liveIn, merged, nextIdIn } from "./catalogue/catalogue.ts";
import { stampOf } from "./catalogue/stamp.ts";
import { ObjectFiles, objectName } from "./object-files.ts";
import { inParallel } from "./parallel.ts";
import { ownerOfFiles, Repository } from "./repository.ts";
import {
  type Candidate,
  type Kept,
  planRotation,
  type RotationScope,
  replacementsOf,
  SINGLE_BACKUPS,
} from "./rotation.ts";
import { type Expiry, expiryScope, unusedRounds } from "./rounds/expiry.ts";
import { MAX_TIME_MS } from "./rounds/round.ts";
import { Timeline } from "./rounds/timeline.ts";
import { type BackupStore, chainName, FULL_ADVICE, fits, manifestName, PlaceFull, RESERVE, STAMP } from "./store.ts";

/** The object that names the latest writer. A writer that was paused beyond its lease finds another name there. */
const WRITER = ".latest-writer";
/** Number of objects that are removed after each check that no other writer has started. */
const OBJECTS_PER_CHECK = 100;
/** Time for which the files of a removed backup stay, because a restore may still be reading them, in ms. */
export const GRACE_MS = 86_400_000;

export type RemovalReason = {
  /** Whether a write has found the place full. No objects then stay for a restore that may be reading them. */
  readonly isFull?: boolean;
  /** The backups that the caller has already removed, while the place was too full to record that. */
  readonly unrecorded?: readonly number[];
  /** The brokers' time. The day of grace begins then, because `nowMs` may come from a clock that is behind. */
  readonly takenAt?: number;
} & Occasion;

type Occasion =
  /** `--keep` allows it. */
  | { readonly kind: "rotation"; readonly keep: number; readonly nowMs: number }
  /** `--keep-for` allows it. */
  | ({ readonly kind: "expiry" } & Expiry)
  /** The user has named the backup, and gets all unused space back immediately. */
  | { readonly kind: "request"; readonly id: number }
  /** No backup needs the objects. */
  | { readonly kind: "unused"; readonly nowMs: number };

export interface Removal {
  readonly reason: RemovalReason["kind"];
  /** Ids of the removed backups. */
  readonly backups: readonly number[];
  /** Number and size of the removed objects. */
  readonly objects: number;
  readonly bytes: number;
  /** The backups that a rotation had to keep. */
  readonly kept: readonly Kept[];
  /** Present if the place is still too full to record the removal. The backups count as missing until it is repeated. */
  readonly isUnrecorded?: true;
}

/** Makes all changes to a repository, except for adding rounds. */
export class RepositoryWriter {
  readonly repository: Repository;
  private readonly store: BackupStore;
  private readonly name = randomUUID();
  /** Null if the place has this writer's name. Otherwise it was full, and this is the id of the next backup. */
  private unnamedBefore: number | null = null;

  private constructor(repository: Repository) {
    this.repository = repository;
    this.store = repository.store;
  }

  /** Runs `work` on the repository of a cluster, which is created if necessary. The caller must hold the store's lock. */
  static async use<R>(
    store: BackupStore,
    clusterId: string,
    work: (writer: RepositoryWriter) => Promise<R>,
  ): Promise<R> {
    const isNew = (await store.get(STAMP)) === null && (await ownerOfFiles(store)) === null;
    if (isNew) await store.put(STAMP, stampOf(clusterId));
    const writer = new RepositoryWriter(await Repository.open(store));
    requireOwner(writer.repository, clusterId);
    if (isNew) await writer.repository.catalogue.record();
    await writer.becomeLatest();
    try {
      return await work(writer);
    } finally {
      if (await writer.isLatest()) await store.remove([WRITER]);
    }
  }

  /** Like `use`, but takes the lock. */
  static async locked<R>(
    store: BackupStore,
    clusterId: string,
    work: (writer: RepositoryWriter) => Promise<R>,
  ): Promise<R> {
    const unlock = await store.lock();
    return RepositoryWriter.use(store, clusterId, work).finally(unlock);
  }

  /** Lists the objects, for a backup that adds to them. */
  openObjects(): Promise<ObjectFiles> {
    if (this.unnamedBefore !== null) throw new PlaceFull(`${this.store.location} is full.`, FULL_ADVICE);
    return ObjectFiles.list(this.store);
  }

  async commit(manifest: Manifest): Promise<void> {
    const { repository } = this;
    const { id, takenAt, after } = manifest;
    const files = await ObjectFiles.list(this.store);
    if (!files.hasAll(manifest) || id < nextIdIn(await repository.catalogue.read())) throw this.raceFailure();
    await this.requireLatest();
    const [name, bytes] = [manifestName(id), encodeManifest(manifest)];
    await this.store.putNew(name, bytes);
    // If the request was delayed beyond the lease, another backup may have taken the number.
    if (Buffer.compare((await this.store.get(name)) ?? new Uint8Array(0), bytes) !== 0) throw this.raceFailure();
    await repository.catalogue.record({ backups: [{ id, takenAt, after }] });
  }

  /**
   * Removes the backups that `reason` allows, and the objects that no other backup needs. No other code removes either.
   * While a manifest is damaged or missing, its objects are unknown, so all objects stay. It needs no free space.
   */
  async remove(reason: RemovalReason): Promise<Removal> {
    const { repository, store } = this;
    // The objects are listed first, so that the manifests of all that are in use can be read afterwards.
    const files = await ObjectFiles.list(store);
    const timeline = await Timeline.read(repository);
    const { unrecorded = [] } = reason;
    const ids = liveIn(timeline.catalogue).flatMap(({ id }) => (unrecorded.includes(id) ? [] : id));
    const newestBase = timeline.chains.at(-1)?.base ?? 0;
    let plan: Pick<Removal, "backups" | "kept"> = { backups: [], kept: [] };
    if (reason.kind === "request") plan = { backups: ids.filter((id) => id === reason.id), kept: [] };
    if (reason.kind === "rotation") plan = await this.checkedRotation(ids, files, reason.keep, SINGLE_BACKUPS);
    if (reason.kind === "expiry") plan = await this.checkedRotation(ids, files, 1, expiryScope(timeline, reason));
    const { backups, kept } = plan;
    if (backups.includes(newestBase))
      throw new Failure(
        `The newest restore points build on backup ${newestBase}.`,
        "It can be removed once `holdfast backup run` has made the next full backup.",
      );
    assert(
      reason.kind === "request" || !backups.includes(ids.at(-1) ?? 0),
      "only a request may remove the last backup",
    );
    const nowMs = reason.kind === "request" || reason.isFull ? MAX_TIME_MS : Math.round(reason.nowMs);
    const removedAt = nowMs === MAX_TIME_MS ? 0 : Math.max(nowMs, reason.takenAt ?? 0);
    const facts = removalFacts(timeline.catalogue, [...backups, ...unrecorded], removedAt);
    const { backups: entries } = merged(timeline.catalogue, facts);
    const swept = entries.flatMap(({ id, removedAt = MAX_TIME_MS }) =>
      removedAt + GRACE_MS <= nowMs && id !== newestBase ? id : [],
    );
    const unused = new Map(files.sizes);
    for (const { id, removedAt } of entries.filter(({ id }) => !swept.includes(id)).toReversed()) {
      if (unused.size === 0) break;
      const manifest = await repository.manifest(id);
      if (manifest !== null) for (const object of objectsOf(manifest)) unused.delete(objectName(object));
      else if (id === newestBase || (removedAt === undefined && !(await this.mayBeUnrecorded(id, ids, reason))))
        unused.clear();
    }
    let isRecorded = facts.backups.length === 0;
    if (!isRecorded) {
      await this.requireLatest();
      isRecorded = await fits(repository.catalogue.record(facts));
      if (!isRecorded && removedAt > 0) return this.remove({ ...reason, isFull: true });
    }
    await this.removeObjects(swept.map(manifestName));
    for (const [name, size] of await unusedRounds(timeline, swept)) unused.set(name, size);
    await this.removeObjects([...[...unused.keys()].flatMap((name) => files.filesOf(name)), ...swept.map(chainName)]);
    const bytes = [...unused.values()].reduce((sum, size) => sum + size, 0);
    if (swept.length > 0) isRecorded = (await fits(repository.catalogue.record(facts, swept))) || isRecorded;
    if (this.unnamedBefore !== null) {
      await this.requireLatest();
      await this.becomeLatest();
    }
    return {
      reason: reason.kind,
      backups,
      objects: unused.size,
      bytes,
      kept,
      ...(!isRecorded && backups.length + unrecorded.length > 0 && { isUnrecorded: true }),
    };
  }

  /** Returns whether a backup looks like one whose removal this full place could not record. */
  private async mayBeUnrecorded(id: number, ids: readonly number[], { kind }: RemovalReason): Promise<boolean> {
    const isPossible = kind === "request" && this.unnamedBefore !== null && id !== ids.at(-1);
    return isPossible && (await this.store.get(manifestName(id))) === null;
  }

  private async removeObjects(names: readonly string[]): Promise<void> {
    const { store } = this;
    const groups = Array.from({ length: Math.ceil(names.length / OBJECTS_PER_CHECK) }, (_, at) =>
      names.slice(at * OBJECTS_PER_CHECK, (at + 1) * OBJECTS_PER_CHECK),
    );
    await inParallel(groups, store.lanes ?? 1, async (group) => {
      await this.requireLatest();
      await store.remove(group);
    });
  }

  /**
   * Plans a rotation, and reads back the objects that a replacement has beyond each removed backup. If one that they
   * share is damaged, the removed backup could not have been restored either.
   */
  private async checkedRotation(
    ids: readonly number[],
    files: ObjectFiles,
    keep: number,
    scope: RotationScope,
  ): Promise<{ backups: number[]; kept: Kept[] }> {
    const { repository, store } = this;
    const candidates = await this.candidates(ids, files);
    const plan = planRotation(candidates, keep, scope);
    const remaining = ids.flatMap((id) => (plan.backups.includes(id) ? [] : (candidates.get(id) ?? [])));
    const read = new Set<string>();
    for (const old of plan.backups) {
      const [{ id }] = replacementsOf(candidates.get(old) as Candidate, remaining, scope);
      const shared = new Set(objectsOf(await repository.choose(old)).map(objectName));
      const damaged = await inParallel(objectsOf(await repository.choose(id)), store.lanes ?? 1, async (object) => {
        const name = objectName(object);
        if (shared.has(name) || read.has(name)) return [];
        read.add(name);
        return (await files.isIntact(object)) ? [] : name;
      });
      const name = damaged.flat().at(0);
      if (name === undefined) continue;
      const detail = `${name} of backup ${id} is damaged, so nothing is removed.`;
      return { backups: [], kept: [...plan.kept, { id, reason: "damaged", detail }] };
    }
    return plan;
  }

  private async candidates(ids: readonly number[], files: ObjectFiles): Promise<Map<number, Candidate | null>> {
    const candidates = new Map<number, Candidate | null>(ids.map((id) => [id, null]));
    for (const id of ids) {
      const manifest = await this.repository.manifest(id);
      if (manifest === null) continue;
      const { logs: _logs, ...rest } = manifest;
      candidates.set(id, { ...rest, hasAllObjects: files.hasAll(manifest) });
    }
    return candidates;
  }

  /** Stores this writer's name. If that does not fit, removing the previous name stops its writer just as well. */
  private async becomeLatest(): Promise<void> {
    const { store, repository } = this;
    this.unnamedBefore = null;
    if (await fits(store.put(WRITER, Buffer.from(this.name)))) return;
    await store.remove([WRITER]);
    this.unnamedBefore = nextIdIn(await repository.catalogue.read());
  }

  private async isLatest(): Promise<boolean> {
    const { store, unnamedBefore } = this;
    const name = await store.get(WRITER);
    if (unnamedBefore === null) return Buffer.from(name ?? []).toString() === this.name;
    // A writer that has come and gone has left no name, but a backup.
    return name === null && (await store.get(manifestName(unnamedBefore))) === null;
  }

  private async requireLatest(): Promise<void> {
    if (!(await this.isLatest())) throw this.raceFailure();
  }

  private raceFailure(): Failure {
    return new Failure(`Another program changed ${this.store.location} in the meantime.`, "Try again.");
  }
}

/**
 * Returns the facts that remove `ids` at a time. An earlier removal with a later date was made under a clock that was
 * ahead, so its day of grace begins now too.
 */
function removalFacts({ backups }: Catalogue, ids: readonly number[], removedAt: number): Catalogue {
  const isAffected = (entry: Entry): boolean =>
    ids.includes(entry.id) || (removedAt > 0 && (entry.removedAt ?? 0) > removedAt);
  const removed = backups
    .filter(({ id }) => ids.includes(id))
    .map(({ id, takenAt, chain }) => {
      const times = [takenAt ?? [], ...(chain?.spans ?? []).map(({ from, to }) => [from, to])].flat();
      return {
        first: id,
        last: id,
        from: takenAt === undefined ? 0 : Math.min(...times),
        to: times.length === 0 ? MAX_TIME_MS : Math.max(...times),
      };
    });
  return { backups: backups.filter(isAffected).map(({ id }) => ({ id, removedAt })), removed };
}

/** Removes one backup, even a damaged one or one that a rotation would keep. */
export function removeBackup({ store, clusterId }: Repository, id: number): Promise<Removal> {
  return RepositoryWriter.locked(store, clusterId, (writer) => writer.remove({ kind: "request", id }));
}

/** No backup needs the reserve, so this takes no lock. */
export function removeReserve(store: BackupStore): Promise<void> {
  return store.remove([RESERVE]);
}

export function requireOwner({ store, clusterId: owner }: Repository, clusterId: string): void {
  if (owner === clusterId) return;
  throw new Failure(
    `${store.location} holds backups of cluster ${owner}, not of ${clusterId}.`,
    "Choose another directory or prefix. A restored cluster has a new id, so it needs its own too.",
  );
}
