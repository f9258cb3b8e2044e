import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { Option } from "commander";
import type { DecodedRecord, RecordDecoder } from "../admin/registry/record-decoder.js";
import { importsOf, isNumberFormat, NUMBER_FORMATS } from "../admin/search/part-formats.js";
import { numberReader, type PartReader, type PartReaders, readParts } from "../admin/search/part-readers.js";
import { decodeTextFile } from "../core/config/file-text.js";
import { ExitCode, Failure, messageOf } from "../runtime/failure.js";
import type { SchemaPart } from "../schemas/schema-id.js";
import { note } from "./output/output.js";

export type PartDecoder = Pick<RecordDecoder, "prepare" | "decode" | "decodeForFilter">;

const SCHEMA_FILE = /^(.+\.(?:avsc|proto))(?:#(.+))?$/i;
const ALLOWED = `text, ${NUMBER_FORMATS.join(", ")}, FILE.avsc or FILE.proto[#MESSAGE]`;

export function formatOption(part: SchemaPart): Option {
  return new Option(`--${part}-format <format>`, `read the ${part}s as ${ALLOWED}`)
    .default("text")
    .argParser((format) => {
      if (format === "text" || isNumberFormat(format) || SCHEMA_FILE.test(format)) return format;
      throw new Failure(`Invalid --${part}-format: "${format}".`, `Use ${ALLOWED}.`, ExitCode.usage);
    });
}

/** Returns the reader for the value of a `formatOption`; undefined for text. */
export async function readerFor(part: SchemaPart, format: string): Promise<PartReader | undefined> {
  if (isNumberFormat(format)) return numberReader(format);
  const [, path, message] = SCHEMA_FILE.exec(format) ?? [];
  if (path === undefined) return undefined;
  const texts = new Map([[path, await readText(part, path)]]);
  for (const text of texts.values()) {
    for (const name of importsOf(text)) {
      const found = [join(dirname(path), name), name].find((each) => existsSync(each));
      if (found !== undefined && !texts.has(name)) texts.set(name, await readText(part, found));
    }
  }
  const { schemaReader } = await import("../admin/search/schema-reader.js");
  return schemaReader({ files: Array.from(texts, ([name, text]) => ({ name, text })), message });
}

function readText(part: SchemaPart, path: string): Promise<string> {
  return readFile(path).then(decodeTextFile, (error: unknown) => {
    throw new Failure(`--${part}-format ${path} cannot be read: ${messageOf(error)}`, "", ExitCode.usage);
  });
}

/** Adds the readers to a registry's decoder. Filters see all their parts, but `decode` returns only those in `printed`. */
export function withReaders(
  decoder: RecordDecoder | null,
  readers: PartReaders,
  printed: readonly SchemaPart[],
): PartDecoder | null {
  if ((readers.key ?? readers.value) === undefined) return decoder;
  const reported = new Set<SchemaPart>();
  return {
    prepare: (record) => decoder?.prepare(record) ?? null,
    decodeForFilter: (record) => readParts(readers, record, decoder?.decodeForFilter(record)),
    decode(record) {
      const decoded: DecodedRecord = decoder?.decode(record) ?? {};
      for (const part of printed) {
        const { json, problem } = (record[part] && readers[part]?.read(record[part])) ?? {};
        if (json !== undefined) decoded[part] = json;
        if (problem === undefined || reported.has(part)) continue;
        reported.add(part);
        note(
          `Data that does not fit --${part}-format is printed as it is. The ${part} at ${record.partition}@${record.offset}: ${problem}`,
        );
      }
      return decoded;
    },
  };
}
