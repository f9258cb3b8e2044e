import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { Admin } from "../../src/admin/admin.ts";
import { securedRuntime } from "../../src/admin/client/client-security.ts";
import { recordPorts } from "../../src/admin/client/record-ports.ts";
import { THIS_PROCESS } from "../../src/admin/client/this-process.ts";
import { callCoordinator, commitOffsets } from "../../src/admin/groups/groups.ts";
import { deleteRecords, planDeletion } from "../../src/admin/records/delete-records.ts";
import { why } from "../../src/admin/why/why.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { Holdfast } from "../../src/index.ts";
import { engine, until, untilCoordinated } from "../support/cluster.ts";
import { sendHeartbeat } from "../support/group-heartbeat.ts";
import { chooseKafkaJvm } from "../support/kafka-jvm.ts";
import { kafkaJs } from "../support/kafkajs.ts";

let cluster: Holdfast;
let admin: Admin;

before(async () => {
  if (engine === "kafka") await chooseKafkaJvm();
  cluster = await Holdfast.start({ engine, topics: ["orders:2:3", "deleted:1:3", "ledger:1:3"] });
  admin = await Admin.connect(cluster.bootstrapServers);
  const producer = kafkaJs(cluster.bootstrapServers).producer();
  await producer.connect();
  for (const topic of ["orders", "deleted"])
    await producer.send({ topic, messages: ["a", "b", "c"].map((value) => ({ value, partition: 0 })) });
  await producer.disconnect();
});
after(async () => {
  admin?.close();
  await cluster?.stop();
});

async function reason(topic: string, partition: number, offset: number, group: string, watchMs = 0): Promise<string> {
  const found = await why(admin, await recordPorts(), { topic, partition, offset, group }, watchMs);
  assert.ok(found.message.length > 20 && found.evidence.length > 0, JSON.stringify(found));
  return found.reason;
}

test("if a record does not exist, `why` gives a reason based on the topic and its log", async () => {
  assert.equal(await reason("nowhere", 0, 0, "g"), "no-topic");
  assert.equal(await reason("orders", 7, 0, "g"), "no-partition");
  assert.equal(await reason("orders", 0, 3, "g"), "not-written");
  await deleteRecords(admin, await planDeletion(admin, "deleted", null, { kind: "offset", offset: 2 }));
  assert.equal(await reason("deleted", 0, 1, "g"), "deleted");
});

test("if a record is readable, `why` gives a reason based on the group", async () => {
  assert.equal(await reason("orders", 0, 1, "unknown"), "no-group");
  await commitOffsets(admin, "empty", [{ topic: "orders", partition: 0, before: null, after: 2 }]);
  assert.equal(await reason("orders", 0, 1, "empty"), "already-read");
  assert.equal(await reason("orders", 0, 2, "empty"), "no-members");
  await commitOffsets(admin, "ahead", [{ topic: "orders", partition: 0, before: null, after: 99 }]);
  assert.equal(await reason("orders", 0, 2, "ahead"), "offset-beyond-log");
});

test("`why` distinguishes a group that never committed an offset from a group that is stuck", async () => {
  const kafka = kafkaJs(cluster.bootstrapServers);
  for (const [groupId, fromBeginning, expected] of [
    ["skipping", false, "nothing-committed"],
    ["stuck", true, "stuck"],
  ] as const) {
    if (expected === "stuck")
      await commitOffsets(admin, groupId, [{ topic: "orders", partition: 0, before: null, after: 1 }]);
    const consumer = kafka.consumer({ groupId });
    await consumer.connect();
    await consumer.subscribe({ topic: "orders", fromBeginning });
    await consumer.run({ autoCommit: false, eachMessage: async () => {} });
    await cluster.waitFor("group", { group: groupId, state: "Stable", members: 1 });
    assert.equal(await reason("orders", 0, 2, groupId), expected);
    await consumer.disconnect();
  }
});

