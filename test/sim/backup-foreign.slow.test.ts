import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { Admin } from "../../src/admin/admin.ts";
import type { Cut } from "../../src/admin/backup/cut.ts";
import { KafkaSource } from "../../src/admin/backup/kafka-source.ts";
import { BrokerLink, type ResponseOf } from "../../src/admin/client/broker-link.ts";
import { commitOffsets, deleteGroup } from "../../src/admin/groups/groups.ts";
import { createTopic, deleteTopicAndWait } from "../../src/admin/topics/topics.ts";
import { Backup } from "../../src/backup/backup.ts";
import { createBackup } from "../../src/backup/create.ts";
import { RoundWriter } from "../../src/backup/rounds/round-writer.ts";
import { runBackup } from "../../src/backup/rounds/run.ts";
import { Service } from "../../src/backup/service.ts";
import { ConfigResource } from "../../src/core/metadata/image.ts";
import { type Api, Apis } from "../../src/core/protocol/apis.ts";
import { ErrorCode } from "../../src/core/protocol/errors.ts";
import type { FetchRequest } from "../../src/core/protocol/messages/01-fetch.ts";
import { NoResponseFailure } from "../../src/runtime/failure.ts";
import { COMPACTED, RoundsScene } from "./backup-rounds-scene.ts";
import { Scene } from "./backup-scene.ts";

const GROUPS = ["billing", "mail", "search", "stock", "audit", "fraud"].sort();
const OFFSETS = "__consumer_offsets";

/** Changes the responses to one kind of request, as another Kafka would give them. Returns a function that undoes it. */
function tamper<A extends Api>(
  context: TestContext,
  api: A,
  change: (response: ResponseOf<A>, request: Record<string, unknown>) => object | Promise<object>,
): () => void {
  const call = BrokerLink.prototype.call as (...args: unknown[]) => Promise<ResponseOf<A>>;
  const { mock } = context.mock.method(
    BrokerLink.prototype,
    "call",
    async function (this: BrokerLink, ...args: unknown[]) {
      const response = await call.apply(this, args);
      return args[0] === api
        ? { ...response, ...(await change(response, args[1] as Record<string, unknown>)) }
        : response;
    },
  );
  return () => mock.restore();
}

/** A cluster whose groups are spread over three brokers without replicas, and a source that has taken one cut of it. */
async function start() {
  const scene = await Scene.start({ "offsets.topic.num.partitions": "3", "offsets.topic.replication.factor": "1" });
  const { simulated } = scene;
  const notes: string[] = [];
  const newSource = (admin: Admin): KafkaSource =>
    new KafkaSource(admin, [1], { patienceMs: 1000, onNote: (text) => void notes.push(text) });
  const source = await simulated.admin(async (admin) => {
    for (const group of GROUPS)
      await commitOffsets(admin, group, [{ topic: "orders", partition: 0, before: null, after: 2 }]);
    const servers = (await admin.metadata([])).brokers.map(({ host, port }) => `${host}:${port}`).join();
    return newSource(await Admin.connect(servers, "backup", undefined, admin.runtime));
  });
  const take = (from = source): Promise<Cut> => simulated.admin(() => from.take());
  const takeAfresh = (): Promise<Cut> => simulated.admin((admin) => newSource(admin).take());
  assert.deepEqual(summaryOf(await take()), [null, GROUPS]);
  return { scene, simulated, notes, take, takeAfresh };
}

function summaryOf({ flaw, logs }: Cut): [string | null, string[]] {
  const positions = Buffer.concat(logs.flatMap(({ batches }) => batches ?? []));
  return [flaw, GROUPS.filter((group) => positions.includes(group))];
}

function assertFlawed(cut: Cut, expected: RegExp): void {
  assert.match(cut.flaw ?? "complete", expected);
  assert.deepEqual(summaryOf(cut)[1], GROUPS);
}

