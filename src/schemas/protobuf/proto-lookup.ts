import { SchemaError } from "../limits.ts";
import type { Reference } from "../typed-value.ts";
import { descriptorName, isDescriptor } from "./descriptor-reader.ts";
import { SERVED_NAME, toDescriptor } from "./descriptor-writer.ts";
import { normalizeProto } from "./proto-normalizer.ts";
import { printProto } from "./proto-printer.ts";
import { ProtoSchema } from "./proto-schema.ts";
import { ProtoTypes } from "./proto-types.ts";

/** A request for a schema whose text no version has. */
export interface Search {
  /** The schema as the request has it. */
  readonly given: string;
  /** The schema as it would be stored. */
  readonly printed: string;
  readonly references: readonly Reference[];
  readonly isNormalized: boolean;
  /** Whether the request only looks the schema up, and so cannot add a version. */
  readonly isLookup: boolean;
}

/** Returns a function that tests whether a stored text is another form of the requested schema. */
export function protoMatcher(search: Search): (stored: string) => boolean {
  const { given, printed, references, isNormalized, isLookup } = search;
  const parse = (text: string): ProtoSchema => new ProtoSchema(text, references);
  // Confluent's normalization also drops the sign of −0.
  const asConfluent = (schema: ProtoSchema): string =>
    isNormalized
      ? printProto(normalizeProto(schema, false), false).replace(/= -0(?![.\w])/g, "= 0")
      : printProto(schema.file, false);
  const lossy = unlessInvalid(() => {
    const schema = new ProtoSchema(given, references, "lossy");
    return schema.file.edition === "" ? asConfluent(schema) : undefined;
  });
  let keyOf: (schema: ProtoSchema) => string;
  // A serializer that registers its own descriptor gets a version with that descriptor's map entries,
  // which Java's deserializer needs to count messages as the serializer does.
  if (isDescriptor(given) && (isNormalized || descriptorName(given) === SERVED_NAME || isLookup)) keyOf = meaningOf;
  else if (!isLookup) return (stored) => stored === lossy;
  // Java's and Go's serializers print the text themselves, each with its own layout and numbers.
  else keyOf = isNormalized ? (schema) => toDescriptor(parse(asConfluent(schema))) : asConfluent;
  const wanted = unlessInvalid(() => keyOf(parse(printed)));
  return (stored) => stored === lossy || (wanted !== undefined && unlessInvalid(() => keyOf(parse(stored))) === wanted);
}

/** Returns a string that is the same for a .proto file and the descriptor that protoc makes of it. */
export function meaningOf(schema: ProtoSchema): string {
  return toDescriptor(new ProtoTypes(normalizeProto(schema), schema.imported), true);
}

/** Another registry may have stored a schema that this one cannot parse, which then matches nothing. */
function unlessInvalid<T>(step: () => T): T | undefined {
  try {
    return step();
  } catch (error) {
    if (error instanceof SchemaError) return undefined;
    throw error;
  }
}
