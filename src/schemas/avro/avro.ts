import { counted } from "../../core/base/text.js";
import { ByteSource } from "../byte-source.js";
import {
  DecodingError,
  MAX_DEPTH,
  MAX_ELEMENTS,
  newObject,
  type ShownValue,
  toShownDecimal,
  toShownFloat,
  toShownFloat32,
  toShownInteger,
} from "../shown-value.js";

interface ReadState {
  readonly source: ByteSource;
  elements: number;
}

/** Reads a value of one type. `depth` is its nesting depth. */
type Reader = (from: ReadState, depth: number) => ShownValue;

/** Types by full name. Parsing a schema adds its types. */
export type AvroNames = Map<string, { read: Reader }>;

export interface AvroSchema {
  /** Full name of a record, enum or fixed type; for other types, the name of the type. */
  readonly name: string;
  decode(bytes: Uint8Array): ShownValue;
}

/**
 * Parses a schema. `names` contains the types that the schema may reference, and receives the types
 * that it defines. Throws a `DecodingError` if the schema is invalid.
 */
export function avroSchema(text: string, names: AvroNames): AvroSchema {
  let schema: unknown;
  try {
    schema = JSON.parse(text);
  } catch {
    // A type name without quotes is also a valid schema.
    schema = text.trim();
  }
  const read = createReader(schema, "", names);
  const kind =
    typeof schema === "object" && schema !== null && !Array.isArray(schema) ? (schema as SchemaObject) : null;
  const type = kind === null ? schema : kind.type;
  const name = kind?.name === undefined ? String(Array.isArray(schema) ? "union" : type) : fullName(kind, "");
  // If the whole schema is `bytes`, serializers write the value without its length.
  const isBytes = type === "bytes";
  return {
    name,
    decode(bytes) {
      if (isBytes) return hex(bytes);
      const source = new ByteSource(bytes);
      const value = read({ source, elements: 0 }, 0);
      if (source.left > 0) throw new DecodingError(`data remains after the value (${counted(source.left, "byte")})`);
      return value;
    },
  };
}

interface SchemaObject {
  readonly type?: unknown;
  readonly name?: unknown;
  readonly namespace?: unknown;
  readonly fields?: unknown;
  readonly symbols?: unknown;
  readonly items?: unknown;
  readonly values?: unknown;
  readonly size?: unknown;
  readonly logicalType?: unknown;
  readonly scale?: unknown;
}

const PRIMITIVES: Readonly<Record<string, Reader>> = {
  null: () => null,
  boolean: ({ source }) => source.byte() !== 0,
  int: ({ source }) => toShownInteger(source.zigzag()),
  long: ({ source }) => toShownInteger(source.zigzag()),
  float: ({ source }) => toShownFloat32(source.float()),
  double: ({ source }) => toShownFloat(source.double()),
  bytes: ({ source }) => hex(source.take(source.checkedLength(source.zigzag()))),
  string: ({ source }) => source.text(source.checkedLength(source.zigzag())),
};

function createReader(schema: unknown, namespace: string, names: AvroNames): Reader {
  if (typeof schema === "string") return referenceReader(schema, namespace, names);
  if (Array.isArray(schema)) return unionReader(schema.map((each) => createReader(each, namespace, names)));
  if (typeof schema !== "object" || schema === null) throw new DecodingError("the schema has an invalid type");
  const parts = schema as SchemaObject;
  switch (parts.type) {
    case "record":
    case "error":
      return recordReader(parts, namespace, names);
    case "enum": {
      const symbols = Array.isArray(parts.symbols) ? parts.symbols.map(String) : [];
      return defineType(parts, namespace, names, ({ source }) => pick(symbols, source.zigzag(), "symbols"));
    }
    case "fixed": {
      const size = Number(parts.size);
      if (!Number.isSafeInteger(size) || size < 0)
        throw new DecodingError("the schema has a fixed type without a size");
      const shown = bytesFormatter(parts);
      return defineType(parts, namespace, names, ({ source }) => shown(source.take(size)));
    }
    case "array": {
      const item = createReader(parts.items, namespace, names);
      return (from, depth) => {
        const list: ShownValue[] = [];
        readBlocks(from, () => list.push(item(from, nextDepth(depth))));
        return list;
      };
    }
    case "map": {
      const item = createReader(parts.values, namespace, names);
      return (from, depth) => {
        const map = newObject();
        const { source } = from;
        readBlocks(from, () => {
          const key = source.text(source.checkedLength(source.zigzag()));
          map[key] = item(from, nextDepth(depth));
        });
        return map;
      };
    }
    case "bytes": {
      const shown = bytesFormatter(parts);
      return ({ source }) => shown(source.take(source.checkedLength(source.zigzag())));
    }
    default:
      return createReader(parts.type, namespace, names);
  }
}

