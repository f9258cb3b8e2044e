import type { EncodedElements } from "./wire.ts";

/**
 * Describes messages as data. Like Kafka's JSON files, one schema describes all versions of a
 * message, including flexible versions and tagged fields (KIP-482). Codecs are compiled from a
 * schema (compile-decode.ts, compile-encode.ts) or interpret it (interpreter.ts). The types of
 * decoded values are inferred from it.
 *
 * Version ranges are written as in Kafka: `"3+"`, `"0-7"`, `"4"`, `"none"`.
 */

export type Primitive =
  | "bool"
  | "int8"
  | "int16"
  | "uint16"
  | "int32"
  | "int64"
  | "hash64"
  | "float64"
  | "string"
  | "uuid"
  | "bytes"
  | "records";

/**
 * Record batches to encode, as a single view or a list of consecutive views. `encodeChunks` does
 * not copy them.
 */
export type RecordsInput = Uint8Array | readonly Uint8Array[];

interface PrimitiveValues {
  bool: boolean;
  int8: number;
  int16: number;
  uint16: number;
  int32: number;
  int64: number;
  hash64: string;
  float64: number;
  string: string;
  uuid: string;
  bytes: Uint8Array;
  records: Uint8Array;
}

interface PrimitiveInputs extends Omit<PrimitiveValues, "records"> {
  records: RecordsInput;
}

export interface FieldOptions<T> {
  /**
   * Default value of the field. Can be omitted if it is one of Kafka's implicit defaults: 0, false,
   * "" or an empty array.
   */
  readonly default?: T;
  /**
   * Whether the value is silently dropped in versions that lack the field. If false, encoding a
   * non-default value in those versions is an error.
   */
  readonly ignorable?: boolean;
  /**
   * Tag of the field (KIP-482). Tagged fields are encoded only if their value is not the default.
   */
  readonly tag?: number;
  /**
   * Set to "none" if the length is never compact, even in flexible versions. This applies only to
   * the client id in request headers.
   */
  readonly flexible?: "none";
}

export interface NullableOptions<T> extends FieldOptions<T | null> {
  /** Versions in which the field may be null. */
  readonly nullable: string;
}

/**
 * The definition of a field across all versions of its message. `V` is the type of decoded values,
 * and `I` is the type of values to encode.
 */
export interface Field<V = unknown, I = V> {
  readonly type: Primitive | "struct" | "array";
  readonly versions: string;
  readonly nullable: string;
  /** Default value; `undefined` for a struct or array, because each message needs a new object. */
  readonly default: V | undefined;
  readonly ignorable: boolean;
  /** Tag of the field; −1 if it has none. */
  readonly tag: number;
  readonly flexible: boolean;
  /** Fields of the struct, or of each struct in an array; null for other types. */
  readonly fields: Fields | null;
  /** Type of the elements in an array of plain values; null for other types. */
  readonly element: Primitive | null;
  /** Whether the elements of the array may be passed as `EncodedElements`. */
  readonly acceptsEncodedElements: boolean;
  /** Marker for type inference; never set at run time. */
  readonly types?: readonly [V, I];
}

// biome-ignore lint/suspicious/noExplicitAny: a field of any type; Field<unknown> would not accept Field<number>
export type Fields = { readonly [name: string]: Field<any, any> };

export interface Schema<F extends Fields = Fields> {
  /** Name of the message in Kafka. */
  readonly name: string;
  readonly versions: string;
  readonly flexible: string;
  readonly minVersion: number;
  readonly maxVersion: number;
  readonly fields: F;
  /** Codecs, indexed by `version - minVersion`. */
  readonly codecs: unknown[];
}

type FieldValue<F> = F extends Field<infer V, infer _I> ? V : never;
type FieldInput<F> = F extends Field<infer _V, infer I> ? I : never;

export type ValueOf<F extends Fields> = { [K in keyof F]: FieldValue<F[K]> };
export type InputOf<F extends Fields> = { readonly [K in keyof F]?: FieldInput<F[K]> };

