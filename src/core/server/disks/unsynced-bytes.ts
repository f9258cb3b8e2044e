/** Time after which the operating system has written a file's data without being asked, in ms. Linux takes 30 s. */
const WRITEBACK_MS = 120_000;

/** Estimates how much a sync of each file has to write. It goes by path, because files are closed and reopened. */
export class UnsyncedBytes {
  private readonly files = new Map<string, { bytes: number; writtenMs: number }>();
  private expiredMs = 0;

  of(path: string): number {
    return this.files.get(path)?.bytes ?? 0;
  }

  add(path: string, bytes: number, nowMs: number): void {
    const file = this.files.get(path);
    if (file === undefined) this.files.set(path, { bytes, writtenMs: nowMs });
    else {
      file.bytes += bytes;
      file.writtenMs = nowMs;
    }
  }

  subtract(path: string, bytes: number): void {
    const file = this.files.get(path);
    if (file !== undefined) file.bytes = Math.max(0, file.bytes - bytes);
  }

  /** Forgets the files that have not been written for long, which includes those that were removed or renamed. */
  expire(nowMs: number): void {
    if (nowMs - this.expiredMs < WRITEBACK_MS) return;
    this.expiredMs = nowMs;
    for (const [path, { writtenMs }] of this.files) if (nowMs - writtenMs >= WRITEBACK_MS) this.files.delete(path);
  }
}
