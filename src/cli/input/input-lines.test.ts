import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../core/base/random.ts";
import { allOf, cut, inputOf } from "./input.test.support.ts";
import { linesOf } from "./input-lines.ts";

const read = (chunks: readonly Uint8Array[]): Promise<Uint8Array[]> =>
  allOf(linesOf(inputOf(...chunks), { maxBytes: 1000, limitName: "the limit" }));

const latin1 = (bytes: Uint8Array): string => Buffer.from(bytes).toString("latin1");
const bytesOf = (text: string): Uint8Array => new Uint8Array(Buffer.from(text, "latin1"));

test("only LF and CR LF end a line, and all other bytes are preserved", async () => {
  const lines = await read([bytesOf("a;1\r\nb;\xfc\n\r\n\xef\xbb\xbfb\n\x00\xff\r\r\nlast")]);
  assert.deepEqual(lines.map(latin1), ["a;1", "b;\xfc", "", "\xef\xbb\xbfb", "\x00\xff\r", "last"]);
});

test("an overlong line is rejected early, but the preceding lines are still returned", async () => {
  const seen: string[] = [];
  const limits = { maxBytes: 4, limitName: "the limit" };
  async function* endless() {
    yield bytesOf("ab\n");
    for (;;) yield bytesOf("xxxx");
  }
  await assert.rejects(async () => {
    for await (const lines of linesOf(endless(), limits)) seen.push(...lines.map(latin1));
  }, /line 2 has 8 bytes or more: the limit is 4/);
  assert.deepEqual(seen, ["ab"]);
});

test("the same lines are returned regardless of how the input is split into chunks", async () => {
  const random = new SeededRandom(7);
  for (let round = 0; round < 300; round++) {
    const size = random.below(60);
    // With only five different byte values, the input has many line breaks.
    const bytes = Uint8Array.from({ length: size }, () => [10, 13, 65, 0xc3, 0][random.below(5)]);
    const whole = await read([bytes]);
    assert.deepEqual((await read(cut(bytes, random))).map(latin1), whole.map(latin1), latin1(bytes));
    const expected = latin1(bytes).replaceAll("\r\n", "\n").split("\n");
    if (expected.at(-1) === "") expected.pop();
    assert.deepEqual(whole.map(latin1), expected);
  }
});
