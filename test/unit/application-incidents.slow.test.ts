import assert from "node:assert/strict";
import { test } from "node:test";
import { onCluster, onGroup, onTopic } from "../../src/admin/access/rights.ts";
import { Admin } from "../../src/admin/admin.ts";
import { reportApplications } from "../../src/admin/applications/applications.ts";
import type { ClientRuntime } from "../../src/admin/client/client-runtime.ts";
import { callCoordinator } from "../../src/admin/groups/groups.ts";
import { produceBatch } from "../../src/admin/records/produce-batch.ts";
import { ProducerTransaction } from "../../src/admin/records/producer-transaction.ts";
import { RecordSender } from "../../src/admin/records/record-sender.ts";
import { clusterStatus } from "../../src/admin/status.ts";
import { why } from "../../src/admin/why/why.ts";
import type { Explanation } from "../../src/admin/why/why-report.ts";
import type { ConsoleEvent } from "../../src/console/event.ts";
import { describeChange } from "../../src/console/event-text.ts";
import { brokerAddresses } from "../../src/console/server/target.ts";
import type { ClusterLag } from "../../src/console/shapes.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { rightsForEvent } from "../../src/core/security/event-rights.ts";
import { produceRecords } from "../../src/embedded/records.ts";
import { type Protocol, ScriptedConsumer } from "../support/scripted-consumer.ts";
import { SimulatedConsole } from "../support/simulated-console.ts";
import { deny, WITH_AUTHORIZER } from "../support/simulated-rights.ts";

/** Returns a cluster with a record in "orders", and an application's client. */
async function start(replicas = 3): Promise<{ simulated: SimulatedConsole; app: Admin }> {
  const simulated = await SimulatedConsole.start(WITH_AUTHORIZER, false);
  await simulated.route("/api/topics", { name: "orders", partitions: 1, replicas });
  await send(simulated);
  return { simulated, app: await connect(simulated, "app", { software: "shop" }) };
}

function connect(simulated: SimulatedConsole, clientId: string, changes: Partial<ClientRuntime> = {}): Promise<Admin> {
  const servers = brokerAddresses(simulated.cluster);
  return simulated.admin(({ runtime }) =>
    Admin.connect(servers, clientId, undefined, Object.assign(Object.create(runtime), changes)),
  );
}

function send(
  simulated: SimulatedConsole,
  values = ["tea"],
  transaction: "commit" | "abort" = "commit",
): Promise<unknown> {
  return simulated.admin((admin) =>
    produceRecords(
      admin,
      "orders",
      values.map((value) => ({ value, timestamp: admin.runtime.wallMs() })),
      { transaction },
    ),
  );
}

async function headlines(simulated: SimulatedConsole): Promise<string[]> {
  return (await simulated.admin(reportApplications)).incidents.map(({ headline }) => headline).sort();
}

async function keepTrying(simulated: SimulatedConsole, attempt: () => Promise<unknown>): Promise<void> {
  for (let round = 0; round < 7; round++) {
    await simulated.admin(attempt);
    await simulated.pass(2000);
  }
}

/** Makes each broker lose its groups, and their history. */
async function replaceCoordinators(simulated: SimulatedConsole): Promise<void> {
  for (const id of [1, 2, 3]) {
    const resume = simulated.cluster.broker(id).pause();
    await simulated.pass(20_000);
    resume();
    await simulated.pass(20_000);
  }
}

function events({ feed }: SimulatedConsole): ConsoleEvent[] {
  const found: ConsoleEvent[] = [];
  feed.watch(0, { topic: null, partition: 0, onEvent: (event) => found.push(event) })();
  return found;
}

function story(simulated: SimulatedConsole, ...kinds: string[]): string[] {
  return events(simulated)
    .filter(({ kind }) => kinds.includes(kind))
    .map((event) => describeChange(event).replace(/ after .*?:/, ":"));
}

for (const replicas of [3, 1]) {
  test(`with ${replicas} of 3 replicas, stuck and crashed groups are incidents for those who may describe them`, async () => {
    const { simulated, app } = await start(replicas);
    for (const [group, protocol] of [
      ["stuck", "classic"],
      ["crashed", "consumer"],
      ["batch", "classic"],
    ] as const) {
      const consumer = new ScriptedConsumer(app, protocol, group, "member");
      await simulated.admin(async () => {
        await consumer.join("orders");
        await consumer.commit("orders", 1);
        if (group === "batch") await consumer.close();
      });
    }
    await simulated.pass(40_000);
    assert.deepEqual(await headlines(simulated), [], "only a marker is waiting");
    await send(simulated, ["a", "b", "c"]);
    assert.deepEqual(await headlines(simulated), [], "the records have only just arrived");
    await simulated.pass(20_000);
    assert.deepEqual(await headlines(simulated), ["Group crashed has lost its consumers", "Group stuck is stuck"]);
    simulated.feed.recordFindings();
    await simulated.pass(6000);
    const began = events(simulated).find(({ kind, detail }) => kind === "finding" && detail?.group === "stuck");
    assert.deepEqual(began && rightsForEvent(began), [
      onCluster("describe"),
      onTopic("describe", "orders"),
      onGroup("describe", "stuck"),
    ]);
    await deny(simulated, "describe", "group", "crashed");
    await deny(simulated, "read", "topic", "orders");
    assert.deepEqual(await headlines(simulated), ["Group stuck is stuck"]);
    await deny(simulated, "describe", "topic", "orders");
    assert.deepEqual(await headlines(simulated), []);
  });
}

