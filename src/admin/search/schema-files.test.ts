import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { readSchemaFiles } from "./schema-files.ts";
import { schemaReader } from "./schema-reader.ts";

/** Decodes the bytes with the first of the files. */
function decode(hex: string, texts: Record<string, string>, message?: string) {
  const folder = mkdtempSync(join(tmpdir(), "holdfast-schemas-"));
  try {
    for (const [name, text] of Object.entries(texts)) {
      mkdirSync(dirname(join(folder, name)), { recursive: true });
      writeFileSync(join(folder, name), name.endsWith(".proto") ? `syntax = "proto3"; ${text}` : text);
    }
    const { files, missing } = readSchemaFiles(join(folder, Object.keys(texts)[0]));
    return { ...schemaReader({ files, message }).read(Buffer.from(hex, "hex")), missing };
  } finally {
    rmSync(folder, { recursive: true });
  }
}

test("imports are found from the tree's root, in a vendored tree and next to the file, or are named", () => {
  const order = { "proto/shop/v1/order.proto": 'import "common/money.proto"; message Order { Money total = 1; }' };
  for (const folder of ["proto/common", "third_party/common", "proto/shop/v1"]) {
    const files = { ...order, [`${folder}/money.proto`]: "message Money { int32 cents = 1; }" };
    assert.deepEqual(decode("0a020805", files), { json: '{"total":{"cents":5}}', missing: [] });
  }
  assert.deepEqual(decode("0a020805", order).missing, ["common/money.proto"]);
});

test("an Avro schema gets its types from the nearest files that define them", () => {
  const record = (name: string, type: string): string =>
    JSON.stringify({ type: "record", name, fields: [{ name: "a", type }] });
  const { json } = decode("0e", {
    "avro/v2/order.avsc": record("shop.Order", "Line"),
    "avro/v2/invalid.avsc": "{",
    "avro/v2/line.avsc": record("shop.Line", "common.Money"),
    "avro/v1/line.avsc": record("shop.Line", "string"),
    "avro/common/types.avsc": `[${record("common.Money", "int")}]`,
  });
  assert.equal(json, '{"a":{"a":{"a":7}}}');
});

test("a named message is used even if the data points to another, and must be unambiguous", () => {
  const files = {
    "a.proto": "message Address { string city = 1; message Id {} } message Order { string id = 1; message Id {} }",
  };
  const framed = "0000000001000a026f31";
  assert.equal(decode(framed, files).json, '{"city":"o1"}');
  const { json, doubt } = decode(framed, files, "Order");
  assert.equal(json, '{"id":"o1"}');
  assert.match(doubt ?? "", /read as Order, although .* Address/);
  assert.throws(() => decode(framed, files, "Id"), /Id may be Address.Id or Order.Id/);
});
