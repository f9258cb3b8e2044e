import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../../src/core/protocol/apis.js";
import { ErrorCode } from "../../../src/core/protocol/errors.js";
import { buildBatch } from "../../../src/core/protocol/records/builder.js";
import { AgreedClock } from "../../../src/core/server/broker/agreed-clock.js";
import { START_WALL_MS } from "../../../src/sim/kernel/simulation.js";
import { SIM_CODECS } from "../../../src/sim/ports.js";
import { ALL_OFFSETS, HOUR_MS, MINUTE_MS, RECORDS, RetentionCluster } from "./retention-cluster.js";

const HOLD = "holdfast.retention.hold";
const LOG = "/data/t-0";

/** Restarts node 3 with these properties after `whileDown`, and makes it the leader. */
function restartAndLead(cluster: RetentionCluster, properties: Record<string, string>, whileDown = () => {}): void {
  cluster.shutdown(3);
  whileDown();
  cluster.startWith(3, properties);
  cluster.leadWithNode3();
}

function assertWhole(cluster: RetentionCluster): void {
  assert.deepEqual(cluster.offsets(), ALL_OFFSETS);
  assert.deepEqual(new Set(cluster.starts()), new Set([0]));
}

for (const [name, value, reported] of [
  ["log.retention.minutes", "1", "log.retention.ms"],
  ["log.retention.bytes", "1", "log.retention.bytes"],
  ["log.cleanup.policy", "compact", "log.cleanup.policy"],
]) {
  test(`one broker's ${name}=${value} deletes nothing, and is reported`, () => {
    const cluster = new RetentionCluster().fill({}, HOUR_MS);
    restartAndLead(cluster, { [name]: value });
    cluster.run(5000);
    assertWhole(cluster);
    assert.match(cluster.transcript(500), new RegExp(`node-1 +warn +Other brokers have.*${reported} on broker 3`));
  });
}

/** Sends one record without a key to node 3. */
function produceOld(cluster: RetentionCluster) {
  const records = buildBatch({ timestamp: START_WALL_MS - 1000 * HOUR_MS }, [{ key: null, value: null }], SIM_CODECS);
  const topicData = [{ name: "t", partitionData: [{ index: 0, records }] }];
  return cluster.request(3, Apis.Produce, 9, { acks: -1, timeoutMs: 1000, topicData }).responses[0]
    .partitionResponses[0];
}

test("a leader that lacks the majority's LogAppendTime stamps records, which would otherwise expire at once", () => {
  const cluster = new RetentionCluster({ "log.message.timestamp.type": "LogAppendTime" }).fill({}, 0);
  restartAndLead(cluster, { "log.message.timestamp.type": "CreateTime" });
  assert.ok(produceOld(cluster).logAppendTimeMs >= START_WALL_MS);
  cluster.run(5000);
  assert.match(cluster.transcript(500), /Other brokers have.*log.message.timestamp.type on broker 3/);
  cluster.kill(2);
  cluster.run(20_000);
  assert.ok(produceOld(cluster).logAppendTimeMs >= START_WALL_MS);
  cluster.setConfig("message.timestamp.type", "CreateTime");
  assert.equal(produceOld(cluster).logAppendTimeMs, -1);
});

test("a leader that lacks the majority's compaction rejects records without keys, which the others would remove", () => {
  const cluster = new RetentionCluster({ "log.cleanup.policy": "compact" }).fill({}, 0);
  restartAndLead(cluster, { "log.cleanup.policy": "delete" });
  assert.equal(produceOld(cluster).errorCode, ErrorCode.INVALID_RECORD);
  cluster.setConfig("cleanup.policy", "delete");
  assert.equal(produceOld(cluster).errorCode, ErrorCode.NONE);
});

