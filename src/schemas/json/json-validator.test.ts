import assert from "node:assert/strict";
import { test } from "node:test";
import { createCodec } from "../codec.ts";
import { tryWithoutTimeLimit } from "../time-limit.ts";

const LATEST = "https://json-schema.org/draft/2020-12/schema";

/** Returns the error for a value, or "" if it is valid. */
function problem(schema: object, value: unknown, references: Record<string, object> = {}): string {
  const texts = Object.entries(references).map(([name, each]) => ({ name, text: JSON.stringify(each) }));
  try {
    createCodec("JSON", JSON.stringify({ $schema: LATEST, ...schema }), texts).encode(JSON.stringify(value));
    return "";
  } catch (error) {
    return (error as Error).message;
  }
}

test("$dynamicRef points to the outermost anchor on the way to it", () => {
  const list = { items: { $dynamicRef: "#item" }, $defs: { any: { $dynamicAnchor: "item" } } };
  const listOf = (type: string) => ({
    $id: `${type}s`,
    $ref: "list",
    $defs: { item: { $dynamicAnchor: "item", type } },
  });
  const schema = { properties: { tags: listOf("string"), sizes: listOf("number"), other: { $ref: "list" } } };
  assert.equal(problem(schema, { tags: ["a"], sizes: [1], other: [null] }, { list }), "");
  assert.match(problem(schema, { tags: ["a", 5] }, { list }), /^tags\[1\] is 5\. .*Expected "string"/);
  assert.match(problem(schema, { sizes: ["a"] }, { list }), /^sizes\[0\] is "a"/);
});

test("unevaluatedProperties sees what its own schema evaluates, but not what a neighbour does", () => {
  const [base, sealed] = [{ properties: { a: true } }, { unevaluatedProperties: false }];
  assert.equal(problem({ $ref: "base", ...sealed }, { a: 1 }, { base }), "");
  assert.equal(problem({ $ref: "base", ...sealed }, { a: 1, b: 2 }, { base }), "b is 2. The schema does not allow it.");
  for (const schema of [
    { $ref: "base", anyOf: [sealed] },
    JSON.parse(`{"if":{"$ref":"base"},"then":${JSON.stringify(sealed)}}`),
  ])
    assert.match(problem(schema, { a: 1 }, { base }), /^a is 1/);
});

test("a host name may have consecutive hyphens and a final dot", () => {
  const isValid = (name: string): boolean => problem({ $schema: undefined, format: "hostname" }, name) === "";
  for (const name of ["db--1.example.com", "xn--kln-sna.example", "example.com.", "a"]) assert.ok(isValid(name), name);
  for (const name of ["", ".", "-a", "a--", "a..b", "a_b", "a".repeat(64), `${"a.".repeat(127)}a`])
    assert.ok(!isValid(name), name);
});

test("keywords count in the form of any draft", () => {
  assert.match(problem({ $schema: undefined, minimum: 5, exclusiveMinimum: true }, 5), /^The value is 5/);
  assert.match(problem({ $schema: "http://json-schema.org/draft-04/schema#", exclusiveMinimum: 5 }, 5), /equal to 5/);
  assert.match(problem({ contains: { type: "number" }, minContains: 2 }, ["a", 1]), /^The value .* at least 2/);
  assert.equal(problem({ $schema: undefined, format: "idn-email" }, "zoë@köln.example"), "");
  assert.match(problem({ $schema: undefined, format: "iri" }, "no scheme"), /format "iri"/);
  assert.equal(problem({ format: "iri" }, "no scheme"), "", "draft 2020-12 only annotates");
});

test("what cannot be checked is refused by name", () => {
  const meta = { $vocabulary: { "https://example.com/units": true } };
  assert.match(problem({ $ref: LATEST }, {}), /cannot be used: \$ref ".*2020-12\/schema" points to a meta-schema/);
  assert.match(
    problem({ $schema: "http://json-schema.org/draft-03/schema#" }, 1),
    /\$schema ".*draft-03.*not supported/,
  );
  assert.match(
    problem({ $schema: "meta" }, 1, { meta }),
    /\$vocabulary "https:\/\/example.com\/units" is not supported/,
  );
  assert.match(problem({ contains: true, minContains: "2" }, [1]), /cannot be used: minContains is "2"/);
});

