import { test } from "node:test";
import { testRegistryClient } from "../support/registry-clients.ts";
import { goProgram } from "../support/tools.ts";

test("franz-go registers and reads all three formats while brokers are killed", async () => {
  await testRegistryClient(await goProgram(), ["registry"]);
});
