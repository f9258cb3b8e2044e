import assert from "node:assert/strict";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { Holdfast } from "../../src/index.ts";
import { CommandLine } from "../support/command-line.ts";
import { unlessOnWindows } from "../support/windows.ts";

let cli: CommandLine;
before(async () => {
  cli = await CommandLine.open();
});
after(() => cli?.close());

test("a new cluster can start from a snapshot file of a running or stopped cluster", {
  skip: unlessOnWindows("snapshot of running processes"),
}, async () => {
  const [data, running, stopped] = ["data", "running.snapshot", "stopped.snapshot"].map((name) =>
    join(cli.scratch, name),
  );
  const original = cli.start([
    "up",
    "--exit-with-parent",
    "--any-port",
    "--no-console",
    "--json",
    "--topic",
    "orders",
    "--data-dir",
    data,
  ]);
  await original.lines(1);
  await cli.run(["produce", "orders"], "tea\n");
  const { code, stdout, stderr } = await cli.run(["snapshot", "save", running]);
  assert.equal(code, 0, stderr);
  assert.match(stdout, /^Saved .*running\.snapshot\. Start a copy with `holdfast up --from /);
  assert.match(stderr, /^The file contains all records of orders\. Passwords and private keys are left out\.$/m);
  await cli.run(["produce", "orders"], "coffee\n");
  await cli.out("stop");
  const saved = JSON.parse(await cli.out("snapshot", "save", stopped, "--data-dir", data, "--json"));
  assert.deepEqual(saved, { file: stopped, topics: ["orders"] });

  const copy = cli.start(["up", "--exit-with-parent", "--from", running, "--any-port", "--no-console", "--json"]);
  await copy.lines(1);
  assert.equal(await cli.out("consume", "orders", "--from-beginning", "--max-messages", "1"), "tea\n");
  await cli.out("stop");
  await using other = await Holdfast.start({ from: stopped });
  assert.deepEqual(
    (await other.records("orders")).map((record) => record.text()),
    ["tea", "coffee"],
  );
});
