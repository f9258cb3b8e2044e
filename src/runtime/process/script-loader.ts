// Loads the bundle's scripts, which contain the everyday commands (scripts/script-chunks.mjs). It is bundled into their
// folder, so relative paths mean the same here as in them.
import { accessSync, constants, lstatSync } from "node:fs";
import { createRequire, enableCompileCache } from "node:module";
import { join, sep } from "node:path";
import { pathToFileURL } from "node:url";
import { cacheDirectory } from "../disk/cache-directory.ts";
import { makeDirectories } from "../disk/make-directories.ts";
import { CachedScript } from "./code-cache.ts";

const require = createRequire(import.meta.filename);
const FOLDER = import.meta.dirname;
const exportsByName = new Map<string, unknown>();
/** Runs a script and returns its exports. */
let run = (name: string): unknown => require(`./${name}`);

/** Returns the exports of a script, a package or one of Node's modules. */
export function load(specifier: string): unknown {
  if (specifier.startsWith("node:")) return process.getBuiltinModule(specifier);
  if (!specifier.endsWith(".cjs")) return require(specifier);
  const name = specifier.slice(specifier.lastIndexOf("/") + 1);
  if (!exportsByName.has(name)) exportsByName.set(name, run(name));
  return exportsByName.get(name);
}

/** Replaces `import()`, which fails in code that V8 has loaded from a cache. */
export async function importFile(specifier: string): Promise<unknown> {
  return specifier.endsWith(".cjs") ? load(specifier) : import(specifier);
}

/** Replaces `import.meta`. */
export function metaOf(path: string): { readonly url: string } {
  return {
    get url() {
      return pathToFileURL(path).href;
    },
  };
}

/**
 * Keeps compiled code between runs of the command line with the arguments `words`. Each command has its own copy of the
 * scripts' code, with the functions that its first successful run has called. Node's cache holds the other files.
 */
export function cacheCode(words: readonly string[]): void {
  // Deno lacks Node's cache.
  if (enableCompileCache === undefined || process.env.NODE_DISABLE_COMPILE_CACHE) return;
  const folder = cacheFolder();
  if (folder === null) return;
  enableCompileCache(folder);
  const [first = "up"] = words;
  const isHelp = words.some((word) => ["-h", "--help", "-V", "--version"].includes(word));
  const command = isHelp ? "help" : /^[a-z]+$/.test(first) ? first : "up";
  const scripts: CachedScript[] = [];
  const loader = { load, importFile, metaOf };
  run = (name) => {
    const path = FOLDER + sep + name;
    // Without the hash in its name, the code of a new build replaces that of the previous one.
    const cacheFile = `${folder}${sep}${command}.${name.replace(/-.{8}\.cjs$/, "")}.code`;
    const script = CachedScript.ofModule(path, cacheFile);
    const exports = {};
    scripts.push(script);
    (script.run() as (...scope: unknown[]) => void)(exports, () => loader, undefined, path);
    return exports;
  };
  process.once("exit", (code) => {
    if (code === 0) for (const script of scripts) script.save();
  });
}

/**
 * Returns a writable folder for compiled code; null if there is none. Outside the installation, it must be private,
 * because a user who can change the code can run anything.
 */
function cacheFolder(): string | null {
  const own = join(FOLDER, "..", "..", "compile-cache");
  if (isUsable(() => own, false)) return own;
  const name = `compile-cache-${process.getBuiltinModule("node:zlib").crc32(FOLDER).toString(16)}`;
  // These are functions, because `homedir` throws for a user who has none.
  const places = [
    () => join(cacheDirectory(), name),
    () => join(process.getBuiltinModule("node:os").tmpdir(), `holdfast.${name}-${process.getuid?.() ?? "user"}`),
  ];
  return places.find((place) => isUsable(place, true))?.() ?? null;
}

function isUsable(place: () => string, mustBePrivate: boolean): boolean {
  try {
    const folder = place();
    makeDirectories(folder, mustBePrivate ? 0o700 : 0o755);
    accessSync(folder, constants.W_OK);
    if (!mustBePrivate || process.platform === "win32") return true;
    const found = lstatSync(folder);
    return found.isDirectory() && found.uid === process.getuid?.() && (found.mode & 0o022) === 0;
  } catch {
    return false;
  }
}
