import { readFileSync } from "node:fs";
import { CachedScript } from "./code-cache.js";

export type Program = typeof import("./serve-node.js");

/** Exit code of the snapshot's builder if no broker has saved its code yet. */
export const NO_CACHED_CODE = 75;

export interface BundledProgram {
  readonly exports: Program;
  /** Whether the program runs from code that an earlier process compiled. */
  readonly isCached: boolean;
  /** Saves the program's compiled code for the next start. */
  save(): void;
}

/** Returns the key of the global property in which a startup snapshot has the program at `path`. */
export function snapshotKey(path: string): symbol {
  return Symbol.for(`holdfast.program ${path}`);
}

/** Runs the CommonJS bundle of the broker's program, from cached code if there is any. */
export function runBundle(path: string, require: (name: string) => unknown): BundledProgram {
  const head = Buffer.from('(function (exports, require, module, __filename) { "use strict";\n');
  const script = new CachedScript(path, Buffer.concat([head, readFileSync(path), Buffer.from("\n})")]));
  const module = { exports: {} };
  (script.run() as (...scope: unknown[]) => void)(module.exports, require, module, path);
  return { exports: module.exports as Program, isCached: script.isCached, save: () => script.save("start") };
}