const withoutTopic = (name: string) => (response: ResponseOf<typeof Apis.Metadata>) => ({
  topics: response.topics.filter((each) => each.name !== name),
});

test("without a leader for some groups, no cut is complete, and their last positions are carried forward", async (context) => {
  const { scene, simulated, notes, take, takeAfresh } = await start();
  simulated.cluster.broker(3).kill();
  assertFlawed(await take(), /broker 3 did not list its groups|had no leader/);
  await simulated.pass(20_000);
  assertFlawed(await take(), /^__consumer_offsets-\d had no leader$/);
  assert.match((await scene.backUp({})).manifest.flaw ?? "", /^__consumer_offsets-\d had no leader$/);
  const undo = tamper(context, Apis.Metadata, withoutTopic(OFFSETS));
  assert.equal((await takeAfresh()).flaw, "some groups may have had no coordinator");
  undo();
  simulated.cluster.broker(3).start();
  await simulated.pass(10_000);
  assert.deepEqual([summaryOf(await take()), notes], [[null, GROUPS], []]);
});

test("a cut is incomplete unless every coordinator has answered for every group", async (context) => {
  const { take, takeAfresh, notes } = await start();
  const fails = async (expected: RegExp, ...undos: (() => void)[]): Promise<void> => {
    assertFlawed(await take(), expected);
    assert.match((await takeAfresh()).flaw ?? "complete", expected);
    for (const undo of undos.toReversed()) undo();
  };
  const { COORDINATOR_LOAD_IN_PROGRESS: loading, NOT_COORDINATOR, UNKNOWN_TOPIC_OR_PARTITION } = ErrorCode;
  await fails(
    /did not list its groups \(COORDINATOR_LOAD_IN_PROGRESS\)/,
    tamper(context, Apis.ListGroups, () => ({ errorCode: loading, groups: [] })),
  );
  await fails(
    /did not list its groups \(NO_RESPONSE\)/,
    tamper(context, Apis.ListGroups, () => Promise.reject(new NoResponseFailure("No response."))),
  );
  // A leader that has failed to load its groups lists none, without an error.
  await fails(
    /the groups in __consumer_offsets-0, .* had no coordinator/,
    tamper(context, Apis.DescribeGroups, ({ groups }) => ({
      groups: groups.map((each) => ({ ...each, errorCode: NOT_COORDINATOR })),
    })),
  );
  for (const errorCode of [loading, ErrorCode.GROUP_AUTHORIZATION_FAILED]) {
    const refuse = (_: unknown, { groupId }: Record<string, unknown>) =>
      groupId === "mail" ? { errorCode, topics: [] } : {};
    await fails(/the positions of the group mail were not read/, tamper(context, Apis.OffsetFetch, refuse));
  }
  await fails(
    /were not read \(UNKNOWN_TOPIC_OR_PARTITION\)/,
    tamper(context, Apis.OffsetFetch, ({ topics: [{ name, partitions }] }) => ({
      topics: [
        { name, partitions: [{ ...partitions[0], committedOffset: -1, errorCode: UNKNOWN_TOPIC_OR_PARTITION }] },
      ],
    })),
  );
  await fails(
    /a transaction was open/,
    tamper(context, Apis.ListOffsets, ({ topics }, { isolationLevel }) => ({
      topics: topics.map(({ name, partitions }) => ({
        name,
        partitions: partitions.map((each) =>
          isolationLevel === 1 && name === OFFSETS ? { ...each, offset: 0 } : each,
        ),
      })),
    })),
  );
  assert.deepEqual([summaryOf(await take()), notes], [[null, GROUPS], []]);
});

test("a cut waits for a coordinator that is loading", async (context) => {
  const { take } = await start();
  let refusals = 6;
  tamper(context, Apis.ListGroups, () => (refusals-- > 0 ? { errorCode: ErrorCode.COORDINATOR_LOAD_IN_PROGRESS } : {}));
  assert.deepEqual(summaryOf(await take()), [null, GROUPS]);
});

