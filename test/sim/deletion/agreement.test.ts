import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../../src/core/protocol/apis.ts";
import { ErrorCode } from "../../../src/core/protocol/errors.ts";
import { AgreedClock } from "../../../src/core/server/broker/agreed-clock.ts";
import { START_WALL_MS } from "../../../src/sim/kernel/simulation.ts";
import type { StoryCluster } from "../story/cluster.ts";
import type { Written } from "../story/records.ts";
import { ALL_BROKERS } from "../story/topics.ts";
import { coordinatorOf } from "../story/transactions.ts";
import {
  ALL_OFFSETS,
  filled,
  HOUR_MS,
  leadWithNode3,
  logStarts,
  MINUTE_MS,
  RECORDS,
  readOffsets,
  retentionCluster,
  writeAged,
} from "./aged-topic.ts";

const HOLD = "holdfast.retention.hold";
const LOG = "/data/t-0";

/** Restarts node 3 with these properties after `whileDown`, and makes it the leader. */
function restartAndLead(cluster: StoryCluster, properties: Record<string, string>, whileDown = () => {}): void {
  cluster.shutdown(3);
  whileDown();
  cluster.start(3, properties);
  leadWithNode3(cluster);
}

function assertWhole(cluster: StoryCluster): void {
  assert.deepEqual(readOffsets(cluster), ALL_OFFSETS);
  assert.deepEqual(new Set(logStarts(cluster)), new Set([0]));
}

for (const [name, value, reported] of [
  ["log.retention.minutes", "1", "log.retention.ms"],
  ["log.retention.bytes", "1", "log.retention.bytes"],
  ["log.cleanup.policy", "compact", "log.cleanup.policy"],
]) {
  test(`one broker's ${name}=${value} deletes nothing, and is reported`, () => {
    const cluster = filled(retentionCluster(), {}, HOUR_MS);
    restartAndLead(cluster, { [name]: value });
    cluster.run(5000);
    assertWhole(cluster);
    assert.match(cluster.transcript(500), new RegExp(`node-1 +warn +Other brokers have.*${reported} on broker 3`));
  });
}

/** Sends one record without a key to node 3. */
function produceOld(cluster: StoryCluster): Written {
  return cluster.tryWrite(null, { broker: 3, timestamp: START_WALL_MS - 1000 * HOUR_MS, timeoutMs: 1000 });
}

test("a leader that lacks the majority's LogAppendTime stamps records, which would otherwise expire at once", () => {
  const cluster = filled(retentionCluster({ "log.message.timestamp.type": "LogAppendTime" }), {}, 0);
  restartAndLead(cluster, { "log.message.timestamp.type": "CreateTime" });
  assert.ok(produceOld(cluster).logAppendTimeMs >= START_WALL_MS);
  cluster.run(5000);
  assert.match(cluster.transcript(500), /Other brokers have.*log.message.timestamp.type on broker 3/);
  cluster.kill(2);
  cluster.run(20_000);
  assert.ok(produceOld(cluster).logAppendTimeMs >= START_WALL_MS);
  cluster.setConfigs({ "message.timestamp.type": "CreateTime" });
  assert.equal(produceOld(cluster).logAppendTimeMs, -1);
});

test("a leader that lacks the majority's compaction rejects records without keys, which the others would remove", () => {
  const cluster = filled(retentionCluster({ "log.cleanup.policy": "compact" }), {}, 0);
  restartAndLead(cluster, { "log.cleanup.policy": "delete" });
  assert.equal(produceOld(cluster).errorCode, ErrorCode.INVALID_RECORD);
  cluster.setConfigs({ "cleanup.policy": "delete" });
  assert.equal(produceOld(cluster).errorCode, ErrorCode.NONE);
});

for (const [name, usual, wrong, error] of [
  ["log.message.timestamp.type", "LogAppendTime", "CreateTime", ErrorCode.INVALID_TIMESTAMP],
  ["log.cleanup.policy", "compact", "delete", ErrorCode.INVALID_RECORD],
] as const)
  test(`a leader with ${name}=${wrong} that has seen no majority rejects what might expire at once`, () => {
    const cluster = filled(retentionCluster({ [name]: usual }), {}, 0);
    cluster.kill(2);
    cluster.run(20_000);
    cluster.kill(3);
    cluster.start(3, { [name]: wrong });
    cluster.run(20_000);
    cluster.electPreferred();
    assert.equal(produceOld(cluster).errorCode, error);
  });

test("a cluster-wide change of the timestamp type applies at once", () => {
  const cluster = filled(retentionCluster(), {}, 0);
  for (const type of ["LogAppendTime", "CreateTime"]) {
    cluster.setConfigs({ "log.message.timestamp.type": type }, ALL_BROKERS);
    for (let round = 0; round < 30; round++) {
      assert.equal(produceOld(cluster).logAppendTimeMs >= 0, type === "LogAppendTime");
      cluster.run(500);
    }
  }
});

