import type { SeededRandom } from "../../../src/core/base/random.ts";
import type { ConfigDefinition } from "../../../src/core/config/definition.ts";
import type { FieldLayout, StructLayout } from "../../../src/core/protocol/layout.ts";
import type { Field } from "../../../src/core/protocol/schema.ts";
import { MAX_TEXT_BYTES } from "../../../src/core/protocol/text.ts";
import { copyStruct, Draft, NOT_UTF8, type Struct } from "./raw-encoder.ts";

const INT16 = [-32768, -2, -1, 0, 1, 32766, 32767];
const INT32 = [-(2 ** 31), -2, -1, 0, 1, 32768, 2 ** 31 - 2, 2 ** 31 - 1];
const NANOSECONDS = 1_767_225_600_123_456_789n;
const INT64 = [
  ...[-(2n ** 63n), -(2n ** 53n), 1n - 2n ** 53n, -2n, -1n, 0n, 1n, 2n ** 31n, 2n ** 32n],
  ...[2n ** 53n - 2n, 2n ** 53n - 1n, 2n ** 53n, NANOSECONDS, 2n ** 63n - 2n, 2n ** 63n - 1n],
];
export const INTERNAL_TOPICS = [
  "__consumer_offsets",
  "__transaction_state",
  "__share_group_state",
  "__remote_log_metadata",
];
const SHORT_STRINGS = [
  ...["", " ", "..", "a/b", "a:b", "*", "(", "%", "-1", "a\0\n", "😀", NOT_UTF8, "__proto__", "constructor"],
  ...[...INTERNAL_TOPICS, "__cluster_metadata", "x".repeat(249)],
];
/** The long strings are rarer, because they take most of the time. */
export const STRINGS = [
  ...SHORT_STRINGS,
  ...SHORT_STRINGS,
  ...["x".repeat(MAX_TEXT_BYTES), "x".repeat(MAX_TEXT_BYTES - 40), NOT_UTF8.repeat(10_922), NOT_UTF8.repeat(10_923)],
];
const BYTES = [0, 1, 70, 40_000].flatMap((length) => [0, 255].map((byte) => new Uint8Array(length).fill(byte)));

const EDGES: Partial<Record<Field["type"], readonly unknown[]>> = {
  int8: [-128, -1, 0, 1, 2, 3, 4, 8, 16, 32, 64, 127],
  int16: INT16,
  uint16: [0, 1, 65535],
  int32: INT32,
  int64: INT64,
  float64: [Number.NaN, -Infinity, -1, 0, Number.MIN_VALUE, 0.5, 1, 2 ** 31, 2 ** 63, Number.MAX_VALUE, Infinity],
  uuid: ["AAAAAAAAAAAAAAAAAAAAAA", "AAAAAAAAAAAAAAAAAAAAAQ", "AAAAAAAAAAAAAAAAAAAAAg", "_____________________w"],
  string: STRINGS,
  bytes: BYTES,
  records: BYTES,
};

/** A field, or an element of an array. */
interface Slot {
  readonly owner: Struct;
  readonly key: string | number;
  readonly layout: FieldLayout;
  readonly type: Field["type"];
}

/** Replaces one field, at any depth, with an edge value of its type. Returns a description of the change. */
export function mutate(draft: Draft, random: SeededRandom): string {
  const slots = collectSlots(draft.layout, draft.value, []);
  if (slots.length === 0) return "";
  const slot = random.pick(slots);
  const value = edgeValue(slot, random);
  slot.owner[slot.key] = value;
  return `${slot.layout.path} = ${abbreviate(value)}`;
}

export function abbreviate(value: unknown): string {
  if (Array.isArray(value) || value instanceof Uint8Array) return `${value.length} elements`;
  if (typeof value !== "string") return String(value);
  return value.length > 60 ? `"${value[0]}…" (${value.length})` : JSON.stringify(value);
}

function collectSlots(struct: StructLayout, owner: Struct, slots: Slot[]): Slot[] {
  for (const layout of struct.fields) {
    if (!layout.isPresent) continue;
    const value = owner[layout.name];
    const { type, element } = layout.field;
    slots.push({ owner, key: layout.name, layout, type });
    if (value instanceof Draft) collectSlots(value.layout, value.value, slots);
    else if (layout.struct !== null) {
      for (const each of Array.isArray(value) ? value : [value])
        if (each !== null) collectSlots(layout.struct, each, slots);
    } else if (element !== null && Array.isArray(value)) {
      for (const key of value.keys()) slots.push({ owner: value as unknown as Struct, key, layout, type: element });
    }
  }
  return slots;
}

function edgeValue({ owner, key, layout, type }: Slot, random: SeededRandom): unknown {
  const old = owner[key];
  const { struct, field } = layout;
  if (layout.isNullable && type === field.type && old !== null && random.chance(0.2)) return null;
  if (type === "bool") return !old;
  if (type.startsWith("int") && typeof old === "number" && random.chance(0.15)) return old + random.pick([-1, 1]);
  const create = (from: Struct = {}): unknown =>
    struct === null ? random.pick(EDGES[field.element ?? type] ?? []) : copyStruct(struct, from);
  if (type !== "array") return create();
  const list = (old ?? []) as Struct[];
  if (list.length > 0 && random.chance(0.5)) return [...list, ...(struct === null ? list : list.map(create))];
  return random.chance(0.4) ? [] : [...list, create()];
}

/** Returns the extremes of a config's type and limits. */
export function configExtremes({ type, min, max, alsoAllowed, oneOf }: ConfigDefinition): string[] {
  if (type === "boolean") return ["true", "false"];
  if (oneOf !== undefined) return type === "list" ? [...oneOf, "", oneOf.join()] : [...oneOf];
  const ranges: Partial<Record<typeof type, readonly (number | bigint | string)[]>> = {
    short: [-32768, 32767],
    int: [-(2 ** 31), 2 ** 31 - 1],
    long: [-(2n ** 63n), 2n ** 53n - 2n, 2n ** 63n - 1n],
    double: ["-1e999", "1e-300", "1e999"],
  };
  const range = ranges[type];
  if (range === undefined) return ["", "*", "x".repeat(MAX_TEXT_BYTES)];
  const within = [...range, 0, 1].filter(
    (each) => Number(each) >= (min ?? -Infinity) && Number(each) <= (max ?? Infinity),
  );
  return [...new Set([min, max, alsoAllowed, ...within].filter((each) => each !== undefined).map(String))];
}
