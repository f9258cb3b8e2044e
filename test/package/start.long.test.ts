import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { networkInterfaces } from "node:os";
import { join } from "node:path";
import { after, afterEach, before, test } from "node:test";
import { until } from "../support/cluster.ts";
import { type Program, Project } from "../support/project.ts";

// Tests repeated starts and unusual environments. The package archive is installed in an empty
// project.

let project: Project;

before(() => {
  project = Project.open();
});
afterEach(() => project.endAll());
after(() => project.close());

test("npm installs the archive without a warning", () => {
  assert.doesNotMatch(project.warnings, /warn/i);
});

interface Ready {
  readonly clusterId: string;
  readonly bootstrapServers: string;
  readonly brokers: readonly { port: number }[];
  readonly console?: string;
}

async function up(options: string, environment: Readonly<Record<string, string>> = {}) {
  const program = project.start(`holdfast up --json ${options}`, environment);
  return { program, ready: JSON.parse(await program.line()) as Ready };
}

async function stop({ child, ended }: Program): Promise<void> {
  child.kill("SIGTERM");
  assert.equal(await ended, 0);
}

/** Runs a command against the cluster that `program` started. */
function runAgainst(program: Program, command: string): Promise<Program> {
  return project.run(command, { XDG_RUNTIME_DIR: join(program.scratch, "r") });
}

test("`up` rejects or warns about options that conflict with an existing data directory", async () => {
  const first = await up("-n 1 --any-port --no-console --data-dir data --topic orders:3");
  await stop(first.program);
  for (const count of [2, 3]) {
    const { stderr, ended } = await project.run(`holdfast up -n ${count} --data-dir data`);
    assert.equal(await ended, 1);
    assert.match(stderr, new RegExp(`number of brokers in the data directory .* is 1, not ${count}\\.`));
  }
  const port = first.ready.brokers[0].port;
  // The ports that follow the client port belong to the broker's other listeners.
  const twice = await project.run(`holdfast up --data-dir data --console-port ${port + 2}`);
  assert.equal(await twice.ended, 2);
  assert.match(twice.stderr, new RegExp(`Port ${port + 2} is used twice, by the console and a broker`));
  const page = port + 40;
  const { program, ready } = await up(`--data-dir data --port ${port + 1} --topic orders:6 --console-port ${page}`);
  assert.equal(ready.bootstrapServers, first.ready.bootstrapServers);
  assert.equal(ready.console, `http://127.0.0.1:${page}/`);
  for (const path of ["", "tab/"]) assert.equal((await fetch(ready.console + path)).status, 200, path);
  const [portWarning, topicWarning, ...rest] = program.stderr.trim().split("\n");
  assert.match(
    portWarning,
    new RegExp(`^--port ${port + 1} has no effect: .*/data keeps its cluster's ports, ${port}\\.`),
  );
  assert.match(
    topicWarning,
    /^Topic orders already exists with 3 partitions and replication factor 1; --topic orders:6 has no effect/,
  );
  assert.deepEqual(rest, []);
  await stop(program);
  const quiet = await up("--data-dir data --topic orders:3:1");
  assert.equal(quiet.program.stderr, "");
  await stop(quiet.program);
});

test("--ports-file never describes a cluster from an earlier run", async () => {
  const path = join(project.folder, "ports.json");
  const command = "npx holdfast up --any-port --no-console --json --ports-file ports.json";
  const first = project.start(command);
  await until("the ports file exists", 60_000, async () => existsSync(path));
  const { clusterId } = JSON.parse(readFileSync(path, "utf8")) as Ready;
  first.child.kill("SIGTERM");
  await until("the ports file is deleted", 60_000, async () => !existsSync(path));
  // Simulates a ports file that was left behind when the machine crashed.
  writeFileSync(path, JSON.stringify({ clusterId, bootstrapServers: "127.0.0.1:1" }));
  const again = project.start(command);
  await until("the ports file describes the new cluster", 60_000, async () => {
    const text = existsSync(path) ? readFileSync(path, "utf8") : "";
    return text !== "" && !text.includes(clusterId);
  });
  assert.deepEqual(JSON.parse(readFileSync(path, "utf8")), JSON.parse(await again.line()));
});

