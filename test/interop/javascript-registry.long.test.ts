import { join } from "node:path";
import { test } from "node:test";
import { testRegistryClient } from "../support/registry-clients.ts";
import { repositoryRoot } from "../support/repository.ts";
import { npmPackage } from "../support/tools.ts";

test("Confluent's serializers for JavaScript use all three formats while brokers are killed", async () => {
  const program = join(repositoryRoot(), "test", "interop", "javascript", "registry-client.mjs");
  await testRegistryClient(process.execPath, [program, await npmPackage("@confluentinc/schemaregistry@1.10.1")]);
});
