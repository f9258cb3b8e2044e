import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync } from "node:fs";
import { readdir, readFile, writeFile } from "node:fs/promises";
import { createServer } from "node:net";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { after, afterEach, before, test } from "node:test";
import { Admin } from "../../src/admin/admin.ts";
import { parseTopicSpec } from "../../src/admin/topics/topic-spec.ts";
import { createTopic, deleteTopics } from "../../src/admin/topics/topics.ts";
import { CommandLine } from "../support/command-line.ts";
import { MAIN, type Running } from "../support/main-process.ts";

// Tests typical first steps with the command line on any system, without signals or a shell. On
// Linux, the tests also run under the macOS and Windows emulator.

let shell: CommandLine;
const started = new Set<Running>();

before(async () => {
  shell = await CommandLine.open();
});
after(() => shell.close());
/** Kills the clusters that a failed test left running, so that they do not affect the next test. */
afterEach(async () => {
  for (const { child, ended } of started) {
    if (child.exitCode === null) child.kill("SIGKILL");
    await ended;
  }
  started.clear();
});

interface Ready {
  readonly running: Running;
  readonly bootstrapServers: string;
  readonly brokers: readonly { readonly dataDir: string }[];
}

async function up(args: readonly string[], environment: Record<string, string> = {}): Promise<Ready> {
  const running = shell.start(["up", "--no-console", "--json", ...args], "", environment);
  started.add(running);
  const [line] = await running.lines(1);
  return { running, ...JSON.parse(line) };
}

async function produce(topic: string, ...lines: string[]): Promise<void> {
  const { code, stderr } = await shell.run(["produce", topic], `${lines.join("\n")}\n`);
  assert.equal(code, 0, stderr);
}

async function recordsOf(topic: string): Promise<string[]> {
  return (await shell.out("consume", topic, "--from-beginning")).split("\n").slice(0, -1).sort();
}

test("records survive a broker kill, a broker pause, ten topic deletions, a restart and the killing of `up`", async () => {
  const directory = join(shell.scratch, "kept");
  const persistent = ["--data-dir", directory, "--any-port"];
  const first = await up([...persistent, "--topic", "kept:1:3"], { EMULATE_SCANNER: "1" });
  await produce("kept", "1");
  await shell.out("fault", "kill", "1");
  await produce("kept", "2");
  assert.deepEqual(await recordsOf("kept"), ["1", "2"]);
  await shell.out("fault", "restart", "1");
  await shell.out("fault", "pause", "2");
  await produce("kept", "3");
  await shell.out("fault", "heal", "2");

  const admin = await Admin.connect(first.bootstrapServers);
  try {
    const topic = parseTopicSpec("orders:6:3");
    for (let i = 0; i < 10; i++) {
      await createTopic(admin, topic, {}, false);
      if (i === 0) await produce("orders", "old");
      await deleteTopics(admin, ["orders"]);
    }
    await createTopic(admin, topic, {}, false);
  } finally {
    admin.close();
  }
  await produce("orders", "new");
  assert.deepEqual(await recordsOf("orders"), ["new"]);

  await shell.out("stop");
  const { code, stderr } = await first.running.ended;
  assert.deepEqual([code, stderr], [0, "Stopping …\n"], "no broker ended by itself");
  for (const name of await readdir(join(directory, "logs"))) {
    assert.match(await readFile(join(directory, "logs", name), "utf8"), /"The node stopped\."/, name);
  }

  const second = await up(persistent);
  assert.deepEqual(await recordsOf("kept"), ["1", "2", "3"]);
  second.running.child.kill("SIGKILL");
  await second.running.ended;
  // Another program now has the process id of the killed `up`.
  const ownerFile = join(directory, "owner.json");
  await writeFile(ownerFile, JSON.stringify({ ...JSON.parse(await readFile(ownerFile, "utf8")), pid: process.pid }));
  await up(persistent);
  assert.deepEqual([await recordsOf("kept"), await recordsOf("orders")], [["1", "2", "3"], ["new"]]);
  await shell.out("stop");
});

test("topics whose names differ only in case never share a directory", async () => {
  const { running, brokers } = await up(["-n", "1", "--any-port", "--topic", "orders"]);
  await produce("orders", "small");
  const { code, stderr } = await shell.run(["topic", "create", "Orders"]);
  if (existsSync(join(brokers[0].dataDir, "META.PROPERTIES"))) {
    assert.match(stderr, /Topic 'Orders' collides with existing topic: orders/);
  } else {
    assert.equal(code, 0, stderr);
    await produce("Orders", "large");
    assert.deepEqual(await recordsOf("Orders"), ["large"]);
  }
  assert.deepEqual(await recordsOf("orders"), ["small"]);
  await shell.out("stop");
  assert.equal((await running.ended).code, 0);
});

test("a cluster avoids a port that another program uses on all addresses", async (context) => {
  const other = createServer((socket) => socket.destroy());
  await new Promise<void>((resolve) => other.listen(0, "0.0.0.0", resolve));
  context.after(() => other.close());
  const { port } = other.address() as { port: number };
  const { bootstrapServers } = await up(["-n", "1", "--port", String(port)]);
  assert.notEqual(bootstrapServers, `127.0.0.1:${port}`);
  await shell.out("stop");
});

test("commands find a cluster whose temporary directory has a long path", async () => {
  const long = join(shell.scratch, "long".repeat(20));
  mkdirSync(long);
  const environment = { TMPDIR: long, TEMP: long, TMP: long, XDG_RUNTIME_DIR: "" };
  await up(["-n", "1", "--any-port"], environment);
  const { code, stderr } = await shell.run(["stop"], "", environment);
  assert.deepEqual([code, stderr], [0, ""]);
});

test("`up --exit-with-parent` exits when the program that started it exits", async () => {
  const args = [MAIN, "up", "-n", "1", "--any-port", "--no-console", "--json", "--exit-with-parent"];
  // The parent exits when its standard input closes. `up` is detached, because Windows would
  // otherwise kill it.
  const program = `
    const options = { detached: true, stdio: ["ignore", "inherit", "inherit"] };
    require("node:child_process").spawn(process.execPath, ${JSON.stringify(args)}, options).unref();
    process.stdin.resume();`;
  const env = { ...process.env, XDG_RUNTIME_DIR: shell.scratch };
  const parent = spawn(process.execPath, ["-e", program], { env, stdio: ["pipe", "pipe", "ignore"] });
  // `up` shares the parent's output, which closes only when both processes have exited.
  const closed = once(parent, "close");
  const [line] = await once(createInterface(parent.stdout), "line");
  const [{ dataDir }] = JSON.parse(line).brokers;
  assert.equal(existsSync(dataDir), true);
  parent.stdin.end();
  await closed;
  assert.equal(existsSync(dataDir), false);
});

test("`exec` runs programs installed by npm", async () => {
  assert.match(await shell.out("exec", "-n", "1", "--", "npm", "--version"), /^\d+\.\d+\.\d+/);
});
