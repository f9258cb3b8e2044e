import assert from "node:assert/strict";
import { test } from "node:test";
import { encodeManifest, type Manifest } from "../../src/admin/backup/manifest.ts";
import { commitOffsets } from "../../src/admin/groups/groups.ts";
import { ProducerTransaction } from "../../src/admin/records/producer-transaction.ts";
import { deleteTopicAndWait } from "../../src/admin/topics/topics.ts";
import { restoredRecords } from "../../src/backup/restored-records.ts";
import { foundationOf, Moment } from "../../src/backup/rounds/moment.ts";
import { type EndMark, momentText, roundName, seal } from "../../src/backup/rounds/round.ts";
import { Service } from "../../src/backup/service.ts";
import { publish, StagedNode } from "../../src/backup/staging/staged-node.ts";
import { followBackup } from "../../src/backup/standby/follow.ts";
import { type PromoteOptions, promoteStandby } from "../../src/backup/standby/promote.ts";
import { lastReportOf, Standby, savedStateOf } from "../../src/backup/standby/standby.ts";
import { manifestName } from "../../src/backup/store.ts";
import { parseScramArguments } from "../../src/runtime/process/scram-arguments.ts";
import { sample } from "../support/variants.ts";
import { COMPACTED, numbered, RoundsScene } from "./backup-rounds-scene.ts";
import { Crash, StandbyMachine } from "./standby-machine.ts";

/** Three of these get an index entry. */
const LARGE = `k=${"x".repeat(2100)}`;

async function newMachine(rounds: RoundsScene, seed = 1): Promise<StandbyMachine> {
  return new StandbyMachine((await rounds.timeline()).rounds, seed);
}

/** Follows round by round, with tiny segments and early indexes. It saves after every third round and the last. */
async function followUpTo({ site }: StandbyMachine, last: number): Promise<void> {
  const standby = await Standby.open(site);
  Object.assign(standby.node, { maxSegmentBytes: 12_000, maxUnindexedBytes: 3000 });
  for (let number = (standby.reached?.number ?? 0) + 1; number <= last; number++) {
    await standby.advance(await site.rounds.read(await numbered(site.rounds.repository.store, number)));
    if (number % 3 === 0 || number === last) await standby.save();
  }
}

function promote(
  rounds: RoundsScene,
  { site }: StandbyMachine,
  options: Partial<PromoteOptions> = {},
): Promise<EndMark> {
  return promoteStandby(site, new Service(rounds.admin.runtime, () => undefined), { initialVoters: null, ...options });
}

async function freshRestore(rounds: RoundsScene, mark: EndMark): Promise<object> {
  const machine = await newMachine(rounds);
  const { ports, layout, rounds: store, restrict } = machine.site;
  const moment = await Moment.of(
    store,
    await foundationOf(store, { ...(await store.promoted(mark)), restoredClusterId: mark.restoredClusterId }),
  );
  const node = await StagedNode.open(ports, layout);
  await node.advance(moment);
  await node.finish(moment, [...restoredRecords(moment.image), ...lastReportOf(moment.foundation.round)], null);
  await publish(ports.disk, layout, await node.sync(), restrict);
  return machine.contents();
}

