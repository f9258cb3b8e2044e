import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { Readable } from "node:stream";
import { after, before, beforeEach, test } from "node:test";
import { promisify } from "node:util";
import { Admin } from "../../src/admin/admin.ts";
import { recordPorts } from "../../src/admin/client/record-ports.ts";
import { describeConfigs } from "../../src/admin/configs.ts";
import { callCoordinator, commitOffsets } from "../../src/admin/groups/groups.ts";
import { ProducerTransaction } from "../../src/admin/records/producer-transaction.ts";
import { RecordSender } from "../../src/admin/records/record-sender.ts";
import { Backup } from "../../src/backup/backup.ts";
import { createBackup } from "../../src/backup/create.ts";
import { restoreCluster } from "../../src/backup/restore.ts";
import { describeGroup, listGroups, resetGroup } from "../../src/console/server/groups.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { errorName } from "../../src/core/protocol/errors.ts";
import { AcknowledgeType } from "../../src/core/shares/acknowledgements.ts";
import { Holdfast, type Snapshot } from "../../src/index.ts";
import { makeTopic, startCluster, until } from "../support/cluster.ts";
import { CommandLine } from "../support/command-line.ts";
import { MAIN } from "../support/main-process.ts";
import { MemoryStore } from "../support/memory-store.ts";
import { ScriptedShareConsumer } from "../support/scripted-share-consumer.ts";
import { sendBatches, startAtEarliest } from "../support/share-tests.ts";

// Tests share groups together with the commands, the console, restores, skipped time and backups.

const { accept, release, reject } = AcknowledgeType;
const properties = {
  "offsets.topic.num.partitions": "2",
  "transaction.state.log.num.partitions": "1",
  "share.coordinator.state.topic.num.partitions": "2",
  "group.share.assignment.interval.ms": "0",
  "group.share.max.record.lock.duration.ms": "3600000",
  "group.share.record.lock.duration.ms": "3600000",
};
const cli = await CommandLine.open();
let cluster: Holdfast;
let admin: Admin;
/** The cluster with the records a, b, c and d, before it has any share group. */
let seeded: Snapshot;

before(async () => {
  cluster = await Holdfast.start({ brokers: 1, topics: ["jobs:1"], properties });
  admin = await Admin.connect(cluster.bootstrapServers);
  await cluster.produce("jobs", [..."abcd"]);
  seeded = await cluster.snapshot();
});
beforeEach(() => cluster.restore(seeded));
after(async () => {
  admin?.close();
  await cluster?.stop();
  await cli.close();
});

function holdfast(line: string, target = cluster): Promise<string> {
  return cli.out(...line.split(" "), "--bootstrap-server", target.bootstrapServers);
}

async function assertFails(line: string, expected: RegExp): Promise<void> {
  const { code, stderr } = await cli.run([...line.split(" "), "--bootstrap-server", cluster.bootstrapServers]);
  assert.match(stderr, expected);
  assert.notEqual(code, 0);
}

const CONSUME = "consume jobs --share workers --from-beginning";

/** Returns a member of `workers`, which starts at the oldest record. */
async function joinWorkers(memberId = "ann"): Promise<ScriptedShareConsumer> {
  await cluster.configureGroup("workers", { "share.auto.offset.reset": "earliest", "share.delivery.count.limit": "2" });
  return ScriptedShareConsumer.join(admin, "workers", "jobs", memberId);
}

async function why(offset: number): Promise<string> {
  const { reason, message } = await cluster.why({ topic: "jobs", partition: 0, offset, group: "workers" });
  // All tests join as "ann", so further lines may call that member a leftover of an earlier test.
  return `${reason}: ${message.split("\n")[0]}`;
}