test("a group that is no longer listed keeps its positions, and a deleted one is reported once", async (context) => {
  const { simulated, take, notes } = await start();
  const undo = tamper(context, Apis.ListGroups, () => ({ groups: [] }));
  assert.deepEqual([summaryOf(await take()), notes], [[null, GROUPS], []]);
  undo();
  await simulated.admin((admin) => deleteGroup(admin, "mail"));
  await take();
  assert.deepEqual(summaryOf(await take()), [null, GROUPS.filter((group) => group !== "mail")]);
  assert.deepEqual(notes, ["These groups have lost their positions, which earlier restore points have: mail."]);
});

test("a topic that is hidden or created during a cut makes it incomplete, and a deleted one does not", async (context) => {
  const { scene, simulated, take } = await start();
  await scene.create("secret");
  await take();
  let undo = tamper(context, Apis.Metadata, ({ topics }, request) => ({
    topics: topics.flatMap((each) => {
      if (each.name !== "secret") return each;
      return request.topics === null ? [] : { ...each, errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED };
    }),
  }));
  assertFlawed(await take(), /^secret could no longer be described$/);
  undo();
  const admin = await simulated.admin(async (each) => each);
  await simulated.admin(() => deleteTopicAndWait(admin, "secret"));
  assert.equal((await take()).flaw, null);
  undo = tamper(context, Apis.DescribeConfigs, async () => {
    undo();
    await createTopic(admin, { name: "late", partitions: 1, replicationFactor: 1 }, {}, false);
    await admin.runtime.pause(500);
    return {};
  });
  assertFlawed(await take(), /clients were writing/);
});

test("ACLs that are not listed make a cut incomplete, and those of unknown kinds are named", async (context) => {
  const { take, takeAfresh, notes } = await start();
  const acl = { principal: "User:shop", host: "*", operation: 3, permissionType: 3 };
  const resources = [2, 2, 99].map((resourceType) => ({
    resourceType,
    resourceName: "prices",
    patternType: 3,
    acls: [acl],
  }));
  let errorCode: number = ErrorCode.NONE;
  tamper(context, Apis.DescribeAcls, () => ({ errorCode, resources: errorCode === ErrorCode.NONE ? resources : [] }));
  const look = async (): Promise<[string | null, number]> => take().then(({ flaw, image }) => [flaw, image.acls.size]);
  assert.deepEqual(await look(), [null, 1]);
  errorCode = ErrorCode.SECURITY_DISABLED;
  assert.deepEqual(await look(), ["the ACLs were not listed (SECURITY_DISABLED)", 1]);
  assert.equal((await takeAfresh()).flaw, null);
  errorCode = ErrorCode.CLUSTER_AUTHORIZATION_FAILED;
  assert.deepEqual(await look(), ["this user may not list the ACLs, which needs Describe on the cluster", 1]);
  assert.deepEqual(notes, ["Holdfast lacks the kinds of these ACLs, so they do not carry over: User:shop on prices."]);
});

const FOR_EVER = "9223372036854775807";
/** What another Kafka reports as its default (null for nothing), what the new topic gets, and the note. */
const UNUSUAL: [name: string, reported: string | null, carried: Record<string, string | undefined>, note: RegExp][] = [
  ["delete.retention.ms", "-1", { "delete.retention.ms": FOR_EVER }, /delete.retention.ms=-1 becomes 9223/],
  ["delete.retention.ms", "18446744073709551615", { "delete.retention.ms": FOR_EVER }, /=18446744073709551615 becomes/],
  ["delete.retention.ms", null, { "delete.retention.ms": undefined }, /no usable delete.retention.ms.*: t\./],
  ["delete.retention.ms", "never", { "delete.retention.ms": undefined }, /do not carry over: delete.retention.ms/],
  ["retention.ms", "-3600000", { "retention.ms": "-1" }, /retention.ms=-3600000 becomes -1/],
  ["retention.ms", null, { "retention.ms": "-1" }, /retention.ms becomes -1, because it is unknown/],
  ["cleanup.policy", "archive", { "cleanup.policy": undefined, "retention.ms": "-1" }, /cleanup.policy is unknown/],
  ["segment.bytes", "4294967296", { "segment.bytes": "2147483647" }, /segment.bytes=4294967296 becomes/],
  ["compression.type", "brotli", { "compression.type": undefined }, /do not carry over: compression.type/],
];

