import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import type { RegistryAccess } from "../admin/registry/registry-access.ts";
import { clustersFromFile } from "./console-clusters.ts";

const folder = mkdtempSync(join(tmpdir(), "holdfast-clusters-"));
after(() => rmSync(folder, { recursive: true, force: true }));

function read(...lines: string[]) {
  const path = join(folder, "clusters.properties");
  writeFileSync(path, lines.join("\n"));
  return clustersFromFile(path);
}

test("clusters are listed in file order, each with its own properties", async () => {
  const [production, staging] = await read(
    "production.bootstrap.servers=kafka-1:9092,kafka-2:9092",
    "production.read.only=TRUE",
    "staging.bootstrap.servers=localhost:9092",
    "staging.schema.registry.url=http://a:b,c@localhost:8081, http://localhost:8082",
    "staging.bearer.auth.token=abc",
  );
  assert.deepEqual([production.name, production.readOnly], ["production", true]);
  assert.equal(production.bootstrapServers, "kafka-1:9092,kafka-2:9092");
  assert.deepEqual([staging.name, staging.readOnly], ["staging", false]);
  const { urls, headers } = staging.schemaRegistry as RegistryAccess;
  assert.deepEqual(urls.map(String), ["http://a:b,c@localhost:8081/", "http://localhost:8082/"]);
  assert.deepEqual(headers, { Authorization: "Bearer abc" });
});

for (const [line, message] of [
  ["", /clusters\.properties: the file contains no clusters\./],
  ["a.read.only=true", /a\.bootstrap\.servers is missing\./],
  ["servers=a:9092", /line 1: it does not begin with a cluster's name\./],
  ["a.bootstrap.servers=a", /a\.bootstrap\.servers a: invalid broker address "a"\./],
  ["a.bootstrap.servers=a:1\na.read.only=yes", /a\.read\.only must be true or false, not "yes"\./],
  ["a.bootstrap.servers=a:1\na.readOnly=true", /line 2: a\.readOnly is unknown\./],
  ["a.bootstrap.servers=a:1\n\na.bootstrap.servers=b:1", /line 3: line 1 already sets a\.bootstrap\.servers\./],
  ["a.bootstrap.servers=a:1\na.securty.protocol=SSL", /line 2, a: securty\.protocol looks like a security setting/],
  ["a.bootstrap.servers=a:1\na.schema.registry.url=ops:secret@b:1", /address, not "…@b:1"\./],
  ["a.bootstrap.servers=a:1\na.connect.url=b:1", /a\.connect\.url must be an http or https address, not "b:1"\./],
  ["a.bootstrap.servers=a:1\na.security.protocol=TLS", /, line 2, a: security\.protocol=TLS: it must be one of/],
] as const) {
  test(`${JSON.stringify(line)} is rejected with an error that names the file and the property`, async () => {
    await assert.rejects(read(line), message);
  });
}
