import assert from "node:assert/strict";
import { test } from "node:test";
import { API_RULES } from "../../src/core/security/authorizer-rules.ts";
import { PRIVATE_OPERATIONS } from "../../src/core/server/handlers/private-operations.ts";
import { codeOnly, filesBelow, read } from "./source.ts";

const TABLE = "docs/decisions/0091-stamp-requests-between-nodes.md";

/** Returns the APIs that are used as values in the files of a node that make calls. */
function sentApis(): string[] {
  return ["src/core", "src/registry", "src/runtime"]
    .flatMap((folder) => filesBelow(folder, /\.ts$/))
    .filter((path) => !/\.test\.|\/testing\//.test(path))
    .map((path) => codeOnly(read(path)))
    .filter((code) => /\.call(Newest|With|Concurrently)?\(|\bask\(/.test(code))
    .flatMap((code) => [...code.matchAll(/(?<!typeof )\bApis\.(\w+)\b(?!\.key)/g)].map(([, name]) => name));
}

function operationsOfNodes(): string[] {
  const { kept, disks, bounds } = API_RULES.DescribeCluster;
  const { broker, controller } = PRIVATE_OPERATIONS;
  return [...controller, ...broker.filter(({ needs }) => needs === kept || needs === disks || needs === bounds)].map(
    ({ field }) => field,
  );
}

test("each request between nodes has a row that says why a late copy is harmless", () => {
  const firstCells = read(TABLE).match(/^\| `[^|]*/gm) ?? [];
  const listed = [...firstCells.join().matchAll(/`(\w+)`/g)].map(([, name]) => name);
  assert.deepEqual([...new Set(listed)].sort(), [...new Set([...sentApis(), ...operationsOfNodes()])].sort());
});