test("a group whose committed offset advances is reported as behind", async () => {
  await commitOffsets(admin, "slow", [{ topic: "orders", partition: 0, before: null, after: 0 }]);
  const consumer = kafkaJs(cluster.bootstrapServers).consumer({ groupId: "slow", maxWaitTimeInMs: 50 });
  await consumer.connect();
  await consumer.subscribe({ topic: "orders" });
  await consumer.run({ autoCommit: false, eachMessage: async () => {} });
  await cluster.waitFor("group", { group: "slow", state: "Stable", members: 1 });
  // The consumer commits while `why` pauses between its two checks of the group.
  const pause = () => consumer.commitOffsets([{ topic: "orders", partition: 0, offset: "1" }]);
  const watcher = await Admin.connect(cluster.bootstrapServers, undefined, undefined, { ...THIS_PROCESS, pause });
  try {
    const question = { topic: "orders", partition: 0, offset: 2, group: "slow" };
    const found = await why(watcher, await recordPorts(), question, 60_000);
    assert.equal(found.reason, "behind");
    assert.match(found.message, /1 offset is left/);
  } finally {
    watcher.close();
    await consumer.disconnect();
  }
});

test("a group whose member has joined but has no assignment yet is reported as rebalancing", async () => {
  // Apache Kafka describes a group only after writing a record for that group.
  await commitOffsets(admin, "joining", [{ topic: "orders", partition: 0, before: null, after: 0 }]);
  const protocols = [{ name: "range", metadata: new Uint8Array(0) }];
  const timeouts = { sessionTimeoutMs: 300_000, rebalanceTimeoutMs: 300_000 };
  const request = { groupId: "joining", memberId: "", protocolType: "test", protocols, ...timeouts };
  // Version 3 is the last version in which a new member joins with a single request.
  await callCoordinator(admin, "joining", async (link) => {
    return { errorCode: (await link.call(Apis.JoinGroup, request, 60_000, 3)).errorCode, result: null };
  });
  assert.equal(await reason("orders", 0, 2, "joining"), "rebalancing");
});

test("a group that reads other topics is reported as not assigned", async () => {
  const consumer = kafkaJs(cluster.bootstrapServers).consumer({ groupId: "elsewhere" });
  await consumer.connect();
  await consumer.subscribe({ topic: "ledger" });
  await consumer.run({ eachMessage: async () => {} });
  await cluster.waitFor("group", { group: "elsewhere", state: "Stable", members: 1 });
  assert.equal(await reason("orders", 0, 2, "elsewhere"), "not-assigned");
  await consumer.disconnect();
});

test("`why` recognizes a record that compaction removed", async () => {
  const configs = { "cleanup.policy": "compact", "min.cleanable.dirty.ratio": "0", "segment.ms": "1" };
  const properties = { "log.cleaner.backoff.ms": "100" };
  const topics = [{ name: "prices", partitions: 1, replicationFactor: 1, configs }];
  const compacting = await Holdfast.start({ engine, brokers: 1, properties, topics });
  const own = await Admin.connect(compacting.bootstrapServers);
  try {
    // Each append starts a new segment, because the previous one is older than `segment.ms`.
    const begin = Date.now() - 1000;
    for (const n of [1, 2, 3])
      await compacting.produce("prices", [{ key: "tea", value: String(n), timestamp: begin + 10 * n }]);
    const query = { topic: "prices", partition: 0, offset: 0, group: "g" };
    await until("the first record is compacted", 60_000, async () => {
      return (await why(own, await recordPorts(), query, 0)).reason === "compacted";
    });
  } finally {
    own.close();
    await compacting.stop();
  }
});

test("`why` recognizes open transactions, aborted records and transaction markers", async () => {
  await untilCoordinated(admin, "bookings");
  const producer = kafkaJs(cluster.bootstrapServers).producer({
    transactionalId: "bookings",
    idempotent: true,
    maxInFlightRequests: 1,
  });
  await producer.connect();
  const transaction = await producer.transaction();
  await transaction.send({ topic: "ledger", messages: [{ value: "x" }] });
  await commitOffsets(admin, "books", [{ topic: "ledger", partition: 0, before: null, after: 0 }]);
  const open = await why(admin, await recordPorts(), { topic: "ledger", partition: 0, offset: 0, group: "books" }, 0);
  assert.equal(open.reason, "transaction-open");
  assert.match(open.message, /the transaction of bookings/);
  await transaction.abort();
  await cluster.waitFor("hw", { topic: "ledger", hw: 2 });
  assert.equal(await reason("ledger", 0, 0, "books"), "aborted");
  assert.equal(await reason("ledger", 0, 1, "books"), "control-record");
  await producer.disconnect();
});

