import { assert } from "../base/assert.ts";
import { EMPTY_BYTES } from "../base/bytes.ts";
import { deepEqual } from "../base/deep-equal.ts";
import type { Field, Fields, Primitive, Schema } from "./schema.ts";
import { hasVersion } from "./schema.ts";

/** How a field is encoded in one version. */
export interface FieldLayout {
  readonly name: string;
  /** Path for error messages, such as `ProduceRequest v9: topicData.name`. */
  readonly path: string;
  readonly field: Field;
  readonly isPresent: boolean;
  readonly isNullable: boolean;
  /** Whether the length is encoded as an unsigned varint of length + 1. */
  readonly isCompact: boolean;
  /** Layout of a struct, or of each element of an array of structs. */
  readonly struct: StructLayout | null;
  /** Minimum size of an array element, in bytes; 0 if the field is not an array. */
  readonly minElementBytes: number;
}

export interface StructLayout {
  /** All fields, in the schema's order. */
  readonly fields: readonly FieldLayout[];
  /** Untagged fields in this version, in encoding order. */
  readonly plain: readonly FieldLayout[];
  /** Tagged fields in this version, in tag order. */
  readonly tagged: readonly FieldLayout[];
  readonly isFlexible: boolean;
  /** Minimum size of the encoded struct, in bytes. */
  readonly minBytes: number;
}

const FIXED_BYTES: { readonly [type in Primitive]?: number } = {
  bool: 1,
  int8: 1,
  int16: 2,
  uint16: 2,
  int32: 4,
  int64: 8,
  hash64: 8,
  float64: 8,
  uuid: 16,
};

/** Returns the size of a fixed-size type in bytes, or 0 for other types. */
export function fixedBytes(type: Field["type"]): number {
  return FIXED_BYTES[type as Primitive] ?? 0;
}

export function getLayout(schema: Schema, version: number): StructLayout {
  return structLayout(schema.fields, version, hasVersion(schema.flexible, version), `${schema.name} v${version}: `);
}

function structLayout(fields: Fields, version: number, isFlexible: boolean, prefix: string): StructLayout {
  const all: FieldLayout[] = [];
  for (const name of Object.keys(fields)) all.push(fieldLayout(name, fields[name], version, isFlexible, prefix));
  const present = all.filter((layout) => layout.isPresent);
  const plain = present.filter((layout) => layout.field.tag < 0);
  const tagged = present.filter((layout) => layout.field.tag >= 0).sort((a, b) => a.field.tag - b.field.tag);
  assert(isFlexible || tagged.length === 0, `tagged fields require a flexible version (in "${prefix}")`);
  let minBytes = isFlexible ? 1 : 0;
  for (const layout of plain) minBytes += minPlainBytes(layout);
  return { fields: all, plain, tagged, isFlexible, minBytes };
}

function fieldLayout(name: string, field: Field, version: number, isFlexible: boolean, prefix: string): FieldLayout {
  const path = `${prefix}${name}`;
  const isPresent = hasVersion(field.versions, version);
  const isCompact = isFlexible && field.flexible;
  const struct =
    field.fields !== null && isPresent ? structLayout(field.fields, version, isFlexible, `${path}.`) : null;
  return {
    name,
    path,
    field,
    isPresent,
    isNullable: hasVersion(field.nullable, version),
    isCompact,
    struct,
    minElementBytes: field.type === "array" && isPresent ? minElementBytes(field, struct, isCompact, path) : 0,
  };
}

function minElementBytes(field: Field, struct: StructLayout | null, isCompact: boolean, path: string): number {
  const bytes =
    struct !== null ? struct.minBytes : fixedBytes(field.element!) || minLengthBytes(field.element!, isCompact);
  // If elements could be empty, a message of a few bytes could contain any number of them.
  assert(bytes > 0, `${path}: elements must take at least one byte`);
  return bytes;
}

function minPlainBytes({ field, struct, isNullable, isCompact }: FieldLayout): number {
  if (field.type === "struct") return isNullable ? 1 : struct!.minBytes;
  return fixedBytes(field.type) || minLengthBytes(field.type, isCompact);
}

function minLengthBytes(type: Field["type"], isCompact: boolean): number {
  if (isCompact) return 1;
  return type === "string" ? 2 : 4;
}

/** Returns a field's default value. Mutable defaults are created afresh on each call. */
export function defaultValue(field: Field): unknown {
  if (field.default !== undefined) return field.default;
  switch (field.type) {
    case "struct":
      return defaultValues(field.fields!);
    case "array":
      return [];
    default:
      return EMPTY_BYTES;
  }
}

function defaultValues(fields: Fields): Record<string, unknown> {
  const value: Record<string, unknown> = {};
  for (const name of Object.keys(fields)) value[name] = defaultValue(fields[name]);
  return value;
}

/**
 * Returns whether a value equals the field's default. Omitted fields of a struct count as defaults.
 */
export function isDefault(field: Field, value: unknown): boolean {
  if (value === undefined || value === field.default) return true;
  if (value === null || field.default === null) return false;
  switch (field.type) {
    case "struct":
      for (const name of Object.keys(field.fields!)) {
        if (!isDefault(field.fields![name], (value as Record<string, unknown>)[name])) return false;
      }
      return true;
    case "array":
    case "bytes":
    case "records":
      return (value as ArrayLike<unknown>).length === 0;
    case "float64":
      return deepEqual(value, field.default);
    default:
      return false;
  }
}
