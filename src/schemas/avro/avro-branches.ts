// Which branch of a union a JSON value stands for. The decoder and the encoder both follow these rules.
import { indexOfTree, type JsonIndex, ROOT } from "../json-index.ts";
import { NONE, type Node, TYPE } from "../json-scanner.ts";
import { type Json, JsonNumber } from "../json-tree.ts";
import { NO_POSITION } from "../name-table.ts";
import { MAX_SCALE, type ShownValue, toShownFloat32 } from "../shown-value.ts";
import { isObject, parseScaled } from "../typed-value.ts";
import type { AvroLayout } from "./avro-layout.ts";
import { simpleValue, simpleValueAt } from "./avro-values.ts";

/** How well a value suits a type, whatever it contains. */
const Fit = { converted: 1, natural: 2, exclusive: 3 } as const;

/** A way to read a value as a branch of a union. */
export interface Reading {
  readonly branch: AvroLayout;
  readonly index: number;
  readonly value: Node;
  /** Rank among the readings of the value; 0 if there is no other. */
  fit: number;
}

/**
 * Returns the ways to read a value as a union, best first. An object whose only key names a branch,
 * such as `{"string": "a"}`, selects that branch.
 */
export function readingsOf({ branches }: AvroLayout, json: JsonIndex, value: Node, takesWritten = false): Reading[] {
  const readings: Reading[] = [];
  const onlyKey = json.typeOf(value) === TYPE.object && json.count(value) === 1 ? json.string(json.first(value)) : null;
  for (let index = 0; index < branches.length; index++) {
    const branch = branches[index];
    const inner = branch.name === onlyKey ? json.valueAfter(json.first(value)) : undefined;
    if (inner !== undefined && mayTake(branch, json, inner, takesWritten))
      readings.push({ branch, index, value: inner, fit: Fit.exclusive });
    if (mayTake(branch, json, value, takesWritten)) readings.push({ branch, index, value, fit: 0 });
  }
  if (readings.length < 2) return readings;
  for (const each of readings) each.fit ||= fitOf(each.branch, json, value, takesWritten);
  const isSorted = readings.every((each, at) => at === 0 || each.fit <= readings[at - 1].fit);
  return isSorted ? readings : readings.sort((a, b) => b.fit - a.fit);
}

/** Like `readingsOf`, for a decoded value. A reading of the whole value has the node `ROOT`. */
export function readingsOfShown(union: AvroLayout, value: ShownValue): Reading[] {
  return readingsOf(union, indexOfTree(outlineOf(value, 1)), ROOT);
}

function mayTake(layout: AvroLayout, json: JsonIndex, value: Node, takesWritten: boolean): boolean {
  const { kind } = layout;
  const type = json.typeOf(value);
  if (kind === "array") return type === TYPE.array;
  if (type === TYPE.object) return kind === "record" || kind === "map";
  return (type === TYPE.null) === (kind === "null") && simpleValueAt(layout, json, value, takesWritten) !== undefined;
}

/** Ranks a value that the type may take. */
function fitOf(layout: AvroLayout, json: JsonIndex, node: Node, takesWritten: boolean): number {
  const { kind } = layout;
  if (kind === "record") return isComplete(layout, json, node) ? Fit.natural : Fit.converted;
  if (!layout.isNumeric) return Fit.natural;
  const value = json.simple(node);
  if (!(value instanceof JsonNumber)) {
    // A long that JavaScript cannot represent is shown as a string.
    const long = kind === "long" ? simpleValue(layout, value, takesWritten) : undefined;
    const isShown = typeof long === "bigint" && String(long) === value && !Number.isSafeInteger(Number(long));
    return isShown ? Fit.exclusive : Fit.converted;
  }
  if (kind === "int" || kind === "long") return value.isInteger ? Fit.natural : Fit.converted;
  const kept = String(kind === "float" ? toShownFloat32(Math.fround(value.value)) : value.value);
  if (kept === value.text) return Fit.natural;
  const scale = /e/i.test(kept + value.text) ? MAX_SCALE : Math.min(MAX_SCALE, kept.length + value.text.length);
  return parseScaled(kept, scale) === parseScaled(value, scale) ? Fit.natural : Fit.converted;
}

/** Returns whether an object has all fields that lack a default, and no others. */
function isComplete({ fields, fieldNames }: AvroLayout, json: JsonIndex, object: Node): boolean {
  let missing = 0;
  for (const field of fields) if (field.default === undefined) missing++;
  for (let name = json.first(object), position = NO_POSITION; name !== NONE; name = json.next(name)) {
    position = fieldNames.find(json, name, position);
    if (position === NO_POSITION) return false;
    if (fields[position].default === undefined) missing--;
  }
  return missing === 0;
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
  const [best, second] = readingsOfShown(union, value);
  // Records that look alike all get their names, including the first.
  return best?.branch === branch && best.value === ROOT && !(isObject(value) && second?.fit === best.fit);
}

/** Converts as much of a value as the choice of a branch depends on. */
export function outlineOf(value: ShownValue, levels: number): Json {
  if (typeof value === "number") return new JsonNumber(String(value));
  if (typeof value !== "object" || value === null) return value;
  if (Array.isArray(value)) return [];
  return new Map(levels === 0 ? [] : Object.entries(value).map(([name, each]) => [name, outlineOf(each, levels - 1)]));
}
