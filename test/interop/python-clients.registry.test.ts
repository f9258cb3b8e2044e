import { join } from "node:path";
import { test } from "node:test";
import { testRegistryClient, testRegistryClientAcrossRestore } from "../support/registry-clients.ts";
import { repositoryRoot } from "../support/repository.ts";
import { pythonClients, pythonPath } from "../support/tools.ts";

const PROGRAM = join(repositoryRoot(), "test", "interop", "python", "registry_client.py");

test("Confluent's serializers for Python use all three formats while brokers are killed", async () => {
  await testRegistryClient("python3", [PROGRAM], pythonPath(await pythonClients()));
});

test("Confluent's serializers for Python keep working with their cached ids after a restore", async () => {
  await testRegistryClientAcrossRestore("python3", [PROGRAM], pythonPath(await pythonClients()));
});
