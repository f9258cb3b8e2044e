import assert from "node:assert/strict";
import { test } from "node:test";
import { clusterStatus } from "../../../src/admin/status.ts";
import { listUndoable, purgeKept } from "../../../src/admin/undo.ts";
import { Apis } from "../../../src/core/protocol/apis.ts";
import { ErrorCode } from "../../../src/core/protocol/errors.ts";
import { WITH_TIERS } from "../story/options.ts";
import { storedSegments, TIERED, untilOffloaded } from "../story/tiers.ts";
import { ALL_BROKERS } from "../story/topics.ts";
import { coordinatorOf } from "../story/transactions.ts";
import { HOUR_MS } from "./aged-topic.ts";
import { untilIsr } from "./incidents.ts";
import {
  beginTransaction,
  commit,
  committedOffsets,
  consume,
  joinGroup,
  leftovers,
  SESSION_MS,
  sendValues,
  tryCommit,
  undoCluster,
  undoEntries,
  undoNewest,
  untilErased,
  withTopic,
} from "./undo-steps.ts";

// Tests `holdfast undo` for deleted topics.

test("a deleted topic comes back with its records, start, configs, outcomes and positions", async () => {
  const cluster = withTopic(undoCluster(), 25, { "retention.ms": "999999999" });
  (await beginTransaction(cluster, "committed"))(true);
  (await beginTransaction(cluster, "aborted"))(false);
  cluster.deleteRecords(3);
  commit(cluster, "readers", 17);
  const before = consume(cluster);
  cluster.deleteTopic();
  cluster.run(500);
  assert.deepEqual(committedOffsets(cluster, "readers"), []);
  const [{ cause, by, offsets, timeMs, untilMs, bytes }] = await undoEntries(cluster);
  assert.deepEqual([cause, offsets, untilMs - timeMs], ["delete-topic", 26, HOUR_MS]);
  assert.match(by, /^User:ANONYMOUS at 10\./);
  assert.ok(bytes > 20_000);

  const result = await undoNewest(cluster);
  assert.deepEqual(result, {
    topic: "t",
    partitions: 1,
    offsets: 26,
    groups: ["readers"],
    undecidedTransactions: 0,
    missing: [],
  });
  assert.deepEqual(consume(cluster), before);
  assert.deepEqual([cluster.offsetFor(-2), cluster.offsetFor(-1), cluster.partition().isr.length], [3, 29, 3]);
  assert.deepEqual(committedOffsets(cluster, "readers"), ["t 17 mine"]);
  assert.equal(cluster.log().config.retentionMs, 999999999);
  assert.equal(sendValues(cluster, ["next"]), 0);
  assert.equal((await undoNewest(cluster)).topic, "t", "a repetition changes nothing");
  assert.deepEqual(consume(cluster), [...before, "29 next"]);
});

test("a producer's retry is recognized in the restored topic", async () => {
  const cluster = withTopic(undoCluster(), 0);
  const producer = { producerId: 7, producerEpoch: 0 };
  for (const baseSequence of [0, 1]) sendValues(cluster, [`s${baseSequence}`], { ...producer, baseSequence });
  cluster.deleteTopic();
  await undoNewest(cluster);
  cluster.run(100);
  for (const baseSequence of [1, 2])
    assert.equal(sendValues(cluster, [`s${baseSequence}`], { ...producer, baseSequence }), 0);
  assert.deepEqual(consume(cluster), ["0 s0", "1 s1", "2 s2"]);
});

test("transactions that are open at the deletion get the outcome that their coordinator gives them later", async () => {
  const cluster = withTopic(undoCluster({ "transaction.max.timeout.ms": "20000" }), 0);
  const [commits, aborts] = [await beginTransaction(cluster, "commits"), await beginTransaction(cluster, "aborts")];
  await beginTransaction(cluster, "times out");
  cluster.deleteTopic();
  cluster.run(200);
  commits(true);
  aborts(false);
  const steps = new Set<string>();
  const { undecidedTransactions } = await undoNewest(cluster, { onProgress: ({ step }) => steps.add(step) });
  assert.deepEqual([consume(cluster), undecidedTransactions], [["0 commits"], 0]);
  assert.ok(steps.has("transactions"));
});

