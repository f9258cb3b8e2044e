import { type DescMessage, fromBinary, isFieldSet } from "@bufbuild/protobuf";
import { BinaryReader, WireType } from "@bufbuild/protobuf/wire";
import * as wkt from "@bufbuild/protobuf/wkt";
import { checkNesting, type PartCount, SchemaError } from "../limits.js";
import { readOptions } from "./descriptor-options.js";
import type { Enum, Extend, Field, Message, ProtoFile, Range, Service } from "./proto-tree.js";

const { FieldDescriptorProto_Label: Label, FieldDescriptorProto_Type: Type } = wkt;

/**
 * Returns whether a schema is a base64 descriptor rather than a .proto file, which always contains
 * characters that base64 does not use.
 */
export function isDescriptor(text: string): boolean {
  return /^[A-Za-z0-9+/\s]+={0,2}$/.test(text.trim()) && !/^\s*syntax\b/.test(text);
}

/** Converts a base64 `FileDescriptorProto` to a file. Throws a `SchemaError` if it is invalid. */
export function fromDescriptor(text: string, parts: PartCount): ProtoFile {
  const bytes = Buffer.from(text, "base64");
  try {
    countParts(wkt.FileDescriptorProtoSchema, bytes, parts, 0);
    return readFile(fromBinary(wkt.FileDescriptorProtoSchema, bytes));
  } catch (error) {
    if (error instanceof SchemaError) throw error;
    throw new SchemaError(`it is neither a .proto file nor a descriptor (${(error as Error).message})`);
  }
}

/** Applies the limits before the library builds its objects. A nested message stands for three tokens. */
function countParts(type: DescMessage, bytes: Uint8Array, parts: PartCount, depth: number): void {
  checkNesting(depth);
  for (const reader = new BinaryReader(bytes); reader.pos < reader.len; ) {
    const [number, wireType] = reader.tag();
    const inner = type.fields.find((field) => field.number === number)?.message;
    parts.add(inner === undefined ? 1 : 3);
    if (inner === undefined) reader.skip(wireType, number);
    else if (wireType === WireType.LengthDelimited) countParts(inner, reader.bytes(), parts, depth + 1);
    else throw new Error(`field ${number} has wire type ${wireType}`);
  }
}

function readFile(from: wkt.FileDescriptorProto): ProtoFile {
  const isProto3 = from.syntax === "proto3";
  const exported = new Set(from.publicDependency);
  return {
    syntax: from.syntax,
    package: from.package,
    imports: from.dependency.filter((_, at) => !exported.has(at)),
    publicImports: from.dependency.filter((_, at) => exported.has(at)),
    options: readOptions(wkt.FileOptionsSchema, from.options),
    messages: from.messageType.map((each) => readMessage(each, isProto3)),
    enums: from.enumType.map(readEnum),
    extends: readExtends(from.extension, isProto3),
    services: from.service.map(readService),
  };
}

function readMessage(from: wkt.DescriptorProto, isProto3: boolean): Message {
  const nested = new Map(from.nestedType.map((each) => [each.name, readMessage(each, isProto3)]));
  const fields = from.field.map((each): Field => {
    // In proto3, an `optional` field belongs to a oneof of its own.
    const oneof = has(each, "oneofIndex") && !each.proto3Optional ? from.oneofDecl[each.oneofIndex]?.name : undefined;
    const field = readField(each, isProto3, oneof);
    const group = each.type === Type.GROUP ? nested.get(each.typeName.split(".").at(-1) ?? "") : undefined;
    if (group === undefined) return field;
    nested.delete(group.name);
    return { ...field, type: group.name, group };
  });
  const oneofs = new Set(fields.map(({ oneof }) => oneof));
  const range = ({ start, end }: { start: number; end: number }): Range[] => [[start, end - 1]];
  return {
    name: from.name,
    options: readOptions(wkt.MessageOptionsSchema, from.options),
    fields,
    oneofs: from.oneofDecl.filter(({ name }) => oneofs.has(name)).map(({ name }) => ({ name, options: [] })),
    messages: [...nested.values()],
    enums: from.enumType.map(readEnum),
    extends: readExtends(from.extension, isProto3),
    reserved: [...from.reservedRange.map(range), ...from.reservedName.map((name) => [name])],
    extensions: from.extensionRange.map(range),
    compiledOrder: from.nestedType.map(({ name }) => name),
  };
}

function readField(from: wkt.FieldDescriptorProto, isProto3: boolean, oneof?: string): Field {
  const type = from.typeName || Type[from.type].toLowerCase();
  const options = readOptions(wkt.FieldOptionsSchema, from.options);
  if (has(from, "defaultValue"))
    options.push({
      name: "default",
      value: { text: from.defaultValue, isString: type === "string" || type === "bytes" },
    });
  if (has(from, "jsonName")) options.push({ name: "json_name", value: { text: from.jsonName, isString: true } });
  const isImplied = from.label === Label.OPTIONAL && isProto3 && !from.proto3Optional;
  const label = isImplied || oneof !== undefined ? "" : (Label[from.label].toLowerCase() as Field["label"]);
  return { name: from.name, number: from.number, label, type, options, oneof };
}

function has(field: wkt.FieldDescriptorProto, name: "oneofIndex" | "defaultValue" | "jsonName"): boolean {
  return isFieldSet(field, wkt.FieldDescriptorProtoSchema.field[name]);
}

function readExtends(fields: readonly wkt.FieldDescriptorProto[], isProto3: boolean): Extend[] {
  const byType = new Map<string, Extend>(fields.map(({ extendee }) => [extendee, { type: extendee, fields: [] }]));
  for (const each of fields) byType.get(each.extendee)?.fields.push(readField(each, isProto3));
  return [...byType.values()];
}

function readEnum(from: wkt.EnumDescriptorProto): Enum {
  return {
    name: from.name,
    options: readOptions(wkt.EnumOptionsSchema, from.options),
    values: from.value.map(({ name, number, options }) => ({
      name,
      number,
      options: readOptions(wkt.EnumValueOptionsSchema, options),
    })),
    reserved: [
      ...from.reservedRange.map(({ start, end }): Range[] => [[start, end]]),
      ...from.reservedName.map((name) => [name]),
    ],
  };
}

function readService(from: wkt.ServiceDescriptorProto): Service {
  return {
    name: from.name,
    options: readOptions(wkt.ServiceOptionsSchema, from.options),
    methods: from.method.map((each) => ({
      name: each.name,
      input: { type: each.inputType, isStream: each.clientStreaming },
      output: { type: each.outputType, isStream: each.serverStreaming },
      options: readOptions(wkt.MethodOptionsSchema, each.options),
    })),
  };
}
