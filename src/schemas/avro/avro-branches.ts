// Which branch of a union a JSON value stands for. The decoder and the encoder both follow these rules.
import { type Json, JsonNumber, type JsonObject } from "../json-tree.ts";
import { MAX_SCALE, type ShownValue, toShownFloat32 } from "../shown-value.ts";
import { isObject, parseScaled } from "../typed-value.ts";
import type { AvroLayout } from "./avro-layout.ts";
import { simpleValue } from "./avro-values.ts";

/** How well a value suits a type, whatever it contains. */
const Fit = { converted: 1, natural: 2, exclusive: 3 } as const;

/** A way to read a value as a branch of a union. */
export interface Reading {
  readonly branch: AvroLayout;
  readonly index: number;
  readonly value: Json;
  /** Rank among the readings of the value; 0 if there is no other. */
  fit: number;
}

/**
 * Returns the ways to read a value as a union, best first. An object whose only key names a branch,
 * such as `{"string": "a"}`, selects that branch.
 */
export function readingsOf({ branches }: AvroLayout, value: Json, takesWritten = false): Reading[] {
  const readings: Reading[] = [];
  const wrapper = value instanceof Map && value.size === 1 ? value : undefined;
  for (let index = 0; index < branches.length; index++) {
    const branch = branches[index];
    const inner = wrapper?.get(branch.name);
    if (inner !== undefined && mayTake(branch, inner, takesWritten))
      readings.push({ branch, index, value: inner, fit: Fit.exclusive });
    if (mayTake(branch, value, takesWritten)) readings.push({ branch, index, value, fit: 0 });
  }
  if (readings.length < 2) return readings;
  for (const each of readings) each.fit ||= fitOf(each.branch, value, takesWritten);
  const isSorted = readings.every((each, at) => at === 0 || each.fit <= readings[at - 1].fit);
  return isSorted ? readings : readings.sort((a, b) => b.fit - a.fit);
}

function mayTake(layout: AvroLayout, value: Json, takesWritten: boolean): boolean {
  const { kind } = layout;
  if (kind === "array") return Array.isArray(value);
  if (value instanceof Map) return kind === "record" || kind === "map";
  return (value === null) === (kind === "null") && simpleValue(layout, value, takesWritten) !== undefined;
}

/** Ranks a value that the type may take. */
function fitOf(layout: AvroLayout, value: Json, takesWritten: boolean): number {
  const { kind } = layout;
  if (kind === "record") return isComplete(layout, value as JsonObject) ? Fit.natural : Fit.converted;
  const isInteger = kind === "int" || kind === "long";
  if (!isInteger && kind !== "float" && kind !== "double") return Fit.natural;
  if (!(value instanceof JsonNumber)) {
    // A long that JavaScript cannot represent is shown as a string.
    const long = kind === "long" ? simpleValue(layout, value, takesWritten) : undefined;
    const isShown = typeof long === "bigint" && String(long) === value && !Number.isSafeInteger(Number(long));
    return isShown ? Fit.exclusive : Fit.converted;
  }
  if (isInteger) return value.isInteger ? Fit.natural : Fit.converted;
  const kept = String(kind === "float" ? toShownFloat32(Math.fround(value.value)) : value.value);
  if (kept === value.text) return Fit.natural;
  const scale = /e/i.test(kept + value.text) ? MAX_SCALE : Math.min(MAX_SCALE, kept.length + value.text.length);
  return parseScaled(kept, scale) === parseScaled(value, scale) ? Fit.natural : Fit.converted;
}

/** Returns whether an object has all fields that lack a default, and no others. */
function isComplete({ fields }: AvroLayout, value: JsonObject): boolean {
  let known = 0;
  for (const field of fields) {
    if (value.has(field.name)) known++;
    else if (field.default === undefined) return false;
  }
  return known === value.size;
}

/** The results of `isUnambiguous` that hold for all values of a branch, by union and branch. */
const KNOWN_BRANCHES = new WeakMap<AvroLayout, Map<AvroLayout, boolean>>();

/** Returns whether the encoder would choose `branch` for a decoded value without being given its name. */
export function isUnambiguous(union: AvroLayout, branch: AvroLayout, value: ShownValue): boolean {
  if (value === null) return true;
  const { branches } = union;
  if (!isObject(value)) {
    const isOnlyChoice = branches.length === (union.isNullable ? 2 : 1);
    return isOnlyChoice || isFirstReading(union, branch, value);
  }
  if (branch.kind === "map") {
    const mayBeMistaken = branches.some(({ kind, name }) => kind === "record" || name in value);
    return !mayBeMistaken || isFirstReading(union, branch, value);
  }
  // All values of a record have the same keys. Their contents matter only if a single key may name a branch.
  const { fields } = branch;
  if (fields.length === 1 && branches.some(({ name }) => name === fields[0].name))
    return isFirstReading(union, branch, value);
  return KNOWN_BRANCHES.getOrInsertComputed(union, () => new Map()).getOrInsertComputed(branch, () =>
    isFirstReading(union, branch, value),
  );
}

function isFirstReading(union: AvroLayout, branch: AvroLayout, value: ShownValue): boolean {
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
