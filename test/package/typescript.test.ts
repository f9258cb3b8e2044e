import assert from "node:assert/strict";
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { filesBelow, read, root } from "../house/source.ts";
import { Project } from "../support/project.ts";
import { typeScriptTools } from "../support/typescript-tools.ts";

// Runs the guides' TypeScript, and waits that fail, in a project that has the package and real test runners.

/** Their examples are parts of files that the build compiles; test/house/docs.test.ts compares them. */
const EXCERPTS = ["docs/development/chapters.md", "docs/development/simulator.md"];

const blocks = ["README.md", "CONTRIBUTING.md", ...filesBelow("docs", /\.md$/)]
  .filter((page) => !EXCERPTS.includes(page))
  .flatMap((page) =>
    [...read(page).matchAll(/^ *```(?:ts|typescript)\n([\s\S]*?)^ *```$/gm)].map(([, code], index) => ({
      name: `${page.replace(/\W/g, "-")}-${index + 1}.ts`,
      code,
    })),
  );

let project: Project;

before(async () => {
  const tools = await typeScriptTools();
  project = Project.open();
  const link = (name: string): void => {
    const target = join(project.folder, "node_modules", name);
    if (!existsSync(target)) symlinkSync(join(tools, name), target, "junction");
    else if (name.startsWith("@")) for (const each of readdirSync(join(tools, name))) link(`${name}/${each}`);
  };
  for (const name of ["vitest", "jest", "kafkajs", "rxjs", "reflect-metadata", "@nestjs", "@platformatic", "@types"])
    link(name);
  cpSync(join(root, "examples", "vitest"), join(project.folder, "example"), { recursive: true });
  for (const { name, code } of blocks) write(`example/guides/${name}`, code);
});
after(() => project?.close());

function write(path: string, text: string): void {
  mkdirSync(join(project.folder, path, ".."), { recursive: true });
  writeFileSync(join(project.folder, path), text);
}

/** Runs a command, and returns its output. */
async function run(command: string, exitCode = 0): Promise<string> {
  const program = await project.run(command);
  const code = await program.closed;
  assert.equal(code, exitCode, program.stdout + program.stderr);
  return program.stdout + program.stderr;
}

const VITEST = "node node_modules/vitest/vitest.mjs run --root";
const TSC = `node "${join(root, "node_modules", "typescript", "bin", "tsc")}" --project`;

test("the example project and every TypeScript block of the docs compile under `strict`", async () => {
  assert.ok(blocks.length >= 9);
  await run(`${TSC} example`);
});

for (const name of ["billing", "nest", "platformatic"]) {
  test(`the example ${name}.test.ts passes`, async () => {
    assert.match(await run(`${VITEST} example ${name}.test.ts`), /Tests +1 passed/);
  });
}

test("the example's test fails if the service loses an order", async () => {
  cpSync(join(project.folder, "example"), join(project.folder, "faulty"), { recursive: true });
  const service = readFileSync(join(project.folder, "faulty", "billing.ts"), "utf8");
  write("faulty/billing.ts", service.replace("await producer.send", "if (order.id !== 60) await producer.send"));
  assert.match(await run(`${VITEST} faulty billing.test.ts`, 1), /^- +60,$/m);
});

/** Tests for both runners. The first hook lasts as long as its test's limit, which must not count against that test. */
const FAILING_TESTS = `
let cluster;
const pause = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
beforeAll(async () => {
  cluster = await Holdfast.start({ brokers: 1, topics: ["orders"] });
  await cluster.produce("orders", [{ key: "alice", value: "tea" }]);
}, 60_000);
afterAll(() => cluster.stop());
describe("after a slow hook", () => {
  beforeEach(() => pause(8000), 60_000);
  test("passes", async () => {
    const later = pause(300).then(() => cluster.produce("later", ["cake"]));
    await Promise.all([cluster.waitFor("record", { topic: "later" }), later]);
  }, 8000);
});
describe("after earlier work", () => {
  beforeEach(() => pause(100));
  test("runs out of time", async () => {
    await pause(3000);
    await cluster.waitFor("record", { topic: "orders", where: () => false }, 600_000);
  }, 13_000);
});
test("shows a record", async () => expect(await cluster.records("orders")).toEqual([]), 60_000);
`;

for (const [runner, command, imports] of [
  ["Vitest", `${VITEST} Vitest --globals`, 'import { Holdfast } from "holdfast";'],
  ["Jest", "node node_modules/jest/bin/jest.js --rootDir Jest", 'const { Holdfast } = require("holdfast");'],
]) {
  test(`${runner} prints the message of a wait that runs out of time, and records as text`, async () => {
    write(`${runner}/waits.test.js`, imports + FAILING_TESTS);
    const output = await run(command, 1);
    assert.match(output, /2 failed(,| \|) 1 passed/);
    assert.match(output, /No matching record arrived in orders within \d+ ms \(the test was about to time out\)/);
    assert.match(output, /- orders-0@0 key=alice value=tea/);
    assert.match(output, /\+ +"value": "tea"/);
  });
}

const HOOK_TIMEOUT = 90_000;
const JEST_SETUP = "--globalSetup holdfast/jest --globalTeardown holdfast/jest/teardown";

for (const [runner, command, passed] of [
  ["Vitest", `${VITEST} order/Vitest vitest.spec`, /Tests +4 passed/],
  [
    "Jest",
    `node node_modules/jest/bin/jest.js --rootDir order/Jest ${JEST_SETUP} --testTimeout ${HOOK_TIMEOUT} --testRegex jest.spec`,
    /Tests: +2 passed/,
  ],
  ["node", "env -u NODE_TEST_CONTEXT node --test --test-reporter=tap order/node/node.spec.mjs", /^# pass 2$/m],
] as const) {
  test(`under ${runner}, the user's hooks open and close clients while the cluster is there`, async () => {
    cpSync(join(root, "test", "package", "hook-order"), join(project.folder, "order", runner), { recursive: true });
    const config = { globalSetup: ["holdfast/vitest"], testTimeout: HOOK_TIMEOUT, hookTimeout: HOOK_TIMEOUT };
    write(`order/${runner}/vitest.config.mjs`, `export default ${JSON.stringify({ test: config })};`);
    assert.match(await run(command), passed);
  });
}
