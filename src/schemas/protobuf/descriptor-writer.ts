import { create, type MessageInitShape, toBinary } from "@bufbuild/protobuf";
import * as wkt from "@bufbuild/protobuf/wkt";
import { qualifiedName } from "../limits.js";
import { writeOptions } from "./descriptor-options.js";
import { nestedMessages, type ProtoSchema } from "./proto-schema.js";
import {
  type Container,
  type Enum,
  entryMessage,
  entryName,
  type Field,
  MAX_FIELD_NUMBER,
  type Message,
  optionText,
  type Range,
  SCALAR_TYPES,
  type Service,
} from "./proto-tree.js";

const { FieldDescriptorProto_Label: Label, FieldDescriptorProto_Type: Type } = wkt;
const LABELS = { "": undefined, optional: Label.OPTIONAL, required: Label.REQUIRED, repeated: Label.REPEATED };

type FieldInit = Partial<Omit<wkt.FieldDescriptorProto, "$typeName" | "$unknown">>;

/**
 * Returns a schema as a base64 `FileDescriptorProto`, like Confluent's `format=serialized`. Names of
 * types stay as they are written.
 */
export function toDescriptor(schema: ProtoSchema): string {
  const { file } = schema;
  const descriptor = create(wkt.FileDescriptorProtoSchema, {
    name: "default",
    package: file.package || undefined,
    syntax: file.syntax || undefined,
    dependency: [...file.imports, ...file.publicImports],
    publicDependency: file.publicImports.map((_, at) => file.imports.length + at),
    options: writeOptions(wkt.FileOptionsSchema, file.options),
    messageType: nestedMessages(file).map((each) => writeMessage(schema, file.package, each)),
    enumType: file.enums.map(writeEnum),
    extension: writeExtensions(schema, file.package, file),
    service: file.services.map(writeService),
  });
  return Buffer.from(toBinary(wkt.FileDescriptorProtoSchema, descriptor)).toString("base64");
}

function writeMessage(
  schema: ProtoSchema,
  outer: string,
  message: Message,
): MessageInitShape<typeof wkt.DescriptorProtoSchema> {
  const scope = qualifiedName(outer, message.name);
  const oneofs = message.oneofs.map(({ name }) => name);
  const oneofIndexes = new Map(oneofs.map((name, at) => [name, at]));
  const oneofsFirst = message.fields.toSorted((a, b) => Number(!a.oneof) - Number(!b.oneof));
  const fields = oneofsFirst.map((each): FieldInit => {
    const field = writeField(schema, scope, each);
    if (each.oneof !== undefined) return { ...field, label: Label.OPTIONAL, oneofIndex: oneofIndexes.get(each.oneof) };
    if (each.label !== "optional" || schema.file.syntax !== "proto3") return field;
    return { ...field, proto3Optional: true, oneofIndex: oneofs.push(`_${each.name}`) - 1 };
  });
  const entries = message.fields.filter(({ keyType }) => keyType !== undefined).map(entryMessage);
  const range = ([start, last]: Range) => ({ start, end: Math.min(last, MAX_FIELD_NUMBER) + 1 });
  const reserved = message.reserved.flat();
  return {
    name: message.name,
    options: writeOptions(wkt.MessageOptionsSchema, message.options),
    field: fields,
    oneofDecl: oneofs.map((name) => ({ name, options: {} })),
    nestedType: [...nestedMessages(message), ...entries].map((each) => writeMessage(schema, scope, each)),
    enumType: message.enums.map(writeEnum),
    extension: writeExtensions(schema, scope, message),
    extensionRange: message.extensions.flat().map((each) => ({ ...range(each), options: {} })),
    reservedRange: reserved.filter((each) => typeof each !== "string").map(range),
    reservedName: reserved.filter((each) => typeof each === "string"),
  };
}

function writeField(schema: ProtoSchema, scope: string, field: Field): FieldInit {
  const { name, number, type } = field;
  const common = {
    name,
    number,
    label: LABELS[field.label],
    defaultValue: optionText(field, "default"),
    jsonName: optionText(field, "json_name"),
    options: writeOptions(wkt.FieldOptionsSchema, field.options),
  };
  if (field.keyType !== undefined) return { ...common, label: Label.REPEATED, typeName: entryName(name) };
  if (field.group !== undefined) return { ...common, type: Type.GROUP, typeName: type };
  if (SCALAR_TYPES.has(type)) return { ...common, type: Type[type.toUpperCase() as keyof typeof Type] };
  return { ...common, type: "message" in schema.resolve(scope, type) ? Type.MESSAGE : Type.ENUM, typeName: type };
}

function writeExtensions(schema: ProtoSchema, scope: string, container: Container): FieldInit[] {
  return container.extends.flatMap(({ type, fields }) =>
    fields.map((each) => ({ ...writeField(schema, scope, each), extendee: type })),
  );
}

function writeEnum(from: Enum): MessageInitShape<typeof wkt.EnumDescriptorProtoSchema> {
  const reserved = from.reserved.flat();
  return {
    name: from.name,
    options: writeOptions(wkt.EnumOptionsSchema, from.options),
    value: from.values.map((each) => ({ ...each, options: writeOptions(wkt.EnumValueOptionsSchema, each.options) })),
    reservedRange: reserved.filter((each) => typeof each !== "string").map(([start, end]) => ({ start, end })),
    reservedName: reserved.filter((each) => typeof each === "string"),
  };
}

function writeService(from: Service): MessageInitShape<typeof wkt.ServiceDescriptorProtoSchema> {
  return {
    name: from.name,
    options: writeOptions(wkt.ServiceOptionsSchema, from.options),
    method: from.methods.map(({ name, input, output, options }) => ({
      name,
      inputType: input.type,
      outputType: output.type,
      clientStreaming: input.isStream,
      serverStreaming: output.isStream,
      options: writeOptions(wkt.MethodOptionsSchema, options),
    })),
  };
}