test("an error is about the alternative that the value resembles", () => {
  const timed = { properties: { kind: { const: "timed" }, due: { format: "date-time" } } };
  const open = { properties: { kind: { const: "open" } } };
  for (const oneOf of [
    [timed, open],
    [{ type: "null" }, open, timed],
  ]) {
    const schema = { $schema: undefined, items: { oneOf } };
    assert.match(problem(schema, [{ kind: "timed", due: "soon" }]), /^\[0\]\.due is "soon"\. .*"date-time"/);
    assert.match(problem(schema, [{ kind: "late" }]), /^\[0\]\.kind is "late"\.(?=.*"timed")(?=.*"open")/);
  }
});

test("an error names the allowed values, whatever characters the property's name has", () => {
  for (const name of ["a/b", "a~b", "100%", "ü", "#", "$ref", "\ud800", "a\udfff"])
    assert.equal(
      problem({ properties: { [name]: { enum: [1, 2] } } }, { [name]: 3 }),
      `${name} is 3. Instance does not match any of [1,2].`,
    );
});

test("integers beyond 2^53 are compared with all their digits", () => {
  const [even, odd, max] = ["9007199254740992", "9007199254740993", "9223372036854775807"];
  for (const [schema, valid, invalid] of [
    [`{"const":${odd}}`, `${odd}.0`, even],
    [`{"enum":[{"id":${even}}]}`, '{"id":9.007199254740992e15}', `{"id":${odd}}`],
    [`{"not":{"const":${odd}}}`, even, odd],
    [`{"minimum":${odd}}`, odd, even],
    [`{"minimum":-${even}}`, `-${even}`, `-${odd}`],
    [`{"maximum":${max}}`, max, "9223372036854775808"],
    [`{"exclusiveMinimum":${even}}`, odd, even],
    [`{"exclusiveMaximum":${odd}}`, even, odd],
    ['{"maximum":1e400}', "9e399", "1e999999999"],
    ['{"multipleOf":2}', "1e999999999", odd],
    ['{"multipleOf":3}', odd, "1e999999999"],
    [`{"multipleOf":${odd}}`, "18014398509481986", even],
    ['{"uniqueItems":true}', `[${even},${odd}]`, `[${odd},${odd}0e-1]`],
  ]) {
    const codec = createCodec("JSON", schema);
    codec.encode(valid);
    const namesValue = (error: Error): boolean => error.message.startsWith(`The value is ${invalid}. `);
    assert.throws(() => codec.encode(invalid), namesValue, schema);
  }
});

test("a check requires a time limit only if the value makes it costly", () => {
  const isQuick = (schema: object, value: unknown): boolean => {
    const codec = createCodec("JSON", JSON.stringify(schema));
    codec.encode("null");
    return tryWithoutTimeLimit(() => codec.validate(Buffer.from(JSON.stringify(value))));
  };
  const many = <T>(count: number, item: (at: number) => T): T[] => Array.from({ length: count }, (_, at) => item(at));
  const wide = Object.fromEntries(many(3000, (at) => [`f${at}`, at]));
  for (const [schema, cheap, costly] of [
    [{ pattern: "^.*,.*,.*;$" }, "a,b,c;", `${",".repeat(1000)};`],
    [{ items: { pattern: "^(a+)+$" } }, [], ["a"]],
    [{ items: { allOf: many(500, () => ({})) } }, [1], many(500, () => 1)],
    [{ anyOf: [...many(100, () => ({ properties: { f2999: false } })), true] }, { f0: 1 }, wide],
    [{ allOf: many(100, () => ({ uniqueItems: true })) }, [{}, []], [wide, {}]],
  ] as const)
    assert.deepEqual([isQuick(schema, cheap), isQuick(schema, costly)], [true, false], JSON.stringify(cheap));
});
