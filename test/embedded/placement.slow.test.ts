import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { Holdfast } from "../../src/index.ts";
import { CommandLine } from "../support/command-line.ts";
import { layoutOf } from "../support/placement.ts";

const topics = ["orders:3", "invoices"];
let cli: CommandLine;

before(async () => {
  cli = await CommandLine.open();
});
after(() => cli?.close());

test("broker processes get the same leaders and coordinators as in-process brokers, also from a snapshot", async () => {
  await using inProcess = await Holdfast.start({ topics, placement: 7 });
  const layout = await layoutOf(inProcess);
  for (const options of [{ topics }, { from: await inProcess.snapshot() }]) {
    await using cluster = await Holdfast.start({ ...options, placement: 7, mode: "processes" });
    assert.equal(await layoutOf(cluster), layout);
  }
});

test("`exec` has the API's placements, and names one that it has drawn", async () => {
  const words = [
    "exec",
    "--in-process",
    "--topic",
    "orders:3",
    "--",
    "holdfast",
    "topic",
    "describe",
    "orders",
    "--json",
  ];
  const { stdout, stderr } = await cli.run(words, "", { HOLDFAST_PLACEMENT: "random" });
  const placement = Number(/HOLDFAST_PLACEMENT=(\d+) repeats it/.exec(stderr)?.[1]);
  await using cluster = await Holdfast.start({ topics, placement });
  const leaders = Array.from(stdout.matchAll(/"leader": ?(\d)/g), ([, id]) => id);
  assert.deepEqual(leaders, (await layoutOf(cluster)).split(",").slice(0, 3));
});

test("`exec` names a chosen placement if its command fails", async () => {
  const failing = [process.execPath, "-e", "process.exit(5)"];
  const { code, stderr } = await cli.run(["exec", "--in-process", "-n", "1", "--placement", "7", "--", ...failing]);
  assert.equal(code, 5);
  assert.match(stderr, /The placement is 7; HOLDFAST_PLACEMENT=7 repeats it\./);
});
