import assert from "node:assert/strict";
import { cpSync, mkdirSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { after, type TestContext, test } from "node:test";
import { type ClusterOptions, Holdfast } from "../../src/index.ts";
import { until } from "../support/cluster.ts";
import { CommandLine } from "../support/command-line.ts";
import { EAGER_TIERS, LIMIT_MS, TIERED_TOPIC } from "../support/tiered-storage.ts";

const cli = await CommandLine.open();
after(() => cli.close());
let directories = 0;
const newDirectory = (): string => join(cli.scratch, `directory ${++directories}`);

async function start(context: TestContext, options: ClusterOptions): Promise<Holdfast> {
  const cluster = await Holdfast.start({ brokers: 1, ...options });
  context.after(() => cluster.stop());
  return cluster;
}

function on({ bootstrapServers }: Holdfast, ...args: string[]): string[] {
  return [...args, "--bootstrap-server", bootstrapServers];
}

function backUp(cluster: Holdfast, backups: string, ...options: string[]) {
  return cli.run(on(cluster, "backup", "create", backups, "--keep", "1", ...options));
}

async function idsIn(backups: string): Promise<number[]> {
  const listed: { backups: { id: number }[] } = JSON.parse(await cli.out("backup", "list", backups, "--json"));
  return listed.backups.map(({ id }) => id);
}

async function texts(cluster: Holdfast, topic: string): Promise<(string | undefined)[]> {
  return (await cluster.records(topic)).map((record) => record.text()?.trim());
}

/** Backs up a cluster after `change`. Returns the backups, and an older copy of the cluster's directory, running. */
async function rollBack(context: TestContext, change: (cluster: Holdfast) => Promise<unknown>) {
  const [dataDir, copy, backups] = [newDirectory(), newDirectory(), newDirectory()];
  const first = await start(context, { dataDir, topics: ["orders"] });
  await first.produce("orders", ["old"]);
  await cli.out(...on(first, "backup", "create", backups));
  await first.stop();
  cpSync(dataDir, copy, { recursive: true });
  const second = await start(context, { dataDir });
  await change(second);
  assert.match((await backUp(second, backups)).stdout, /Removed 1 older backup \(1\)/);
  await second.stop();
  return { backups, cluster: await start(context, { dataDir: copy }) };
}

test("a backup outlives a rollback of its records, until the user removes it", async (context) => {
  const { backups, cluster } = await rollBack(context, (newer) => newer.produce("orders", ["lost"]));
  assert.match((await backUp(cluster, backups)).stderr, /Backup 2 .* lack orders-0 from offset 1 to 1\./);
  await cluster.produce("orders", ["other", "more"]);
  await backUp(cluster, backups);
  assert.deepEqual(await idsIn(backups), [2, 4]);
  const [newest, dataDir] = [newDirectory(), newDirectory()];
  const restoreNewest = ["backup", "restore", backups, "--data-dir", newest];
  assert.match((await cli.run(restoreNewest)).stderr, /which backup 2 had\.\nAdd --allow-incomplete/);
  await cli.out(...restoreNewest, "--allow-incomplete");
  await cli.out("backup", "restore", backups, "--id", "2", "--data-dir", dataDir);
  assert.deepEqual(await texts(await start(context, { dataDir }), "orders"), ["old", "lost"]);

  const unconfirmed = await cli.run(["backup", "remove", backups, "--id", "2"]);
  assert.match(unconfirmed.stdout + unconfirmed.stderr, /Later backups lack orders-0.*Use --yes/s);
  assert.match((await cli.run(["backup", "remove", backups, "--id", "3", "--yes"])).stderr, /has no backup 3/);
  assert.match(await cli.out("backup", "remove", backups, "--id", "2", "--yes"), /Removed backup 2, and \d files/);
  assert.equal((await backUp(cluster, backups)).stderr, "");
  assert.deepEqual(await idsIn(backups), [5]);
});

test("a backup outlives a copy of the cluster that has other records at its offsets, even with --full", async (context) => {
  const { backups, cluster } = await rollBack(context, (newer) => newer.produce("orders", ["lost"]));
  for (const value of ["else", "more"]) await cluster.produce("orders", [value]);
  const { kept } = JSON.parse((await backUp(cluster, backups, "--full", "--json")).stdout);
  assert.match(kept[0].detail, /lack the last records of orders-0\./);
  assert.deepEqual(await idsIn(backups), [2, 3]);
});

test("a backup outlives a rollback to the time before one of its topics", async (context) => {
  const { backups, cluster } = await rollBack(context, async (newer) => {
    await newer.createTopic("invoices");
    await newer.produce("invoices", ["lost"]);
  });
  assert.match((await backUp(cluster, backups)).stderr, /lack the topic invoices\./);
  assert.deepEqual(await idsIn(backups), [2, 3]);
});

test("a cluster that comes back empty with its old id is refused", async (context) => {
  const backups = newDirectory();
  const lost = await start(context, { topics: ["orders"] });
  await lost.produce("orders", ["hello"]);
  await backUp(lost, backups);
  const before = readdirSync(backups, { recursive: true }).sort();
  await lost.broker(1).wipe();
  await lost.broker(1).restart();
  await lost.createTopic("orders");
  const { code, stderr } = await backUp(lost, backups);
  assert.match(stderr, /another cluster with the id .*, or of this one before it lost its data/);
  assert.deepEqual([code, readdirSync(backups, { recursive: true }).sort()], [1, before]);
});

test("a tiered topic is restored without its store, and can be tiered again in an empty one", async (context) => {
  const [store, newStore, backups, dataDir] = [newDirectory(), newDirectory(), newDirectory(), newDirectory()];
  const tiers = (directory: string): ClusterOptions => {
    mkdirSync(directory, { recursive: true });
    return { mode: "processes", properties: { ...EAGER_TIERS, "rsm.config.dir": directory } };
  };
  const untilOffloaded = (cluster: Holdfast): Promise<void> =>
    until("old records leave the disk", LIMIT_MS, async () => {
      const [{ partitions }] = JSON.parse(await cli.out(...on(cluster, "topic", "describe", "archive", "--json")));
      return partitions[0].tiers?.remoteOnly.to >= 8;
    });
  const values = Array.from({ length: 10 }, (_, index) => String(index));
  const original = await start(context, { ...tiers(store), topics: [{ name: "archive", configs: TIERED_TOPIC }] });
  for (const value of values) await original.produce("archive", [value.padEnd(12_000)]);
  await untilOffloaded(original);
  assert.equal((await backUp(original, backups)).code, 0);
  assert.match(await cli.out("backup", "restore", backups, "--data-dir", dataDir), /no longer tiered.*: archive\./);

  await assert.rejects(
    Holdfast.start({ ...tiers(store), brokers: 1, dataDir }),
    /The remote store .* belongs to cluster/,
  );
  const plain = await start(context, { dataDir });
  assert.deepEqual(await texts(plain, "archive"), values);
  await plain.stop();
  const tiered = await start(context, { ...tiers(newStore), dataDir });
  await cli.out(...on(tiered, "topic", "alter", "archive", "--config", "remote.storage.enable=true"));
  await tiered.produce("archive", ["new"]);
  await untilOffloaded(tiered);
  assert.deepEqual(await texts(tiered, "archive"), [...values, "new"]);
  assert.deepEqual(await texts(original, "archive"), values);

  rmSync(join(store, "kafka-tiered-storage"), { recursive: true });
  await original.broker(1).restart();
  const incomplete = await backUp(original, backups, "--full");
  assert.match(incomplete.stderr, /lacks 8 offsets .* archive-0 \(offsets 0–7\).*Backup 2 is incomplete/s);
  assert.deepEqual([incomplete.code, await idsIn(backups)], [1, [1, 2]]);
  assert.equal((await cli.run(["backup", "verify", backups])).code, 1);
  for (const choice of [[], ["--id", "2"]]) {
    const { stderr } = await cli.run(["backup", "restore", backups, ...choice, "--data-dir", newDirectory()]);
    assert.match(stderr, /Backup 2 is incomplete.*Add --allow-incomplete/s);
  }
});

test("a restored cluster keeps expired records and offsets until the hold is released", async (context) => {
  const [backups, dataDir] = [newDirectory(), newDirectory()];
  const original = await start(context, { topics: ["orders", "ledger"] });
  for (const topic of ["orders", "ledger"]) await original.produce(topic, ["a", "b"]);
  await cli.out(...on(original, "group", "create", "billing", "--topic", "orders", "--to-earliest"));
  await backUp(original, backups);
  assert.match((await cli.run(["backup", "restore", backups, "--data-dir", dataDir])).stderr, /Retention is held/);
  const restored = await start(context, { dataDir, properties: { "log.retention.hours": "48" } });
  const run = (...args: string[]) => cli.run(on(restored, ...args));
  await restored.advance({ days: 8 });
  for (const command of ["status", "doctor"]) assert.match((await run(command)).stdout, /Retention is held/);
  await run("topic", "alter", "ledger", "--config", "retention.ms=-1");
  const { stdout } = await run("retention");
  assert.match(stdout, /^ledger +2 +0 +retention\.ms=-1 \(forever, topic\)$/m);
  assert.match(
    stdout,
    /^orders +2 +2 +retention\.ms=172800000 \(2 days, log\.retention\.hours in server\.properties\)$/m,
  );
  assert.match(stdout, /^orders-0 +offsets 0–1 +2 +0$.*^billing +1$.*2 records and 1 committed offset of groups/ms);
  assert.match(stdout, /To keep a group's offsets, start its consumers first.*More can expire soon/s);
  assert.equal((await run("retention", "release")).code, 2);
  await restored.advance({ days: 1 });
  assert.deepEqual(await texts(restored, "orders"), ["a", "b"]);
  assert.match((await run("group", "list")).stdout, /billing/);

  assert.equal(JSON.parse((await run("retention", "release", "--yes", "--json")).stdout).released, true);
  await restored.advance({ days: 1 });
  assert.deepEqual([await texts(restored, "orders"), await texts(restored, "ledger")], [[], ["a", "b"]]);
  assert.doesNotMatch((await run("group", "list")).stdout + (await run("status")).stdout, /billing|held/);
  await run("retention", "hold");
  assert.equal(JSON.parse((await run("retention", "--json")).stdout).isHeld, true);
});