function report(context: TestContext, name: string, value: string | null): () => void {
  return tamper(context, Apis.DescribeConfigs, ({ results }) => ({
    results: results.map((result) => ({
      ...result,
      configs: result.configs.flatMap((each) => {
        if (each.name !== name) return each;
        return value === null ? [] : { ...each, value, configSource: 5 };
      }),
    })),
  }));
}

test("an unusual config of another Kafka neither blocks a backup nor changes without a note", async (context) => {
  const rounds = await RoundsScene.start(COMPACTED);
  await rounds.write("a=1 b=1 b=2 c=1 d=1");
  await rounds.compact();
  for (const [name, reported, carried, note] of UNUSUAL) {
    const undo = report(context, name, reported);
    const notes: string[] = [];
    const source = new KafkaSource(rounds.admin, [1], { onNote: (text) => void notes.push(text) });
    const { manifest } = await rounds.do((admin) => createBackup(admin, rounds.store, { source, full: true }));
    undo();
    const { configs } = (await Backup.open(rounds.store)).image;
    const topic = name === "delete.retention.ms" ? "t" : "orders";
    const found = Object.keys(carried).map((each) => [each, configs.of(ConfigResource.topic, topic).get(each)]);
    assert.deepEqual([manifest.flaw, Object.fromEntries(found)], [undefined, carried]);
    assert.match(notes.join("\n"), note);
    assert.equal(await rounds.restored(), "a=1 b=2 c=1 d=1");
  }
});

for (const kind of ["base", "round"]) {
  test(`with a delete.retention.ms of 0, a ${kind} is read until no cleaning has come between`, async (context) => {
    const rounds = await RoundsScene.start({ ...COMPACTED, "delete.retention.ms": "0" });
    const { admin, scene, store } = rounds;
    const source = new KafkaSource(admin, [1]);
    const makeBase = () => rounds.do(() => createBackup(admin, store, { source, isBase: true }));
    let copy: () => Promise<string | null | undefined> = async () => (await makeBase()).manifest.flaw;
    if (kind === "round") {
      const created = await makeBase();
      const persist = <R>(operation: () => Promise<R>): Promise<R> => operation();
      const writerContext = { admin, source, intervalMs: 1000, persist, warn: assert.fail };
      const writer = await RoundWriter.resume(writerContext, await rounds.timeline());
      await rounds.do(() => writer.adopt({ ...created, fromRound: 1 }));
      copy = async () => (await rounds.do(() => writer.write(false)))?.flaw;
    }
    await rounds.write("a=1 b=1 b=2 c=1 d=1");
    await rounds.compact();
    // During the first read, a record that it has is erased, and its tombstone goes too.
    let reads = 0;
    await rounds.write("e=1");
    tamper(context, Apis.Fetch, async (_, request) => {
      const [{ topic, partitions }] = (request.topics as FetchRequest["topics"]).slice(-1);
      if (topic !== "t" || partitions[0].fetchOffset !== 0 || ++reads !== 1) return {};
      for (const [key, value] of [
        ["a", null],
        ["f", "1"],
        ["g", "1"],
        ["h", "1"],
      ] as const) {
        await scene.write(admin, "t", key, value);
        await admin.runtime.pause(8000);
      }
      return {};
    });
    assert.equal((await copy()) ?? null, null);
    assert.equal(await rounds.restored(), "b=2 c=1 d=1 e=1 f=1 g=1 h=1");
  });
}

