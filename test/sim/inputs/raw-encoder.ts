import { INT64_MAX } from "../../../src/core/base/bytes.ts";
import { uuidToBytes } from "../../../src/core/base/uuid.ts";
import {
  defaultValue,
  type FieldLayout,
  fixedBytes,
  getLayout,
  isDefault,
  type StructLayout,
} from "../../../src/core/protocol/layout.ts";
import type { Field, Input, Schema } from "../../../src/core/protocol/schema.ts";

// Unlike the broker's encoder, this one writes every int64 exactly, and strings that are not UTF-8.

export type Struct = Record<string, unknown>;

/** A string that begins with this character is written as Latin-1, and so is not valid UTF-8. */
export const NOT_UTF8 = "\xe9";

const layouts = new Map<string, StructLayout>();

/** A message that can still be changed. It may be the value of another message's bytes or records. */
export class Draft {
  readonly layout: StructLayout;
  /** Exactly the fields of the version. */
  readonly value: Struct;
  private readonly write: (draft: Draft) => Uint8Array;

  constructor(layout: StructLayout, value: Struct, write: (draft: Draft) => Uint8Array) {
    this.layout = layout;
    this.value = copyStruct(layout, value);
    this.write = write;
  }

  /** Ignores the fields of `value` that the version lacks. */
  static of(schema: Schema, version: number, value: object, write = encodeFields): Draft {
    const key = `${schema.name} ${version}`;
    if (!layouts.has(key)) layouts.set(key, getLayout(schema, version));
    return new Draft(layouts.get(key) as StructLayout, value as Struct, write);
  }

  copy(): Draft {
    return new Draft(this.layout, this.value, this.write);
  }

  encode(): Uint8Array {
    return this.write(this);
  }

  /** Returns this draft with the type of the field that contains it. */
  asBytes(): Uint8Array {
    return this as unknown as Uint8Array;
  }
}

/** Returns a message for a field of bytes. By default, its version precedes it. */
export function embedded<S extends Schema>(
  schema: S,
  version: number,
  value: Input<S>,
  prefix: Uint8Array = Uint8Array.of(0, version),
): Uint8Array {
  return Draft.of(schema, version, value, (draft) => Buffer.concat([prefix, encodeFields(draft)])).asBytes();
}

export function copyStruct(layout: StructLayout, value: Struct): Struct {
  const copy: Struct = {};
  for (const { name, field, struct, isPresent, isNullable } of layout.fields) {
    if (!isPresent) continue;
    const copyOne = (each: unknown): unknown => {
      if (each instanceof Draft) return each.copy();
      return struct === null || each === null ? each : copyStruct(struct, each as Struct);
    };
    const given = value[name] === null && isNullable ? null : (value[name] ?? defaultValue(field));
    copy[name] = Array.isArray(given) ? given.map(copyOne) : copyOne(given);
  }
  return copy;
}

export class Output {
  private buffer = Buffer.allocUnsafe(256);
  private length = 0;

  get bytes(): Buffer {
    return this.buffer.subarray(0, this.length);
  }

  /** Writes the low `size` bytes of `value`. */
  integer(size: number, value: number | bigint): this {
    const at = this.extend(size);
    if (size === 8) this.buffer.writeBigInt64BE(BigInt.asIntN(64, BigInt(value)), at);
    else for (let i = 0; i < size; i++) this.buffer[at + i] = Number(value) >> (8 * (size - 1 - i));
    return this;
  }

  uvarint(value: number): this {
    return value < 128 ? this.integer(1, value) : this.integer(1, value | 128).uvarint(value >>> 7);
  }

  zigzag(value: number | bigint): this {
    const signed = BigInt.asIntN(64, BigInt(value));
    let rest = (signed << 1n) ^ (signed >> 63n);
    for (; rest > 127n; rest >>= 7n) this.integer(1, (rest & 127n) | 128n);
    return this.integer(1, rest);
  }

  raw(bytes: Uint8Array): this {
    const at = this.extend(bytes.length);
    this.buffer.set(bytes, at);
    return this;
  }

  private extend(size: number): number {
    this.length += size;
    if (this.length > this.buffer.length) this.buffer = Buffer.concat([this.buffer], this.length + this.buffer.length);
    return this.length - size;
  }
}

export function stringBytes(text: string): Buffer {
  return Buffer.from(text, text.startsWith(NOT_UTF8) ? "latin1" : "utf8");
}

function encodeFields({ layout, value }: Draft): Uint8Array {
  return writeStruct(new Output(), layout, value).bytes;
}

function writeStruct(out: Output, layout: StructLayout, value: Struct): Output {
  for (const each of layout.plain) writeField(out, each, value[each.name]);
  if (!layout.isFlexible) return out;
  const tagged = layout.tagged.filter(({ field, name }) => !isDefault(field, value[name]));
  out.uvarint(tagged.length);
  for (const each of tagged) {
    const { bytes } = writeField(new Output(), each, value[each.name]);
    out.uvarint(each.field.tag).uvarint(bytes.length).raw(bytes);
  }
  return out;
}

function writeField(out: Output, layout: FieldLayout, value: unknown, type: Field["type"] = layout.field.type): Output {
  const { field, struct } = layout;
  const writeLength = (length: number): Output =>
    layout.isCompact ? out.uvarint(length + 1) : out.integer(type === "string" ? 2 : 4, length);
  if (value === null) return type === "struct" ? out.integer(1, field.tag < 0 ? -1 : 0) : writeLength(-1);
  switch (type) {
    case "struct":
      if (layout.isNullable && field.type === "struct") out.integer(1, 1);
      return writeStruct(out, struct as StructLayout, value as Struct);
    case "array":
      writeLength((value as unknown[]).length);
      for (const each of value as unknown[]) writeField(out, layout, each, field.element ?? "struct");
      return out;
    case "string":
    case "bytes":
    case "records": {
      const given = value instanceof Draft ? value.encode() : (value as string | Uint8Array);
      const bytes = typeof given === "string" ? stringBytes(given) : given;
      return writeLength(bytes.length).raw(bytes);
    }
    case "uuid": {
      const bytes = new Uint8Array(16);
      uuidToBytes(value as string, bytes, 0);
      return out.raw(bytes);
    }
    case "float64":
      return out.raw(new Uint8Array(Float64Array.of(value as number).buffer).reverse());
    default:
      return out.integer(fixedBytes(type), value === INT64_MAX ? 2n ** 63n - 1n : (value as number | bigint));
  }
}
