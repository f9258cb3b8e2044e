import assert from "node:assert/strict";
import { cpSync, mkdirSync, readdirSync, renameSync, rmdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { after, type TestContext, test } from "node:test";
import { engine, makeTopic, startCluster, until } from "../support/cluster.ts";
import { CommandLine } from "../support/command-line.ts";
import { EAGER_TIERS, LIMIT_MS } from "../support/tiered-storage.ts";

const skip = engine === "kafka" && "Only Holdfast's quorum can be rebuilt";
const cli = await CommandLine.open();
after(() => cli.close());

const TIERED = { "remote.storage.enable": "true", "internal.segment.bytes": "2100", "local.retention.bytes": "1" };
const METADATA = "__cluster_metadata-0";

async function start(context: TestContext, dataDir: string, brokers: number, properties: Record<string, string>) {
  const cluster = await startCluster({ brokers, dataDir, properties });
  context.after(() => cluster.stopNow());
  const run = (line: string) => cli.run([...line.split(" "), "--bootstrap-server", cluster.bootstrapServers]);
  const untilPrinted = (line: string, expected: RegExp): Promise<void> =>
    until(`${line} prints ${expected}`, LIMIT_MS, async () => expected.test((await run(line)).stdout));
  return { cluster, run, untilPrinted };
}

/** Saves the metadata log of the stopped broker 1. Returns a function that rolls it back to this state. */
function saveMetadata(dataDir: string): () => void {
  const [path, copy] = [join(dataDir, "broker-1", METADATA), `${dataDir}-metadata`];
  cpSync(path, copy, { recursive: true });
  return () => {
    rmSync(path, { recursive: true });
    renameSync(copy, path);
  };
}

async function rebuild(dataDir: string, ...options: string[]): Promise<string> {
  const { code, stdout, stderr } = await cli.run([
    ..."recover quorum --from 1 --yes --data-dir".split(" "),
    dataDir,
    ...options,
  ]);
  assert.equal(code, 0, stderr);
  return stdout;
}

/** Returns a stopped cluster whose metadata lacks the tiered topic `orders`, and has the tiered topics `known`. */
async function withForgottenTopic(context: TestContext, name: string, known: string[]) {
  const [dataDir, store] = [name, `${name}-store`].map((each) => join(cli.scratch, each));
  mkdirSync(store);
  const restart = () => start(context, dataDir, 1, { ...EAGER_TIERS, "rsm.config.dir": store });
  const first = await restart();
  for (const topic of known) {
    await makeTopic(first.cluster, `${topic}:1:1`, TIERED);
    await first.untilPrinted("topic describe __remote_log_metadata", /leader/);
  }
  await first.cluster.stop();
  const rollBack = saveMetadata(dataDir);
  const { cluster, run, untilPrinted } = await restart();
  await makeTopic(cluster, "orders:1:1", TIERED);
  for (const value of "abcd") await run(`produce orders ${value.padEnd(2000, "-")}`);
  await untilPrinted("topic describe orders", /0-2 +none +3/);
  await cluster.stop();
  rollBack();
  return { dataDir, store, restart };
}

test("a rebuilt quorum takes the cluster's first tiered topic from the store", { skip }, async (t) => {
  const { dataDir, restart } = await withForgottenTopic(t, "first", []);
  assert.match(await rebuild(dataDir), /From the remote store: the topics __remote_log_metadata, orders/);
  const { run, untilPrinted } = await restart();
  await untilPrinted("consume orders --from-beginning", /^a-+\nb-+\nc-+\nd-+\n$/);
  await run(`produce orders ${"e".repeat(2000)}`);
  await untilPrinted("topic describe orders", /0-3 +none +4/);
});

test("recover names a topic that a rebuild without the store forgot, and another rebuild brings it back", {
  skip,
}, async (t) => {
  const { dataDir, store, restart } = await withForgottenTopic(t, "second", ["known"]);
  renameSync(store, `${store}-away`);
  mkdirSync(store);
  assert.match(await rebuild(dataDir), /The remote store was not read.*Check that it is mounted/);
  rmdirSync(store);
  renameSync(`${store}-away`, store);
  const without = await restart();
  await without.untilPrinted("recover", /orders-0: offsets 0–2 .*holdfast recover quorum/s);
  assert.equal((await without.run("recover")).code, 1);
  const isSuperseded = (name: unknown): boolean => /superseded.metadata.\d/.test(String(name));
  await until("the saved metadata is replaced", LIMIT_MS, async () =>
    readdirSync(store, { recursive: true }).some(isSuperseded),
  );
  await without.cluster.stop();

  assert.match(await rebuild(dataDir), /From the remote store: the topics orders\n/);
  const { run, untilPrinted } = await restart();
  await untilPrinted("consume orders --from-beginning", /^a-+\nb-+\nc-+\n$/);
  assert.equal((await run("recover")).code, 0);
});

test("recover names a topic that a rebuild forgot to be tiered, and another rebuild brings its records back", {
  skip,
}, async (t) => {
  const [dataDir, store] = ["untiered", "untiered-store"].map((each) => join(cli.scratch, each));
  mkdirSync(store);
  const restart = () => start(t, dataDir, 3, { ...EAGER_TIERS, "rsm.config.dir": store });
  const first = await restart();
  await makeTopic(first.cluster, "orders:1:3", { "internal.segment.bytes": "2100" });
  await first.run("produce orders early");
  // This topic stops being tiered on purpose, and must stay so.
  await makeTopic(first.cluster, "former:1:3", TIERED);
  for (const value of "ab") await first.run(`produce former ${value.padEnd(2000, "-")}`);
  await first.untilPrinted("topic describe former", / 0 +none +1/);
  await first.run("config alter topic/former remote.storage.enable=false remote.log.delete.on.disable=true");
  const isStored = (pattern: RegExp): boolean =>
    readdirSync(store, { recursive: true }).some((name) => pattern.test(String(name)));
  await until("its segments are deleted", LIMIT_MS, async () => !isStored(/former.*\.log$/));
  await first.run("config alter topic/former remote.log.delete.on.disable=false");
  await first.untilPrinted("status --wait", /stop one node/);
  await first.cluster.broker(1).stop();
  await first.run("config alter topic/orders remote.storage.enable=true local.retention.bytes=1");
  for (const value of "abc") await first.run(`produce orders ${value.padEnd(2000, "-")}`);
  await first.untilPrinted("topic describe orders", /0-2 +none +3/);
  await first.cluster.stop();
  for (const id of [2, 3]) {
    rmSync(join(dataDir, `broker-${id}`), { recursive: true });
    mkdirSync(join(dataDir, `broker-${id}`));
  }

  assert.match(await rebuild(dataDir, "--set", `rsm.config.dir=${store}-away`), /The remote store was not read/);
  const without = await restart();
  await without.untilPrinted("recover --yes", /in the remote store\n +orders-0: offsets 0–2 [^\n]*\n +To get/);
  await until("the saved metadata is replaced", LIMIT_MS, async () => isStored(/superseded.metadata.\d/));
  await without.cluster.stop();
  // The store's directory still comes from the brokers' files.
  const plan = await rebuild(dataDir, "--set", "rsm.config.key.prefix=");
  assert.match(plan, /the later replicas and configs of orders\n/);
  const { run, untilPrinted } = await restart();
  await untilPrinted("recover --yes", /Nothing needs doing/);
  assert.match((await run("consume orders --from-beginning")).stdout, /^early\na-+\nb-+\n$/);
});

test("retention is not released while a topic has remote records without being tiered", { skip }, async (t) => {
  const [dataDir, store] = ["held", "held-store"].map((each) => join(cli.scratch, each));
  mkdirSync(store);
  const restart = () => start(t, dataDir, 1, { ...EAGER_TIERS, "rsm.config.dir": store });
  const first = await restart();
  await makeTopic(first.cluster, "known:1:1", TIERED);
  await makeTopic(first.cluster, "orders:1:1", { "internal.segment.bytes": "2100" });
  await first.untilPrinted("topic describe __remote_log_metadata", /leader/);
  await first.cluster.stop();
  const rollBack = saveMetadata(dataDir);
  const second = await restart();
  await second.run("config alter topic/orders remote.storage.enable=true local.retention.bytes=1");
  for (const value of "abc") await second.run(`produce orders ${value.padEnd(2000, "-")}`);
  await second.untilPrinted("topic describe orders", /0-1 +none +2/);
  await second.cluster.stop();
  rollBack();
  await rebuild(dataDir, "--set", `rsm.config.dir=${store}-away`);

  const { run, untilPrinted } = await restart();
  await untilPrinted("recover --yes", /Forgotten topics in the remote store\n +orders-0/);
  assert.match((await run("retention release --yes")).stderr, /would lose their remote records: orders/);
  await run("topic alter orders --config remote.storage.enable=true");
  await untilPrinted("retention release --yes", /Released/);
  await untilPrinted("consume orders --from-beginning", /^a-+\nb-+\nc-+\n$/);
});

/** Returns a rebuilt cluster whose metadata lacks the move of `orders` from broker 1 to broker 2. */
async function withForgottenMove(context: TestContext, name: string) {
  const dataDir = join(cli.scratch, name);
  const restart = () => start(context, dataDir, 3, {});
  const first = await restart();
  await first.run("topic create orders --partitions 1 --replication-factor 1");
  await first.run("topic reassign orders --replicas 0=1");
  await first.run("produce orders before");
  await first.cluster.stop();
  const rollBack = saveMetadata(dataDir);
  const { cluster, run } = await restart();
  await run("topic reassign orders --replicas 0=2");
  await run("produce orders after");
  await cluster.stop();
  rollBack();
  await rebuild(dataDir);
  return restart();
}

test("a partition whose move a rebuilt quorum forgot waits, and recover elects the broker that has it", {
  skip,
}, async (t) => {
  const { cluster, run, untilPrinted } = await withForgottenMove(t, "moved");
  await untilPrinted("recover --dry-run", /orders-0: no leader.*Broker 2 becomes leader; its log ends at 2/s);
  await cluster.brokers[1].stop();
  const waiting = await run("recover --yes --topic orders");
  assert.match(waiting.stdout, /Bring back broker 2/);
  assert.equal(waiting.code, 3);
  await cluster.brokers[1].start();
  await untilPrinted("recover --yes --topic orders", /Broker 2 leads orders-0/);
  await untilPrinted("consume orders --from-beginning", /^before\nafter\n$/);
  await untilPrinted("recover", /Nothing needs doing/);
});

test("recover names the records of a forgotten move if the partition has continued without them", {
  skip,
}, async (t) => {
  const { run, untilPrinted } = await withForgottenMove(t, "continued");
  await untilPrinted("recover --dry-run", /orders-0: no leader/);
  await run("topic elect orders --unclean --yes");
  await untilPrinted("recover", /orders-0 on broker 2: offsets 0–1/);
  const { code, stdout } = await run("recover --json");
  assert.equal(code, 1);
  const exported = await cli.run(["recover", "export", JSON.parse(stdout).unassigned[0].path]);
  assert.equal(exported.stdout, "before\nafter\n");
  await untilPrinted("retention release --yes", /Released/);
  await untilPrinted("recover", /Set aside.*orders-0 on node 2.*Nothing needs doing.*export what you need/s);
});
