import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../core/base/random.ts";
import { allOf, cut, inputOf } from "./input.test.support.ts";
import { jsonValuesOf } from "./json-values.ts";

async function read(...chunks: readonly (string | Uint8Array)[]): Promise<(readonly [line: number, text: string])[]> {
  const values = await allOf(jsonValuesOf(inputOf(...chunks), 1000));
  return values.map(({ line, bytes }) => [line, new TextDecoder().decode(bytes)] as const);
}

test("JSON values can be on one line, on several lines, or in an array", async () => {
  assert.deepEqual(await read('{"a":1}\r\n\r\n  {"b":\n[2,"]}"]\n}{"c":3}\n\n'), [
    [1, '{"a":1}'],
    [3, '{"b":\n[2,"]}"]\n}'],
    [5, '{"c":3}'],
  ]);
  assert.deepEqual(await read('[\r{"a":[1]},\r{}, [7], 8 ,"x"]\r'), [
    [2, '{"a":[1]}'],
    [3, "{}"],
    [3, "[7]"],
    [3, "8"],
    [3, '"x"'],
  ]);
  assert.deepEqual([await read("[]"), await read(" \n"), await read()], [[], [], []]);
});

test("a truncated JSON value ends where the next value begins, so that the error names the right line", async () => {
  assert.deepEqual(await read('{"a":"x"\n{"b":1}\n'), [
    [1, '{"a":"x"\n'],
    [2, '{"b":1}'],
  ]);
  assert.deepEqual((await read('{"a":"x\n{"b":1}\n'))[0], [1, '{"a":"x']);
  assert.deepEqual(await read('{"a":"x'), [[1, '{"a":"x']]);
  await assert.rejects(read("\n[{}, {}"), /line 2: the array that starts here is not closed/);
  await assert.rejects(
    read("\n{", `"a":"${"x".repeat(2000)}`),
    /line 2: the JSON value that starts here has more than 1000 bytes/,
  );
});

/** Returns a random JSON value whose strings contain JSON syntax characters. */
function valueFrom(random: SeededRandom, depth = 0): unknown {
  const text = () => Array.from({ length: random.below(4) }, () => '{}[]",:\\ü\n 1'[random.below(12)]).join("");
  const kind = random.below(depth < 3 ? 6 : 4);
  if (kind === 0) return text();
  if (kind === 1) return [null, true, false][random.below(3)];
  if (kind < 4) return random.below(2000) / 8 - 100;
  const items = Array.from({ length: random.below(4) }, () => valueFrom(random, depth + 1));
  return kind === 4 ? items : Object.fromEntries(items.map((item) => [text(), item]));
}

test("random JSON values are read unchanged, regardless of the whitespace between them", async () => {
  const random = new SeededRandom(13);
  for (let round = 0; round < 500; round++) {
    const values = Array.from({ length: random.below(5) }, () => ({ value: valueFrom(random) }));
    const indent = random.below(3);
    const texts = values.map((value) => JSON.stringify(value, null, indent));
    const lines = texts.join(["\n", "\r\n", " ", "\n\n"][random.below(4)]);
    const whole = random.below(2) === 0 ? JSON.stringify(values, null, indent) : lines;
    const found = await read(...cut(new TextEncoder().encode(whole), random));
    assert.deepEqual(
      found.map(([, text]) => JSON.parse(text)),
      values,
      whole,
    );
  }
});