/** A decoded message. All fields are set. A field that the version lacks has its default. */
export type Value<S extends Schema> = S extends Schema<infer F> ? ValueOf<F> : never;
/** A message to encode. Omitted fields get their defaults. */
export type Input<S extends Schema> = S extends Schema<infer F> ? InputOf<F> : never;

type ElementValue<E> = E extends Primitive ? PrimitiveValues[E] : E extends Fields ? ValueOf<E> : never;
type ElementInput<E> = E extends Primitive ? PrimitiveInputs[E] : E extends Fields ? InputOf<E> : never;

export { INT64_MAX } from "../base/bytes.ts";

const ZERO_UUID = "AAAAAAAAAAAAAAAAAAAAAA";

/**
 * Defines a message. `versions` is its version range in Kafka 4.4.0. `flexible` is the range of
 * versions that use compact lengths and tagged fields.
 */
export function message<F extends Fields>(
  name: string,
  versions: string,
  flexible: string,
  fields: F | (() => F),
): Schema<F> {
  return new Message(name, versions, flexible, fields);
}

/** The APIs pass their fields as a function, because a command uses few of them, and creating all would slow its start. */
class Message<F extends Fields> implements Schema<F> {
  readonly name: string;
  readonly versions: string;
  readonly flexible: string;
  readonly minVersion: number;
  readonly maxVersion: number;
  readonly codecs: unknown[] = [];
  private definition: F | (() => F);

  constructor(name: string, versions: string, flexible: string, fields: F | (() => F)) {
    const { min, max } = versionRange(versions);
    this.name = name;
    this.versions = versions;
    this.flexible = flexible;
    this.minVersion = min;
    this.maxVersion = max;
    this.definition = fields;
  }

  get fields(): F {
    if (typeof this.definition === "function") this.definition = this.definition();
    return this.definition;
  }
}

export function bool(versions: string, options?: FieldOptions<boolean>): Field<boolean> {
  return field("bool", versions, options, false);
}

export function int8(versions: string, options?: FieldOptions<number>): Field<number> {
  return field("int8", versions, options, 0);
}

export function int16(versions: string, options?: FieldOptions<number>): Field<number> {
  return field("int16", versions, options, 0);
}

export function uint16(versions: string, options?: FieldOptions<number>): Field<number> {
  return field("uint16", versions, options, 0);
}

export function int32(versions: string, options?: FieldOptions<number>): Field<number> {
  return field("int32", versions, options, 0);
}

/** Defines an int64 field. Its value is a number, which is rounded beyond ±2^53 (decision 73). */
export function int64(versions: string, options?: FieldOptions<number>): Field<number> {
  return field("int64", versions, options, 0);
}

/**
 * Defines a field for a hash, which is encoded as an int64. Its value is a string of 16 hexadecimal
 * digits, because a number could not represent all bits.
 */
export function hash64(versions: string, options?: FieldOptions<string>): Field<string> {
  return field("hash64", versions, options, "0000000000000000");
}

export function float64(versions: string, options?: FieldOptions<number>): Field<number> {
  return field("float64", versions, options, 0);
}

/** Defines a UUID field. Its value is a 22-character base64url string. */
export function uuid(versions: string, options?: FieldOptions<string>): Field<string> {
  return field("uuid", versions, options, ZERO_UUID);
}

export function string(versions: string, options: NullableOptions<string>): Field<string | null>;
export function string(versions: string, options?: FieldOptions<string>): Field<string>;
export function string(versions: string, options?: FieldOptions<string | null>): Field<string | null> {
  return field("string", versions, options, "");
}

export function bytes(versions: string, options: NullableOptions<Uint8Array>): Field<Uint8Array | null>;
export function bytes(versions: string, options?: FieldOptions<Uint8Array>): Field<Uint8Array>;
export function bytes(versions: string, options?: FieldOptions<Uint8Array | null>): Field<Uint8Array | null> {
  return field("bytes", versions, options, undefined);
}

