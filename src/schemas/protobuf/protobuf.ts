import { ByteSource } from "../byte-source.js";
import {
  DecodingError,
  MAX_DEPTH,
  newObject,
  type ShownValue,
  toShownFloat,
  toShownFloat32,
  toShownInteger,
} from "../shown-value.js";
import { isDescriptor, readDescriptor } from "./proto-descriptor.js";
import { type ProtoEnum, type ProtoField, type ProtoMessage, type ProtoTypes, readProto } from "./proto-file.js";
import { formatWellKnown, WELL_KNOWN_TYPES } from "./well-known-types.js";

export interface ProtobufSchema {
  /**
   * Decodes a value in the format that serializers write. The value starts with the index of its
   * message type in the .proto file.
   */
  decode(bytes: Uint8Array): { readonly name: string; readonly value: ShownValue };
}

type ScalarDecoder = (source: ByteSource) => ShownValue;

const VARINT = 0;
const FIXED64 = 1;
const LENGTH = 2;
const GROUP = 3;
const GROUP_END = 4;
const FIXED32 = 5;

const SCALARS: Readonly<
  Record<string, { readonly wire: number; readonly defaultValue: ShownValue; readonly read: ScalarDecoder }>
> = {
  int32: { wire: VARINT, defaultValue: 0, read: (source) => Number(BigInt.asIntN(32, source.varint())) },
  int64: { wire: VARINT, defaultValue: 0, read: (source) => toShownInteger(BigInt.asIntN(64, source.varint())) },
  uint32: { wire: VARINT, defaultValue: 0, read: (source) => Number(BigInt.asUintN(32, source.varint())) },
  uint64: { wire: VARINT, defaultValue: 0, read: (source) => toShownInteger(source.varint()) },
  sint32: { wire: VARINT, defaultValue: 0, read: (source) => Number(BigInt.asIntN(32, source.zigzag())) },
  sint64: { wire: VARINT, defaultValue: 0, read: (source) => toShownInteger(source.zigzag()) },
  bool: { wire: VARINT, defaultValue: false, read: (source) => source.varint() !== 0n },
  fixed32: { wire: FIXED32, defaultValue: 0, read: (source) => source.fixed32() },
  sfixed32: { wire: FIXED32, defaultValue: 0, read: (source) => source.fixed32() | 0 },
  float: { wire: FIXED32, defaultValue: 0, read: (source) => toShownFloat32(source.float()) },
  fixed64: { wire: FIXED64, defaultValue: 0, read: (source) => toShownInteger(source.fixed64()) },
  sfixed64: { wire: FIXED64, defaultValue: 0, read: (source) => toShownInteger(BigInt.asIntN(64, source.fixed64())) },
  double: { wire: FIXED64, defaultValue: 0, read: (source) => toShownFloat(source.double()) },
  string: { wire: LENGTH, defaultValue: "", read: (source) => source.text(source.checkedLength(source.varint())) },
  bytes: {
    wire: LENGTH,
    defaultValue: "0x",
    read: (source) => `0x${Buffer.from(source.take(source.checkedLength(source.varint()))).toString("hex")}`,
  },
};

/** A parsed schema, together with all types available to it. */
export interface ProtobufFile {
  readonly types: ProtoTypes;
  /** Top-level messages, to which the indexes in front of a value refer. */
  readonly topLevelMessages: readonly ProtoMessage[];
}

/** Well-known types, parsed when the first schema needs them. */
let builtIn: ProtoTypes | undefined;

function builtInTypes(): ProtoTypes {
  builtIn ??= readAll(WELL_KNOWN_TYPES, { messages: new Map(), enums: new Map() });
  return builtIn;
}

/** Parses a schema; see `protobufFile`. */
export function protobufSchema(text: string, imports: readonly string[]): ProtobufSchema {
  const { types, topLevelMessages } = protobufFile(text, imports);
  return {
    decode(bytes) {
      const source = new ByteSource(bytes);
      const message = messageAt(topLevelMessages, readMessageIndexes(source));
      return { name: message.name, value: decodeMessage({ types, source, message, group: null, depth: 0 }) };
    },
  };
}

/**
 * Parses a schema, which is a .proto file or, in some registries, a base64 descriptor. `imports`
 * contains the imported schemas. Throws a `DecodingError` if the schema is invalid.
 */
export function protobufFile(text: string, imports: readonly string[]): ProtobufFile {
  const { messages, enums } = builtInTypes();
  // A type from the registry replaces a built-in type with the same name.
  const types = readAll(imports, { messages: new Map(messages), enums: new Map(enums) });
  let topLevelMessages = readSchema(text, types);
  // If a file has a public import but no messages of its own, use the imported file's messages.
  if (topLevelMessages.length === 0 && imports.length > 0)
    topLevelMessages = readSchema(imports[imports.length - 1], types);
  for (const each of types.messages.values()) recognizeMaps(each, types);
  return { types, topLevelMessages };
}

