import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../src/core/base/random.ts";
import { RE2 } from "../../src/runtime/codecs/re2.ts";
import { JsonComparison, type Strictness } from "../../src/schemas/json/json-compatibility.ts";
import { parseNodes } from "../../src/schemas/json/json-nodes.ts";
import { parseJsonSchema } from "../../src/schemas/json/json-shapes.ts";
import { JsonValidator } from "../../src/schemas/json/json-validator.ts";

type Schema = boolean | Record<string, unknown>;

const SEEDS = Number(process.env.HOLDFAST_SCHEMA_SEEDS ?? 100);
const NAMES = ["a", "b", "ab"];
const SCALARS = [null, true, 0, 1, 2, 1.5, "", "a", "ab", "b@c.de"];
const TYPES = ["null", "boolean", "integer", "number", "string", "array", "object"];

function textOf(schema: Schema): string {
  return JSON.stringify({ $schema: "https://json-schema.org/draft/2020-12/schema", ...(schema as object) });
}

function conflictsOf(old: Schema, changed: Schema, strictness: Strictness = "confluent"): string[] {
  const [reader, writer] = [changed, old].map((each) => parseJsonSchema(textOf(each), [], true).root);
  const conflicts = new JsonComparison(RE2, strictness).compare(reader, writer);
  return conflicts.map(({ path, reason }) => `${path.join(".")}: ${reason}`);
}

/** Generates schemas. Without `hasExceptions`, they avoid the changes that the registry overlooks. */
class Generator {
  private readonly random: SeededRandom;
  private readonly hasExceptions: boolean;

  constructor(random: SeededRandom, hasExceptions: boolean) {
    this.random = random;
    this.hasExceptions = hasExceptions;
  }

  schema(depth: number): Schema {
    if (this.random.chance(0.1)) return this.random.chance(0.5);
    return Object.assign({}, ...this.some(() => this.keywords(depth), 3));
  }

  keywords(depth: number): object {
    const { random, hasExceptions } = this;
    const inner = (): Schema => this.schema(depth - 1);
    // Only the schemas of properties and items have references, because others could form an endless loop.
    const child = (): Schema => (random.chance(0.15) ? { [random.pick(["$ref", "$dynamicRef"])]: "#node" } : inner());
    const named = (names: string[], value: () => unknown) =>
      Object.fromEntries(this.some(() => [random.pick(names), value()], 2));
    const bounds = "minimum exclusiveMaximum minLength maxLength minItems maxItems minProperties".split(" ");
    const simple = [
      () => ({ type: random.pick(TYPES) }),
      () => ({ type: random.chance(0.5) ? "object" : this.some(() => random.pick(TYPES), 2) }),
      () => ({ enum: this.some(() => random.pick(SCALARS), 3) }),
      () => ({ [random.pick(bounds)]: random.below(3) }),
      () => ({ [random.pick(["unevaluatedProperties", "unevaluatedItems", "additionalProperties"])]: false }),
      () =>
        hasExceptions ? random.pick([{ format: "email" }, { required: [random.pick(NAMES)] }]) : { pattern: "^a" },
      () => ({ dependentRequired: named(NAMES, () => [random.pick(NAMES)]) }),
    ];
    const nested = [
      () => ({ properties: named(NAMES, child) }),
      () => ({ properties: named(NAMES, child), unevaluatedProperties: inner() }),
      () => ({ patternProperties: named(["^a", "b$", "^b", "^(?!a)"], child) }),
      () => ({ [random.pick(["additionalProperties", "items", "unevaluatedItems", "propertyNames"])]: child() }),
      () => ({ prefixItems: this.some(child, 2) }),
      () => ({ contains: child(), [random.pick(["minContains", "maxContains"])]: random.below(3) }),
      () => ({ [random.pick(["allOf", "anyOf"])]: this.some(inner, 2) }),
      () => ({ oneOf: this.some(() => (hasExceptions ? inner() : { type: random.pick(TYPES.slice(0, -1)) }), 3) }),
      () => ({ not: inner() }),
      () => ({ if: inner(), [random.pick(["then", "else"])]: inner() }),
      () => ({ dependentSchemas: named(NAMES, inner) }),
    ];
    return random.pick<() => object>(depth > 0 && random.chance(0.7) ? nested : simple)();
  }

