import assert from "node:assert/strict";
import { test } from "node:test";
import { filesBelow, read } from "../house/source.ts";
import { shrink } from "./combinations/shrink.ts";

/** Methods that no step of combinations.slow.test.ts has to call, with the reason. */
const LEFT_OUT: Readonly<Record<string, string>> = {
  leader: "it only reads",
  events: "it only reads",
  servicePort: "it only reads",
  topic: "it only builds a name",
  group: "it only builds a name",
  openRegistry: "it only opens a port for the registry, which the model does not have",
};

test("every method of the embedded API takes part in the generated combinations", () => {
  const steps = filesBelow("test/embedded/combinations", /\.ts$/).map(read).join("\n");
  const api = ["holdfast", "connected-cluster", "broker-handle", "namespace"]
    .map((name) => read(`src/embedded/${name}.ts`))
    .join("\n");
  const methods = Array.from(api.matchAll(/\*\/\n {2}(?:async )?(\w+)[(<]/g), ([, name]) => name);
  assert.ok(methods.includes("restore") && methods.includes("kill"));
  assert.deepEqual(
    methods.filter((name) => name !== "constructor" && !steps.includes(`.${name}(`) && !(name in LEFT_OUT)),
    [],
  );
});

test("shrinking keeps exactly the steps that a failure needs", async () => {
  const steps = Array.from({ length: 30 }, (_, index) => `step ${index}`);
  const needed = ["step 0", "step 11", "step 12", "step 29"];
  const failingSteps = async (some: readonly string[]) => (needed.every((step) => some.includes(step)) ? some : null);
  assert.deepEqual(await shrink(steps, failingSteps, () => false), needed);
  assert.deepEqual(await shrink(steps, failingSteps, () => true), steps);
});