function referenceReader(name: string, namespace: string, names: AvroNames): Reader {
  if (Object.hasOwn(PRIMITIVES, name)) return PRIMITIVES[name];
  const found = names.get(name.includes(".") || namespace === "" ? name : `${namespace}.${name}`) ?? names.get(name);
  if (found === undefined) throw new DecodingError(`the schema references ${name}, which is missing`);
  // If a record contains itself, its type is still being parsed, so look the type up when a value
  // is read.
  return (from, depth) => found.read(from, depth);
}

function recordReader(parts: SchemaObject, namespace: string, names: AvroNames): Reader {
  if (!Array.isArray(parts.fields)) throw new DecodingError("the schema has a record without fields");
  const fields: { readonly name: string; readonly read: Reader }[] = [];
  const reader = defineType(parts, namespace, names, (from, depth) => {
    const found = newObject();
    for (const { name, read } of fields) found[name] = read(from, nextDepth(depth));
    return found;
  });
  const full = fullName(parts, namespace);
  const inner = full.includes(".") ? full.slice(0, full.lastIndexOf(".")) : "";
  for (const field of parts.fields as readonly SchemaObject[])
    fields.push({ name: String(field.name), read: createReader(field.type, inner, names) });
  return reader;
}

function defineType(parts: SchemaObject, namespace: string, names: AvroNames, read: Reader): Reader {
  names.set(fullName(parts, namespace), { read });
  return read;
}

function fullName({ name, namespace }: SchemaObject, outer: string): string {
  const own = String(name);
  if (own.includes(".")) return own;
  const space = typeof namespace === "string" ? namespace : outer;
  return space === "" ? own : `${space}.${own}`;
}

function unionReader(branches: readonly Reader[]): Reader {
  return (from, depth) => pick(branches, from.source.zigzag(), "branches")(from, depth);
}

function pick<T>(from: readonly T[], index: bigint, what: string): T {
  const found = from[Number(index)];
  if (found === undefined) throw new DecodingError(`index ${index} is out of range: there are ${from.length} ${what}`);
  return found;
}

/**
 * Reads the blocks of an array or map. If a block's count is negative, its size in bytes follows. A
 * count of 0 marks the end.
 */
function readBlocks(from: ReadState, each: () => void): void {
  const { source } = from;
  for (;;) {
    let count = source.zigzag();
    if (count === 0n) return;
    if (count < 0n) {
      count = -count;
      source.zigzag();
    }
    if (BigInt(from.elements) + count > BigInt(MAX_ELEMENTS))
      throw new DecodingError(`it has more than ${MAX_ELEMENTS} elements`);
    from.elements += Number(count);
    for (let i = 0; i < Number(count); i++) each();
  }
}

function nextDepth(depth: number): number {
  if (depth >= MAX_DEPTH) throw new DecodingError(`it is nested more than ${MAX_DEPTH} levels deep`);
  return depth + 1;
}

/** Returns a function that shows decimals as numbers and other bytes as hex. */
function bytesFormatter({ logicalType, scale }: SchemaObject): (bytes: Uint8Array) => string {
  if (logicalType !== "decimal") return hex;
  const digits = Number(scale ?? 0);
  return (bytes) => toShownDecimal(bytes, digits);
}

function hex(bytes: Uint8Array): string {
  return `0x${Buffer.from(bytes).toString("hex")}`;
}
