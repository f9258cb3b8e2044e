import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { listed, repository, script, skip } from "./ci-fixture.ts";
import { read } from "./source.ts";

const { GATE_STAGES, SUITES } = await import(script("suites.mjs"));
const stages: string[] = GATE_STAGES;

/** Returns a function that runs `.ci/run` with programs that only log their calls, on a machine without tools. */
function gate(context: TestContext) {
  const { cwd, write, bash } = repository(context);
  const stubs = `
    need() { echo "install $2" >> calls; }
    unpack_prometheus() { need prometheus prometheus; }
    install_helm() { need helm helm; }
    use_shipped_node() { :; }
    compgen() { false; }`;
  write(".ci/common.sh", read(".ci/common.sh") + stubs);
  for (const name of ["node", "npm", "npx", ".ci/lint"])
    write(name, `#!/bin/sh\n[ "$1" = --version ] || echo ${name} "$@" >> calls`);
  write("python3", "#!/bin/sh\nexit 1");
  return (...args: string[]) => {
    write("calls", "");
    const outcome = bash(".ci/run", ...args);
    const calls = readFileSync(join(cwd, "calls"), "utf8").split("\n").filter(Boolean);
    const installed = calls.flatMap((call) => /^install (.*)/.exec(call)?.[1] ?? []);
    const commands = calls.filter((call) => !call.startsWith("install ")).map((call) => call.replace(/ 7\d$/, " 7x"));
    return { ...outcome, installed, commands };
  };
}

test("each job of the gate is in exactly one stage, and so is each file", () => {
  const jobsOf = (name: string) => listed([name]).stdout.trim().split("\n");
  const jobs = stages.map(jobsOf);
  assert.deepEqual(jobs.flat().sort(), jobsOf("gate").sort());
  const files = jobs.flatMap((own) => [...new Set(own.join(" ").match(/test\/\S+\.test\.ts/g))]);
  assert.equal(new Set(files).size, files.length);
});

test("without arguments, the gate runs every step once, and all stages in one queue", { skip }, (context) => {
  const { status, stdout, commands } = gate(context)();
  assert.deepEqual(commands, [
    "node scripts/run.mjs prepare",
    `node test/support/download-tools.ts ${stages.join(" ")}`,
    "npx --no-install biome ci --error-on-warnings",
    ".ci/lint",
    "npm test --silent --",
    `node scripts/run.mjs test ${stages.join(" ")} --minutes 7x`,
  ]);
  assert.match(stdout, /\n6 passed, 0 failed, 0 skipped\n$/);
  assert.equal(status, 0);
});

test("a stage runs only its own steps, and can save their times", { skip }, (context) => {
  const run = gate(context);
  assert.deepEqual(run("--save-times", "broker").commands.slice(3), [
    "npm test --silent -- --save-times",
    "node scripts/run.mjs test broker --save-times --minutes 7x",
  ]);
  assert.deepEqual(run("ship", "clients").commands.slice(3), [
    ".ci/lint",
    "node scripts/run.mjs test ship clients --minutes 7x",
  ]);
  const { status, stderr, installed } = run("broker", "shop");
  assert.deepEqual([status, stderr, installed], [2, "Unknown stage: shop. Available: broker clients ship.\n", []]);
});

test("a stage installs the tools that its suites need, and not the large ones of other stages", { skip }, (context) => {
  const run = gate(context);
  const packages: Record<string, string> = {
    ...{ java: "openjdk-25-jdk-headless", kafka: "maven", namespaces: "iproute2" },
    ...{ python: "python3-pip", go: "golang-go" },
  };
  const installed = Object.fromEntries(stages.map((stage) => [stage, run(stage).installed]));
  for (const { name, stage, needs = [] } of SUITES.filter((suite: { stage: string }) => suite.stage in installed))
    for (const tool of needs) assert.ok(installed[stage].includes(packages[tool] ?? tool), `${name} needs ${tool}`);
  assert.deepEqual(
    ["prometheus", "postgresql", "chromium", "podman"].map((name) => stages.filter((s) => installed[s].includes(name))),
    [["broker", "ship"], ["clients"], ["clients", "ship"], ["ship"]],
  );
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

test("the workflow has a job for each stage", () => {
  assert.ok(read(".github/workflows/ci.yml").includes(`stage: [${stages.join(", ")}]`));
});
