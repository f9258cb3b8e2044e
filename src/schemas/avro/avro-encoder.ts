import { concatBytes } from "../../core/base/bytes.ts";
import type { Json, JsonObject } from "../json-tree.ts";
import { Budget } from "../limits.ts";
import { EncodingError, fieldPath, notAllowed, unknownField } from "../typed-value.ts";
import { normalizedDefault } from "./avro-defaults.ts";
import type { AvroRecord, AvroType, AvroUnion } from "./avro-types.ts";
import { describeAllowed, isNullable, type Reading, readingsOf, simpleValue, underlyingValue } from "./avro-values.ts";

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
  /** Whether a value may omit nullable fields, and give logical types in their written form. */
  private isLenient = true;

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
      // Avro does not check defaults against logical types, and "" is a common default for a UUID.
      const given = isDefault ? underlyingValue(type, value) : simpleValue(type, value, this.isLenient);
      const simple = isLatin1 ? Buffer.from(value, "latin1") : given;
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
      const repeatsDefault = type.kind === "string" && value.get(name) === fallback;
      if (value.has(name)) this.write(type, value.get(name), fieldPath(place, name), isDefault || repeatsDefault);
      else if (fallback === undefined && this.isLenient && isNullable(type)) this.write(type, null, place);
      else this.budget.descend(() => this.write(type, fallback, fieldPath(place, name), true));
    }
    const unknown = [...value.keys()].find((name) => !fields.has(name));
    if (unknown !== undefined && !isDefault) throw unknownField(place, unknown, [...fields.keys()]);
  }

  private writeUnion(union: AvroUnion, value: Json, place: string, isDefault: boolean): void {
    const readings = isDefault
      ? union.branches
          .filter((each) => normalizedDefault(each, value, this.budget) !== undefined)
          .map((branch) => ({ branch, value }))
      : readingsOf(union, value, this.isLenient);
    if (this.isLenient && !isDefault && readings.length > 1) {
      // A branch that takes the value as it is shown comes first, so that a shown value keeps its branch.
      this.isLenient = false;
      const outcome = this.writeFirst(union, readingsOf(union, value), place, false);
      this.isLenient = true;
      if (outcome === true) return;
    }
    const outcome = this.writeFirst(union, readings, place, isDefault);
    if (outcome !== true) throw outcome ?? notAllowed(place, value, describeAllowed(union));
  }

  /** Writes the first valid reading and returns true. Otherwise returns the first error, if there are readings. */
  private writeFirst(
    { branches }: AvroUnion,
    readings: readonly Omit<Reading, "fit">[],
    place: string,
    isDefault: boolean,
  ): true | EncodingError | undefined {
    const start = this.chunks.length;
    let firstError: EncodingError | undefined;
    for (const { branch, value } of readings) {
      try {
        this.writeLong(branches.indexOf(branch));
        this.write(branch, value, place, isDefault);
        return true;
      } catch (error) {
        if (!(error instanceof EncodingError)) throw error;
        this.budget.spend(FAILED_BRANCH_STEPS + this.chunks.splice(start).length);
        firstError ??= error;
      }
    }
    return firstError;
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
