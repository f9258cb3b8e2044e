import { DecodingError, type ShownValue } from "../shown-value.js";
import type { ProtoEnum, ProtoField, ProtoMessage, ProtoTypes } from "./proto-file.js";

/** The fields of a decoded `google.protobuf.FileDescriptorProto` that are used here. */
interface FileDescriptor {
  readonly package?: string;
  readonly syntax?: string;
  readonly message_type: readonly MessageDescriptor[];
  readonly enum_type: readonly EnumDescriptor[];
}

interface MessageDescriptor {
  readonly name?: string;
  readonly field: readonly FieldDescriptor[];
  readonly oneof_decl: readonly { readonly name?: string }[];
  readonly nested_type: readonly MessageDescriptor[];
  readonly enum_type: readonly EnumDescriptor[];
}

interface FieldDescriptor {
  readonly name?: string;
  readonly number?: number;
  readonly label?: string;
  readonly type?: string;
  readonly type_name?: string;
  readonly oneof_index?: number;
}

interface EnumDescriptor {
  readonly name?: string;
  readonly value: readonly { readonly name?: string; readonly number?: number }[];
}

/**
 * Returns whether a schema is a base64 descriptor rather than a .proto file, which always contains
 * characters that base64 does not use.
 */
export function isDescriptor(text: string): boolean {
  return /^[A-Za-z0-9+/\s]+={0,2}\s*$/.test(text) && !/^\s*syntax\b/.test(text);
}

/** Adds the types of a decoded `FileDescriptorProto`. Returns its top-level messages. */
export function readDescriptor(decoded: ShownValue, types: ProtoTypes): readonly ProtoMessage[] {
  const file = decoded as unknown as FileDescriptor;
  if (file.message_type.length === 0 && file.enum_type.length === 0)
    throw new DecodingError("the schema is neither a .proto file nor a descriptor with messages");
  const scope = file.package ?? "";
  const isProto3 = file.syntax === "proto3";
  for (const each of file.enum_type) addEnum(scope, each, types);
  return file.message_type.map((each) => readMessage(scope, each, isProto3, types));
}

function readMessage(scope: string, from: MessageDescriptor, isProto3: boolean, types: ProtoTypes): ProtoMessage {
  const name = qualifiedName(scope, from.name);
  for (const each of from.enum_type) addEnum(name, each, types);
  const messages = from.nested_type.map((each) => readMessage(name, each, isProto3, types));
  const fields = new Map(from.field.map((each) => [each.number ?? 0, toProtoField(each, from.oneof_decl, isProto3)]));
  const found: ProtoMessage = { name, fields, messages };
  types.messages.set(name, found);
  return found;
}

function toProtoField(from: FieldDescriptor, oneofs: MessageDescriptor["oneof_decl"], isProto3: boolean): ProtoField {
  const { name = "", number = 0, label, type = "", type_name: typeName = "", oneof_index: oneof } = from;
  return {
    name,
    number,
    // Scalar types are written like TYPE_INT32 here. Messages, groups and enums have a type name
    // instead.
    type: typeName === "" ? type.replace(/^TYPE_/, "").toLowerCase() : typeName,
    kind: label === "LABEL_REPEATED" ? "repeated" : "single",
    keyType: "",
    // In proto3, an `optional` field belongs to a oneof of its own.
    hasPresence: !isProto3 || oneof !== undefined,
    oneof: oneof === undefined ? "" : (oneofs[oneof]?.name ?? ""),
    isRequired: label === "LABEL_REQUIRED",
    isGroup: type === "TYPE_GROUP",
  };
}

function addEnum(scope: string, from: EnumDescriptor, types: ProtoTypes): void {
  const symbols: ProtoEnum["symbols"] = new Map();
  for (const { name = "", number = 0 } of from.value) if (!symbols.has(number)) symbols.set(number, name);
  const name = qualifiedName(scope, from.name);
  types.enums.set(name, { name, symbols });
}

function qualifiedName(scope: string, name = ""): string {
  return scope === "" ? name : `${scope}.${name}`;
}
