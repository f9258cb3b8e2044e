import { type Manifest, parseManifest, type StoredObject, sha256Of } from "../admin/backup/manifest.ts";
import type { MetadataImage } from "../core/metadata/image.ts";
import { imageFromSnapshot } from "../core/metadata/snapshot.ts";
import { ProtocolError } from "../core/protocol/protocol-error.ts";
import { decodeBootstrap } from "../core/server/bootstrap-file.ts";
import { NodeCompression } from "../runtime/codecs/compression.ts";
import { Failure } from "../runtime/failure.ts";
import { liveIn } from "./catalogue/catalogue.ts";
import { CatalogueStore } from "./catalogue/catalogue-store.ts";
import { readStamp } from "./catalogue/stamp.ts";
import { objectName, readRepaired } from "./object-files.ts";
import { unseal } from "./rounds/round.ts";
import { type BackupStore, CATALOGUE, MANIFESTS, manifestName, STAMP } from "./store.ts";

export const DAMAGE_ADVICE = "Choose another backup with --id, or make a new one with `holdfast backup create --full`.";

/** Thrown if an object cannot be used. `what` names what needs it. */
export class Damage extends Failure {
  readonly object: string;
  readonly state: "missing" | "damaged" | "damaged or missing" | "foreign";

  constructor(object: string, state: Damage["state"], what = "") {
    super(`${what && `${what}: `}${object} is ${state === "foreign" ? "from another backup" : state}.`, DAMAGE_ADVICE);
    this.object = object;
    this.state = state;
  }
}

/** The backups of one cluster. A backup exists once its manifest is stored, which happens last. */
export class Repository {
  readonly store: BackupStore;
  readonly clusterId: string;
  readonly catalogue: CatalogueStore = new CatalogueStore(this);

  private constructor(store: BackupStore, clusterId: string) {
    this.store = store;
    this.clusterId = clusterId;
  }

  /** Without an intact stamp, the cluster's id comes from the other files. */
  static async open(store: BackupStore): Promise<Repository> {
    const stamp = await readStamp(store);
    const owner = "clusterId" in stamp ? stamp.clusterId : await ownerOfFiles(store);
    if (owner !== null) return new Repository(store, owner);
    const advice = "Use the directory or URL that you passed to `holdfast backup create` or `run`.";
    throw new Failure(`${store.location} contains no backups: ${STAMP} is ${stamp.state}.`, advice);
  }

  /** Returns the ids of the backups, oldest first. */
  async ids(): Promise<number[]> {
    return liveIn(await this.catalogue.read()).map(({ id }) => id);
  }

  /** Like `ids`, but throws a `Failure` if `id` is not among them. */
  async requireId(id: number): Promise<number[]> {
    const ids = await this.ids();
    if (ids.includes(id)) return ids;
    throw new Failure(`${this.store.location} has no backup ${id}.`, "`holdfast backup list` shows all.");
  }

  /** Returns a manifest, or null if it is damaged or missing. */
  async manifest(id: number): Promise<Manifest | null> {
    const bytes = await this.store.get(manifestName(id));
    const manifest = bytes === null ? null : parseManifest(bytes);
    return manifest?.id === id && manifest.clusterId === this.clusterId ? manifest : null;
  }

  /** Returns the manifest of a backup, by default the newest. Throws a `Failure` if it is missing or damaged. */
  async choose(wanted?: number): Promise<Manifest> {
    const { location } = this.store;
    const id = wanted ?? (await this.ids()).at(-1);
    if (id === undefined) throw new Failure(`${location} contains no complete backup.`);
    const manifest = await this.manifest(id);
    if (manifest === null)
      throw new Failure(`${manifestName(id)} in ${location} is damaged or missing.`, DAMAGE_ADVICE);
    return manifest;
  }

  /** Returns an object's bytes, which may be in `memory`. Throws a `Damage`. */
  async read(
    object: StoredObject,
    what: string,
    { name = objectName(object), memory }: { name?: string; memory?: Uint8Array } = {},
  ): Promise<Uint8Array> {
    const bytes = await this.store.get(name, memory);
    if (bytes !== null && sha256Of(bytes) === object.sha256) return bytes;
    const repaired = name === objectName(object) ? await readRepaired(this.store, object) : null;
    if (repaired !== null) return repaired;
    throw new Damage(name, bytes === null ? "missing" : "damaged", what);
  }

  /** Returns the metadata of a backup. */
  async image(manifest: Manifest): Promise<MetadataImage> {
    return decodeImage(await this.read(manifest.metadata, "The metadata"), manifest);
  }
}

/** Returns the cluster id in a place's catalogue, or else in its newest intact manifest; null if it has neither. */
export async function ownerOfFiles(store: BackupStore): Promise<string | null> {
  for (const folder of [CATALOGUE, MANIFESTS]) {
    for (const name of [...(await store.list(folder)).keys()].sort().reverse()) {
      const bytes = (await store.get(name)) ?? new Uint8Array(0);
      const found = folder === MANIFESTS ? parseManifest(bytes) : unseal<{ clusterId: string }>(bytes, () => true);
      if (typeof found?.clusterId === "string") return found.clusterId;
    }
  }
  return null;
}

export function decodeImage(bytes: Uint8Array, { id, release }: Manifest): MetadataImage {
  try {
    // The image keeps views of its bytes.
    return imageFromSnapshot(decodeBootstrap(new Uint8Array(bytes), { compression: new NodeCompression() }), 0, 0);
  } catch (error) {
    if (!(error instanceof ProtocolError)) throw error;
    const advice = `Use Holdfast ${release}, which wrote it, or a newer release.`;
    throw new Failure(`The metadata of backup ${id} cannot be read: ${error.message}.`, advice);
  }
}
