import assert from "node:assert/strict";
import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { engine, until } from "../support/cluster.ts";
import { MAIN } from "../support/main-process.ts";
import { repositoryRoot } from "../support/repository.ts";

// Runs commands in a pseudo-terminal created by script(1), to test what users see and how the
// commands respond to key presses.

const skip =
  spawnSync("script", ["--version"]).status === 0
    ? false
    : "script(1), which creates a pseudo-terminal, is not installed";
let runtime = "";

before(async () => {
  runtime = await mkdtemp(join(tmpdir(), "holdfast-tty-"));
});
after(() => rm(runtime, { recursive: true, force: true, maxRetries: 5 }));

class Terminal {
  text = "";
  readonly ended: Promise<number | null>;
  private readonly child: ChildProcess;

  constructor(command: string, cwd = process.cwd()) {
    const env = { ...process.env, XDG_RUNTIME_DIR: runtime, HOLDFAST_ENGINE: engine };
    this.child = spawn("script", ["-q", "-e", "-c", command, "/dev/null"], {
      env,
      cwd,
      stdio: ["pipe", "pipe", "inherit"],
    });
    this.child.stdout?.on("data", (chunk: Buffer) => {
      this.text += chunk.toString();
    });
    this.ended = new Promise((resolve) => this.child.once("close", resolve));
  }

  press(keys: string): void {
    this.child.stdin?.write(keys);
  }

  untilShown(pattern: RegExp): Promise<void> {
    return until(`${pattern} on the terminal, which shows: ${this.text}`, 120_000, async () => pattern.test(this.text));
  }
}

test("in a terminal, `up` shows a banner and accepts keys to kill a broker, restart it and quit", {
  skip,
}, async () => {
  const terminal = new Terminal(`${process.execPath} ${MAIN} up --any-port`);
  await terminal.untilShown(/Brokers .*127\.0\.0\.1:\d+,127\.0\.0\.1:\d+,127\.0\.0\.1:\d+/);
  await terminal.untilShown(/temporary, deleted at exit/);
  terminal.press("1k");
  await terminal.untilShown(/Broker 1 \(process \d+\) is killed/);
  terminal.press("r");
  await terminal.untilShown(/Broker 1 \(process \d+\) is running/);
  terminal.press("q");
  assert.equal(await terminal.ended, 0);
});

test("Ctrl-C stops the cluster cleanly, even though npm, the script and the supervisor get the signal at the same time", {
  skip,
}, async () => {
  const root = repositoryRoot();
  // --json keeps the terminal in its normal mode, so that Ctrl-C becomes a signal to the whole
  // foreground process group.
  const terminal = new Terminal("npm start --silent -- --any-port --no-console --json", root);
  await terminal.untilShown(/"readyMs":\d+/);
  const pids = [...terminal.text.matchAll(/"pid":(\d+)/g)].map(([, pid]) => Number(pid));
  assert.equal(pids.length, 3);
  terminal.press("\u0003");
  await terminal.untilShown(/Stopping/);
  await terminal.ended;
  for (const pid of pids) assert.throws(() => process.kill(pid, 0), { code: "ESRCH" });
  assert.doesNotMatch(terminal.text, /died|bug in Holdfast/);
});

test("a shorter retention needs a confirmation on a terminal, but not in a script", { skip }, async () => {
  const holdfast = `${process.execPath} ${MAIN}`;
  const script = join(runtime, "retention.sh");
  await writeFile(
    script,
    `echo '{"value":"old","timestamp":'$(( $(date +%s) - 7200 ))'000}' | ${holdfast} produce t --input json
    ${holdfast} produce t new
    ${holdfast} config alter topic/t retention.ms=86400000
    ${holdfast} topic alter t --config retention.ms=3600000
    ${holdfast} config describe topic/t
    ${holdfast} config alter topic/t retention.ms=3000000
    ${holdfast} config alter topic/t retention.ms=1 | cat`,
  );
  const terminal = new Terminal(`${holdfast} exec -n 1 --topic t:1:1 -- sh ${script}`);
  await terminal.untilShown(
    /from 1 day to 1 hour deletes none of its 2 records now, and 1 when its segment expires\.\s.*Continue\?/s,
  );
  terminal.press("n\n");
  await terminal.untilShown(/Nothing was changed.*retention\.ms +86400000.*to 50 minutes.*Continue\?/s);
  terminal.press("y\n");
  assert.equal(await terminal.ended, 0, terminal.text);
  assert.match(terminal.text, /retention\.ms = 3000000\..*retention\.ms = 1\./s);
});

test("a user's password is replaced only after a confirmation on a terminal", { skip }, async () => {
  const holdfast = `${process.execPath} ${MAIN}`;
  const script = join(runtime, "user.sh");
  await writeFile(script, `${holdfast} user create bob --password one\n`.repeat(2));
  const terminal = new Terminal(`${holdfast} exec -n 1 -- sh ${script}`);
  await terminal.untilShown(/User bob exists\..*Continue\?/s);
  terminal.press("n\n");
  assert.equal(await terminal.ended, 1, terminal.text);
  assert.match(terminal.text, /Nothing was changed/);
});

test("control characters in names and records are escaped on a terminal, but not in a pipe", { skip }, async () => {
  const holdfast = `${process.execPath} ${MAIN}`;
  const script = join(runtime, "hostile.sh");
  await writeFile(
    script,
    `code=$(printf 'evil\\033]0;title\\007')
    ${holdfast} group create "$code" --topic t --to-earliest > /dev/null
    ${holdfast} produce t "$code" > /dev/null
    ${holdfast} group list; ${holdfast} consume t --from-beginning; ${holdfast} trace t:0@0
    ${holdfast} group describe "other $code"
    ${holdfast} consume t --from-beginning | od -An -c`,
  );
  const terminal = new Terminal(`${holdfast} exec -n 1 --topic t:1:1 -- sh ${script}`);
  assert.equal(await terminal.ended, 0, terminal.text);
  assert.ok(!terminal.text.includes("\u001b]") && !terminal.text.includes("\u0007"), terminal.text);
  assert.ok(terminal.text.split("evil\\u001b]0;title\\u0007").length > 4, terminal.text);
  assert.match(terminal.text, /l +033 +\]/);
});
