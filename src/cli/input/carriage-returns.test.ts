import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../core/base/random.js";
import { withLineFeeds } from "./carriage-returns.js";
import { cut, inputOf } from "./input.test.support.js";

async function read(chunks: readonly Uint8Array[]): Promise<{ text: string; notes: number }> {
  const found = { text: "", notes: 0 };
  for await (const bytes of withLineFeeds(inputOf(...chunks), 8, () => found.notes++))
    found.text += Buffer.from(bytes).toString("latin1");
  return found;
}

test("CR ends lines in text without LF, but not in binary values or next to LF", async () => {
  assert.deepEqual(await read([Buffer.from("a\rb\rlong line\r\nc\r")]), { text: "a\nb\nlong line\nc\n", notes: 1 });
  for (const text of ["", "a\rb\nc\r", "a\r\nb", "a\r\0b\r", "1234567\r\nb"])
    assert.deepEqual(await read([Buffer.from(text)]), { text, notes: 0 });
});

test("line ends are recognized regardless of how the input is split into chunks", async () => {
  const random = new SeededRandom(3);
  for (let round = 0; round < 300; round++) {
    const bytes = Uint8Array.from(
      { length: random.below(30) },
      () => [10, 13, 13, 13, 65, 65, 65, 65, 0][random.below(9)],
    );
    assert.deepEqual(await read(cut(bytes, random)), await read([bytes]), String(bytes));
  }
});
