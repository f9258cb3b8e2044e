// How JSON stands for Avro's values. The decoder and the encoder both follow these rules.
import { type Json, JsonNumber } from "../json-tree.ts";
import { MAX_SCALE, toShownFloat32 } from "../shown-value.ts";
import {
  parseBytes,
  parseFloatValue,
  parseIntegerValue,
  parseScaled,
  parseText,
  twosComplement,
} from "../typed-value.ts";
import { logicalTypeOf, parseWritten, type Underlying } from "./avro-logical-types.ts";
import { type AvroType, type AvroUnion, typeName } from "./avro-types.ts";

/** How well a value suits a type, whatever it contains. */
const Fit = { none: 0, converted: 1, natural: 2, exclusive: 3 } as const;

/** A way to read a value as a branch of a union. */
export interface Reading {
  readonly branch: AvroType;
  readonly value: Json;
  readonly fit: number;
}

/** Returns the digits of the logical type `decimal`, or null for any other type. */
export function decimalOf(type: AvroType): { readonly precision: number; readonly scale: number } | null {
  if ((type.kind !== "bytes" && type.kind !== "fixed") || type.properties.get("logicalType") !== "decimal") return null;
  const [precision, scale] = ["precision", "scale"].map((name) =>
    Number(parseScaled(type.properties.get(name), 0) ?? 0),
  );
  return scale >= 0 && scale <= MAX_SCALE ? { precision, scale } : null;
}

type SimpleValue = null | boolean | bigint | number | Uint8Array;

/**
 * Converts a value of a type that contains no others. Returns undefined if the type does not allow it.
 * If `takesWritten`, a value of a logical type may also have its written form, such as 2026-01-31.
 */
export function simpleValue(type: AvroType, value: Json | undefined, takesWritten: boolean): SimpleValue | undefined {
  const found = underlyingValue(type, value);
  if (found === undefined) return takesWritten ? parseWritten(type, value) : undefined;
  return logicalTypeOf(type)?.allows?.(found as Underlying) === false ? undefined : found;
}

/** Like `simpleValue`, but ignores all logical types except `decimal`. */
export function underlyingValue(type: AvroType, value: Json | undefined): SimpleValue | undefined {
  switch (type.kind) {
    case "null":
      return value === null ? null : undefined;
    case "boolean":
      return typeof value === "boolean" ? value : undefined;
    case "int":
      return parseIntegerValue(value, [-(2n ** 31n), 2n ** 31n - 1n]);
    case "long":
      return parseIntegerValue(value, [-(2n ** 63n), 2n ** 63n - 1n]);
    case "float":
    case "double":
      return parseFloatValue(value, type.kind);
    case "string":
      return parseText(value);
    case "enum":
      return type.symbols.includes(value as string) ? BigInt(type.symbols.indexOf(value as string)) : undefined;
    case "bytes":
      return bytesValue(type, value, null);
    case "fixed":
      return bytesValue(type, value, type.size);
    default:
      return undefined;
  }
}

function bytesValue(type: AvroType, value: Json | undefined, size: number | null): Uint8Array | undefined {
  const decimal = decimalOf(type);
  if (decimal === null) {
    const bytes = parseBytes(value);
    return size === null || bytes?.length === size ? bytes : undefined;
  }
  const unscaled = parseScaled(value, decimal.scale);
  const isTooLong = decimal.precision > 0 && String(unscaled).replace("-", "").length > decimal.precision;
  return unscaled === undefined || isTooLong ? undefined : (twosComplement(unscaled, size) ?? undefined);
}

/**
 * Returns the ways to read a value as a union, best first. An object whose only key names a branch,
 * such as `{"string": "a"}`, selects that branch.
 */
export function readingsOf({ branches }: AvroUnion, value: Json, takesWritten = false): Reading[] {
  const readings: Reading[] = [];
  for (const branch of branches) {
    const inner = value instanceof Map && value.size === 1 ? value.get(typeName(branch)) : undefined;
    if (inner !== undefined && fitOf(branch, inner, takesWritten) !== Fit.none)
      readings.push({ branch, value: inner, fit: Fit.exclusive });
    readings.push({ branch, value, fit: fitOf(branch, value, takesWritten) });
  }
  return readings.filter(({ fit }) => fit !== Fit.none).sort((a, b) => b.fit - a.fit);
}

function fitOf(type: AvroType, value: Json, takesWritten: boolean): number {
  if (type.kind === "array") return Array.isArray(value) ? Fit.natural : Fit.none;
  if (value instanceof Map) {
    if (type.kind !== "record") return type.kind === "map" ? Fit.natural : Fit.none;
    const isComplete = [...type.fields.values()].every((field) => value.has(field.name) || field.default !== undefined);
    return isComplete && [...value.keys()].every((name) => type.fields.has(name)) ? Fit.natural : Fit.converted;
  }
  const simple = simpleValue(type, value, takesWritten);
  if (simple === undefined) return Fit.none;
  if (!(value instanceof JsonNumber)) {
    // A long that JavaScript cannot represent is shown as a string.
    if (type.kind === "long" && String(simple) === value && !Number.isSafeInteger(Number(simple))) return Fit.exclusive;
    return ["int", "long", "float", "double"].includes(type.kind) ? Fit.converted : Fit.natural;
  }
  if (typeof simple === "bigint") return value.isInteger ? Fit.natural : Fit.converted;
  if (typeof simple !== "number") return Fit.natural;
  const kept = type.kind === "float" ? toShownFloat32(Math.fround(simple)) : simple;
  return parseScaled(String(kept), MAX_SCALE) === parseScaled(value, MAX_SCALE) ? Fit.natural : Fit.converted;
}

export function isNullable(type: AvroType): boolean {
  return type.kind === "null" || (type.kind === "union" && type.branches.some(isNullable));
}

const ALLOWED = {
  null: "null",
  boolean: "true or false",
  int: "a 32-bit integer",
  long: "a 64-bit integer",
  float: "a number",
  double: "a number",
  string: "a string",
  bytes: "bytes like 0x00ff",
  array: "a list",
  map: "an object",
};

/** Describes the values of a type, for errors. */
export function describeAllowed(type: AvroType): string {
  const logical = logicalTypeOf(type);
  if (logical !== undefined) return logical.expected;
  const decimal = decimalOf(type);
  if (decimal !== null)
    return `a number with at most ${decimal.precision} digits, ${decimal.scale} of them after the decimal point`;
  if (type.kind === "enum") return `one of ${type.symbols.join(", ")}`;
  if (type.kind === "fixed") return `${type.size} ${ALLOWED.bytes}`;
  if (type.kind === "union") return type.branches.map(describeAllowed).join(" or ");
  if (type.kind === "record") return `an object with the fields ${[...type.fields.keys()].join(", ")}`;
  return ALLOWED[type.kind];
}
