import assert from "node:assert/strict";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { CommandLine } from "../support/command-line.js";
import { MAIN } from "../support/main-process.js";

let cli: CommandLine;
before(async () => {
  cli = await CommandLine.open();
});
after(() => cli?.close());

/** Runs holdfast commands in order within a single `exec`. Returns their output. */
async function runInExec(options: readonly string[], commands: readonly (readonly string[])[]): Promise<string> {
  const script = `
    const { spawnSync } = require("node:child_process");
    for (const words of ${JSON.stringify(commands)}) {
      const { status } = spawnSync(process.execPath, [${JSON.stringify(MAIN)}, ...words], { stdio: "inherit" });
      if (status !== 0) process.exit(status);
    }`;
  const { code, stdout, stderr } = await cli.run(["exec", ...options, "--", process.execPath, "-e", script]);
  return code === 0 ? stdout : `code ${code}: ${stderr}`;
}

const read = ["consume", "orders", "--from-beginning"];

test("commands within `exec --in-process` can skip time and restore a snapshot", async () => {
  const file = join(cli.scratch, "seeded.snapshot");
  const output = await runInExec(
    ["--in-process", "--topic", "orders"],
    [
      ["produce", "orders", "tea"],
      ["snapshot", "save", file, "--json"],
      ["time", "advance", "7d1h", "--json"],
      ["produce", "orders", "coffee"],
      read,
      ["snapshot", "restore", file, "--json"],
      read,
    ],
  );
  const [saved, advanced, kept, restored, ...rest] = output.trim().split("\n");
  assert.deepEqual(JSON.parse(saved), { file, topics: ["orders"] });
  const { skippedMs, now } = JSON.parse(advanced) as { skippedMs: number; now: number };
  assert.equal(skippedMs, 169 * 3_600_000);
  assert.equal(kept, "coffee");
  assert.equal(JSON.parse(restored).file, file);
  assert.ok(now - JSON.parse(restored).now > skippedMs / 2, "the brokers' clocks are back, too");
  assert.deepEqual(rest, ["tea"]);
});

test("without --in-process, `time advance` fails with an error that names the option", async () => {
  const output = await runInExec(["--brokers", "1"], [["time", "advance", "8d"]]);
  assert.match(output, /^code 2: .*can skip time\.\n.*`holdfast exec --in-process -- COMMAND`/s);
});

test("commands outside `exec` find its cluster only if that cluster is specified explicitly", async () => {
  const script = `process.stdout.write(process.env.KAFKA_BROKERS + "\\n"); setInterval(() => {}, 1000);`;
  const running = cli.start(["exec", "--in-process", "--brokers", "1", "--", process.execPath, "-e", script]);
  const [address] = await running.lines(1);
  const { code, stderr } = await cli.run(["topic", "list"]);
  assert.equal(code, 2);
  assert.match(stderr, /^holdfast: No running cluster matches:\n.*Choose one with --cluster ID/s);
  const stopped = JSON.parse(await cli.out("stop", "--bootstrap-server", address, "--json")) as { stopped: string };
  assert.match(stopped.stopped, /^[\w-]{22}$/);
  assert.notEqual((await running.ended).code, 0);
});

test("options that need separate processes are rejected with --in-process", async () => {
  for (const option of [
    ["--data-dir", cli.scratch],
    ["--secure"],
    ["--advertise", "host.example", "--allow-plaintext"],
  ]) {
    const { code, stderr } = await cli.run(["exec", "--in-process", ...option, "--", "true"]);
    assert.equal(code, 2, stderr);
    assert.match(stderr, /^holdfast: --in-process and --.* cannot be combined\.$/m);
  }
});