for (const [name, usual, wrong, error] of [
  ["log.message.timestamp.type", "LogAppendTime", "CreateTime", ErrorCode.INVALID_TIMESTAMP],
  ["log.cleanup.policy", "compact", "delete", ErrorCode.INVALID_RECORD],
] as const)
  test(`a leader with ${name}=${wrong} that has seen no majority rejects what might expire at once`, () => {
    const cluster = new RetentionCluster({ [name]: usual }).fill({}, 0);
    cluster.kill(2);
    cluster.run(20_000);
    cluster.kill(3);
    cluster.startWith(3, { [name]: wrong });
    cluster.run(20_000);
    const topicPartitions = [{ topic: "t", partitions: [0] }];
    cluster.request(1, Apis.ElectLeaders, 2, { electionType: 0, timeoutMs: 3000, topicPartitions });
    assert.equal(produceOld(cluster).errorCode, error);
  });

test("a cluster-wide change of the timestamp type applies at once", () => {
  const cluster = new RetentionCluster().fill({}, 0);
  for (const type of ["LogAppendTime", "CreateTime"]) {
    cluster.setConfig("log.message.timestamp.type", type, "");
    for (let round = 0; round < 30; round++) {
      assert.equal(produceOld(cluster).logAppendTimeMs >= 0, type === "LogAppendTime");
      cluster.run(500);
    }
  }
});

test("a backup notes the longest retention of any broker, not that of a misconfigured leader", () => {
  const cluster = new RetentionCluster().fill({}, 0);
  restartAndLead(cluster, { "log.retention.minutes": "1", "log.retention.bytes": "1" });
  const { backup } = cluster.request(3, Apis.DescribeCluster, 2, {
    backup: { holdCommits: false, includeMetadata: false },
  });
  const [{ retentionMs, retentionBytes }] = backup?.partitions ?? [];
  assert.deepEqual([retentionMs, retentionBytes], [168 * HOUR_MS, -1]);
});

test("brokers with the same configs report no difference", () => {
  const cluster = new RetentionCluster();
  cluster.run(20_000);
  assert.doesNotMatch(cluster.transcript(), /Other brokers/);
});

test("the only replica of a partition follows its broker's default only if that is set through the metadata", () => {
  const cluster = new RetentionCluster({ "min.insync.replicas": "1" }).fill({}, HOUR_MS, [3]);
  restartAndLead(cluster, { "log.retention.minutes": "1" });
  assertWhole(cluster);
  const configs = [{ name: "log.retention.ms", value: "1000", configOperation: 0 }];
  cluster.request(3, Apis.IncrementalAlterConfigs, 1, { resources: [{ resourceType: 4, resourceName: "3", configs }] });
  cluster.run(5000);
  assert.deepEqual(cluster.starts(), [RECORDS]);
});

test("a config that a majority of the replicas shares deletes", () => {
  const cluster = new RetentionCluster().fill({}, HOUR_MS);
  cluster.shutdown(2);
  cluster.startWith(2, { "log.retention.minutes": "1" });
  cluster.untilReady();
  restartAndLead(cluster, { "log.retention.minutes": "1" });
  assert.deepEqual(cluster.starts(), [RECORDS, RECORDS, RECORDS]);
});

test("one broker's config deletes nothing while another replica is down", () => {
  const cluster = new RetentionCluster().fill({}, HOUR_MS);
  restartAndLead(cluster, { "log.retention.minutes": "1" });
  cluster.kill(2);
  cluster.run(30_000);
  assertWhole(cluster);
});

for (const brokerIds of [
  [3, 1, 2],
  [3, 2],
]) {
  test(`retention continues while one of ${brokerIds.length} replicas is down`, () => {
    const cluster = new RetentionCluster().fill({ "retention.ms": String(MINUTE_MS) }, 30_000, brokerIds);
    cluster.kill(2);
    cluster.run(30_000);
    assert.deepEqual(new Set(cluster.starts()), new Set([RECORDS]));
  });
}

test("a leader whose clock is four minutes ahead deletes records when they expire, and not before", () => {
  const cluster = new RetentionCluster().fill({ "retention.ms": String(MINUTE_MS) }, 0);
  cluster.disk(3).machine.wallOffsetMs += 4 * MINUTE_MS;
  cluster.run(45_000);
  assertWhole(cluster);
  cluster.run(15_000);
  assert.deepEqual(cluster.starts(), [RECORDS, RECORDS, RECORDS]);
});

