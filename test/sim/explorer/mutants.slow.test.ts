// Every condition of the rules for elections, truncation, the high watermark and voters must be needed by a test or by
// an explorer.
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { stripTypeScriptTypes } from "node:module";
import { test } from "node:test";
import { mutantsOf } from "./mutants.ts";

const CORE = new URL("../../../src/core/", import.meta.url);
const CONTROLLER_TESTS = [
  "holders",
  "evidence-election",
  "elections",
  "partition-change",
  "reassignments",
  "brokers",
].map((name) => `metadata/controller/${name}`);

/** Modules of `src/core/`, the declarations in them that are rules, their unit tests, and their explorer's folder. */
const RULES: readonly (readonly [string, RegExp, readonly string[], string?])[] = [
  ["metadata/election-verdict", /./, ["metadata/election-verdict"]],
  ["metadata/controller/evidence-election", /Of$|^isAboutToReport$/, CONTROLLER_TESTS],
  [
    "metadata/controller/partition-change",
    /^(chooseLeader|eligibleReplicas|lastKnownElr|forgetHolders|changePartition)$/,
    CONTROLLER_TESTS,
  ],
  ["replication/replica-rules", /./, ["replication/replica-rules"]],
  ["replication/fetcher/follower-log", /^divergingOffset$/, ["replication/replica-rules"]],
  ["raft/voters/voter-verdict", /./, ["raft/voters/voter-verdict"], "../quorum-explorer"],
];

/** Returns the name of the first test in `files` that fails with `source` in place of a module; null if none does. */
function firstFailure(module: URL, source: string, files: readonly URL[], pattern = "."): string | null {
  const program = [
    'import { register } from "node:module";',
    `register(${JSON.stringify(new URL("mutant-hooks.ts", import.meta.url))});`,
    ...files.map((file) => `await import(${JSON.stringify(file)});`),
  ].join("\n");
  const env = { MUTANT_URL: module.href, MUTANT_SOURCE: source };
  const args = ["--test-reporter=tap", `--test-name-pattern=${pattern}`, "--input-type=module", "--eval", program];
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { env, encoding: "utf8", maxBuffer: 1 << 28 });
  return status === 0 ? null : (/^not ok \d+ - (.*)/m.exec(stdout)?.[1] ?? assert.fail(stderr));
}

for (const [path, names, unitTests, folder = "."] of RULES) {
  const module = new URL(`${path}.ts`, CORE);
  const original = stripTypeScriptTypes(readFileSync(module, "utf8"));
  const mutants = [...mutantsOf(original, names)];
  const files = unitTests.map((each) => new URL(`${each}.test.ts`, CORE));
  const explorer = [new URL(`${folder}/explorer.slow.test.ts`, import.meta.url)];

  test(`${path} has conditions, and passes its tests unchanged`, () => {
    assert.ok(mutants.length > 0);
    assert.equal(firstFailure(module, original, files), null);
  });

  for (const { name, source } of mutants)
    test(name, (t) => {
      const failure = firstFailure(module, source, files) ?? firstFailure(module, source, explorer, "^no history");
      t.diagnostic(failure ?? assert.fail("Nothing needs this condition. Remove it, or add a test of its purpose."));
    });
}
