import { join } from "node:path";
import { test } from "node:test";
import { testRegistryClient } from "../support/registry-clients.js";
import { repositoryRoot } from "../support/repository.js";
import { npmPackage } from "../support/tools.js";
import { unlessAllVariants } from "../support/variants.js";

test("Confluent's serializers for JavaScript use all three formats while brokers are killed", {
  skip: unlessAllVariants,
}, async () => {
  const program = join(repositoryRoot(), "test", "interop", "javascript", "registry-client.mjs");
  await testRegistryClient(process.execPath, [program, await npmPackage("@confluentinc/schemaregistry@1.10.1")]);
});
