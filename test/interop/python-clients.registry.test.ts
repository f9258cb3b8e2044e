import { join } from "node:path";
import { test } from "node:test";
import { testRegistryClient, testRegistryClientAcrossRestore } from "../support/registry-clients.js";
import { repositoryRoot } from "../support/repository.js";
import { pythonClients, pythonPath } from "../support/tools.js";

const PROGRAM = join(repositoryRoot(), "test", "interop", "python", "registry_client.py");

test("Confluent's serializers for Python use all three formats while brokers are killed", async () => {
  await testRegistryClient("python3", [PROGRAM], pythonPath(await pythonClients()));
});

test("Confluent's serializers for Python keep working with their cached ids after a restore", async () => {
  await testRegistryClientAcrossRestore("python3", [PROGRAM], pythonPath(await pythonClients()));
});
