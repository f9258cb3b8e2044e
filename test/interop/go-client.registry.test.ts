import { test } from "node:test";
import { testRegistryClient } from "../support/registry-clients.js";
import { goProgram } from "../support/tools.js";
import { unlessAllVariants } from "../support/variants.js";

test("franz-go registers and reads all three formats while brokers are killed", {
  skip: unlessAllVariants,
}, async () => {
  await testRegistryClient(await goProgram(), ["registry"]);
});