test("a leader whose clock falls ten days behind does not make its records look old", () => {
  const cluster = new RetentionCluster();
  cluster.run(5000);
  cluster.disk(3).machine.wallOffsetMs -= 240 * HOUR_MS;
  cluster.fill({ "message.timestamp.type": "LogAppendTime" }, 0);
  assertWhole(cluster);
});

test("a broker whose clock is behind keeps the majority's time while it hears of no other clock", () => {
  const own = { wallMs: () => 0, monotonicMs: () => 0, skippedMs: () => 0, clusterTimeOf: (ms: number) => ms };
  const clock = new AgreedClock(own, "later");
  clock.compareWith([HOUR_MS, HOUR_MS], -1);
  clock.compareWith([], -1);
  assert.equal(clock.wallMs(), HOUR_MS);
});

test("records without timestamps do not age by one broker's clock, even after its restart", () => {
  const cluster = new RetentionCluster();
  cluster.run(5000);
  cluster.disk(3).machine.wallOffsetMs -= 240 * HOUR_MS;
  cluster.fill({}, START_WALL_MS + 1);
  assertWhole(cluster);
  cluster.kill(3);
  cluster.disk(3).machine.wallOffsetMs += 240 * HOUR_MS;
  cluster.start(3);
  cluster.leadWithNode3();
  assertWhole(cluster);
  cluster.setConfig("retention.ms", 10_000);
  cluster.run(5000);
  assert.deepEqual(cluster.starts(), [RECORDS, RECORDS, RECORDS]);
});

test("a coordinator whose clock is ten days behind does not make its groups' offsets look old", () => {
  const properties = { "offsets.retention.check.interval.ms": "1000", "offsets.topic.num.partitions": "1" };
  const cluster = new RetentionCluster(properties).fill({}, 0);
  const find = (): number => cluster.request(1, Apis.FindCoordinator, 3, { key: "g", keyType: 0 }).nodeId;
  cluster.until(() => find() > 0, 5000, "the group has a coordinator");
  const coordinator = find();
  cluster.disk(coordinator).machine.wallOffsetMs -= 240 * HOUR_MS;
  cluster.run(5000);
  const committed = [{ name: "t", partitions: [{ partitionIndex: 0, committedOffset: 7 }] }];
  cluster.request(coordinator, Apis.OffsetCommit, 8, {
    groupId: "g",
    generationIdOrMemberEpoch: -1,
    topics: committed,
  });
  cluster.run(10_000);
  const { topics } = cluster.request(coordinator, Apis.OffsetFetch, 7, { groupId: "g", topics: null });
  assert.equal(topics[0]?.partitions[0].committedOffset, 7);
});

test("a broker that is cut off while the retention is raised deletes nothing", () => {
  const cluster = new RetentionCluster().fill({ "retention.ms": String(MINUTE_MS) }, 48_000);
  const repairs = [1, 2].flatMap((id) => [cluster.cut(3, id), cluster.cut(id, 3)]);
  cluster.run(4000);
  cluster.setConfig("retention.ms", -1);
  cluster.run(30_000);
  for (const repair of repairs) repair();
  cluster.leadWithNode3();
  assertWhole(cluster);
});

test("one broker's offsets.retention.minutes expires no committed offset", () => {
  const offsets = { "offsets.topic.num.partitions": "3", "offsets.retention.check.interval.ms": "1000" };
  const cluster = new RetentionCluster(offsets).fill({}, 0);
  const groups = ["a", "b", "c"];
  const coordinatorOf = (key: string): number => {
    const find = (): number => cluster.request(1, Apis.FindCoordinator, 3, { key, keyType: 0 }).nodeId;
    cluster.until(() => find() > 0, 5000, "the group has a coordinator");
    cluster.run(100);
    return find();
  };
  for (const groupId of groups) {
    const topics = [{ name: "t", partitions: [{ partitionIndex: 0, committedOffset: 7 }] }];
    cluster.request(coordinatorOf(groupId), Apis.OffsetCommit, 8, { groupId, generationIdOrMemberEpoch: -1, topics });
  }
  restartAndLead(cluster, { "offsets.retention.minutes": "1" });
  cluster.request(1, Apis.ElectLeaders, 2, { electionType: 0, timeoutMs: 3000, topicPartitions: null });
  cluster.skipTime(HOUR_MS);
  assert.ok(groups.map(coordinatorOf).includes(3));
  for (const groupId of groups) {
    const { topics } = cluster.request(coordinatorOf(groupId), Apis.OffsetFetch, 7, { groupId, topics: null });
    assert.equal(topics[0]?.partitions[0].committedOffset, 7, groupId);
  }
});

