// Converts options between a .proto file and a descriptor. Custom options are left out, except for
// Confluent's, in which serializers look for tags.
import { create, type DescField, type DescMessage, type MessageShape, ScalarType } from "@bufbuild/protobuf";
import { reflect } from "@bufbuild/protobuf/reflect";
import { BinaryReader, BinaryWriter, WireType } from "@bufbuild/protobuf/wire";
import { normalizedOptions } from "./proto-options.js";
import { isLiteral, type Option, type OptionValue } from "./proto-tree.js";

const META_NUMBER = 1088;
const META_OPTIONS: Readonly<Record<string, string>> = {
  FileOptions: "(confluent.file_meta)",
  MessageOptions: "(confluent.message_meta)",
  FieldOptions: "(confluent.field_meta)",
  EnumOptions: "(confluent.enum_meta)",
  EnumValueOptions: "(confluent.enum_value_meta)",
};

/** The fields of a message, numbered from 1. A field without a layout of its own is a string. */
type Layout = readonly { readonly name: string; readonly isList?: boolean; readonly layout?: Layout }[];

const strings = (...names: string[]): Layout => names.map((name) => ({ name }));
const META: Layout = [
  { name: "doc" },
  { name: "params", isList: true, layout: strings("key", "value") },
  { name: "tags", isList: true },
  { name: "rules", isList: true, layout: strings("name", "doc", "expr", "sql") },
];

/** Returns the options of a descriptor, or undefined if it needs none. */
export function writeOptions<D extends DescMessage>(type: D, options: readonly Option[]): MessageShape<D> | undefined {
  let message: MessageShape<D> | undefined;
  for (const { name, value } of normalizedOptions(options)) {
    const field = type.fields.find((each) => each.name === name);
    const converted = field !== undefined && isLiteral(value) ? fieldValue(field, value.text) : undefined;
    if (field !== undefined && converted !== undefined) {
      message ??= create(type);
      reflect(type, message).set(field, converted);
    } else if (name === META_OPTIONS[type.name]) {
      const data = writeValue(new BinaryWriter(), value, META).finish();
      message ??= create(type);
      message.$unknown = [{ no: META_NUMBER, wireType: WireType.LengthDelimited, data }];
    }
  }
  return message;
}

function fieldValue(field: DescField, text: string): unknown {
  if (field.fieldKind === "enum") return field.enum.values.find(({ name }) => name === text)?.number;
  if (field.fieldKind !== "scalar") return undefined;
  // The library rejects half of a surrogate pair, which the conversion replaces.
  return field.scalar === ScalarType.BOOL ? text === "true" : Buffer.from(text).toString();
}

function writeValue(writer: BinaryWriter, value: OptionValue, layout: Layout | undefined): BinaryWriter {
  if (layout === undefined || !(value instanceof Map))
    return writer.string(!layout && isLiteral(value) ? value.text : "");
  writer.fork();
  for (const [at, field] of layout.entries())
    for (const each of [value.get(field.name) ?? []].flat())
      writeValue(writer.tag(at + 1, WireType.LengthDelimited), each, field.layout);
  return writer.join();
}

export function readOptions<D extends DescMessage>(type: D, message: MessageShape<D> | undefined): Option[] {
  if (message === undefined) return [];
  const reflected = reflect(type, message);
  const options: Option[] = [];
  for (const field of type.fields) {
    if (!reflected.isSet(field) || (field.fieldKind !== "scalar" && field.fieldKind !== "enum")) continue;
    const value = reflected.get(field);
    const text = field.enum?.value[value as number]?.name ?? String(value);
    options.push({ name: field.name, value: { text, isString: typeof value === "string" } });
  }
  const meta = (message.$unknown ?? []).filter(({ no }) => no === META_NUMBER);
  if (meta.length === 0 || !(type.name in META_OPTIONS)) return options;
  const bytes = Buffer.concat(meta.map(({ data }) => new BinaryReader(data).bytes()));
  return [...options, { name: META_OPTIONS[type.name], value: readValue(bytes, META) }];
}

function readValue(bytes: Uint8Array, layout: Layout | undefined): OptionValue {
  if (layout === undefined) return { text: Buffer.from(bytes).toString(), isString: true };
  const members = new Map<string, OptionValue>();
  for (const reader = new BinaryReader(bytes); reader.pos < reader.len; ) {
    const [number, wireType] = reader.tag();
    const field = layout[number - 1];
    if (field === undefined) {
      reader.skip(wireType);
      continue;
    }
    const [value, earlier] = [readValue(reader.bytes(), field.layout), members.get(field.name)];
    if (Array.isArray(earlier)) earlier.push(value);
    else members.set(field.name, field.isList ? [value] : value);
  }
  return members;
}
