import { readFileSync, writeFileSync } from "node:fs";
import { brotliCompressSync, brotliDecompressSync } from "node:zlib";
import type { Files } from "./site.ts";

/** The commits whose backups every later release must open. The first has no continuous backups. */
export const COMMITS = ["a6e19061", "69123edb", "86ed7544", "48c057fb"];

/** What a commit's own program has written, and what it has then read. `record.ts` makes it. */
export interface Recording {
  /** The stopped node that was backed up, and the values in its partition 0 of `orders`. */
  readonly node: Files;
  readonly orders: readonly string[];
  readonly place: Files;
  readonly list: { readonly backups: readonly { readonly takenAt: number }[] };
  /** The options of some restores, with `Site.logsOf` the result. */
  readonly restores: readonly { readonly choice: readonly string[]; readonly logs: Record<string, string> }[];
  readonly continuous?: {
    /** A standby that was stopped before the last base. */
    readonly standby: Files;
    /** The place after a copy of that standby was promoted, and the result. */
    readonly promotedPlace: Files;
    readonly promoted: { readonly takenAt: number; readonly restoredClusterId: string };
    readonly promotedLogs: Record<string, string>;
  };
}

export function recordingOf(commit: string): Recording {
  return JSON.parse(brotliDecompressSync(readFileSync(fileOf(commit))).toString());
}

export function saveRecording(commit: string, recording: Recording): void {
  // A place's reserve is 64 KiB of random bytes, which nothing reads.
  const text = JSON.stringify(recording, (name, value) => (name === ".reserve" ? undefined : value));
  writeFileSync(fileOf(commit), brotliCompressSync(text));
}

function fileOf(commit: string): URL {
  return new URL(`${commit}.json.br`, import.meta.url);
}
