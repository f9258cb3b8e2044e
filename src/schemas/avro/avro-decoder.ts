import { counted } from "../../core/base/text.ts";
import { ByteSource } from "../byte-source.ts";
import { describeJson, printJson } from "../json-tree.ts";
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
} from "../shown-value.ts";
import { requireTimeLimit } from "../time-limit.ts";
import { isUnambiguous, outlineOf } from "./avro-branches.ts";
import type { AvroLayout, FieldLayout } from "./avro-layout.ts";
import { describeAllowed, simpleValue } from "./avro-values.ts";

/** Number of elements up to which a value is surely checked within tens of ms, even if all are decimals. */
const QUICK_ELEMENTS = 2_000;
const BOOLEANS = [false, true];

/** Decodes a value. Throws a `DecodingError` if the bytes do not match the type. */
export function decodeAvro(root: AvroLayout, bytes: Uint8Array): ShownValue {
  // If the whole schema is `bytes`, serializers write the value without its length.
  if (root.kind === "bytes") return showBytes(root, bytes);
  const reader = new AvroReader(bytes);
  const value = reader.read(root, 0);
  reader.requireEnd();
  return value;
}

/** Throws a `DecodingError` if the bytes do not match the type, including its logical types. */
export function validateAvro(root: AvroLayout, bytes: Uint8Array): void {
  if (root.kind === "bytes") {
    if (isRestricted(root)) requireAllowed(root, showBytes(root, bytes), undefined);
    return;
  }
  const reader = new AvroReader(bytes);
  reader.check(root, 0, undefined);
  reader.requireEnd();
}

class AvroReader {
  private readonly source: ByteSource;
  private elements = 0;

  constructor(bytes: Uint8Array) {
    this.source = new ByteSource(bytes);
  }

  read(layout: AvroLayout, depth: number): ShownValue {
    const { source } = this;
    switch (layout.kind) {
      case "string":
        return source.text(this.readLength());
      case "long":
        return toShownInteger(source.zigzag());
      case "int": {
        const value = Number(source.zigzag());
        if (value !== (value | 0)) throw new DecodingError(`${value} is too large for an int`);
        return value;
      }
      case "union": {
        const branch = pick(layout.branches, source.zigzag(), "branches");
        const value = this.read(branch, depth);
        return isUnambiguous(layout, branch, value) ? value : { [branch.name]: value };
      }
      case "record": {
        const { fields } = layout;
        const members = newObject();
        this.countElements(fields.length);
        for (const field of fields) members[field.name] = this.read(field.layout, nextDepth(depth));
        return members;
      }
      case "null":
        return null;
      case "boolean":
        return pick(BOOLEANS, source.byte(), "booleans");
      case "double":
        return toShownFloat(source.double());
      case "float":
        return toShownFloat32(source.float());
      case "enum":
        return pick(layout.symbols, source.zigzag(), "symbols");
      case "array": {
        const items: ShownValue[] = [];
        for (let left = this.readBlockCount(); left > 0; left = left - 1 || this.readBlockCount())
          items.push(this.read(layout.element, nextDepth(depth)));
        return items;
      }
      case "map": {
        const entries = newObject();
        for (let left = this.readBlockCount(); left > 0; left = left - 1 || this.readBlockCount())
          entries[source.text(this.readLength())] = this.read(layout.element, nextDepth(depth));
        return entries;
      }
      case "bytes":
      case "fixed":
        return showBytes(layout, source.take(layout.size ?? this.readLength()));
    }
  }

  /** Checks a value that is, or is part of, the value of `field`, without building it. */
  check(layout: AvroLayout, depth: number, field: FieldLayout | undefined): void {
    const { source } = this;
    const { kind } = layout;
    if (isRestricted(layout)) requireAllowed(layout, this.read(layout, depth), field);
    else if (kind === "string") source.skipText(this.readLength());
    else if (kind === "long") source.zigzag();
    else if (kind === "union") this.check(pick(layout.branches, source.zigzag(), "branches"), depth, field);
    else if (kind === "record") {
      this.countElements(layout.fields.length);
      for (const each of layout.fields) this.check(each.layout, nextDepth(depth), each);
    } else if (kind === "array" || kind === "map")
      for (let left = this.readBlockCount(); left > 0; left = left - 1 || this.readBlockCount()) {
        if (kind === "map") source.skipText(this.readLength());
        this.check(layout.element, nextDepth(depth), field);
      }
    else if (kind === "double" || kind === "float") source.skip(kind === "float" ? 4 : 8);
    else if (kind === "bytes" || kind === "fixed") source.skip(layout.size ?? this.readLength());
    else this.read(layout, depth);
  }

  requireEnd(): void {
    const { left } = this.source;
    if (left > 0) throw new DecodingError(`data remains after the value (${counted(left, "byte")})`);
  }

  private readLength(): number {
    return this.source.checkedLength(this.source.zigzag());
  }

  /** Returns the number of elements in the next block of an array or map; 0 after the last block. */
  private readBlockCount(): number {
    const count = Number(this.source.zigzag());
    // If the count is negative, the block's size in bytes follows.
    if (count < 0) this.source.zigzag();
    this.countElements(Math.abs(count));
    return Math.abs(count);
  }

  private countElements(count: number): void {
    this.elements += count;
    if (this.elements <= QUICK_ELEMENTS) return;
    // A few bytes can declare many elements.
    requireTimeLimit();
    const max = MAX_ELEMENTS + this.source.bytes.length;
    if (this.elements > max) throw new DecodingError(`it has more than ${max} elements`);
  }
}

/** Returns whether a logical type allows only some values of the underlying type. */
function isRestricted({ logical, decimal }: AvroLayout): boolean {
  return decimal !== null || logical?.allows !== undefined;
}

/** Throws a `DecodingError` if the logical type does not allow a value, unless it is the field's default. */
function requireAllowed(layout: AvroLayout, value: ShownValue, field: FieldLayout | undefined): void {
  const json = outlineOf(value, 0);
  if (simpleValue(layout, json, false) !== undefined) return;
  if (field?.default !== undefined && printJson(field.default) === printJson(json)) return;
  const name = field?.name ?? "the value";
  throw new DecodingError(`${name} is ${describeJson(json)}; expected ${describeAllowed(layout)}`);
}

function showBytes({ decimal }: AvroLayout, bytes: Uint8Array): string {
  return decimal === null ? toShownBytes(bytes) : toShownDecimal(bytes, decimal.scale);
}

function pick<T>(from: readonly T[], index: bigint | number, what: string): T {
  const found = from[Number(index)];
  if (found === undefined) throw new DecodingError(`index ${index} is out of range: there are ${from.length} ${what}`);
  return found;
}
