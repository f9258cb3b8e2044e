import assert from "node:assert/strict";
import { before, test } from "node:test";
import { deleteRecords, planDeletion } from "../../src/admin/records/delete-records.ts";
import { ProducerTransaction } from "../../src/admin/records/producer-transaction.ts";
import type { ReadRecord } from "../../src/admin/records/record-reader.ts";
import { RecordSender } from "../../src/admin/records/record-sender.ts";
import { searchRecords } from "../../src/admin/search/search-records.ts";
import { searchStep } from "../../src/admin/search/search-step.ts";
import {
  type SearchState,
  type StepRequest,
  type StepResult,
  steppedSearch,
} from "../../src/admin/search/stepped-search.ts";
import { createTopic, deleteTopicAndWait, describeTopics } from "../../src/admin/topics/topics.ts";
import type { SearchRequest } from "../../src/console/record-search.ts";
import type { Message, SearchRange } from "../../src/console/shapes.ts";
import { SimulatedConsole } from "../support/simulated-console.ts";

const RECORDS = 9000;
let simulated: SimulatedConsole;

before(async () => {
  simulated = await SimulatedConsole.start();
  await create("parcels", 3, 3);
  await send("parcels", 0, RECORDS);
});

async function create(name: string, partitions: number, replicationFactor: number, configs = {}): Promise<void> {
  await simulated.admin((admin) =>
    createTopic(admin, { name, partitions, replicationFactor }, { "retention.ms": "-1", ...configs }, false),
  );
  await simulated.pass(500);
}

function numbers(from: number, to: number): number[] {
  return Array.from({ length: to - from }, (_, at) => from + at);
}

/** Sends records whose timestamp is their number, in a transaction if it has an `outcome`. */
function send(topic: string, from: number, to: number, outcome?: "commit" | "abort"): Promise<void> {
  return simulated.admin(async (admin) => {
    const transaction = outcome && new ProducerTransaction(admin, "sender");
    const sender = new RecordSender(admin, topic, await admin.runtime.recordPorts(), 0, { transaction });
    await sender.open();
    const records = numbers(from, to).map((n) => ({
      key: Buffer.from(`k${n % 100}`),
      value: Buffer.from(`{"n":${n}}`),
      timestamp: n,
    }));
    while (records.length > 0) await sender.send(records.splice(0, 700));
    await transaction?.end(outcome === "commit");
  });
}

async function rangesOf(topic: string): Promise<SearchRange["ranges"]> {
  return (await simulated.route<SearchRange>("/api/messages/range", { topic, from: "oldest" })).ranges;
}

async function finish(search: AsyncIterable<SearchState<{ timestamp: number }>>) {
  let last = { found: [] as number[], done: 0, problems: "" };
  for await (const { found, done, problems } of search)
    last = { found: found.map((each) => each.timestamp), done, problems: problems.join() };
  return last;
}

/** Starts a search as the page does. */
async function start(topic: string, { isNewestFirst = true, limit = 1000, ...rest }: Partial<SearchRequest>) {
  return steppedSearch(await rangesOf(topic), { isNewestFirst, limit }, (step) =>
    simulated.route<StepResult<Message>>("/api/messages/search", { topic, ...rest, ...step }),
  );
}

/** Asserts that a search in each direction tests the committed records once each. Returns their numbers. */
async function testedRecords(topic: string): Promise<number[]> {
  const isolation = "read_committed";
  const ports = await simulated.admin((admin) => admin.runtime.recordPorts());
  const all: number[] = [];
  await simulated.admin((admin) =>
    searchRecords(admin, topic, ports, { isolation }, (each) => all.push(each.timestamp) > 0),
  );
  all.sort((a, b) => a - b);
  for (const isNewestFirst of [true, false]) {
    const tested: number[] = [];
    const matches = (record: ReadRecord): boolean => tested.push(record.timestamp) < 0;
    const step = (request: StepRequest) =>
      simulated.admin((admin) => searchStep(admin, topic, ports, { ...request, isolation, matches }));
    const { problems } = await finish(steppedSearch(await rangesOf(topic), { isNewestFirst, limit: 1 }, step));
    assert.deepEqual([problems, tested.sort((a, b) => a - b)], ["", all]);
  }
  return all;
}

