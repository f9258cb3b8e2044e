import assert from "node:assert/strict";
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { pathToFileURL } from "node:url";
import { until } from "../support/cluster.ts";
import { Program, skipWithoutProc } from "../support/project.ts";
import { sample, unlessAllVariants } from "../support/variants.ts";
import { guideExamplesFor } from "./guide-examples.ts";
import { REVALIDATE, ROUND_TRIP_COMMAND, root, run, skipReason, Workplace } from "./newcomer.ts";

// Tests what the README and the guides promise to new users. These users are not root, have a read-only home
// directory, work in a path with spaces and non-Latin characters, and need the network only to install the package.
//
// Installing and building take most of the time, so the tests share one clone and depend on their
// order.

let place: Workplace;
let clone = "";
/** A project with the package installed as the guide describes. */
let project = "";

before(() => {
  place = new Workplace();
  clone = place.clone("holdfast");
});
after(() => place.remove());

/** Returns the code blocks in `language` that appear under `heading` in `document`. */
function examples(document: string, heading: string, language = "js"): string[] {
  const [, section = ""] = readFileSync(join(root, document), "utf8").split(`\n## ${heading}\n`);
  const blocks = section.split("\n## ")[0].matchAll(new RegExp(`^\`\`\`${language}\\n([\\s\\S]*?)^\`\`\``, "gm"));
  return [...blocks].map(([, code]) => code);
}

/**
 * Starts a command in the clone and sends it Ctrl-C as soon as `isBusy` returns true. Returns the
 * output of `git status` after all of the command's processes have exited.
 */
async function gitStatusAfterInterrupting(command: string, isBusy: (program: Program) => boolean): Promise<string> {
  const program = new Program(clone, command, {});
  try {
    await until(`${command} is busy`, 300_000, async () => isBusy(program) || program.child.exitCode !== null);
    assert.equal(program.child.exitCode, null, `${command} ended by itself: ${program.stdout}${program.stderr}`);
    process.kill(-Number(program.child.pid), "SIGINT");
    await until(`all processes of ${command} end`, 60_000, async () => program.processes().length === 0);
  } finally {
    program.discard();
  }
  // The clone may belong to the new user.
  return run(clone, "git", "-c", "safe.directory=*", "status", "--porcelain");
}

test("the tests run as a non-root user with a read-only home directory and no network", {
  skip: skipReason ?? false,
}, () => {
  const program = `
    const { accessSync, constants } = require("node:fs");
    let home = "writable";
    try { accessSync(process.env.HOME, constants.W_OK); } catch { home = "read-only"; }
    console.log(process.getuid() === 0, home, Object.keys(require("node:os").networkInterfaces()).join());`;
  const at = place.project("surroundings");
  const printed = place.asNewcomer(at, ["node", "--input-type=commonjs", "-e", program]);
  assert.equal(printed, "false read-only lo\n");
});

test("`npm ci` in a clone installs the dependencies without building", () => {
  run(clone, "npm", "ci");
  assert.ok(!existsSync(join(clone, "dist")));
});

test("npm start in a clone installs, builds and starts a cluster", () => {
  for (const folder of ["node_modules", "dist"]) rmSync(join(clone, folder), { recursive: true, force: true });
  const start = `
      rm -f ports.json
      npm start -- --any-port --json --ports-file ports.json > start.log 2>&1 &
      until [ -s ports.json ]; do kill -0 $! || { cat start.log; exit 1; }; sleep 0.2; done
      cat ports.json
      kill $!; wait $!; exit 0`;
  const cluster = JSON.parse(place.asNewcomer(clone, ["sh", "-c", start], true));
  assert.equal(cluster.brokers.length, 3);
  for (const unneeded of ["node_modules/@biomejs/biome", "node_modules/playwright", "dist/declarations", "dist/types"])
    assert.ok(!existsSync(join(clone, unneeded)), unneeded);
});

test("an interrupted `npm pack` leaves the working tree clean", {
  skip: skipWithoutProc || unlessAllVariants,
}, async () => {
  rmSync(join(clone, "dist", "tab"), { recursive: true });
  const isBuilding = (program: Program) => program.stderr.includes("Building");
  assert.equal(await gitStatusAfterInterrupting("npm pack", isBuilding), "");
});

