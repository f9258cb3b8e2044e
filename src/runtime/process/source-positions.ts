import { readFileSync } from "node:fs";
import { SourceMap } from "node:module";
import { fileURLToPath } from "node:url";

/** Matches "…/file.js:12:34" in a line of a stack trace. */
const POSITION = /((?:file:\/\/)?\/?[^\s()]+\.[cm]?js):(\d+):(\d+)/;

/**
 * Returns a stack trace with source positions. `--enable-source-maps` would have the same effect,
 * but it would slow down every start by reading each module's source map at load time.
 */
export function mapStackTrace(stack: string): string {
  const maps = new Map<string, SourceMap | null>();
  return stack
    .split("\n")
    .map((line) =>
      line.replace(POSITION, (whole, file: string, row: string, column: string) => {
        if (!maps.has(file)) maps.set(file, readSourceMap(file));
        const entry = maps.get(file)?.findEntry(Number(row) - 1, Number(column) - 1);
        if (entry === undefined || !("originalSource" in entry)) return whole;
        const source = entry.originalSource.replace(/^(file:\/\/)?(\.\.?\/)*/, "");
        return `${source}:${entry.originalLine + 1}:${entry.originalColumn + 1}`;
      }),
    )
    .join("\n");
}

/** Returns the source map of a compiled file, or null if it has none. */
function readSourceMap(file: string): SourceMap | null {
  try {
    const path = file.startsWith("file:") ? fileURLToPath(file) : file;
    return new SourceMap(JSON.parse(readFileSync(`${path}.map`, "utf8")));
  } catch {
    // Positions in Node's own modules and in libraries stay unchanged.
    return null;
  }
}
