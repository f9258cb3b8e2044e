import {
  encodeManifest,
  type Manifest,
  objectsOf,
  parseManifest,
  type StoredObject,
  sha256Of,
} from "../../admin/backup/manifest.js";
import { Failure } from "../../admin/failure.js";
import { type BackupStore, MANIFESTS, OBJECTS, STAMP } from "./store.js";

const FORMAT = "holdfast-backup";
const VERSION = 1;
export const DAMAGE_ADVICE = "Choose another backup with --id, or make a new one with `holdfast backup create --full`.";

/** The backups of one cluster. A backup exists once its manifest is stored, which happens last. */
export class Repository {
  readonly store: BackupStore;
  readonly clusterId: string;

  private constructor(store: BackupStore, clusterId: string) {
    this.store = store;
    this.clusterId = clusterId;
  }

  static async open(store: BackupStore): Promise<Repository> {
    const bytes = await store.get(STAMP);
    if (bytes === null) {
      const advice = "Use the directory or URL that you passed to `holdfast backup create`.";
      throw new Failure(`${store.location} contains no backups: ${STAMP} is missing.`, advice);
    }
    const { format, version, clusterId } = parseStamp(bytes);
    if (format === FORMAT && typeof version === "number" && version !== VERSION) {
      throw new Failure(
        `The backups in ${store.location} have format ${version}, but this release of Holdfast reads format ${VERSION}.`,
        "Use the release that wrote them, or a newer one.",
      );
    }
    if (format !== FORMAT || version !== VERSION || typeof clusterId !== "string") {
      const advice = `Replace its text with ${stampOf("ID")}, where ID is the clusterId in a file of ${MANIFESTS}/.`;
      throw new Failure(`${STAMP} in ${store.location} is damaged.`, advice);
    }
    return new Repository(store, clusterId);
  }

  /** Opens or creates the repository of a cluster. The caller must hold the store's lock. */
  static async openFor(store: BackupStore, clusterId: string): Promise<Repository> {
    if ((await store.get(STAMP)) === null) await store.put(STAMP, Buffer.from(`${stampOf(clusterId)}\n`));
    const repository = await Repository.open(store);
    if (repository.clusterId === clusterId) return repository;
    throw new Failure(
      `${store.location} holds backups of cluster ${repository.clusterId}, not of ${clusterId}.`,
      "Choose another directory or prefix. A restored cluster has a new id, so it needs its own too.",
    );
  }

  /** Returns the ids of the backups, oldest first. */
  async ids(): Promise<number[]> {
    const names = [...(await this.store.list(MANIFESTS)).keys()];
    return names
      .flatMap((name) => /\/(\d{6,15})\.json$/.exec(name)?.[1] ?? [])
      .map(Number)
      .sort((a, b) => a - b);
  }

  /** Returns a manifest, or null if it is damaged. */
  async manifest(id: number): Promise<Manifest | null> {
    const bytes = await this.store.get(manifestName(id));
    const manifest = bytes === null ? null : parseManifest(bytes);
    return manifest?.id === id && manifest.clusterId === this.clusterId ? manifest : null;
  }

  /** Returns the manifest of a backup, by default the newest. Throws a `Failure` if it is missing or damaged. */
  async choose(wanted?: number): Promise<Manifest> {
    const { location } = this.store;
    const ids = await this.ids();
    const id = wanted ?? ids.at(-1);
    if (id === undefined) throw new Failure(`${location} contains no complete backup.`);
    if (!ids.includes(id)) throw new Failure(`${location} has no backup ${id}.`, "`holdfast backup list` shows all.");
    const manifest = await this.manifest(id);
    if (manifest === null) throw new Failure(`${manifestName(id)} in ${location} is damaged.`, DAMAGE_ADVICE);
    return manifest;
  }

  /** Stores an object. An existing copy is replaced, because it may be damaged. */
  async write(bytes: Uint8Array): Promise<StoredObject> {
    const object = { sha256: sha256Of(bytes), bytes: bytes.length };
    await this.store.put(objectName(object), bytes);
    return object;
  }

  /** Returns an object's bytes, which are valid until the next read. `what` names the object in errors. */
  async read(object: StoredObject, what: string): Promise<Uint8Array> {
    const bytes = await this.store.get(objectName(object));
    if (bytes !== null && sha256Of(bytes) === object.sha256) return bytes;
    throw new Failure(`${what}: ${objectName(object)} is ${bytes === null ? "missing" : "damaged"}.`, DAMAGE_ADVICE);
  }

  /** Returns a test for whether an object now exists with its full size. */
  async presence(): Promise<(object: StoredObject) => boolean> {
    const sizes = await this.store.list(OBJECTS);
    return (object) => sizes.get(objectName(object)) === object.bytes;
  }

  async commit(manifest: Manifest): Promise<void> {
    const isAlone = objectsOf(manifest).every(await this.presence()) && !(await this.ids()).includes(manifest.id);
    if (!isAlone) throw new Failure(`Another program changed ${this.store.location} during the backup.`, "Try again.");
    await this.store.put(manifestName(manifest.id), encodeManifest(manifest));
  }

  /** Removes the manifests of all but the newest `count` backups, and returns their ids. */
  async keep(count: number): Promise<number[]> {
    const ids = (await this.ids()).slice(0, -count);
    await this.store.remove(ids.map(manifestName));
    return ids;
  }

  /** Removes the objects that no backup needs. Does nothing while a manifest is damaged. */
  async sweep(): Promise<void> {
    const unused = await this.store.list(OBJECTS);
    for (const id of (await this.ids()).reverse()) {
      if (unused.size === 0) return;
      const manifest = await this.manifest(id);
      if (manifest === null) return;
      for (const object of objectsOf(manifest)) unused.delete(objectName(object));
    }
    await this.store.remove([...unused.keys()]);
  }
}

function stampOf(clusterId: string): string {
  return JSON.stringify({ format: FORMAT, version: VERSION, clusterId });
}

function parseStamp(bytes: Uint8Array): Record<string, unknown> {
  try {
    return JSON.parse(new TextDecoder().decode(bytes)) ?? {};
  } catch {
    // The caller reports the damage.
    return {};
  }
}

function manifestName(id: number): string {
  return `${MANIFESTS}/${String(id).padStart(6, "0")}.json`;
}

function objectName({ sha256 }: StoredObject): string {
  return `${OBJECTS}/${sha256}`;
}
