import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../base/random.ts";
import { ErrorCode } from "../protocol/errors.ts";
import { assignmentOf, errorOf, GroupLab, type LabMember } from "./testing/group-lab.ts";

/** Returns two members in the first generation of a group. Member "a" is the leader. */
function createPair(lab: GroupLab, sessionMs = 10_000): [LabMember, LabMember] {
  const [a, b] = [lab.member("a", { sessionMs }), lab.member("b", { sessionMs })];
  a.join();
  b.join();
  lab.advance(6_000);
  b.sync();
  a.sync({ [a.memberId]: "0", [b.memberId]: "1" });
  return [a, b];
}

test("after a failover, members continue with the same generation and offsets", () => {
  const lab = new GroupLab();
  const [a, b] = createPair(lab);
  a.commit("orders", { 0: 42 });
  lab.moveCoordinator();
  assert.equal(lab.stateOf("g"), "Stable");
  assert.deepEqual([a.heartbeat(), b.heartbeat()], ["NONE", "NONE"]);
  assert.equal(assignmentOf(b.sync()), "1");
  assert.deepEqual(lab.committedOffsets("g"), { "orders-0": 42 });
  assert.equal(a.commit("orders", { 0: 43 }), "NONE");
  lab.advance(9_000);
  a.heartbeat();
  lab.advance(2_000);
  assert.equal(b.heartbeat(), "UNKNOWN_MEMBER_ID", "the new coordinator still expires sessions");
});

test("pending requests fail with NOT_COORDINATOR when the broker loses the partition", () => {
  const lab = new GroupLab();
  const a = lab.member("a");
  const join = a.join();
  lab.logs.resign(0);
  assert.equal(errorOf(join), "NOT_COORDINATOR");
  assert.equal(a.heartbeat(), "NOT_COORDINATOR");
  assert.equal(lab.committedOffsets("g"), "NOT_COORDINATOR");
  assert.equal(lab.commit("g", "orders", { 0: 1 }), "NOT_COORDINATOR");
  assert.equal(lab.stateOf("g"), "NOT_COORDINATOR");
  assert.deepEqual(lab.coordinator.list([], []).groups, []);
});

test("a pending SyncGroup fails and its generation is lost when the coordinator moves", () => {
  const lab = new GroupLab();
  const [a, b] = [lab.member("a"), lab.member("b")];
  a.join();
  b.join();
  lab.advance(6_000);
  const sync = b.sync();
  lab.logs.resign(0);
  assert.equal(assignmentOf(sync), "NOT_COORDINATOR");
  lab.lead();
  assert.equal(lab.stateOf("g"), "Empty");
  assert.equal(b.heartbeat(), "UNKNOWN_MEMBER_ID");
});

test("an OffsetCommit and any later OffsetFetch wait until the offset is replicated", () => {
  const lab = new GroupLab();
  lab.commit("s", "orders", { 0: 1 });
  lab.logs.autoCommits = false;
  assert.equal(lab.commit("s", "orders", { 0: 2 }), "nothing");
  assert.equal(lab.committedOffsets("s"), "nothing");
  lab.logs.commit();
  assert.deepEqual(lab.committedOffsets("s"), { "orders-0": 2 });
});

test("an OffsetCommit fails if it is not replicated within offsets.commit.timeout.ms", () => {
  const lab = new GroupLab();
  lab.logs.autoCommits = false;
  let outcome = -1;
  const request = { groupId: "s", memberId: "", generationIdOrMemberEpoch: -1, groupInstanceId: null };
  const topics = [
    {
      name: "orders",
      topicId: "AAAAAAAAAAAAAAAAAAAAAA",
      partitions: [{ partitionIndex: 0, committedOffset: 1, committedLeaderEpoch: -1, committedMetadata: null }],
    },
  ];
  lab.coordinator.commitOffsets(9, { ...request, retentionTimeMs: -1, topics }, (error) => {
    outcome = error;
  });
  lab.advance(4_900);
  assert.equal(outcome, -1);
  lab.advance(200);
  assert.equal(outcome, ErrorCode.COORDINATOR_NOT_AVAILABLE);
});

test("with too few in-sync replicas, offset commits and new assignments fail, but the group keeps its members", () => {
  const lab = new GroupLab();
  const [a, b] = createPair(lab);
  a.commit("orders", { 0: 1 });
  lab.logs.appendErrorCode = ErrorCode.NOT_ENOUGH_REPLICAS;
  assert.equal(a.commit("orders", { 0: 2 }), "COORDINATOR_NOT_AVAILABLE");
  assert.deepEqual(lab.committedOffsets("g"), { "orders-0": 1 });
  assert.deepEqual([a.heartbeat(), b.heartbeat()], ["NONE", "NONE"]);
  assert.equal(lab.deleteGroup("g"), "NON_EMPTY_GROUP");
  // Members do not receive an assignment that could not be written to the log. The group keeps
  // rebalancing until the write succeeds.
  a.join();
  b.join();
  const syncB = b.sync();
  const syncA = a.sync({ [a.memberId]: "0", [b.memberId]: "1" });
  assert.deepEqual(
    [assignmentOf(syncA), assignmentOf(syncB)],
    ["COORDINATOR_NOT_AVAILABLE", "COORDINATOR_NOT_AVAILABLE"],
  );
  lab.logs.appendErrorCode = 0;
  a.join();
  b.join();
  b.sync();
  assert.equal(assignmentOf(a.sync({ [a.memberId]: "0", [b.memberId]: "1" })), "0");
});

