import { join } from "node:path";
import { test } from "node:test";
import { testRegistryClient } from "../support/registry-clients.js";
import { repositoryRoot } from "../support/repository.js";
import { pythonClients, pythonPath } from "../support/tools.js";

test("Confluent's serializers for Python use all three formats while brokers are killed", async () => {
  const program = join(repositoryRoot(), "test", "interop", "python", "registry_client.py");
  await testRegistryClient("python3", [program], pythonPath(await pythonClients()));
});
