// Some built-in messages, such as times, are shown as a single value. Their fields can always be
// entered too, and are shown if the short form would lose something.
import { parseIsoInstant } from "../iso-times.ts";
import { type Json, JsonNumber, type JsonObject } from "../json-tree.ts";
import { MAX_SCALE, type ShownValue, toShownBytes, toShownDecimal } from "../shown-value.ts";
import { parseBytes, parseDecimal, twosComplement } from "../typed-value.ts";

export interface ShortForm {
  /** Description of the form, for errors. */
  readonly expected: string;
  /** Returns the short form, or undefined to show the fields. */
  show?(fields: Readonly<Record<string, ShownValue>>): ShownValue | undefined;
  /** Returns the fields, or undefined if the value is not in the short form. */
  parse(value: Json): JsonObject | undefined;
}

const NANOS = 1e9;
const FIRST_SECOND = Date.parse("0001-01-01T00:00:00Z") / 1000;
const LAST_SECOND = Date.parse("9999-12-31T23:59:59Z") / 1000;
const VALUE_KINDS = ["null_value", "number_value", "string_value", "bool_value", "struct_value", "list_value"];

const TIMESTAMP: ShortForm = {
  expected: "a time like 2026-01-31T12:00:00Z",
  show(fields) {
    const [seconds, nanos] = [Number(fields.seconds), Number(fields.nanos)];
    if (!(seconds >= FIRST_SECOND && seconds <= LAST_SECOND && nanos >= 0 && nanos < NANOS)) return undefined;
    return `${new Date(seconds * 1000).toISOString().slice(0, -5)}.${String(nanos).padStart(9, "0")}Z`;
  },
  parse(value) {
    const time = typeof value === "string" ? parseIsoInstant(value) : undefined;
    if (time === undefined) return undefined;
    // Before 1970, the nanoseconds still count forward.
    const second = BigInt(NANOS);
    const nanos = ((time % second) + second) % second;
    return object({ seconds: String((time - nanos) / second), nanos: String(nanos) });
  },
};

const DURATION: ShortForm = {
  expected: "a duration like 1.5s",
  show({ seconds, nanos }) {
    if (typeof seconds !== "number" || typeof nanos !== "number" || seconds * nanos < 0 || Math.abs(nanos) >= NANOS)
      return undefined;
    const fraction = `.${String(Math.abs(nanos)).padStart(9, "0")}`.replace(/\.?0*$/, "");
    return `${seconds + nanos < 0 ? "-" : ""}${Math.abs(seconds)}${fraction}s`;
  },
  parse(value) {
    const [, sign, seconds, fraction = ""] = match(/^(-?)(\d+)(?:\.(\d{1,9}))?s$/, value);
    return seconds === undefined
      ? undefined
      : object({ seconds: sign + seconds, nanos: sign + fraction.padEnd(9, "0") });
  },
};

const DECIMAL: ShortForm = {
  expected: "a decimal number",
  show({ value, scale }) {
    const bytes = parseBytes(value);
    return bytes?.length && Number(scale) >= 0 && Number(scale) <= MAX_SCALE
      ? toShownDecimal(bytes, Number(scale))
      : undefined;
  },
  parse(value) {
    const { unscaled, scale } = parseDecimal(value) ?? {};
    if (unscaled === undefined) return undefined;
    const precision = String(unscaled).replace("-", "").length;
    return object({
      value: toShownBytes(twosComplement(unscaled) as Buffer),
      precision: String(precision),
      scale: String(scale),
    });
  },
};

const WRAPPER: ShortForm = {
  expected: "a value",
  show: ({ value }) => value,
  parse: (value) => (value instanceof Map ? undefined : object({ value })),
};

const BYTES_WRAPPER: ShortForm = {
  ...WRAPPER,
  expected: "bytes like 0x00ff, or base64",
  parse(value) {
    const bytes = parseHexOrBase64(value);
    return bytes && object({ value: toShownBytes(bytes) });
  },
};

