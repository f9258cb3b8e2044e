import assert from "node:assert/strict";
import { after, before, beforeEach, test } from "node:test";
import { Admin } from "../../src/admin/admin.ts";
import { recordPorts } from "../../src/admin/client/record-ports.ts";
import { findRebalance } from "../../src/admin/groups/group-rebalance.ts";
import { describeGroup, listGroups } from "../../src/console/server/groups.ts";
import { Holdfast, type Snapshot } from "../../src/index.ts";
import { CommandLine } from "../support/command-line.ts";
import { ScriptedStreamsMember, STREAMS_PROPERTIES } from "../support/scripted-streams-member.ts";

// Tests streams groups together with the commands, the console, restores and skipped time.

const BOTH = "active 0,1 standby -";
const cli = await CommandLine.open();
let cluster: Holdfast;
let admin: Admin;
/** The cluster with three records in lines-0, before it has any group. */
let seeded: Snapshot;

before(async () => {
  const properties = { "offsets.topic.num.partitions": "2", ...STREAMS_PROPERTIES };
  cluster = await Holdfast.start({ brokers: 1, topics: ["lines:2"], properties });
  admin = await Admin.connect(cluster.bootstrapServers);
  await cluster.produce(
    "lines",
    [..."abc"].map((value) => ({ value, partition: 0 })),
  );
  seeded = await cluster.snapshot();
});
beforeEach(() => cluster.restore(seeded));
after(async () => {
  admin?.close();
  await cluster?.stop();
  await cli.close();
});

function holdfast(line: string): Promise<string> {
  return cli.out(...line.split(" "), "--bootstrap-server", cluster.bootstrapServers);
}

/** Returns a member that has both tasks and has committed offset 1. */
async function joinAnn(): Promise<ScriptedStreamsMember> {
  const ann = new ScriptedStreamsMember(admin, "count", "lines", "ann");
  await ann.untilAssigned(BOTH);
  assert.equal(await ann.commit(1), "NONE");
  return ann;
}

async function why(): Promise<string> {
  const { reason, message } = await cluster.why({ topic: "lines", partition: 0, offset: 0, group: "count" });
  return `${reason}: ${message}`;
}

async function lastCause(): Promise<string | null | undefined> {
  return (await findRebalance(admin, "count", await recordPorts())).last?.cause;
}

test("`group` and the console list, describe, reset and delete a streams group", async () => {
  const ann = await joinAnn();
  assert.match(await holdfast("group list"), /^count +Stable +streams +streams +\d +\S+ +\S/m);
  assert.match(await holdfast("group describe count"), /^lines +0 +1 +3 +2 +holdfast-cli/m);
  assert.match(await why(), /^already-read/);
  assert.deepEqual(await listGroups(admin), [{ group: "count", type: "streams", state: "Stable", coordinator: 1 }]);
  assert.equal((await describeGroup(admin, "count")).totals.lag, 2);
  await assert.rejects(holdfast("group reset count --to-offset 0 --topic lines"), /member/);

  await ann.heartbeat(-1);
  assert.equal(await lastCause(), "ann left or was removed");
  await holdfast("group reset count --to-offset 0 --topic lines");
  assert.match(await why(), /^no-members/);
  await holdfast("group delete count");
  assert.equal(await holdfast("group list"), "");
});

test("`why` and the console name the source topic that a streams group is waiting for", async () => {
  const ann = new ScriptedStreamsMember(admin, "count", "words", "ann");
  assert.equal(await ann.heartbeat(), "active - standby -");
  assert.equal(await lastCause(), "ann joined");
  assert.match(await why(), /^not-assigned: The streams group count is not ready.* waiting for words to be created/);
  const { type, missingTopics } = await describeGroup(admin, "count");
  assert.deepEqual([type, missingTopics], ["streams", ["words"]]);
});

test("a test can force a streams group to rebalance, and expire a member", async () => {
  const ann = await joinAnn();
  const { epoch } = ann;
  await cluster.rebalance("count");
  assert.deepEqual([await ann.heartbeat(), ann.epoch], [BOTH, epoch + 1]);
  assert.equal(await cluster.expireMember("count", "ann"), "ann");
  assert.equal(await ann.heartbeat(), "UNKNOWN_MEMBER_ID");
});

test("after a restore, a member of a streams group rejoins at the restored offsets", async () => {
  const ann = await joinAnn();
  const snapshot = await cluster.snapshot();
  await ann.commit(3);
  await cluster.restore(snapshot);
  assert.equal(await ann.commit(3), "UNKNOWN_MEMBER_ID");
  assert.equal(await ann.heartbeat(), "UNKNOWN_MEMBER_ID");
  await ann.untilAssigned(BOTH);
  assert.match(await holdfast("group describe count"), /^lines +0 +1 +3 +2 +holdfast-cli/m);

  // This snapshot has neither the group nor its changelog topic.
  await cluster.restore(seeded);
  assert.equal(await ann.heartbeat(), "UNKNOWN_MEMBER_ID");
  await ann.untilAssigned(BOTH);
});

test("the offsets of a streams group expire a week after its last member left, in skipped time", async () => {
  const ann = await joinAnn();
  await cluster.advance({ days: 6 });
  await ann.heartbeat(-1);
  await cluster.advance({ days: 6 });
  assert.match(await holdfast("group list"), /^count +Empty/m);
  await cluster.advance({ days: 2 });
  assert.equal(await holdfast("group list"), "");
});