test("a backup notes the longest retention of any broker, not that of a misconfigured leader", () => {
  const cluster = filled(retentionCluster(), {}, 0);
  restartAndLead(cluster, { "log.retention.minutes": "1", "log.retention.bytes": "1" });
  const { backup } = cluster.request(3, Apis.DescribeCluster, 2, {
    backup: { holdCommits: false, includeMetadata: false },
  });
  const [{ retentionMs, retentionBytes }] = backup?.partitions ?? [];
  assert.deepEqual([retentionMs, retentionBytes], [168 * HOUR_MS, -1]);
});

test("brokers with the same configs report no difference", () => {
  const cluster = retentionCluster();
  cluster.run(20_000);
  assert.doesNotMatch(cluster.transcript(), /Other brokers/);
});

test("the only replica of a partition follows its broker's default only if that is set through the metadata", () => {
  const cluster = filled(retentionCluster({ "min.insync.replicas": "1" }), {}, HOUR_MS, [3]);
  restartAndLead(cluster, { "log.retention.minutes": "1" });
  assertWhole(cluster);
  cluster.setConfigs({ "log.retention.ms": 1000 }, 3);
  cluster.run(5000);
  assert.deepEqual(logStarts(cluster), [RECORDS]);
});

test("a config that a majority of the replicas shares deletes", () => {
  const cluster = filled(retentionCluster(), {}, HOUR_MS);
  cluster.shutdown(2);
  cluster.start(2, { "log.retention.minutes": "1" });
  cluster.untilReady();
  restartAndLead(cluster, { "log.retention.minutes": "1" });
  assert.deepEqual(logStarts(cluster), [RECORDS, RECORDS, RECORDS]);
});

test("one broker's config deletes nothing while another replica is down", () => {
  const cluster = filled(retentionCluster(), {}, HOUR_MS);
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
    const cluster = filled(retentionCluster(), { "retention.ms": String(MINUTE_MS) }, 30_000, brokerIds);
    cluster.kill(2);
    cluster.run(30_000);
    assert.deepEqual(new Set(logStarts(cluster)), new Set([RECORDS]));
  });
}

test("a leader whose clock is four minutes ahead deletes records when they expire, and not before", () => {
  const cluster = filled(retentionCluster(), { "retention.ms": String(MINUTE_MS) }, 0);
  cluster.disk(3).machine.wallOffsetMs += 4 * MINUTE_MS;
  cluster.run(45_000);
  assertWhole(cluster);
  cluster.run(15_000);
  assert.deepEqual(logStarts(cluster), [RECORDS, RECORDS, RECORDS]);
});

test("a leader whose clock falls ten days behind does not make its records look old", () => {
  const cluster = retentionCluster();
  cluster.run(5000);
  cluster.disk(3).machine.wallOffsetMs -= 240 * HOUR_MS;
  filled(cluster, { "message.timestamp.type": "LogAppendTime" }, 0);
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
  const cluster = retentionCluster();
  cluster.run(5000);
  cluster.disk(3).machine.wallOffsetMs -= 240 * HOUR_MS;
  filled(cluster, {}, START_WALL_MS + 1);
  assertWhole(cluster);
  cluster.kill(3);
  cluster.disk(3).machine.wallOffsetMs += 240 * HOUR_MS;
  cluster.start(3);
  leadWithNode3(cluster);
  assertWhole(cluster);
  cluster.setConfigs({ "retention.ms": 10_000 });
  cluster.run(5000);
  assert.deepEqual(logStarts(cluster), [RECORDS, RECORDS, RECORDS]);
});

test("a coordinator whose clock is ten days behind does not make its groups' offsets look old", () => {
  const properties = { "offsets.retention.check.interval.ms": "1000", "offsets.topic.num.partitions": "1" };
  const cluster = filled(retentionCluster(properties), {}, 0);
  const coordinator = coordinatorOf(cluster, "g");
  cluster.disk(coordinator).machine.wallOffsetMs -= 240 * HOUR_MS;
  cluster.run(5000);
  const committed = [{ name: "t", partitions: [{ partitionIndex: 0, committedOffset: 7 }] }];
  cluster.request(coordinator, Apis.OffsetCommit, 8, { groupId: "g", topics: committed });
  cluster.run(10_000);
  const { topics } = cluster.request(coordinator, Apis.OffsetFetch, 7, { groupId: "g", topics: null });
  assert.equal(topics[0]?.partitions[0].committedOffset, 7);
});

