import type { ByteWriter } from "../byte-writer.ts";
import type { Json, JsonObject } from "../json-tree.ts";
import { Budget } from "../limits.ts";
import { type EncodingError, fieldPath, notAllowed, unknownField } from "../typed-value.ts";
import { type Reading, readingsOf } from "./avro-branches.ts";
import { normalizedDefault } from "./avro-defaults.ts";
import { type AvroLayout, layoutOf } from "./avro-layout.ts";
import { describeAllowed, type SimpleValue, simpleValue, underlyingValue } from "./avro-values.ts";

const STRING = layoutOf({ kind: "string", properties: new Map() });
/** Steps that a failed attempt at a branch costs. Nested unions could otherwise take exponential time. */
const FAILED_BRANCH_STEPS = 20;

/** Why a value was not written. It is returned instead of thrown, because a union may try several branches. */
interface Mismatch {
  /** Names and indexes that lead to the value, innermost first. */
  readonly path: (string | number)[];
  toError(place: string): EncodingError;
}

/** Appends a value to `out`. Throws an `EncodingError` that names the field if the type does not allow it. */
export function encodeAvro(root: AvroLayout, value: Json, out: ByteWriter): void {
  const mismatch = new AvroEncoder(root, out).write(root, value, false);
  if (mismatch === null) return;
  throw mismatch.toError(
    mismatch.path.reduceRight<string>(
      (place, step) => (typeof step === "number" ? `${place}[${step}]` : fieldPath(place, step)),
      "",
    ),
  );
}

class AvroEncoder {
  private readonly root: AvroLayout;
  private readonly out: ByteWriter;
  private readonly budget = new Budget();
  /** Number of lengths, indexes and simple values written so far. */
  private steps = 0;
  /** Whether a value may omit nullable fields, and give logical types in their written form. */
  private isLenient = true;

  constructor(root: AvroLayout, out: ByteWriter) {
    this.root = root;
    this.out = out;
  }

  /** Writes a value. In a schema's default, bytes are written as Latin-1 text and unions have no names. */
  write(layout: AvroLayout, value: Json | undefined, isDefault: boolean): Mismatch | null {
    const { kind } = layout;
    if (kind === "union" && value !== undefined) return this.writeUnion(layout, value, isDefault);
    if (kind === "record" && value instanceof Map) return this.writeRecord(layout, value, isDefault);
    if (kind === "array" && Array.isArray(value)) return this.writeArray(layout.element, value, isDefault);
    if (kind === "map" && value instanceof Map) return this.writeMap(layout.element, value, isDefault);
    const simple = isDefault ? simpleDefault(layout, value) : simpleValue(layout, value, this.isLenient);
    if (simple === undefined) return disallowed(layout, value);
    this.writeSimple(layout, simple);
    return null;
  }

  private writeSimple(layout: AvroLayout, value: SimpleValue): void {
    if (value === null) return;
    const { out } = this;
    const { kind } = layout;
    this.steps++;
    if (typeof value === "string") {
      const position = out.beginSized();
      out.text(value);
      out.endSized(position, "zigzag");
      this.steps++;
    } else if (typeof value === "boolean") out.byte(value ? 1 : 0);
    else if (typeof value === "object") {
      // If the whole schema is `bytes`, serializers write the value without its length.
      if (kind === "bytes" && layout !== this.root) this.writeLong(value.length);
      out.bytes(value);
    } else if (kind === "double") out.double(value as number);
    else if (kind === "float") out.float(value as number);
    else out.zigzag(value);
  }

