import assert from "node:assert/strict";
import { test } from "node:test";
import { listed, repository, script } from "./ci-fixture.ts";
import { filesBelow } from "./source.ts";

const { SUITES, isLong, ownerOf, productsOf } = await import(script("suites.mjs"));
const { changedPaths, pathsToFormat } = await import(script("changed-paths.mjs"));
const { isNamed, suitesCovering } = await import(script("test-plan.mjs"));
const files = ["src", "test"].flatMap((folder) => filesBelow(folder, /\.test\.ts$/));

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
    "test/sim/quorum-explorer/large.slow.test.ts",
  ]);
  assert.ok(planned.slice(planned.findIndex(isLong)).every(isLong));
  assert.notDeepEqual(plan(), planned);
  assert.deepEqual(plan("7"), plan("7"));
});

test("each slow file of the gate has a recorded time (if not, run `npm test -- FILE --save-times`)", async () => {
  const { TIMES } = await import(script("test-times.mjs"));
  const planned: string[] = listed(["gate"]).stdout.match(/\S+\.test\.ts/g) ?? [];
  assert.deepEqual(
    planned.filter((file) => ownerOf(file)?.stage !== "quick" && typeof TIMES[file]?.cpu !== "number"),
    [],
  );
});

test("invalid arguments of `npm test` are named", () => {
  assert.equal(listed(["--minutes", "soon"]).stderr, "--minutes is soon, but must be a whole number.\n");
  assert.match(listed(["--chnaged"]).stderr, /^Unknown option: --chnaged. Available: --all, --changed/);
  assert.equal(listed(["sedes"]).status, 2);
});

test("--changed finds committed, edited and new files, but no stray ones", (context) => {
  const { cwd, write, git, commit } = repository(context);
  commit();
  git("switch", "--quiet", "--create", "branch");
  write("committed", "");
  commit();
  write(".ci/parts", "");
  write("scripts/new", "");
  write("stray.txt", "");
  assert.deepEqual(changedPaths(cwd), [".ci/parts", "committed", "scripts/new"]);
});

test("formatting reads the changed files, or all if its rules have changed or main is missing", (context) => {
  const { cwd, write, git, commit } = repository(context);
  commit();
  git("rm", "--quiet", "scripts/seeds.mjs");
  write("scripts/größe.mjs", "");
  assert.deepEqual(pathsToFormat(cwd), ["scripts/größe.mjs"]);
  write("biome.json", "{}");
  git("add", "biome.json");
  assert.deepEqual(pathsToFormat(cwd), ["."]);
  commit();
  git("branch", "--move", "trunk");
  assert.deepEqual(pathsToFormat(cwd), ["."]);
});

test("--changed runs the suites that cover a path: changed files first, and then the shortest", async () => {
  const paths = ["src/sim/world.ts", "test/browser/looks.ts", "test/e2e/up.slow.test.ts", "CHANGELOG.md", "new/folder"];
  assert.deepEqual(paths.map(suitesCovering), [["sim", "seeds"], ["browser"], ["e2e-slow"], [], ["gate"]]);
  const { shortestFirst } = await import(script("test-queue.mjs"));
  const [changed, short, untimed] = ["test/package/first-hour.test.ts", "test/chart/chart.test.ts", "new"].map(
    (name) => ({ name }),
  );
  assert.deepEqual(shortestFirst([untimed, short, changed], [changed.name]), [changed, short, untimed]);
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
  assert.deepEqual(productsOf("test/e2e/command-line.topic.test.ts"), ["bundles"]);
  assert.ok(productsOf("test/browser/a.test.ts").includes("pages"));
});

test("every path in a suite selects a test file", () => {
  const paths: string[] = SUITES.flatMap(({ owns = [], repeats = [] }) => [...owns, ...repeats]);
  assert.deepEqual(
    paths.filter((path) => !files.some((file) => file.startsWith(path))),
    [],
  );
});

test("--save-times records wall and processor time, but only of files that pass as the gate runs them", async () => {
  const { updatedTimes } = await import(script("test-times.mjs"));
  const [slow, quick, failed, ended, onKafka] = files;
  const outcome = (name: string, job = {}, result = {}) => ({
    job: { name, environment: {}, ...job },
    ...{ events: [{ kind: "pass" }], ms: 2100, cpuMs: 900, ...result },
  });
  const earlier = { wall: 9, cpu: 8 };
  const times = updatedTimes({ [failed]: earlier, [quick]: earlier, "test/deleted.test.ts": earlier }, [
    outcome(slow),
    outcome(quick, { isQuick: true }),
    outcome(failed, {}, { events: [{ kind: "fail" }] }),
    outcome(ended, {}, { isSkipped: true }),
    outcome(onKafka, { environment: { HOLDFAST_TEST_ENGINE: "kafka" } }),
  ]);
  assert.deepEqual(times, { [slow]: { wall: 2, cpu: 1 }, [failed]: earlier });
  assert.match(listed(["--save-times", "--variants"]).stderr, /cannot be combined with all variants/);
});
