import assert from "node:assert/strict";
import { test } from "node:test";
import { corrected } from "./correction.ts";

test("an empty correction needs --raw, and one that breaks a JSON value gets a warning", async () => {
  const warnings: string[] = [];
  const correct = (text: string, isRaw = false) =>
    corrected(
      { key: null, value: Buffer.from('{"id":1}') },
      "orders",
      { value: Buffer.from(text), hasSchemaId: false, isRaw },
      (warning) => warnings.push(warning),
    );
  await assert.rejects(correct(""), /is empty/);
  assert.equal((await correct("", true)).value?.length, 0);
  await correct('{"id":2}');
  assert.equal(warnings.length, 0);
  await correct('{"id":2,');
  assert.match(warnings.join(), /JSON object or array, but its correction is not/);
});

test("a correction of plain text loses its byte order mark and UTF-16, unless it is raw", async () => {
  const correct = async (value: Uint8Array, isRaw = false) => {
    const failed = { key: null, value: Buffer.from('{"id":1}') };
    const record = await corrected(failed, "orders", { value, hasSchemaId: false, isRaw }, assert.fail);
    return Buffer.from(record.value ?? []);
  };
  for (const encoding of ["utf8", "utf16le"] as const) {
    const saved = Buffer.from('\uFEFF{"id":2}', encoding);
    assert.deepEqual([await correct(saved), await correct(saved, true)], [Buffer.from('{"id":2}'), saved]);
  }
});