test("`consume --share` takes only the records that it prints, and `group` describes, resets and deletes its group", async () => {
  assert.equal(await holdfast(`${CONSUME} --max-messages 1`), "a\n");
  assert.match(await holdfast("group list"), /^workers +Empty +share +share +1 +\S+ +\S/m);
  assert.match(await holdfast("group describe workers"), /^jobs +0 +0 +4 +3 +-$/m);
  assert.equal(await holdfast(CONSUME), "b\nc\nd\n");
  assert.match(await why(3), /^already-read: The record was delivered once, then accepted/);
  assert.equal(await holdfast(CONSUME), "");

  await holdfast("group reset workers --topic jobs --to-offset 2");
  assert.match(await why(3), /^no-members: workers has no members\. Possible/);
  assert.equal(await holdfast(CONSUME), "c\nd\n");
  await assertFails("group delete workers --topic jobs:0", /can only be deleted for a whole topic/);
  await holdfast("group delete workers --topic jobs");
  assert.equal(await holdfast(`${CONSUME} --max-messages 2`), "a\nb\n");
  await holdfast("group delete workers");
  assert.equal(await holdfast("group list"), "");
  assert.equal(await holdfast(CONSUME), "a\nb\nc\nd\n");
});

test("`trace`, an export and a shift take a share group to be at its first unfinished record", async () => {
  await holdfast(`${CONSUME} --max-messages 1`);
  assert.match(await holdfast("trace jobs:0@0"), /^Group workers committed 1 and has read the record\.$/m);
  assert.equal(await holdfast("group export workers"), "jobs,0,1\n");
  await holdfast(CONSUME);
  assert.match(await holdfast("trace jobs:0@3"), /^Group workers committed 4 and has read the record\.$/m);
  await holdfast("group reset workers --topic jobs --shift-by -1");
  assert.equal(await holdfast(CONSUME), "d\n");
  await commitOffsets(admin, "workers", [{ topic: "jobs", partition: 0, before: null, after: 1000 }]);
  assert.match(await why(3), /^offset-beyond-log: The start offset, 1000, is beyond the end of the log, 4\./);
});

test("an export needs --force if a share group has finished records behind an unfinished one", async () => {
  const ann = await joinWorkers();
  await ann.fetch();
  await ann.acknowledge(0, [accept, release, accept, reject]);
  await assertFails("group export workers", /finished up to 2 records of jobs-0 from offset 1 on.*--force/s);
  assert.equal(await holdfast("group export workers --force"), "jobs,0,1\n");
});

test("`consume --share` releases the records that it cannot print, says so, and leaves its group", async () => {
  const { child, ended } = cli.start([...CONSUME.split(" "), "--bootstrap-server", cluster.bootstrapServers]);
  child.stdout?.destroy();
  const { code, stderr } = await ended;
  assert.equal(code, 0, stderr);
  assert.match(stderr, /^Released 4 records without printing, which counts as a delivery\./);
  assert.match(await holdfast("group list"), /^workers +Empty /m);
  assert.equal(await holdfast(CONSUME), "a\nb\nc\nd\n");
});

test("`consume --share` says that it waits for records that another member holds", async () => {
  const ann = await joinWorkers();
  await ann.fetch();
  const { child, ended } = cli.start([...CONSUME.split(" "), "--bootstrap-server", cluster.bootstrapServers]);
  const lines = Readable.from(createInterface({ input: child.stderr as Readable }));
  assert.ok(await lines.find((line) => line.startsWith("Waiting for unfinished records")));
  child.stderr?.resume();
  await ann.acknowledge(0, [accept, accept, accept, release]);
  assert.equal((await ended).stdout, "d\n");
});

test("a full disk ends a command with one line", {
  skip: !existsSync("/dev/full") && "there is no /dev/full",
}, async () => {
  for (const line of [CONSUME, "consume jobs --from-beginning"]) {
    const args = ["-c", '"$@" > /dev/full', "sh", process.execPath, MAIN, ...line.split(" ")];
    await assert.rejects(promisify(execFile)("sh", [...args, "--bootstrap-server", cluster.bootstrapServers]), {
      code: 1,
      stderr: /^(?!.*\n +at ).*holdfast: The output cannot be written: ENOSPC/s,
    });
  }
  assert.equal(await holdfast(CONSUME), "a\nb\nc\nd\n");
});

async function sendInTransaction(value: string): Promise<ProducerTransaction> {
  const transaction = new ProducerTransaction(admin, `sender of ${value}`);
  const sender = new RecordSender(admin, "jobs", await recordPorts(), 0, { transaction });
  await sender.open();
  await sender.sendTo(0, [{ key: null, value: Buffer.from(value) }]);
  return transaction;
}

