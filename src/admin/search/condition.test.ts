import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../core/base/random.ts";
import { Failure } from "../../runtime/failure.ts";
import { equalityCondition } from "./condition.ts";
import { Matcher } from "./record-filter.ts";
import type { SearchedRecord } from "./record-view.ts";
import { isDoubt, type Verdict } from "./verdict.ts";

// Properties of conditions, on generated input. HOLDFAST_CONDITION_SEEDS sets the number of seeds.

const SEEDS = Number(process.env.HOLDFAST_CONDITION_SEEDS ?? 500);
const CHARACTERS = [..."ab1 0.-e'\"\\[]()*!=<&|?\n\0ü😀/,;"];
const LITERALS = ["1", "-1.5", "1e0", "0", '"1"', '"a"', '""', "true", "null", "9007199254740993"];

function forEachSeed(check: (random: SeededRandom) => void): void {
  for (let seed = 1; seed <= SEEDS; seed++) {
    try {
      check(new SeededRandom(seed));
    } catch (cause) {
      throw new Error(`Seed ${seed} failed.`, { cause });
    }
  }
}

function record(value: string): SearchedRecord {
  const headers = [{ key: Buffer.from("a"), value: Buffer.from("1") }];
  return { partition: 0, offset: 1, timestamp: 2, key: null, value: Buffer.from(value), headers };
}

function matches(condition: string, value: string): Verdict {
  return new Matcher({ where: [condition] }).verdictOn(record(value));
}

function some(random: SeededRandom, pieces: readonly string[], bound: number): string {
  return Array.from({ length: random.below(bound) }, () => random.pick(pieces)).join("");
}

function randomJson(random: SeededRandom, depth = 2): string {
  if (depth === 0 || random.chance(0.2)) return random.pick(LITERALS);
  const [a, b] = [randomJson(random, depth - 1), randomJson(random, depth - 1)];
  return random.pick([`{"a":${a},"b":${b}}`, `{"a":${a}}`, `[${a},${b}]`]);
}

function randomCondition(random: SeededRandom, depth = 2): string {
  if (depth > 0 && random.chance(0.5)) {
    const [a, b] = [randomCondition(random, depth - 1), randomCondition(random, depth - 1)];
    return random.pick([`${a} && ${b}`, `${a}||${b}`, `!(${a})`, `(${a})`]);
  }
  const root = random.pick(["json", "json", "json", "key", "value", "headers", "offset"]);
  const path = root + some(random, [".a", "?.a", "?.b", "['b']", "?.[0]", ".length"], 3);
  const literal = random.pick([...LITERALS, "'\\'\"'"]);
  if (random.chance(0.2)) return `${path}.${random.pick(["includes", "startsWith", "endsWith"])}(${literal})`;
  return `${path} ${random.pick(["==", "===", "!=", "!==", "<", "<=", ">", ">="])} ${literal}`;
}

function mutate(random: SeededRandom, text: string): string {
  const at = random.below(text.length);
  return text.slice(0, at) + some(random, CHARACTERS, 3) + text.slice(at + random.below(3));
}

test("the condition for a field finds its record, whatever its names and value contain", () => {
  forEachSeed((random) => {
    const text = (): string => some(random, [...CHARACTERS, "includes", "__proto__"], 4);
    const names = Array.from({ length: random.below(4) }, () => (random.chance(0.2) ? null : text()));
    const nest = (json: string): string =>
      names.reduceRight<string>(
        (inner, name) => (name === null ? `[${inner}]` : `{${JSON.stringify(name)}: ${inner}}`),
        json,
      );
    const value = random.chance(0.5) ? JSON.stringify(text()) : random.pick(LITERALS);
    const condition = equalityCondition("json", names, value);
    assert.deepEqual(
      [matches(condition, nest(value)), matches(condition, nest('"other"')) === true],
      [true, false],
      condition,
    );
  });
});

test("numbers of any size and notation compare as BigInt does", () => {
  forEachSeed((random) => {
    const a = BigInt(`${random.pick(["", "-"])}0${some(random, [..."0019"], 30)}`);
    const b = a + BigInt(random.below(3) - 1);
    const write = (n: bigint): string =>
      random.pick([`${n}`, `${n}.00`, `${n * 100n}e-2`, `${n}E+0`, `${n}`.replace(/(?<=\d)(\d)$/, ".$1e1")]);
    const value = random.pick([`[${write(a)}]`, `["${write(a)}"]`]);
    const results = ["<", "==", ">="].map((operator) => matches(`json[0] ${operator} ${write(b)}`, value));
    assert.deepEqual(results, [a < b, a === b, a >= b], `${value} and ${b}`);
  });
});

test("a number in brackets keeps all its digits", () => {
  assert.ok(matches('json[9007199254740993] == "b"', '{"9007199254740992":"a","9007199254740993":"b"}'));
  assert.ok(matches('json[1.0] == "b"', '["a","b"]'));
});

test("a mutated condition is rejected with a reason, or works on any record", () => {
  forEachSeed((random) => {
    const [condition, value] = [mutate(random, randomCondition(random)), mutate(random, randomJson(random))];
    assert.ok(new Matcher({ contains: value.slice(0, 9).replace(/\p{Cs}.*/su, "") }).matches(record(value)), value);
    try {
      matches(condition, value);
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      assert.match(error.message, /^Invalid condition: /);
      return;
    }
    const verdict = matches(condition, value);
    assert.deepEqual(matches(`!(${condition})`, value), isDoubt(verdict) ? verdict : !verdict, condition);
  });
});
