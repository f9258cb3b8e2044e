import { AvroMeanings } from "./avro/avro-meanings.ts";
import { parseAvro } from "./avro/avro-parser.ts";
import { SchemaError } from "./limits.ts";
import { ProtoLayouts } from "./protobuf/proto-layouts.ts";
import { ProtoSchema } from "./protobuf/proto-schema.ts";
import type { Reference } from "./typed-value.ts";

/** A schema with the texts of all that it references. */
export interface ResolvedSchema {
  readonly type: string;
  readonly text: string;
  readonly references: readonly Reference[];
}

/**
 * Returns the ways in which records may be misread although registries accept the schema after
 * `previous`. Returns none if a schema is invalid or too complex.
 */
export function schemaWarnings(schema: ResolvedSchema, previous: ResolvedSchema | null): string[] {
  try {
    if (schema.type === "PROTOBUF") return confusableMessages(schema);
    return schema.type === "AVRO" && previous?.type === "AVRO" ? changedMeanings(schema, previous) : [];
  } catch (error) {
    if (!(error instanceof SchemaError)) throw error;
    return [];
  }
}

function confusableMessages({ text, references }: ResolvedSchema): string[] {
  const layouts = new ProtoLayouts(new ProtoSchema(text, references));
  for (const [name, indexes] of layouts.indexesByName()) {
    if (layouts.isUndisputed(indexes)) continue;
    const other = layouts.messagesAt(indexes).find((each) => each.name !== name);
    if (other !== undefined)
      return [
        `Records of ${name} and ${other.name} can be mistaken for each other, because serializers number nested messages differently after a map or group. If records consist of these messages, declare them before the maps and groups, or at the top level.`,
      ];
  }
  return [];
}

function changedMeanings(schema: ResolvedSchema, previous: ResolvedSchema): string[] {
  if (![schema, previous].every(mayHaveLogicalTypes)) return [];
  const [reader, writer] = [schema, previous].map(({ text, references }) => parseAvro(text, references).root);
  return new AvroMeanings()
    .compare(reader, writer)
    .map(({ path, reason }) => `${path.length === 0 ? "The value" : `The field ${path.join(".")}`} ${reason}.`);
}

function mayHaveLogicalTypes({ text, references }: ResolvedSchema): boolean {
  return [text, ...references.map((each) => each.text)].some((each) => each.includes("logicalType"));
}
