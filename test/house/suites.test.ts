import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { appendFileSync, cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { pathToFileURL } from "node:url";
import { filesBelow, read, root } from "./source.js";

const script = (name: string) => pathToFileURL(join(root, "scripts", name)).href;
const { SUITES, isLong, ownerOf, productsOf } = await import(script("suites.mjs"));
const { changedPaths, hasVariants, isNamed, suitesCovering } = await import(script("test-plan.mjs"));
const { PARTS, testingDocument } = await import(script("parts.mjs"));
const parts: { name: string; minutes: number; command: string }[] = PARTS;
const files = ["src", "test"].flatMap((folder) => filesBelow(folder, /\.test\.ts$/));
const skip = process.platform !== "linux" && "the scripts in .ci/ need Linux";

function listed(args: string[], seed = ""): { status: number | null; stdout: string; stderr: string } {
  const program = `import("${script("run-tests.mjs")}").then((m) => m.runTests(${JSON.stringify(["--list", ...args])}))`;
  const env = { ...process.env, HOLDFAST_TEST_SEED: seed };
  return spawnSync(process.execPath, ["-e", program], { env, encoding: "utf8" });
}

/** Creates a repository with the scripts of `.ci/`, in which nothing is installed. */
function repository(context: TestContext) {
  const cwd = mkdtempSync(join(tmpdir(), "holdfast-ci-"));
  context.after(() => rmSync(cwd, { recursive: true, force: true }));
  for (const path of [
    ".ci",
    "scripts/parts.mjs",
    "scripts/searches.mjs",
    "scripts/seeds.mjs",
    "docs/development/testing.md",
  ])
    cpSync(join(root, path), join(cwd, path), { recursive: true });
  appendFileSync(join(cwd, ".ci/common.sh"), "set_up() { :; }; use_shipped_node() { :; }");
  const write = (path: string, text: string) => writeFileSync(join(cwd, path), text, { mode: 0o755 });
  const git = (...args: string[]) =>
    String(execFileSync("git", ["-c", "user.name=a", "-c", "user.email=a@example.com", ...args], { cwd })).trim();
  const commit = () => {
    git("add", ".");
    git("commit", "--quiet", "--no-gpg-sign", "--message", "x");
  };
  const env = { ...process.env, PATH: `${cwd}:${process.env.PATH}` };
  const bash = (...args: string[]) => spawnSync("bash", args, { cwd, env, encoding: "utf8" });
  const results = (...args: string[]) =>
    spawnSync(process.execPath, ["scripts/parts.mjs", ...args], { cwd, encoding: "utf8" });
  const page = () => readFileSync(join(cwd, "docs/development/testing.md"), "utf8");
  write(".ci/results.json", "{}");
  write(".ci/searches.jsonl", "");
  git("init", "--quiet", "--initial-branch=main");
  return { cwd, write, git, commit, bash, results, page };
}

test("the gate plans every file, and the long ones last, in an order that its seed repeats", () => {
  const plan = (seed?: string): string[] => listed(["gate"], seed).stdout.match(/\S+\.test\.ts/g) ?? [];
  const planned = plan();
  assert.deepEqual(files.filter((file) => !planned.includes(file) && ownerOf(file)?.stage !== "quick").sort(), [
    "test/browser/sign-in/keycloak.test.ts",
    "test/image/dockerfile.test.ts",
    "test/kubernetes/pods.test.ts",
    "test/release/rehearsal.test.ts",
    "test/sim/explorer/large.slow.test.ts",
    "test/sim/explorer/mutants.slow.test.ts",
  ]);
  assert.ok(planned.slice(planned.findIndex(isLong)).every(isLong));
  assert.notDeepEqual(plan(), planned);
  assert.deepEqual(plan("7"), plan("7"));
});

test("the gate stops at a failed step, and ends with the counts", { skip }, (context) => {
  const { write, bash } = repository(context);
  for (const lint of ["npx", ".ci/lint"]) write(lint, "#!/bin/sh\n");
  write("npm", "#!/bin/sh\necho 5 passed, 2 failed, 1 skipped; exit 1");
  const { status, stdout } = bash(".ci/run");
  assert.equal(status, 1);
  assert.match(stdout, /\nFAILED: npm test.*\n7 passed, 2 failed, 1 skipped\n$/);
  assert.doesNotMatch(stdout, /other suites/);
});

test("invalid arguments of `npm test` are named", () => {
  assert.equal(listed(["--minutes", "soon"]).stderr, "--minutes is soon, but must be a whole number.\n");
  assert.match(listed(["--chnaged"]).stderr, /^Unknown option: --chnaged. Available: --all, --changed/);
  assert.equal(listed(["sedes"]).status, 2);
});

test("--changed finds committed, edited and new files", (context) => {
  const { cwd, write, git, commit } = repository(context);
  commit();
  git("switch", "--quiet", "--create", "branch");
  write("committed", "");
  commit();
  write(".ci/parts", "");
  write("new", "");
  assert.deepEqual(changedPaths(cwd), [".ci/parts", "committed", "new"]);
});

test("--changed runs the suites that cover a path: changed files first, and then the shortest", async () => {
  const paths = ["src/sim/world.ts", "test/browser/looks.ts", "test/e2e/up.slow.test.ts", "CHANGELOG.md", "new/folder"];
  assert.deepEqual(paths.map(suitesCovering), [["sim", "seeds"], ["browser"], ["e2e-slow"], [], ["gate"]]);
  const { shortestFirst } = await import(script("test-queue.mjs"));
  const [changed, long, short] = ["test/package/first-hour.test.ts", "test/package/package.test.ts", "untimed"].map(
    (name) => ({ name }),
  );
  assert.deepEqual(shortestFirst([long, short, changed], [changed.name]), [changed, short, long]);
});

test("--changed selects some suites for each folder of the product, and not the whole gate", () => {
  const names = new Set(
    filesBelow("src", /\.ts$/)
      .filter((path) => path !== "src/index.ts")
      .flatMap(suitesCovering),
  );
  assert.ok(!names.has("gate"));
  for (const name of names)
    assert.ok(
      SUITES.some((suite: object) => isNamed(suite, [name])),
      `${name} is no suite`,
    );
});

test("a simulator test needs no bundle, and a test of real brokers no pages", () => {
  assert.deepEqual(["test/sim/a.test.ts", "test/e2e/serve.test.ts"].map(productsOf), [[], ["bundles"]]);
  assert.ok(productsOf("test/browser/a.test.ts").includes("pages"));
});

test("every path in a suite selects a test file", () => {
  const paths: string[] = SUITES.flatMap(({ owns = [], repeats = [] }) => [...owns, ...repeats]);
  assert.deepEqual(
    paths.filter((path) => !files.some((file) => file.startsWith(path))),
    [],
  );
});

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

test("the docs describe each part, and have its latest result (if not, run `node scripts/parts.mjs`)", () => {
  const page = read("docs/development/testing.md");
  for (const { name } of parts) assert.ok(page.split("### Results")[0].includes(`\`${name}\``), `${name} is missing`);
  assert.equal(page, testingDocument());
});

test("`.ci/full` records each part's result, and --due chooses those that passed longest ago", { skip }, (context) => {
  const { write, git, commit, bash, page } = repository(context);
  write(
    ".ci/parts",
    "seeds 1 step x true\nolder 1 step x echo 3 passed, 0 failed\nbroken 5 search step x false\nnew 9 :",
  );
  commit();
  const ran = bash(".ci/full", "older", "undo-seeds", "broken");
  assert.equal(ran.status, 1);
  assert.match(ran.stdout, /\n4 passed, 1 failed, 0 skipped\n$/);
  const id = git("rev-parse", "--short=8", "HEAD");
  assert.match(page(), new RegExp(`older.* 3 passed, 0 failed.* ${id} . v\\d.*\n.*broken.*failed:.*\n.*new.*not run`));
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

test("a part that is missing, has failed, is old or has an open failure is an obstacle to a release", {
  skip,
}, (context) => {
  const { write, commit, bash, results, page } = repository(context);
  write(".ci/parts", "proof 1 round step x sh -c 'test $HOLDFAST_TEST_SEED != 7'");
  write("a.test.ts", 'test("a record is kept")');
  commit();
  const obstacles = () => results("obstacles").stdout;
  assert.equal(obstacles(), "proof has not run.\n");
  bash("-c", "HOLDFAST_TEST_SEED=7 .ci/full");
  assert.match(obstacles(), /^proof failed on /);
  bash("-c", "HOLDFAST_TEST_SEED= .ci/full");
  assert.equal(obstacles(), "proof has an open failure: HOLDFAST_TEST_SEED=7 .ci/full proof\n");
  assert.match(page(), /`proof`.*open failure.* 1 passed/);
  results("close", "7", "a.test.ts", "is kept");
  commit();
  assert.equal(obstacles(), "");
  write("broker.ts", "");
  commit();
  assert.match(obstacles(), /^proof ran on \w{8}, which is not the code of this commit/);
});

test("a continued part records the time of all its runs and the first one's commit", { skip }, (context) => {
  const { write, git, commit, bash, page } = repository(context);
  write(".ci/parts", "long 1 continue_in kept; SECONDS=$((SECONDS + 610)); step x true\nshort 1 step x true");
  commit();
  const first = git("rev-parse", "--short=8", "HEAD");
  bash(".ci/full", "long");
  commit();
  bash(".ci/full");
  assert.match(
    page(),
    new RegExp(`long. . 1 . 21 .* ${first} .*\n.*short.* ${git("rev-parse", "--short=8", "HEAD")} `),
  );
  assert.equal(bash(".ci/full", "--list", "--due", "15").stdout, "short\n");
});
