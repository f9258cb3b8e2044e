import assert from "node:assert/strict";
import { test } from "node:test";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import { parseBootstrapServers } from "../client/addresses.ts";
import { parseTopicSpec } from "./topic-spec.ts";

const isUsageFailure = (error: unknown): boolean => error instanceof Failure && error.exitCode === ExitCode.usage;

test("a topic argument consists of a name, an optional partition count and an optional replication factor", () => {
  assert.deepEqual(parseTopicSpec("orders"), { name: "orders", partitions: null, replicationFactor: null });
  assert.deepEqual(parseTopicSpec("orders:6"), { name: "orders", partitions: 6, replicationFactor: null });
  assert.deepEqual(parseTopicSpec("o.r_d-1:6:3"), { name: "o.r_d-1", partitions: 6, replicationFactor: 3 });
  assert.deepEqual(parseTopicSpec("orders::3"), { name: "orders", partitions: null, replicationFactor: 3 });
});

for (const invalid of [
  "",
  ":3",
  "a b",
  ".",
  "..",
  "ö",
  "a:0",
  "a:-1",
  "a:1.5",
  "a:x",
  "a:1:0",
  "a:1:2:3",
  "a:10001",
  "x".repeat(250),
]) {
  test(`"${invalid.slice(0, 20)}" is rejected as a topic`, () => {
    assert.throws(() => parseTopicSpec(invalid), isUsageFailure);
  });
}

test("addresses are parsed as comma-separated HOST:PORT pairs, with IPv6 hosts in brackets", () => {
  assert.deepEqual(parseBootstrapServers("a:1, [::1]:9092,"), [
    { host: "a", port: 1 },
    { host: "::1", port: 9092 },
  ]);
});

for (const invalid of [
  "",
  ",",
  "localhost",
  "localhost:",
  ":9092",
  "localhost:0",
  "localhost:65536",
  "::1:9092",
  "a:b",
]) {
  test(`"${invalid}" is rejected as an address`, () => {
    assert.throws(() => parseBootstrapServers(invalid), isUsageFailure);
  });
}
