import assert from "node:assert/strict";
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, afterEach, before, test } from "node:test";
import { until } from "../support/cluster.ts";
import { type Program, Project, skipWithoutProc } from "../support/project.ts";
import { sample } from "../support/variants.ts";

// Tests that a cluster stops when the program that started it exits. The package archive is
// installed in an empty project.

/**
 * A program that starts the command given in its arguments and waits, as a test program in any
 * language would.
 */
const STARTER = `
const { spawn } = require("node:child_process");
const [file, ...args] = process.argv.slice(2);
spawn(file, args, { stdio: "inherit" });
setInterval(() => {}, 1000);
`;

let project: Project;

before(() => {
  project = Project.open();
  // A test command whose child process keeps running when the command is killed.
  writeFileSync(join(project.folder, "tests.sh"), "sleep 600\necho passed\n");
  writeFileSync(join(project.folder, "starter.js"), STARTER);
});
afterEach(() => project.endAll());
after(() => project.close());

const UP = "npx holdfast up --any-port --json --no-console --ports-file ports.json";
const EXEC = "npx holdfast exec -- sh tests.sh";

/**
 * Process counts at which the test kills the command during startup. Processes start in this order:
 * npx, its shell, `holdfast`, its guardian, then the brokers.
 */
const PROCESS_COUNTS = [3, 4, 7];

const TARGETS: Record<string, (program: Program) => number> = {
  npx: ({ child }) => Number(child.pid),
  "its shell": (program) => program.processes().find(({ parent }) => parent === program.child.pid)?.pid ?? 0,
  "the whole group": ({ child }) => -Number(child.pid),
};

const SIGNALS = [
  ["SIGTERM", "npx"],
  ["SIGKILL", "the whole group"],
  ["SIGKILL", "npx"],
  ["SIGTERM", "its shell"],
  ["SIGKILL", "its shell"],
  ["SIGTERM", "the whole group"],
] as const;

for (const [signal, receiver] of sample(SIGNALS, 2)) {
  const target = TARGETS[receiver];

  test(`${signal} to ${receiver} stops all processes, even while the cluster is starting`, {
    skip: skipWithoutProc,
  }, async () => {
    for (const count of PROCESS_COUNTS) {
      const program = project.start(UP);
      await program.untilProcesses(count);
      process.kill(target(program), signal);
      await program.untilGone();
    }
  });

  test(`${signal} to ${receiver} stops a running cluster and removes its ports file`, {
    skip: skipWithoutProc,
  }, async () => {
    const program = project.start(UP);
    await program.line();
    process.kill(target(program), signal);
    await program.untilGone();
    assert.equal(existsSync(join(project.folder, "ports.json")), false);
  });

  test(`${signal} to ${receiver} stops exec and all processes that its command started`, {
    skip: skipWithoutProc,
  }, async () => {
    for (const count of [5, 9]) {
      const program = project.start(EXEC);
      await program.untilProcesses(count);
      process.kill(target(program), signal);
      await program.untilGone();
      assert.doesNotMatch(program.stdout, /passed/);
    }
  });
}

test("`exec` reports a failure if it is stopped before it has run its command", { skip: skipWithoutProc }, async () => {
  const program = project.start("holdfast exec -- true");
  await program.untilProcesses(3);
  process.kill(Number(program.child.pid), "SIGTERM");
  assert.equal(await program.ended, 143);
});

for (const how of sample([
  "npx holdfast up",
  "holdfast up",
  "sh -c 'npx holdfast up --any-port --json --exit-with-parent; true'",
])) {
  test(`with --exit-with-parent, \`${how}\` exits when the program that started it is killed`, {
    skip: skipWithoutProc,
  }, async () => {
    const options = how.startsWith("sh") ? "" : " --any-port --json --exit-with-parent";
    for (const isReady of [false, true]) {
      const program = project.start(`node starter.js ${how}${options}`);
      if (isReady) await program.line();
      else await program.untilProcesses(5);
      process.kill(Number(program.child.pid), "SIGKILL");
      await program.untilGone();
    }
  });
}

test("without --exit-with-parent, a background cluster outlives its shell and runs until `holdfast stop`", {
  skip: skipWithoutProc,
}, async () => {
  const shell = project.start("sh -c 'npx holdfast up --any-port --json > cluster.json & sleep 1'");
  assert.equal(await shell.ended, 0);
  const environment = { XDG_RUNTIME_DIR: join(shell.scratch, "r") };
  let status = await project.run("npx holdfast status --json", environment);
  await until("the cluster runs", 60_000, async () => {
    status = await project.run("npx holdfast status --json", environment);
    return status.stdout !== "";
  });
  const { clusterId } = JSON.parse(status.stdout);
  const stop = await project.run(`npx holdfast stop --cluster ${clusterId.slice(0, 6)}`, environment);
  assert.equal(stop.stdout, `Stopped cluster ${clusterId} and deleted its data.\n`);
  await shell.untilGone();
  const again = await project.run("npx holdfast stop", environment);
  assert.equal(await again.ended, 2);
  assert.match(again.stderr, /^holdfast: You have no running cluster on this machine\./);
});

test("SIGTERM to npx also stops a console that npx started", { skip: skipWithoutProc }, async () => {
  const up = project.start("holdfast up --any-port --json");
  const { bootstrapServers } = JSON.parse(await up.line());
  const program = project.start(`npx holdfast console --port 0 --bootstrap-server ${bootstrapServers}`);
  await until("the console is served", 60_000, async () => /http:/.test(program.stdout + program.stderr));
  process.kill(Number(program.child.pid), "SIGTERM");
  await program.untilGone();
});
