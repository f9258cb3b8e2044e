import assert from "node:assert/strict";
import { cpSync, mkdirSync, readdirSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { after, type TestContext, test } from "node:test";
import { engine, makeTopic, startCluster, until } from "../support/cluster.ts";
import { CommandLine } from "../support/command-line.ts";
import { EAGER_TIERS, LIMIT_MS } from "../support/tiered-storage.ts";

const skip = engine === "kafka" && "Apache Kafka ignores who owns a store, and what it has";
const cli = await CommandLine.open();
after(() => cli.close());

async function start(context: TestContext, dataDir: string, store: string) {
  const cluster = await startCluster({ brokers: 1, dataDir, properties: { ...EAGER_TIERS, "rsm.config.dir": store } });
  context.after(() => cluster.stopNow());
  const run = (line: string) => cli.run([...line.split(" "), "--bootstrap-server", cluster.bootstrapServers]);
  const untilPrinted = (line: string, expected: RegExp): Promise<void> =>
    until(`${line} prints ${expected}`, LIMIT_MS, async () => expected.test((await run(line)).stdout));
  return { cluster, run, untilPrinted };
}

/** Returns the directories of a stopped cluster whose offsets 0 to 2 are only in the store. */
async function stopped(context: TestContext, name: string): Promise<{ dataDir: string; store: string }> {
  const [dataDir, store] = [name, `${name}-store`].map((each) => join(cli.scratch, each));
  mkdirSync(store);
  const { cluster, run, untilPrinted } = await start(context, dataDir, store);
  const configs = { "remote.storage.enable": "true", "internal.segment.bytes": "2100", "local.retention.bytes": "1" };
  await makeTopic(cluster, "orders:1:1", configs);
  for (const value of "abcd") await run(`produce orders ${value.padEnd(2000, "-")}`);
  await untilPrinted("topic describe orders", /0-2 +none +3/);
  await cluster.stop();
  return { dataDir, store };
}

test("a cluster that was copied to another disk uploads again once it has taken over the store", {
  skip,
}, async (t) => {
  const { dataDir, store } = await stopped(t, "original");
  const movedDir = join(cli.scratch, "moved");
  cpSync(dataDir, movedDir, { recursive: true });
  const { run, untilPrinted } = await start(t, movedDir, store);
  await untilPrinted("recover", /Broker 1 runs on a copy of its directories.*--take-over-store/);
  await untilPrinted("recover --take-over-store --dry-run --json", /needs-decision/);
  const unconfirmed = await run("recover --take-over-store");
  assert.deepEqual([unconfirmed.code, unconfirmed.stdout.includes(`remote store ${store},`)], [2, true]);
  assert.match((await run("recover --take-over-store --yes")).stdout, /Broker 1 has taken over the store/);
  await run(`produce orders ${"e".repeat(2000)}`);
  await untilPrinted("topic describe orders", /0-3 +none +4/);
  assert.equal((await run("recover")).code, 0);
  assert.deepEqual(readdirSync(join(store, "holdfast", "owners")), ["0000000001", "0000000002"]);
});

test("a copy takes over the store only with --accept-loss if the original has later records", { skip }, async (t) => {
  const { dataDir, store } = await stopped(t, "outlived");
  const copyDir = join(cli.scratch, "outdated");
  cpSync(dataDir, copyDir, { recursive: true });
  const original = await start(t, dataDir, store);
  for (const value of "ef") await original.run(`produce orders ${value.padEnd(2000, "-")}`);
  await original.untilPrinted("topic describe orders", /0-4 +none +5/);
  await original.cluster.stop();

  const { run, untilPrinted } = await start(t, copyDir, store);
  await untilPrinted("recover", /orders-0 reached offset [56], but ends at 4 here.*--from-bucket/);
  const refused = await run("recover --take-over-store --yes");
  assert.equal(refused.code, 1);
  assert.match(refused.stderr, /Nothing was changed.*--from-bucket.*--accept-loss/s);
  await untilPrinted("recover --take-over-store --accept-loss --dry-run --json", /needs-decision/);
  const { stdout } = await run("recover --take-over-store --accept-loss --yes");
  assert.match(stdout, /Given up: .*holdfast retention release/s);
  await untilPrinted("config describe broker", /holdfast.retention.hold +true/);
});

test("recover waits for the store, and a partition without its files continues from there", { skip }, async (t) => {
  const { dataDir, store } = await stopped(t, "damaged");
  rmSync(join(dataDir, "broker-1", "orders-0"), { recursive: true });
  renameSync(store, `${store}-away`);
  const { run, untilPrinted } = await start(t, dataDir, store);
  const waiting = await run("recover --yes");
  assert.match(waiting.stdout, /The remote store may have more records, but cannot be read/);
  assert.equal(waiting.code, 3);
  assert.equal((await run("recover --without-store --dry-run")).code, 1);
  renameSync(`${store}-away`, store);
  assert.match(
    (await run("recover --yes")).stdout,
    /continues after offsets 0–2 in the remote store.*at least offset 3/,
  );
  await run("produce orders new");
  await untilPrinted("topic describe orders", /0-2 +none +3/);
  assert.match((await run("consume orders --from-beginning")).stdout, /^a-+\nb-+\nc-+\nnew\n$/);
});
