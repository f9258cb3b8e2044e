import type { Type, types } from "avsc";
import { isJson, quoteLongNumbers } from "../json-text.js";
import {
  type Encoder,
  EncodingError,
  fieldPath,
  isObject,
  notAllowed,
  parseBytes,
  parseDecimal,
  type Reference,
  twosComplement,
  unknownField,
} from "../typed-value.js";

/** Avro's logical type `decimal`, which the Avro library does not implement. */
interface DecimalType extends types.LogicalType {
  readonly precision: number;
  readonly scale: number;
}

const INT_MAX = 2n ** 31n;
const LONG_MAX = 2n ** 63n;

/**
 * Returns an encoder for an Avro schema. The encoder accepts values as the console shows them, and
 * also accepts Avro's JSON encoding of unions. Throws an `EncodingError` if the schema is invalid.
 */
export async function avroEncoder(text: string, references: readonly Reference[]): Promise<Encoder> {
  const avro = (await import("avsc")).default;
  const long = avro.types.LongType.__with({
    toBuffer: (value: bigint) => {
      const bytes = Buffer.alloc(8);
      bytes.writeBigInt64LE(value);
      return bytes;
    },
    fromBuffer: (bytes: Buffer) => bytes.readBigInt64LE(),
    // The library copies default values through JSON, so use a string to keep all digits.
    toJSON: String,
    fromJSON: BigInt,
    isValid: (value: unknown) => typeof value === "bigint",
    compare: (a: bigint, b: bigint) => (a < b ? -1 : a > b ? 1 : 0),
  });
  class ShownDecimal extends avro.types.LogicalType implements DecimalType {
    readonly precision: number;
    readonly scale: number;

    constructor(schema: { precision?: number; scale?: number }, options: unknown) {
      super(schema as never, options);
      this.precision = schema.precision ?? 0;
      this.scale = schema.scale ?? 0;
    }

    protected override _fromValue(value: unknown): unknown {
      return value;
    }

    protected override _toValue(value: unknown): unknown {
      return value;
    }
  }
  // The library adds the named types of each schema to the registry.
  const options = { registry: { long }, logicalTypes: { decimal: ShownDecimal }, wrapUnions: true };
  let type: Type;
  try {
    for (const each of references) avro.Type.forSchema(parseSchema(each.text), options as never);
    type = avro.Type.forSchema(parseSchema(text), options as never);
  } catch (error) {
    throw new EncodingError(`The schema is invalid: ${(error as Error).message}.`);
  }
  return (value) => {
    const converted = convert(value, type, "");
    // If the whole schema is `bytes`, serializers write the value without its length.
    return Buffer.isBuffer(converted) && !isFixed(type) ? converted : type.toBuffer(converted);
  };
}

function parseSchema(text: string): never {
  // A type name without quotes is also a valid schema.
  if (!isJson(text)) return text.trim() as never;
  // The default of a long stays a string, because a number would lose digits.
  return JSON.parse(quoteLongNumbers(text), function (this: { type?: unknown }, name, value: unknown) {
    const isFloat = name === "default" && ["float", "double"].includes([this.type].flat()[0] as string);
    return isFloat && typeof value === "string" ? Number(value) : value;
  }) as never;
}

/**
 * Converts an entered value to the library's representation. Throws an `EncodingError` if the type
 * does not allow the value.
 */
function convert(value: unknown, type: Type, place: string): unknown {
  const converted =
    isObject(value) && isRecord(type) ? convertRecord(value, type, place) : convertSimple(value, type, place);
  if (converted === undefined) throw notAllowed(place, value, describeAllowed(type));
  return converted;
}

/** Converts a value that is not a record. Returns undefined if its type is wrong. */
function convertSimple(value: unknown, type: Type, place: string): unknown {
  switch (type.typeName) {
    case "null":
      return value === null ? null : undefined;
    case "boolean":
      return typeof value === "boolean" ? value : undefined;
    case "string":
      return typeof value === "string" ? value : undefined;
    case "int": {
      const found = toInteger(value, INT_MAX);
      return found === undefined ? undefined : Number(found);
    }
    case "abstract:long":
      return toInteger(value, LONG_MAX);
    case "float":
    case "double":
      return toNumber(value);
    case "enum":
      return (type as types.EnumType).symbols.includes(value as string) ? value : undefined;
    case "bytes":
      return parseBytes(value) ?? undefined;
    case "fixed": {
      const found = parseBytes(value);
      return found?.length === (type as types.FixedType).size ? found : undefined;
    }
    case "logical:decimal":
      return toDecimalBytes(value, type as DecimalType);
    case "array": {
      const { itemsType } = type as unknown as { readonly itemsType: Type };
      return Array.isArray(value)
        ? value.map((each, index) => convert(each, itemsType, `${place}[${index}]`))
        : undefined;
    }
    case "map": {
      const { valuesType } = type as unknown as { readonly valuesType: Type };
      if (!isObject(value)) return undefined;
      return Object.fromEntries(
        Object.entries(value).map(([key, each]) => [key, convert(each, valuesType, fieldPath(place, key))]),
      );
    }
    case "union:wrapped":
      return convertUnion(value, type as types.WrappedUnionType, place);
    default:
      return undefined;
  }
}

