import assert from "node:assert/strict";
import { test } from "node:test";
import { schemaWarnings } from "./warnings.ts";

test("nested messages get a warning only if a map before them lets their indexes be confused", () => {
  const warnings = (body: string): string[] =>
    schemaWarnings({ type: "PROTOBUF", text: `syntax = "proto3"; message M { ${body} }`, references: [] }, null);
  const [map, nested] = ["map<string, string> tags = 1;", "message A {} message B {}"];
  assert.match(warnings(map + nested)[0], /^Records of M.A and M.B can be mistaken/);
  for (const body of [nested + map, nested, `${map} message A {}`]) assert.deepEqual(warnings(body), [], body);
});
