// Runs the test files that are named on the command line in this process, one after another.
import { describe } from "node:test";
import { pathToFileURL } from "node:url";

// No test starts before the outer suite is complete. Each file gets its own suite, so that its
// top-level hooks apply only to its own tests.
describe("all files", async () => {
  for (const file of process.argv.slice(2))
    await new Promise((resolve) => describe(file, () => import(pathToFileURL(file)).finally(resolve)));
});