  private writeRecord({ fields }: AvroLayout, value: JsonObject, isDefault: boolean): Mismatch | null {
    let known = 0;
    for (const { name, layout, default: fallback } of fields) {
      const given = value.get(name);
      let mismatch: Mismatch | null;
      if (given !== undefined) {
        known++;
        const repeatsDefault = fallback !== undefined && layout.kind === "string" && given === fallback;
        mismatch = this.write(layout, given, isDefault || repeatsDefault);
      } else if (fallback === undefined && this.isLenient && layout.isNullable)
        mismatch = this.write(layout, null, false);
      else mismatch = this.writeDefault(layout, fallback);
      if (mismatch !== null) return within(name, mismatch);
    }
    if (known === value.size || isDefault) return null;
    return {
      path: [],
      toError(place) {
        const names = new Set(fields.map(({ name }) => name));
        return unknownField(place, value.keys().find((name) => !names.has(name)) as string, [...names]);
      },
    };
  }

  private writeDefault(layout: AvroLayout, value: Json | undefined): Mismatch | null {
    return this.budget.descend(() => this.write(layout, value, true));
  }

  private writeArray(element: AvroLayout, items: readonly Json[], isDefault: boolean): Mismatch | null {
    if (items.length > 0) this.writeLong(items.length);
    for (let at = 0; at < items.length; at++) {
      const mismatch = this.write(element, items[at], isDefault);
      if (mismatch !== null) return within(at, mismatch);
    }
    this.writeLong(0);
    return null;
  }

  private writeMap(element: AvroLayout, entries: JsonObject, isDefault: boolean): Mismatch | null {
    if (entries.size > 0) this.writeLong(entries.size);
    for (const [key, value] of entries) {
      if (!key.isWellFormed()) return disallowed(STRING, key);
      this.writeSimple(STRING, key);
      const mismatch = this.write(element, value, isDefault);
      if (mismatch !== null) return within(key, mismatch);
    }
    this.writeLong(0);
    return null;
  }

  private writeUnion(union: AvroLayout, value: Json, isDefault: boolean): Mismatch | null {
    const readings = isDefault ? this.defaultReadings(union, value) : readingsOf(union, value, this.isLenient);
    if (this.isLenient && !isDefault && readings.length > 1) {
      // A branch that takes the value as it is shown comes first, so that a shown value keeps its branch.
      this.isLenient = false;
      const mismatch = this.writeFirst(union, value, readingsOf(union, value), false);
      this.isLenient = true;
      if (mismatch === null) return null;
    }
    return this.writeFirst(union, value, readings, isDefault);
  }

  private defaultReadings({ branches }: AvroLayout, value: Json): Reading[] {
    const readings: Reading[] = [];
    for (let index = 0; index < branches.length; index++)
      if (normalizedDefault(branches[index].type, value, this.budget) !== undefined)
        readings.push({ branch: branches[index], index, value, fit: 0 });
    return readings;
  }

  /** Writes the first valid reading of `given`. If there is none, returns the first mismatch. */
  private writeFirst(
    union: AvroLayout,
    given: Json,
    readings: readonly Reading[],
    isDefault: boolean,
  ): Mismatch | null {
    const { out, steps } = this;
    const { length } = out;
    let first: Mismatch | undefined;
    for (const { branch, index, value } of readings) {
      this.writeLong(index);
      const mismatch = this.write(branch, value, isDefault);
      if (mismatch === null) return null;
      this.budget.spend(FAILED_BRANCH_STEPS + this.steps - steps);
      this.steps = steps;
      out.rewind(length);
      first ??= mismatch;
    }
    return first ?? disallowed(union, given);
  }

  private writeLong(value: number): void {
    this.steps++;
    this.out.zigzag(value);
  }
}

function simpleDefault(layout: AvroLayout, value: Json | undefined): SimpleValue | undefined {
  if (typeof value === "string" && (layout.kind === "bytes" || layout.size === value.length))
    return Buffer.from(value, "latin1");
  // Avro does not check defaults against logical types, and "" is a common default for a UUID.
  return underlyingValue(layout, value);
}

function disallowed(layout: AvroLayout, value: Json | undefined): Mismatch {
  return { path: [], toError: (place) => notAllowed(place, value, describeAllowed(layout)) };
}

function within(step: string | number, mismatch: Mismatch): Mismatch {
  mismatch.path.push(step);
  return mismatch;
}
