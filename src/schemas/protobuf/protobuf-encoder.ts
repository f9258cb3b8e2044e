import type { DescField, DescMessage, JsonValue, MessageInitShape, Registry } from "@bufbuild/protobuf";
import type {
  DescriptorProtoSchema,
  EnumDescriptorProtoSchema,
  FieldDescriptorProto_Type,
} from "@bufbuild/protobuf/wkt";
import { concatBytes } from "../../core/base/bytes.js";
import { varintSize, writeVarint } from "../../core/protocol/records/varint.js";
import { DecodingError } from "../shown-value.js";
import {
  type Encoder,
  EncodingError,
  fieldPath,
  isObject,
  notAllowed,
  parseBytes,
  parseDecimal,
  type Reference,
  twosComplement,
  unknownField,
} from "../typed-value.js";
import type { ProtoField, ProtoMessage } from "./proto-file.js";
import { type ProtobufFile, protobufFile, resolveType } from "./protobuf.js";

const LIBRARY_TYPES = "google.protobuf.";
const DECIMAL = "confluent.type.Decimal";

/** Loads the Protobuf library, which is needed only to encode values. */
async function loadLibrary() {
  const [protobuf, known, { protoCamelCase }] = await Promise.all([
    import("@bufbuild/protobuf"),
    import("@bufbuild/protobuf/wkt"),
    import("@bufbuild/protobuf/reflect"),
  ]);
  return { ...protobuf, known, protoCamelCase };
}
type Library = Awaited<ReturnType<typeof loadLibrary>>;

/**
 * Returns an encoder for the message `name` of a Protobuf schema, or for the first message if
 * `name` is null. The encoder accepts values as the console shows them, and also accepts Protobuf's
 * JSON format. Throws an `EncodingError` if the schema is invalid.
 */
export async function protobufEncoder(
  text: string,
  references: readonly Reference[],
  name: string | null,
): Promise<Encoder> {
  const file = protobufFile(
    text,
    references.map((each) => each.text),
  );
  const found = flattenMessages(file.topLevelMessages).find(({ message }) => name === null || message.name === name);
  if (found === undefined)
    throw new EncodingError(`The schema has no message type${name === null ? "" : ` named ${name}`}.`);
  const library = await loadLibrary();
  const { fromJson, toBinary } = library;
  let descriptors: Descriptors;
  try {
    descriptors = new Descriptors(library, file, found.message);
  } catch (error) {
    throw new EncodingError(`The schema is invalid: ${(error as Error).message}.`);
  }
  const { registry, messageType } = descriptors;
  return (value) => {
    const converted = convert(value, messageType, { library, descriptors }, "");
    try {
      return concatBytes([
        encodeIndexes(found.path),
        toBinary(messageType, fromJson(messageType, converted, { registry })),
      ]);
    } catch (error) {
      // For example, several fields of a oneof are set, or a required field is missing.
      throw new EncodingError(`${descriptors.withSchemaNames((error as Error).message)}.`);
    }
  };
}

/** Returns the names of all messages in a schema, or an empty array if the schema is invalid. */
export function protobufMessages(text: string): string[] {
  try {
    return flattenMessages(protobufFile(text, []).topLevelMessages).map(({ message }) => message.name);
  } catch (error) {
    if (error instanceof DecodingError) return [];
    throw error;
  }
}

interface LocatedMessage {
  readonly message: ProtoMessage;
  /** Indexes of the enclosing messages, outermost first, followed by the index of this message. */
  readonly path: readonly number[];
}

function flattenMessages(messages: readonly ProtoMessage[], outer: readonly number[] = []): LocatedMessage[] {
  return messages.flatMap((message, index) => {
    const path = [...outer, index];
    return [{ message, path }, ...flattenMessages(message.messages, path)];
  });
}

/** Encodes the message indexes that serializers write in front of a message. */
function encodeIndexes(path: readonly number[]): Uint8Array {
  const numbers = path.length === 1 && path[0] === 0 ? [0] : [path.length, ...path];
  const bytes = new Uint8Array(numbers.reduce((sum, each) => sum + varintSize(each), 0));
  let at = 0;
  for (const each of numbers) at = writeVarint(bytes, at, each);
  return bytes;
}

/**
 * The library's descriptors for a message and the types that it uses. The library expects types to
 * be nested and grouped in files. Neither affects the encoded bytes, so this class puts all types
 * in one file and replaces their full names with numbers.
 */
class Descriptors {
  readonly registry: Registry;
  readonly messageType: DescMessage;
  private readonly library: Library;
  private readonly file: ProtobufFile;
  private readonly names: string[] = [];
  private readonly messages: MessageInitShape<typeof DescriptorProtoSchema>[] = [];
  private readonly enums: MessageInitShape<typeof EnumDescriptorProtoSchema>[] = [];

