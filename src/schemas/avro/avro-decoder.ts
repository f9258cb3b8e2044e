import { counted } from "../../core/base/text.ts";
import { ByteSource } from "../byte-source.ts";
import { describeJson, type Json, JsonNumber, printJson } from "../json-tree.ts";
import {
  DecodingError,
  MAX_ELEMENTS,
  newObject,
  nextDepth,
  type ShownValue,
  toShownBytes,
  toShownDecimal,
  toShownFloat,
  toShownFloat32,
  toShownInteger,
  toShownText,
} from "../shown-value.ts";
import { isObject } from "../typed-value.ts";
import { logicalTypeOf } from "./avro-logical-types.ts";
import { type AvroField, type AvroType, type AvroUnion, typeName } from "./avro-types.ts";
import { decimalOf, describeAllowed, readingsOf, simpleValue } from "./avro-values.ts";

/**
 * Decodes a value. Throws a `DecodingError` if the bytes do not match the type or, if `isStrict`, its
 * logical types.
 */
export function decodeAvro(root: AvroType, bytes: Uint8Array, isStrict = false): ShownValue {
  // If the whole schema is `bytes`, serializers write the value without its length.
  if (root.kind === "bytes")
    return isStrict ? checked(root, showBytes(root, bytes), undefined) : showBytes(root, bytes);
  const source = new ByteSource(bytes);
  const maxElements = MAX_ELEMENTS + bytes.length;
  let elements = 0;
  const readBytes = (): Uint8Array => source.take(source.checkedLength(source.zigzag()));

  function countElements(count: number): void {
    elements += count;
    if (elements > maxElements) throw new DecodingError(`it has more than ${maxElements} elements`);
  }

  /** Reads the blocks of an array or map. If a block's count is negative, its size in bytes follows. */
  function readBlocks(readElement: () => void): void {
    for (let count = Number(source.zigzag()); count !== 0; count = Number(source.zigzag())) {
      if (count < 0) source.zigzag();
      countElements(Math.abs(count));
      for (let left = Math.abs(count); left > 0; left--) readElement();
    }
  }

  /** Reads a value that is, or is part of, the value of `field`. */
  function read(type: AvroType, depth: number, field?: AvroField): ShownValue {
    const value = readUnchecked(type, depth, field);
    return isStrict ? checked(type, value, field) : value;
  }

  function readUnchecked(type: AvroType, depth: number, field: AvroField | undefined): ShownValue {
    switch (type.kind) {
      case "null":
        return null;
      case "boolean":
        return pick([false, true], source.byte(), "booleans");
      case "int": {
        const value = Number(source.zigzag());
        if (value !== (value | 0)) throw new DecodingError(`${value} is too large for an int`);
        return value;
      }
      case "long":
        return toShownInteger(source.zigzag());
      case "float":
        return toShownFloat32(source.float());
      case "double":
        return toShownFloat(source.double());
      case "string":
        return toShownText(readBytes());
      case "bytes":
        return showBytes(type, readBytes());
      case "fixed":
        return showBytes(type, source.take(type.size));
      case "enum":
        return pick(type.symbols, source.zigzag(), "symbols");
      case "union": {
        const branch = pick(type.branches, source.zigzag(), "branches");
        const value = read(branch, depth, field);
        return isUnambiguous(type, branch, value) ? value : { [typeName(branch)]: value };
      }
      case "array": {
        const items: ShownValue[] = [];
        readBlocks(() => items.push(read(type.element, nextDepth(depth), field)));
        return items;
      }
      case "map": {
        const entries = newObject();
        readBlocks(() => {
          entries[toShownText(readBytes())] = read(type.element, nextDepth(depth), field);
        });
        return entries;
      }
      case "record": {
        const fields = newObject();
        countElements(type.fields.size);
        for (const each of type.fields.values()) fields[each.name] = read(each.type, nextDepth(depth), each);
        return fields;
      }
    }
  }

  const value = read(root, 0);
  if (source.left > 0) throw new DecodingError(`data remains after the value (${counted(source.left, "byte")})`);
  return value;
}

/** Returns the value. Throws a `DecodingError` if its logical type does not allow it, unless it is the default. */
function checked(type: AvroType, value: ShownValue, field: AvroField | undefined): ShownValue {
  if (logicalTypeOf(type)?.allows === undefined && decimalOf(type) === null) return value;
  const json = outlineOf(value, 0);
  const isDefault = field?.default !== undefined && printJson(field.default) === printJson(json);
  if (isDefault || simpleValue(type, json, false) !== undefined) return value;
  throw new DecodingError(`${field?.name ?? "the value"} is ${describeJson(json)}; expected ${describeAllowed(type)}`);
}

/** Returns whether the encoder would choose `branch` for the value without being given its name. */
function isUnambiguous(union: AvroUnion, branch: AvroType, value: ShownValue): boolean {
  const isOnlyChoice = union.branches.every((each) => each === branch || each.kind === "null");
  if (value === null || (isOnlyChoice && !isObject(value))) return true;
  const json = outlineOf(value, 1);
  const [best, second] = readingsOf(union, json);
  // Records that look alike all get their names, including the first.
  return best?.branch === branch && best.value === json && !(isObject(value) && second?.fit === best.fit);
}

/** Converts as much of a value as the choice of a branch depends on. */
export function outlineOf(value: ShownValue, levels: number): Json {
  if (typeof value === "number") return new JsonNumber(String(value));
  if (typeof value !== "object" || value === null) return value;
  if (Array.isArray(value)) return [];
  return new Map(levels === 0 ? [] : Object.entries(value).map(([name, each]) => [name, outlineOf(each, levels - 1)]));
}

function showBytes(type: AvroType, bytes: Uint8Array): string {
  const decimal = decimalOf(type);
  return decimal === null ? toShownBytes(bytes) : toShownDecimal(bytes, decimal.scale);
}

function pick<T>(from: readonly T[], index: bigint | number, what: string): T {
  const found = from[Number(index)];
  if (found === undefined) throw new DecodingError(`index ${index} is out of range: there are ${from.length} ${what}`);
  return found;
}
