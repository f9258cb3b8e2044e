import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { readProject } from "./project.ts";
import { ANSWERS, readGenerated } from "./testing/generated-projects.ts";

test("generated projects are read as Docker Compose 5.5.1 read them", () => {
  for (const [index, answer] of readFileSync(ANSWERS, "utf8").trim().split("\n").entries()) {
    const seed = index + 1;
    const own = readGenerated(
      seed,
      ({ folder, paths, environment }) => readProject(paths.length > 0 ? paths : [folder], environment, []).services,
    );
    assert.deepEqual({ seed, ...JSON.parse(own) }, { seed, ...JSON.parse(answer) });
  }
});