  constructor(library: Library, file: ProtobufFile, message: ProtoMessage) {
    this.library = library;
    this.file = file;
    this.lookUpType(message.name, message.name);
    const { create, createFileRegistry, known } = library;
    const wellKnownFiles = [
      ...[known.file_google_protobuf_any, known.file_google_protobuf_api, known.file_google_protobuf_descriptor],
      ...[known.file_google_protobuf_duration, known.file_google_protobuf_empty],
      ...[known.file_google_protobuf_field_mask, known.file_google_protobuf_source_context],
      ...[known.file_google_protobuf_struct, known.file_google_protobuf_timestamp, known.file_google_protobuf_type],
      known.file_google_protobuf_wrappers,
    ];
    const proto = create(known.FileDescriptorProtoSchema, {
      name: "schema.proto",
      syntax: "proto3",
      dependency: wellKnownFiles.map((each) => each.proto.name),
      messageType: this.messages,
      enumType: this.enums,
    });
    this.registry = createFileRegistry(proto, (name) => wellKnownFiles.find((each) => each.proto.name === name));
    this.messageType = this.registry.getMessage(nameAt(0)) as DescMessage;
  }

  /** Returns a message's name in the schema. */
  nameOf({ typeName }: DescMessage): string {
    return this.withSchemaNames(typeName);
  }

  /** Replaces the type names that the library uses in `text` with the schema's names. */
  withSchemaNames(text: string): string {
    return text.replace(/\bType(\d+)_\b/g, (number, index: string) => this.names[Number(index)] ?? number);
  }

  /** Returns the library's name for a type. Adds a descriptor for the type if there is none yet. */
  private lookUpType(scope: string, name: string): { readonly isEnum: boolean; readonly typeName: string } {
    const { messages, enums } = this.file.types;
    const message = resolveType(messages, scope, name);
    const found = message ?? resolveType(enums, scope, name);
    if (found === null) throw new EncodingError(`it references ${name}, which is missing`);
    const isEnum = message === null;
    if (found.name.startsWith(LIBRARY_TYPES)) return { isEnum, typeName: `.${found.name}` };
    let index = this.names.indexOf(found.name);
    if (index < 0) {
      index = this.names.push(found.name) - 1;
      if (message !== null) this.describe(message, nameAt(index));
      else {
        const value = Array.from(resolveType(enums, scope, name)?.symbols ?? [], ([number, symbol]) => ({
          name: symbol,
          number,
        }));
        this.enums.push({ name: nameAt(index), value });
      }
    }
    return { isEnum, typeName: `.${nameAt(index)}` };
  }

  private describe(message: ProtoMessage, name: string): void {
    const fields = [...message.fields.values()];
    const oneofs = [...new Set(fields.map(({ oneof }) => oneof))].filter((each) => each !== "");
    const description: MessageInitShape<typeof DescriptorProtoSchema> = {
      name,
      oneofDecl: oneofs.map((each) => ({ name: each })),
      field: fields.map((field) => ({
        name: field.name,
        jsonName: this.library.protoCamelCase(field.name),
        number: field.number,
        label: field.kind !== "single" ? 3 : field.isRequired ? 2 : 1,
        ...(field.kind === "map" ? this.mapType(message, field, name) : this.fieldType(message, field, field.type)),
        ...(field.oneof === ""
          ? { proto3Optional: field.kind === "single" && field.hasPresence && !field.isRequired }
          : { oneofIndex: oneofs.indexOf(field.oneof) }),
      })),
    };
    this.messages.push(description);
  }

  private fieldType(message: ProtoMessage, { isGroup }: ProtoField, type: string) {
    const { FieldDescriptorProto_Type: types } = this.library.known;
    const scalar = types[type.toUpperCase() as keyof typeof types] as FieldDescriptorProto_Type | undefined;
    if (scalar !== undefined) return { type: scalar };
    const { isEnum, typeName } = this.lookUpType(message.name, type);
    return { type: isEnum ? types.ENUM : isGroup ? types.GROUP : types.MESSAGE, typeName };
  }

  /** Describes the message that represents an entry of a map. */
  private mapType(message: ProtoMessage, field: ProtoField, name: string) {
    const entry = `${name}Entry${field.number}`;
    this.messages.push({
      name: entry,
      options: { mapEntry: true },
      field: [
        { name: "key", jsonName: "key", number: 1, label: 1, ...this.fieldType(message, field, field.keyType) },
        { name: "value", jsonName: "value", number: 2, label: 1, ...this.fieldType(message, field, field.type) },
      ],
    });
    return { type: this.library.known.FieldDescriptorProto_Type.MESSAGE, typeName: `.${entry}` };
  }
}

function nameAt(index: number): string {
  return `Type${index}_`;
}

interface ConversionContext {
  readonly library: Library;
  readonly descriptors: Descriptors;
}

/**
 * Converts an entered value to Protobuf's JSON, in which bytes are base64 instead of hex. Throws an
 * `EncodingError` that names the field if its value is invalid.
 */