function readAll(texts: readonly string[], types: ProtoTypes): ProtoTypes {
  for (const each of texts) readSchema(each, types);
  return types;
}

function readSchema(text: string, types: ProtoTypes): readonly ProtoMessage[] {
  return isDescriptor(text) ? readDescriptor(decodeDescriptor(text), types) : readProto(text, types);
}

/** Decodes a base64-encoded `FileDescriptorProto`. Throws a `DecodingError` if it is invalid. */
export function decodeDescriptor(text: string): ShownValue {
  const types = builtInTypes();
  const message = types.messages.get("google.protobuf.FileDescriptorProto") as ProtoMessage;
  const source = new ByteSource(Buffer.from(text, "base64"));
  return decodeMessage({ types, source, message, group: null, depth: 0 });
}

/**
 * Marks repeated fields that represent a map as map fields. Registries that store descriptors
 * return a map as a repeated field of a nested message, sometimes without the option `map_entry`.
 */
function recognizeMaps(message: ProtoMessage, types: ProtoTypes): void {
  for (const [number, field] of message.fields) {
    if (field.kind !== "repeated" || !field.type.endsWith("Entry")) continue;
    const entry = resolveType(types.messages, message.name, field.type);
    const [key, value] = [entry?.fields.get(1), entry?.fields.get(2)];
    if (entry?.fields.size !== 2 || key?.name !== "key" || value?.name !== "value") continue;
    message.fields.set(number, { ...field, kind: "map", keyType: key.type, type: value.type, hasPresence: true });
  }
}

/**
 * Reads the index of the message type: the position of its outermost message in the file, followed
 * by the position of each nested message in its parent. A single 0 means the first message.
 */
function readMessageIndexes(source: ByteSource): number[] {
  const count = source.checkedLength(source.zigzag());
  if (count === 0) return [0];
  const indexes: number[] = [];
  for (let i = 0; i < count; i++) indexes.push(Number(source.zigzag()));
  return indexes;
}

/**
 * Returns the message that the indexes refer to. Java's serializer counts only the messages in the
 * schema's text. Python's also counts map entry types, so its numbering is tried second.
 */
function messageAt(topLevelMessages: readonly ProtoMessage[], indexes: readonly number[]): ProtoMessage {
  const found = findMessage(topLevelMessages, indexes, false) ?? findMessage(topLevelMessages, indexes, true);
  if (found !== undefined) return found;
  throw new DecodingError(`it refers to message ${indexes.join(".")} of the schema, which does not exist`);
}

function findMessage(
  topLevelMessages: readonly ProtoMessage[],
  [first, ...nested]: readonly number[],
  countsMapEntries: boolean,
): ProtoMessage | undefined {
  let found: ProtoMessage | undefined = topLevelMessages[first];
  for (const index of nested) {
    const entries: readonly number[] = (countsMapEntries ? found?.mapEntryIndexes : null) ?? [];
    if (entries.includes(index)) return undefined;
    found = found?.messages[index - entries.filter((each) => each < index).length];
  }
  return found;
}

interface MessageReadContext {
  readonly types: ProtoTypes;
  readonly source: ByteSource;
  readonly message: ProtoMessage;
  /** Field number of the end tag if the message is a group; otherwise null. */
  readonly group: number | null;
  readonly depth: number;
}

function decodeMessage(context: MessageReadContext): ShownValue {
  const { types, source, message, group, depth } = context;
  if (depth > MAX_DEPTH) throw new DecodingError(`it is nested more than ${MAX_DEPTH} levels deep`);
  const found = newObject();
  for (const field of message.fields.values()) {
    if (field.kind === "repeated") found[field.name] = [];
    else if (field.kind === "map") found[field.name] = newObject();
    else if (!field.hasPresence) found[field.name] = fieldDefault(field, message, types);
  }
  for (let isOver = false; source.left > 0 && !isOver; ) {
    const tag = source.varint();
    const number = Number(tag >> 3n);
    const wire = Number(tag & 7n);
    if (wire === GROUP_END) {
      if (number !== group) throw new DecodingError(`group ${number} ends without a start`);
      isOver = true;
      continue;
    }
    const field = message.fields.get(number);
    // A field that is not in the schema is shown under its field number.
    if (field === undefined) found[number] = readUnknownField(source, wire, number, depth);
    else readField(context, found, field, wire);
  }
  return formatWellKnown(message.name, found);
}

