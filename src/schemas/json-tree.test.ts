import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../core/base/random.ts";
import { indexOfText, parseJsonTree, ROOT } from "./json-index.ts";
import { isJson } from "./json-text.ts";
import { printJson } from "./json-tree.ts";
import { parseFloatValue, parseInteger } from "./typed-value.ts";

test("the parser accepts the same damaged texts as JSON.parse, with the same values", () => {
  const random = new SeededRandom(1);
  const valid = `{"ab":[-0.5e+3,10,true,null],"a\\"":{"ab\\n":"${"x".repeat(78)}é","abc":false,"":{}}, "ab\\\\":[]}`;
  for (let round = 0; round < 500; round++) {
    const at = random.below(valid.length);
    const text = valid.slice(0, at) + random.pick([...'"\\\n ,:0e.-}]', ""]) + valid.slice(at + random.below(2));
    if (isJson(text)) assert.deepEqual(JSON.parse(printJson(parseJsonTree(text))), JSON.parse(text), text);
    else assert.throws(() => parseJsonTree(text), /expected .* at line \d+, column \d+/, text);
  }
});

test("numbers with few digits have the same value as in JavaScript", () => {
  const random = new SeededRandom(1);
  for (let round = 0; round < 1000; round++) {
    const text = ((random.fraction() - 0.5) * 10 ** random.below(10)).toFixed(random.below(9));
    assert.equal(parseFloatValue(text, "double"), Number(text));
    assert.equal(parseFloatValue(indexOfText(Buffer.from(text)).numeric(ROOT), "double"), Number(text));
    assert.equal(parseInteger(text, 64, true), Number.isInteger(Number(text)) ? Number(text) + 0 : undefined);
  }
});

test("comments and trailing text are errors unless they are allowed", () => {
  const commented = '/* é */ [1, // "\n 2 /**/] // end';
  assert.equal(printJson(parseJsonTree(commented, { allowsComments: true })), "[1,2]");
  assert.throws(() => parseJsonTree(commented), /expected a JSON value at line 1, column 1/);
  assert.throws(() => parseJsonTree("1 /*/", { allowsComments: true }), /expected the end at line 1, column 3/);
  assert.equal(printJson(parseJsonTree("{} }", { ignoresTrailingText: true })), "{}");
});
