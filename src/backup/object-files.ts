import { type Manifest, objectsOf, type StoredObject, sha256Of } from "../admin/backup/manifest.ts";
import { Lanes } from "./lanes.ts";
import { type BackupStore, fits, OBJECTS, REPAIRS } from "./store.ts";

export function objectName({ sha256 }: StoredObject): string {
  return `${OBJECTS}/${sha256}`;
}

/**
 * One listing of the files that hold the backups' objects. No file is replaced. If an object's file is damaged or lost,
 * `repairs/SHA256.N` follows it: an empty file records that the previous one is damaged, and any other is a new copy.
 */
export class ObjectFiles {
  /** The size of each object's newest file, by the object's name. */
  readonly sizes: Map<string, number>;
  private readonly store: BackupStore;
  private readonly readLanes: Lanes;
  /** The files in `repairs/`, oldest first, by the name of their object. */
  private readonly repairs = new Map<string, string[]>();
  /** The objects that `has` did not find. */
  private readonly lost = new Set<string>();
  /** Two partitions may have the same bytes. */
  private readonly writes = new Map<string, Promise<void>>();

  private constructor(store: BackupStore, originals: Map<string, number>, repairs: Map<string, number>) {
    this.store = store;
    this.readLanes = new Lanes(store);
    this.sizes = originals;
    for (const [file, size] of [...repairs].sort(([a], [b]) => numberOf(a) - numberOf(b))) this.add(file, size);
  }

  static async list(store: BackupStore): Promise<ObjectFiles> {
    return new ObjectFiles(store, await store.list(OBJECTS), await store.list(REPAIRS));
  }

  /** Returns whether an object exists with its full size, and is not known to be damaged. */
  has(object: StoredObject): boolean {
    const isPresent = this.sizes.get(objectName(object)) === object.bytes;
    if (!isPresent) this.lost.add(object.sha256);
    return isPresent;
  }

  hasAll(manifest: Manifest): boolean {
    return objectsOf(manifest).every((object) => this.has(object));
  }

  /** Returns the names of an object's files, oldest first. */
  filesOf(name: string): string[] {
    return [name, ...(this.repairs.get(name) ?? [])];
  }

  /** Reads an object back. If it is damaged, records that for all later writers and readers. */
  async isIntact(object: StoredObject): Promise<boolean> {
    if (!this.has(object)) return false;
    const name = objectName(object);
    const sha256 = await this.readLanes.use(object.bytes, async (memory) => {
      const bytes = await this.store.get(this.filesOf(name).at(-1) as string, memory);
      return bytes === null ? null : sha256Of(bytes);
    });
    if ((sha256 ?? sha256Of("")) === object.sha256) return true;
    this.sizes.set(name, 0);
    // A full place must still be freed, and the next rotation would read the object again.
    if (sha256 !== null) await fits(this.repair(object, new Uint8Array(0)));
    return false;
  }

  /** Stores an object, unless the place has an intact copy. */
  async write(bytes: Uint8Array): Promise<StoredObject> {
    const { object, stored } = this.startWrite(bytes);
    await stored;
    return object;
  }

  /** Like `write`, but names the object immediately. `bytes` must not change until it is stored. */
  startWrite(bytes: Uint8Array): { object: StoredObject; stored: Promise<void> } {
    const object = { sha256: sha256Of(bytes), bytes: bytes.length };
    return { object, stored: this.writes.getOrInsertComputed(object.sha256, () => this.ensure(object, bytes)) };
  }

  private async ensure(object: StoredObject, bytes: Uint8Array): Promise<void> {
    const name = objectName(object);
    if (!this.sizes.has(name) && !this.lost.has(object.sha256)) {
      await this.store.put(name, bytes);
      this.sizes.set(name, bytes.length);
    } else if (!(await this.isIntact(object))) await this.repair(object, bytes);
  }

  private async repair(object: StoredObject, bytes: Uint8Array): Promise<void> {
    const last = this.repairs.get(objectName(object))?.at(-1);
    const file = `${REPAIRS}/${object.sha256}.${numberOf(last ?? "") + 1}`;
    if (await this.store.putNew(file, bytes)) return this.add(file, bytes.length);
    // The listing lacked the file, or the request was repeated.
    this.add(file, (await this.store.get(file))?.length ?? 0);
    if (bytes.length > 0) await this.ensure(object, bytes);
  }

  private add(file: string, size: number): void {
    const sha256 = /\/([0-9a-f]{64})\.\d+$/.exec(file)?.[1];
    // A killed writer may have left another file, which then counts as an object that nothing needs.
    const name = sha256 === undefined ? file : objectName({ sha256, bytes: size });
    if (sha256 !== undefined) this.repairs.getOrInsert(name, []).push(file);
    this.sizes.set(name, size);
  }
}

/** Returns an intact copy of an object from `repairs/`; null if there is none. */
export async function readRepaired(store: BackupStore, object: StoredObject): Promise<Uint8Array | null> {
  for (const [file, size] of await store.list(REPAIRS)) {
    const bytes = size === object.bytes && file.includes(object.sha256) ? await store.get(file) : null;
    if (bytes !== null && sha256Of(bytes) === object.sha256) return bytes;
  }
  return null;
}

function numberOf(file: string): number {
  return Number(/\.(\d+)$/.exec(file)?.[1] ?? 0);
}
