import assert from "node:assert/strict";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { repository, script, skip } from "./ci-fixture.js";
import { filesBelow, read } from "./source.js";

const { SUITES, ownerOf } = await import(script("suites.mjs"));
const { hasVariants, isNamed } = await import(script("test-plan.mjs"));
const { PARTS, testingDocument } = await import(script("parts.mjs"));
const parts: { name: string; minutes: number; command: string }[] = PARTS;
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

test("the docs describe each part, and have the searches' figures (if not, run `node scripts/parts.mjs`)", () => {
  const page = read("docs/development/testing.md");
  for (const { name } of parts) assert.ok(page.split("### Results")[0].includes(`\`${name}\``), `${name} is missing`);
  assert.equal(page, testingDocument());
});

test("`.ci/full` records each part's result, and --due chooses those that passed longest ago", { skip }, (context) => {
  const { write, git, commit, bash, results } = repository(context);
  write(
    ".ci/parts",
    "seeds 1 step x true\nolder 1 step x echo 3 passed, 0 failed\nbroken 5 search step x false\nnew 9 :",
  );
  commit();
  const ran = bash(".ci/full", "older", "undo-seeds", "broken");
  assert.equal(ran.status, 1);
  assert.match(ran.stdout, /\n4 passed, 1 failed, 0 skipped\n$/);
  const id = git("rev-parse", "--short=8", "HEAD");
  assert.match(
    results("results").stdout,
    new RegExp(`older: 3 passed, 0 failed.* ${id}, Node v\\d.*\nbroken: FAILED.*\nnew: not run`),
  );
  assert.equal(bash(".ci/full", "--list", "--due", "60").stdout, "broken\nnew\nolder\nseeds\n");
  assert.equal(bash(".ci/full", "--list", "--due", "8").stdout, "broken\nolder\nseeds\n");
  assert.equal(bash(".ci/full", "--due", "1h").stderr, '--due is "1h", but must be in minutes.\n');
  const { status, stdout, stderr } = bash(".ci/full", "older", "sedes");
  assert.deepEqual([status, stdout, stderr], [2, "", "Unknown part: sedes. Available: seeds older broken new.\n"]);
});

test("a failing seed outlasts a clean batch, until it names a test or an open fault that exists", {
  skip,
}, (context) => {
  const { cwd, write, commit, results, page } = repository(context);
  mkdirSync(join(cwd, "dist/src/cli"), { recursive: true });
  commit();
  const simulate = (...lines: string[]) => {
    write("dist/src/cli/sim.js", `console.log(${JSON.stringify([...lines, "100 seeds, all counted"].join("\n"))})`);
    results("simulate", "--from", "500", "--seeds", "100", "--undo");
  };
  const open = () => results("open").stdout.match(/(?<=--seed )\d+/g) ?? [];
  simulate("seed 507: lost", "seed 530: stuck");
  simulate();
  assert.match(
    page(),
    /Of 100 recorded seeds .* 2 failed: one in 50\. Open failures:\n\n- .* --seed 507 --undo.*\n- .*\n\n/,
  );
  assert.equal(
    results("close", "507", "a.test.ts", "is kept").stderr,
    'a.test.ts has no test with the words "is kept".\n',
  );
  assert.equal(
    results("close", "8", "a.test.ts", "is kept").stderr,
    "Seed 8 has no recorded failure. Open: 507 530.\n",
  );
  write("a.test.ts", 'test("a record is kept")');
  write("docs/reliability.md", "### Open faults\n\n- A move gets\n  stuck.\n\n## Next");
  results("close", "507", "a.test.ts", "is kept");
  results("close", "530", "open-fault", "A move gets stuck");
  assert.match(page(), /2 failed: one in 50\. No search has an open failure\.\n\nThese/);
  write("docs/reliability.md", "");
  assert.deepEqual(open(), ["530"]);
  simulate("seed 507: lost again");
  assert.deepEqual(open(), ["530", "507"]);
});