test("`consume --share` prints aborted records only if both the command and its group read uncommitted ones", async () => {
  await holdfast("produce jobs e --transactional-id committer");
  await (await sendInTransaction("f")).end(false);
  await holdfast("produce jobs g");
  const everything = "--from-beginning --isolation read_uncommitted";
  await holdfast("group alter strict share.isolation.level=read_committed");
  assert.equal(await holdfast(CONSUME), "a\nb\nc\nd\ne\ng\n");
  assert.equal(await holdfast(`consume jobs --share strict ${everything}`), "a\nb\nc\nd\ne\ng\n");
  assert.equal(await holdfast(`consume jobs --share others ${everything}`), "a\nb\nc\nd\ne\nf\ng\n");
});

test("`consume --share` waits for open transactions, and prints only the one that commits", async () => {
  const [aborting, committing] = [await sendInTransaction("e"), await sendInTransaction("f")];
  const { child, ended } = cli.start([...CONSUME.split(" "), "--bootstrap-server", cluster.bootstrapServers]);
  const lines = Readable.from(createInterface({ input: child.stderr as Readable }));
  assert.ok(await lines.find((line) => line.startsWith("Waiting for unfinished records")));
  child.stderr?.resume();
  await aborting.end(false);
  await committing.end(true);
  assert.equal((await ended).stdout, "a\nb\nc\nd\nf\n");
});

test("the metrics show a share group's members, acknowledgements, records in flight and lag", async (t) => {
  const served = await startCluster({ brokers: 1, properties });
  t.after(() => served.stop());
  const client = await Admin.connect(served.bootstrapServers);
  t.after(() => client.close());
  await sendBatches(served, await makeTopic(served, "jobs:1:1"), 0, 1);
  await startAtEarliest(served, "workers");
  const scrape = async (): Promise<Map<string, number>> => {
    const text = await (await fetch(`http://127.0.0.1:${served.brokers[0].plan.httpPort}/metrics`)).text();
    const samples = text.matchAll(/^(?:holdfast_share|kafka_consumergroup)_(\S+) (\d+)$/gm);
    return new Map(Array.from(samples, ([, name, value]) => [name, Number(value)]));
  };
  const partition = '{sharegroup="workers",topic="jobs",partition="0"}';
  const ann = await ScriptedShareConsumer.join(client, "workers", "jobs", "ann");
  await ann.fetch();
  await ann.acknowledge(0, [accept, release, reject]);
  const busy = await scrape();
  const names = ['members{consumergroup="workers"}', "sessions", 'acknowledged_records_total{type="reject"}'];
  assert.deepEqual(
    [...names, `in_flight_records${partition}`].map((name) => busy.get(name)),
    [1, 1, 1, 4],
  );
  await ann.leave();
  assert.equal((await scrape()).get("expired_locks_total"), 2);
  await until("the lag is reported without members", 60_000, async () => (await scrape()).get(`lag${partition}`) === 3);
});

test("commands explain what does not fit a share group", async () => {
  await holdfast("group create billing --topic jobs");
  await assertFails("consume jobs --share billing", /Group billing is not a share group/);
  await assertFails("consume jobs --share workers --partition 0", /--share cannot be combined/);
  await joinWorkers();
  await assertFails("consume jobs --group workers", /Group workers is a share group/);
  await assertFails("group reset workers --topic jobs --to-earliest", /has active members/);
  await assertFails("group delete workers", /has active members/);
});

test("`why` and the console show what a group has accepted, archived and left", async () => {
  const member = await joinWorkers();
  assert.deepEqual(await member.fetch(), ["0#1", "1#1", "2#1", "3#1"]);
  assert.match(await why(0), /^behind: .* a member holds the record/);
  await member.acknowledge(1, [accept, release, reject]);
  assert.match(await why(2), /^behind: .* delivered at least once, and released/);
  assert.deepEqual(await member.fetch(), ["2#2"]);
  await member.acknowledge(2, [release]);
  assert.match(await why(2), /^archived: The record was delivered 2 times, then archived\./);
  assert.match(await why(3), /^archived: The record was delivered once, .* a member rejected the record\.$/);

  assert.deepEqual(await listGroups(admin), [{ group: "workers", type: "share", state: "Stable", coordinator: 1 }]);
  const { partitions, totals } = await describeGroup(admin, "workers");
  assert.deepEqual([partitions[0].lag, partitions[0].owners, totals.lag], [1, ["ann"], 1]);
  await member.leave();
  await resetGroup(admin, "workers", { to: "offset", value: 3, dryRun: false });
  assert.equal(await holdfast(CONSUME), "d\n");
});

