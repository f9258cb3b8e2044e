import assert from "node:assert/strict";
import { test } from "node:test";
import { formatConfigEntry, parseForcedConfigs } from "./forced-configs.ts";
import { parseSkippedRecords } from "./skipped-records.ts";

test("forced configs may have separators in their groups and values", () => {
  const entries = [
    "group/a/b:c:consumer.session.timeout.ms=50000",
    "broker/2:max.connections.per.ip.overrides=a:1,::1:2",
  ];
  const parsed = parseForcedConfigs(`${entries.join(" ; ")};`, assert.fail);
  assert.deepEqual(parsed.map(formatConfigEntry), entries);
  assert.equal(parsed[0].resource, "a/b:c");
});

test("an invalid forced config or skipped record is rejected with its reason", () => {
  assert.throws(() => parseForcedConfigs("segment.ms=1", assert.fail), /must have the form RESOURCE:NAME=VALUE/);
  assert.throws(() => parseForcedConfigs("broker:segment.ms=1", assert.fail), /segment.ms is not a broker config/);
  assert.throws(() => parseForcedConfigs("topic/a:segment.ms=x", assert.fail), /x is not a valid segment.ms/);
  assert.throws(() => parseForcedConfigs("topic/a:min.insync.replicas=1", assert.fail), /all nodes must agree/);
  assert.throws(() => parseSkippedRecords(["__consumer_offsets-1@5-4"], assert.fail), /must have the form/);
  assert.throws(() => parseSkippedRecords(["orders-1@5"], assert.fail), /orders must be the internal topic/);
});

test("a crash report's entry hides a password", () => {
  const name = "listener.name.ssl.ssl.key.password";
  assert.equal(formatConfigEntry({ kind: "broker", resource: "1", name, value: "x" }), `broker/1:${name}=(hidden)`);
});
