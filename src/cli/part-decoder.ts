import { Option } from "commander";
import type { DecodedRecord, RecordDecoder } from "../admin/registry/record-decoder.ts";
import { isNumberFormat, NUMBER_FORMATS } from "../admin/search/part-formats.ts";
import { numberReader, type PartReader, type PartReaders, readParts } from "../admin/search/part-readers.ts";
import { ExitCode, Failure, messageOf } from "../runtime/failure.ts";
import type { SchemaPart } from "../schemas/schema-id.ts";
import { note } from "./output/output.ts";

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
  const { files, missing } = await import("../admin/search/schema-files.ts")
    .then(({ readSchemaFiles }) => readSchemaFiles(path))
    .catch((error: unknown) => {
      throw new Failure(`--${part}-format ${path} cannot be read: ${messageOf(error)}`, "", ExitCode.usage);
    });
  if (missing.length > 0)
    note(
      `--${part}-format: these imports were not found: ${missing.join(", ")}. If the data needs them, run this command in the folder that they start from.`,
    );
  const { schemaReader } = await import("../admin/search/schema-reader.ts");
  return schemaReader({ files, message });
}

/** Adds the readers to a registry's decoder. Filters see all their parts, but `decode` returns only those in `printed`. */
export function withReaders(
  decoder: RecordDecoder | null,
  readers: PartReaders,
  printed: readonly SchemaPart[],
): PartDecoder | null {
  if ((readers.key ?? readers.value) === undefined) return decoder;
  const reported = new Set<string>();
  return {
    prepare: (record) => decoder?.prepare(record) ?? null,
    decodeForFilter: (record) => readParts(readers, record, decoder?.decodeForFilter(record)),
    decode(record) {
      const decoded: DecodedRecord = decoder?.decode(record) ?? {};
      for (const part of printed) {
        const { json, problem, doubt } = (record[part] && readers[part]?.read(record[part])) ?? {};
        if (json !== undefined) decoded[part] = json;
        if (doubt !== undefined && !reported.has(doubt)) {
          reported.add(doubt);
          note(`The ${part} at ${record.partition}@${record.offset}: ${doubt}`);
        }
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
