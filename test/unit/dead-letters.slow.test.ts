import assert from "node:assert/strict";
import { before, test } from "node:test";
import type { Admin } from "../../src/admin/admin.ts";
import { reportLines } from "../../src/admin/dead-letters/reports.ts";
import { deleteTopics } from "../../src/admin/topics/topics.ts";
import { DeadLetterTopic, interruptedAt, Killed } from "../support/dead-letters.ts";
import { SimulatedConsole } from "../support/simulated-console.ts";

let simulated: SimulatedConsole;
let count = 0;
before(async () => {
  simulated = await SimulatedConsole.start();
});

function scenario(title: string, work: (dlq: DeadLetterTopic, admin: Admin) => Promise<void>, configs = {}): void {
  test(title, () =>
    simulated.admin(async (admin) => work(await DeadLetterTopic.create(admin, `orders${count++}`, 3, configs), admin)),
  );
}

const FOUR = [
  { value: "a", error: "timeout after 30 ms" },
  { value: "b", error: "no such customer" },
  { value: "c", error: "timeout after 45 ms", partition: 1 },
  { value: "d", error: "timeout after 45 ms" },
];

scenario("runs with overlapping filters send each dead letter once, and a dry run sends none", async (dlq) => {
  await dlq.add(FOUR);
  assert.deepEqual(reportLines(await dlq.resend({ error: "TIMEOUT" }, { dryRun: true }), true), [
    `Would send 3 dead letters to ${dlq.origin}.`,
    "  3 with DataException: timeout after # ms",
    "The bytes of 3 records come from the dead letter, because the origin no longer has the record.",
  ]);
  assert.deepEqual(await dlq.arrived(), ["", ""]);
  await dlq.resend({ error: "45 ms" });
  assert.deepEqual(await dlq.states(), ["waiting", "waiting", "sent", "sent"]);
  await dlq.resend({ filter: { where: ['value == "b"'] } });
  const { sent, alreadySent } = await dlq.resend({ errorGroup: "DataException: timeout after # ms" });
  assert.deepEqual([sent, alreadySent], [1, 2]);
  assert.deepEqual(await dlq.arrived(), ["d b a", "c"]);
});

// A run has four writes here: the claims, two batches and the outcomes.
for (const write of [2, 3, 4]) {
  scenario(`a run that is killed before its write ${write} is continued without duplicates`, async (dlq, admin) => {
    await dlq.add(FOUR);
    await assert.rejects(dlq.resend({ error: "timeout" }, {}, interruptedAt(admin, write)), Killed);
    await dlq.resend({ error: "customer" });
    assert.deepEqual(await dlq.states(), ["unconfirmed", "sent", "unconfirmed", "unconfirmed"]);
    assert.deepEqual(await dlq.resend({}, { dryRun: true }), await dlq.resend());
    assert.deepEqual(await dlq.arrived(), [write === 2 ? "b a d" : "a d b", "c"]);
  });
}

for (const write of [1, 2]) {
  scenario(`a run that another overtakes before its write ${write} sends no duplicates`, async (dlq, admin) => {
    await dlq.add(FOUR);
    await dlq.resend(
      {},
      {},
      interruptedAt(admin, write, () => dlq.resend({ error: "30 ms" })),
    );
    assert.deepEqual(await dlq.arrived(), ["a b d", "c"]);
  });
}

scenario("a record that fails again is held back, even if its run was killed", async (dlq, admin) => {
  await dlq.add([{ value: "a" }]);
  await assert.rejects(dlq.resend({}, {}, interruptedAt(admin, 3)), Killed);
  await dlq.add([{ value: "a", offset: 0 }]);
  assert.equal((await dlq.resend()).failedAgain, 1);
  assert.deepEqual(await dlq.states(), ["sent", "failedAgain"]);
  await dlq.resend({}, { failedAgain: true });
  assert.deepEqual(await dlq.arrived(), ["a a", ""]);
});

scenario("an interrupted correction is not replaced by the original, and only force repeats it", async (dlq, admin) => {
  await dlq.add([{ value: "wrong" }]);
  const one = { records: [{ partition: 0, offset: 0 }] };
  const correction = { value: Buffer.from("right"), hasSchemaId: false };
  await assert.rejects(dlq.resend(one, { correction }, interruptedAt(admin, 2)), Killed);
  assert.match((await dlq.resend()).problems[0].reason, /with its corrected value/);
  await dlq.resend(one, { correction });
  await dlq.resend(one);
  await dlq.resend(one, { force: true });
  assert.deepEqual(await dlq.arrived(), ["right wrong", ""]);
});

scenario("a batch that may have arrived and was since deleted is reported, not sent", async (dlq, admin) => {
  await dlq.add([{ value: "a" }]);
  await assert.rejects(dlq.resend({}, {}, interruptedAt(admin, 3)), Killed);
  await deleteTopics(admin, [dlq.origin]);
  assert.match((await dlq.resend()).problems[0].reason, /may have sent it/);
});

scenario(
  "dead letters that cannot be sent keep waiting, and do not hold up the others",
  async (dlq) => {
    const large = Array.from({ length: 300 }, (_, index) => index ** 3).join();
    const astray = ["__consumer_offsets", "missing", "a b"].map((topic) => ({ value: "x", topic }));
    await dlq.add([{ value: "a" }, { value: large }, { value: "b" }, ...astray, { value: "x", partition: 7 }]);
    const reasons = (await dlq.resend()).problems.map(({ reason }) => reason);
    assert.match(
      reasons.join(),
      /is internal.*missing does not exist.*valid origin.*no partition 7.*MESSAGE_TOO_LARGE/,
    );
    assert.deepEqual((await dlq.states()).slice(0, 3), ["sent", "waiting", "sent"]);
    await dlq.resend({ filter: { where: ['value == "x"'] } }, { to: dlq.origin });
    assert.deepEqual(await dlq.arrived(), ["a b x x x x", ""]);
  },
  { "max.message.bytes": "300" },
);

scenario("a share group's dead letter without a copy sends the original, never a tombstone", async (dlq) => {
  await dlq.write(dlq.origin, [{ value: "job", headers: {} }]);
  const place = { "__dlq.errors.topic": dlq.origin, "__dlq.errors.partition": "0" };
  await dlq.write(
    dlq.topic,
    ["0", "99"].map((at) => ({ value: null, headers: { ...place, "__dlq.errors.offset": at } })),
  );
  assert.match((await dlq.resend()).problems[0].reason, /no copy of its record/);
  assert.deepEqual(await dlq.arrived(), ["job job", ""]);
});

scenario("two runs at once keep the order over several rounds, although the leader is killed", async (dlq, admin) => {
  const values = Array.from({ length: 2100 }, (_, index) => String(index));
  await dlq.add(values.map((value) => ({ value })));
  const [{ partitions }] = (await admin.metadata([dlq.origin])).topics;
  const kill = async (): Promise<void> => simulated.cluster.broker(partitions[0].leaderId).kill();
  await Promise.all([dlq.resend({}, {}, interruptedAt(admin, 2, kill)), dlq.resend()]);
  assert.deepEqual(await dlq.arrived(), [values.join(" "), ""]);
});
