import { type Manifest, parseManifest, type StoredObject, sha256Of } from "../admin/backup/manifest.ts";
import type { MetadataImage } from "../core/metadata/image.ts";
import { imageFromSnapshot } from "../core/metadata/snapshot.ts";
import { ProtocolError } from "../core/protocol/protocol-error.ts";
import { decodeBootstrap } from "../core/server/bootstrap-file.ts";
import { NodeCompression } from "../runtime/codecs/compression.ts";
import { Failure } from "../runtime/failure.ts";
import { objectName, readRepaired } from "./object-files.ts";
import { inParallel } from "./parallel.ts";
import { baseOfChain, CHAINS, chainName } from "./rounds/round.ts";
import { type BackupStore, MANIFESTS, RETIRED, STAMP } from "./store.ts";

const FORMAT = "holdfast-backup";
const VERSION = 1;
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
  /** Whether the stamp was missing, so that the cluster's id comes from a manifest. */
  readonly lacksStamp: boolean;

  private constructor(store: BackupStore, clusterId: string, lacksStamp = false) {
    this.lacksStamp = lacksStamp;
    this.store = store;
    this.clusterId = clusterId;
  }

  static async open(store: BackupStore): Promise<Repository> {
    const bytes = await store.get(STAMP);
    if (bytes === null) {
      const owner = await ownerOfManifests(store);
      if (owner !== null) return new Repository(store, owner, true);
      const advice = "Use the directory or URL that you passed to `holdfast backup create` or `run`.";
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

  /** Returns the ids of the backups, oldest first. The stamp has them too, so that an incomplete listing hides none. */
  async ids(): Promise<number[]> {
    const { store } = this;
    const names = [...(await store.list(MANIFESTS)).keys()];
    const listed = names.flatMap((name) => /\/(\d{6,15})\.json$/.exec(name)?.[1] ?? []).map(Number);
    const { backups } = parseStamp((await store.get(STAMP)) ?? new Uint8Array(0));
    const recorded: number[] = Array.isArray(backups)
      ? backups.filter((id) => Number.isSafeInteger(id) && id > 0)
      : await this.summarizedBases();
    const unlisted = await this.withoutRemovedBases(recorded.filter((id) => !listed.includes(id)));
    const ids = [...new Set([...listed, ...unlisted])].sort((a, b) => a - b);
    // A writer may have died between a manifest and the stamp.
    for (let id = (ids.at(-1) ?? 0) + 1; (await store.get(manifestName(id))) !== null; id++) ids.push(id);
    return ids;
  }

  /** Returns the names in each list of retired objects, by the list's name. */
  async retiredLists(): Promise<Map<string, string[]>> {
    const { store } = this;
    const lists = new Map<string, string[]>();
    await inParallel([...(await store.list(RETIRED)).keys()], store.lanes ?? 1, async (list) => {
      lists.set(list, new TextDecoder().decode((await store.get(list)) ?? undefined).split("\n"));
    });
    return lists;
  }

  /** Stands in for the ids of a lost stamp, so that a base which is lost too is noticed, and keeps its number. */
  private async summarizedBases(): Promise<number[]> {
    const names = [...(await this.store.list(CHAINS)).keys()];
    return names.flatMap((name) => baseOfChain(name) ?? []);
  }

  /** Leaves out the bases that a rotation has removed. Their summaries stay, and a delayed writer's stamp names them. */
  private async withoutRemovedBases(ids: readonly number[]): Promise<number[]> {
    const retired = ids.length === 0 ? [] : [...(await this.retiredLists()).values()].flat();
    const kept: number[] = [];
    for (const id of ids)
      if (!retired.includes(chainName(id)) || (await this.store.get(manifestName(id))) !== null) kept.push(id);
    return kept;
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
    const ids = await (wanted === undefined ? this.ids() : this.requireId(wanted));
    const id = wanted ?? ids.at(-1);
    if (id === undefined) throw new Failure(`${location} contains no complete backup.`);
    const manifest = await this.manifest(id);
    if (manifest === null)
      throw new Failure(`${manifestName(id)} in ${location} is damaged or missing.`, DAMAGE_ADVICE);
    return manifest;
  }

  /** Returns an object's bytes. Throws a `Damage`. */
  async read(object: StoredObject, what: string, name = objectName(object)): Promise<Uint8Array> {
    const bytes = await this.store.get(name);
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

/** Returns the cluster id in a place's newest intact manifest; null if it has none. */
export async function ownerOfManifests(store: BackupStore): Promise<string | null> {
  for (const name of [...(await store.list(MANIFESTS)).keys()].sort().reverse()) {
    const bytes = /\/\d{6,15}\.json$/.test(name) ? await store.get(name) : null;
    const manifest = bytes && parseManifest(bytes);
    if (manifest !== null) return manifest.clusterId;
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

export function stampOf(clusterId: string, backups?: readonly number[]): string {
  return JSON.stringify({ format: FORMAT, version: VERSION, clusterId, backups });
}

function parseStamp(bytes: Uint8Array): Record<string, unknown> {
  try {
    return JSON.parse(new TextDecoder().decode(bytes)) ?? {};
  } catch {
    // The caller reports the damage.
    return {};
  }
}

export function manifestName(id: number): string {
  return `${MANIFESTS}/${String(id).padStart(6, "0")}.json`;
}
