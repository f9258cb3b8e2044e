import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../core/base/random.ts";
import { ROOT } from "./json/json-index.ts";
import { exactValue } from "./json/json-values.ts";
import { JsonInput } from "./json-input.ts";

/** Returns the error, or else the name that repeats. */
function outcomeOf(text: string, parse: "index" | "tree"): string | null {
  const input = new JsonInput(text);
  try {
    input[parse]();
    return input.repeatedName();
  } catch (error) {
    return (error as Error).message;
  }
}

test("both ways of parsing have the same limits, and find the same repeated names", () => {
  const texts = ['{"a":1,"a":2}', '{"a\\\\" :1,"a\\\\"\n:2}', '{"a":"\\":","b":":"}', '{"\\\\\\":":1,"\\\\\\":":1}'];
  for (const count of [200, 201, 202])
    for (const inner of ["", "1"]) texts.push("[".repeat(count) + inner + "]".repeat(count));
  for (const exponent of ["e", "E-", "e+"]) for (const count of [9, 10]) texts.push(`1${exponent}${"1".repeat(count)}`);
  for (const count of [1000, 1001]) for (const start of ["", "0."]) texts.push(start + "1".repeat(count));
  for (const start of ["", "é", "x".repeat(23), "x".repeat(24), "x".repeat(70_000)])
    for (const end of ["", "\\", "\\x", "\\/\\b\\f\\n\\r\\t", "\\u00e", "\\u00eG", "\\uD83d", "\t", "\x7f"])
      texts.push(`"${start}${end}`, `"${start}${end}"`, `{"${start}${end}":1,"${start}${end}":2}`);
  texts.push('{"é":1,"\\u00e9":2}', "\uFEFF1", "tru", "nul1");
  for (const text of texts) assert.equal(outcomeOf(text, "index"), outcomeOf(text, "tree"), text);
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

test("the index of random and damaged texts has the values and errors of the tree", () => {
  const wide = `{${Array.from({ length: 3000 }, (_, at) => `"f${at % 2999}":${at}`)}}`;
  for (let seed = 0; seed <= 10 * SEEDS; seed++) {
    const random = new SeededRandom(seed);
    let text = seed === 0 ? wide : randomText(random, 3);
    if (seed % 2 === 1) {
      const at = random.below(text.length + 1);
      text = text.slice(0, at) + random.pick(["", ...'{}[],:"\\-+.e01 \0']) + text.slice(at + random.below(2));
    }
    // The damage may have split a surrogate pair, which UTF-8 cannot represent.
    text = text.toWellFormed();
    const outcome = outcomeOf(text, "tree");
    assert.equal(outcomeOf(text, "index"), outcome, text);
    if (outcome?.startsWith("Invalid JSON")) continue;
    assert.deepEqual(new JsonInput(text).index().value(ROOT), exactValue(new JsonInput(text).tree()), text);
  }
});