async function explain(simulated: SimulatedConsole, group: string, offset: number): Promise<Explanation> {
  const question = { topic: "orders", partition: 0, offset, group };
  return simulated.admin(async (admin) => why(admin, await admin.runtime.recordPorts(), question, 0));
}

for (const replicas of [3, 1]) {
  test(`with ${replicas} of 3 replicas, slow groups fall behind, are warned, and then lose records`, async () => {
    const { simulated, app } = await start(replicas);
    for (const [key, value] of Object.entries({ "retention.ms": "400000", "segment.ms": "20000" }))
      await simulated.route("/api/topics/orders/config", { key, value });
    // At least one of them has a coordinator without the single replica.
    const groups = ["a", "b", "c"];
    const consumers = groups.map((group) => new ScriptedConsumer(app, "classic", group, "member"));
    await simulated.admin(() => Promise.all(consumers.map((each) => each.join("orders"))));
    const stories = new Map(groups.map((group) => [group, new Set<string>()]));
    for (let round = 1; round <= 80; round++) {
      await send(simulated, new Array(20).fill("tea"));
      await simulated.admin(() => Promise.all(consumers.map((each) => each.commit("orders", round))));
      await simulated.pass(10_000);
      for (const { group = "", cause } of (await simulated.admin(reportApplications)).incidents)
        stories.get(group)?.add(cause);
    }
    for (const story of stories.values())
      assert.deepEqual([...story], ["falling-behind", "retention-near", "records-lost"]);
    const [worst] = (await simulated.admin(reportApplications)).incidents;
    assert.match(
      `${worst.message} ${worst.advice}`,
      /^Up to \d+ records in partition 0 of orders were deleted .*retention\.ms/,
    );
    assert.match((await explain(simulated, "a", 100)).message, /^The record was deleted.* Group a has lost records\./);
    await deny(simulated, "describe", "topic", "orders");
    assert.deepEqual(await headlines(simulated), []);
  });
}

