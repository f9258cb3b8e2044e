// Avro's times and some other logical types are shown as they are stored. A filter also needs what they mean.

import { newObject, type ShownValue } from "../shown-value.ts";
import { isObject, parseBytes } from "../typed-value.ts";
import { outlineOf, readingsOf } from "./avro-branches.ts";
import { type AvroLayout, layoutOf } from "./avro-layout.ts";
import type { AvroType } from "./avro-types.ts";

/** Returns a decoded value with each time, decimal and UUID as people write it, and null for other simple values. */
export function logicalValues(layout: AvroLayout, value: ShownValue): ShownValue {
  const { type } = layout;
  if (value === null) return null;
  if (type.kind === "union") return inUnion(layout, value);
  if (type.kind === "array") return (value as ShownValue[]).map((each) => logicalValues(layout.element, each));
  if (type.kind === "map") return inFields(value, () => layout.element.type);
  if (type.kind === "record") return inFields(value, (name) => type.fields.get(name)?.type);
  if (layout.decimal !== null) return value;
  const format = layout.logical?.format;
  if (format === undefined) return null;
  const isInteger = type.kind === "int" || type.kind === "long";
  return format(isInteger ? BigInt(value as number | string) : (parseBytes(value) as Uint8Array)) ?? null;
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
  const json = outlineOf(value, 1);
  const [best] = readingsOf(union, json);
  if (best === undefined) return null;
  return best.value === json ? logicalValues(best.branch, value) : inFields(value, () => best.branch.type);
}
