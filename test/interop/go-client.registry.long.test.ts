import { test } from "node:test";
import { testRegistryClient } from "../support/registry-clients.js";
import { goProgram } from "../support/tools.js";

test("franz-go registers and reads all three formats while brokers are killed", async () => {
  await testRegistryClient(await goProgram(), ["registry"]);
});
