import type { SeededRandom } from "../../src/core/base/random.ts";

/** Some names are members of every object, or would be code in a generated validator. */
const NAMES = ["a", "b", "ab", "1", "__proto__", "constructor", '"];throw 1;//'];
const SCALARS = [null, true, false, 0, 1, 2, -3, 1.5, 0.3, "", "a", "ab", "😀", "1", "b@c.de", "2026-01-31"];
const TYPES = ["null", "boolean", "integer", "number", "string", "array", "object"];
const COUNTS = "minLength maxLength minItems maxItems minProperties maxProperties".split(" ");
const LIMITS = "minimum maximum exclusiveMinimum exclusiveMaximum".split(" ");

function some<T>(random: SeededRandom, most: number, item: () => T): T[] {
  return Array.from({ length: 1 + random.below(most) }, item);
}

/** Returns a value that is likely to reach the keywords of `randomSchema`. */
export function randomValue(random: SeededRandom, depth = 3): unknown {
  const kind = depth === 0 ? 0 : random.below(4);
  if (kind === 0) return random.pick(SCALARS);
  const items = Array.from({ length: random.below(4) }, () => randomValue(random, random.below(depth)));
  return kind === 1 ? items : Object.fromEntries(items.map((each) => [random.pick(NAMES), each]));
}

/** Returns a schema with the keywords of draft 2020-12, and references to its root. */
export function randomSchema(random: SeededRandom, depth = 3): object {
  return Object.assign({}, ...some(random, 3, () => randomKeywords(random, depth)));
}

function randomKeywords(random: SeededRandom, depth: number): object {
  const inner = (): unknown => (random.chance(0.15) ? random.chance(0.5) : randomSchema(random, depth - 1));
  // Only the schemas of properties and items have references, because others could form an endless loop.
  const child = (): unknown => (random.chance(0.15) ? { $ref: "#" } : inner());
  const named = (names: string[], value: () => unknown): object =>
    Object.fromEntries(some(random, 3, () => [random.pick(names), value()]));
  const names = (): string[] => [...new Set(some(random, 2, () => random.pick(NAMES)))];
  const simple = [
    () => ({ type: random.chance(0.5) ? random.pick(TYPES) : some(random, 3, () => random.pick(TYPES)) }),
    () => ({ enum: some(random, 4, () => randomValue(random, random.below(2))) }),
    () => ({ const: randomValue(random, random.below(2)) }),
    () => ({ [random.pick(COUNTS)]: random.below(3) }),
    () => ({ [random.pick(LIMITS)]: random.pick([0, 1, 1.5]), multipleOf: random.pick([undefined, 0.1, 0.5, 2]) }),
    () => ({ [random.pick(["unevaluatedProperties", "unevaluatedItems", "additionalProperties"])]: false }),
    () => ({ pattern: random.pick(["^a", "^(a|b)+$", "^.$"]) }),
    () => ({ format: random.pick(["email", "date", "uri-reference", "unknown"]) }),
    () => ({ required: names() }),
    () => ({ uniqueItems: random.chance(0.9) }),
    () => ({ dependentRequired: named(NAMES, names) }),
  ];
  const nested = [
    () => ({ properties: named(NAMES, child) }),
    () => ({ properties: named(NAMES, child), unevaluatedProperties: inner() }),
    () => ({ patternProperties: named(["^a", "b$", "^(?!a)"], child) }),
    () => ({ [random.pick(["additionalProperties", "items", "unevaluatedItems", "propertyNames"])]: child() }),
    () => ({ prefixItems: some(random, 2, child) }),
    () => ({ contains: child(), [random.pick(["minContains", "maxContains", "other"])]: random.below(3) }),
    () => ({ [random.pick(["allOf", "anyOf", "oneOf"])]: some(random, 3, inner) }),
    () => ({ [random.pick(["anyOf", "oneOf"])]: some(random, 3, inner) }),
    () => ({ not: inner() }),
    () => ({ if: inner(), [random.pick(["then", "else"])]: inner() }),
    () => ({ dependentSchemas: named(NAMES, inner) }),
    () => ({ dependencies: named(NAMES, random.chance(0.5) ? names : inner) }),
  ];
  return random.pick<() => object>(depth > 0 && random.chance(0.7) ? nested : simple)();
}
