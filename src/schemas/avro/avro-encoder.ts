import type { ByteWriter } from "../byte-writer.ts";
import { type JsonIndex, ROOT } from "../json-index.ts";
import { NONE, type Node, TYPE } from "../json-scanner.ts";
import type { Json } from "../json-tree.ts";
import { Budget } from "../limits.ts";
import { NO_POSITION } from "../name-table.ts";
import { type EncodingError, fieldPath, notAllowed, unknownField } from "../typed-value.ts";
import { type Reading, readingsOf } from "./avro-branches.ts";
import { normalizedDefault } from "./avro-defaults.ts";
import { type AvroLayout, type FieldLayout, layoutOf } from "./avro-layout.ts";
import { describeAllowed, type SimpleValue, simpleValueAt, underlyingValue } from "./avro-values.ts";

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
export function encodeAvro(root: AvroLayout, json: JsonIndex, out: ByteWriter): void {
  const mismatch = new AvroEncoder(root, json, out).write(root, ROOT, false);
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
  private readonly json: JsonIndex;
  private readonly out: ByteWriter;
  private readonly budget = new Budget();
  /** The nodes of the values that stand for omitted fields. */
  private defaults: Map<Json, Node> | undefined;
  /** Number of lengths, indexes and simple values written so far, and of unknown names. */
  private steps = 0;
  /** Whether a value may omit nullable fields, and give logical types in their written form. */
  private isLenient = true;

  constructor(root: AvroLayout, json: JsonIndex, out: ByteWriter) {
    this.root = root;
    this.json = json;
    this.out = out;
  }

  /** Writes a value. In a schema's default, bytes are written as Latin-1 text and unions have no names. */
  write(layout: AvroLayout, value: Node, isDefault: boolean): Mismatch | null {
    const { json } = this;
    const { kind } = layout;
    const type = json.typeOf(value);
    if (kind === "union") return this.writeUnion(layout, value, isDefault);
    if (kind === "record" && type === TYPE.object) return this.writeRecord(layout, value, isDefault);
    if (kind === "array" && type === TYPE.array) return this.writeArray(layout.element, value, isDefault);
    if (kind === "map" && type === TYPE.object) return this.writeMap(layout.element, value, isDefault);
    const simple = isDefault
      ? simpleDefault(layout, json.simple(value))
      : simpleValueAt(layout, json, value, this.isLenient);
    if (simple === undefined) return this.disallowed(layout, value);
    if (typeof simple === "string") this.writeString(value);
    else this.writeSimple(layout, simple);
    return null;
  }

  private writeString(value: Node): void {
    this.steps += 2;
    this.json.writeString(value, this.out, "zigzag");
  }

  private writeSimple(layout: AvroLayout, value: Exclude<SimpleValue, string>): void {
    if (value === null) return;
    const { out } = this;
    const { kind } = layout;
    this.steps++;
    if (typeof value === "boolean") out.byte(value ? 1 : 0);
    else if (typeof value === "object") {
      // If the whole schema is `bytes`, serializers write the value without its length.
      if (kind === "bytes" && layout !== this.root) this.writeLong(value.length);
      out.bytes(value);
    } else if (kind === "double") out.double(value as number);
    else if (kind === "float") out.float(value as number);
    else out.zigzag(value);
  }

  private writeRecord({ fields, fieldNames }: AvroLayout, object: Node, isDefault: boolean): Mismatch | null {
    const { json } = this;
    const values = new Array<Node | undefined>(fields.length);
    let unknown = NONE;
    for (let name = json.first(object), position = NO_POSITION; name !== NONE; name = json.next(name)) {
      position = fieldNames.find(json, name, position);
      if (position !== NO_POSITION) values[position] = json.valueAfter(name);
      else {
        if (unknown === NONE) unknown = name;
        this.steps++;
      }
    }
    for (let position = 0; position < fields.length; position++) {
      const field = fields[position];
      const value = values[position];
      const mismatch =
        value === undefined
          ? this.writeOmitted(field)
          : this.write(field.layout, value, isDefault || this.repeatsDefault(field, value));
      if (mismatch !== null) return within(field.name, mismatch);
    }
    return unknown === NONE || isDefault ? null : this.unknownField(unknown, fieldNames.names);
  }

  /** A string's default need not suit its logical type, and a value may repeat it. */
  private repeatsDefault({ layout, default: fallback }: FieldLayout, value: Node): boolean {
    return fallback !== undefined && layout.kind === "string" && !layout.isText && this.json.simple(value) === fallback;
  }

  private writeOmitted({ layout, default: fallback }: FieldLayout): Mismatch | null {
    if (fallback === undefined && this.isLenient && layout.isNullable)
      return this.write(layout, this.nodeOf(null), false);
    return this.budget.descend(() =>
      fallback === undefined ? this.disallowed(layout, undefined) : this.write(layout, this.nodeOf(fallback), true),
    );
  }

  private nodeOf(fallback: Json): Node {
    this.defaults ??= new Map();
    return this.defaults.getOrInsertComputed(fallback, () => this.json.add(fallback));
  }

  private writeArray(element: AvroLayout, array: Node, isDefault: boolean): Mismatch | null {
    const { json } = this;
    if (json.count(array) > 0) this.writeLong(json.count(array));
    for (let item = json.first(array), at = 0; item !== NONE; item = json.next(item), at++) {
      const mismatch = this.write(element, item, isDefault);
      if (mismatch !== null) return within(at, mismatch);
    }
    this.writeLong(0);
    return null;
  }

  private writeMap(element: AvroLayout, object: Node, isDefault: boolean): Mismatch | null {
    const { json } = this;
    if (json.count(object) > 0) this.writeLong(json.count(object));
    for (let key = json.first(object); key !== NONE; key = json.next(key)) {
      if (!json.isText(key)) return this.disallowed(STRING, key);
      this.writeString(key);
      const mismatch = this.write(element, json.valueAfter(key), isDefault);
      if (mismatch !== null) return within(json.string(key), mismatch);
    }
    this.writeLong(0);
    return null;
  }

  private writeUnion(union: AvroLayout, value: Node, isDefault: boolean): Mismatch | null {
    const { json } = this;
    const readings = isDefault ? this.defaultReadings(union, value) : readingsOf(union, json, value, this.isLenient);
    if (this.isLenient && !isDefault && readings.length > 1) {
      // A branch that takes the value as it is shown comes first, so that a shown value keeps its branch.
      this.isLenient = false;
      const mismatch = this.writeFirst(union, value, readingsOf(union, json, value), false);
      this.isLenient = true;
      if (mismatch === null) return null;
    }
    return this.writeFirst(union, value, readings, isDefault);
  }

  private defaultReadings({ branches }: AvroLayout, value: Node): Reading[] {
    const readings: Reading[] = [];
    for (let index = 0; index < branches.length; index++)
      if (normalizedDefault(branches[index].type, this.json.tree(value), this.budget) !== undefined)
        readings.push({ branch: branches[index], index, value, fit: 0 });
    return readings;
  }

  /** Writes the first valid reading of `given`. If there is none, returns the first mismatch. */
  private writeFirst(
    union: AvroLayout,
    given: Node,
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
    return first ?? this.disallowed(union, given);
  }

  private writeLong(value: number): void {
    this.steps++;
    this.out.zigzag(value);
  }

  private disallowed(layout: AvroLayout, value: Node | undefined): Mismatch {
    const toError = (place: string): EncodingError =>
      notAllowed(place, value === undefined ? undefined : this.json.tree(value), describeAllowed(layout));
    return { path: [], toError };
  }

  private unknownField(name: Node, fields: readonly string[]): Mismatch {
    return { path: [], toError: (place) => unknownField(place, this.json.string(name), fields) };
  }
}

function simpleDefault(layout: AvroLayout, value: Json | undefined): SimpleValue | undefined {
  if (typeof value === "string" && (layout.kind === "bytes" || layout.size === value.length))
    return Buffer.from(value, "latin1");
  // Avro does not check defaults against logical types, and "" is a common default for a UUID.
  return underlyingValue(layout, value);
}

function within(step: string | number, mismatch: Mismatch): Mismatch {
  mismatch.path.push(step);
  return mismatch;
}
