import { existsSync, statSync } from "node:fs";
import { join, posix } from "node:path";
import { read, root } from "./source.js";

// Finds the repository's files that a program can load, without running it. It reads compiled modules, because these
// lack the imports of types.

const RELATIVE_PATH = /(?<=(?:from|import|import\(|require\(|URL\() ?")(?:\.\.?\/[^"\n]+|[\w-]+\.[cm]?js)(?=")/g;
const TOP = "bench|bindings|deploy|docs|examples|proof|scripts|site|test";
/** A path from the root: `"test/x/y"`, or `"test", "x", "y"` among the arguments of `join`. */
const ROOTED_PATH = new RegExp(
  `["\`](?:(?:${TOP})/[\\w./-]+|README\\.md|Dockerfile)|(?<=join\\([\\w.()]*root[\\w()]*, )"(?:${TOP})"(?:, "[\\w./-]+")*`,
  "gi",
);

/** Paths outside the sources, test files that are only mentioned, the file that only orders jobs, and licences. */
const IGNORED = /^(\.|dist\b)|\.test\.ts$|test-times\.json$|LICENSE$/;

const exists = (path: string) => existsSync(join(root, path));
const isFolder = (path: string) => statSync(join(root, path)).isDirectory();
const named = new Map<string, string[]>();

/** Returns the sources that `entries` import, start or name, directly or not. A folder's path ends with a slash. */
export function loadedFiles(entries: readonly string[]): Set<string> {
  const found = new Set(entries);
  for (const path of found) {
    if (!named.has(path)) named.set(path, pathsIn(path));
    for (const next of named.get(path) ?? []) found.add(next);
  }
  return found;
}

function pathsIn(source: string): string[] {
  if (!/\.(ts|[cm]?js)$/.test(source)) return [];
  const program = source.endsWith(".ts") ? `dist/${source.replace(/ts$/, "js")}` : source;
  if (!exists(program)) return [];
  const code = read(program).replace(/^\s*(\/\/|\/?\*).*/gm, "");
  const relative = (code.match(RELATIVE_PATH) ?? []).map((path) => sourceOf(posix.join(program, "..", path)));
  // The product and the runner only mention such paths, in messages and tables.
  const mayRead = !/^(src\/|scripts\/(suites|test-plan|join-tests|parts|searches)\.)/.test(source);
  const rooted = mayRead ? (code.match(ROOTED_PATH) ?? []) : [];
  return [...relative, ...rooted.map((words) => words.replaceAll('", "', "/").replace(/["`]/g, ""))]
    .filter((path) => !IGNORED.test(path) && exists(path))
    .map((path) => (isFolder(path) ? path.replace(/\/?$/, "/") : path));
}

function sourceOf(path: string): string {
  return path.replace(/^dist\/(.*)\.js$/, "$1.ts");
}
