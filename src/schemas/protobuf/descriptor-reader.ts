import { type DescMessage, fromBinary, isFieldSet } from "@bufbuild/protobuf";
import { BinaryReader, WireType } from "@bufbuild/protobuf/wire";
import * as wkt from "@bufbuild/protobuf/wkt";
import { checkNesting, PartCount, SchemaError } from "../limits.ts";
import { OptionReader } from "./option-reader.ts";
import { supportedEdition } from "./proto-parser.ts";
import { textOf, unescaped } from "./proto-strings.ts";
import {
  type Container,
  type Enum,
  type Extend,
  emptyFile,
  type Field,
  type Import,
  isMapEntry,
  type Message,
  type ProtoFile,
  type Range,
  type Service,
} from "./proto-tree.ts";
import { isPair, ProtoTypes } from "./proto-types.ts";

const { FieldDescriptorProto_Label: Label, FieldDescriptorProto_Type: Type } = wkt;
const VISIBILITIES = [undefined, "local", "export"] as const;

/**
 * Returns whether a schema is a base64 descriptor rather than a .proto file, which always contains
 * characters that base64 does not use.
 */
export function isDescriptor(text: string): boolean {
  return /^[A-Za-z0-9+/\s]+={0,2}$/.test(text.trim()) && !/^\s*syntax\b/.test(text);
}

/** Returns the file's name in a valid descriptor. */
export function descriptorName(text: string): string {
  return fromBinary(wkt.FileDescriptorProtoSchema, Buffer.from(text, "base64")).name;
}

/**
 * Converts a base64 `FileDescriptorProto` to a file, with the custom options that it or `imported`
 * declare. Throws a `SchemaError` if it is invalid.
 */
export function fromDescriptor(
  text: string,
  imported: readonly ProtoFile[],
  isLossy: boolean,
  parts: PartCount,
): ProtoFile {
  const bytes = Buffer.from(text, "base64");
  try {
    countParts(wkt.FileDescriptorProtoSchema, bytes, parts, 0);
    const from = fromBinary(wkt.FileDescriptorProtoSchema, bytes);
    const readerOf = (types: ProtoTypes): OptionReader => new OptionReader(types, isLossy, new PartCount());
    // The types of custom options are known only after the file has been read once.
    const options = readerOf(new ProtoTypes(emptyFile(), []));
    const file = new DescriptorReader(from, options, isLossy).readFile();
    if (isLossy || !options.hasSkipped) return file;
    return new DescriptorReader(from, readerOf(new ProtoTypes(file, imported)), false).readFile();
  } catch (error) {
    if (error instanceof SchemaError) throw error;
    throw new SchemaError(`it is neither a .proto file nor a descriptor (${(error as Error).message})`);
  }
}

/** Applies the limits before the library builds its objects. A nested message stands for three tokens. */
function countParts(type: DescMessage, bytes: Uint8Array, parts: PartCount, depth: number): void {
  checkNesting(depth);
  for (const reader = new BinaryReader(bytes); reader.pos < reader.len;) {
    const [number, wireType] = reader.tag();
    const inner = type.fields.find((field) => field.number === number)?.message;
    parts.add(inner === undefined ? 1 : 3);
    if (inner === undefined) reader.skip(wireType, number);
    else if (wireType === WireType.LengthDelimited) countParts(inner, reader.bytes(), parts, depth + 1);
    else throw new Error(`field ${number} has wire type ${wireType}`);
  }
}

/** The parts of a descriptor that both files and messages have. */
interface Declarations {
  readonly messages: readonly wkt.DescriptorProto[];
  readonly enumType: readonly wkt.EnumDescriptorProto[];
  readonly extension: readonly wkt.FieldDescriptorProto[];
}

class DescriptorReader {
  private readonly file: wkt.FileDescriptorProto;
  private readonly options: OptionReader;
  private readonly isLossy: boolean;

  constructor(file: wkt.FileDescriptorProto, options: OptionReader, isLossy: boolean) {
    this.file = file;
    this.options = options;
    this.isLossy = isLossy;
  }

  readFile(): ProtoFile {
    const from = this.file;
    if (!["", "proto2", "proto3", "editions"].includes(from.syntax))
      throw new SchemaError(
        `the syntax "${from.syntax.slice(0, 40)}" is not supported; expected proto2, proto3 or editions`,
      );
    const hasEdition = from.syntax === "editions";
    const kinds = new Map<number, Import["kind"]>();
    for (const at of this.isLossy ? [] : from.weakDependency) kinds.set(at, "weak");
    for (const at of from.publicDependency) kinds.set(at, "public");
    const nested = this.readNested(from.messageType);
    return {
      syntax: hasEdition ? "" : from.syntax,
      edition: hasEdition
        ? supportedEdition(String(wkt.Edition[from.edition] ?? from.edition).replace("EDITION_", ""))
        : "",
      package: from.package,
      imports: [
        ...from.dependency.map((path, at): Import => ({ path, kind: kinds.get(at) ?? "" })),
        ...from.optionDependency.map((path): Import => ({ path, kind: "option" })),
      ],
      options: this.options.read(wkt.FileOptionsSchema, from.options),
      ...this.readDeclarations({ ...from, messages: from.messageType }, nested),
      services: from.service.map((each) => this.readService(each)),
    };
  }

