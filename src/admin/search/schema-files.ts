// Finds the files that a schema file needs, in the usual layouts of projects.
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { decodeLossily, decodeTextFile } from "../../core/config/file-text.ts";
import { avroNeighbours } from "./avro-neighbours.ts";
import { importsOf, type SchemaFormat } from "./part-formats.ts";

type File = SchemaFormat["files"][number];

const IMPORT_ROOTS = [
  ".",
  "proto",
  "protos",
  "include",
  "third_party",
  "third_party/proto",
  "vendor",
  "src/main/proto",
];
const BUILT_IN_IMPORT = /^(google\/(protobuf|type)|confluent)\//;
const AVRO_ROOT = /^(avro|avsc|schemas?|resources)$/;
const SKIPPED_FOLDER = /^(\..*|node_modules|target|build)$/;
const MAX_FOLDERS = 2000;

/** Returns the file at `path` and those that it needs, and the imports that were not found. Throws if one cannot be read. */
export function readSchemaFiles(path: string): { files: File[]; missing: string[] } {
  const main = read(path, path);
  if (/\.avsc$/i.test(path)) return { files: [main, ...avroNeighbours(main, avroFilesNear(path))], missing: [] };
  const files = new Map([[resolve(path), main]]);
  const missing = new Set<string>();
  for (const [importer, { text }] of files) {
    const folders = [...foldersAbove(importer), ...foldersAbove(path), resolve()];
    for (const name of importsOf(text)) {
      const places = IMPORT_ROOTS.flatMap((root) => folders.map((folder) => join(folder, root, name)));
      // Copies of a few files often lie in one folder.
      if (!BUILT_IN_IMPORT.test(name)) places.push(join(dirname(importer), basename(name)));
      const found = places.find((each) => each !== importer && existsSync(each));
      if (found === undefined) missing.add(name);
      else if (!files.has(found)) files.set(found, read(name, found));
    }
  }
  return { files: [...files.values()], missing: [...missing].filter((name) => !BUILT_IN_IMPORT.test(name)) };
}

/** Yields the .avsc files in and below the file's folder, and then those of the enclosing folders up to their root. */
function* avroFilesNear(path: string): Generator<File> {
  const above = foldersAbove(path);
  const root = above.findIndex((folder) => AVRO_ROOT.test(basename(folder)));
  const seen = new Set<string>();
  for (const start of above.slice(0, root < 0 ? 1 : root + 1)) {
    const folders = [start];
    for (const folder of folders) {
      if (seen.has(folder) || seen.add(folder).size > MAX_FOLDERS) continue;
      for (const entry of readdirSync(folder, { withFileTypes: true })) {
        const name = join(folder, entry.name);
        if (entry.isDirectory() && !SKIPPED_FOLDER.test(entry.name)) folders.push(name);
        // Most of these files are unrelated to the schema, so their encoding must not fail the command.
        else if (/\.avsc$/i.test(name)) yield { name, text: decodeLossily(readFileSync(name)) };
      }
    }
  }
}

function foldersAbove(path: string): string[] {
  const folder = dirname(resolve(path));
  return folder === resolve(path) ? [] : [folder, ...foldersAbove(folder)];
}

function read(name: string, path: string): File {
  const bytes = readFileSync(path);
  try {
    return { name, text: decodeTextFile(bytes) };
  } catch (error) {
    throw new Error(`in ${path}, ${(error as Error).message}`, { cause: error });
  }
}
