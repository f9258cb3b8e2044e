import { randomUUID } from "node:crypto";
import { encodeManifest, type Manifest, objectsOf } from "../admin/backup/manifest.ts";
import { assert } from "../core/base/assert.ts";
import { Failure } from "../runtime/failure.ts";
import { ObjectFiles, objectName } from "./object-files.ts";
import { inParallel } from "./parallel.ts";
import { manifestName, ownerOfManifests, Repository, stampOf } from "./repository.ts";
import {
  type Candidate,
  type Kept,
  planRotation,
  type RotationScope,
  replacementsOf,
  SINGLE_BACKUPS,
} from "./rotation.ts";
import { type Expiry, expiryScope, unusedRounds } from "./rounds/expiry.ts";
import { baseOfChain, type Chain, chainName } from "./rounds/round.ts";
import { Timeline } from "./rounds/timeline.ts";
import { type BackupStore, FULL_ADVICE, fits, PlaceFull, RESERVE, RETIRED, STAMP } from "./store.ts";

/** The object that names the latest writer. A writer that was paused beyond its lease finds another name there. */
const WRITER = ".latest-writer";
/** Number of objects that are removed after each check that no other writer has started. */
const OBJECTS_PER_CHECK = 100;
/** Time for which retired objects stay, because a restore may still be reading them, in ms. */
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
    if ((await store.get(STAMP)) === null && (await ownerOfManifests(store)) === null)
      await store.put(STAMP, Buffer.from(`${stampOf(clusterId)}\n`));
    const writer = new RepositoryWriter(await Repository.open(store));
    requireOwner(writer.repository, clusterId);
    if (writer.repository.lacksStamp) await fits(writer.record(await writer.repository.ids()));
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
    const ids = await repository.ids();
    const files = await ObjectFiles.list(this.store);
    if (!files.hasAll(manifest) || ids.includes(manifest.id)) throw this.raceFailure();
    await this.requireLatest();
    const [name, bytes] = [manifestName(manifest.id), encodeManifest(manifest)];
    await this.store.putNew(name, bytes);
    // If the request was delayed beyond the lease, another backup may have taken the number.
    if (Buffer.compare((await this.store.get(name)) ?? new Uint8Array(0), bytes) !== 0) throw this.raceFailure();
    await this.record([...ids, manifest.id]);
  }

  /**
   * Removes the backups that `reason` allows, and the objects that no other backup needs. No other code removes either.
   * While a manifest is damaged or missing, its objects are unknown, so all objects stay. It needs no free space.
   */
  async remove(reason: RemovalReason): Promise<Removal> {
    const { repository, store } = this;
    // The objects are listed first, so that the manifests of all that are in use can be read afterwards.
    const files = await ObjectFiles.list(store);
    const ids = (await repository.ids()).filter((id) => !reason.unrecorded?.includes(id));
    const graceFromMs = reason.kind === "request" || reason.isFull ? Number.POSITIVE_INFINITY : reason.nowMs;
    const { spared, expired, bases } = await this.retired(graceFromMs);
    const timeline = await Timeline.read(repository, bases);
    const newestBase = timeline.head.round?.chain.base ?? 0;
    let plan: Pick<Removal, "backups" | "kept"> = { backups: [], kept: [] };
    if (reason.kind === "request") plan = { backups: ids.filter((id) => id === reason.id), kept: [] };
    if (reason.kind === "rotation") plan = await this.checkedRotation(ids, files, reason.keep, SINGLE_BACKUPS);
    if (reason.kind === "expiry") plan = await this.checkedRotation(ids, files, 1, expiryScope(timeline, reason));
    const { backups, kept } = plan;
    if (backups.includes(newestBase))
      throw new Failure(
        `Backup ${newestBase} is the base of the newest moments.`,
        "It can be removed once `holdfast backup run` has made the next base.",
      );
    const remaining = ids.filter((id) => !backups.includes(id));
    const unused = new Map(files.sizes);
    for (const id of remaining.toReversed()) {
      if (unused.size === 0) break;
      const manifest = await repository.manifest(id);
      if (manifest !== null) for (const object of objectsOf(manifest)) unused.delete(objectName(object));
      else if (reason.kind !== "request" || id === newestBase || !(await this.mayBeUnrecorded(id, ids))) unused.clear();
    }
    let isRecorded = !reason.unrecorded?.length;
    if (backups.length > 0) {
      assert(reason.kind === "request" || remaining.length > 0, "only a request may remove the last backup");
      await this.requireLatest();
      const retiredMs = Math.max(graceFromMs, reason.takenAt ?? 0);
      if (Number.isFinite(retiredMs) && !(await fits(this.retire(backups, unused, retiredMs, spared))))
        return this.remove({ ...reason, isFull: true });
      isRecorded = await fits(this.record(remaining));
      await store.remove(backups.map(manifestName));
    }
    for (const name of spared) unused.delete(name);
    // A damaged summary may need any round.
    const chains = (timeline.damaged.length > 0 ? [] : timeline.chains).filter(
      ({ base }) => base < newestBase && !remaining.includes(base) && !spared.has(chainName(base)),
    );
    for (const [name, size] of await unusedRounds(timeline, chains)) unused.set(name, size);
    await this.removeObjects([...unused.keys()].flatMap((name) => files.filesOf(name)));
    // Without its summary, the rounds of a chain that outlasted a later base would count as that base's lost rounds.
    const hasOutlasted = (chain: Chain): boolean =>
      timeline.chains.some(({ base, last }) => base > chain.base && last < chain.last && remaining.includes(base));
    const summaries = chains.filter((chain) => !hasOutlasted(chain)).map(({ base }) => chainName(base));
    await this.removeObjects([...summaries, ...expired]);
    const bytes = [...unused.values()].reduce((sum, size) => sum + size, 0);
    if (this.unnamedBefore !== null || !isRecorded) {
      await this.requireLatest();
      isRecorded ||= await fits(this.record(remaining));
      await this.becomeLatest();
    }
    return {
      reason: reason.kind,
      backups,
      objects: unused.size,
      bytes,
      kept,
      ...(!isRecorded && { isUnrecorded: true }),
    };
  }

  /** Returns whether a backup looks like one whose removal this full place could not record. */
  private async mayBeUnrecorded(id: number, ids: readonly number[]): Promise<boolean> {
    return this.unnamedBefore !== null && id !== ids.at(-1) && (await this.store.get(manifestName(id))) === null;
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

  /** Lists the objects that only these backups need, and adds their names to `spared`. */
  private async retire(
    ids: readonly number[],
    unused: ReadonlyMap<string, number>,
    nowMs: number,
    spared: Set<string>,
  ): Promise<void> {
    const names = new Set<string>();
    for (const id of ids) {
      const manifest = await this.repository.choose(id);
      for (const name of objectsOf(manifest).map(objectName)) if (unused.has(name)) names.add(name);
      // The summary stands for its rounds.
      if (manifest.isBase) names.add(chainName(id));
    }
    if (names.size > 0)
      await this.store.put(`${RETIRED}/${Math.round(nowMs)}-${ids[0]}.txt`, Buffer.from([...names].join("\n")));
    for (const name of names) spared.add(name);
  }

  /** Returns the retired objects that must stay, the lists whose time is over, and the bases that any list names. */
  private async retired(nowMs: number): Promise<{ spared: Set<string>; expired: string[]; bases: number[] }> {
    const lists = [...(await this.repository.retiredLists())];
    const isOver = (list: string): boolean => Number(/\/(\d+)-\d+\.txt$/.exec(list)?.[1]) + GRACE_MS <= nowMs;
    return {
      spared: new Set(lists.flatMap(([list, names]) => (isOver(list) ? [] : names))),
      expired: lists.map(([list]) => list).filter(isOver),
      bases: lists.flatMap(([, names]) => names.flatMap((name) => baseOfChain(name) ?? [])),
    };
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

  private record(ids: readonly number[]): Promise<void> {
    return this.store.put(STAMP, Buffer.from(`${stampOf(this.repository.clusterId, ids)}\n`));
  }

  /** Stores this writer's name. If that does not fit, removing the previous name stops its writer just as well. */
  private async becomeLatest(): Promise<void> {
    const { store, repository } = this;
    this.unnamedBefore = null;
    if (await fits(store.put(WRITER, Buffer.from(this.name)))) return;
    await store.remove([WRITER]);
    this.unnamedBefore = ((await repository.ids()).at(-1) ?? 0) + 1;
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
