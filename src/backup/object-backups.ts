import type { Failure } from "../runtime/failure.ts";
import type { ObjectStore } from "../runtime/objects/object-store.ts";
import type { BackupStore } from "./store.ts";

/** Other names are not ours. */
export const PLAIN_NAME = /^\w[\w.-]*$/;

/** Backups in an object store. Each kind of store excludes other writers in its own way. */
export abstract class ObjectBackups<Objects extends ObjectStore> implements BackupStore {
  readonly location: string;
  protected readonly objects: Objects;

  constructor(objects: Objects) {
    this.location = objects.location;
    this.objects = objects;
  }

  async list(folder: string): Promise<Map<string, number>> {
    const sizes = await this.at(folder, () => this.objects.list(folder).catch(ignoreMissingPlace));
    const own = [...(sizes ?? [])].filter(([name]) => PLAIN_NAME.test(name));
    return new Map(own.map(([name, size]) => [`${folder}/${name}`, size]));
  }

  get(name: string, memory?: Uint8Array): Promise<Uint8Array | null> {
    return this.at(name, () => this.objects.get(name, memory).catch(ignoreMissingPlace));
  }

  put(name: string, bytes: Uint8Array): Promise<void> {
    return this.at(name, () => this.objects.put(name, bytes));
  }

  putNew(name: string, bytes: Uint8Array): Promise<boolean> {
    return this.at(name, () => this.objects.create(name, bytes));
  }

  remove(names: readonly string[]): Promise<void> {
    return this.at("", () => this.objects.remove(names));
  }

  abstract lock(): Promise<() => Promise<void>>;

  protected abstract explain(error: unknown, name: string): Failure;

  /** Runs an operation on the object or folder `name`. Throws a `Failure`. */
  protected async at<R>(name: string, operation: () => Promise<R>): Promise<R> {
    try {
      return await operation();
    } catch (error) {
      throw this.explain(error, name);
    }
  }
}

/** A directory does not exist before its first backup. */
function ignoreMissingPlace(error: NodeJS.ErrnoException): null {
  if (error.code !== "ENOENT" || error.syscall !== "access") throw error;
  return null;
}
