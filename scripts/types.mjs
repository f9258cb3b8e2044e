// Writes dist/types from the declarations that tsc generated. The package's exports refer to these
// files.
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";

/**
 * Writes the declarations of `modules` and of everything that they import. `modules` holds paths
 * relative to src, without extensions.
 */
export function writeTypes(root, modules) {
  const source = join(root, "dist", "declarations", "src");
  const target = join(root, "dist", "types");
  const found = new Set();
  for (const module of modules) follow(join(source, `${module}.d.ts`), found);
  for (const path of found) {
    const copy = join(target, path.slice(source.length));
    mkdirSync(dirname(copy), { recursive: true });
    writeFileSync(copy, withTabs(withSchemaImport(withJsImports(readFileSync(path, "utf8")))));
  }
}

/** Names the imports as a published package does, which every version of TypeScript resolves. */
function withJsImports(text) {
  return text.replace(/(?<="\.\.?\/[^"]+)\.ts"/g, '.js"');
}

/** Imports the protocol's schema types once, because tsc writes an import for each field of each message. */
function withSchemaImport(text) {
  const [inline, path] = /import\(("[^"]*\/schema\.js")\)/.exec(text) ?? [];
  return inline === undefined ? text : `import type * as $ from ${path};\n${text.replaceAll(inline, () => "$")}`;
}

/** Indents with tabs, because the messages' types are nested deeply, and tsc writes four spaces for each level. */
function withTabs(text) {
  return text.replace(/^(?: {4})+/gm, (spaces) => "\t".repeat(spaces.length / 4));
}

/** Adds a declaration file and, recursively, all files that it imports. */
function follow(path, found) {
  if (found.has(path)) return;
  found.add(path);
  for (const name of importsOf(readFileSync(path, "utf8"))) {
    follow(resolve(dirname(path), name).replace(/\.ts$/, ".d.ts"), found);
  }
}

/** Returns the relative imports: `from "./x.ts"`, `import "./x.ts"`, `import("./x.ts")`. */
export function importsOf(text) {
  return [...text.matchAll(/\b(?:from|import)\s*\(?\s*"(\.{1,2}\/[^"]+)"/g)].map(([, name]) => name);
}