test("a recreated topic blocks the name until it is replaced, and is then kept itself", async () => {
  const cluster = withTopic(undoCluster(), 3);
  const before = consume(cluster);
  commit(cluster, "readers", 2);
  cluster.deleteTopic();
  cluster.createTopic("t", [1, 2, 3]);
  sendValues(cluster, ["interim"]);
  commit(cluster, "readers", 1);
  await assert.rejects(undoNewest(cluster), /a topic named t exists/);
  await undoNewest(cluster, { name: "copy" });
  await undoNewest(cluster, { replace: true });
  assert.deepEqual([consume(cluster, "copy"), consume(cluster)], [before, before]);
  assert.deepEqual(committedOffsets(cluster, "readers").sort(), ["copy 2 mine", "t 2 mine"]);
  await undoNewest(cluster, { name: "interim" });
  assert.deepEqual(consume(cluster, "interim"), ["0 interim"]);
  assert.ok(committedOffsets(cluster, "readers").includes("interim 1 mine"));
});

test("a producer continues its sequence from the recreated topic, and then may leave no gap", async () => {
  const cluster = withTopic(undoCluster(), 0);
  const send = (baseSequence: number): number =>
    sendValues(cluster, [`s${baseSequence}`], { producerId: 7, producerEpoch: 0, baseSequence });
  assert.equal(send(0), 0);
  cluster.deleteTopic();
  cluster.createTopic("t", [1, 2, 3]);
  assert.deepEqual([send(1), send(2)], [0, 0]);
  await undoNewest(cluster, { replace: true });
  cluster.run(100);
  assert.deepEqual([send(3), send(5)], [0, ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER]);
  assert.deepEqual(consume(cluster), ["0 s0", "1 s3"]);
});

for (const protocol of ["classic", "consumer", "streams"] as const) {
  test(`a member with the ${protocol} protocol must join again if its topic is replaced, and only then`, async () => {
    const cluster = withTopic(undoCluster({ "group.initial.rebalance.delay.ms": "0" }), 3);
    commit(cluster, "readers", 2);
    const heartbeat = joinGroup(cluster, "readers", protocol);
    cluster.deleteTopic();
    cluster.createTopic("t", [1, 2, 3]);
    await undoNewest(cluster, { name: "copy" });
    assert.equal(heartbeat(), 0);
    await undoNewest(cluster, { replace: true });
    assert.equal(heartbeat(), ErrorCode.UNKNOWN_MEMBER_ID);
    if (protocol === "classic") assert.equal(tryCommit(cluster, "readers", 3), ErrorCode.UNKNOWN_MEMBER_ID);
    assert.deepEqual(committedOffsets(cluster, "readers").sort(), ["copy 2 mine", "t 2 mine"]);
    cluster.run(SESSION_MS);
    assert.equal(tryCommit(cluster, "readers", 3), 0);
  });
}

test("a member is also removed if its coordinator is killed as the topic is replaced", async () => {
  for (let afterMs = 0; afterMs < 8; afterMs++) {
    const cluster = withTopic(undoCluster(), 3);
    commit(cluster, "readers", 2);
    const heartbeat = joinGroup(cluster, "readers", "consumer");
    cluster.deleteTopic();
    cluster.createTopic("t", [1, 2, 3]);
    const [{ id, topicId }] = await undoEntries(cluster);
    const coordinator = coordinatorOf(cluster, "readers");
    const undo = { action: "restore", attempt: "first", id, topicId, name: "t", replaces: true };
    cluster.request((coordinator % 3) + 1, Apis.DescribeCluster, 2, { undo });
    cluster.run(afterMs);
    cluster.kill(coordinator);
    cluster.run(1000);
    const isRestored = async () => (await undoEntries(cluster)).some(({ restoredAs }) => restoredAs === "t");
    for (let waits = 0; !(await isRestored()); waits++, cluster.run(1000)) assert.ok(waits < 20, "the restore ends");
    assert.deepEqual([heartbeat(), committedOffsets(cluster, "readers")], [ErrorCode.UNKNOWN_MEMBER_ID, ["t 2 mine"]]);
  }
});

