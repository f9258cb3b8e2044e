// How JSON stands for Avro's simple values. The decoder and the encoder both follow these rules.
import type { JsonIndex } from "../json-index.ts";
import type { Node } from "../json-scanner.ts";
import type { Json } from "../json-tree.ts";
import { parseBytes, parseFloatValue, parseInteger, parseScaled, twosComplement } from "../typed-value.ts";
import type { AvroLayout } from "./avro-layout.ts";
import { parseWritten, type Underlying } from "./avro-logical-types.ts";

/** An integer may be a number or a bigint, and an enum's symbol is its index. */
export type SimpleValue = null | boolean | Underlying;

/**
 * Converts a value of a type that contains no others. Returns undefined if the type does not allow it.
 * If `takesWritten`, a value of a logical type may also have its written form, such as 2026-01-31.
 */
export function simpleValue(
  layout: AvroLayout,
  value: Json | number | undefined,
  takesWritten: boolean,
): SimpleValue | undefined {
  const found = underlyingValue(layout, value);
  const { logical } = layout;
  if (logical === undefined) return found;
  if (found === undefined) return takesWritten ? parseWritten(logical, value) : undefined;
  return logical.allows?.(found as Underlying) === false ? undefined : found;
}

/** Like `simpleValue`, for a part of an index. Text is not decoded, so its result is "". */
export function simpleValueAt(
  layout: AvroLayout,
  json: JsonIndex,
  node: Node,
  takesWritten: boolean,
): SimpleValue | undefined {
  if (layout.isText) return json.isText(node) ? "" : undefined;
  return simpleValue(layout, layout.isNumeric ? json.numeric(node) : json.simple(node), takesWritten);
}

/** Like `simpleValue`, but ignores all logical types except `decimal`. */
export function underlyingValue(layout: AvroLayout, value: Json | number | undefined): SimpleValue | undefined {
  switch (layout.kind) {
    case "string":
      // UTF-8 cannot represent half of a surrogate pair.
      return typeof value === "string" && value.isWellFormed() ? value : undefined;
    case "null":
      return value === null ? null : undefined;
    case "long":
      return parseInteger(value, 64, true);
    case "int":
      return parseInteger(value, 32, true);
    case "boolean":
      return typeof value === "boolean" ? value : undefined;
    case "float":
    case "double":
      return parseFloatValue(value, layout.kind);
    case "enum":
      return typeof value === "string" ? layout.symbolIndexes?.get(value) : undefined;
    case "bytes":
    case "fixed":
      return bytesValue(layout, value);
    default:
      return undefined;
  }
}

function bytesValue({ decimal, size }: AvroLayout, value: Json | number | undefined): Uint8Array | undefined {
  if (decimal === null) {
    const bytes = parseBytes(value);
    return size === null || bytes?.length === size ? bytes : undefined;
  }
  const unscaled = parseScaled(value, decimal.scale);
  const isTooLong = decimal.precision > 0 && String(unscaled).replace("-", "").length > decimal.precision;
  return unscaled === undefined || isTooLong ? undefined : (twosComplement(unscaled, size) ?? undefined);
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
export function describeAllowed(layout: AvroLayout): string {
  const { type, logical, decimal } = layout;
  if (logical !== undefined) return logical.expected;
  if (decimal !== null)
    return `a number with at most ${decimal.precision} digits, ${decimal.scale} of them after the decimal point`;
  if (type.kind === "enum") return `one of ${type.symbols.join(", ")}`;
  if (type.kind === "fixed") return `${type.size} ${ALLOWED.bytes}`;
  if (type.kind === "union") return layout.branches.map(describeAllowed).join(" or ");
  if (type.kind === "record") return `an object with the fields ${[...type.fields.keys()].join(", ")}`;
  return ALLOWED[type.kind];
}
