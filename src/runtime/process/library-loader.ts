import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { CachedScript } from "./code-cache.js";
import { type ModuleFunction, scriptOfModule } from "./module-script.js";

// Loads the ES modules in dist/lib from cached code, which takes a fraction of the time that Node's own
// loader needs. See docs/decisions/0007-bundle-the-broker-into-one-file.md.

const require = createRequire(import.meta.url);
const scripts = new Map<string, CachedScript>();
const loaded = new Map<string, Record<string, unknown>>();

/** Returns the exports of the module at `path`. Runs the module only the first time. */
export function load(path: string): Record<string, unknown> {
  const exports = loaded.get(path) ?? run(path);
  loaded.set(path, exports);
  return exports;
}

/** Runs the module at `path`, even if it has run before, and returns its exports. */
export function run(path: string): Record<string, unknown> {
  const script = scripts.get(path) ?? new CachedScript(path, scriptOfModule(readFileSync(path)));
  scripts.set(path, script);
  const loadOwn = (specifier: string): unknown => load(join(dirname(path), specifier));
  const importLater = async (specifier: string): Promise<unknown> => {
    if (!specifier.startsWith(".")) return import(specifier);
    // As with `import()`, the caller finishes first.
    await undefined;
    return loadOwn(specifier);
  };
  const meta = {
    get url(): string {
      return pathToFileURL(path).href;
    },
    saveCode,
  };
  const loadNow = (specifier: string): unknown => (specifier.startsWith(".") ? loadOwn(specifier) : require(specifier));
  return (script.run() as ModuleFunction)(Object.assign(importLater, { meta, load: loadNow }));
}

function saveCode(use: string): void {
  for (const script of scripts.values()) script.save(use);
}