test("what a retention that was lowered before the deletion removes from the restored topic is kept again", async () => {
  const cluster = withTopic(undoCluster(), 25, { "retention.ms": "-1" });
  const before = consume(cluster);
  cluster.setConfigs({ "holdfast.retention.hold": "true" }, ALL_BROKERS);
  cluster.setConfigs({ "retention.ms": "1" });
  cluster.deleteTopic();
  await undoNewest(cluster);
  cluster.setConfigs({ "holdfast.retention.hold": "false" }, ALL_BROKERS);
  cluster.until(() => cluster.log().logStartOffset === 25, 60_000, "the records expire");
  await undoNewest(cluster);
  assert.deepEqual(consume(cluster, "t-restored"), before);
});

for (const down of [1, 2, 3]) {
  test(`a topic is restored while broker ${down} is down`, async () => {
    const cluster = withTopic(undoCluster(), 15);
    commit(cluster, "readers", 9);
    cluster.deleteTopic();
    cluster.run(100);
    cluster.kill(down, true);
    await undoNewest(cluster);
    cluster.assertReadable();
    assert.deepEqual(committedOffsets(cluster, "readers"), ["t 9 mine"]);
  });
}

test("kept data survives a power failure of all brokers", async () => {
  const cluster = withTopic(undoCluster(), 15);
  commit(cluster, "readers", 9);
  cluster.deleteTopic();
  cluster.run(100);
  cluster.cutPower();
  cluster.boot(30_000);
  await undoNewest(cluster);
  cluster.assertReadable();
  assert.deepEqual(committedOffsets(cluster, "readers"), ["t 9 mine"]);
});

test("records that were never committed do not come back", async () => {
  const cluster = withTopic(undoCluster(), 3, { "min.insync.replicas": "3" });
  const before = consume(cluster);
  cluster.kill(3);
  untilIsr(cluster, 2);
  assert.equal(sendValues(cluster, ["uncommitted"], { acks: 1 }), 0);
  cluster.deleteTopic();
  cluster.restart(3);
  await undoNewest(cluster);
  assert.deepEqual(consume(cluster), before);
});

test("the copy of a broker that had left the ISR is restored only if the loss is accepted", async () => {
  const cluster = undoCluster({}, 5);
  cluster.createTopic("t", [1, 2], { "min.insync.replicas": "1" });
  cluster.fill(3);
  const early = consume(cluster);
  cluster.shutdown(2);
  cluster.fill(2);
  cluster.deleteTopic();
  cluster.restart(2);
  assert.match(
    leftovers(cluster, 2).join(),
    /^t-0\.\w+-delete$/,
    "the broker keeps its log, and does not set it aside",
  );
  cluster.kill(1);
  await assert.rejects(
    undoNewest(cluster),
    /no available copy of partition 0 is known to have all acknowledged records/,
  );
  await undoNewest(cluster, { name: "partial", acceptLoss: true });
  assert.deepEqual(consume(cluster, "partial"), early);
  cluster.disconnect();
  cluster.restart(1);
  await undoNewest(cluster);
  cluster.assertReadable();
});

test("a damaged copy gives way to another replica's", async () => {
  const cluster = withTopic(undoCluster(), 15);
  cluster.deleteTopic();
  cluster.run(500);
  const path = `/data/${leftovers(cluster, 1)[0]}/00000000000000000000.log`;
  cluster.prepare(1, ({ disk }) => disk.open(path, false).writeSync(Uint8Array.of(1), 5000));
  await undoNewest(cluster);
  cluster.assertReadable();
});

