import assert from "node:assert/strict";
import { test } from "node:test";
import { parse } from "yaml";
import { repository, script, skip } from "./ci-fixture.ts";
import { filesBelow, read } from "./source.ts";

const { SUITES, ownerOf } = await import(script("suites.mjs"));
const { hasVariants, isNamed } = await import(script("test-plan.mjs"));
const parts = [...read(".ci/parts").matchAll(/^([\w-]+) +\d+ +(.+)/gm)].map(([, name, command]) => ({ name, command }));
const files = ["src", "test"].flatMap((folder) => filesBelow(folder, /\.test\.ts$/));

test("each file with variants, and each suite outside the gate, is in one part of `.ci/full`", () => {
  const countOf = (suite: object, pattern: RegExp) =>
    parts.filter(({ command }) => isNamed(suite, pattern.exec(command)?.[1].split(" ") ?? [])).length;
  const varied = files.filter(hasVariants);
  assert.ok(varied.includes("test/chaos/python.test.ts"), "variants in a helper count too");
  assert.deepEqual(
    varied.filter((file) => countOf(ownerOf(file), /run test --variants ([\w -]+)/) !== 1),
    [],
  );
  assert.deepEqual(
    SUITES.filter((suite: { stage: string }) => suite.stage === "full" && countOf(suite, /run test ([\w -]+)/) !== 1),
    [],
  );
});

test("the docs describe each part", () => {
  const page = read("docs/development/testing.md");
  for (const { name } of parts) assert.ok(page.includes(`\`${name}\``), `${name} is missing`);
});

test("`.ci/full` runs the chosen parts, reports each one and its failing seed, and changes no file", {
  skip,
}, (context) => {
  const { write, git, commit, bash } = repository(context);
  write(".ci/parts", "# A note\nbroken 5 search step x false\ngood 1 step x echo 3 passed, 0 failed\n\nother 9 :");
  commit();
  const { status, stdout } = bash("-c", "HOLDFAST_TEST_SEED=7 .ci/full broken good");
  assert.equal(status, 1);
  assert.match(stdout, new RegExp(`^On ${git("rev-parse", "--short", "HEAD")}, with Node v`, "m"));
  assert.match(stdout, /^broken: 0 passed and 1 failed in \d+ min\ngood: 3 passed and 0 failed in \d+ min\n\n/m);
  assert.match(stdout, /\nRepeat with: HOLDFAST_TEST_SEED=7 .ci\/full broken\n3 passed, 1 failed, 0 skipped\n$/);
  assert.equal(git("status", "--short"), "");
});

test("`.ci/full` lists its parts, and rejects an unknown one before it runs any", { skip }, (context) => {
  const { write, bash } = repository(context);
  write(".ci/parts", "# A note\nseeds 1 step x true\n\nproof 9 :");
  assert.equal(bash(".ci/full", "--list").stdout, "seeds\nproof\n");
  const { status, stdout, stderr } = bash(".ci/full", "proof", "sedes");
  assert.deepEqual([status, stdout, stderr], [2, "", "Unknown part: sedes. Available: seeds proof.\n"]);
});

test("the release workflow publishes nothing until every part has passed on its commit", () => {
  const { jobs } = parse(read(".github/workflows/release.yml"));
  const awaited = (name: string): string[] => [jobs[name].needs ?? []].flat().flatMap((n) => [n, ...awaited(n)]);
  assert.equal(jobs.checks.uses, "./.github/workflows/full.yml");
  for (const name of ["draft", "site", "publish"]) assert.ok(awaited(name).includes("checks"), name);
});