test("a group that could not be written to the log is removed", () => {
  const lab = new GroupLab();
  lab.logs.appendErrorCode = ErrorCode.NOT_ENOUGH_REPLICAS;
  const a = lab.member("a", { version: 3 });
  assert.equal(errorOf(a.join()), "COORDINATOR_NOT_AVAILABLE");
  assert.equal(lab.stateOf("g"), "GROUP_ID_NOT_FOUND");
  lab.logs.appendErrorCode = 0;
  const join = a.join();
  lab.advance(3_000);
  assert.equal(errorOf(join), "NONE");
});

test("if the log rejects a batch, the state is reloaded from the log", () => {
  const lab = new GroupLab();
  const [a, b] = createPair(lab, 30_000);
  a.commit("orders", { 0: 1 });
  lab.logs.nextAppendError = ErrorCode.KAFKA_STORAGE_ERROR;
  assert.equal(a.commit("orders", { 0: 2 }), "NOT_COORDINATOR");
  assert.equal(lab.committedOffsets("g"), "COORDINATOR_LOAD_IN_PROGRESS");
  assert.equal(b.heartbeat(), "NONE", "while the shard loads, no session expires");
  lab.advance(1_100);
  assert.deepEqual(lab.committedOffsets("g"), { "orders-0": 1 });
  assert.deepEqual([a.heartbeat(), b.heartbeat()], ["NONE", "NONE"]);
});

test("a static member keeps its old member id if its new id cannot be written", () => {
  const lab = new GroupLab();
  const a = lab.member("a", { instanceId: "one" });
  a.join();
  lab.advance(3_000);
  a.sync({ [a.memberId]: "0" });
  lab.logs.appendErrorCode = ErrorCode.NOT_ENOUGH_REPLICAS;
  const again = lab.member("a", { instanceId: "one" });
  assert.equal(errorOf(again.join()), "COORDINATOR_NOT_AVAILABLE");
  assert.equal(a.heartbeat(), "NONE");
  assert.equal(lab.stateOf("g"), "Stable");
});

test("a new coordinator does not return an uncommitted assignment, which could still be lost", () => {
  const lab = new GroupLab();
  const [a, b] = createPair(lab);
  lab.logs.autoCommits = false;
  a.join();
  b.join();
  b.sync();
  assert.equal(assignmentOf(a.sync({ [a.memberId]: "2", [b.memberId]: "3" })), undefined);
  lab.moveCoordinator();
  assert.equal(lab.stateOf("g"), "Stable");
  const sync = b.sync();
  assert.equal(assignmentOf(sync), undefined);
  lab.logs.commit();
  assert.equal(assignmentOf(sync), "3");
});

/**
 * Returns two members whose coordinator has just moved. Their assignment is in the new
 * coordinator's log but is not committed yet.
 */
function createTakenOverGroup(): { lab: GroupLab; a: LabMember; b: LabMember } {
  const lab = new GroupLab();
  const [a, b] = createPair(lab, 30_000);
  lab.logs.autoCommits = false;
  a.join();
  b.join();
  b.sync();
  a.sync({ [a.memberId]: "2", [b.memberId]: "3" });
  lab.moveCoordinator();
  return { lab, a, b };
}

test("a SyncGroup fails if a new coordinator cannot commit the assignment in time", () => {
  const { lab, a, b } = createTakenOverGroup();
  const [overdue, waiting] = [b.sync(), a.sync()];
  lab.advance(5_100);
  assert.equal(assignmentOf(overdue), "COORDINATOR_NOT_AVAILABLE");
  assert.equal(assignmentOf(waiting), "COORDINATOR_NOT_AVAILABLE");
  const lost = b.sync();
  lab.logs.resign(0);
  assert.equal(assignmentOf(lost), "NOT_COORDINATOR");
});

test("a rebalance interrupts a member that is waiting for its assignment to be committed", () => {
  const { lab, a, b } = createTakenOverGroup();
  const sync = b.sync();
  a.join();
  lab.logs.commit();
  assert.equal(assignmentOf(sync), "REBALANCE_IN_PROGRESS");
});