test("a restore survives a kill of all brokers at each step, and its topic is closed until it ends", async () => {
  let closed = 0;
  for (let afterMs = 0, isDone = false; !isDone; afterMs += 7) {
    const cluster = withTopic(undoCluster(), 12);
    const end = await beginTransaction(cluster, "open");
    commit(cluster, "readers", 9);
    cluster.deleteTopic();
    cluster.run(100);
    end(true);
    const [{ id, topicId }] = await undoEntries(cluster);
    const undo = { action: "restore", attempt: "first", id, topicId, name: "t" };
    cluster.request(1, Apis.DescribeCluster, 2, { undo });
    cluster.run(afterMs);
    isDone = cluster.request(1, Apis.DescribeCluster, 2, { undo }).undo?.step === "done";
    for (const each of cluster.ids) cluster.kill(each, afterMs % 2 === 0);
    cluster.disconnect();
    cluster.boot(30_000);
    if ((await undoEntries(cluster))[0].restoringAs === "t") {
      closed++;
      cluster.until(() => cluster.partition().leader >= 0, 30_000, "the topic has a leader");
      cluster.run(100);
      const errors = [sendValues(cluster, ["early"]), cluster.fetch(0).errorCode, cluster.listOffset(-2).errorCode];
      assert.deepEqual(errors, Array(3).fill(ErrorCode.NOT_LEADER_OR_FOLLOWER));
      assert.ok((await cluster.admin(clusterStatus)).findings.some(({ cause }) => cause === "restore-unfinished"));
    }
    await undoNewest(cluster);
    assert.deepEqual(consume(cluster), [...cluster.written.map((value, at) => `${at} ${value}`), "12 open"]);
    assert.deepEqual([cluster.offsetFor(-1), committedOffsets(cluster, "readers")], [14, ["t 9 mine"]]);
  }
  assert.ok(closed > 2, `only ${closed} kills hit an unfinished restore`);
});

test("a compacted topic keeps its gaps", async () => {
  const cluster = withTopic(undoCluster(), 0, { "cleanup.policy": "compact", "min.cleanable.dirty.ratio": "0" });
  for (let i = 0; i < 35; i++) cluster.fill(1, { key: `key ${i % 4}` });
  cluster.run(5000);
  const before = consume(cluster);
  assert.ok(before.length < 15);
  cluster.deleteTopic();
  await undoNewest(cluster);
  assert.deepEqual(consume(cluster), before);
  cluster.shutdown(cluster.partition().leader);
  cluster.run(1000);
  assert.deepEqual(consume(cluster), before, "a follower has the same records");
});

test("a topic whose records had all been deleted continues at its old offset", async () => {
  const cluster = withTopic(undoCluster(), 5);
  cluster.deleteRecords(5);
  cluster.run(100);
  cluster.deleteTopic();
  await undoNewest(cluster);
  cluster.run(100);
  sendValues(cluster, ["next"]);
  assert.deepEqual([cluster.offsetFor(-2), consume(cluster)], [5, ["5 next"]]);
});

test("the remote segments of a deleted topic stay for the window, and are restored", async () => {
  const cluster = withTopic(undoCluster(WITH_TIERS), 45, TIERED);
  for (const id of cluster.ids) untilOffloaded(cluster, 40, id);
  const { topicId } = cluster.log();
  const stored = (): number => storedSegments(cluster).filter(({ info }) => info.topicId === topicId).length;
  cluster.deleteTopic();
  cluster.run(10_000);
  assert.ok(stored() >= 4);
  await undoNewest(cluster);
  assert.deepEqual(consume(cluster).length, 45);
  cluster.skipTime(HOUR_MS);
  cluster.until(() => stored() === 0, 30_000, "the old segments are removed");
  untilErased(cluster);
  assert.deepEqual(
    consume(cluster),
    cluster.written.map((value, at) => `${at} ${value}`),
  );
});

