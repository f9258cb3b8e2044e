import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { existsSync } from "node:fs";
import { cp, mkdir, readFile, writeFile } from "node:fs/promises";
import { createServer } from "node:net";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { engine, until } from "../support/cluster.ts";
import { MAIN } from "../support/main-process.ts";
import { isGone, openUpCommand, type ReadyLine } from "../support/up-command.ts";
import { unlessOnWindows } from "../support/windows.ts";

// Tests `holdfast up` where it meets another run: its data, its ports and its leftovers.

const { shell, scratch, start, holdfast, up } = await openUpCommand();

test("`up` restarts a cluster from its data directory, unless the directory is in use, a port is taken or the engine differs", async () => {
  const directory = join(scratch, "kept");
  const first = await up("--no-console", "--data-dir", directory, "--topic", "kept:1:3");
  assert.equal((await holdfast(["produce", "kept", "remember"])).code, 0);
  const inUse = await holdfast(["up", "--any-port", "--no-console", "--data-dir", directory]);
  assert.equal(inUse.code, 1);
  assert.match(inUse.stderr, /in use by process \d+/);
  assert.equal((await shell.stop(first)).code, 0);

  const second = await up("--no-console", "--data-dir", directory);
  assert.equal(second.ready.clusterId, first.ready.clusterId);
  assert.equal(second.ready.bootstrapServers, first.ready.bootstrapServers);
  assert.equal((await holdfast(["consume", "kept", "--from-beginning"])).stdout, "remember\n");
  assert.equal((await shell.stop(second)).code, 0);

  const port = Number(first.ready.bootstrapServers.split(",")[1].split(":")[1]);
  const otherServer = createServer().listen(port, "127.0.0.1");
  const taken = await holdfast(["up", "--no-console", "--data-dir", directory]);
  otherServer.close();
  assert.equal(taken.code, 4);
  assert.match(taken.stderr, new RegExp(`Port ${port} is taken`));
  const other = await holdfast(["up", "--data-dir", directory, "--engine", engine === "kafka" ? "holdfast" : "kafka"]);
  assert.equal(other.code, 1);
  assert.match(other.stderr, /--engine/);
});

test("commands still find a cluster after a copy of it has been started and stopped", async () => {
  const [directory, copy] = [join(scratch, "original"), join(scratch, "copy")];
  const first = await up("--no-console", "-n", "1", "--data-dir", directory);
  assert.equal((await shell.stop(first)).code, 0);
  await cp(directory, copy, { recursive: true });
  // The copy needs other ports. Each cluster owns a block of 64 ports but uses only the first ones,
  // so the rest of the block is free.
  const plan = JSON.parse(await readFile(join(copy, "cluster.json"), "utf8"), (_key, value) =>
    typeof value === "number" && value > 1000 ? value + 32 : value,
  );
  await writeFile(join(copy, "cluster.json"), JSON.stringify(plan));

  const original = await up("--no-console", "--data-dir", directory);
  const twin = await up("--no-console", "--data-dir", copy);
  assert.equal(twin.ready.clusterId, original.ready.clusterId);
  const { code, stderr } = await shell.stop(twin);
  assert.equal(code, 0);
  assert.match(stderr, /The cluster in .*original has the same id/);
  const killed = await holdfast(["fault", "kill", "1", "--json"]);
  assert.equal(JSON.parse(killed.stdout).pid, original.ready.brokers[0].pid);
  assert.equal((await shell.stop(original)).code, 0);
});

test("a killed `up` leaves no brokers or data behind, and the next `up` removes older leftovers", {
  skip: unlessOnWindows("leftovers of a killed `up`"),
}, async () => {
  const first = await up("--no-console");
  first.child.kill("SIGKILL");
  await until("no broker is running", 10_000, async () => first.ready.brokers.every((broker) => isGone(broker.pid)));
  const directory = dirname(first.ready.brokers[0].dataDir);
  await until("its data is deleted", 10_000, async () => !existsSync(directory));
  const older = join(dirname(directory), `cluster-${first.ready.clusterId}`);
  await mkdir(older);
  await writeFile(join(older, "owner.json"), JSON.stringify({ pid: first.child.pid, started: "1" }));
  const second = await up("--no-console", "-n", "1");
  assert.ok(!existsSync(older), "swept");
  assert.equal((await holdfast(["env"])).stdout, `export KAFKA_BROKERS=${second.ready.bootstrapServers}\n`);
  await shell.stop(second);
});

test("`up` exits when SIGTERM terminates npm, even though npm's shell does not forward the signal", {
  skip: unlessOnWindows("SIGTERM to npm"),
}, async () => {
  const script = '"$0" "$1" up -n 1 --any-port --no-console --json; true';
  const env = { ...process.env, XDG_RUNTIME_DIR: scratch, HOLDFAST_ENGINE: engine, npm_lifecycle_event: "start" };
  const shell = spawn("sh", ["-c", script, process.execPath, MAIN], { env, stdio: ["ignore", "pipe", "inherit"] });
  const closed = new Promise((resolve) => shell.stdout.once("close", resolve));
  const ready = await new Promise<ReadyLine>((resolve) => {
    shell.stdout.once("data", (line: Buffer) => resolve(JSON.parse(line.toString())));
  });
  shell.kill("SIGTERM");
  // The pipe closes when the supervisor has exited.
  await closed;
  assert.ok(isGone(ready.brokers[0].pid));
  assert.ok(!existsSync(ready.brokers[0].dataDir), "stopped cleanly");
});

test("if a port is taken, `up` shifts all ports, but exits with code 4 if --strict-ports is set", async () => {
  const otherServer = createServer();
  await new Promise<void>((resolve) => otherServer.listen(0, "127.0.0.1", resolve));
  const { port } = otherServer.address() as { port: number };
  const strict = await holdfast(["up", "--port", String(port), "--strict-ports", "--no-console"]);
  assert.equal(strict.code, 4);
  assert.match(strict.stderr, new RegExp(`Port ${port} is taken`));
  const shifted = start(["up", "-n", "1", "--port", String(port), "--no-console", "--json"]);
  const [line] = await shifted.lines(1);
  const moved = (JSON.parse(line) as ReadyLine).brokers[0].port;
  const { code, stderr } = await shell.stop(shifted);
  otherServer.close();
  assert.equal(code, 0);
  assert.ok(moved > port && (moved - port) % 10 === 0, `from ${port} to ${moved}`);
  assert.match(stderr, new RegExp(`^Port ${port} is taken; using ${moved} instead`));
});