test("`npm pack` builds missing parts and produces an archive that installs as the guide describes", () => {
  rmSync(join(clone, "dist", "tab"), { recursive: true, force: true });
  project = place.project("your-project");
  const [commands] = examples("docs/guide/install.md", "In your own project", "sh");
  run(place.folder, "sh", "-e", "-c", commands.replace("holdfast up", "holdfast --version"));
  for (const part of ["tab", "types/index.d.ts", "cjs/index.d.cts"])
    assert.ok(existsSync(join(project, "node_modules", "holdfast", "dist", part)), part);
  run(project, "npm", "install", "--ignore-scripts", REVALIDATE, "kafkajs@2", "vitest@4", "jest@30");
});

test("the package runs a cluster in a user's project", () => {
  assert.equal(place.asNewcomer(project, ["npx", ...ROUND_TRIP_COMMAND]), "hello\n");
});

test("a cluster runs in the background, as the CI guide describes", () => {
  const [start, stop] = examples("docs/guide/ci.md", "In the background", "sh");
  const client = "echo hello | npx holdfast produce orders && npx holdfast consume orders --from-beginning";
  const commands = `rm -f ports.json\n${start}${client}\n${stop}`;
  assert.match(place.asNewcomer(project, ["sh", "-e", "-c", commands]), /^hello$/m);
});

test("the example tests pass in ES modules, in CommonJS and with mocked time", () => {
  const [embedded] = examples("docs/guide/getting-started.md", "In a test");
  place.asNewcomer(project, ["node", "--input-type=module", "-e", embedded]);
  const vitest = createTestProject("vitest", "module", FAKE_TIMERS_VITEST);
  const printed = place.asNewcomer(vitest, ["npx", "vitest", "run", "--no-color", TIMEOUT_OPTION]);
  assert.match(printed, /Tests +3 passed/);
  const jest = createTestProject("jest", "commonjs", FAKE_TIMERS_JEST);
  place.asNewcomer(jest, ["npx", "jest", "--ci", TIMEOUT_OPTION]);
  const own = join(project, "node.test.js");
  writeFileSync(own, FAKE_TIMERS_NODE);
  place.asNewcomer(project, ["node", "--test", own]);
});

test("Jest's sandbox for ES modules can import two entry points at once", () => {
  const at = join(project, "jest-modules");
  mkdirSync(at);
  writeFileSync(join(at, "package.json"), "{}");
  const program = `test("imports", async () => {
    const [, hooks] = await Promise.all([import("holdfast"), import("holdfast/jest")]);
    expect(Object.keys(hooks)).toEqual(Object.keys(await import("${join(project, "node_modules/holdfast/dist/lib/jest.js")}")));
  });`;
  writeFileSync(join(at, "imports.test.mjs"), program);
  const command = `NODE_OPTIONS=--experimental-vm-modules npx jest --ci ${TIMEOUT_OPTION} 2>&1`;
  assert.match(place.asNewcomer(at, ["sh", "-c", command]), /Tests:? +1 passed/);
});

for (const [runner, ...options] of sample([
  ["vitest", "run", "--no-color", "--hookTimeout=60000"],
  ["jest", "--ci"],
] as const)) {
  test(`the guides' examples for skipped time, snapshots and records pass in ${runner}`, () => {
    const at = join(project, `guides-${runner}`);
    mkdirSync(at);
    writeFileSync(join(at, "package.json"), JSON.stringify({ type: runner === "vitest" ? "module" : "commonjs" }));
    writeFileSync(join(at, "guides.test.js"), guideExamplesFor(runner));
    // Jest prints its results to standard error.
    const command = `npx ${runner} ${options.join(" ")} ${TIMEOUT_OPTION} 2>&1`;
    assert.match(place.asNewcomer(at, ["sh", "-c", command]), /Tests:? +6 passed/);
  });
}

