// Follows a path through JSON. A missing field is null, unless the data suggests that the path is misspelt.

import { type PathStep, pathText } from "./condition.ts";
import { type Doubt, some, type Verdict } from "./verdict.ts";

/** Tests a value. `names` lead to it. */
export type FieldTest = (value: unknown, names: readonly string[]) => Verdict;

/** The name under which Avro shows a record or map in an ambiguous union. */
const BRANCH_NAME = /^(map$|[A-Z])|\./;

const SIMPLE_BRANCH = /^(boolean|int|long|float|double|string|bytes)$/;
const NAMED_BRANCH = /^[A-Z][a-z]|\./;

/** Where a path begins. */
export interface Start {
  /** Its name in reasons. */
  readonly root: string;
  readonly hasSchema: boolean;
}

/** Returns whether any value at `steps` passes. `names` have led to `value`. */
export function testFields(
  value: unknown,
  start: Start,
  steps: readonly PathStep[],
  test: FieldTest,
  names: readonly string[] = [],
): Verdict {
  const { root } = start;
  const at = names.length;
  if (at === steps.length) return test(value, names);
  const name = steps[at];
  if (name === null) {
    if (!Array.isArray(value)) return value !== null && doubtAt(root, steps, at, "is not a list", []);
    return some(value, (item, index) => testFields(item, start, steps, test, [...names, String(index)]));
  }
  const found = member(value, name);
  if (found === undefined) {
    if (typeof value === "string" && /^\s*[{[]/.test(value))
      return doubtAt(root, steps, at, "is text, which `.includes()` can search");
    if (start.hasSchema && name === "length" && value?.constructor === Object)
      return doubtAt(root, steps, at, "is a map or a record, and `.length` counts only lists and text");
    const dotted = dottedName(value, steps.slice(at));
    if (dotted.length > 0) {
      const meant = pathText(root, steps.toSpliced(at, dotted.length, dotted.join(".")));
      return {
        reason: `\`${pathText(root, steps.slice(0, at))}\` has a field with dots in its name. Write \`${meant}\`.`,
      };
    }
    const instead = likelySteps(value, name);
    if (instead !== null) return doubtAt(root, steps, at, `has no field ${name}`, instead);
    if (start.hasSchema && mayBeBareBranch(value, name))
      return doubtAt(root, steps, at, `is shown without the name of a union's branch, which may be ${name}`, []);
  }
  return testFields(found ?? null, start, steps, test, [...names, name]);
}

function doubtAt(
  root: string,
  steps: readonly PathStep[],
  at: number,
  predicate: string,
  instead?: readonly PathStep[],
): Doubt {
  const advice = instead && ` Write \`${pathText(root, steps.toSpliced(at, 1, ...instead))}\`.`;
  return { reason: `\`${pathText(root, steps.slice(0, at))}\` ${predicate}.${advice ?? ""}` };
}

/** Returns undefined if there is no such field or item. */
export function member(json: unknown, name: string): unknown {
  if (typeof json === "string") return name === "length" ? [...json].length : undefined;
  const exists = typeof json === "object" && json !== null && Object.hasOwn(json, name);
  return exists ? (json as Record<string, unknown>)[name] : undefined;
}

/** Returns the other name in `names` that differs from `name` only in case and separators. */
export function similarName(names: readonly string[], name: string): string | undefined {
  const plain = (text: string): string => text.toLowerCase().replace(/(?<=.)[-_ ]/g, "");
  const wanted = plain(name);
  return names.find((each) => plain(each) === wanted);
}

/** Returns the first steps that are together the name of one field, as in `{"a.b": 1}`; none if there is no such field. */
function dottedName(json: unknown, steps: readonly PathStep[]): PathStep[] {
  return steps.slice(
    0,
    1 + steps.findIndex((_, at) => at > 0 && member(json, steps.slice(0, at + 1).join(".")) !== undefined),
  );
}

/** Avro shows the name of a union's branch only for a value that would fit another branch too. */
function mayBeBareBranch(json: unknown, name: string): boolean {
  if (json === null) return false;
  if (typeof json !== "object") return SIMPLE_BRANCH.test(name);
  const names = Object.keys(json);
  const isBare = names.length > 0 && !names.some((each) => BRANCH_NAME.test(each) || SIMPLE_BRANCH.test(each));
  return isBare && NAMED_BRANCH.test(name);
}

/** Returns the steps that the user probably meant by the missing field `name`; null if there are none. */
function likelySteps(json: unknown, name: string): PathStep[] | null {
  if (typeof json !== "object" || json === null) return null;
  if (Array.isArray(json)) return /^\d+$/.test(name) ? null : /^-\d+$/.test(name) ? [null] : [null, name];
  const names = Object.keys(json);
  const similar = similarName(names, name);
  if (similar !== undefined) return [similar];
  // Protobuf's Struct has its entries in `fields`.
  const isWrapper = names.length === 1 && (BRANCH_NAME.test(names[0]) || names[0] === "fields");
  return isWrapper && member(member(json, names[0]), name) !== undefined ? [names[0], name] : null;
}
