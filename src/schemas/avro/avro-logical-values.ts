// Avro's times and some other logical types are shown as they are stored. A filter also needs what they mean.

import { ROOT } from "../json-index.ts";
import { newObject, type ShownValue } from "../shown-value.ts";
import { isObject, parseBytes, parseInteger } from "../typed-value.ts";
import { readingsOfShown } from "./avro-branches.ts";
import { type AvroLayout, layoutOf } from "./avro-layout.ts";
import type { AvroType } from "./avro-types.ts";

/** Returns a decoded value with each time, decimal and UUID as people write it, and null for other simple values. */
export function logicalValues(layout: AvroLayout, value: ShownValue): ShownValue {
  const { type } = layout;
  if (value === null) return null;
  if (type.kind === "union") return inUnion(layout, value);
  // An invalid value of a union may have been taken for another branch, so it need not have this type.
  if (type.kind === "array")
    return Array.isArray(value) ? value.map((each) => logicalValues(layout.element, each)) : null;
  if (type.kind === "map") return inFields(value, () => layout.element.type);
  if (type.kind === "record") return inFields(value, (name) => type.fields.get(name)?.type);
  if (layout.decimal !== null) return value;
  const format = layout.logical?.format;
  if (format === undefined) return null;
  const isInteger = type.kind === "int" || type.kind === "long";
  const stored = isInteger ? parseInteger(String(value), 64, true) : parseBytes(value);
  return stored === undefined ? null : (format(typeof stored === "number" ? BigInt(stored) : stored) ?? null);
}

function inFields(value: ShownValue, typeOf: (name: string) => AvroType | undefined): ShownValue {
  const fields = newObject();
  for (const [name, each] of Object.entries(value as Record<string, ShownValue>)) {
    const type = typeOf(name);
    fields[name] = type === undefined ? null : logicalValues(layoutOf(type), each);
  }
  return fields;
}

function inUnion(union: AvroLayout, value: ShownValue): ShownValue {
  const choices = union.branches.filter(({ kind }) => kind !== "null");
  if (choices.length === 1 && !isObject(value)) return logicalValues(choices[0], value);
  const [best] = readingsOfShown(union, value);
  if (best === undefined) return null;
  return best.value === ROOT ? logicalValues(best.branch, value) : inFields(value, () => best.branch.type);
}
