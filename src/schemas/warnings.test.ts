import assert from "node:assert/strict";
import { test } from "node:test";
import { schemaWarnings } from "./warnings.ts";

function avroWarnings(before: unknown, after: unknown): string {
  const [previous, next] = [before, after].map((type) => ({
    type: "AVRO",
    text: JSON.stringify({ type: "record", name: "R", fields: [{ name: "f", type }] }),
    references: [],
  }));
  return schemaWarnings(next, previous).join("\n");
}

const decimal = (precision: number, scale: number) => ({ type: "bytes", logicalType: "decimal", precision, scale });
const time = (unit: string) => ({ type: "long", logicalType: `timestamp-${unit}` });

test("a changed logical type is reported with its field, wherever it is nested", () => {
  assert.match(
    avroWarnings(decimal(9, 2), ["null", decimal(9, 4)]),
    /^The field f changes from decimal\(9, 2\) to decimal\(9, 4\), .* wrong values/,
  );
  assert.match(avroWarnings(decimal(9, 2), decimal(12, 2)), /may reject records/);
  const [millis, micros] = ["millis", "micros"].map((unit) => ({ type: "array", items: ["null", time(unit)] }));
  assert.match(avroWarnings(millis, micros), /from timestamp-millis to timestamp-micros/);
  assert.match(avroWarnings({ type: "int", logicalType: "date" }, time("millis")), /from date to timestamp-millis/);
});

test("an unchanged or added logical type, and an invalid schema, get no warning", () => {
  assert.equal(avroWarnings(decimal(9, 2), ["null", decimal(9, 2)]), "");
  assert.equal(avroWarnings("long", time("millis")), "");
  assert.equal(avroWarnings(time("millis"), [time("micros"), "Missing"]), "");
});

test("nested messages get a warning only if a map before them lets their indexes be confused", () => {
  const warnings = (body: string): string[] =>
    schemaWarnings({ type: "PROTOBUF", text: `syntax = "proto3"; message M { ${body} }`, references: [] }, null);
  const [map, nested] = ["map<string, string> tags = 1;", "message A {} message B {}"];
  assert.match(warnings(map + nested)[0], /^Records of M.A and M.B can be mistaken/);
  for (const body of [nested + map, nested, `${map} message A {}`]) assert.deepEqual(warnings(body), [], body);
});