for (const stride of sample([7, 1])) {
  test(`a standby equals a fresh restore after a kill or power cut at one in ${stride} of its writes`, async () => {
    const rounds = await RoundsScene.start();
    await rounds.scene.create("state", { ...COMPACTED, "delete.retention.ms": "100" });
    await rounds.scene.create("paid");
    await rounds.base();
    for (let step = 1; step <= 6; step++) {
      const transaction = new ProducerTransaction(rounds.admin, "payer");
      await rounds.write(`k=${"x".repeat(4200)}`, "paid", transaction);
      await rounds.write(`${LARGE} ${LARGE} ${LARGE}`);
      await rounds.write(step === 2 ? "1 a=1 a=2 a=3 a=4" : `${step}=1 a=${step}`, "state");
      await rounds.do((admin) => commitOffsets(admin, "g", [{ topic: "t", partition: 0, before: null, after: step }]));
      if (step === 2 || step === 5) await rounds.compact();
      if (step === 4) await rounds.deleteRecords(7);
      if (step === 5)
        await rounds.do((admin) => deleteTopicAndWait(admin, "orders")).then(() => rounds.scene.create("orders"));
      await (step % 3 === 0 ? rounds.base(() => rounds.write(LARGE)) : rounds.round());
      if (step < 6) await rounds.do(() => transaction.end(step % 2 === 0));
    }
    const { number } = await rounds.round(true);
    const first = await newMachine(rounds);
    await followUpTo(first, number - 1);
    const followed = first.changes;
    const expected = await freshRestore(rounds, await promote(rounds, first));
    const total = first.changes;
    assert.deepEqual(first.contents(), expected);
    for (let crashAt = 1; crashAt <= total; crashAt += stride) {
      for (const losesPower of [false, true]) {
        const machine = new StandbyMachine(first.site.rounds, crashAt);
        machine.crashAt = crashAt;
        await assert.rejects(
          followUpTo(machine, number - 1).then(() => promote(rounds, machine)),
          Crash,
        );
        machine.restart(losesPower);
        if (crashAt <= followed) await followUpTo(machine, number - 1);
        await promote(rounds, machine);
        machine.restart(true);
        assert.deepEqual(machine.contents(), expected, `write ${crashAt}, power cut: ${losesPower}`);
      }
    }
  });
}

test("a new base makes a standby copy only the logs that compaction has changed, even after an election", async () => {
  const rounds = await RoundsScene.start(undefined, [2, 1]);
  await rounds.scene.create("state", COMPACTED);
  await rounds.base();
  await rounds.write("a=1");
  for (const record of ["a=1", "a=2", "b=1"]) await rounds.write(record, "state").then(() => rounds.round());
  const machine = await newMachine(rounds);
  await followUpTo(machine, 4);
  await rounds.compact();
  const before = savedStateOf(machine.site)?.logs.map(({ folder }) => folder);
  const { number } = await rounds.base(async () => {
    rounds.scene.simulated.cluster.broker(2).kill();
    await rounds.write("b=2");
  });
  await followUpTo(machine, number);
  assert.deepEqual(
    savedStateOf(machine.site)?.logs.flatMap(({ topic, folder }) => (before?.includes(folder) ? [] : topic)),
    ["state"],
  );
});

test("a transaction whose batches are below the start leaves no trace in a standby that has seen them", async () => {
  const rounds = await RoundsScene.start();
  await rounds.write("open=1", "t", new ProducerTransaction(rounds.admin, "payer"));
  await rounds.write("a=1");
  await rounds.base();
  await rounds.deleteRecords(1);
  const machine = await newMachine(rounds);
  await followUpTo(machine, (await rounds.round(true)).number);
  const mark = await promote(rounds, machine);
  assert.deepEqual(machine.contents(), await freshRestore(rounds, mark));
});

test("promote refuses while rounds arrive; forced, it stops the writer, and gives all nodes one moment", async () => {
  const rounds = await RoundsScene.start();
  await rounds.base();
  const [first, second, empty] = await Promise.all([1, 2, 3].map(() => newMachine(rounds)));
  for (const machine of [first, second]) await followUpTo(machine, 1);
  await assert.rejects(promote(rounds, empty), /is not a standby/);
  const refused = assert.rejects(promote(rounds, first), /The old cluster is still running/);
  await rounds.write("a=1");
  const { takenAt: at } = await rounds.round();
  await rounds.do(() => refused);
  await rounds.deleteRecords(1);
  await followUpTo(second, (await rounds.round()).number);
  const mark = await promote(rounds, first, { force: true, at });
  await assert.rejects(rounds.round(), { message: new RegExp(`has ended: its restore point ${momentText(at)}`) });
  await assert.rejects(rounds.resume(), /has ended/);
  await assert.rejects(promote(rounds, second, { at: at - 1 }), /Another node has promoted the restore point/);
  await promote(rounds, second);
  for (const machine of [first, second]) assert.deepEqual(machine.contents(), await freshRestore(rounds, mark));
  const advice = new RegExp(`format --cluster-id ${mark.restoredClusterId}`);
  await assert.rejects(promote(rounds, empty), { advice });
  await assert.rejects(
    followBackup(empty.site, new Service(rounds.admin.runtime, assert.fail), () => undefined),
    { advice },
  );
});