test("a group has caught up once it has finished all records, although its start offset stays behind", async () => {
  const member = await joinWorkers();
  const caughtUp = () => cluster.waitFor("caught-up", { group: "workers" }, 0);
  await member.fetch();
  await assert.rejects(caughtUp, /the group has acknowledged nothing/);
  await member.acknowledge(0, [accept, release, reject, accept]);
  await assert.rejects(caughtUp, /it has unfinished records at or after jobs-0@0/);
  await member.fetch();
  await member.acknowledge(1, [accept]);
  assert.deepEqual((await caughtUp()).offsets, [{ topic: "jobs", partition: 0, offset: 4 }]);
});

test("a namespace's reset removes the configs of its groups, and an invalid config is rejected", async () => {
  const names = await cluster.namespace();
  const offsetReset = async () => {
    const configs = await describeConfigs(admin, { type: "group", name: names.group("g") });
    return configs.find(({ name }) => name === "share.auto.offset.reset")?.value;
  };
  await names.configureGroup("g", { "share.auto.offset.reset": "earliest" });
  await assert.rejects(names.configureGroup("g", { "share.offset.reset": "latest" }), {
    code: "FAILED",
    message: /Unknown group config name: share\.offset\.reset/,
  });
  assert.equal(await offsetReset(), "earliest");
  const configured = await cluster.snapshot();
  await names.reset();
  assert.equal(await offsetReset(), "latest");
  await cluster.restore(configured);
  await names.reset();
  assert.equal(await offsetReset(), "latest", "also those that a restore has brought back");
});

test("skipped time ends the locks that become due, and archives records at the delivery limit", async () => {
  const member = await joinWorkers();
  await member.fetch();
  await member.acknowledge(1, [accept, accept, accept]);
  await cluster.advance({ minutes: 30 });
  assert.match(await why(0), /^behind: The group has not finished the record\. Possible/);
  await cluster.advance({ minutes: 31 });
  assert.deepEqual(await member.fetch(), ["0#2"]);
  await cluster.advance({ minutes: 61, clients: "silent" });
  assert.match(await why(0), /^archived/);
  assert.match(await holdfast("group list"), /^workers +Empty /m);
});

test("a restore brings back what the group had finished, and makes its members rejoin", async () => {
  const member = await joinWorkers();
  await member.fetch();
  await member.acknowledge(1, [accept, accept]);
  const partly = await cluster.snapshot();
  await member.acknowledge(0, [accept]);
  const heartbeatError = () =>
    callCoordinator(admin, "workers", async (link) => {
      const request = { groupId: "workers", memberId: "ann", memberEpoch: member.epoch };
      return { errorCode: 0, result: errorName((await link.call(Apis.ShareGroupHeartbeat, request)).errorCode) };
    });

  await cluster.restore(partly);
  assert.equal(await heartbeatError(), "UNKNOWN_MEMBER_ID");
  assert.equal(await holdfast(CONSUME), "a\nd\n");
  await cluster.restore(seeded);
  assert.equal(await heartbeatError(), "UNKNOWN_MEMBER_ID", "GROUP_ID_NOT_FOUND would end a Java consumer");
});

test("a cluster that is restored from a backup delivers exactly the unfinished records", async (context) => {
  const member = await joinWorkers();
  await member.fetch();
  await member.acknowledge(1, [accept, reject]);
  const store = new MemoryStore();
  await createBackup(admin, store);
  const dataDir = join(cli.scratch, "restored");
  await restoreCluster(await Backup.open(store), dataDir);
  const restored = await Holdfast.start({ brokers: 1, dataDir, properties });
  context.after(() => restored.stop());
  assert.match(await holdfast("group describe workers", restored), /^workers: Empty.*^jobs +0 +0 +4 +2 /ms);
  assert.equal(await holdfast(CONSUME, restored), "a\nd\n");
  await holdfast("group reset workers --topic jobs --to-offset 2", restored);
  assert.equal(await holdfast(CONSUME, restored), "c\nd\n");
});