function convert(value: unknown, message: DescMessage, using: ConversionContext, place: string): JsonValue {
  const { library, descriptors } = using;
  if (message.typeName.startsWith(LIBRARY_TYPES)) {
    const isBytes = message.typeName === `${LIBRARY_TYPES}BytesValue`;
    const given = (isBytes ? (parseBytes(value)?.toString("base64") ?? value) : value) as JsonValue;
    try {
      library.fromJson(message, given, { registry: descriptors.registry });
    } catch {
      throw notAllowed(place, value, EXAMPLES[message.name] ?? `a ${message.typeName}`);
    }
    return given;
  }
  if (descriptors.nameOf(message) === DECIMAL && !isObject(value)) return convertDecimal(value, place);
  const names = message.fields.map(({ name }) => name);
  if (!isObject(value)) throw notAllowed(place, value, `an object with the fields ${names.join(", ")}`);
  const found: Record<string, JsonValue> = {};
  for (const [name, each] of Object.entries(value)) {
    const field = message.fields.find((candidate) => candidate.name === name || candidate.jsonName === name);
    if (field === undefined) throw unknownField(place, name, names);
    // In Protobuf's JSON, null means that a field is not set.
    if (each !== null) found[name] = convertField(each, field, using, fieldPath(place, name));
  }
  return found;
}

const EXAMPLES: Readonly<Record<string, string>> = {
  Timestamp: "a time like 2026-01-31T12:00:00Z",
  Duration: "a duration like 1.5s",
  BytesValue: "bytes like 0x00ff",
  StringValue: "a string",
  BoolValue: "true or false",
};

function convertField(value: unknown, field: DescField, using: ConversionContext, place: string): JsonValue {
  if (field.fieldKind === "list") {
    if (!Array.isArray(value)) throw notAllowed(place, value, "a list");
    return value.map((each, index) => convertSingle(each, field, using, `${place}[${index}]`));
  }
  if (field.fieldKind === "map") {
    if (!isObject(value)) throw notAllowed(place, value, "an object");
    const entries = Object.entries(value);
    return Object.fromEntries(
      entries.map(([key, each]) => [key, convertSingle(each, field, using, fieldPath(place, key))]),
    );
  }
  return convertSingle(value, field, using, place);
}

/** Converts the value of a field, or one element of it. */
function convertSingle(value: unknown, field: DescField, using: ConversionContext, place: string): JsonValue {
  if (field.message !== undefined) return convert(value, field.message, using, place);
  const { ScalarType } = using.library;
  const { scalar } = field;
  if (field.enum !== undefined) {
    const names = field.enum.values.map(({ name }) => name);
    if (names.includes(value as string) || Number.isInteger(value)) return value as JsonValue;
    throw notAllowed(place, value, `one of ${names.join(", ")}`);
  }
  let isValid = typeof value === "number" || typeof value === "string";
  let allowed = "a number";
  if (scalar === ScalarType.STRING) [isValid, allowed] = [typeof value === "string", "a string"];
  else if (scalar === ScalarType.BOOL) [isValid, allowed] = [typeof value === "boolean", "true or false"];
  else if (scalar === ScalarType.BYTES) {
    const bytes = parseBytes(value);
    if (bytes === null) throw notAllowed(place, value, "bytes like 0x00ff");
    return bytes.toString("base64");
  } else if (scalar !== ScalarType.DOUBLE && scalar !== ScalarType.FLOAT) {
    const range = RANGES[ScalarType[scalar as number]] ?? RANGES.INT32;
    const found = parseDecimal(value);
    isValid = found !== null && found.scale === 0 && found.unscaled >= range[0] && found.unscaled <= range[1];
    allowed = `a whole number from ${range[0]} to ${range[1]}`;
  } else isValid &&= value !== "" && (/^(NaN|-?Infinity)$/.test(String(value)) || Number.isFinite(Number(value)));
  if (!isValid) throw notAllowed(place, value, allowed);
  return value as JsonValue;
}

const RANGE_32: readonly [bigint, bigint] = [-(2n ** 31n), 2n ** 31n - 1n];
const RANGE_64: readonly [bigint, bigint] = [-(2n ** 63n), 2n ** 63n - 1n];
const UNSIGNED_32: readonly [bigint, bigint] = [0n, 2n ** 32n - 1n];
const UNSIGNED_64: readonly [bigint, bigint] = [0n, 2n ** 64n - 1n];
const RANGES: Readonly<Record<string, readonly [bigint, bigint]>> = {
  ...{ INT32: RANGE_32, SINT32: RANGE_32, SFIXED32: RANGE_32, UINT32: UNSIGNED_32, FIXED32: UNSIGNED_32 },
  ...{ INT64: RANGE_64, SINT64: RANGE_64, SFIXED64: RANGE_64, UINT64: UNSIGNED_64, FIXED64: UNSIGNED_64 },
};

/** Converts a number to the fields of Confluent's decimal. */
function convertDecimal(value: unknown, place: string): JsonValue {
  const found = parseDecimal(value);
  if (found === null) throw notAllowed(place, value, "a decimal number");
  const { unscaled, scale } = found;
  const precision = String(unscaled).replace("-", "").length;
  return { value: (twosComplement(unscaled) as Buffer).toString("base64"), precision, scale };
}
