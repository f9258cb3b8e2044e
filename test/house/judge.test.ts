import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { test } from "node:test";

test("the simulator's judge imports the wire format, but nothing that brokers or their checkers decide", () => {
  const folder = new URL("../../src/sim/judge/", import.meta.url);
  const imports = readdirSync(folder).flatMap(
    (name) => readFileSync(new URL(name, folder), "utf8").match(/(?<=from ")\.\.\/[^"]+/g) ?? [],
  );
  assert.deepEqual([...new Set(imports)].sort(), [
    "../../core/base/bytes.ts",
    "../../core/protocol/apis.ts",
    "../../core/protocol/errors.ts",
    "../checkers/violation.ts",
    "../workload/records.ts",
  ]);
});