test("consumers that are evicted or crash get their own advice in status and why, and are not told to start", async () => {
  const { simulated, app } = await start();
  const ways = [
    ["evicted", "classic", "consumer poll timeout has expired."],
    ["crashing", "consumer", null],
  ] as const;
  for (let round = 0; round < 4; round++) {
    await send(simulated, ["a", "b"]);
    for (const [group, protocol, reason] of ways) {
      const consumer = new ScriptedConsumer(app, protocol, group, `member-${round}`);
      await simulated.admin(async () => {
        await consumer.join("orders");
        if (round === 0) await consumer.commit("orders", 2);
      });
      await simulated.pass(5000);
      await simulated.admin(() => consumer.close(reason));
    }
  }
  const { incidents } = await simulated.admin(reportApplications);
  assert.deepEqual(
    incidents.map(({ group, cause, advice }) => [
      group,
      cause,
      /`max\.poll\.interval\.ms`|--offset 2`/.exec(advice)?.[0],
    ]),
    [
      ["evicted", "evicted", "`max.poll.interval.ms`"],
      ["crashing", "crash-loop", "--offset 2`"],
    ],
  );
  for (const [at, confirmed] of ["evicted", "failing-handler"].entries()) {
    const { message, possible } = await explain(simulated, ways[at][0], 2);
    assert.ok(message.includes(incidents[at].advice), message);
    assert.deepEqual(
      possible.map(({ cause }) => cause),
      [confirmed],
    );
  }
});

test("a worker's long job is an incident only the first time, and not after its coordinator has changed", async () => {
  const { simulated, app } = await start();
  const consumer = new ScriptedConsumer(app, "classic", "render", "member");
  let committed = 2;
  await simulated.admin(() => consumer.join("orders").then(() => consumer.commit("orders", committed)));
  const longJob = async (): Promise<string[]> => {
    await simulated.pass(5000);
    await send(simulated, ["a", "b"]);
    await simulated.pass(25_000);
    const found = await headlines(simulated);
    committed += 3;
    await simulated.admin(() => consumer.commit("orders", committed));
    return found;
  };
  assert.deepEqual([await longJob(), await longJob()], [["Group render is stuck"], []]);
  await replaceCoordinators(simulated);
  await simulated.admin(() => consumer.commit("orders", committed));
  assert.deepEqual(await longJob(), []);
});

/** Returns a member of a new group that has committed the first record of "orders". */
async function caughtUp(simulated: SimulatedConsole, app: Admin, group: string, protocol: Protocol = "classic") {
  const consumer = new ScriptedConsumer(app, protocol, group, "member");
  await simulated.admin(() => consumer.join("orders").then(() => consumer.commit("orders", 1)));
  return consumer;
}

for (const [size, values] of [
  ["one record", ["void"]],
  ["more than a fetch returns", new Array(8).fill("x".repeat(10_000))],
] as const) {
  test(`aborted transactions of ${size} do not wait for a group, and the advice skips them`, async () => {
    const { simulated, app } = await start();
    await caughtUp(simulated, app, "billing");
    for (let round = 0; round < 2; round++) await send(simulated, [...values], "abort");
    await simulated.pass(30_000);
    assert.deepEqual(await headlines(simulated), []);
    await send(simulated);
    await simulated.pass(20_000);
    const [{ advice }] = (await simulated.admin(reportApplications)).incidents;
    assert.ok(advice.includes(`--offset ${2 + 2 * (values.length + 1)}\``), advice);
  });
}

test("a group is not called stuck at more aborted records than the check reads", async () => {
  const { simulated, app } = await start();
  await caughtUp(simulated, app, "billing");
  for (let round = 0; round < 4; round++) await send(simulated, ["x".repeat(600_000)], "abort");
  await simulated.pass(30_000);
  assert.deepEqual(await headlines(simulated), []);
});

test("a group that waits for a transaction is told so, however many others have lost their consumers", async () => {
  const { simulated, app } = await start();
  for (const group of ["a", "b", "c", "d", "e"]) await caughtUp(simulated, app, group, "consumer");
  await caughtUp(simulated, app, "waiting");
  await simulated.admin(async (admin) => {
    const transaction = new ProducerTransaction(admin, "importer");
    await transaction.begin();
    const sender = new RecordSender(admin, "orders", await admin.runtime.recordPorts(), 0, { transaction });
    await sender.open();
    await sender.sendTo(0, [{ key: null, value: new Uint8Array(1), headers: [], timestamp: admin.runtime.wallMs() }]);
  });
  await simulated.pass(55_000);
  const { incidents } = await simulated.admin(reportApplications);
  assert.equal(incidents.length, 6);
  assert.match(incidents[5].message, /transaction of importer ends\. .* aborts it in about \d+ (s|minutes)\./);
});

test("in a partition without a commit, only records that arrive while the group runs are waiting", async () => {
  const { simulated, app } = await start();
  await simulated.admin(() => new ScriptedConsumer(app, "classic", "latest", "member").join("orders"));
  const inOverviewAfter = async (rounds: number): Promise<string[]> => {
    const seen = new Set<string>();
    for (let round = 0; round < rounds; round++) {
      const { applications } = await simulated.route<ClusterLag>("/api/cluster-lag");
      for (const { headline } of applications.incidents) seen.add(headline);
      await simulated.pass(5000);
    }
    return [...seen];
  };
  assert.deepEqual(await inOverviewAfter(10), []);
  await send(simulated);
  assert.deepEqual(await inOverviewAfter(2), [], "the consumer has had no time to commit");
  assert.deepEqual(await inOverviewAfter(4), ["Group latest is stuck"]);
});

test("new coordinators report the groups that have died but no finished job, and Events ends only what is repaired", async () => {
  const { simulated, app } = await start();
  simulated.feed.recordFindings();
  const idle = await caughtUp(simulated, app, "idle-job");
  const busy = await caughtUp(simulated, app, "busy-job");
  const givingUp = await caughtUp(simulated, app, "dead");
  // Its session expires after 45 s.
  await caughtUp(simulated, app, "dead-848", "consumer");
  await caughtUp(simulated, app, "hung");
  const repaired = await caughtUp(simulated, app, "repaired");
  await simulated.pass(30_000);
  await simulated.admin(() => idle.close());
  await send(simulated, ["a", "b", "c"]);
  await simulated.admin(() => busy.commit("orders", 2).then(() => busy.close()));
  await simulated.pass(70_000);
  await simulated.admin(() => givingUp.close());
  await simulated.pass(60_000);
  const dead = ["Group dead has lost its consumers", "Group dead-848 has lost its consumers"];
  assert.deepEqual(await headlines(simulated), [...dead, "Group hung is stuck", "Group repaired is stuck"]);
  await replaceCoordinators(simulated);
  assert.deepEqual(await headlines(simulated), dead);
  await simulated.admin(() => repaired.commit("orders", 6));
  const beat = () =>
    callCoordinator(app, "hung", async (link) => ({
      errorCode: 0,
      result: await link.call(Apis.Heartbeat, { groupId: "hung", memberId: "", generationId: 1 }),
    }));
  for (let round = 0; round < 36; round++) {
    await simulated.admin(beat);
    await simulated.pass(20_000);
  }
  assert.deepEqual(await headlines(simulated), [...dead, "Group hung is stuck"]);
  const rows = story(simulated, "finding").filter((row) => row.includes("Group"));
  assert.deepEqual(
    rows.filter((row) => !row.startsWith("began")).sort(),
    ["ended: Group repaired is stuck", `changed: ${dead[0]}`].sort(),
  );
  await deny(simulated, "read", "topic", "orders");
  assert.deepEqual(await headlines(simulated), ["Group hung is stuck"], "only a reader can tell them from the job");
});

test("denied writes are one incident for all brokers, which why and Events tell, while the cluster stays healthy", async () => {
  const { simulated, app } = await start();
  const place = { topic: "orders", partition: 0 };
  simulated.feed.recordFindings();
  await deny(simulated, "write", "topic", "orders");
  await keepTrying(simulated, () =>
    Promise.all([1, 2].map(async (id) => produceBatch(await app.broker(id), place, new Uint8Array(0)))),
  );
  const { incidents } = await simulated.admin(reportApplications);
  assert.match(
    incidents.map(({ message }) => message).join(),
    /^Client app lacks the right Write on topic orders\. Seen 14 times/,
  );
  const question = { ...place, offset: 9, group: "billing" };
  const { message } = await simulated.admin(async (admin) => why(admin, await admin.runtime.recordPorts(), question));
  assert.ok(message.includes(incidents[0].message), message);
  const unknown = await explain(simulated, "unknown", 0);
  assert.equal(unknown.reason, "no-group");
  assert.doesNotMatch(JSON.stringify(unknown), /Write|denied/, "the record exists, so no producer is to blame");
  // Looking for the group has created its coordinator's topic, whose events are still on their way.
  await simulated.pass(100);
  assert.equal((await simulated.admin(clusterStatus)).healthy, true);
  const configs = story(simulated, "config").length;
  await simulated.route("/api/topics/orders/config", { key: "max.message.bytes", value: "500" });
  await simulated.pass(25_000);
  assert.deepEqual(story(simulated, "config").slice(configs), ["configs changed"]);
  assert.deepEqual(
    story(simulated, "acl", "finding").filter((row) => /denied|deny/.test(row)),
    [
      "created: deny User:* write topic orders from *",
      "began: Client app is denied access",
      "ended: Client app is denied access",
    ],
  );
});

test("a member that cannot join is an incident, but Holdfast's own tools are not, whatever their client id", async () => {
  const { simulated, app } = await start();
  const request = { groupId: "billing", sessionTimeoutMs: 1, protocolType: "consumer" };
  const tool = await connect(simulated, "any-id");
  await deny(simulated, "write", "topic", "orders");
  await keepTrying(simulated, async () => {
    await tool.metadata(["gone"]);
    await produceBatch(await tool.broker(1), { topic: "orders", partition: 0 }, new Uint8Array(0));
    await callCoordinator(app, "billing", async (link) => ({
      errorCode: 0,
      result: await link.call(Apis.JoinGroup, request),
    }));
  });
  assert.deepEqual(await headlines(simulated), ["Client app cannot join its group"]);
});

test("Events has the start and end of an outage, and each join once", async () => {
  const { simulated } = await start();
  simulated.feed.recordFindings();
  const joins = story(simulated, "unfenced").length;
  for (const id of [3, 2]) {
    simulated.cluster.broker(id).pause();
    await simulated.pass(20_000);
  }
  for (const id of [3, 2]) {
    simulated.cluster.broker(id).resume();
    await simulated.pass(40_000);
  }
  const about = (text: string): string[] => story(simulated, "finding").filter((row) => row.includes(text));
  assert.deepEqual(about("no controller"), ["began: There is no controller", "ended: There is no controller"]);
  assert.deepEqual(about("Broker 2 does"), ["began: Broker 2 does not respond", "ended: Broker 2 does not respond"]);
  assert.doesNotMatch(JSON.stringify(events(simulated).filter(({ kind }) => kind === "finding")), /orders/);
  assert.equal(story(simulated, "unfenced").length - joins, 2);
});

test("a log that has lost no record is not listed as truncated", async () => {
  const { simulated } = await start();
  for (let round = 0; round < 3; round++) {
    const [{ partitions }] = (await simulated.admin((admin) => admin.metadata(["orders"]))).topics;
    await simulated.pass(1000);
    const resume = simulated.cluster.broker(partitions[0].leaderId).pause();
    await simulated.pass(8000);
    resume();
    await simulated.pass(3000);
  }
  assert.deepEqual(story(simulated, "truncated"), []);
});
