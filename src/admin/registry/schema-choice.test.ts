import assert from "node:assert/strict";
import { test } from "node:test";
import { detectSchemaType } from "./schema-choice.ts";

test("the type of a schema is detected from its text", () => {
  const cases: [string, string | null][] = [
    ['// Orders\nsyntax = "proto3";', "PROTOBUF"],
    ["package shop; enum Size { S = 0; }", "PROTOBUF"],
    ['// Orders\n{"type":"record","name":"R","fields":[],"properties":{}}', "AVRO"],
    ['["null","int"]', "AVRO"],
    ['{"properties":{"id":{"type":"string"}}}', "JSON"],
    ['{"type":"object","properties":{"fields":{}}}', "JSON"],
    ['{"type":"string"}', null],
  ];
  for (const [text, type] of cases) assert.equal(detectSchemaType(text), type, text);
});
