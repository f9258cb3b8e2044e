import { BinaryReader, WireType } from "@bufbuild/protobuf/wire";
import { concatBytes } from "../../core/base/bytes.ts";
import { ByteSource } from "../byte-source.ts";
import {
  type DecodedValue,
  DecodingError,
  MAX_ELEMENTS,
  newObject,
  nextDepth,
  type ShownValue,
  toShownBytes,
  toShownFloat,
  toShownFloat32,
  toShownInteger,
  toShownText,
} from "../shown-value.ts";
import { parseBytes } from "../typed-value.ts";
import {
  type FieldLayout,
  isMessage,
  isPackable,
  type ProtoLayouts,
  readGroup,
  type ScalarType,
} from "./proto-layouts.ts";
import type { EnumType, MessageType } from "./proto-types.ts";
import { ANY, hasInlineFields, SHORT_FORMS } from "./short-forms.ts";

type Fields = Record<string, ShownValue>;

const ZEROS = new Uint8Array(8);
/** The type as which a field that is not in the schema is shown. */
const UNKNOWN_TYPES: Partial<Record<WireType, ScalarType>> = {
  [WireType.Varint]: "uint64",
  [WireType.Bit64]: "fixed64",
  [WireType.Bit32]: "fixed32",
  [WireType.LengthDelimited]: "bytes",
};

/**
 * Decodes a value as serializers write it: the indexes of its message in the file, where a single 0
 * means the first, and then the message. Throws a `DecodingError` if the bytes do not match or, if
 * `isStrict`, lack a required field.
 */
export function decodeProtobuf(layouts: ProtoLayouts, bytes: Uint8Array, isStrict = false): DecodedValue {
  const source = new ByteSource(bytes);
  const indexes = readMessageIndexes(source);
  const types = layouts.messagesAt(indexes);
  if (types.length === 0)
    throw new DecodingError(
      `it refers to message ${indexes.slice(0, 10).join(".")} of the schema, which does not exist`,
    );
  const data = source.take(source.left);
  const outcomes = types.map((type) =>
    new ProtoDecoder(layouts, MAX_ELEMENTS + 10 * bytes.length, isStrict).tryMessage(type, data),
  );
  // If the indexes are ambiguous, the first message that has all the record's fields is taken.
  const fitting = outcomes.flatMap((outcome, at) =>
    "value" in outcome && !outcome.hasUnknownFields ? { name: types[at].name, value: outcome.value } : [],
  );
  if (fitting.length > 0) {
    const [shown] = fitting;
    const other = fitting.find(({ name }) => name !== shown.name && !layouts.isUndisputed(indexes));
    const isRenumbered = indexes.length > 1 && layouts.indexesByName().get(shown.name)?.join() !== indexes.join();
    const doubt =
      other && `It is shown as ${shown.name}, but is ${other.name} if its serializer does not count maps as messages.`;
    return { ...shown, ...(doubt && { doubt }), ...(isRenumbered && { isRenumbered }) };
  }
  if ("value" in outcomes[0]) return { name: types[0].name, value: outcomes[0].value };
  throw outcomes[0];
}

/** Reads the position of a message in its file, which follows the schema id. */
export function readMessageIndexes(source: ByteSource): number[] {
  const length = source.checkedLength(source.zigzag());
  return length === 0 ? [0] : Array.from({ length }, () => Number(source.zigzag()));
}

type Outcome = { readonly value: ShownValue; readonly hasUnknownFields: boolean } | DecodingError;

class ProtoDecoder {
  private readonly layouts: ProtoLayouts;
  private readonly maxFields: number;
  private readonly isStrict: boolean;
  private fieldCount = 0;
  private hasUnknownFields = false;

  constructor(layouts: ProtoLayouts, maxFields: number, isStrict: boolean) {
    this.layouts = layouts;
    this.maxFields = maxFields;
    this.isStrict = isStrict;
  }

  tryMessage(type: MessageType, data: Uint8Array): Outcome {
    try {
      return { value: this.readMessage(type, new BinaryReader(data), 0), hasUnknownFields: this.hasUnknownFields };
    } catch (error) {
      // The library reports malformed data with plain errors.
      return error instanceof DecodingError ? error : new DecodingError((error as Error).message);
    }
  }

  private readMessage(type: MessageType, reader: BinaryReader, depth: number, group?: number): ShownValue {
    const fields = this.readFields(type, reader, depth, group);
    if (hasInlineFields(type.name) || Object.keys(fields).length > type.message.fields.length) return fields;
    return (type.name === ANY ? this.unpack(fields, depth) : SHORT_FORMS.get(type.name)?.show?.(fields)) ?? fields;
  }

