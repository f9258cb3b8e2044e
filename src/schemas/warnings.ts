import { avroMeaningChanges } from "./avro/avro-meanings.ts";
import { parseAvro } from "./avro/avro-parser.ts";
import { jsonMeaningChanges } from "./json/json-meanings.ts";
import { parseJsonSchema } from "./json/json-shapes.ts";
import { unlessInvalid } from "./limits.ts";
import { type MeaningCheck, misreadings } from "./meanings.ts";
import { ProtoLayouts } from "./protobuf/proto-layouts.ts";
import { protoMeaningChanges } from "./protobuf/proto-meanings.ts";
import { ProtoSchema } from "./protobuf/proto-schema.ts";
import type { Reference } from "./typed-value.ts";

/** A schema with the texts of all that it references. */
export interface ResolvedSchema {
  readonly type: string;
  readonly text: string;
  readonly references: readonly Reference[];
}

/**
 * Returns the ways in which records may be misread if a registry accepts the schema after `previous`.
 * Returns none if a schema is invalid or too complex.
 */
export function schemaWarnings(schema: ResolvedSchema, previous: ResolvedSchema | null): string[] {
  const changes = previous === null ? [] : changedMeanings(schema, previous, "BACKWARD");
  return [...changes, ...unlessInvalid(() => (schema.type === "PROTOBUF" ? confusableMessages(schema) : []))];
}

/** Like `misreadings`, for texts. Returns none if a schema is invalid or too complex. */
export function changedMeanings(schema: ResolvedSchema, previous: ResolvedSchema, level: string): string[] {
  const find = <Parsed>(
    parse: (text: string, references: readonly Reference[]) => Parsed,
    check: MeaningCheck<Parsed>,
  ): string[] =>
    unlessInvalid(() => {
      const [older, newer] = [previous, schema].map(({ text, references }) => parse(text, references));
      return misreadings(check, [older, newer], "the previous version", level);
    });
  if (schema.type !== previous.type) return [];
  if (schema.type === "AVRO") return find(parseAvro, avroMeaningChanges);
  if (schema.type === "JSON") return find(parseJsonSchema, jsonMeaningChanges);
  return find((text, references) => new ProtoSchema(text, references), protoMeaningChanges);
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
