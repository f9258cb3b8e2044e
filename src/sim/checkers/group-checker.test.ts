import assert from "node:assert/strict";
import { test } from "node:test";
import { newMember } from "../../core/groups/consumer/member.ts";
import { currentAssignmentRecord, groupEpochRecord, targetEpochRecord } from "../../core/groups/consumer/records.ts";
import { offsetRecord } from "../../core/groups/group-records.ts";
import { GROUP_COORDINATOR } from "../../core/metadata/coordinator-types.ts";
import { buildBatch } from "../../core/protocol/records/builder.ts";
import { offsetsPartitionsOf } from "../configs/node-properties.ts";
import { SIM_CODECS } from "../ports.ts";
import { scenarioWithoutMoves } from "../scenario.ts";
import type { ScenarioCluster } from "../scenario-cluster.ts";
import type { ClusterChecker } from "./cluster-checker.ts";
import { ConsumerGroupChecker } from "./consumer-group-checker.ts";
import { type ConsumerChange, LoggedConsumerGroup } from "./consumer-group-log.ts";
import { GroupChecker } from "./group-checker.ts";
import { PartitionChecker } from "./partition-checker.ts";
import { Violation } from "./violation.ts";

const GROUP = "g";
const TOPIC_ID = "6Vh0P7GgQ0y1bGd0Lk9pzA";

/**
 * Checks an offset commit at epoch `generation`. The member is at epoch 5 and has owned the
 * partition since epoch 4.
 */
function checkCommit(generation: number): void {
  const log = new PartitionChecker("offsets");
  const committed = { topics: { byName: new Map([["orders", { id: TOPIC_ID }]]) } };
  const cluster = { committed, checkerNamed: () => log } as unknown as ClusterChecker;
  const scenario = scenarioWithoutMoves(1);
  const checker = new GroupChecker({ scenario, count() {} } as unknown as ScenarioCluster, cluster);
  const [memberId, partition, stamp] = ["a", "orders-1", "first"];
  checker.onCommitSent({ group: GROUP, partition, stamp, offset: 7, memberId, generation });
  const assigned = new Map([[TOPIC_ID, new Map([[1, 4]])]]);
  const position = { recordOffset: -1, offset: 7, leaderEpoch: 0, metadata: stamp, topicId: TOPIC_ID };
  const records = [
    groupEpochRecord(GROUP, 5, "0".repeat(16)),
    targetEpochRecord(GROUP, 5, 1),
    currentAssignmentRecord(GROUP, { ...newMember(memberId), epoch: 5, previousEpoch: 4, assigned }),
    offsetRecord(GROUP, "orders", 1, { ...position, commitTimestampMs: 1, expireTimestampMs: -1 }),
  ];
  const bytes = buildBatch({ timestamp: 1, baseOffset: 0, leaderEpoch: 0 }, records, SIM_CODECS);
  checker.onBatches(GROUP_COORDINATOR.partitionOf(GROUP, offsetsPartitionsOf(scenario)), bytes);
  log.truth.append({ base: 0, last: records.length - 1, epoch: 0, crc: 0, bytes: 100, timestamp: 0 });
  assert.equal(checker.committedOffset(GROUP, partition), 7);
}

test("a member may commit with an older epoch if it has owned the partition since that epoch", () => {
  checkCommit(5);
  checkCommit(4);
  assert.throws(
    () => checkCommit(3),
    (error) => error instanceof Violation && error.invariant === 23,
  );
});

/**
 * Applies the records of a group at epoch 5, in which members are assigned partitions one after
 * another.
 */
function assignAll(
  ...steps: readonly { memberId: string; since: number; partitions: string[]; epoch?: number; instanceId?: string }[]
): LoggedConsumerGroup {
  const checker = new ConsumerGroupChecker({ count() {} } as unknown as ScenarioCluster);
  const group = new LoggedConsumerGroup();
  const changes: ConsumerChange[] = [
    { what: "epoch", epoch: 5 },
    { what: "assignment epoch", epoch: 5 },
  ];
  for (const { memberId, since, partitions, epoch = 5, instanceId = null } of steps) {
    const assigned = new Map(partitions.map((partition) => [partition, since]));
    changes.push({ what: "member", memberId, exists: true, instanceId });
    changes.push({ what: "assignment", memberId, value: { epoch, assigned, revoking: new Map() } });
  }
  for (const change of changes) {
    checker.onCommitted(GROUP, group, change);
    group.apply(change);
  }
  return group;
}

test("a partition's epoch must increase with each new owner unless a static member is replaced", () => {
  const first = { memberId: "a", since: 4, partitions: ["t:0"], instanceId: "one" };
  const released = { ...first, partitions: [] };
  assignAll(first, released, { memberId: "b", since: 5, partitions: ["t:0"] });
  assignAll(first, released, { memberId: "b", since: 0, partitions: ["t:0"], instanceId: "one" });
  assert.throws(
    () => assignAll(first, released, { memberId: "b", since: 4, partitions: ["t:0"] }),
    /b got t:0 at epoch 4, but one had it at 4/,
  );
});

test("a removed member that rejoins with its old id may consume until it gets its next assignment", () => {
  const checker = new ConsumerGroupChecker({ count() {} } as unknown as ScenarioCluster);
  const group = new LoggedConsumerGroup();
  const commit = (memberId: string, exists: boolean) => {
    const change: ConsumerChange = { what: "member", memberId, exists, instanceId: null };
    checker.onCommitted(GROUP, group, change);
    group.apply(change);
  };
  const assignToB = () => checker.checkExclusive(GROUP, group, "b", ["t:0"]);
  commit("a", true);
  commit("b", true);
  checker.onConsuming(GROUP, "a", ["t:0"]);
  assert.throws(assignToB, /b was given t:0, which a still consumes/);

  commit("a", false);
  commit("a", true);
  assignToB();

  checker.checkExclusive(GROUP, group, "a", []);
  assert.throws(assignToB, /b was given t:0, which a still consumes/);
});

test("a group has settled only if its epochs are equal and its members share all partitions evenly", () => {
  const all = ["t:0", "t:1", "t:2"];
  const withShares = (ofA: string[], ofB: string[], epoch = 5) =>
    assignAll({ memberId: "a", since: 4, partitions: ofA }, { memberId: "b", since: 4, partitions: ofB, epoch });
  const settled = withShares(["t:0", "t:1"], ["t:2"]);
  assert.equal(settled.describeUnsettled(2, all), null);
  assert.equal(settled.describeUnsettled(1, all), "it has 2 members instead of 1");
  assert.equal(withShares(all, []).describeUnsettled(2, all), "its members have 3, 0 partitions");
  assert.equal(withShares(["t:0"], ["t:2"]).describeUnsettled(2, all), "t:1 has no owner");
  assert.equal(withShares(["t:0", "t:1"], ["t:2"], 4).describeUnsettled(2, all), "b is at epoch 4 instead of 5");
  settled.apply({ what: "epoch", epoch: 6 });
  assert.equal(settled.describeUnsettled(2, all), "its assignment is at epoch 5 instead of 6");
});
