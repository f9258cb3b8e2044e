import { type StoredObject, sha256Of } from "../../admin/backup/manifest.ts";

export const PART_BYTES = 8 * 1024 * 1024;
const MAX_UPLOADS = 2;

export type Placement = readonly [part: number, position: number, bytes: number];

/** Packs the batches of a round into objects, and uploads each while the next is filled. */
export class Parts {
  private readonly put: (part: StoredObject, bytes: Uint8Array) => Promise<void>;
  private readonly spare: Uint8Array[];
  private readonly stored: StoredObject[] = [];
  private readonly uploads = new Set<Promise<void>>();
  private readonly errors: unknown[] = [];
  private buffer: Uint8Array | null = null;
  private length = 0;

  /** `spare` has the buffers that rounds reuse. */
  constructor(put: Parts["put"], spare: Uint8Array[]) {
    this.put = put;
    this.spare = spare;
  }

  add(batch: Uint8Array): Placement {
    if (this.length + batch.length > PART_BYTES) this.upload();
    this.buffer ??=
      batch.length > PART_BYTES ? new Uint8Array(batch.length) : (this.spare.pop() ?? new Uint8Array(PART_BYTES));
    this.buffer.set(batch, this.length);
    this.length += batch.length;
    return [this.stored.length, this.length - batch.length, batch.length];
  }

  /** Waits until at most `limit` uploads are running. */
  async drain(limit = MAX_UPLOADS - 1): Promise<void> {
    while (this.uploads.size > limit) await Promise.race(this.uploads);
    if (this.errors.length > 0) throw this.errors[0];
  }

  /** A small round has only a `body`, which is valid until the next round begins. */
  async finish(): Promise<{ parts: StoredObject[]; body: Uint8Array }> {
    if (this.stored.length > 0) this.upload();
    await this.drain(0);
    if (this.buffer?.length === PART_BYTES) this.spare.push(this.buffer);
    return { parts: this.stored, body: this.buffer?.subarray(0, this.length) ?? new Uint8Array(0) };
  }

  private upload(): void {
    const { buffer, length } = this;
    if (buffer === null) return;
    [this.buffer, this.length] = [null, 0];
    const bytes = buffer.subarray(0, length);
    const part = { sha256: sha256Of(bytes), bytes: length };
    this.stored.push(part);
    const upload: Promise<void> = this.put(part, bytes)
      .catch((error: unknown) => void this.errors.push(error))
      .then(() => {
        this.uploads.delete(upload);
        if (buffer.length === PART_BYTES) this.spare.push(buffer);
      });
    this.uploads.add(upload);
  }
}