test("`npm ci` installs an archive that is committed to a project, as the CI guide describes", {
  skip: unlessAllVariants,
}, () => {
  const at = place.project("team-project");
  const [commands] = examples("docs/guide/ci.md", "Install", "sh");
  run(place.folder, "sh", "-e", "-c", commands.replaceAll("your-project", "team-project"));
  run(at, "npm", "ci", "--ignore-scripts");
  assert.equal(place.asNewcomer(at, ["npx", ...ROUND_TRIP_COMMAND]), "hello\n");
});

test("an interrupted test run leaves the working tree clean", { skip: skipWithoutProc }, async () => {
  const runsCluster = (program: Program) => program.files().some((name) => name.includes("cluster-"));
  assert.equal(await gitStatusAfterInterrupting("npm test -- e2e", runsCluster), "");
});

test("npm builds the package when it installs from a git URL", {
  skip: unlessAllVariants,
}, () => {
  const at = place.project("from git");
  run(at, "npm", "install", `git+${pathToFileURL(place.clone("repository"))}`);
  assert.equal(run(at, "npx", ...ROUND_TRIP_COMMAND), "hello\n");
});

/** Per-test timeout, long enough for a busy machine. */
const TIMEOUT_OPTION = "--testTimeout=60000";

/**
 * Creates a folder for a test runner, containing the recipe's configuration and tests plus one
 * additional test.
 */
function createTestProject(runner: "vitest" | "jest", type: string, more: string): string {
  const at = join(project, runner);
  mkdirSync(at);
  writeFileSync(join(at, "package.json"), JSON.stringify({ private: true, type }));
  const [config, recipe] = examples("docs/guide/recipes.md", runner === "vitest" ? "Vitest" : "Jest");
  writeFileSync(join(at, `${runner}.config.js`), config);
  writeFileSync(join(at, "orders.test.js"), recipe);
  writeFileSync(join(at, "time.test.js"), more);
  return at;
}

const FAKE_TIMERS_VITEST = `
import { Kafka } from "kafkajs";
import { expect, test as base, vi } from "vitest";
import { holdfast } from "holdfast/vitest";
const test = base.extend({ cluster: holdfast({ brokers: 3 }) });
test("records are acknowledged while timers are mocked", async ({ cluster }) => {
  const producer = new Kafka({ brokers: cluster.brokerList, logLevel: 0 }).producer();
  await producer.connect();
  await producer.send({ topic: "orders", messages: [{ value: "before" }] });
  vi.useFakeTimers({ now: new Date("2020-02-08") });
  const [sent] = await producer.send({ topic: "orders", messages: [{ value: "during" }] });
  expect(sent.baseOffset).toBe("1");
  vi.useRealTimers();
  await producer.disconnect();
}, 60_000);
`;

const FAKE_TIMERS_JEST = `
const { Kafka } = require("kafkajs");
const { useHoldfast } = require("holdfast/jest");
const cluster = useHoldfast({ brokers: 3 });
test("records are acknowledged while timers are mocked", async () => {
  const producer = new Kafka({ brokers: cluster().brokerList, logLevel: 0 }).producer();
  await producer.connect();
  await producer.send({ topic: "orders", messages: [{ value: "before" }] });
  jest.useFakeTimers({ now: new Date("2020-02-08") });
  const [sent] = await producer.send({ topic: "orders", messages: [{ value: "during" }] });
  expect(sent.baseOffset).toBe("1");
  jest.useRealTimers();
  await producer.disconnect();
}, 60_000);
`;

const FAKE_TIMERS_NODE = `
import { test } from "node:test";
import { Holdfast } from "holdfast";
import { Kafka } from "kafkajs";
test("records are acknowledged while timers are mocked", async (context) => {
  const cluster = await Holdfast.start({ topics: ["orders:1:3"] });
  const producer = new Kafka({ brokers: cluster.brokerList, logLevel: 0 }).producer();
  await producer.connect();
  context.mock.timers.enable();
  await producer.send({ topic: "orders", messages: [{ value: "during" }] });
  context.mock.timers.reset();
  await producer.disconnect();
  await cluster.stop();
});
`;
