import assert from "node:assert/strict";
import { cpSync, existsSync, readFileSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { newUuid } from "../../src/cluster/engines/meta-properties.ts";
import { makeTopic, until, untilInSync, untilServing } from "../support/cluster.ts";
import { CommandLine } from "../support/command-line.ts";
import { holdfast } from "../support/node-group.ts";
import { FIRST_SEGMENT, flipBitIn, Nodes, skip, succeeded } from "../support/recovery.ts";
import { unlessAllVariants } from "../support/variants.ts";

// Tests `holdfast recover quorum` on the directories of stopped nodes.

const VALUES = ["one", "two", "three"];

function metadataSegment(directory: string): string {
  return join(directory, "__cluster_metadata-0", FIRST_SEGMENT);
}

/** Starts three nodes, fills the topic t, kills the nodes, and empties the disks of nodes 2 and 3. */
async function loseTwoDisks(nodes: Nodes, ...formatOptions: string[]): Promise<void> {
  await nodes.formatAndStart([1, 2, 3], ...formatOptions);
  await untilServing(nodes.group);
  await makeTopic(nodes.group, "t:1:3");
  await nodes.produce("t", VALUES);
  await Promise.all(nodes.group.nodes.map((node) => node.kill()));
  for (const id of [2, 3]) rmSync(nodes.dataDir(id), { recursive: true });
}

async function assertRecovered(nodes: Nodes): Promise<void> {
  await Promise.all(nodes.group.nodes.filter(({ isUp }) => !isUp).map((node) => node.start()));
  await untilInSync(nodes.group, "t");
  await nodes.produce("t", ["four"]);
  assert.deepEqual(await nodes.values("t"), [...VALUES, "four"]);
  await until("there are three voters", 60_000, async () => (await nodes.status()).quorum?.voters.length === 3);
  assert.match(await nodes.out(["recover"]), /Nothing needs doing/);
}

test("a static quorum is rebuilt from one node after the others have formed a new cluster", {
  skip,
}, async (context) => {
  const nodes = await Nodes.make(context, 3);
  const { group } = nodes;
  await loseTwoDisks(nodes);
  await nodes.formatAndStart([2, 3]);
  await until("the new cluster has two brokers", 60_000, async () => (await nodes.status()).brokers.length === 2);
  await makeTopic(group, "t:1:2");
  await nodes.produce("t", ["stranger"]);
  const rebuild = (id: number, ...options: string[]) =>
    holdfast(["recover", "quorum", "--from", "1", "--config", nodes.config(id), ...options]);

  const running = await rebuild(2, "--yes");
  assert.equal(running.code, 1);
  assert.match(running.stderr, /Node 2 is running/);
  await Promise.all(group.nodes.map((node) => node.kill()));
  const before = readFileSync(metadataSegment(nodes.dataDir(1)));
  assert.equal((await rebuild(1)).code, 2);
  succeeded(await rebuild(1, "--dry-run"));
  assert.deepEqual(readFileSync(metadataSegment(nodes.dataDir(1))), before);

  for (const id of [1, 2, 3]) {
    const [{ setAside }] = JSON.parse(succeeded(await rebuild(id, "--yes", "--json"))).nodes;
    assert.ok(existsSync(join(setAside, FIRST_SEGMENT)));
  }
  // The survivor starts last, so the others have another chance to form a new cluster.
  await Promise.all([2, 3].map((id) => group.node(id).start()));
  for (const id of [2, 3])
    await until(
      `node ${id} waits`,
      60_000,
      async () => (await nodes.metric(id, "holdfast_metadata_log_damaged")) === 1,
    );
  await group.node(3).kill();
  await group.node(1).start();
  await until("two voters elect the survivor", 60_000, async () => (await nodes.status()).controller === 1);
  await assertRecovered(nodes);
  const stray = (await nodes.status()).setAside.find(({ topic }) => topic === "t");
  assert.equal(succeeded(await holdfast(["recover", "export", stray?.path ?? "none"])), "stranger\n");
});

test("a dynamic quorum is rebuilt from one node, and the replaced controllers join it", {
  skip: skip || unlessAllVariants,
}, async (context) => {
  const nodes = await Nodes.make(context, 3, "dynamic");
  const voters = nodes.controllerPorts.map((port, index) => `${index + 1}@127.0.0.1:${port}:${newUuid()}`);
  await loseTwoDisks(nodes, "--initial-controllers", voters.join(","));
  const alone = await holdfast(["recover", "quorum", "--from", "1", "--config", nodes.config(2), "--yes"]);
  assert.match(alone.stderr, /belongs to no cluster.*\nFormat it/);
  const configs = [1, 2, 3].flatMap((id) => ["--config", nodes.config(id)]);
  const empty = await holdfast(["recover", "quorum", "--from", "2", ...configs, "--yes"]);
  assert.match(empty.stderr, /cannot be rebuilt from node 2: .* contains no metadata/);
  assert.match(succeeded(await holdfast(["recover", "quorum", "--from", "1", ...configs, "--yes"])), /the only voter/);
  await assertRecovered(nodes);
});

/** Fills and stops a dynamic quorum, and returns nodes with other addresses to which `transfer` has given its data. */
async function atOtherAddresses(context: TestContext, transfer: (from: string, to: string) => void): Promise<Nodes> {
  const [original, nodes] = [await Nodes.make(context, 3, "dynamic"), await Nodes.make(context, 3, "dynamic")];
  const voters = original.controllerPorts.map((port, index) => `${index + 1}@127.0.0.1:${port}:${newUuid()}`);
  await original.formatAndStart([1, 2, 3], "--initial-controllers", voters.join(","));
  await untilServing(original.group);
  await makeTopic(original.group, "t:1:3");
  await original.produce("t", VALUES);
  await Promise.all(original.group.nodes.map((node) => node.stop()));
  for (const id of [1, 2, 3]) transfer(original.dataDir(id), nodes.dataDir(id));
  return nodes;
}

test("a dynamic quorum whose controllers have all moved says so, and is rebuilt", { skip }, async (context) => {
  const moved = await atOtherAddresses(context, renameSync);
  await moved.group.start();
  await moved.group.untilLogged(1, /"voters":"127\.0\.0\.1:\d+, .*If all controllers have moved.*recover quorum/);
  await Promise.all(moved.group.nodes.map((node) => node.stop()));
  const configs = [1, 2, 3].flatMap((id) => ["--config", moved.config(id)]);
  succeeded(await holdfast(["recover", "quorum", "--from", "1", ...configs, "--yes"]));
  await assertRecovered(moved);
});

test("a copy of a dynamic quorum at other addresses starts only after its quorum is rebuilt", {
  skip,
}, async (context) => {
  const copy = await atOtherAddresses(context, (from, to) => cpSync(from, to, { recursive: true }));
  const first = copy.group.node(1);
  for (let attempt = 1; attempt <= 2; attempt++) {
    await first.start();
    await until("the copied node stops", 60_000, async () => !first.isUp);
  }
  assert.match(await copy.group.logOf(1), /This directory is a copy\. Its metadata has the voters .*recover quorum/);
  const configs = [1, 2, 3].flatMap((id) => ["--config", copy.config(id)]);
  succeeded(await holdfast(["recover", "quorum", "--from", "1", ...configs, "--yes"]));
  await assertRecovered(copy);
});

test("a bad batch in a sole voter's metadata log costs only the topic that it created", { skip }, async (context) => {
  const nodes = await Nodes.make(context, 1);
  const { group } = nodes;
  await nodes.formatAndStart([1]);
  await untilServing(group);
  for (const topic of ["earlier", "unlucky", "later"])
    await nodes.produce(await makeTopic(group, `${topic}:1:1`), [topic]);
  await group.node(1).stop();
  flipBitIn(metadataSegment(nodes.dataDir(1)), "unlucky");
  await group.node(1).start();
  await until("the node has stopped", 60_000, async () => !group.node(1).isUp);
  assert.match(await group.logOf(1), /holdfast recover/);

  const shown = succeeded(
    await holdfast(["recover", "quorum", "--from", "1", "--data-dir", nodes.dataDir(1), "--yes"]),
  );
  assert.match(shown, /2 topics \(earlier, later\).*\n.*Damaged: offsets \d+–\d+: a batch does not match its CRC/);
  assert.match(shown, /Set aside at the next start.*the logs unlucky-0/);
  await group.node(1).start();
  await untilInSync(group, "later");
  assert.deepEqual([await nodes.values("earlier"), await nodes.values("later")], [["earlier"], ["later"]]);
  const stray = (await nodes.status()).setAside.find(({ topic }) => topic === "unlucky");
  assert.equal(succeeded(await holdfast(["recover", "export", stray?.path ?? "none"])), "unlucky\n");
});

test("the directory of `up` is rebuilt with one command", { skip }, async (context) => {
  const cli = await CommandLine.open();
  const directory = join(cli.scratch, "data");
  const up = ["up", "--any-port", "--json", "--no-console", "--data-dir", directory];
  let cluster = cli.start([...up, "--topic", "t:1:3"]);
  context.after(async () => {
    cluster.child.kill("SIGTERM");
    await cluster.ended;
    await cli.close();
  });
  await cluster.lines(1);
  await cli.out("produce", "t", "kept");
  const rebuild = ["recover", "quorum", "--from", "3", "--data-dir", directory, "--yes"];
  assert.match((await cli.run(rebuild)).stderr, /Node 1 is running/);
  await cli.stop(cluster);
  for (const id of [1, 2]) rmSync(join(directory, `broker-${id}`), { recursive: true });
  const { stdout } = await cli.run(["recover", "--data-dir", directory, "--json"]);
  const found = JSON.parse(stdout).nodes.map(({ metadata }: { metadata: { topics: object[] } }) => metadata.topics);
  assert.deepEqual(found, [[], [], [{ name: "t", partitions: 1 }]]);
  await cli.out(...rebuild);
  cluster = cli.start(up);
  await cluster.lines(1);
  await cli.out("recover", "--yes");
  assert.equal(await cli.out("consume", "t", "--from-beginning"), "kept\n");
});