test("`why` recognizes leaderless partitions and unreplicated records", async () => {
  const topics = [
    { name: "single", replicationFactor: 1 },
    { name: "strict", replicationFactor: 3, configs: { "min.insync.replicas": "3" } },
  ];
  const alone = await Holdfast.start({ engine, brokers: 3, topics });
  const other = await Admin.connect(alone.bootstrapServers);
  try {
    const killed = await alone.leader("single");
    await killed.kill();
    const query = { topic: "single", partition: 0, offset: 0, group: "g" };
    assert.equal((await why(other, await recordPorts(), query, 0)).reason, "no-leader");

    // The high watermark does not advance while fewer than `min.insync.replicas` are in sync.
    await alone.waitFor("leader", { topic: "strict", not: killed.id }, 60_000);
    const producer = kafkaJs(alone.bootstrapServers).producer();
    await producer.connect();
    await producer.send({ topic: "strict", acks: 1, messages: [{ value: "a" }] });
    await producer.disconnect();
    assert.equal((await why(other, await recordPorts(), { ...query, topic: "strict" }, 0)).reason, "not-replicated");
  } finally {
    other.close();
    await alone.stop();
  }
});

// Only Holdfast can inject errors and skip time, so these tests use it with either engine.

test("`why` fails with the broker's error if a request is rejected, instead of guessing a reason", async () => {
  await using denying = await Holdfast.start({ brokers: 1, topics: ["orders"] });
  await denying.produce("orders", ["a"]);
  const client = await Admin.connect(denying.bootstrapServers, "asker", 0);
  try {
    for (const [api, error] of [
      ["Metadata", "TOPIC_AUTHORIZATION_FAILED"],
      ["FindCoordinator", "GROUP_AUTHORIZATION_FAILED"],
      ["FindCoordinator", "COORDINATOR_NOT_AVAILABLE"],
    ] as const) {
      await using _ = await denying.fault({ type: "error", api, error, clientId: "asker" });
      const question = { topic: "orders", partition: 0, offset: 0, group: "g" };
      await assert.rejects(why(client, await recordPorts(), question, 0), new RegExp(error), api);
    }
  } finally {
    client.close();
  }
});

test("`why` works with Describe on the topic and the group, and says which evidence it could not get", async () => {
  const acls = [{ topic: "orders" }, { group: "billing" }].map((each) => ({
    user: "support",
    operation: "describe" as const,
    ...each,
  }));
  const secure = { users: { support: "secret" }, acls };
  await using secured = await Holdfast.start({ brokers: 1, topics: ["orders", "salaries"], secure });
  await secured.produce("orders", ["a"], { transaction: "abort" });
  await secured.waitFor("hw", { topic: "orders", hw: 2 });
  const [owner, support] = await Promise.all(
    ["admin", "support"].map(async (user) => {
      const runtime = securedRuntime(new Map(Object.entries((await secured.login({ user })).java)), user);
      return Admin.connect(secured.bootstrapServers, undefined, undefined, runtime, () => true);
    }),
  );
  try {
    await sendHeartbeat(owner, "billing", "member", 0, ["orders", "salaries"]);
    const question = { topic: "orders", partition: 0, offset: 0, group: "billing" };
    const { reason, message, possible, unavailable } = await why(support, await recordPorts(), question, 0);
    assert.equal(reason, "undetermined");
    assert.ok(possible.some(({ cause }) => cause === "aborted"));
    assert.deepEqual(
      unavailable.map(({ request }) => request),
      ["Fetch", "ConsumerGroupDescribe"],
    );
    assert.match(message, /No evidence from Fetch: this user lacks Read on topic orders/);
  } finally {
    owner.close();
    support.close();
  }
});

test("`why` lists the true cause for a real consumer that skips, fails or is delayed", async () => {
  await using own = await Holdfast.start({ brokers: 1, topics: ["skipped", "poison", "delayed"] });
  await own.fault({ type: "delay", api: "Fetch", topic: "delayed", ms: 3_000 });
  const client = await Admin.connect(own.bootstrapServers, undefined, undefined, undefined, () => true);
  const cases = { skipped: "skipped-by-latest", poison: "failing-handler", delayed: "request-problem" };
  const check = async ([topic, cause]: [string, string]): Promise<void> => {
    await own.produce(topic, ["first"]);
    const consumer = kafkaJs(own.bootstrapServers).consumer({ groupId: topic, maxWaitTimeInMs: 50 });
    try {
      await consumer.subscribe({ topic, fromBeginning: topic !== "skipped" });
      await consumer.run({ eachMessage: () => Promise.reject(new Error("poison")) });
      const { possible, message } = await why(
        client,
        await recordPorts(),
        { topic, partition: 0, offset: 0, group: topic },
        0,
      );
      assert.ok(possible.length > 1 && possible.some((each) => each.cause === cause), message);
    } finally {
      await consumer.disconnect();
    }
  };
  await Promise.all(Object.entries(cases).map(check)).finally(() => client.close());
});