test("a broker that is cut off while the retention is raised deletes nothing", () => {
  const cluster = filled(retentionCluster(), { "retention.ms": String(MINUTE_MS) }, 48_000);
  const heal = cluster.isolate(3);
  cluster.run(4000);
  cluster.setConfigs({ "retention.ms": -1 });
  cluster.run(30_000);
  heal();
  leadWithNode3(cluster);
  assertWhole(cluster);
});

test("one broker's offsets.retention.minutes expires no committed offset", () => {
  const offsets = { "offsets.topic.num.partitions": "3", "offsets.retention.check.interval.ms": "1000" };
  const cluster = filled(retentionCluster(offsets), {}, 0);
  const groups = ["a", "b", "c"];
  const coordinatorFor = (key: string): number => {
    coordinatorOf(cluster, key);
    cluster.run(100);
    return coordinatorOf(cluster, key);
  };
  for (const groupId of groups) {
    const topics = [{ name: "t", partitions: [{ partitionIndex: 0, committedOffset: 7 }] }];
    cluster.request(coordinatorFor(groupId), Apis.OffsetCommit, 8, { groupId, generationIdOrMemberEpoch: -1, topics });
  }
  restartAndLead(cluster, { "offsets.retention.minutes": "1" });
  cluster.request(1, Apis.ElectLeaders, 2, { electionType: 0, timeoutMs: 3000, topicPartitions: null });
  cluster.skipTime(HOUR_MS);
  assert.ok(groups.map(coordinatorFor).includes(3));
  for (const groupId of groups) {
    const { topics } = cluster.request(coordinatorFor(groupId), Apis.OffsetFetch, 7, { groupId, topics: null });
    assert.equal(topics[0]?.partitions[0].committedOffset, 7, groupId);
  }
});

for (const configs of [{ "retention.ms": "1000" }, { "cleanup.policy": "compact" }] as Record<string, string>[]) {
  test(`nothing expires by ${Object.keys(configs)} until the hold is released`, () => {
    const cluster = retentionCluster();
    cluster.setConfigs({ [HOLD]: "true" }, ALL_BROKERS);
    filled(cluster, configs, HOUR_MS);
    cluster.skipTime(HOUR_MS);
    assertWhole(cluster);
    cluster.setConfigs({ [HOLD]: "false" }, ALL_BROKERS);
    cluster.run(10_000);
    assert.ok(readOffsets(cluster).length < RECORDS / 2);
  });
}

test("skipped time applies a cluster-wide default that was just lowered", () => {
  const cluster = filled(retentionCluster({ "log.retention.check.interval.ms": "300000" }), {}, 0);
  cluster.setConfigs({ "log.retention.ms": HOUR_MS }, ALL_BROKERS);
  cluster.skipTime(HOUR_MS);
  assert.deepEqual(logStarts(cluster), [RECORDS, RECORDS, RECORDS]);
});

const WITH_LOST_INVENTORY: Record<string, (cluster: StoryCluster) => void> = {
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
    const cluster = filled(retentionCluster(), {}, 0);
    restartAndLead(cluster, {}, () => {
      cluster.disk(3).remove("/data/holdfast.inventory");
      damage(cluster);
    });
    assertWhole(cluster);
  });
}

test("a log whose old segments have expired keeps the others if the inventory and all checkpoints are lost", () => {
  const cluster = filled(retentionCluster(), { "retention.bytes": "1700000" }, 0);
  assert.deepEqual(logStarts(cluster), [6, 6, 6]);
  cluster.shutdown(3);
  for (const name of cluster.files(3, "/data"))
    if (/inventory|checkpoint|cleanshutdown|ends/.test(name)) cluster.disk(3).remove(`/data/${name}`);
  cluster.start(3);
  cluster.untilReady();
  assert.doesNotMatch(cluster.transcript(), /incomplete end was truncated/);
  leadWithNode3(cluster);
  assert.deepEqual(readOffsets(cluster), ALL_OFFSETS.slice(6));
});

test("a segment that is missing unnoticed does not expire with the one before it", () => {
  const cluster = filled(retentionCluster(), {}, 2 * HOUR_MS);
  writeAged(cluster, [12, 13, 14, 15, 16, 17, 18], 0);
  cluster.run(6000);
  cluster.shutdown(3);
  cluster.disk(3).remove("/data/holdfast.inventory");
  for (const name of cluster.files(3, LOG))
    if (name.startsWith("12".padStart(20, "0"))) cluster.disk(3).remove(`${LOG}/${name}`);
  cluster.setConfigs({ "retention.ms": HOUR_MS });
  cluster.start(3);
  leadWithNode3(cluster);
  assert.equal(Math.max(...logStarts(cluster)), 12);
});
