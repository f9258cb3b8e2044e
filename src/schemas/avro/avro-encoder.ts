import { concatBytes } from "../../core/base/bytes.js";
import type { Json, JsonObject } from "../json-tree.js";
import { Budget } from "../limits.js";
import { EncodingError, fieldPath, notAllowed, unknownField } from "../typed-value.js";
import { normalizedDefault } from "./avro-defaults.js";
import type { AvroRecord, AvroType, AvroUnion } from "./avro-types.js";
import { decimalOf, readingsOf, simpleValue } from "./avro-values.js";

const STRING: AvroType = { kind: "string", properties: new Map() };
/** Steps that a failed attempt at a branch costs. Nested unions could otherwise take exponential time. */
const FAILED_BRANCH_STEPS = 20;

/** Encodes a value. Throws an `EncodingError` that names the field if the type does not allow it. */
export function encodeAvro(root: AvroType, value: Json): Uint8Array {
  const encoder = new AvroEncoder();
  encoder.write(root, value, "");
  // If the whole schema is `bytes`, serializers write the value without its length.
  return concatBytes(encoder.chunks.slice(root.kind === "bytes" ? 1 : 0));
}

class AvroEncoder {
  readonly chunks: Uint8Array[] = [];
  private readonly budget = new Budget();

  /** Writes a value. In a schema's default, bytes are written as Latin-1 text and unions have no names. */
  write(type: AvroType, value: Json | undefined, place: string, isDefault = false): void {
    if (type.kind === "union" && value !== undefined) this.writeUnion(type, value, place, isDefault);
    else if (type.kind === "record" && value instanceof Map) this.writeRecord(type, value, place, isDefault);
    else if (type.kind === "array" && Array.isArray(value))
      this.writeBlock(value, (each, at) => this.write(type.element, each, `${place}[${at}]`, isDefault));
    else if (type.kind === "map" && value instanceof Map)
      this.writeBlock([...value], ([key, each]) => {
        this.write(STRING, key, place);
        this.write(type.element, each, fieldPath(place, key), isDefault);
      });
    else {
      const isLatin1 =
        isDefault &&
        typeof value === "string" &&
        (type.kind === "bytes" || (type.kind === "fixed" && type.size === value.length));
      const simple = isLatin1 ? Buffer.from(value, "latin1") : simpleValue(type, value);
      if (simple === undefined) throw notAllowed(place, value, describeAllowed(type));
      if (simple !== null) this.writeSimple(type.kind, simple);
    }
  }

  private writeSimple(kind: AvroType["kind"], value: boolean | bigint | number | Uint8Array): void {
    if (typeof value === "bigint") this.writeLong(value);
    else if (typeof value === "boolean") this.chunks.push(Uint8Array.of(Number(value)));
    else if (typeof value === "number") {
      const bytes = Buffer.alloc(8);
      this.chunks.push(bytes.subarray(0, kind === "float" ? bytes.writeFloatLE(value) : bytes.writeDoubleLE(value)));
    } else {
      if (kind !== "fixed") this.writeLong(value.length);
      this.chunks.push(value);
    }
  }

  private writeRecord({ fields }: AvroRecord, value: JsonObject, place: string, isDefault: boolean): void {
    for (const { name, type, default: fallback } of fields.values()) {
      if (value.has(name)) this.write(type, value.get(name), fieldPath(place, name), isDefault);
      else this.budget.descend(() => this.write(type, fallback, fieldPath(place, name), true));
    }
    const unknown = [...value.keys()].find((name) => !fields.has(name));
    if (unknown !== undefined && !isDefault) throw unknownField(place, unknown, [...fields.keys()]);
  }

  private writeUnion(union: AvroUnion, value: Json, place: string, isDefault: boolean): void {
    const { chunks, budget } = this;
    const readings = isDefault
      ? union.branches
          .filter((each) => normalizedDefault(each, value, budget) !== undefined)
          .map((branch) => ({ branch, value }))
      : readingsOf(union, value);
    const start = chunks.length;
    let firstError: EncodingError | undefined;
    for (const reading of readings) {
      try {
        this.writeLong(union.branches.indexOf(reading.branch));
        this.write(reading.branch, reading.value, place, isDefault);
        return;
      } catch (error) {
        if (!(error instanceof EncodingError)) throw error;
        budget.spend(FAILED_BRANCH_STEPS + chunks.splice(start).length);
        firstError ??= error;
      }
    }
    throw firstError ?? notAllowed(place, value, describeAllowed(union));
  }

  private writeBlock<T>(items: readonly T[], writeItem: (item: T, at: number) => void): void {
    if (items.length > 0) this.writeLong(items.length);
    items.forEach(writeItem);
    this.writeLong(0);
  }

  private writeLong(value: bigint | number): void {
    const bytes: number[] = [];
    let rest = (BigInt(value) << 1n) ^ (BigInt(value) >> 63n);
    for (; rest > 0x7fn; rest >>= 7n) bytes.push(Number(rest & 0x7fn) | 0x80);
    this.chunks.push(Uint8Array.of(...bytes, Number(rest)));
  }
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

function describeAllowed(type: AvroType): string {
  const decimal = decimalOf(type);
  if (decimal !== null)
    return `a number with at most ${decimal.precision} digits, ${decimal.scale} of them after the decimal point`;
  if (type.kind === "enum") return `one of ${type.symbols.join(", ")}`;
  if (type.kind === "fixed") return `${type.size} ${ALLOWED.bytes}`;
  if (type.kind === "union") return type.branches.map(describeAllowed).join(" or ");
  if (type.kind === "record") return `an object with the fields ${[...type.fields.keys()].join(", ")}`;
  return ALLOWED[type.kind];
}
