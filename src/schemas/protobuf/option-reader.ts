import { type DescMessage, isFieldSet, type MessageShape, toBinary } from "@bufbuild/protobuf";
import { BinaryReader, WireType } from "@bufbuild/protobuf/wire";
import type { UninterpretedOption } from "@bufbuild/protobuf/wkt";
import { UninterpretedOptionSchema } from "@bufbuild/protobuf/wkt";
import { checkNesting, type PartCount } from "../limits.ts";
import { toShownFloat32 } from "../shown-value.ts";
import { type FieldLayout, isMessage, isPackable, ProtoLayouts, readGroup, type ScalarType } from "./proto-layouts.ts";
import { parseOptionValue } from "./proto-parser.ts";
import { textOf } from "./proto-strings.ts";
import type { Literal, Option, OptionValue } from "./proto-tree.ts";
import type { EnumType, MessageType, ProtoTypes } from "./proto-types.ts";

/** Converts the options of a descriptor to those of a .proto file. */
export class OptionReader {
  /** Whether a custom option was left out because `types` lacks its declaration. */
  hasSkipped = false;
  private readonly layouts: ProtoLayouts;
  private readonly isLossy: boolean;
  private readonly parts: PartCount;

  constructor(types: ProtoTypes, isLossy: boolean, parts: PartCount) {
    this.layouts = new ProtoLayouts(types);
    this.isLossy = isLossy;
    this.parts = parts;
  }

  read<D extends DescMessage>(type: D, message: MessageShape<D> | undefined): Option[] {
    if (message === undefined) return [];
    const members = this.readMessage(this.layouts.builtIn(type.typeName), toBinary(type, message), 0);
    // Confluent's registry prints the standard options in the order in which descriptor.proto declares them.
    const standard = type.fields.map(({ name }) => name).filter((name) => name !== "uninterpreted_option");
    const names = [...standard, ...[...members.keys()].filter((name) => name.startsWith("["))];
    const isKept = (name: string): boolean =>
      !this.isLossy || name.startsWith("[confluent.") || "text" in (members.get(name) ?? []);
    const options = names
      .filter(isKept)
      .flatMap((name) =>
        [members.get(name) ?? []].flat().map((value) => ({ name: name.replace(/^\[(.*)\]$/, "($1)"), value })),
      );
    const { uninterpretedOption = [] } = message as { uninterpretedOption?: UninterpretedOption[] };
    return this.isLossy ? options : [...options, ...uninterpretedOption.map((each) => this.readUninterpreted(each))];
  }

  private readMessage(type: MessageType, bytes: Uint8Array, depth: number): Map<string, OptionValue> {
    checkNesting(depth);
    const { byNumber, extensions } = this.layouts.of(type);
    const found = new Map<FieldLayout, Uint8Array[]>();
    for (const reader = new BinaryReader(bytes); reader.pos < reader.len;) {
      const [number, wireType] = reader.tag();
      const field = byNumber.get(number) ?? extensions.get(number);
      const isPacked = field !== undefined && wireType === WireType.LengthDelimited && isPackable(field.wireType);
      let data: Uint8Array;
      if (wireType === WireType.StartGroup) data = readGroup(reader, number);
      else if (isPacked || (field && isMessage(field.target) && wireType === WireType.LengthDelimited))
        data = reader.bytes();
      else data = reader.skip(wireType, number);
      if (field === undefined || (wireType !== field.wireType && !isPacked)) this.hasSkipped = true;
      else if (found.has(field)) found.get(field)?.push(data);
      else found.set(field, [data]);
    }
    return new Map(Array.from(found, ([field, parts]) => [keyOf(field), this.readField(field, parts, depth)]));
  }

  private readField({ kind, target }: FieldLayout, parts: readonly Uint8Array[], depth: number): OptionValue {
    if (isMessage(target)) {
      this.parts.add(parts.length);
      // The parts of a message that occurs several times are merged.
      if (kind === "single") return this.readMessage(target, Buffer.concat(parts), depth + 1);
      return parts.map((each) => this.readMessage(target, each, depth + 1));
    }
    const values: Literal[] = [];
    for (const reader = new BinaryReader(Buffer.concat(parts)); reader.pos < reader.len; this.parts.add())
      values.push(readLiteral(target, reader));
    return kind === "single" ? (values.at(-1) ?? []) : values;
  }

  private readUninterpreted(from: UninterpretedOption): Option {
    const name = from.name.map(({ namePart, isExtension }) => (isExtension ? `(${namePart})` : namePart)).join(".");
    const has = (field: keyof typeof UninterpretedOptionSchema.field): boolean =>
      isFieldSet(from, UninterpretedOptionSchema.field[field]);
    if (has("stringValue")) return { name, value: { text: textOf(from.stringValue), isString: true } };
    if (has("aggregateValue")) {
      const text = from.aggregateValue;
      return { name, value: parseOptionValue(text.startsWith("[\n") ? text : `{${text}}`, this.parts) };
    }
    const number = has("doubleValue")
      ? floatText(from.doubleValue)
      : String(from.negativeIntValue || from.positiveIntValue);
    return { name, value: { text: from.identifierValue || number, isString: false } };
  }
}

function keyOf({ name, group }: FieldLayout): string {
  return name.startsWith("[") ? name : (group?.name ?? name);
}

function readLiteral(type: ScalarType | EnumType, reader: BinaryReader): Literal {
  if (type === "string" || type === "bytes") return { text: textOf(reader.bytes()), isString: true };
  let text: string;
  if (typeof type !== "string") {
    const number = reader.int32();
    text = type.values.find((each) => each.number === number)?.name ?? String(number);
  } else if (type === "float") text = floatText(Number(toShownFloat32(reader.float())));
  else text = type === "double" ? floatText(reader.double()) : String(reader[type]());
  return { text, isString: false };
}

function floatText(value: number): string {
  if (Object.is(value, -0)) return "-0.0";
  // Without an exponent, a large number would be an integer that is out of range.
  const text = Math.abs(value) < 2 ** 53 ? String(value) : value.toExponential();
  return text.replace("Infinity", "inf").replace("NaN", "nan");
}
