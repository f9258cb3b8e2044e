import assert from "node:assert/strict";
import { test } from "node:test";
import { ProducerTransaction } from "../../src/admin/records/producer-transaction.ts";
import { RecordReader } from "../../src/admin/records/record-reader.ts";
import { RecordSender } from "../../src/admin/records/record-sender.ts";
import type { StepResult } from "../../src/admin/search/stepped-search.ts";
import type { Message, SearchRange, Slice } from "../../src/console/shapes.ts";
import { produceRecords } from "../../src/embedded/records.ts";
import { SimulatedConsole } from "../support/simulated-console.ts";

const topic = "payments";
const simulated = await SimulatedConsole.start();
await simulated.route("/api/topics", { name: topic, partitions: 1, replicas: 3 });
await simulated.admin(async (admin) => {
  await produceRecords(admin, topic, ["paid"], { transaction: "commit" });
  await admin.runtime.pause(200);
  await produceRecords(admin, topic, ["cancelled", "withdrawn"], { transaction: "abort" });
  await admin.runtime.pause(200);
  const transaction = new ProducerTransaction(admin, "slow");
  const sender = new RecordSender(admin, topic, await admin.runtime.recordPorts(), 0, { transaction });
  await sender.open();
  await sender.sendTo(0, [{ key: null, value: Buffer.from("pending") }]);
  await produceRecords(admin, topic, ["cash"], {});
});

const marks = ({ records }: { records: readonly Message[] }): string[] =>
  records.map(({ offset, value, transaction = "" }) => `${offset} ${value?.text} ${transaction}`.trim());
const errorOf = async (route: string, body: object): Promise<string> =>
  (await simulated.route<{ error: string }>(`/api/messages/${route}`, body, 409)).error;

test("lists mark aborted and undecided records, wherever they begin", async () => {
  const all = ["0 paid", "2 cancelled aborted", "3 withdrawn aborted", "5 pending undecided", "6 cash"];
  for (const from of ["oldest", "newest"]) {
    assert.deepEqual(marks(await simulated.route<Slice>(`/api/messages?topic=${topic}&from=${from}`)), all);
    assert.deepEqual(marks(await simulated.route<Slice>("/api/messages/merged", { topic, from })), all);
  }
  assert.deepEqual(marks(await simulated.route<Slice>(`/api/messages?topic=${topic}&from=3&limit=1`)), [all[2]]);
});

test("a search finds only committed records, and reports the open transaction", async () => {
  const { ranges, problems } = await simulated.route<SearchRange>("/api/messages/range", { topic, from: "oldest" });
  assert.deepEqual(
    [ranges, problems],
    [[[0, 0, 5]], ["An open transaction hides the records of payments from 0@5 on."]],
  );
  const cursors = [{ partition: 0, first: 0, low: 0, next: 0, end: 5 }];
  assert.deepEqual(marks(await simulated.route<StepResult<Message>>("/api/messages/search", { topic, cursors })), [
    "0 paid",
  ]);
});

test("a request with an unknown field is rejected instead of unfiltered", async () => {
  assert.match(await errorOf("search", { topic, cursors: [], script: "false" }), /^Unknown field: script\. Use topic/);
  for (const route of ["merged", "range"])
    assert.match(await errorOf(route, { topic, from: "oldest", filter: { key: "a" } }), /^Unknown field: filter/);
  assert.match(await errorOf("send", { topic, value: "tea", header: "a=1" }), /^Unknown field: header/);
});

test("a reader that follows reports the open transaction once, and never goes back before its start", async () => {
  const seen = await simulated.admin(async (admin) => {
    const events: unknown[] = [];
    const endMs = admin.runtime.wallMs() + 6000;
    const reader = new RecordReader(admin, topic, await admin.runtime.recordPorts(), {
      ...{ partitions: null, fromBeginning: false, follow: true, isolation: "read_committed", from: new Map([[0, 6]]) },
      stop: () => admin.runtime.wallMs() > endMs,
      onHeldBack: (partition, offset) => events.push(`held at ${partition}@${offset}`),
    });
    await reader.read(({ offset }) => events.push(offset) > 0);
    return [...events, ...reader.nextOffsets().values()];
  });
  assert.deepEqual(seen, ["held at 0@6", 6]);
});

test("an uncommitted record is resent only on request, and an expired one is not sent", async () => {
  const request = (offset: number) => ({ from: { topic, partition: 0, offset }, to: { topic } });
  assert.match(await errorOf("resend", request(3)), /payments-0@3 is aborted/);
  assert.match(await errorOf("resend", request(5)), /payments-0@5 is undecided/);
  assert.match(await errorOf("send", { topic, value: "tea", timestamp: 1 }), /would expire at once/);
  const sent = await simulated.route<{ offset: number }>("/api/messages/resend", {
    ...request(3),
    acceptUncommitted: true,
  });
  assert.equal(sent.offset, 7);
});