test("two nodes that promote at once agree, and a writer cannot replace the mark in mid-request", async () => {
  const rounds = await RoundsScene.start();
  await rounds.base();
  const machines = await Promise.all([1, 2].map(() => newMachine(rounds)));
  for (const machine of machines) await followUpTo(machine, 1);
  rounds.store.beforePut = async () => {
    rounds.store.beforePut = () => undefined;
    await Promise.all(machines.map((machine) => promote(rounds, machine, { force: true })));
  };
  await assert.rejects(rounds.round(), /has ended/);
  assert.deepEqual(machines[0].contents(), machines[1].contents());
});

test("a node is not promoted from a round that has replaced the one which another node has promoted", async () => {
  const rounds = await RoundsScene.start();
  await rounds.base();
  const machines = await Promise.all([1, 2].map(() => newMachine(rounds)));
  for (const machine of machines) await followUpTo(machine, 1);
  const last = await rounds.round(true);
  await promote(rounds, machines[0]);
  rounds.store.objects.set(roundName(last), seal({ ...last, takenAt: last.takenAt - 1 }));
  await assert.rejects(promote(rounds, machines[1]), { message: `${roundName(last)} is from another backup.` });
});

test("an incomplete or unreadable moment is not promoted unasked, and leaves the backup open", async () => {
  const rounds = await RoundsScene.start();
  const { takenAt } = await rounds.base();
  const machine = await newMachine(rounds);
  await followUpTo(machine, 1);
  await rounds.write("a=1");
  const damaged = await rounds.round();
  rounds.scene.simulated.cluster.broker(1).kill();
  await rounds.round(true);
  await assert.rejects(promote(rounds, machine), {
    advice: new RegExp(`--allow-incomplete.*--at ${momentText(damaged.takenAt)}`),
  });
  rounds.store.objects.set(await rounds.nameOf(2), seal({ ...damaged, clusterId: "other", pieces: [] }));
  await assert.rejects(promote(rounds, machine, { allowIncomplete: true }), /0002 is from another backup/);
  assert.equal((await promote(rounds, machine, { at: takenAt })).round, 1);
});

test("--at in an outage of the writer names the last moment, and promotes nothing", async () => {
  const rounds = await RoundsScene.start();
  const { takenAt } = await rounds.base();
  const machine = await newMachine(rounds);
  await followUpTo(machine, 1);
  await rounds.scene.simulated.pass(120_000);
  await rounds.round(true);
  await assert.rejects(promote(rounds, machine, { at: takenAt + 100_000 }), {
    message: /has a gap/,
    advice: new RegExp(`before it is ${momentText(takenAt)}`),
  });
  assert.equal((await promote(rounds, machine, { at: takenAt + 60_000 })).takenAt, takenAt);
});

test("a moment without its users is promoted only with new ones or --allow-incomplete, like a restore", async () => {
  const users = parseScramArguments(["SCRAM-SHA-512=[name=admin,password=new]"]);
  for (const accepted of [{ users }, { allowIncomplete: true }]) {
    const rounds = await RoundsScene.start();
    await rounds.base();
    const machine = await newMachine(rounds);
    await followUpTo(machine, 1);
    const take = rounds.source.take.bind(rounds.source);
    rounds.source.take = async (...options) => ({ ...(await take(...options)), lacksUsers: true });
    await rounds.round(true);
    await assert.rejects(promote(rounds, machine), { message: /lacks the SCRAM users/, advice: /--allow-incomplete/ });
    assert.equal((await rounds.timeline()).head.mark, null);
    assert.equal((await promote(rounds, machine, accepted)).round, 2);
  }
});