test("`why` blames an empty batch only if a fetch returns nothing else", async (context) => {
  const topics = [{ name: "prices", configs: { "cleanup.policy": "compact" } }];
  await using compacting = await Holdfast.start({ brokers: 1, topics });
  await compacting.produce("prices", [{ key: "tea", value: "1" }]);
  await compacting.produce("prices", [{ key: "coffee", value: null }]);
  await compacting.advance({ days: 8 });
  const client = await Admin.connect(compacting.bootstrapServers);
  const consumer = kafkaJs(compacting.bootstrapServers).consumer({ groupId: "shop", maxWaitTimeInMs: 50 });
  try {
    let fetches = 0;
    consumer.on("consumer.fetch", () => fetches++);
    await consumer.connect();
    await consumer.subscribe({ topic: "prices", fromBeginning: true });
    await consumer.run({ eachMessage: async () => {} });
    await until("kafkajs has fetched the empty batch several times", 60_000, async () => fetches > 5);
    consumer.pause([{ topic: "prices" }]);
    const paused = fetches;
    await until("the last fetch has ended", 60_000, async () => fetches > paused + 1);
    await compacting.produce("prices", [{ key: "milk", value: "2" }]);
    const ports = await recordPorts();
    const ask = () => why(client, ports, { topic: "prices", partition: 0, offset: 2, group: "shop" }, 0);
    assert.equal((await ask()).reason, "stuck");

    // Apache Kafka returns the empty batch alone, as Holdfast does to a backup.
    const link = await client.broker(1);
    const call = link.call.bind(link) as (...args: unknown[]) => Promise<unknown>;
    context.mock.method(link, "call", (api: unknown, request: object, ...rest: unknown[]) =>
      call(api, api === Apis.Fetch ? { ...request, wantsEmptyBatches: true } : request, ...rest),
    );
    const found = await ask();
    assert.equal(found.reason, "empty-batch");
    assert.match(found.message, /kafkajs.* offset 2\./);
  } finally {
    client.close();
    await consumer.disconnect();
  }
});

test("`why` names kafkajs consumers of one group that subscribe to different topics", async (context) => {
  const topics = ["tea", "coffee"];
  for (const topic of topics) {
    await cluster.createTopic(`${topic}:2:1`);
    await cluster.produce(
      topic,
      [0, 1].map((partition) => ({ value: "cup", partition })),
    );
  }
  for (const topic of topics) {
    const consumer = kafkaJs(cluster.bootstrapServers).consumer({
      groupId: "drinks",
      heartbeatInterval: 100,
      maxWaitTimeInMs: 100,
    });
    context.after(() => consumer.disconnect());
    await consumer.connect();
    await consumer.subscribe({ topic });
    await consumer.run({ eachMessage: async () => undefined });
  }
  await cluster.waitFor("group", { group: "drinks", state: "Stable", members: 2 });
  const ports = await recordPorts();
  const questions = topics.flatMap((topic) =>
    [0, 1].map((partition) => ({ topic, partition, offset: 0, group: "drinks" })),
  );
  const found = await Promise.all(questions.map((question) => why(admin, ports, question, 0)));
  // The leader shares the partitions of its own topic with the other member, and assigns no others.
  const named = found.filter(({ possible }) => possible[0]?.cause === "different-subscriptions");
  assert.deepEqual(named.map((each) => each.reason).sort(), ["not-assigned", "not-assigned", "nothing-committed"]);
  for (const { reason, message, evidence } of named) {
    const pattern =
      reason === "not-assigned"
        ? /Only 1 of its 2 members subscribes to/
        : /is assigned \S+, but does not subscribe to/;
    assert.match(message, pattern);
    assert.match(JSON.stringify(evidence), /subscribes to (tea|coffee)/);
  }
});
