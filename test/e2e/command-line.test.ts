import assert from "node:assert/strict";
import { type ChildProcess, spawn } from "node:child_process";
import { existsSync } from "node:fs";
import { cp, mkdir, readFile, stat, writeFile } from "node:fs/promises";
import { get } from "node:http";
import { createServer } from "node:net";
import { dirname, join } from "node:path";
import { after, afterEach, before, test } from "node:test";
import { engine, until } from "../support/cluster.js";
import { CommandLine } from "../support/command-line.js";
import { MAIN, type Outcome, type Running } from "../support/main-process.js";
import { unlessOnWindows } from "../support/windows.js";

// Runs the commands as a shell would. Checks exit codes and standard output, and looks for leftover
// files and processes.

let shell: CommandLine;
let scratch = "";

interface ReadyLine {
  readonly clusterId: string;
  readonly bootstrapServers: string;
  readonly brokers: readonly { id: number; pid: number; host: string; port: number; dataDir: string }[];
  readonly console?: string;
  readonly readyMs: number;
}

before(async () => {
  shell = await CommandLine.open();
  scratch = shell.scratch;
});
after(() => shell.close());

function start(args: readonly string[], input = ""): Running {
  const running = shell.start(args, input);
  started.add(running.child);
  return running;
}

/** Processes to kill after each test, so that a failed test does not affect the next ones. */
const started = new Set<ChildProcess>();
afterEach(() => {
  for (const child of started) if (child.exitCode === null) child.kill("SIGKILL");
  started.clear();
});

function holdfast(args: readonly string[], input = ""): Promise<Outcome> {
  return args[0] === "up" ? start(args, input).ended : shell.run(args, input);
}

/** Starts `up --json` and waits until it has printed its ready line. */
async function up(...args: string[]): Promise<Running & { ready: ReadyLine }> {
  const running = start(["up", "--any-port", "--json", ...args]);
  const [line] = await running.lines(1);
  return { ready: JSON.parse(line) as ReadyLine, ...running };
}

function statusUnder(url: string, host: string): Promise<number> {
  return new Promise((resolve, reject) => {
    get(url, { headers: { host } }, (response) => {
      response.resume();
      resolve(response.statusCode ?? 0);
    }).on("error", reject);
  });
}

function isGone(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "ESRCH";
  }
}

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

  assert.equal((await holdfast(["env"])).stdout, `export KAFKA_BROKERS=${ready.bootstrapServers}\n`);
  const page = await (await fetch(ready.console as string)).text();
  assert.match(page, /<title>[^<]*Holdfast<\/title>/);
  assert.equal(
    await statusUnder(ready.console as string, "evil.example"),
    403,
    "requests for another host name are rejected",
  );

  const { code, stdout } = await shell.stop(running);
  assert.equal(code, 0);
  assert.equal(stdout.trim().split("\n").length, 1, "exactly one line on standard output");
  assert.ok(ready.brokers.every((broker) => isGone(broker.pid)));
  assert.ok(!existsSync(ready.brokers[0].dataDir), "temporary data is deleted");
  assert.ok(!existsSync(record));
});

test("topics can be created, listed, described and deleted from the command line", async () => {
  const running = await up("--no-console");
  const created = await holdfast(["topic", "create", "made:2:3", "--config", "retention.ms=60000", "--json"]);
  assert.equal(created.code, 0, created.stderr);
  assert.equal(JSON.parse(created.stdout).created, true);
  const again = await holdfast(["topic", "create", "made"]);
  assert.equal(again.code, 1);
  assert.match(again.stderr, /made/);
  assert.equal((await holdfast(["topic", "create", "made", "--if-not-exists"])).code, 0);
  const described = JSON.parse((await holdfast(["topic", "describe", "made", "--json"])).stdout);
  assert.equal(described[0].partitions.length, 2);
  assert.equal(described[0].partitions[0].replicas.length, 3);
  assert.match((await holdfast(["topic", "list"])).stdout, /^made\s+2\s+3$/m);
  const tooFew = await holdfast(["topic", "reassign", "made", "--brokers", "1,2"]);
  assert.equal(tooFew.code, 1);
  assert.equal(
    tooFew.stderr,
    "holdfast: made has 3 replicas per partition, but --brokers names 2 brokers.\nList at least 3 brokers, or add --replication-factor 2.\n",
  );
  assert.equal((await holdfast(["topic", "delete", "made"])).code, 0);
  assert.equal((await holdfast(["topic", "describe", "made"])).code, 1);
  const unknown = await holdfast(["consume", "made", "--group", "readers"]);
  assert.equal(unknown.code, 1);
  assert.match(unknown.stderr, /Topic made: .*\(UNKNOWN_TOPIC_OR_PARTITION\)/);
  assert.equal((await shell.stop(running)).code, 0);
});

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