for (const configs of [{ "retention.ms": "1000" }, { "cleanup.policy": "compact" }] as Record<string, string>[]) {
  test(`nothing expires by ${Object.keys(configs)} until the hold is released`, () => {
    const cluster = new RetentionCluster();
    cluster.setConfig(HOLD, "true", "");
    cluster.fill(configs, HOUR_MS);
    cluster.skipTime(HOUR_MS);
    assertWhole(cluster);
    cluster.setConfig(HOLD, "false", "");
    cluster.run(10_000);
    assert.ok(cluster.offsets().length < RECORDS / 2);
  });
}

test("skipped time applies a cluster-wide default that was just lowered", () => {
  const cluster = new RetentionCluster({ "log.retention.check.interval.ms": "300000" }).fill({}, 0);
  cluster.setConfig("log.retention.ms", HOUR_MS, "");
  cluster.skipTime(HOUR_MS);
  assert.deepEqual(cluster.starts(), [RECORDS, RECORDS, RECORDS]);
});

const WITH_LOST_INVENTORY: Record<string, (cluster: RetentionCluster) => void> = {
  "a raised start in the checkpoint file": (cluster) =>
    cluster.disk(3).requireFile("/data/log-start-offset-checkpoint").overwrite(Buffer.from("0\n1\nt 0 8\n")),
  "a lost checkpoint file and first segment": (cluster) => {
    cluster.disk(3).remove("/data/log-start-offset-checkpoint");
    cluster.disk(3).remove(`${LOG}/${"0".repeat(20)}.log`);
  },
  "an old timestamp in a time index": (cluster) => {
    const file = cluster.disk(3).requireFile(`${LOG}/${"0".repeat(20)}.timeindex`);
    const bytes = Buffer.from(file.contents());
    bytes.writeBigInt64BE(1000n, bytes.length - 12);
    file.overwrite(bytes);
  },
};

for (const [name, damage] of Object.entries(WITH_LOST_INVENTORY)) {
  test(`a lost inventory and ${name} delete nothing`, () => {
    const cluster = new RetentionCluster().fill({}, 0);
    restartAndLead(cluster, {}, () => {
      cluster.disk(3).remove("/data/holdfast.inventory");
      damage(cluster);
    });
    assertWhole(cluster);
  });
}

test("a log whose old segments have expired keeps the others if the inventory and all checkpoints are lost", () => {
  const cluster = new RetentionCluster().fill({ "retention.bytes": "1700000" }, 0);
  assert.deepEqual(cluster.starts(), [6, 6, 6]);
  cluster.shutdown(3);
  for (const name of cluster.files(3, "/data"))
    if (/inventory|checkpoint|cleanshutdown|ends/.test(name)) cluster.disk(3).remove(`/data/${name}`);
  cluster.start(3);
  cluster.untilReady();
  assert.doesNotMatch(cluster.transcript(), /incomplete end was truncated/);
  cluster.leadWithNode3();
  assert.deepEqual(cluster.offsets(), ALL_OFFSETS.slice(6));
});

test("a segment that is missing unnoticed does not expire with the one before it", () => {
  const cluster = new RetentionCluster().fill({}, 2 * HOUR_MS);
  cluster.write([12, 13, 14, 15, 16, 17, 18], 0);
  cluster.run(6000);
  cluster.shutdown(3);
  cluster.disk(3).remove("/data/holdfast.inventory");
  for (const name of cluster.files(3, LOG))
    if (name.startsWith("12".padStart(20, "0"))) cluster.disk(3).remove(`${LOG}/${name}`);
  cluster.setConfig("retention.ms", HOUR_MS);
  cluster.start(3);
  cluster.leadWithNode3();
  assert.equal(Math.max(...cluster.starts()), 12);
});