test("a failing seed of the backups is open with its own command, and leaves the simulator's rate alone", {
  skip,
}, (context) => {
  const { cwd, write, commit, results, page } = repository(context);
  mkdirSync(join(cwd, "dist/test/sim/backup-search"), { recursive: true });
  commit();
  write("dist/test/sim/backup-search/main.js", 'console.log("seed 507: lost\\n100 seeds, 1 failed")');
  results("simulate", "--backups", "--from", "500", "--seeds", "100");
  assert.match(page(), /Of 0 recorded seeds .* Open failures:\n\n- `npm run sim -- --seed 507 --backups`/);
  assert.match(results("obstacles").stdout, /^backups has an open failure: npm run sim -- --seed 507 --backups$/m);
});

test("a part that is missing, has failed, is old or has an open failure is an obstacle to a release", {
  skip,
}, (context) => {
  const { write, commit, bash, results } = repository(context);
  write(".ci/parts", "proof 1 round step x sh -c 'test $HOLDFAST_TEST_SEED != 7'");
  write("a.test.ts", 'test("a record is kept")');
  commit();
  const obstacles = () => results("obstacles").stdout;
  assert.equal(obstacles(), "proof has not run.\n");
  bash("-c", "HOLDFAST_TEST_SEED=7 .ci/full");
  assert.match(obstacles(), /^proof failed on /);
  bash("-c", "HOLDFAST_TEST_SEED= .ci/full");
  assert.equal(obstacles(), "proof has an open failure: HOLDFAST_TEST_SEED=7 .ci/full proof\n");
  assert.match(results("results").stdout, /^proof: open failure; 1 passed/);
  results("close", "7", "a.test.ts", "is kept");
  commit();
  assert.equal(obstacles(), "");
  write("broker.ts", "");
  commit();
  assert.match(obstacles(), /^proof ran on \w{8}, and broker.ts has changed since/);
});

test("a continued part records the time of all its runs and the first one's commit", { skip }, (context) => {
  const { write, git, commit, bash, results } = repository(context);
  write(".ci/parts", "long 1 continue_in kept; SECONDS=$((SECONDS + 610)); step x true\nshort 1 step x true");
  write(".gitignore", "kept");
  commit();
  const first = git("rev-parse", "--short=8", "HEAD");
  bash(".ci/full", "long");
  commit();
  bash(".ci/full");
  assert.match(
    results("results").stdout,
    new RegExp(`^long: .*21 min, .* ${first}, .*\nshort: .* ${git("rev-parse", "--short=8", "HEAD")}, `),
  );
  assert.equal(bash(".ci/full", "--list", "--due", "15").stdout, "short\n");
});

test("a commit in src/learn/ leaves `explorer` valid, and one in src/core/ does not", { skip }, (context) => {
  const { write, git, commit, results } = repository(context);
  const change = (path: string, text = "") => {
    write(path, text);
    commit();
  };
  const pass = (name: string) => results("record", name, results("commit", name).stdout.trim(), "", "1", "1", "0", "0");
  const obstacles = () =>
    results("obstacles")
      .stdout.match(/^(explorer|browser) .*/gm)
      ?.join("\n")
      .replace(/ on \w{8}/g, "");
  commit();
  for (const name of ["explorer", "browser"]) pass(name);
  change("CHANGELOG.md");
  assert.equal(obstacles(), undefined);
  change("src/learn/chapter.ts");
  assert.equal(obstacles(), "browser ran, and src/learn/chapter.ts has changed since.");
  change("src/core/rule.ts");
  assert.match(obstacles() ?? "", /^explorer ran, and src\/core\/rule.ts has changed since/m);

  pass("explorer");
  assert.doesNotMatch(results("select", "--due", "14").stdout, /explorer/);
  git("mv", "src/core/rule.ts", "src/learn/rule.ts");
  commit();
  assert.match(obstacles() ?? "", /^explorer ran, and src\/core\/rule.ts has changed since/m);
  pass("explorer");
  change(".ci/parts", read(".ci/parts").replace("run test explorer", "run test explorer --verbose"));
  assert.match(obstacles() ?? "", /^explorer ran, and its command has changed since/m);
});

test("a result does not count if the part's own files were not committed", { skip }, (context) => {
  const { write, commit, results } = repository(context);
  commit();
  write("src/learn/chapter.ts", "");
  assert.match(results("commit", "explorer").stdout, /^\w{8}\n$/);
  const dirty = results("commit", "browser").stdout.trim();
  results("record", "browser", dirty, "", "1", "1", "0", "0");
  assert.match(results("obstacles").stdout, /^browser ran on \w{8}-dirty, which is not a commit of this repository/m);
});
