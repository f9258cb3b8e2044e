import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { runProgram } from "../../src/cluster/engines/kafka.js";
import { repositoryRoot } from "../../test/support/repository.js";

/** The library in syncs.c, which counts syncs and can emulate a slow disk, for Node and the JVM alike. */
export interface SyncLibrary {
  /** Environment variables that load the library into a process. */
  readonly environment: Readonly<Record<string, string>>;
  /** Returns the number of syncs that all those processes have started. */
  count(): number;
}

/**
 * Builds the library in `folder`. Returns the reason if it cannot be built. `syncMs` is the duration of an emulated
 * sync, or null for the real disk.
 */
export async function buildSyncLibrary(folder: string, syncMs: number | null): Promise<SyncLibrary | string> {
  if (process.platform !== "linux") return `it needs Linux, and this is ${process.platform}`;
  const [library, counter] = [join(folder, "syncs.so"), join(folder, "count")];
  const source = join(repositoryRoot(), "bench", "keyed", "syncs.c");
  const { code, output } = await runProgram("cc", ["-O2", "-shared", "-fPIC", "-o", library, source]);
  if (code === null) return "it needs a C compiler, and cc is not on the PATH";
  if (code !== 0) return `cc exited with code ${code}: ${output.trim()}`;
  writeFileSync(counter, new Uint8Array(8));
  return {
    environment: { LD_PRELOAD: library, BENCH_SYNC_COUNTER: counter, BENCH_SYNC_MS: String(syncMs ?? 0) },
    count: () => Number(readFileSync(counter).readBigInt64LE()),
  };
}