function readField(
  context: MessageReadContext,
  found: Record<string, ShownValue>,
  field: ProtoField,
  wire: number,
): void {
  const { source, types, message } = context;
  const { name, type, kind, number } = field;
  const scalar = Object.hasOwn(SCALARS, type) ? SCALARS[type] : null;
  const enumeration = scalar === null ? resolveType(types.enums, message.name, type) : null;
  const list = kind === "repeated" ? (found[name] as ShownValue[]) : null;
  if (kind === "map") {
    const entry: ProtoMessage = {
      name: message.name,
      messages: [],
      fields: new Map([
        [1, { ...field, name: "key", number: 1, type: field.keyType, kind: "single", hasPresence: false }],
        [2, { ...field, name: "value", number: 2, kind: "single", hasPresence: true }],
      ]),
    };
    expectWireType(field, wire, LENGTH);
    const part = new ByteSource(source.take(source.checkedLength(source.varint())));
    const { key, value } = decodeMessage({ ...context, source: part, message: entry, group: null }) as {
      key: ShownValue;
      value?: ShownValue;
    };
    const shownValue = value === undefined ? fieldDefault(entry.fields.get(2) as ProtoField, message, types) : value;
    (found[name] as Record<string, ShownValue>)[String(key)] = shownValue;
    return;
  }
  if (scalar !== null || enumeration !== null) {
    const expected = scalar?.wire ?? VARINT;
    const read = scalar?.read ?? ((from: ByteSource) => readSymbol(enumeration as ProtoEnum, from));
    if (list !== null && wire === LENGTH && expected !== LENGTH) {
      const packed = new ByteSource(source.take(source.checkedLength(source.varint())));
      while (packed.left > 0) list.push(read(packed));
      return;
    }
    expectWireType(field, wire, expected);
    const value = read(source);
    if (list === null) found[name] = value;
    else list.push(value);
    return;
  }
  const inner = resolveType(types.messages, message.name, type);
  if (inner === null) throw new DecodingError(`the schema references ${type}, which is missing`);
  const deeper = { types, message: inner, depth: context.depth + 1 };
  let value: ShownValue;
  if (wire === GROUP) value = decodeMessage({ ...deeper, source, group: number });
  else {
    expectWireType(field, wire, LENGTH);
    const part = new ByteSource(source.take(source.checkedLength(source.varint())));
    value = decodeMessage({ ...deeper, source: part, group: null });
  }
  if (list === null) found[name] = value;
  else list.push(value);
}

function expectWireType(field: ProtoField, wire: number, expected: number): void {
  if (wire !== expected)
    throw new DecodingError(`field ${field.name} (${field.type}) is encoded as wire type ${wire}, not ${expected}`);
}

function readSymbol({ symbols }: ProtoEnum, source: ByteSource): ShownValue {
  const number = Number(BigInt.asIntN(32, source.varint()));
  return symbols.get(number) ?? number;
}

function fieldDefault({ type }: ProtoField, message: ProtoMessage, types: ProtoTypes): ShownValue {
  if (Object.hasOwn(SCALARS, type)) return SCALARS[type].defaultValue;
  const enumeration = resolveType(types.enums, message.name, type);
  return enumeration === null ? null : (enumeration.symbols.get(0) ?? 0);
}

/**
 * Looks up a type name in the scope and then in each enclosing scope. Returns null if no scope has
 * it.
 */
export function resolveType<T>(types: ReadonlyMap<string, T>, scope: string, name: string): T | null {
  if (name.startsWith(".")) return types.get(name.slice(1)) ?? null;
  for (let at = scope; ; at = at.slice(0, Math.max(0, at.lastIndexOf(".")))) {
    const found = types.get(at === "" ? name : `${at}.${name}`);
    if (found !== undefined) return found;
    if (at === "") return null;
  }
}

function readUnknownField(source: ByteSource, wire: number, number: number, depth: number): ShownValue {
  if (depth > MAX_DEPTH) throw new DecodingError(`it is nested more than ${MAX_DEPTH} levels deep`);
  if (wire === VARINT) return toShownInteger(source.varint());
  if (wire === FIXED64) return toShownInteger(source.fixed64());
  if (wire === FIXED32) return source.fixed32();
  if (wire === LENGTH) return SCALARS.bytes.read(source);
  if (wire !== GROUP) throw new DecodingError(`field ${number} has an invalid wire type, ${wire}`);
  const noFields: ProtoMessage = { name: "", fields: new Map(), messages: [] };
  const types: ProtoTypes = { messages: new Map(), enums: new Map() };
  return decodeMessage({ types, source, message: noFields, group: number, depth: depth + 1 });
}