test("kept data is erased when the window ends, but not by one wrong clock or during a hold", async () => {
  const cluster = withTopic(undoCluster(), 5);
  commit(cluster, "readers", 2);
  cluster.deleteTopic();
  for (const { machine } of cluster.nodes) {
    machine.wallOffsetMs += 2 * HOUR_MS;
    cluster.run(10_000);
    machine.wallOffsetMs -= 2 * HOUR_MS;
    cluster.run(5000);
  }
  cluster.setConfigs({ "holdfast.retention.hold": "true" }, ALL_BROKERS);
  cluster.skipTime(HOUR_MS);
  cluster.run(10_000);
  assert.deepEqual(
    cluster.ids.map((id) => leftovers(cluster, id).length),
    [1, 1, 1],
  );
  cluster.setConfigs({ "holdfast.retention.hold": "false" }, ALL_BROKERS);
  untilErased(cluster);
  assert.deepEqual(await undoEntries(cluster), []);
});

test("a purge erases the copies now, and that of an absent broker when it returns", async () => {
  const cluster = withTopic(undoCluster(WITH_TIERS), 25, TIERED);
  untilOffloaded(cluster, 20);
  cluster.shutdown(3);
  cluster.deleteTopic();
  const purged = await cluster.admin(async (admin) => purgeKept(admin, (await listUndoable(admin)).entries[0]));
  assert.deepEqual([purged.missingBrokers, await undoEntries(cluster)], [[3], []]);
  cluster.restart(3);
  untilErased(cluster);
  cluster.until(() => storedSegments(cluster).length === 0, 10_000, "the remote segments are removed");
});

test("a purge also erases a copy that a slow disk is still saving", async () => {
  const cluster = withTopic(undoCluster(), 5);
  const { topicId } = cluster.log();
  cluster.disk(3).behaviour.syncUs = 300_000;
  cluster.deleteTopic();
  cluster.until(() => leftovers(cluster, 3).length > 0, 5000, "the slow broker keeps its copy");
  await cluster.admin((admin) => purgeKept(admin, { topic: "t", topicId }));
  untilErased(cluster);
});

test("with the window off, a deleted topic is erased, and the metadata gets no notes", async () => {
  const cluster = withTopic(undoCluster({ "holdfast.undo.window.ms": "0" }), 5);
  cluster.setConfigs({ "retention.ms": "100000000" });
  cluster.deleteTopic();
  cluster.run(100);
  untilErased(cluster);
  assert.deepEqual(await cluster.admin(listUndoable), { windowMs: 0, missingBrokers: [], entries: [] });
  assert.deepEqual([...(cluster.node(1).image?.configs.byResource.keys() ?? [])], ["4:"]);
});

for (const reserve of ["-1", "0"]) {
  test(`a disk that fills with kept data rejects no record, with holdfast.disk.reserve.bytes=${reserve}`, async () => {
    const cluster = undoCluster({ "holdfast.disk.reserve.bytes": reserve, "holdfast.journal.bytes": "0" });
    for (const id of cluster.ids) cluster.disk(id).behaviour.capacityBytes = 4_000_000;
    const topicIds: string[] = [];
    for (let round = 0; round < 10; round++) {
      cluster.createTopic("t", [1, 2, 3]);
      topicIds.unshift(cluster.log().topicId);
      for (let i = 0; i < 10; i++) assert.equal(sendValues(cluster, ["x".repeat(100_000)]), 0);
      assert.equal(cluster.partition().isr.length, 3);
      cluster.deleteTopic();
    }
    const kept = (await undoEntries(cluster)).map(({ topicId }) => topicId);
    assert.ok(kept.length >= 2 && kept.length <= 3);
    assert.deepEqual(kept, topicIds.slice(0, kept.length), "the newest stay");
    assert.match(cluster.transcript(2000), /erased early, because the disk is filling/);
  });
}
