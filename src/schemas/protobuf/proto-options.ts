import { javaDouble } from "../../core/base/java-double.ts";
import { MAX_NESTING, SchemaError } from "../limits.ts";
import { addMember, isLiteral, type Option, type OptionValue, parseInteger } from "./proto-tree.ts";

/**
 * Returns options in their normal form: sorted, and with `(a).b = 1` and `(a).c = 2` merged into
 * `(a) = { b: 1, c: 2 }`. `fullName` resolves the name of an extension, if it is declared.
 */
export function normalizedOptions(
  options: readonly Option[],
  fullName: (name: string) => string | undefined,
): Option[] {
  const merged = new Map<string, OptionValue>();
  for (const { name, value } of options) {
    const path = optionPath(name).map((part, at) => {
      if (!part.startsWith("(")) return part;
      const extension = fullName(part.slice(1, -1)) ?? part.slice(1, -1);
      return at === 0 ? `(${extension})` : `[${extension}]`;
    });
    if (path.length > MAX_NESTING) throw new SchemaError(`an option is nested more than ${MAX_NESTING} levels deep`);
    let members = merged;
    for (const part of path.slice(0, -1)) {
      const known = members.get(part);
      const inner = known instanceof Map ? known : new Map<string, OptionValue>();
      if (inner !== known) addMember(members, part, inner);
      members = inner;
    }
    // Normalizing also copies the value, which later options may add to.
    addMember(members, path[path.length - 1], normalizedValue(value));
  }
  return sortedMembers(merged).flatMap(([name, values]) => [values].flat().map((value) => ({ name, value })));
}

/** Splits an option's name into those of fields, and those of extensions in their parentheses. */
export function optionPath(name: string): string[] {
  return name.match(/\([^)]*\)|[^.]+/g) ?? [];
}

function sortedMembers(members: ReadonlyMap<string, OptionValue>): [string, OptionValue][] {
  const bare = (name: string): string => name.replace(/[()]/g, "");
  return [...members]
    .sort(([a], [b]) => (bare(a) < bare(b) ? -1 : 1))
    .map(([name, each]) => [name, normalizedValue(each)]);
}

function normalizedValue(value: OptionValue): OptionValue {
  if (Array.isArray(value)) return value.length === 1 ? normalizedValue(value[0]) : value.map(normalizedValue);
  if (!isLiteral(value)) return new Map(sortedMembers(value));
  // As a floating-point number, −0 differs from 0.
  if (value.isString || value.text === "-0") return value;
  const float = Number(value.text);
  return {
    ...value,
    text: parseInteger(value.text)?.toString() ?? (Number.isFinite(float) ? javaDouble(float) : value.text),
  };
}