test("follow stops at a missing round and says so, and the next base bridges it", async () => {
  const rounds = await RoundsScene.start();
  await rounds.base();
  const machine = await newMachine(rounds);
  await followUpTo(machine, 1);
  for (const record of ["a=1", "b=2"]) await rounds.write(record).then(() => rounds.round());
  rounds.store.objects.delete(await rounds.nameOf(2));
  const said: string[] = [];
  const following = followBackup(
    machine.site,
    new Service(rounds.admin.runtime, (text) => said.push(text)),
    () => undefined,
  );
  await rounds.base();
  const other = await newMachine(rounds);
  await Standby.open(other.site);
  const mark = await rounds.do(() => promote(rounds, other));
  assert.equal(await rounds.do(() => following), "promoted");
  assert.match(
    said.join("\n"),
    /0002 is missing. The standby stays at .*were missed. Continuing with backup 2.*Following from/s,
  );
  await promote(rounds, machine);
  assert.deepEqual(machine.contents(), await freshRestore(rounds, mark));
});

test("a standby that is ahead of its place is not rolled back unasked, and skips nothing when the numbers return", async () => {
  const rounds = await RoundsScene.start();
  await rounds.base();
  const machine = await newMachine(rounds);
  await rounds.write("a=1");
  await followUpTo(machine, (await rounds.round()).number);
  rounds.store.objects.delete(await rounds.nameOf(2));
  await assert.rejects(
    promote(rounds, machine, { force: true }),
    /This standby is at .*, but memory lacks the increments after/,
  );
  await rounds.resume();
  for (const record of ["b=2", "c=3"]) await rounds.write(record).then(() => rounds.round(true));
  const mark = await promote(rounds, machine);
  assert.deepEqual(machine.contents(), await freshRestore(rounds, mark));
});

test("a promotion needs none of the earlier rounds that it has applied, and a writer without a cluster notices it", async (context) => {
  const rounds = await RoundsScene.start();
  await rounds.base(() => rounds.write("a=1"));
  const machine = await newMachine(rounds);
  await followUpTo(machine, (await rounds.round(true)).number);
  rounds.store.objects.delete(await rounds.nameOf(1));
  assert.equal((await promote(rounds, machine)).round, 2);
  context.mock.method(rounds.source, "take", () => Promise.reject(new Error("no cluster")));
  await assert.rejects(rounds.round(), /has ended/);
});

const GAPS: Record<string, readonly [Partial<Manifest>, RegExp]> = {
  "a recorded loss": [{ losses: [{ id: 1, what: "the topic paid" }] }, /lacks the topic paid, which backup 1 had/],
  "unread remote records": [
    { missing: [{ topic: "orders", partition: 0, from: 0, to: 2, reason: "unreadable" }] },
    /incomplete, because remote records could not be read/,
  ],
};

for (const [gap, [recorded, message]] of Object.entries(GAPS)) {
  test(`a restore point with ${gap} is promoted only with --allow-incomplete, like a restore`, async () => {
    const rounds = await RoundsScene.start();
    await rounds.base();
    await rounds.base();
    await rounds.round(true);
    const manifest = await (await rounds.timeline()).rounds.repository.choose(2);
    await rounds.store.put(manifestName(2), encodeManifest({ ...manifest, ...recorded }));
    const machine = await newMachine(rounds);
    const said: string[] = [];
    const service = new Service(rounds.admin.runtime, (text) => said.push(text));
    await rounds.do(() => followBackup(machine.site, service, () => service.stop()));
    await assert.rejects(promote(rounds, machine), { message, advice: /--allow-incomplete/ });
    assert.match(said.join(), /`promote` will need --allow-incomplete/);
    assert.equal((await rounds.timeline()).head.mark, null);
    await promote(rounds, machine, { allowIncomplete: true });
    assert.notEqual((await rounds.timeline()).head.mark, null);
  });
}
