import type { BackupStore } from "../../src/backup/store.ts";

/** Keeps backups in memory, and lets a test act in the middle of one. */
export class MemoryStore implements BackupStore {
  readonly location = "memory";
  readonly objects = new Map<string, Uint8Array>();
  beforePut: (name: string, bytes: Uint8Array) => Promise<void> | void = () => undefined;

  /** Runs `action` once, when the next backup has taken its cut and stores its first records. */
  interject(action: () => Promise<void> | void): void {
    this.beforePut = (name) => {
      if (!name.startsWith("objects/")) return;
      this.beforePut = () => undefined;
      return action();
    };
  }

  async list(folder: string): Promise<Map<string, number>> {
    const inside = [...this.objects].filter(([name]) => name.startsWith(`${folder}/`));
    return new Map(inside.map(([name, bytes]) => [name, bytes.length]));
  }

  async get(name: string): Promise<Uint8Array | null> {
    return this.objects.get(name) ?? null;
  }

  async put(name: string, bytes: Uint8Array): Promise<void> {
    await this.beforePut(name, bytes);
    this.objects.set(name, new Uint8Array(bytes));
  }

  async putNew(name: string, bytes: Uint8Array): Promise<boolean> {
    await this.beforePut(name, bytes);
    if (this.objects.has(name)) return false;
    this.objects.set(name, new Uint8Array(bytes));
    return true;
  }

  async remove(names: readonly string[]): Promise<void> {
    for (const name of names) this.objects.delete(name);
  }

  async lock(): Promise<() => Promise<void>> {
    return async () => undefined;
  }
}
