import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join, relative, sep } from "node:path";

export const root: string = join(import.meta.dirname, "..", "..");

/**
 * Returns the files below `folder` whose names match `pattern`. Paths are relative to the root and
 * use "/" as the separator.
 */
export function filesBelow(folder: string, pattern: RegExp): string[] {
  const found: string[] = [];
  walk(join(root, folder));
  return found.sort();

  function walk(path: string): void {
    if (!existsSync(path)) return;
    for (const entry of readdirSync(path, { withFileTypes: true })) {
      if (entry.name === "node_modules" || entry.name === "dist" || entry.name === ".git") continue;
      const child = join(path, entry.name);
      if (entry.isDirectory()) walk(child);
      else if (pattern.test(entry.name)) found.push(relative(root, child).split(sep).join("/"));
    }
  }
}

export function read(path: string): string {
  return readFileSync(join(root, path), "utf8");
}

/**
 * Returns the text with comments and the contents of strings and templates blanked out. Line breaks
 * are kept, so that line numbers do not change.
 */
export function codeOnly(text: string): string {
  return text.replace(
    /\/\/[^\n]*|\/\*[\s\S]*?\*\/|"(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*'|`(?:[^`\\]|\\[\s\S])*`/g,
    (match) => match.replace(/[^\n]/g, " "),
  );
}

/** Returns the modules that the text imports or re-exports statically. */
export function staticImportsOf(text: string): string[] {
  const found: string[] = [];
  for (const match of text.matchAll(/^\s*(?:import|export)\b[^;]*?\bfrom\s*"([^"]+)"/gm)) found.push(match[1]);
  for (const match of text.matchAll(/^\s*import\s*"([^"]+)"/gm)) found.push(match[1]);
  return found;
}

/** Returns the text without its imports and exports of types, which load nothing. */
export function withoutTypeImports(text: string): string {
  return text.replace(/^(?:import|export) type [^;=]*?\bfrom "[^"]+";|typeof import\("[^"]+"\)/gm, "");
}

/** Returns all imported modules, including those loaded lazily. */
export function importsOf(text: string): string[] {
  const found = staticImportsOf(text);
  for (const match of text.matchAll(/\bimport\(\s*"([^"]+)"\s*\)/g)) found.push(match[1]);
  return found;
}

/** Returns the anchors of a document's headings. */
export function anchorsOf(path: string): string[] {
  return [...read(path).matchAll(/^#+\s+(.*)$/gm)].map(([, title]) =>
    title
      .toLowerCase()
      .replace(/[^\w\s-]/g, "")
      .trim()
      .replace(/\s+/g, "-"),
  );
}
