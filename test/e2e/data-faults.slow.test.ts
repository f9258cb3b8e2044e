import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { engine, until } from "../support/cluster.ts";
import { CommandLine } from "../support/command-line.ts";

const skip = engine === "holdfast" ? false : "only Holdfast's brokers can lose power";

test("`fault corrupt` and `fault power-loss` say what they did, and a kept cluster loses nothing", {
  skip,
}, async (context) => {
  const cli = await CommandLine.open();
  const directory = join(cli.scratch, "data");
  const cluster = cli.start([
    "up",
    "--any-port",
    "--json",
    "--no-console",
    "--data-dir",
    directory,
    "--topic",
    "orders:1:3",
  ]);
  context.after(async () => {
    await cli.stop(cluster);
    await cli.close();
  });
  await cluster.lines(1);
  for (const value of ["one", "two"]) await cli.out("produce", "orders", value);

  const segment = join(directory, "broker-2", "orders-0", `${"0".repeat(20)}.log`);
  const before = await readFile(segment);
  const flipped = await cli.out("fault", "corrupt", "2", "flip-bit", "--topic", "orders", "--offset", "1");
  const last = before.length - 1;
  assert.equal(
    flipped,
    `Flipped the lowest bit of byte ${last} of ${segment}, in the batch with offset 1.\nBroker 2 is running, and was not notified.\n`,
  );
  before[last] ^= 1;
  assert.deepEqual(await readFile(segment), before);
  const missing = await cli.run(["fault", "corrupt", "2", "flip-bit", "--topic", "order"]);
  assert.equal(missing.code, 2);
  assert.match(missing.stderr, /Broker 2 has no replica of order-0 on its disk\.\nIt has orders-0, /);

  assert.match(await cli.out("fault", "power-loss", "all"), /^(Broker \d \(process \d+\) lost power\. .+\n){3}$/);
  assert.equal(
    await cli.out("fault", "power-loss", "1"),
    "Broker 1 lost power while it was down, so nothing was discarded.\n",
  );
  const { state, corruption } = JSON.parse(
    await cli.out("fault", "corrupt", "2", "remove-folder", "--metadata", "--json"),
  );
  assert.deepEqual([state, corruption.path], ["killed", join(directory, "broker-2", "__cluster_metadata-0")]);

  await cli.out("fault", "heal", "all");
  await until(
    "the cluster is healthy",
    60_000,
    async () => JSON.parse((await cli.run(["status", "--json"])).stdout).healthy,
  );
  assert.equal(await cli.out("consume", "orders", "--from-beginning"), "one\ntwo\n");
});

test("after `fault hang-disk`, the partition gets another leader, and the broker returns once it is healed", {
  skip,
}, async (context) => {
  const cli = await CommandLine.open();
  const directory = join(cli.scratch, "data");
  const cluster = cli.start([
    "up",
    "--any-port",
    "--json",
    "--no-console",
    "--data-dir",
    directory,
    "--topic",
    "orders:1:3",
  ]);
  context.after(async () => {
    await cli.stop(cluster);
    await cli.close();
  });
  await cluster.lines(1);
  const partition = async () => JSON.parse(await cli.out("topic", "describe", "orders", "--json"))[0].partitions[0];
  const victim = String((await partition()).leader);

  const misspelled = await cli.run(["fault", "hang-disk", victim, "--dir", "order-0"]);
  assert.equal(misspelled.code, 2);
  assert.match(misspelled.stderr, /Broker \d has no directory .*order-0\./);
  const unknown = await cli.run(["fault", "slow-disk", victim, "--ms", "5", "--operations", "fsync"]);
  assert.match(unknown.stderr, /Invalid --operations: "fsync"\.\nUse a list of read, write, sync\./);

  assert.match(await cli.out("fault", "hang-disk", victim, "--operations", "sync"), /its disk hangs until/);
  await cli.out("produce", "orders", "paid");
  assert.ok(!(await partition()).isr.includes(Number(victim)));

  await cli.out("fault", "heal", victim);
  await until("the broker is in sync again", 60_000, async () => (await partition()).isr.length === 3);
  assert.match(await cli.out("consume", "orders", "--from-beginning"), /paid/);
});
