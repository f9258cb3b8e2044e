import assert from "node:assert/strict";
import { after, afterEach, before, test } from "node:test";
import { BrokerLink } from "../../src/admin/client/broker-link.ts";
import { recordPorts } from "../../src/admin/client/record-ports.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { ErrorCode } from "../../src/core/protocol/errors.ts";
import { buildBatch } from "../../src/core/protocol/records/builder.ts";
import { type ApiName, Holdfast } from "../../src/index.ts";

const NAMES = ["chosen", "spared"];
const { NONE, KAFKA_STORAGE_ERROR: INJECTED, FETCH_SESSION_ID_NOT_FOUND } = ErrorCode;

let cluster: Holdfast;
let link: BrokerLink;
let topics: { readonly name: string; readonly topicId: string }[];

before(async () => {
  cluster = await Holdfast.start({ brokers: 1, topics: NAMES });
  link = await BrokerLink.open(cluster.broker(1), 60_000, "shop");
  const metadata = await link.call(Apis.Metadata, { topics: NAMES.map((name) => ({ name })) });
  topics = metadata.topics.map(({ name, topicId }) => ({ name: name ?? "", topicId }));
  for (const name of NAMES) await cluster.produce(name, ["first"]);
});
afterEach(() => cluster.healAll());
after(async () => {
  link?.close();
  await cluster?.stop();
});

function failChosen(api: ApiName, times?: number): Promise<unknown> {
  return cluster.fault({ type: "error", api, error: "KAFKA_STORAGE_ERROR", topic: "chosen", ...(times && { times }) });
}

/** Returns the results for the topics in `NAMES`, in that order. */
function byTopic<T extends { name?: string | null; topic?: string; topicId?: string }, R>(
  entries: readonly T[],
  result: (entry: T) => R,
): R[][] {
  return topics.map(({ name, topicId }) =>
    entries.filter((each) => each.name === name || each.topic === name || each.topicId === topicId).map(result),
  );
}

async function produceTo(names: readonly string[], version: number): Promise<number[][]> {
  const records = buildBatch({ timestamp: Date.now() }, [{ key: null, value: Uint8Array.of(1) }], await recordPorts());
  const topicData = topics
    .filter(({ name }) => names.includes(name))
    .map((topic) => ({ ...topic, partitionData: [{ index: 0, records }] }));
  const { responses } = await link.call(Apis.Produce, { acks: -1, timeoutMs: 60_000, topicData }, 60_000, version);
  return byTopic(responses, ({ partitionResponses }) => partitionResponses[0].errorCode);
}

test("an error fails only the chosen topic of a produce request, whether it is named or identified by id", async () => {
  await failChosen("Produce", 2);
  assert.deepEqual(await produceTo(["spared"], 13), [[], [NONE]], "this request does not count");
  for (const version of [9, 13]) assert.deepEqual(await produceTo(NAMES, version), [[INJECTED], [NONE]]);
  assert.deepEqual(await produceTo(NAMES, 13), [[NONE], [NONE]]);
  assert.deepEqual([(await cluster.records("chosen")).length, (await cluster.records("spared")).length], [2, 5]);
});

test("an error reaches a consumer whose fetch session no longer lists the topic", async () => {
  const partitions = [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1000 }];
  const full = { sessionEpoch: 0, topics: topics.map(({ topicId }) => ({ topicId, partitions })) };
  const { sessionId } = await link.call(Apis.Fetch, full);
  await failChosen("Fetch");
  const incremental = await link.call(Apis.Fetch, { sessionId, sessionEpoch: 1, topics: [] });
  assert.equal(incremental.errorCode, FETCH_SESSION_ID_NOT_FOUND);
  const failed = await link.call(Apis.Fetch, full);
  assert.deepEqual(
    byTopic(failed.responses, ({ partitions: [{ errorCode, records }] }) => [errorCode, Boolean(records?.length)]),
    [[[INJECTED, false]], [[NONE, true]]],
  );
  assert.equal(failed.sessionId, 0);
  await cluster.healAll();
  assert.notEqual((await link.call(Apis.Fetch, full)).sessionId, 0);
});

test("an error fails only the chosen topic in metadata and in an offset commit", async () => {
  await Promise.all([failChosen("Metadata"), failChosen("OffsetCommit")]);
  for (const requested of [null, NAMES.map((name) => ({ name }))]) {
    const metadata = await link.call(Apis.Metadata, { topics: requested });
    assert.deepEqual(
      byTopic(metadata.topics, ({ errorCode }) => errorCode),
      [[INJECTED], [NONE]],
    );
  }
  await cluster.waitFor("group", { group: "billing", state: "Dead" });
  const partitions = [{ partitionIndex: 0, committedOffset: 1 }];
  const request = { groupId: "billing", topics: topics.map((topic) => ({ ...topic, partitions })) };
  const committed = await link.call(Apis.OffsetCommit, request);
  assert.deepEqual(
    byTopic(committed.topics, ({ partitions: [{ errorCode }] }) => errorCode),
    [[INJECTED], [NONE]],
  );
});

test("a later produce request does not overtake one that is delayed because of its topic", async () => {
  await cluster.fault({ type: "delay", api: "Produce", topic: "chosen", ms: 50 });
  const end = new AbortController();
  const events = cluster.events({ signal: end.signal });
  await Promise.all([produceTo(["chosen"], 13), produceTo(["spared"], 13)]);
  const appended: string[] = [];
  for await (const event of events) if (event.kind === "appended" && appended.push(event.topic) === 2) end.abort();
  assert.deepEqual(appended, NAMES);
});

test("healing a delay releases the requests that it holds", async () => {
  const before = (await cluster.records("chosen")).length;
  const fault = await cluster.fault({ type: "delay", api: "Produce", topic: "chosen", ms: 600_000 });
  const held = produceTo(["chosen"], 13);
  assert.equal((await cluster.records("chosen")).length, before);
  await fault.heal();
  await held;
  assert.equal((await cluster.records("chosen")).length, before + 1);
});

test("a topic cannot be selected for an API without topics", async () => {
  await assert.rejects(failChosen("JoinGroup"), {
    code: "INVALID_ARGUMENT",
    message: /`api` is "JoinGroup", but must be one of Produce, Fetch, .* if `topic` is set/,
  });
});