test("a search tests each record once", async () => {
  assert.deepEqual(await testedRecords("parcels"), numbers(0, RECORDS));
});

test("a search returns the newest or oldest matches of all partitions, and stops at its limit", async () => {
  const newest = await finish(await start("parcels", { limit: 50 }));
  assert.deepEqual(newest.found, numbers(RECORDS - 50, RECORDS).reverse());
  assert.ok(newest.done < RECORDS / 2, `searched ${newest.done} records`);
  const request = { limit: 50, filter: { where: ["json.n >= 20"], until: 5000 } };
  assert.deepEqual((await finish(await start("parcels", request))).found, numbers(4950, 5000).reverse());
  assert.deepEqual((await finish(await start("parcels", { ...request, isNewestFirst: false }))).found, numbers(20, 70));
});

test("a search passes markers and aborted records", async () => {
  await create("payments", 1, 3);
  await send("payments", 0, 10, "commit");
  await send("payments", 10, 2500, "abort");
  await send("payments", 2500, 2510, "commit");
  await simulated.pass(500);
  assert.deepEqual(await testedRecords("payments"), [...numbers(0, 10), ...numbers(2500, 2510)]);
});

test("a search passes the gaps of a compacted topic", async () => {
  await create("states", 1, 1, { "cleanup.policy": "compact", "segment.ms": "1000" });
  await send("states", 0, 3000);
  await send("states", 9000, 9001);
  await simulated.pass(40_000);
  assert.deepEqual(await testedRecords("states"), [...numbers(2900, 3000), 9000]);
});

test("a search continues if records are deleted meanwhile, but not in a recreated topic", async () => {
  await create("brief", 1, 3);
  await send("brief", 0, 3000);
  const searches = [await start("brief", { filter: { key: "k0" } }), await start("brief", { filter: { key: "k0" } })];
  for (const each of searches) await each.next();
  await simulated.admin(async (admin) =>
    deleteRecords(admin, await planDeletion(admin, "brief", null, { kind: "offset", offset: 450 })),
  );
  const found = numbers(5, 30)
    .map((n) => n * 100)
    .reverse();
  assert.deepEqual(await finish(searches[0]), { found, done: 3000, problems: "" });
  await simulated.admin((admin) => deleteTopicAndWait(admin, "brief"));
  await create("brief", 1, 3);
  await assert.rejects(finish(searches[1]), /deleted and recreated/);
});

test("the route rejects code and invalid fields", async () => {
  const cursors = [{ partition: 0, first: 0, low: 0, next: 0, end: 1 }];
  for (const [change, message] of [
    [{ filter: { where: ["json.n % 2 == 0"] } }, /Invalid condition/],
    [{ filter: { where: ["n"] } }, /Invalid condition/],
    [{ cursors: [null] }, /cursors must list/],
    [{ limit: 1001 }, /limit is 1001/],
  ] as const) {
    const request = { topic: "parcels", cursors, ...change };
    assert.match((await simulated.route<{ error: string }>("/api/messages/search", request, 409)).error, message);
  }
});

test("a search follows a new leader, and reports a partition that gets none", async () => {
  await create("lonely", 1, 1);
  await send("lonely", 0, 3000);
  const request = { filter: { where: ["json.n < 100"] } };
  const searches = [await start("parcels", request), await start("lonely", request)];
  for (const each of searches) await each.next();
  const [{ partitions }] = await simulated.admin((admin) => describeTopics(admin, ["lonely"]));
  simulated.cluster.broker(partitions[0].leader as number).kill();
  assert.deepEqual(await finish(searches[0]), { found: numbers(0, 100).reverse(), done: RECORDS, problems: "" });
  assert.equal((await finish(searches[1])).problems, "Partition 0 was not searched completely. It has no leader.");
});