  /** Returns a copy in which one schema has gained, lost or changed a keyword. */
  changed(schema: Record<string, unknown>): Schema {
    const { random } = this;
    const copy = structuredClone(schema);
    const all = [copy];
    for (const each of all)
      for (const [key, value] of Object.entries(each)) {
        if (key === "dependentRequired" || (key === "oneOf" && !this.hasExceptions)) continue;
        const inner = /(^p.*roperties|Schemas|Of|prefixItems)$/.test(key) ? Object.values(value as object) : [value];
        all.push(...inner.filter((part) => part?.constructor === Object));
      }
    const target = random.pick(all);
    const keys = Object.keys(target).filter((key) => key !== "$dynamicAnchor");
    const key = keys.length > 0 ? random.pick(keys) : "type";
    const value = target[key];
    const action = random.below(4);
    if (action === 0) delete target[key];
    else if (action === 1 && typeof value === "number") target[key] = random.below(3);
    else if (action === 1 && key === "properties") Object(value)[random.pick(NAMES)] = this.schema(0);
    else if (action === 2 && typeof value === "object") {
      if (Array.isArray(value) && value.length > 1) value.pop();
      else if (!Array.isArray(value)) delete Object(value)[random.pick(NAMES)];
    } else Object.assign(target, this.keywords(1));
    return copy;
  }

  value(depth: number): unknown {
    const { random } = this;
    const kind = depth === 0 ? 0 : random.below(4);
    if (kind === 0) return random.pick(SCALARS);
    const items = Array.from({ length: random.below(4) }, () => this.value(random.below(depth)));
    return kind === 1 ? items : Object.fromEntries(items.map((each) => [random.pick([...NAMES, "c"]), each]));
  }

  private some<T>(item: () => T, most: number): T[] {
    return Array.from({ length: 1 + this.random.below(most) }, item);
  }
}

for (const strictness of ["confluent", "exact"] as const) {
  test(`${strictness}: after a backward compatible change, the values of the old schema stay valid`, () => {
    let checked = 0;
    for (let seed = 1; seed <= SEEDS; seed++) {
      const generator = new Generator(new SeededRandom(seed), strictness === "exact");
      const old = { $dynamicAnchor: "node", ...generator.keywords(2), ...generator.keywords(2) };
      const changed = generator.changed(old);
      const about = `seed ${seed}: ${JSON.stringify(old)} to ${JSON.stringify(changed)}`;
      assert.deepEqual(conflictsOf(old, old, strictness), [], about);
      const validator = new JsonValidator();
      for (const [from, to] of [
        [old, changed],
        [changed, old],
      ]) {
        if (conflictsOf(from, to, strictness).length > 0) continue;
        const [writer, reader] = [from, to].map((each) => parseNodes(textOf(each), []).root);
        for (let count = 0; count < 40; count++) {
          const value = generator.value(3);
          if (!validator.accepts(writer, value)) continue;
          checked++;
          assert.ok(
            validator.accepts(reader, value),
            `${about}, ${from === old ? "" : "reversed, "}${JSON.stringify(value)}`,
          );
        }
      }
    }
    assert.ok(checked > 5 * SEEDS, `only ${checked} values were checked`);
  });
}

const [string, number] = [{ type: "string" }, { type: "number" }];
const object = (properties: object, more = {}) => ({ type: "object", properties, ...more });
const sealed = { unevaluatedProperties: false };
const extended = (base: object, own: object) =>
  object(own, { $ref: "#/$defs/base", $defs: { base: object(base) }, ...sealed });
const tagged = (kind: string, more = {}) => ({ properties: { kind: { const: kind }, ...more } });
const listOf = (item: object) => ({
  $ref: "list",
  $defs: {
    item: { $dynamicAnchor: "item", ...item },
    list: { $id: "list", items: { $dynamicRef: "#item" }, $defs: { any: { $dynamicAnchor: "item" } } },
  },
});

