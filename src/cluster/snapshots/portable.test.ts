import assert from "node:assert/strict";
import { test } from "node:test";
import { portableProperties } from "./portable.ts";

test("a snapshot file omits any property whose name mentions a password or a secret", () => {
  const properties = { "plugin.password": "a", "plugin.client.secret": "b", "num.partitions": "3" };
  assert.deepEqual(portableProperties(properties), { "num.partitions": "3" });
});

test("a snapshot file cannot make a broker read or write a file of its choice", () => {
  const properties = { "holdfast.audit.log": "/a", "config.providers": "file", "config.providers.file.class": "b" };
  assert.deepEqual(portableProperties(properties), {});
});
