import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../core/base/random.ts";
import { parseJsonTree, ROOT } from "./json-index.ts";
import { JsonInput } from "./json-input.ts";
import { isJson } from "./json-text.ts";
import { printJson } from "./json-tree.ts";

/** Returns the error, or else the name that repeats. */
function outcomeOf(text: string): string | null {
  try {
    return new JsonInput(text).index().repeatedName;
  } catch (error) {
    return (error as Error).message;
  }
}

function assertLikeJsonParse(text: string): void {
  if (isJson(text))
    assert.deepEqual(JSON.parse(printJson(new JsonInput(text).index().tree(ROOT))), JSON.parse(text), text);
  else assert.match(outcomeOf(text) ?? "", /^Invalid JSON: expected .* at line \d+, column \d+, but found /, text);
}

test("nesting and digits are limited", () => {
  for (const [limit, textOf, error] of [
    [200, (count: number) => `${"[".repeat(count)}1${"]".repeat(count)}`, /nested more than 200 levels/],
    [9, (count: number) => `1e-${"1".repeat(count)}`, /expected the end at line 1, column 13/],
    [1000, (count: number) => "1".repeat(count), /expected the end at line 1, column 1001/],
    [1000, (count: number) => `0.${"1".repeat(count)}`, /expected the end at line 1, column 1003/],
  ] as const) {
    assert.equal(outcomeOf(textOf(limit)), null);
    assert.match(outcomeOf(textOf(limit + 1)) ?? "", error);
  }
});

test("an error counts its column in characters, and shows what follows", () => {
  assert.equal(outcomeOf('{\n"é東" 1}'), 'Invalid JSON: expected a colon at line 2, column 6, but found "1}".');
});

test("a name counts as repeated only within one object, however it is escaped", () => {
  assert.equal(outcomeOf('{"a":{"a":"a:"},"b":[{"c":1},{"c":2}],"c":"{","Az":1,"BY":2}'), null);
  assert.equal(outcomeOf('{"a":[{"id":1,"x":{},"\\u0069d":2}]}'), "id");
  assert.equal(outcomeOf('{"a":1,"a":{"b":1,"b":2}}'), "a");
  for (const name of ["", "é", "x".repeat(23), "x".repeat(24), "x".repeat(70_000), '\\":', "\ud83d"])
    assert.equal(outcomeOf(`{${JSON.stringify(name)}:1,${JSON.stringify(name)}\n:2}`), name);
});

test("strings of any length have the escapes of JSON.parse, and keep half of a surrogate pair", () => {
  for (const start of ["", "é", "x".repeat(23), "x".repeat(24), "x".repeat(70_000)])
    for (const end of [
      "",
      "\\",
      "\\x",
      "\\/\\b\\f\\n\\r\\t",
      "\\u00e",
      "\\u00eG",
      "\\uD83d",
      "\t",
      "\x7f",
      "\ud83d",
      "\\\ud83d",
    ])
      for (const quote of ["", '"']) assertLikeJsonParse(`"${start}${end}${quote}`);
  for (const text of ["\uFEFF1", "tru", "nul1", ""]) assertLikeJsonParse(text);
});

test("an index stays usable while a schema is parsed", () => {
  const index = new JsonInput('["a",1]').index();
  parseJsonTree('{"other":true}');
  assert.equal(printJson(index.tree(ROOT)), '["a",1]');
});

const SEEDS = Number(process.env.HOLDFAST_SCHEMA_SEEDS ?? 100);
/** "Az" and "BY" have the same hash. */
const STRINGS = ['""', '"a"', '"\\u0061"', '"Az"', '"BY"', '"é😀"', '"\\"\\\\"', '"__proto__"', `"${"x".repeat(299)}"`];
const WORDS = "null true false 0 -0 7 -12 1.0 1.5 15e-1 1E+2 9007199254740993 0.10000000000000000001".split(" ");

function randomText(random: SeededRandom, depth: number): string {
  const space = (): string => random.pick(["", "", " ", "\r\n\t"]);
  const some = (item: () => string): string => Array.from({ length: random.below(5) }, item).join() + space();
  const inner = (): string => space() + randomText(random, depth - 1) + space();
  const kind = random.below(depth === 0 ? 2 : 5);
  if (kind < 2) return random.pick(kind === 0 ? STRINGS : WORDS);
  return kind === 2 ? `[${some(inner)}]` : `{${some(() => `${space()}${random.pick(STRINGS)}${space()}:${inner()}`)}}`;
}

test("the index of random and damaged texts has the values and errors of JSON.parse", () => {
  const wide = `{${Array.from({ length: 3000 }, (_, at) => `"f${at % 2999}":${at}`)}}`;
  for (let seed = 0; seed <= 10 * SEEDS; seed++) {
    const random = new SeededRandom(seed);
    let text = seed === 0 ? wide : randomText(random, 3);
    if (seed % 2 === 1) {
      const at = random.below(text.length + 1);
      text = text.slice(0, at) + random.pick(["", ...'{}[],:"\\-+.e01 \0']) + text.slice(at + random.below(2));
    }
    // The damage may have turned many digits into an exponent, which is limited.
    if (!/\de\d{10}/.test(text)) assertLikeJsonParse(text);
  }
});