test("an unusable XDG_RUNTIME_DIR is reported but does not stop other commands from finding the cluster", async () => {
  const file = join(project.folder, "a file");
  writeFileSync(file, "");
  const unusable = ["/proc/nowhere", file, "relative"];
  for (const XDG_RUNTIME_DIR of process.platform === "linux" ? unusable : unusable.slice(1)) {
    const { program, ready } = await up("-n 1 --any-port --no-console", { XDG_RUNTIME_DIR });
    const temporary = { XDG_RUNTIME_DIR, TMPDIR: join(program.scratch, "t") };
    assert.ok(program.stderr.startsWith(`XDG_RUNTIME_DIR ${XDG_RUNTIME_DIR} cannot be used: `), program.stderr);
    assert.equal(program.stderr.trim().split("\n").length, 1);
    const env = await project.run("holdfast env", temporary);
    assert.equal(env.stdout, `export KAFKA_BROKERS=${ready.bootstrapServers}\n`);
    await stop(program);
  }
});

test("commands can control a cluster even if XDG_RUNTIME_DIR is too long for a socket path", async () => {
  const environment = { XDG_RUNTIME_DIR: join(project.folder, "long".repeat(30)) };
  const { program } = await up("-n 1 --any-port --no-console", environment);
  assert.equal(program.stderr, "");
  const fault = await project.run("holdfast fault kill 1", environment);
  assert.equal(await fault.ended, 0, fault.stderr);
  await stop(program);
});

const hasIpv6 = Object.values(networkInterfaces()).some((each) => each?.some(({ address }) => address === "::1"));
const noIpv6 = hasIpv6 ? false : "this machine has no address ::1";

test("clients get the same advertised address whether they connect to 127.0.0.1 or ::1", {
  skip: noIpv6,
}, async () => {
  const { program, ready } = await up("--any-port --no-console --topic orders:3");
  const [{ port }] = ready.brokers;
  for (const host of ["127.0.0.1", "[::1]", "localhost"]) {
    const status = await project.run(`holdfast status --json --bootstrap-server ${host}:${port}`);
    const { brokers } = JSON.parse(status.stdout) as { brokers: { host: string; port: number }[] };
    const listed = brokers.map((broker) => `${broker.host}:${broker.port}`).join();
    assert.equal(listed, ready.bootstrapServers);
  }
  if (spawnSync("kcat", ["-V"]).status === 0) {
    const kcat = await project.run(`kcat -L -b [::1]:${port} -t orders`);
    assert.match(kcat.stdout, /topic "orders" with 3 partitions/);
    assert.equal(kcat.stderr, "");
  }
  await stop(program);
});

test("a port that another program uses only on ::1 counts as taken", { skip: noIpv6 }, async () => {
  const otherServer = createServer().listen(0, "::1");
  await until("the other program is listening", 10_000, async () => otherServer.listening);
  const { port } = otherServer.address() as { port: number };
  try {
    const { program, ready } = await up(`-n 1 --no-console --port ${port}`);
    assert.notEqual(ready.brokers[0].port, port);
    assert.match(program.stderr, new RegExp(`^Port ${port} is taken; using \\d+ instead\\.\n$`));
    await stop(program);
  } finally {
    otherServer.close();
  }
});

test("commands see a broker's new state immediately after it is killed or restarted", async () => {
  const { program } = await up("--any-port --no-console");
  const kill = await runAgainst(program, "holdfast fault kill 1");
  assert.match(kill.stdout, /^Broker 1 \(process \d+\) is killed\.\n$/);
  const status = await runAgainst(program, "holdfast status");
  assert.match(status.stdout, /^Broker 1 is not in the cluster \(killed\)\. There are no topics yet\.\n/);
  for (const next of ["heal all", "partition 1 2,3", "heal all", "slow-disk 1 --ms 1"]) {
    const { stderr, ended } = await runAgainst(program, `sh -c 'holdfast fault restart 1 && holdfast fault ${next}'`);
    assert.match(stderr, /^(Using cluster .*\n){2}$/, next);
    assert.equal(await ended, 0, next);
  }
  await stop(program);
});
