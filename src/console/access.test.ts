import assert from "node:assert/strict";
import { test } from "node:test";
import { describeAccess, describeAcl } from "./access.ts";

const entry = (principal: string, operation: string, permission = "allow", host = "*") => {
  return { principal, operation, permission, host };
};

test("each principal's permissions are described in one sentence", () => {
  const sentences = describeAccess([
    entry("User:billing", "read"),
    entry("User:billing", "describe"),
    entry("User:billing", "write", "deny"),
    entry("User:*", "all", "allow", "10.0.0.1"),
    entry("User:admin", "alter-configs"),
  ]);
  assert.deepEqual(sentences, [
    "User:billing may read and describe, but must not write.",
    "Everybody may do everything from 10.0.0.1.",
    "User:admin may alter configs.",
  ]);
});

test("an entry's description tells a name, a prefix and the wildcard apart", () => {
  const on = (resourceName: string, patternType: string): string =>
    describeAcl({ ...entry("User:ann", "all", "deny"), resourceType: "transactional-id", resourceName, patternType });
  assert.deepEqual(
    [on("pay", "literal"), on("pay", "prefixed"), on("*", "literal"), on("*", "prefixed")],
    [
      "denies User:ann everything on transactional id “pay”",
      "denies User:ann everything on all transactional ids that start with “pay”",
      "denies User:ann everything on all transactional ids",
      "denies User:ann everything on all transactional ids that start with “*”",
    ],
  );
});
