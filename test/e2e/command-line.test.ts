import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { mkdir, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { until } from "../support/cluster.ts";
import { isGone, openUpCommand } from "../support/up-command.ts";

// Runs the commands as a shell would. Checks exit codes and standard output, and looks for leftover
// files and processes.

const { shell, scratch, holdfast, up } = await openUpCommand();

test("a session of `up`, `produce`, `consume` and `fault` leaves nothing behind once the cluster stops", async () => {
  const portsFile = join(scratch, "ports.json");
  const running = await up("--topic", "orders:3:3", "--ports-file", portsFile);
  const { ready } = running;
  assert.equal(ready.brokers.length, 3);
  assert.ok(existsSync(portsFile));
  const record = join(scratch, "holdfast", `${ready.clusterId}.json`);
  // Windows has no file modes, but its temporary folder is readable only by the user.
  if (process.platform !== "win32") assert.equal((await stat(record)).mode & 0o777, 0o600);

  const produced = await holdfast(["produce", "orders", "--key-separator", ":"], "a:one\nb:two\nc:three\n");
  assert.equal(produced.code, 0, produced.stderr);
  const killed = await holdfast(["fault", "kill", "1", "--json"]);
  assert.equal(killed.code, 0, killed.stderr);
  assert.deepEqual(JSON.parse(killed.stdout), { broker: 1, pid: ready.brokers[0].pid, state: "killed" });
  assert.ok(isGone(ready.brokers[0].pid));
  assert.equal((await holdfast(["fault", "kill", "1"])).stdout, "Broker 1 is already down (killed).\n");
  assert.match((await holdfast(["status"])).stdout, /^Start it with `holdfast fault restart 1`\.$/m);
  assert.deepEqual([(await holdfast(["status"])).code, (await holdfast(["status", "--check"])).code], [0, 1]);
  assert.match((await holdfast(["doctor"])).stdout, /^no {2}broker-missing: Broker 1 is not in the cluster/m);
  assert.equal((await holdfast(["produce", "orders", "four"])).code, 0);
  const consumed = await holdfast(["consume", "orders", "--from-beginning"]);
  assert.deepEqual(consumed.stdout.trim().split("\n").sort(), ["four", "one", "three", "two"]);

  const status = await holdfast(["status", "--json"]);
  assert.equal(JSON.parse(status.stdout).clusterId, ready.clusterId);
  assert.equal((await holdfast(["fault", "restart", "1"])).code, 0);
  await until(
    "the cluster is healthy again",
    60_000,
    async () => JSON.parse((await holdfast(["status", "--json"])).stdout).healthy,
  );
  assert.equal((await holdfast(["status", "--check"])).code, 0);

  assert.equal((await holdfast(["env"])).stdout, `export KAFKA_BROKERS=${ready.bootstrapServers}\n`);

  const { code, stdout } = await shell.stop(running);
  assert.equal(code, 0);
  assert.equal(stdout.trim().split("\n").length, 1, "exactly one line on standard output");
  assert.ok(ready.brokers.every((broker) => isGone(broker.pid)));
  assert.ok(!existsSync(ready.brokers[0].dataDir), "temporary data is deleted");
  assert.ok(!existsSync(record));
});

test("`exec` runs a command against a dedicated cluster and returns the command's exit code", async () => {
  const script = "process.stdout.write(process.env.KAFKA_BROKERS); process.exit(7)";
  const { code, stdout, stderr } = await holdfast(["exec", "--brokers", "1", "--", process.execPath, "-e", script]);
  assert.equal(code, 7, stderr);
  assert.match(stdout, /^127\.0\.0\.1:\d+$/);
});

for (const [what, args, code, message] of [
  ["an unknown command", ["launch"], 2, /unknown command 'launch'/],
  ["`start`, which is called `up`", ["start"], 2, /unknown command 'start'\n\(Did you mean up\?\)/],
  ["an unknown option", ["up", "--warp"], 2, /unknown option '--warp'/],
  ["no running cluster", ["status"], 2, /no running cluster/],
  [
    "a cluster of a test",
    ["time", "advance", "1d", "--bootstrap-server", "localhost:1"],
    2,
    /call its methods instead/,
  ],
  ["no broker at the address", ["status", "--bootstrap-server", "127.0.0.1:1"], 1, /No broker is responding/],
] as const) {
  test(`${what} results in exit code ${code} and a clear error`, async () => {
    const outcome = await holdfast(args);
    assert.equal(outcome.code, code, outcome.stderr);
    assert.match(outcome.stderr, message);
    assert.equal(outcome.stdout, "");
    assert.doesNotMatch(outcome.stderr, /\n\s+at /, "no stack trace");
  });
}

test("a data directory is rejected if it is a file or contains unrelated files", async () => {
  const file = join(scratch, "a-file");
  await writeFile(file, "");
  const notADirectory = await holdfast(["up", "--any-port", "--data-dir", file]);
  assert.equal(notADirectory.code, 1);
  assert.match(notADirectory.stderr, /a-file cannot be used/);
  const foreign = join(scratch, "foreign");
  await mkdir(foreign);
  await writeFile(join(foreign, "thesis.txt"), "");
  const rejected = await holdfast(["up", "--any-port", "--data-dir", foreign]);
  assert.equal(rejected.code, 1);
  assert.match(rejected.stderr, /contains files that do not belong to Holdfast/);
  assert.ok(existsSync(join(foreign, "thesis.txt")));
});

test("the command line prints its help, version and completion scripts", async () => {
  const help = await holdfast(["--help"]);
  assert.equal(help.code, 0);
  for (const command of ["up", "serve", "topic", "produce", "consume", "status", "fault", "exec"]) {
    assert.match(help.stdout, new RegExp(`^  ${command}\\b`, "m"));
  }
  assert.match((await holdfast(["--version"])).stdout, /^\d+\.\d+\.\d+\n$/);
  assert.match((await holdfast(["completion", "bash"])).stdout, /complete -o default -F _holdfast holdfast/);
});