  private readNested(messages: readonly wkt.DescriptorProto[]): Map<string, Message> {
    return new Map(messages.map((each) => [each.name, this.readMessage(each)]));
  }

  private readDeclarations(from: Declarations, nested: Map<string, Message>): Omit<Container, "options"> {
    const byType = new Map<string, Extend>(
      from.extension.map(({ extendee }) => [extendee, { type: extendee, fields: [] }]),
    );
    for (const each of from.extension)
      byType.get(each.extendee)?.fields.push(this.readField(each, this.isLossy ? new Map() : nested));
    return {
      messages: [...nested.values()],
      enums: from.enumType.map((each) => this.readEnum(each)),
      extends: [...byType.values()],
      compiledOrder: from.messages.map(({ name }) => name),
    };
  }

  private readMessage(from: wkt.DescriptorProto): Message {
    const nested = this.readNested(from.nestedType);
    const fields = from.field.map((each): Field => {
      // In proto3, an `optional` field belongs to a oneof of its own.
      const oneof = has(each, "oneofIndex") && !each.proto3Optional ? from.oneofDecl[each.oneofIndex]?.name : undefined;
      return this.readField(each, nested, oneof);
    });
    const oneofs = new Set(fields.map(({ oneof }) => oneof));
    const range = ({ start, end }: { start: number; end: number }): Range[] => [[start, end - 1]];
    return {
      name: from.name,
      visibility: VISIBILITIES[from.visibility],
      options: this.options.read(wkt.MessageOptionsSchema, from.options),
      fields,
      oneofs: from.oneofDecl
        .filter(({ name }) => oneofs.has(name))
        .map(({ name, options }) => ({ name, options: this.options.read(wkt.OneofOptionsSchema, options) })),
      ...this.readDeclarations({ ...from, messages: from.nestedType }, nested),
      reserved: [...from.reservedRange.map(range), ...from.reservedName.map((name) => [name])],
      extensions: from.extensionRange.map((each) => ({
        ranges: range(each),
        options: this.isLossy ? [] : this.options.read(wkt.ExtensionRangeOptionsSchema, each.options),
      })),
    };
  }

  /** Removes a message from `nested` if the field itself declares it. */
  private readField(from: wkt.FieldDescriptorProto, nested: Map<string, Message>, oneof?: string): Field {
    const { syntax } = this.file;
    const type = from.typeName || Type[from.type].toLowerCase();
    const options = this.options.read(wkt.FieldOptionsSchema, from.options);
    const literal = (text: string): string => (this.isLossy ? text : textOf(Buffer.from(text)));
    if (has(from, "defaultValue")) {
      const text = type === "bytes" && !this.isLossy ? unescaped([from.defaultValue]) : literal(from.defaultValue);
      options.push({ name: "default", value: { text, isString: type === "string" || type === "bytes" } });
    }
    if (has(from, "jsonName")) options.push({ name: "json_name", value: { text: from.jsonName, isString: true } });
    const isImplied =
      from.label === Label.OPTIONAL && (syntax === "proto3" || syntax === "editions") && !from.proto3Optional;
    const label = isImplied || oneof !== undefined ? "" : (Label[from.label].toLowerCase() as Field["label"]);
    const field = { name: from.name, number: from.number, label, type, options, oneof };
    const own = nested.get(type.slice(type.lastIndexOf(".") + 1));
    if (from.type === Type.GROUP) {
      if (own === undefined && this.isLossy) return field;
      if (own === undefined || syntax === "editions")
        throw new SchemaError(
          `the field ${from.name} has TYPE_GROUP, but is not a group of proto2 next to its message`,
        );
      nested.delete(own.name);
      return { ...field, type: own.name, options: this.isLossy ? [] : options, group: own };
    }
    // Confluent's registry prints the entries of maps as messages, but it has no editions.
    if (syntax !== "editions" || own === undefined || label !== "repeated" || !isMapEntry(own) || !isPair(own))
      return field;
    nested.delete(own.name);
    return { ...field, label: "", keyType: own.fields[0].type, type: own.fields[1].type };
  }

  private readEnum(from: wkt.EnumDescriptorProto): Enum {
    return {
      name: from.name,
      visibility: VISIBILITIES[from.visibility],
      options: this.options.read(wkt.EnumOptionsSchema, from.options),
      values: from.value.map(({ name, number, options }) => ({
        name,
        number,
        options: this.options.read(wkt.EnumValueOptionsSchema, options),
      })),
      reserved: [
        ...from.reservedRange.map(({ start, end }): Range[] => [[start, end]]),
        ...from.reservedName.map((name) => [name]),
      ],
    };
  }

  private readService(from: wkt.ServiceDescriptorProto): Service {
    return {
      name: from.name,
      options: this.options.read(wkt.ServiceOptionsSchema, from.options),
      methods: from.method.map((each) => ({
        name: each.name,
        input: { type: each.inputType, isStream: each.clientStreaming },
        output: { type: each.outputType, isStream: each.serverStreaming },
        options: this.options.read(wkt.MethodOptionsSchema, each.options),
      })),
    };
  }
}

function has(field: wkt.FieldDescriptorProto, name: "oneofIndex" | "defaultValue" | "jsonName"): boolean {
  return isFieldSet(field, wkt.FieldDescriptorProtoSchema.field[name]);
}
