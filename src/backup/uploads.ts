import type { StoredObject } from "../admin/backup/manifest.ts";
import type { ObjectFiles } from "./object-files.ts";

/** Stores several objects at a time, so that even one partition is not copied at the pace of single requests. */
export class Uploads {
  private readonly files: ObjectFiles;
  private readonly lanes: number;
  private readonly running = new Set<Promise<void>>();
  private readonly errors: unknown[] = [];

  constructor(files: ObjectFiles, lanes: number) {
    this.files = files;
    this.lanes = lanes;
  }

  /** Resolves when `bytes` may be reused. The object is stored once `flush` has resolved. Throws an earlier one's error. */
  async write(bytes: Uint8Array): Promise<StoredObject> {
    const { running, errors } = this;
    if (this.lanes === 1) return this.files.write(bytes);
    while (running.size >= this.lanes) await Promise.race(running);
    if (errors.length > 0) throw errors[0];
    const { object, stored } = this.files.startWrite(new Uint8Array(bytes));
    const upload: Promise<void> = stored
      .catch((error: unknown) => void errors.push(error))
      .finally(() => running.delete(upload));
    running.add(upload);
    return object;
  }

  /** Waits for all objects, and throws the first error. */
  async flush(): Promise<void> {
    await Promise.all(this.running);
    if (this.errors.length > 0) throw this.errors[0];
  }
}