const THREE_DAYS_MS = 3 * 86_400_000;

/** Backs up another Kafka for a time, and keeps its moments for 150 s. `meanwhile` is called halfway. */
async function runFor(rounds: RoundsScene, ms: number, meanwhile?: () => void): Promise<void> {
  const { admin, scene, store } = rounds;
  const service = new Service(admin.runtime, () => undefined);
  const times = { intervalMs: 5000, baseIntervalMs: 20_000, keepMs: 150_000 };
  const options = { admin, baseAdmin: admin, source: new KafkaSource(admin, [1]), store, service, ...times };
  const { running } = await rounds.do(async () => ({ running: runBackup(options) }));
  await scene.simulated.pass(ms / 2);
  meanwhile?.();
  await scene.simulated.pass(ms / 2);
  service.stop();
  await rounds.do(() => running);
}

for (const when of ["before", "during"]) {
  test(`a clock that is set forward ${when} a run of another Kafka lets no moment expire early`, async (context) => {
    const rounds = await RoundsScene.start();
    const { admin, scene } = rounds;
    const { runtime } = admin;
    const wallMs = runtime.wallMs.bind(runtime);
    const setForward = (): void => void context.mock.method(runtime, "wallMs", () => wallMs() + THREE_DAYS_MS);
    await runFor(rounds, 50_000);
    if (when === "before") setForward();
    await runFor(rounds, 70_000, when === "during" ? setForward : undefined);
    assert.equal((await scene.intact())[0], 1);
    await runFor(rounds, 120_000);
    assert.notEqual((await scene.intact())[0], 1);
  });
}

test("a base of another Kafka expires on time, although the clock that dated it was ahead", async (context) => {
  const rounds = await RoundsScene.start();
  const { runtime } = rounds.admin;
  const wallMs = runtime.wallMs.bind(runtime);
  const { mock } = context.mock.method(runtime, "wallMs", () => wallMs() + THREE_DAYS_MS);
  await runFor(rounds, 50_000);
  mock.restore();
  await runFor(rounds, 70_000);
  assert.equal((await rounds.scene.intact())[0], 1);
  await runFor(rounds, 120_000);
  assert.notEqual((await rounds.scene.intact())[0], 1);
});

test("a round notices that another Kafka has replaced records, although their end and leader epoch are the same", async (context) => {
  const rounds = await RoundsScene.start(
    { "min.insync.replicas": "1", "unclean.leader.election.enable": "true" },
    [2, 3],
  );
  const { admin, scene, store } = rounds;
  const { cluster } = scene.simulated;
  // A rollback repeats the leader epochs. Here they are hidden instead.
  tamper(context, Apis.Metadata, ({ topics }) => ({
    topics: topics.map((topic) => ({
      ...topic,
      partitions: topic.partitions.map((each) => ({ ...each, leaderEpoch: -1 })),
    })),
  }));
  const source = new KafkaSource(admin, [1]);
  const created = await rounds.do(() => createBackup(admin, store, { source, isBase: true }));
  const persist = <R>(operation: () => Promise<R>): Promise<R> => operation();
  const writer = await RoundWriter.resume(
    { admin, source, intervalMs: 1000, persist, warn: assert.fail },
    await rounds.timeline(),
  );
  await rounds.do(() => writer.adopt({ ...created, fromRound: 1 }));
  cluster.broker(3).kill();
  await rounds.write("lost=1");
  await rounds.do(() => writer.write(true));
  assert.equal(await rounds.restored(), "lost=1");
  cluster.broker(2).kill();
  cluster.broker(3).start();
  await scene.simulated.pass(15_000);
  await rounds.write("new=1");
  await rounds.do(() => writer.write(true));
  assert.equal(await rounds.restored(), "new=1");
});