function convertRecord(value: Record<string, unknown>, type: types.RecordType, place: string): unknown {
  const found: Record<string, unknown> = {};
  for (const field of type.fields) {
    const given = Object.hasOwn(value, field.name) ? value[field.name] : undefined;
    // If a field is missing, the library writes its default value.
    if (given === undefined && field.defaultValue() !== undefined) continue;
    found[field.name] = convert(given, field.type, fieldPath(place, field.name));
  }
  const names = type.fields.map(({ name }) => name);
  const unknown = Object.keys(value).find((name) => !names.includes(name));
  if (unknown !== undefined) throw unknownField(place, unknown, names);
  return found;
}

/**
 * Converts a value to the first union member that accepts it. An object whose key names a member,
 * such as `{"string": "a"}`, selects that member.
 */
function convertUnion(value: unknown, { types: members }: types.WrappedUnionType, place: string): unknown {
  const errors: EncodingError[] = [];
  const attempt = (member: Type, given: unknown): unknown => {
    try {
      const converted = convert(given, member, place);
      return converted === null ? null : { [member.branchName as string]: converted };
    } catch (error) {
      if (!(error instanceof EncodingError)) throw error;
      if (isObject(given) === isRecord(member)) errors.push(error);
      return undefined;
    }
  };
  for (const member of members) {
    const found = attempt(member, value);
    if (found !== undefined) return found;
  }
  const [name, ...others] = isObject(value) ? Object.keys(value) : [];
  const chosen = others.length === 0 ? members.find(({ branchName }) => branchName === name) : undefined;
  if (chosen !== undefined && isObject(value)) return attempt(chosen, value[name]);
  // If the union has only one record type, throw that type's error, which names the field.
  if (isObject(value) && errors.length === 1) throw errors[0];
  return undefined;
}

function toInteger(value: unknown, limit: bigint): bigint | undefined {
  const found = parseDecimal(value);
  if (found === null || found.scale > 0 || found.unscaled >= limit || found.unscaled < -limit) return undefined;
  return found.unscaled;
}

function toNumber(value: unknown): number | undefined {
  if (typeof value === "number") return value;
  // JSON has neither NaN nor Infinity, and long numbers arrive as strings.
  const isNumber = typeof value === "string" && /^(NaN|-?Infinity|-?\d[\d.]*(e[+-]?\d+)?)$/i.test(value);
  return isNumber ? Number(value) : undefined;
}

function toDecimalBytes(value: unknown, { precision, scale, underlyingType }: DecimalType): Buffer | undefined {
  const found = parseDecimal(value);
  if (found === null || found.scale > scale) return undefined;
  const unscaled = found.unscaled * 10n ** BigInt(scale - found.scale);
  if (precision > 0 && String(unscaled).replace("-", "").length > precision) return undefined;
  return twosComplement(unscaled, isFixed(underlyingType) ? underlyingType.size : null) ?? undefined;
}

/** Describes the values that a type allows. */
function describeAllowed(type: Type): string {
  switch (type.typeName) {
    case "int":
      return "a 32-bit integer";
    case "abstract:long":
      return "a 64-bit integer";
    case "float":
    case "double":
      return "a number";
    case "boolean":
      return "true or false";
    case "string":
      return "a string";
    case "enum":
      return `one of ${(type as types.EnumType).symbols.join(", ")}`;
    case "bytes":
      return "bytes like 0x00ff";
    case "fixed":
      return `${(type as types.FixedType).size} bytes like 0x00ff`;
    case "logical:decimal": {
      const { precision, scale } = type as DecimalType;
      return `a number with at most ${precision} digits, ${scale} of them after the decimal point`;
    }
    case "array":
      return "a list";
    case "union:wrapped":
      return (type as types.WrappedUnionType).types.map(describeAllowed).join(" or ");
    case "record":
    case "error":
      return `an object with the fields ${(type as types.RecordType).fields.map(({ name }) => name).join(", ")}`;
    default:
      return type.typeName === "null" ? "null" : "an object";
  }
}

function isRecord(type: Type): type is types.RecordType {
  return type.typeName === "record" || type.typeName === "error";
}

function isFixed(type: Type): type is types.FixedType {
  return type.typeName === "fixed";
}