/** Defines a field for record batches. Its decoded value is a view of the input. */
export function records(
  versions: string,
  options: NullableOptions<Uint8Array>,
): Field<Uint8Array | null, RecordsInput | null>;
export function records(versions: string, options?: FieldOptions<Uint8Array>): Field<Uint8Array, RecordsInput>;
export function records(
  versions: string,
  options?: FieldOptions<Uint8Array | null>,
): Field<Uint8Array | null, RecordsInput | null> {
  return field("records", versions, options, undefined);
}

interface StructOf {
  of<F extends Fields>(fields: F): Field<ValueOf<F>, InputOf<F>>;
}

interface NullableStructOf {
  of<F extends Fields>(fields: F): Field<ValueOf<F> | null, InputOf<F> | null>;
}

export function struct(versions: string, options: NullableOptions<null>): NullableStructOf;
export function struct(versions: string, options?: FieldOptions<null>): StructOf;
export function struct(versions: string, options?: FieldOptions<null>): StructOf | NullableStructOf {
  const of = (fields: Fields) => field("struct", versions, options, undefined, fields);
  return { of } as unknown as StructOf;
}

interface ArrayOf {
  of<E extends Primitive | Fields>(element: E): Field<ElementValue<E>[], readonly ElementInput<E>[]>;
}

interface NullableArrayOf {
  of<E extends Primitive | Fields>(element: E): Field<ElementValue<E>[] | null, readonly ElementInput<E>[] | null>;
}

export function array(versions: string, options: NullableOptions<null>): NullableArrayOf;
export function array(versions: string, options?: FieldOptions<null>): ArrayOf;
export function array(versions: string, options?: FieldOptions<null>): ArrayOf | NullableArrayOf {
  const of = (element: Primitive | Fields) =>
    typeof element === "string"
      ? field("array", versions, options, undefined, null, element)
      : field("array", versions, options, undefined, element);
  return { of } as unknown as ArrayOf;
}

interface EncodableArrayOf {
  of<F extends Fields>(fields: F): Field<ValueOf<F>[], readonly InputOf<F>[] | EncodedElements>;
}

/** Defines an array field whose elements may also be passed as `EncodedElements`. */
export function encodableArray(versions: string): EncodableArrayOf {
  const of = (fields: Fields) => ({
    ...field("array", versions, undefined, undefined, fields),
    acceptsEncodedElements: true,
  });
  return { of } as unknown as EncodableArrayOf;
}

/**
 * Returns a schema for one element of the array of structs at `path`. The schema encodes the
 * element exactly as the array would.
 */
export function elementSchema(schema: Schema, ...path: string[]): Schema {
  let { fields } = schema;
  for (const name of path) fields = fields[name].fields as Fields;
  return message([schema.name, ...path].join("_"), schema.versions, schema.flexible, fields);
}

function field<V, I>(
  type: Field["type"],
  versions: string,
  options: (FieldOptions<V> & { readonly nullable?: string }) | undefined,
  implicitDefault: V | undefined,
  fields: Fields | null = null,
  element: Primitive | null = null,
): Field<V, I> {
  return {
    type,
    versions,
    nullable: options?.nullable ?? "none",
    default: options?.default === undefined ? implicitDefault : options.default,
    ignorable: options?.ignorable ?? false,
    tag: options?.tag ?? -1,
    flexible: options?.flexible !== "none",
    fields,
    element,
    acceptsEncodedElements: false,
  };
}

/**
 * Parses a version range. `max` is Infinity for a range such as `"3+"`. The range `"none"` is
 * empty.
 */
export function versionRange(versions: string): { readonly min: number; readonly max: number } {
  if (versions === "none") return { min: 0, max: -1 };
  const dash = versions.indexOf("-");
  if (dash > 0) return { min: Number(versions.slice(0, dash)), max: Number(versions.slice(dash + 1)) };
  if (versions.endsWith("+")) return { min: Number(versions.slice(0, -1)), max: Number.POSITIVE_INFINITY };
  return { min: Number(versions), max: Number(versions) };
}

export function hasVersion(versions: string, version: number): boolean {
  const { min, max } = versionRange(versions);
  return version >= min && version <= max;
}

/** The input for one element of an array field, which may be an `encodableArray`. */
export type ElementOf<List> = List extends readonly (infer Element)[] ? Element : never;
