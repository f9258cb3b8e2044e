import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { once } from "node:events";
import { closeSync, existsSync, openSync, rmSync, writeSync } from "node:fs";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, afterEach, before, type TestContext, test } from "node:test";
import { choosePorts } from "../../src/cluster/port-plan.ts";
import { CommandLine } from "../support/command-line.ts";
import { MAIN, type Running } from "../support/main-process.ts";
import { type TinyDisk, tinyDisk } from "../support/tiny-disk.ts";
import { unlessOnWindows } from "../support/windows.ts";

// Tests what `holdfast up` does when its brokers exit, and how it reports the reason.

let shell: CommandLine;
const started = new Set<Running>();

before(async () => {
  shell = await CommandLine.open();
});
after(() => shell.close());
/**
 * Kills the clusters that a failed test left running, so that they do not affect the next tests.
 */
afterEach(() => {
  for (const { child } of started) if (child.exitCode === null) child.kill("SIGKILL");
  started.clear();
});

/**
 * Creates a small file system for a test to fill or break. Skips the test if this user is not
 * allowed to mount one.
 */
async function tinyDiskFor(context: TestContext, megabytes: number): Promise<TinyDisk | null> {
  const disk = await tinyDisk(megabytes);
  if (disk === null) context.skip("it needs Linux, and a user who may mount a file system");
  else context.after(disk.remove);
  return disk;
}

/** Fills the disk completely. Returns the path of the file that occupies the space. */
function fillDisk(disk: TinyDisk): string {
  const path = join(disk.path, "filler");
  const filler = openSync(path, "w");
  try {
    for (const block = Buffer.alloc(4096); ;) writeSync(filler, block);
  } catch (error) {
    assert.equal((error as NodeJS.ErrnoException).code, "ENOSPC");
  } finally {
    closeSync(filler);
  }
  return path;
}

/** Starts `up --json` and waits until the cluster is ready. */
async function up(...args: string[]): Promise<Running> {
  const running = shell.start(["up", "--any-port", "--no-console", "--json", ...args]);
  started.add(running);
  await running.lines(1);
  return running;
}

test("`up` without a console keeps running while all brokers are dead, so that they can be restarted", async () => {
  const running = await up("-n", "2");
  await shell.out("fault", "kill", "all");
  assert.match(await shell.out("fault", "restart", "all"), /^Broker 1 .* is running\.\nBroker 2 .* is running\.\n$/);
  assert.equal((await shell.stop(running)).code, 0);
});

test("when a disk fills up, `up` exits with code 1 and names the disk, the path and the remedy", async (context) => {
  const disk = await tinyDiskFor(context, 8);
  if (disk === null) return;
  const noReserve = ["--set", "holdfast.disk.reserve.bytes=0"];
  const { ended } = await up("--data-dir", join(disk.path, "data"), "--topic", "orders:1:3", ...noReserve);
  fillDisk(disk);
  const producer = shell.start(["produce", "orders"], `${"x".repeat(100_000)}\n`);
  started.add(producer);
  const { code, stderr } = await ended;
  assert.equal(code, 1, stderr);
  for (const id of [1, 2, 3]) {
    const where = `${disk.path}/data/broker-${id}`;
    assert.match(stderr, new RegExp(`Broker ${id} died .*The disk that holds ${where}\\S* is full`));
  }
  assert.ok(stderr.includes(`mounted at ${disk.path}`), stderr);
  assert.match(stderr, /Free some space on it, or keep the data on another disk\./);
  assert.match(stderr, /No broker can run until the problem above is fixed\.\nThen start the cluster again/);
  assert.doesNotMatch(stderr, /bug in Holdfast/);
});

test("starting on a full disk fails with a clear error until space is freed", async (context) => {
  const disk = await tinyDiskFor(context, 2);
  if (disk === null) return;
  const data = ["--data-dir", join(disk.path, "data")];
  const filler = fillDisk(disk);
  for (const options of [data, []]) {
    const { code, stderr } = await shell.run(["up", "--any-port", ...options], "", { TMPDIR: disk.path });
    assert.equal(code, 1, stderr);
    assert.match(stderr, /is full|no space left/i);
    assert.ok(stderr.includes(disk.path), stderr);
    assert.doesNotMatch(stderr, /bug in Holdfast|\n\s+at /);
  }
  rmSync(filler);
  assert.equal((await shell.stop(await up(...data))).code, 0);
});

test("the error for a read-only disk names the disk", async (context) => {
  const disk = await tinyDiskFor(context, 2);
  if (disk === null) return;
  disk.makeReadOnly();
  const { code, stderr } = await shell.run(["up", "--any-port", "--data-dir", join(disk.path, "data")]);
  assert.equal(code, 1);
  assert.match(stderr, /The disk that holds \S+ is read-only .*mounted at .*\nMount it writable/);
});

