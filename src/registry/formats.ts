import type { Patterns } from "../core/ports/index.ts";
import { AvroComparison } from "../schemas/avro/avro-compatibility.ts";
import { avroMeaningChanges } from "../schemas/avro/avro-meanings.ts";
import { type AvroFile, parseAvro } from "../schemas/avro/avro-parser.ts";
import { printAvro } from "../schemas/avro/avro-printer.ts";
import type { Conflict } from "../schemas/comparison.ts";
import { javaDecimal } from "../schemas/java-decimal.ts";
import { JsonComparison } from "../schemas/json/json-compatibility.ts";
import { jsonMeaningChanges } from "../schemas/json/json-meanings.ts";
import { type JsonSchemaFile, parseJsonSchema } from "../schemas/json/json-shapes.ts";
import { printJson, withSortedKeys } from "../schemas/json-tree.ts";
import { SchemaError } from "../schemas/limits.ts";
import { toDescriptor } from "../schemas/protobuf/descriptor-writer.ts";
import { protoConflicts } from "../schemas/protobuf/proto-compatibility.ts";
import { protoMatcher, type Search } from "../schemas/protobuf/proto-lookup.ts";
import { protoMeaningChanges } from "../schemas/protobuf/proto-meanings.ts";
import { normalizeProto } from "../schemas/protobuf/proto-normalizer.ts";
import { printProto } from "../schemas/protobuf/proto-printer.ts";
import { ProtoSchema } from "../schemas/protobuf/proto-schema.ts";
import type { Reference } from "../schemas/typed-value.ts";

/** What the registry needs of a type of schema. All methods may throw a `SchemaError`. */
export interface Format<Parsed = unknown> {
  parse(text: string, references: readonly Reference[], isStrict: boolean): Parsed;
  /** Returns the text to store. */
  print(schema: Parsed, isNormalized: boolean): string;
  /** The other form that a request can select with `?format=`. */
  readonly alternative?: { readonly name: string; print(schema: Parsed): string };
  /** Returns a function that tests whether a stored text is another form of a request's schema. */
  matcher?(search: Search): (stored: string) => boolean;
  conflicts(reader: Parsed, writer: Parsed, patterns: Patterns, isLenient: boolean): Iterable<Conflict>;
  /** Finds the values that the reader accepts, but takes for something else than the writer meant. */
  meaningChanges(reader: Parsed, writer: Parsed, isReaderNewer: boolean): Iterable<Conflict>;
  /** Returns the names of the outermost fields. */
  fieldNames(schema: Parsed): string[];
}

const AVRO: Format<AvroFile> = {
  parse: parseAvro,
  print: (schema, isNormalized) => printAvro(schema, isNormalized ? "normalized" : "plain"),
  alternative: { name: "resolved", print: (schema) => printAvro(schema, "resolved") },
  conflicts: (reader, writer) => new AvroComparison().compare(reader.root, writer.root),
  meaningChanges: avroMeaningChanges,
  fieldNames: ({ root }) => (root.kind === "record" ? [...root.fields.keys()] : []),
};

const PROTOBUF: Format<ProtoSchema> = {
  parse: (text, references, isStrict) => new ProtoSchema(text, references, isStrict ? "strict" : "lenient"),
  print: (schema, isNormalized) => printProto(isNormalized ? normalizeProto(schema) : schema.file),
  alternative: { name: "serialized", print: toDescriptor },
  matcher: protoMatcher,
  conflicts: protoConflicts,
  meaningChanges: protoMeaningChanges,
  fieldNames: ({ file }) => file.messages.flatMap(({ fields }) => fields.map(({ name }) => name)),
};

const JSON_SCHEMA: Format<JsonSchemaFile> = {
  parse: parseJsonSchema,
  print: ({ json }, isNormalized) =>
    printJson(isNormalized ? withSortedKeys(json) : json, ({ text }) => javaDecimal(text)),
  conflicts: (reader, writer, patterns, isLenient) =>
    new JsonComparison(patterns, isLenient ? "lenient" : "confluent").compare(reader.root, writer.root),
  meaningChanges: jsonMeaningChanges,
  fieldNames: ({ root }) => (root.kind === "object" ? [...root.properties.keys()] : []),
};

export const FORMATS = new Map<string, Format>(Object.entries({ JSON: JSON_SCHEMA, PROTOBUF, AVRO }));

export function formatOf(schemaType: string): Format {
  const format = FORMATS.get(schemaType);
  if (format === undefined) throw new SchemaError(`schemaType is "${schemaType}"; expected AVRO, PROTOBUF or JSON`);
  return format;
}
