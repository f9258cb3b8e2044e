import type { ChunkDraft, ChunkUploads } from "../admin/backup/log-copy.ts";
import type { Lanes } from "./lanes.ts";
import type { ObjectFiles } from "./object-files.ts";

/** Stores chunks in the background, so that even one partition is not copied at the pace of single requests. */
export class Uploads implements ChunkUploads {
  private readonly files: ObjectFiles;
  private readonly lanes: Lanes;
  private readonly onStart: (bytes: number) => void;
  private readonly running = new Set<Promise<void>>();
  private readonly errors: unknown[] = [];

  /** All logs share `lanes`. `onStart` is called with the size of each chunk. */
  constructor(files: ObjectFiles, lanes: Lanes, onStart: (bytes: number) => void) {
    this.files = files;
    this.lanes = lanes;
    this.onStart = onStart;
  }

  async startChunk(bytes: number): Promise<ChunkDraft> {
    const { lanes, running, errors } = this;
    const memory = await lanes.take(bytes);
    const discard = (): void => lanes.release(memory);
    if (errors.length > 0) {
      discard();
      throw errors[0];
    }
    const store: ChunkDraft["store"] = (length) => {
      this.onStart(length);
      const { object, stored } = this.files.startWrite(memory.subarray(0, length));
      const upload: Promise<void> = stored
        .catch((error: unknown) => void errors.push(error))
        .finally(() => {
          running.delete(upload);
          discard();
        });
      running.add(upload);
      return object;
    };
    return { memory, store, discard };
  }

  async flush(): Promise<void> {
    await Promise.all(this.running);
    if (this.errors.length > 0) throw this.errors[0];
  }
}