test("a change that allows more is backward compatible, and its reverse is rejected with the reason", () => {
  const cases: [narrow: Schema, wide: Schema, reason: RegExp][] = [
    [object({ a: string }, sealed), object({ a: string, b: number }, sealed), /^b: the writer allows it/],
    [extended({ a: string }, {}), extended({ a: string }, { b: number }), /b: /],
    [extended({ a: string }, { c: string }), extended({ a: string, b: number }, { c: string }), /b: /],
    [
      { oneOf: [tagged("x"), tagged("y")], type: "object", ...sealed },
      { oneOf: [tagged("x", { n: number }), tagged("y"), tagged("z")], type: "object", ...sealed },
      /fewer alternatives/,
    ],
    [
      { prefixItems: [string], unevaluatedItems: false },
      { prefixItems: [string, number], unevaluatedItems: false },
      /^1: /,
    ],
    [{ contains: number, minContains: 2 }, { contains: number }, /minContains is 2 for the reader, but 1/],
    [{ contains: number, maxContains: 1 }, { contains: number }, /lower maxContains/],
    [listOf({ type: "integer" }), listOf(number), /^items: number cannot be read as integer/],
    [{ propertyNames: { maxLength: 3 } }, { propertyNames: { maxLength: 4 } }, /^propertyNames: maxLength is 3/],
    [{ if: string, else: { type: "integer" } }, { if: string, else: number }, /^else: number cannot/],
    [{ patternProperties: { "^a": { type: "integer" } } }, { patternProperties: { "^a": number } }, /^\^a: number/],
    [
      { patternProperties: { "^s_": string }, additionalProperties: false },
      { patternProperties: { "^s_": string, "^n_": number }, additionalProperties: false },
      /^\^n_: the writer allows it/,
    ],
    [object({ a: string }), { properties: { a: string } }, /only the reader has the type object/],
  ];
  for (const [narrow, wide, reason] of cases) {
    assert.deepEqual(conflictsOf(narrow, wide), [], JSON.stringify(wide));
    assert.match(conflictsOf(wide, narrow).join("\n"), reason);
  }
});

test("an alternative of a oneOf may be added unless it takes the values of another", () => {
  const closedObject = (name: string) => object({ [name]: string }, { additionalProperties: false });
  assert.deepEqual(conflictsOf({ oneOf: [closedObject("a")] }, { oneOf: [closedObject("a"), closedObject("b")] }), []);
  for (const [old, added] of [
    [{ type: "integer" }, number],
    [closedObject("a"), { type: "object" }],
  ])
    assert.match(conflictsOf({ oneOf: [old] }, { oneOf: [old, added] }).join(), /second alternative/);
});

test("a recursive type that fails in one alternative is not taken for compatible in the next", () => {
  const schema = (leaf: object) => ({
    $defs: { node: object({ next: { $ref: "#/$defs/link" }, leaf }), link: object({ node: { $ref: "#/$defs/node" } }) },
    properties: { first: { anyOf: [{ $ref: "#/$defs/node" }, true] }, second: { $ref: "#/$defs/link" } },
  });
  const old = { ...schema(string), properties: { first: { $ref: "#/$defs/node" }, second: { $ref: "#/$defs/link" } } };
  assert.match(conflictsOf(old, schema(number)).join(), /^second\.node\.leaf: string cannot be read as number/);
});

test("a stored schema with an invalid keyword that was not checked stays readable, but a new one is rejected", () => {
  for (const schema of [{ contains: { $ref: "#/nowhere" } }, { $dynamicRef: "#nowhere" }, { propertyNames: 5 }]) {
    const [reader, writer] = [1, 2].map(() => parseJsonSchema(textOf(schema), []).root);
    assert.deepEqual(new JsonComparison(RE2, "confluent").compare(reader, writer), []);
    assert.throws(() => parseJsonSchema(textOf(schema), [], true), /points to nothing|propertyNames is 5/);
  }
});

test("bounds beyond 2^53 are compared with all their digits", () => {
  const [even, odd] = [JSON.rawJSON("9007199254740992"), JSON.rawJSON("9007199254740993")];
  const integer = (bounds: object) => ({ type: "integer", ...bounds });
  for (const [keyword, narrow, wide] of [
    ["maximum", even, odd],
    ["exclusiveMaximum", even, odd],
    ["minimum", odd, even],
    ["exclusiveMinimum", odd, even],
    ["multipleOf", odd, JSON.rawJSON("3")],
  ] as const) {
    const [narrower, wider] = [integer({ [keyword]: narrow }), integer({ [keyword]: wide })];
    assert.deepEqual(conflictsOf(narrower, narrower), [], keyword);
    assert.deepEqual(conflictsOf(narrower, wider), [], keyword);
    assert.deepEqual(conflictsOf(wider, narrower), [
      `: ${keyword} is ${narrow.rawJSON} for the reader, but ${wide.rawJSON} for the writer`,
    ]);
  }
  assert.equal(conflictsOf(integer({ multipleOf: odd }), integer({ multipleOf: 2 })).length, 1);
  // The alternatives overlap at the even number, which the reader therefore rejects.
  const low = integer({ maximum: even });
  assert.notDeepEqual(
    conflictsOf(low, { oneOf: [integer({ exclusiveMaximum: odd }), integer({ minimum: even })] }, "exact"),
    [],
  );
  assert.deepEqual(conflictsOf(low, { oneOf: [low, integer({ minimum: odd })] }, "exact"), []);
});