test("a static member's new id remains valid if it was written to the log but not committed in time", () => {
  const lab = new GroupLab();
  const a = lab.member("a", { instanceId: "one", sessionMs: 30_000 });
  a.join();
  lab.advance(3_000);
  a.sync({ [a.memberId]: "0" });
  lab.logs.autoCommits = false;
  const again = lab.member("a", { instanceId: "one", sessionMs: 30_000 });
  const join = again.join();
  lab.advance(5_100);
  assert.equal(errorOf(join), "COORDINATOR_NOT_AVAILABLE");
  lab.logs.autoCommits = true;
  lab.logs.settle();
  assert.equal(a.heartbeat(), "FENCED_INSTANCE_ID");
  const before = durableState(lab);
  lab.moveCoordinator();
  assert.deepEqual(durableState(lab), before);
  // The member retries and gets its assignment.
  assert.equal(errorOf(again.join()), "NONE");
  assert.equal(assignmentOf(again.sync()), "0");
});

test("a JoinGroup that times out while writing a new group's first record leaves the group empty", () => {
  const lab = new GroupLab({ "group.initial.rebalance.delay.ms": "10000" });
  lab.logs.autoCommits = false;
  const a = lab.member("a", { version: 3 });
  const join = a.join();
  lab.advance(5_100);
  assert.equal(errorOf(join), "COORDINATOR_NOT_AVAILABLE");
  lab.logs.autoCommits = true;
  lab.logs.settle();
  assert.equal(lab.stateOf("g"), "Empty");
  lab.moveCoordinator();
  assert.equal(lab.stateOf("g"), "Empty");
});

test("if the same broker leads the next epoch, pending requests continue to wait", () => {
  const lab = new GroupLab();
  const join = lab.member("a").join();
  lab.lead();
  assert.equal(errorOf(join), undefined);
  lab.advance(3_000);
  assert.equal(errorOf(join), "NONE");
});

test("the coordinator's state always matches a replay of its log", () => {
  for (let seed = 1; seed <= 30; seed++) {
    const lab = new GroupLab({
      "group.initial.rebalance.delay.ms": "0",
      "offsets.retention.check.interval.ms": "20000",
    });
    sendRandomRequests(lab, new SeededRandom(seed));
    const before = durableState(lab);
    lab.moveCoordinator();
    const after = durableState(lab);
    for (const [groupId, state] of before.groups) {
      // During a rebalance, the log still contains the previous generation.
      if (state.startsWith("Stable") || state.startsWith("Empty")) {
        assert.equal(after.groups.get(groupId), state, `seed ${seed}`);
      }
    }
    assert.deepEqual(after.committedOffsets, before.committedOffsets, `seed ${seed}`);
    assert.deepEqual([...after.groups.keys()].sort(), [...before.groups.keys()].sort(), `seed ${seed}`);
  }
});

/**
 * Makes the members of three groups randomly join, leave, sync, commit, or stop sending requests.
 */
function sendRandomRequests(lab: GroupLab, random: SeededRandom): void {
  const groups = ["g1", "g2", "g3"];
  const members: LabMember[] = [];
  for (let step = 0; step < 120; step++) {
    const group = random.pick(groups);
    const groupMembers = members.filter((member) => member.options.group === group);
    const member = groupMembers.length === 0 ? null : random.pick(groupMembers);
    switch (random.below(9)) {
      case 0:
      case 1: {
        const instanceId = random.chance(0.3) ? `${group}-static-${random.below(2)}` : null;
        const protocols = random.chance(0.5) ? ["range", "sticky"] : ["range"];
        const fresh = lab.member(`c${step}`, { group, instanceId, protocols, sessionMs: 8_000, rebalanceMs: 6_000 });
        members.push(fresh);
        fresh.join();
        break;
      }
      case 2:
        member?.join();
        break;
      case 3:
      case 4:
        for (const one of groupMembers) if (random.chance(0.8)) one.join();
        for (const one of groupMembers)
          one.sync(Object.fromEntries(groupMembers.map((other) => [other.memberId, `${step}`])));
        break;
      case 5:
        member?.commit("orders", { [random.below(3)]: step });
        break;
      case 6:
        if (random.chance(0.3)) member?.leave();
        else lab.commit(group, "bills", { 0: step });
        break;
      case 7:
        if (random.chance(0.2)) lab.deleteGroup(group);
        break;
      default:
        lab.advance(random.below(3_000));
        for (const one of groupMembers) if (random.chance(0.8)) one.heartbeat();
    }
  }
}

function durableState(lab: GroupLab): { groups: Map<string, string>; committedOffsets: Record<string, unknown> } {
  const ids = lab.coordinator.list([], []).groups.map(({ groupId }) => groupId);
  const groups = new Map<string, string>();
  const committedOffsets: Record<string, unknown> = {};
  for (const group of lab.coordinator.describe(ids, 6)) {
    const members = group.members.map(({ memberId, groupInstanceId, memberMetadata, memberAssignment, clientId }) =>
      [memberId, groupInstanceId, clientId, memberMetadata.join(), memberAssignment.join()].join("/"),
    );
    groups.set(group.groupId, [group.groupState, group.protocolType, group.protocolData, ...members].join(" "));
    committedOffsets[group.groupId] = lab.committedOffsets(group.groupId);
  }
  return { groups, committedOffsets };
}
