import assert from "node:assert/strict";
import { rmSync, statSync, truncateSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { fetchHealth } from "../../src/admin/broker-health.ts";
import { makeTopic, until, untilInSync, untilServing, withAdmin } from "../support/cluster.ts";
import { holdfast } from "../support/node-group.ts";
import { FIRST_SEGMENT, flipBitIn, Nodes, skip, succeeded } from "../support/recovery.ts";
import { unlessAllVariants } from "../support/variants.ts";

// Tests `holdfast recover` on running clusters whose damage no replica can repair.

test("with one replica, a bad batch costs that batch only, after the operator agrees", { skip }, async (context) => {
  const nodes = await Nodes.make(context, 1);
  const { group } = nodes;
  await nodes.formatAndStart([1]);
  await untilServing(group);
  await makeTopic(group, "t:1:1");
  for (const values of [["first"], ["second", "third"], ["last"]]) await nodes.produce("t", values);
  assert.match(await nodes.out(["recover"]), /Nothing needs doing/);
  await group.node(1).stop();
  const folder = join(nodes.dataDir(1), "t-0");
  for (const text of ["second", "third"]) flipBitIn(join(folder, FIRST_SEGMENT), text);

  const inspected = await holdfast(["recover", "--config", nodes.config(1)]);
  assert.equal(inspected.code, 1);
  assert.match(inspected.stdout, /t-0: offsets 1–2: a batch does not match its CRC/);
  const exported = await holdfast(["recover", "export", folder]);
  assert.deepEqual([exported.code, exported.stdout], [1, "first\nlast\n"]);
  assert.match(exported.stderr, /Damaged: offset.* a batch does not match its CRC/);

  await group.node(1).start();
  await untilServing(group);
  const stopped = await nodes.run(["consume", "t", "--from-beginning"]);
  assert.equal(stopped.code, 1);
  assert.match(stopped.stderr, /t-0 cannot be read at offset 1.*CORRUPT_MESSAGE.*\n`holdfast recover`/);
  const status = await nodes.status();
  assert.deepEqual([status.healthy, status.damaged.map(({ topic, broker }) => [topic, broker])], [false, [["t", 1]]]);
  assert.equal(await nodes.metric(1, "holdfast_damaged_replicas"), 1);

  const unconfirmed = await nodes.run(["recover"]);
  assert.equal(unconfirmed.code, 2);
  assert.match(unconfirmed.stdout, /No replica can read offsets 1–2\./);
  assert.equal((await nodes.run(["recover", "--dry-run"])).code, 1);
  assert.match(await nodes.out(["recover", "--yes"]), /Gave up offsets 1–2 of t-0/);

  const { code, stdout } = await nodes.run(["consume", "t", "--from-beginning"]);
  assert.deepEqual([code, stdout], [5, "first\nlast\n"]);
  await nodes.produce("t", ["new"]);
  await group.node(1).stop();
  succeeded(await holdfast(["recover", "--data-dir", nodes.dataDir(1)]));
  await group.node(1).start();
  await untilServing(group);
  const read = await nodes.run(["consume", "t", "--from-beginning", "--accept-incomplete"]);
  assert.equal(succeeded(read), "first\nlast\nnew\n");
  assert.equal(read.stderr, "Skipped offsets 1–2 of t-0: no longer in the log.\n");
  assert.equal((await nodes.status()).healthy, true);
});

test("with one replica, one flipped bit costs nothing, after the operator agrees", { skip }, async (context) => {
  const nodes = await Nodes.make(context, 1);
  const { group } = nodes;
  await nodes.formatAndStart([1]);
  await untilServing(group);
  await makeTopic(group, "t:1:1");
  for (const values of [["first"], ["second", "third"], ["last"]]) await nodes.produce("t", values);
  flipBitIn(join(nodes.dataDir(1), "t-0", FIRST_SEGMENT), "second");
  await group.node(1).stop();
  await group.node(1).start();
  await untilServing(group);
  assert.equal((await nodes.run(["consume", "t", "--from-beginning"])).code, 1);
  await until("the plan offers a correction", 30_000, async () =>
    (await nodes.run(["recover", "--dry-run"])).stdout.includes("one flipped bit per batch in offsets 1–2"),
  );
  assert.match(await nodes.out(["recover", "--yes"]), /\nCorrected offsets 1–2 of t-0\.\n$/);
  assert.deepEqual(await nodes.values("t"), ["first", "second", "third", "last"]);
});

test("a sole replica whose last batch is bad leads again, after the operator agrees", {
  skip: skip || unlessAllVariants,
}, async (context) => {
  const nodes = await Nodes.make(context, 1);
  const { group } = nodes;
  await nodes.formatAndStart([1]);
  await untilServing(group);
  await makeTopic(group, "t:1:1");
  for (const value of ["first", "last"]) await nodes.produce("t", [value]);
  await group.node(1).stop();
  flipBitIn(join(nodes.dataDir(1), "t-0", FIRST_SEGMENT), "last");
  await group.node(1).start();
  await untilServing(group);
  assert.match(await nodes.out(["topic", "elect", "t", "--unclean", "--yes"]), /Broker 1 leads t-0/);
  assert.deepEqual(await nodes.values("t"), ["first"]);
});

test("the most complete replica is elected, and the records that it lacked can be exported", {
  skip,
}, async (context) => {
  const nodes = await Nodes.make(context, 3);
  const { group } = nodes;
  await nodes.formatAndStart([1, 2, 3]);
  await untilServing(group);
  await makeTopic(group, "t:1:3");
  const segment = (id: number): string => join(nodes.dataDir(id), "t-0", FIRST_SEGMENT);
  const sizes: number[] = [];
  for (const value of ["one", "two", "three"]) {
    await nodes.produce("t", [value]);
    sizes.push(statSync(segment(1)).size);
  }
  await until("broker 3 knows that all records are committed", 30_000, async () => {
    const health = (
      await withAdmin(group, async (admin) => fetchHealth(admin, [3], [{ topic: "t", partition: 0 }]))
    ).get(3);
    return typeof health === "object" && health.replicas[0].highWatermark === 3;
  });
  await group.node(3).stop();
  await Promise.all([1, 2].map((id) => group.node(id).kill()));
  // The journals would restore the records.
  for (const id of [1, 2]) rmSync(join(nodes.dataDir(id), "holdfast.journal"), { recursive: true });
  truncateSync(segment(1), sizes[0]);
  truncateSync(segment(2), sizes[1]);
  await Promise.all([1, 2].map((id) => group.node(id).start()));
  await until("both damaged replicas are reported, and there is no leader", 60_000, async () => {
    const { controller, partitions } = await nodes.survey();
    return (
      controller !== null &&
      partitions[0].leader === null &&
      partitions[0].elects === 2 &&
      partitions[0].replicas.filter(({ state }) => state === "damaged").length === 2
    );
  });

  const waiting = await nodes.run(["recover", "--yes"]);
  assert.equal(waiting.code, 3);
  assert.match(waiting.stdout, /ring back broker 3/);
  const refused = await nodes.run(["topic", "elect", "t", "--unclean"]);
  assert.match(refused.stderr, /Broker 2 becomes leader; its log ends at 2\..*at least offset 2\./);
  const done = JSON.parse(await nodes.out(["recover", "--yes", "--without", "3", "--json"]));
  assert.deepEqual(
    [done.outcome, done.recovered, done.partitions[0].lostEnd],
    ["recovered", ["t-0"], { from: 2, to: 3 }],
  );
  assert.deepEqual(await nodes.values("t"), ["one", "two"]);

  await group.node(3).start();
  await untilInSync(group, "t");
  const setAside = (await nodes.status()).setAside.filter(({ broker }) => broker === 3);
  assert.deepEqual(
    setAside.map(({ fromOffset, toOffset }) => [fromOffset, toOffset]),
    [[2, 3]],
  );
  assert.equal(await nodes.metric(3, "holdfast_set_aside_folders"), 1);
  const exported = succeeded(await holdfast(["recover", "export", setAside[0].path, "--json"]));
  assert.match(exported, /^\{"topic":"t","partition":0,"offset":2,/);
  await nodes.out(["produce", "t", "--input", "json"], exported);
  assert.deepEqual(await nodes.values("t"), ["one", "two", "three"]);
});