  /** Reads fields up to the end of the data, or of the group with this number. */
  private readFields(type: MessageType | null, reader: BinaryReader, outer: number, group?: number): Fields {
    const depth = nextDepth(outer);
    const layout = type === null ? undefined : this.layouts.of(type);
    if (layout?.problem !== undefined) throw new DecodingError(layout.problem);
    const byNumber = layout?.byNumber ?? new Map<number, FieldLayout>();
    const found = this.defaults(byNumber);
    const chosen = new Map<string, FieldLayout>();
    // The parts of a message that occurs several times are merged.
    const parts = new Map<FieldLayout, Uint8Array[]>();
    while (group !== undefined || reader.pos < reader.len) {
      const [number, wireType] = reader.tag();
      if (wireType === WireType.EndGroup) {
        if (number === group) break;
        throw new DecodingError(`group ${number} ends without a start`);
      }
      const field = byNumber.get(number);
      if (field === undefined) {
        const shownAs = UNKNOWN_TYPES[wireType];
        const value =
          shownAs === undefined ? this.readFields(null, reader, depth, number) : readSimple(shownAs, reader);
        const earlier = found[number];
        if (Array.isArray(earlier)) earlier.push(value);
        else found[number] = earlier === undefined ? value : [earlier, value];
        this.hasUnknownFields ||= !layout?.extensions.has(number);
        continue;
      }
      if (field.oneof !== undefined) {
        const rival = chosen.get(field.oneof) ?? field;
        chosen.set(field.oneof, field);
        if (rival !== field) {
          parts.delete(rival);
          delete found[rival.name];
        }
      }
      if (field.kind === "single" && isMessage(field.target) && !isPackable(wireType)) {
        if (!parts.has(field)) parts.set(field, []);
        parts.get(field)?.push(wireType === WireType.StartGroup ? readGroup(reader, number) : reader.bytes());
        found[field.name] = null;
      } else this.readField(found, field, wireType, reader, depth);
    }
    for (const [{ name, target }, each] of parts)
      found[name] = this.readMessage(
        target as MessageType,
        new BinaryReader(each.length === 1 ? each[0] : concatBytes(each)),
        depth,
      );
    for (const { label, name } of this.isStrict ? byNumber.values() : [])
      if (label === "required" && !(name in found)) throw new DecodingError(`the required field ${name} is missing`);
    return found;
  }

  private defaults(fields: ReadonlyMap<number, FieldLayout>): Fields {
    this.fieldCount += fields.size;
    if (this.fieldCount > this.maxFields) throw new DecodingError(`it has more than ${this.maxFields} fields`);
    const found = newObject();
    for (const field of fields.values()) {
      if (field.kind !== "single") found[field.name] = field.kind === "list" ? [] : newObject();
      else if (!field.hasPresence) found[field.name] = defaultOf(field);
    }
    return found;
  }

  private readField(found: Fields, field: FieldLayout, wireType: WireType, reader: BinaryReader, depth: number): void {
    const { name, kind, target } = field;
    const store = (value: ShownValue): void => {
      if (kind === "list") (found[name] as ShownValue[]).push(value);
      else found[name] = value;
    };
    const isDelimited = wireType === WireType.LengthDelimited;
    if (!isMessage(target)) {
      if (wireType === field.wireType) store(readSimple(target, reader));
      else if (kind === "list" && isDelimited && isPackable(field.wireType))
        for (const packed = new BinaryReader(reader.bytes()); packed.pos < packed.len;)
          store(readSimple(target, packed));
      else throw wrongWireType(field, wireType);
    } else if (kind === "map" && isDelimited) {
      const entry = this.readFields(target, new BinaryReader(reader.bytes()), depth - 1);
      const [key, value] = Array.from(
        this.layouts.of(target).byNumber.values(),
        // Some encoders omit a value that is an empty message.
        (each) =>
          entry[each.name] ??
          (isMessage(each.target)
            ? this.readMessage(each.target, new BinaryReader(new Uint8Array(0)), depth)
            : defaultOf(each)),
      );
      (found[name] as Fields)[String(key)] = value;
    } else if (isDelimited) store(this.readMessage(target, new BinaryReader(reader.bytes()), depth));
    else if (kind !== "map" && wireType === WireType.StartGroup)
      store(this.readMessage(target, reader, depth, field.number));
    else throw wrongWireType(field, wireType);
  }

  /** Shows the content of an `Any`, if the schema has its type. */
  private unpack({ type_url: url, value }: Fields, depth: number): ShownValue | undefined {
    const [type, bytes] = [this.layouts.messageOfUrl(String(url)), parseBytes(value)];
    if (type === undefined || bytes === undefined) return undefined;
    try {
      const content = this.readMessage(type, new BinaryReader(bytes), nextDepth(depth));
      return { "@type": url, ...(hasInlineFields(type.name) ? (content as Fields) : { value: content }) };
    } catch {
      // The sender may have another version of the type, so the bytes are shown instead.
      return undefined;
    }
  }
}

function readSimple(type: ScalarType | EnumType, reader: BinaryReader): ShownValue {
  if (typeof type !== "string") {
    const number = reader.int32();
    return type.values.find((each) => each.number === number)?.name ?? number;
  }
  if (type === "string") return toShownText(reader.bytes());
  if (type === "bytes") return toShownBytes(reader.bytes());
  if (type === "float") return toShownFloat32(reader.float());
  if (type === "double") return toShownFloat(reader.double());
  return type === "bool" ? reader.bool() : toShownInteger(BigInt(reader[type]()));
}

function defaultOf({ target }: FieldLayout): ShownValue {
  return isMessage(target) ? null : readSimple(target, new BinaryReader(ZEROS));
}

function wrongWireType({ name, type, wireType }: FieldLayout, found: WireType): DecodingError {
  return new DecodingError(`field ${name} (${type}) is encoded as wire type ${found}, not ${wireType}`);
}
