// How each type other than a message is shown, entered and encoded.
import type { ByteSource } from "../byte-source.ts";
import type { ByteWriter } from "../byte-writer.ts";
import type { JsonIndex } from "../json-index.ts";
import type { Node } from "../json-scanner.ts";
import { type ShownValue, toShownBytes, toShownFloat, toShownFloat32, toShownInteger } from "../shown-value.ts";
import { parseFloatValue, parseInteger } from "../typed-value.ts";
import { type IntegerType, isWide, rangeOf, type ScalarType } from "./proto-layouts.ts";
import type { EnumType } from "./proto-types.ts";
import { parseHexOrBase64 } from "./short-forms.ts";

type Integer = number | bigint;

export interface Scalar {
  /** Description of the values, for errors. */
  readonly expected: string;
  /** The default, as it is shown. */
  readonly zero: ShownValue;
  read(source: ByteSource): ShownValue;
  /** Returns false, and writes nothing, if the value has another form. */
  write(out: ByteWriter, json: JsonIndex, node: Node): boolean;
}

export const STRING: Scalar = {
  expected: "a string",
  zero: "",
  read: (source) => source.text(source.varint32()),
  write(out, json, node) {
    const isText = json.isText(node);
    if (isText) json.writeString(node, out, "varint");
    return isText;
  },
};

const BYTES: Scalar = {
  expected: "bytes like 0x00ff, or base64",
  zero: "0x",
  read: (source) => toShownBytes(source.take(source.varint32())),
  write(out, json, node) {
    const value = parseHexOrBase64(json.tree(node));
    if (value === undefined) return false;
    out.varint(value.length);
    out.bytes(value);
    return true;
  },
};

const BOOL: Scalar = {
  expected: "true or false",
  zero: false,
  read: (source) => source.varint() !== 0,
  write(out, json, node) {
    const value = json.simple(node);
    if (typeof value === "boolean") out.byte(value ? 1 : 0);
    return typeof value === "boolean";
  },
};

const FLOAT: Scalar = {
  expected: "a number",
  zero: 0,
  read: (source) => toShownFloat32(source.float()),
  write(out, json, node) {
    const value = parseFloatValue(json.numeric(node), "float");
    if (value !== undefined) out.float(value);
    return value !== undefined;
  },
};

const DOUBLE: Scalar = {
  expected: "a number",
  zero: 0,
  read: (source) => toShownFloat(source.double()),
  write(out, json, node) {
    const value = parseFloatValue(json.numeric(node), "double");
    if (value !== undefined) out.double(value);
    return value !== undefined;
  },
};

const writeVarint = (out: ByteWriter, value: Integer): void => out.varint(value);
const writeZigzag = (out: ByteWriter, value: Integer): void => out.zigzag(value);
const writeFixed32 = (out: ByteWriter, value: Integer): void => out.fixed32(value as number);
const writeFixed64 = (out: ByteWriter, value: Integer): void => out.fixed64(value);

const SCALARS: Readonly<Record<ScalarType, Scalar>> = {
  string: STRING,
  bytes: BYTES,
  bool: BOOL,
  float: FLOAT,
  double: DOUBLE,
  int32: integer("int32", (source) => source.varint32() | 0, writeVarint),
  uint32: integer("uint32", (source) => source.varint32(), writeVarint),
  sint32: integer("sint32", readSint32, writeZigzag),
  fixed32: integer("fixed32", readFixed32, writeFixed32),
  sfixed32: integer("sfixed32", (source) => readFixed32(source) | 0, writeFixed32),
  int64: integer("int64", (source) => shownSigned(source.varint()), writeVarint),
  uint64: integer("uint64", (source) => toShownInteger(source.varint()), writeVarint),
  sint64: integer("sint64", (source) => toShownInteger(source.zigzag()), writeZigzag),
  fixed64: integer("fixed64", (source) => toShownInteger(readFixed64(source)), writeFixed64),
  sfixed64: integer("sfixed64", (source) => shownSigned(readFixed64(source)), writeFixed64),
};

const ENUMS = new WeakMap<EnumType, Scalar>();

export function scalarOf(type: ScalarType | EnumType): Scalar {
  if (typeof type === "string") return SCALARS[type];
  const scalar = ENUMS.get(type) ?? enumScalar(type);
  ENUMS.set(type, scalar);
  return scalar;
}

function integer(type: IntegerType, read: Scalar["read"], write: (out: ByteWriter, value: Integer) => void): Scalar {
  const [min, max] = rangeOf(type);
  const bits = isWide(type) ? 64 : 32;
  const isSigned = min < 0;
  return {
    expected: `a whole number from ${min} to ${max}`,
    zero: 0,
    read,
    write(out, json, node) {
      const value = parseInteger(json.numeric(node), bits, isSigned);
      if (value !== undefined) write(out, value);
      return value !== undefined;
    },
  };
}

function enumScalar({ name, values }: EnumType): Scalar {
  // The first of several aliases counts.
  const names = new Map(values.map((each) => [each.number, each.name] as const).reverse());
  const numbers = new Map<unknown, number>(values.map((each) => [each.name, each.number] as const).reverse());
  if (name === "google.protobuf.NullValue") numbers.set(null, 0);
  return {
    expected: `one of ${values.map((each) => each.name).join(", ")}`,
    zero: names.get(0) ?? 0,
    read(source) {
      const number = source.varint32() | 0;
      return names.get(number) ?? number;
    },
    write(out, json, node) {
      const given = json.numeric(node);
      const value = numbers.get(given) ?? parseInteger(given, 32, true);
      if (value !== undefined) out.varint(value);
      return value !== undefined;
    },
  };
}

function readSint32(source: ByteSource): number {
  const value = source.varint32();
  return (value >>> 1) ^ -(value & 1);
}

function readFixed32(source: ByteSource): number {
  return uint32At(source.bytes, source.skip(4));
}

function uint32At(bytes: Uint8Array, at: number): number {
  return (bytes[at] | (bytes[at + 1] << 8) | (bytes[at + 2] << 16) | (bytes[at + 3] << 24)) >>> 0;
}

function readFixed64(source: ByteSource): Integer {
  const at = source.skip(8);
  const low = uint32At(source.bytes, at);
  const high = uint32At(source.bytes, at + 4);
  return high < 2 ** 21 ? high * 2 ** 32 + low : (BigInt(high) << 32n) | BigInt(low);
}

function shownSigned(value: Integer): number | string {
  return typeof value === "number" ? value : toShownInteger(BigInt.asIntN(64, value));
}
