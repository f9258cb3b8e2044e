import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../core/base/random.ts";
import { ByteSource } from "./byte-source.ts";
import { ByteWriter } from "./byte-writer.ts";

test("integers of every width and texts of every length are read back, also after later values", () => {
  const random = new SeededRandom(1);
  const out = new ByteWriter();
  const written = Array.from({ length: 256 }, (_, at) => {
    const wide = BigInt.asIntN(64, (at % 2 === 0 ? 1n : -1n) * (1n << BigInt(at >> 2)) - BigInt((at >> 1) % 2));
    const integer = Number.isSafeInteger(Number(wide)) ? Number(wide) : wide;
    const text = random.pick(["a", "é", "😀"]).repeat(random.pick([0, 1, 31, 32, 63, 64, 127, 128, 8192]));
    out.text("discarded");
    out.rewind(0);
    out.zigzag(integer);
    const position = out.beginSized();
    out.text(text);
    out.endSized(position, "zigzag");
    return { integer, text, bytes: out.take() };
  });
  for (const { integer, text, bytes } of written) {
    const source = new ByteSource(bytes);
    assert.deepEqual([source.zigzag(), source.text(Number(source.zigzag())), source.left], [integer, text, 0]);
  }
});
