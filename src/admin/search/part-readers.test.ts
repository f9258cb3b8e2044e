import assert from "node:assert/strict";
import { test } from "node:test";
import { numberReader } from "./part-readers.ts";
import { schemaReader } from "./schema-reader.ts";

const bytes = (hex: string): Uint8Array => Buffer.from(hex, "hex");

test("numbers keep all their digits, are valid JSON, and must have their format's length", () => {
  for (const [format, hex, json] of [
    ["short", "fffe", "-2"],
    ["long", "7fffffffffffffff", "9223372036854775807"],
    ["float", "3dcccccd", "0.1"],
    ["double", "7ff8000000000000", '"NaN"'],
  ] as const)
    assert.equal(numberReader(format).read(bytes(hex)).json, json);
  assert.equal(numberReader("int").read(bytes("01")).problem, "It has 1 byte, but the format int has 4.");
});

test("a schema file reads data with and without a schema id", () => {
  const avro = schemaReader({
    files: [{ name: "a.avsc", text: '{"type":"record","name":"A","fields":[{"name":"n","type":"int"}]}' }],
  });
  const files = [{ name: "a.proto", text: 'syntax = "proto3"; package shop; message A {} message B { int32 n = 1; }' }];
  const protobuf = schemaReader({ files, message: "B" });
  for (const hex of ["0e", "00000000090e"]) assert.equal(avro.read(bytes(hex)).json, '{"n":7}');
  for (const hex of ["0807", "000000000902020807"]) assert.equal(protobuf.read(bytes(hex)).json, '{"n":7}');
  assert.match(avro.read(bytes("0e0e")).problem ?? "", /does not match a\.avsc/);
  assert.match(avro.read(bytes("c30101020304050607080e")).problem ?? "", /single-object encoding/);
  assert.throws(() => schemaReader({ files, message: "C" }), /no message C, only shop\.A, shop\.B/);
  assert.throws(() => schemaReader({ files: [{ name: "a.avsc", text: "{" }] }), /a\.avsc cannot be used/);
});