// The other forms are those of Protobuf's JSON, which are accepted but not shown.
const FIELD_MASK: ShortForm = {
  expected: "paths like user.displayName,photo",
  parse(value) {
    if (typeof value !== "string") return undefined;
    return object({
      paths: value
        .replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`)
        .split(",")
        .filter(Boolean),
    });
  },
};

const STRUCT: ShortForm = {
  expected: "an object",
  // In Protobuf's JSON, {"fields":{}} is a Struct with one member, so it cannot stand for an empty one.
  show: ({ fields }) => (Object.keys(fields as object).length === 0 ? {} : undefined),
  parse(value) {
    if (!(value instanceof Map)) return undefined;
    const members = membersOf(value);
    return members?.length && members.every(isValueMessage) ? undefined : structOf(value);
  },
};

const VALUE_FORM: ShortForm = {
  expected: "a value",
  parse(value) {
    if (!isValueMessage(value)) return valueMessageOf(value);
    // Below `struct_value`, "fields" is the name of Struct's field.
    return membersOf(value.get("struct_value"))?.length === 0 ? valueMessageOf(new Map()) : undefined;
  },
};

export const VALUE = "google.protobuf.Value";

export const SHORT_FORMS: ReadonlyMap<string, ShortForm> = new Map([
  ["google.protobuf.Timestamp", TIMESTAMP],
  ["google.protobuf.Duration", DURATION],
  ["google.protobuf.FieldMask", FIELD_MASK],
  ["google.protobuf.Struct", STRUCT],
  [VALUE, VALUE_FORM],
  [
    "google.protobuf.ListValue",
    { expected: "a list", parse: (value) => (Array.isArray(value) ? listOf(value) : undefined) },
  ],
  ["confluent.type.Decimal", DECIMAL],
  ["google.protobuf.BytesValue", BYTES_WRAPPER],
  ..."Double Float Int64 UInt64 Int32 UInt32 Bool String"
    .split(" ")
    .map((name) => [`google.protobuf.${name}Value`, WRAPPER] as const),
]);

export const ANY = "google.protobuf.Any";

/** Returns whether a message is always an object of its fields, which an `Any` then shows next to `@type`. */
export function hasInlineFields(name: string): boolean {
  return name !== ANY && !SHORT_FORMS.has(name);
}

/** Parses bytes as they are shown, or as Protobuf's JSON has them: base64 in either alphabet, padded or not. */
export function parseHexOrBase64(value: Json): Buffer | undefined {
  // Hex with a digit missing is a mistake, although it may pass as base64.
  if (typeof value !== "string" || /^0x[\da-f]*$/i.test(value)) return parseBytes(value);
  const [, digits, padding] = match(/^([\w+/-]*)(={0,2})$/, value.replace(/\r?\n/g, ""));
  if (digits === undefined || digits.length % 4 === 1) return undefined;
  if (padding !== "" && (digits.length + padding.length) % 4 !== 0) return undefined;
  const bytes = Buffer.from(digits, "base64");
  // If no encoder would write these digits, they are hex without its prefix.
  return /^[\da-f]+$/i.test(value) && bytes.toString("base64url") !== value ? undefined : bytes;
}

/** Returns the values below the key "fields", provided that an object has no other key. */
function membersOf(value: Json | undefined): Json[] | undefined {
  const fields = value instanceof Map && value.size === 1 ? value.get("fields") : undefined;
  return fields instanceof Map ? [...fields.values()] : undefined;
}

function isValueMessage(value: Json): value is JsonObject {
  return value instanceof Map && value.size === 1 && [...value.keys()].every((name) => VALUE_KINDS.includes(name));
}

function valueMessageOf(value: Json): JsonObject {
  if (value === null) return object({ null_value: "NULL_VALUE" });
  if (value instanceof Map) return object({ struct_value: structOf(value) });
  if (Array.isArray(value)) return object({ list_value: listOf(value) });
  if (value instanceof JsonNumber) return object({ number_value: value });
  return object(typeof value === "string" ? { string_value: value } : { bool_value: value });
}

function structOf(members: JsonObject): JsonObject {
  if (members.size === 0) return members;
  return object({ fields: new Map(Array.from(members, ([name, each]) => [name, valueMessageOf(each)])) });
}

function listOf(items: readonly Json[]): JsonObject {
  return object({ values: items.map(valueMessageOf) });
}

function object(members: Record<string, Json>): JsonObject {
  return new Map(Object.entries(members));
}

function match(pattern: RegExp, value: Json): string[] {
  return pattern.exec(typeof value === "string" ? value : "") ?? [];
}