test("if no broker can run because a restarted broker's port is taken, `up` reports the port and exits with code 1", async (context) => {
  const running = await up("-n", "1");
  const [line] = await running.lines(1);
  const [{ port, dataDir }] = (JSON.parse(line) as { brokers: { port: number; dataDir: string }[] }).brokers;
  await shell.out("fault", "kill", "1");
  const otherServer = createServer().listen(port, "127.0.0.1");
  context.after(() => otherServer.close());
  await once(otherServer, "listening");
  await shell.out("fault", "restart", "1");
  const { code, stderr } = await running.ended;
  assert.equal(code, 1);
  assert.match(
    stderr,
    new RegExp(`Broker 1 died .*cannot listen on 127\\.0\\.0\\.1:${port}.*Another process is using this port`),
  );
  assert.ok(!existsSync(dataDir));
});

test("damaged data is reported at startup, along with the remedy", async (context) => {
  const directory = await mkdtemp(join(tmpdir(), "holdfast-damaged-"));
  context.after(() => rm(directory, { recursive: true, force: true }));
  const first = await up("-n", "1", "--data-dir", directory);
  await shell.stop(first);
  const file = `${join(directory, "broker-1")}/meta.properties`;
  await writeFile(file, "scribble");
  // With these files, the broker would write a new one.
  for (const name of ["holdfast.inventory", "holdfast.version"]) await rm(join(directory, "broker-1", name));
  const { code, stderr } = await shell.run(["up", "--no-console", "--data-dir", directory]);
  assert.equal(code, 1);
  assert.ok(stderr.startsWith(`holdfast: Broker 1 exited during startup. ${file} is not readable`), stderr);
  assert.match(stderr, /Restore the file\. If all its partitions have other replicas/);
  assert.equal(stderr.trim().split("\n").length, 1, "no log lines");
});

test("the error for a low open-file limit gives the limit and the remedy", {
  skip: unlessOnWindows("limit of open files"),
}, async () => {
  const command = `ulimit -n 60 && exec "$0" "$@"`;
  const args = ["-c", command, process.execPath, MAIN, "up", "-n", "1", "--any-port", "--no-console"];
  const { status, stderr } = spawnSync("/bin/sh", args, {
    encoding: "utf8",
    env: { ...process.env, XDG_RUNTIME_DIR: shell.scratch },
  });
  assert.equal(status, 1, stderr);
  assert.match(
    stderr,
    /Broker 1 exited during startup\. .*open only 60 files and connections.*Raise the limit \(ulimit -n/,
  );
});

test("if its port is taken, the console moves to another one without affecting the brokers, unless the port was set explicitly", async (context) => {
  const portOptions = {
    brokers: 1,
    host: "127.0.0.1",
    port: 0,
    consolePort: 1,
    advertised: 0,
    any: true,
    strict: false,
  };
  const { ports } = await choosePorts(portOptions);
  const taken = ports.console as number;
  const otherServer = createServer().listen(taken, "127.0.0.1");
  context.after(() => otherServer.close());
  await once(otherServer, "listening");
  const directory = await mkdtemp(join(tmpdir(), "holdfast-console-"));
  context.after(() => rm(directory, { recursive: true, force: true }));

  const port = String(ports.brokers[0]);
  const outcome = await shell.run(["up", "-n", "1", "--port", port, "--console-port", String(taken)]);
  assert.equal(outcome.code, 4);
  assert.match(
    outcome.stderr,
    new RegExp(`Port ${taken} is taken\\.\nStop the program that is using it, or choose another`),
  );

  // The console's port comes from the data directory and not from the command line, so `up` may
  // choose another port.
  const first = await up("-n", "1", "--data-dir", directory);
  await shell.stop(first);
  const memory = join(directory, "cluster.json");
  const kept = JSON.parse(await readFile(memory, "utf8")) as { ports: { brokers: number[]; console: number | null } };
  await writeFile(memory, JSON.stringify({ ...kept, ports: { ...kept.ports, console: taken } }));
  const running = shell.start(["up", "--json", "--data-dir", directory]);
  started.add(running);
  const ready = JSON.parse((await running.lines(1))[0]) as { console: string; bootstrapServers: string };
  assert.equal(ready.bootstrapServers, `127.0.0.1:${kept.ports.brokers[0]}`);
  const moved = Number(new URL(ready.console).port);
  assert.notEqual(moved, taken);
  const { code, stderr } = await shell.stop(running);
  assert.equal(code, 0);
  assert.ok(stderr.startsWith(`Port ${taken} is taken, so the console is using ${moved} instead.\n`), stderr);
});
