import { BinaryWriter, WireType } from "@bufbuild/protobuf/wire";
import type { Json, JsonObject } from "../json-tree.ts";
import { toShownBytes } from "../shown-value.ts";
import {
  EncodingError,
  fieldPath,
  notAllowed,
  parseFloatValue,
  parseIntegerValue,
  parseText,
  unknownField,
} from "../typed-value.ts";
import { type FieldLayout, isMessage, isWide, type ProtoLayouts, rangeOf, type ScalarType } from "./proto-layouts.ts";
import { type EnumType, isPair, type MessageType } from "./proto-types.ts";
import { ANY, hasInlineFields, parseHexOrBase64, SHORT_FORMS, VALUE } from "./short-forms.ts";

/**
 * Encodes the message `name`, or the first if `name` is null, after its indexes. Throws an
 * `EncodingError` that names the field if the value does not match.
 */
export function encodeProtobuf(layouts: ProtoLayouts, name: string | null, value: Json): Uint8Array {
  const all = layouts.indexesByName();
  const type = layouts.messageNamed(name);
  if (type === undefined)
    throw new EncodingError(
      `The schema has no message type${name === null ? "" : ` named ${name}; it has ${[...all.keys()].join(", ")}`}.`,
    );
  const indexes = all.get(type.name) ?? [];
  const encoder = new ProtoEncoder(layouts);
  for (const each of indexes.join() === "0" ? [0] : [indexes.length, ...indexes]) encoder.writer.sint32(each);
  encoder.writeMessage(type, value, "");
  return encoder.writer.finish();
}

class ProtoEncoder {
  readonly writer = new BinaryWriter();
  private readonly layouts: ProtoLayouts;

  constructor(layouts: ProtoLayouts) {
    this.layouts = layouts;
  }

  writeMessage(type: MessageType, value: Json, place: string): void {
    const { byName, byNumber, problem } = this.layouts.of(type);
    if (problem !== undefined) throw new EncodingError(`${problem}.`);
    const names = (): string[] => type.message.fields.map(({ name }) => name);
    const form = SHORT_FORMS.get(type.name);
    const members = (type.name === ANY ? this.pack(value, place) : form?.parse(value)) ?? value;
    if (!(members instanceof Map))
      throw notAllowed(place, value, form?.expected ?? `an object with the fields ${names().join(", ")}`);
    // The fields of a oneof share one slot.
    const slots = new Map<string | number, { name: string; field: FieldLayout; given: Json }>();
    for (const [name, given] of members) {
      const field = byName.get(name);
      if (field === undefined) throw unknownField(place, name, names());
      // In Protobuf's JSON, null means that a field is not set.
      if (given === null) continue;
      const rival = slots.get(field.oneof ?? field.number);
      if (rival !== undefined)
        throw new EncodingError(`${fieldPath(place, rival.name)} and ${name} are both set; expected only one of them.`);
      slots.set(field.oneof ?? field.number, { name, field, given });
    }
    for (const { label, number, name, type: expected } of byNumber.values())
      if (label === "required" && !slots.has(number))
        throw notAllowed(fieldPath(place, name), undefined, `a value of the type ${expected}`);
    for (const { name, field, given } of [...slots.values()].sort((a, b) => a.field.number - b.field.number))
      this.writeField(field, given, members === value ? fieldPath(place, name) : place);
  }

  private writeField(field: FieldLayout, value: Json, place: string): void {
    const { writer } = this;
    const { kind, number, target } = field;
    if (kind === "single") this.writeValue(field, value, place, !field.hasPresence);
    // A list of pairs has the same encoding as a map, so either may be written like the other.
    else if (
      value instanceof Map &&
      isMessage(target) &&
      isPair(target.message) &&
      field.wireType !== WireType.StartGroup
    )
      this.writeMap(field, value, place);
    else if (!Array.isArray(value)) throw notAllowed(place, value, kind === "map" ? "an object" : "a list");
    else if (field.isPacked && value.length > 0 && !isMessage(target)) {
      writer.tag(number, WireType.LengthDelimited).fork();
      for (const [at, each] of value.entries()) writeSimple(writer, target, each, `${place}[${at}]`);
      writer.join();
    } else for (const [at, each] of value.entries()) this.writeValue(field, each, `${place}[${at}]`);
  }

  private writeMap({ number, target }: FieldLayout, entries: JsonObject, place: string): void {
    const [keyField, valueField] = this.layouts.of(target as MessageType).byNumber.values();
    const omitsNull = isMessage(valueField.target) && valueField.target.name !== VALUE;
    for (const [key, value] of entries) {
      this.writer.tag(number, WireType.LengthDelimited).fork();
      this.writeValue(
        keyField,
        keyField.type === "bool" && /^(true|false)$/.test(key) ? key === "true" : key,
        `A key of ${place}`,
      );
      if (value !== null || !omitsNull) this.writeValue(valueField, value, fieldPath(place, key));
      this.writer.join();
    }
  }

  private writeValue(
    { number, target, wireType }: FieldLayout,
    value: Json,
    place: string,
    omitsDefault = false,
  ): void {
    const { writer } = this;
    if (!isMessage(target)) {
      const bytes = writeSimple(new BinaryWriter(), target, value, place).finish();
      // The default of every type is encoded as zeros.
      if (!omitsDefault || bytes.some((byte) => byte !== 0)) writer.tag(number, wireType).raw(bytes);
      return;
    }
    writer.tag(number, wireType);
    if (wireType !== WireType.StartGroup) writer.fork();
    this.writeMessage(target, value, place);
    if (wireType === WireType.StartGroup) writer.tag(number, WireType.EndGroup);
    else writer.join();
  }

  /** Returns the fields of an `Any` that is given with `@type` and its content. */
  private pack(value: Json, place: string): JsonObject | undefined {
    if (!(value instanceof Map) || !value.has("@type")) return undefined;
    const url = value.get("@type") as Json;
    const type = this.layouts.messageOfUrl(String(url));
    if (type === undefined)
      throw notAllowed(fieldPath(place, "@type"), url, "an address that ends with a message of the schema");
    const content = new Map([...value].filter(([name]) => name !== "@type"));
    // Some libraries write an `Empty` like the types that have a short form.
    const isWrapped =
      (!hasInlineFields(type.name) || type.name === "google.protobuf.Empty") &&
      content.size === 1 &&
      content.has("value");
    const inner = new ProtoEncoder(this.layouts);
    inner.writeMessage(type, isWrapped ? (content.get("value") as Json) : content, place);
    return new Map(Object.entries({ type_url: url, value: toShownBytes(inner.writer.finish()) }));
  }
}

function writeSimple(writer: BinaryWriter, type: ScalarType | EnumType, value: Json, place: string): BinaryWriter {
  const reject = (allowed: string): never => {
    throw notAllowed(place, value, allowed);
  };
  if (typeof type !== "string") {
    if (value === null && type.name === "google.protobuf.NullValue") return writer.int32(0);
    const number = type.values.find(({ name }) => name === value)?.number ?? parseIntegerValue(value, rangeOf("int32"));
    return writer.int32(Number(number ?? reject(`one of ${type.values.map(({ name }) => name).join(", ")}`)));
  }
  if (type === "string") return writer.bytes(parseText(value) ?? reject("a string"));
  if (type === "bytes") return writer.bytes(parseHexOrBase64(value) ?? reject("bytes like 0x00ff, or base64"));
  if (type === "bool") return writer.bool(typeof value === "boolean" ? value : reject("true or false"));
  if (type === "float") return writer.float(Math.fround(parseFloatValue(value, type) ?? reject("a number")));
  if (type === "double") return writer.double(parseFloatValue(value, type) ?? reject("a number"));
  const range = rangeOf(type);
  const integer = parseIntegerValue(value, range) ?? reject(`a whole number from ${range[0]} to ${range[1]}`);
  return isWide(type) ? writer[type](integer) : writer[type](Number(integer));
}
