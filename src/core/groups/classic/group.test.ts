import assert from "node:assert/strict";
import { test } from "node:test";
import { encodeAssignment, encodeSubscription } from "../../client/consumer-protocol.ts";
import { assignmentOf, errorOf, GroupLab, type LabMember } from "../testing/group-lab.ts";

/** Creates a stable group with these members. The first member is the leader. */
function stabilize(lab: GroupLab, ...members: LabMember[]): void {
  const joins = members.map((member) => member.join());
  lab.advance(members.length > 1 ? 6_000 : 3_000);
  assert.deepEqual(
    joins.map(errorOf),
    members.map(() => "NONE"),
  );
  sync(members);
}

/** Sends SyncGroup for every member, with the leader last. Returns the assignments. */
function sync(members: readonly LabMember[]): (string | undefined)[] {
  const [leader, ...others] = members;
  const parts = Object.fromEntries(members.map(({ memberId }, i) => [memberId, `part ${i}`]));
  const waiting = others.map((member) => member.sync());
  const first = leader.sync(parts);
  return [first, ...waiting].map(assignmentOf);
}

test("a new group waits for more members before its leader assigns partitions", () => {
  const lab = new GroupLab();
  const [a, b] = [lab.member("a"), lab.member("b")];
  const joinA = a.join();
  assert.match(a.memberId, /^a-[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$/);
  assert.equal(lab.stateOf("g"), "PreparingRebalance");
  lab.advance(2_000);
  const joinB = b.join();
  lab.advance(2_000);
  assert.equal(errorOf(joinA), undefined, "a join during the delay makes the group wait again");
  lab.advance(2_500);
  assert.deepEqual([errorOf(joinA), errorOf(joinB)], ["NONE", "NONE"]);
  assert.equal(joinA.value?.leader, a.memberId);
  assert.equal(joinA.value?.generationId, 1);
  assert.equal(joinA.value?.protocolName, "range");
  assert.deepEqual(
    joinA.value?.members?.map(({ memberId }) => memberId),
    [a.memberId, b.memberId],
  );
  assert.deepEqual(joinB.value?.members, [], "only the leader gets the list of members");
  assert.equal(lab.stateOf("g"), "CompletingRebalance");

  const syncB = b.sync();
  assert.equal(assignmentOf(syncB), undefined, "a follower waits for the leader");
  const syncA = a.sync({ [a.memberId]: "orders 0", [b.memberId]: "orders 1" });
  assert.deepEqual([assignmentOf(syncA), assignmentOf(syncB)], ["orders 0", "orders 1"]);
  assert.equal(lab.stateOf("g"), "Stable");
  assert.deepEqual([a.heartbeat(), b.heartbeat()], ["NONE", "NONE"]);
});

test("a member joins with a single request if its JoinGroup version is below 4", () => {
  const lab = new GroupLab();
  const old = lab.member("old", { version: 3 });
  const join = old.join();
  lab.advance(3_000);
  assert.equal(errorOf(join), "NONE");
});

test("an expired session removes the member and triggers a rebalance", () => {
  const lab = new GroupLab();
  const [a, b] = [lab.member("a"), lab.member("b")];
  stabilize(lab, a, b);
  lab.advance(9_000);
  assert.equal(a.heartbeat(), "NONE");
  lab.advance(1_500);
  assert.equal(lab.stateOf("g"), "PreparingRebalance");
  assert.equal(a.heartbeat(), "REBALANCE_IN_PROGRESS");
  const join = a.join();
  assert.equal(errorOf(join), "NONE", "no other member has to rejoin");
  assert.equal(join.value?.generationId, 2);
  assert.deepEqual(sync([a]), ["part 0"]);
  assert.equal(b.heartbeat(), "UNKNOWN_MEMBER_ID");
  assert.equal(b.commit("orders", { 0: 7 }), "UNKNOWN_MEMBER_ID");
});

test("a coordinator does not expire members because of its own stall", () => {
  const lab = new GroupLab();
  const [a, b] = [lab.member("a"), lab.member("b")];
  stabilize(lab, a, b);
  lab.logs.ports.loop.longStallsMs = () => 60_000;
  lab.logs.ports.advance(60_000);
  lab.logs.settle();
  assert.equal(lab.stateOf("g"), "Stable");
  assert.deepEqual([a.heartbeat(), b.heartbeat()], ["NONE", "NONE"]);
});

test("a busy broker with a slow event loop still expires a silent static member", () => {
  const lab = new GroupLab();
  const a = lab.member("a", { instanceId: "one", sessionMs: 6_000 });
  stabilize(lab, a);
  const { ports } = lab.logs;
  const start = ports.clock.monotonic;
  // The event loop is stalled a third of the time, in 100 ms waits for the CPU.
  ports.loop.stalledMs = () => (ports.clock.monotonic - start) / 3;
  lab.advance(5_900);
  assert.equal(lab.stateOf("g"), "Stable");
  lab.advance(200);
  assert.equal(lab.stateOf("g"), "Empty");
});

test("a member can finish joining after the last other member has left", () => {
  const lab = new GroupLab();
  const [a, b] = [lab.member("a"), lab.member("b")];
  stabilize(lab, a);
  // This member has been assigned its id, but has not joined with it yet.
  const idResponse = b.join(true);
  assert.equal(errorOf(idResponse), "MEMBER_ID_REQUIRED");
  assert.equal(a.leave(), "NONE");
  const join = b.join();
  assert.equal(errorOf(join), "NONE");
  assert.deepEqual(sync([b]), ["part 0"]);
});

test("a heartbeat that arrived in time counts, even if it is read after the deadline", () => {
  const lab = new GroupLab();
  const a = lab.member("a");
  stabilize(lab, a);
  const { ports } = lab.logs;
  ports.clock.moveTo(ports.clock.monotonic + 10_000);
  // In one turn of the event loop, timers fire first, and then the sockets are read.
  while ((ports.timers.nextDue() ?? Number.POSITIVE_INFINITY) <= ports.clock.monotonic) ports.timers.fireOne();
  assert.equal(a.heartbeat(), "NONE");
  assert.equal(lab.stateOf("g"), "Stable");
});

test("a rebalance triggered by a new member removes members that do not rejoin", () => {
  const lab = new GroupLab();
  const [a, b, c] = [lab.member("a"), lab.member("b", { sessionMs: 60_000 }), lab.member("c")];
  stabilize(lab, a, b);
  const joinC = c.join();
  assert.equal(a.heartbeat(), "REBALANCE_IN_PROGRESS");
  const joinA = a.join();
  assert.deepEqual([joinA.value, joinC.value], [undefined, undefined], "the group waits for b");
  lab.advance(30_000);
  assert.deepEqual([errorOf(joinA), errorOf(joinC)], ["NONE", "NONE"]);
  assert.deepEqual(
    joinA.value?.members?.map(({ memberId }) => memberId),
    [a.memberId, c.memberId],
  );
  assert.equal(b.heartbeat(), "UNKNOWN_MEMBER_ID");
});

test("members that send no SyncGroup are removed after the rebalance timeout", () => {
  const lab = new GroupLab();
  const [a, b] = [lab.member("a", { rebalanceMs: 8_000 }), lab.member("b", { rebalanceMs: 8_000 })];
  const joins = [a.join(), b.join()];
  lab.advance(6_000);
  assert.deepEqual(joins.map(errorOf), ["NONE", "NONE"]);
  const syncA = a.sync({ [a.memberId]: "x", [b.memberId]: "y" });
  assert.equal(assignmentOf(syncA), "x");
  lab.advance(4_000);
  a.heartbeat();
  b.heartbeat();
  lab.advance(4_100);
  assert.equal(lab.stateOf("g"), "PreparingRebalance");
  assert.equal(b.heartbeat(), "UNKNOWN_MEMBER_ID");
});

test("another member becomes group leader if the leader leaves during the assignment", () => {
  const lab = new GroupLab();
  const [a, b] = [lab.member("a"), lab.member("b")];
  const joins = [a.join(), b.join()];
  lab.advance(6_000);
  assert.deepEqual(joins.map(errorOf), ["NONE", "NONE"]);
  const syncB = b.sync();
  assert.equal(a.leave(), "NONE");
  assert.equal(assignmentOf(syncB), "REBALANCE_IN_PROGRESS");
  const join = b.join();
  assert.equal(join.value?.leader, b.memberId);
  assert.equal(join.value?.generationId, 2);
  assert.deepEqual(sync([b]), ["part 0"]);
});

test("a group keeps its offsets after losing its last member", () => {
  const lab = new GroupLab();
  const a = lab.member("a");
  stabilize(lab, a);
  assert.equal(a.commit("orders", { 0: 42 }), "NONE");
  assert.equal(a.leave(), "NONE");
  assert.equal(lab.stateOf("g"), "Empty");
  assert.equal(a.leave(), "UNKNOWN_MEMBER_ID");
  assert.deepEqual(lab.committedOffsets("g"), { "orders-0": 42 });
});

test("a restarted static member takes over from its fenced old id without a rebalance", () => {
  const lab = new GroupLab();
  const a = lab.member("a", { instanceId: "one" });
  const b = lab.member("b", { instanceId: "two" });
  stabilize(lab, a, b);
  const again = lab.member("b", { instanceId: "two" });
  const join = again.join();
  assert.equal(errorOf(join), "NONE");
  assert.equal(join.value?.generationId, 1);
  assert.notEqual(again.memberId, b.memberId);
  assert.equal(join.value?.leader, a.memberId);
  assert.equal(assignmentOf(again.sync()), "part 1");
  assert.equal(lab.stateOf("g"), "Stable");
  assert.equal(b.heartbeat(), "FENCED_INSTANCE_ID");
  assert.equal(b.commit("orders", { 0: 1 }), "FENCED_INSTANCE_ID");
  assert.equal(errorOf(b.join()), "FENCED_INSTANCE_ID");
});

for (const [ofOther, state] of [
  [[], "PreparingRebalance"],
  [[1], "Stable"],
] as const) {
  test(`a static member that restarts after giving up a partition leaves the group ${state} if another has [${ofOther}]`, () => {
    const lab = new GroupLab();
    const orders = (indexes: readonly number[]) => indexes.map((partition) => ({ topic: "orders", partition }));
    const metadata = encodeSubscription({ topics: ["orders"], owned: orders([0, 1]), generation: 0 });
    const [a, b] = [lab.member("a", { instanceId: "one", metadata }), lab.member("b")];
    for (const member of [a, b]) member.join();
    lab.advance(6_000);
    a.sync({ [a.memberId]: encodeAssignment(orders([0])), [b.memberId]: encodeAssignment(orders(ofOther)) });
    assert.equal(lab.stateOf("g"), "Stable");
    lab.member("a", { instanceId: "one" }).join();
    assert.equal(lab.stateOf("g"), state);
  });
}

test("a restarted static leader skips the assignment", () => {
  const lab = new GroupLab();
  const a = lab.member("a", { instanceId: "one" });
  const b = lab.member("b", { instanceId: "two" });
  stabilize(lab, a, b);
  const again = lab.member("a", { instanceId: "one" });
  const join = again.join();
  assert.equal(join.value?.skipAssignment, true);
  assert.equal(join.value?.leader, again.memberId);
  assert.equal(join.value?.members?.length, 2);
  assert.equal(assignmentOf(again.sync()), "part 0");
  // JoinGroup responses before version 9 have no skipAssignment. The response must name another
  // member as leader, so that the client does not assign partitions.
  const old = lab.member("a", { instanceId: "one", version: 8 });
  const oldJoin = old.join();
  assert.equal(oldJoin.value?.skipAssignment, false);
  assert.deepEqual(oldJoin.value?.members, []);
  assert.notEqual(oldJoin.value?.leader, old.memberId);
});

test("an absent static member causes a rebalance before its session expires only if an administrator removes it", () => {
  const lab = new GroupLab();
  const a = lab.member("a", { instanceId: "one", sessionMs: 40_000 });
  const b = lab.member("b", { instanceId: "two", sessionMs: 40_000 });
  stabilize(lab, a, b);
  lab.advance(35_000);
  assert.equal(a.heartbeat(), "NONE");
  assert.equal(lab.stateOf("g"), "Stable");
  const removal = lab.member("admin", { instanceId: "two" });
  assert.equal(removal.leave(), "NONE");
  assert.equal(lab.stateOf("g"), "PreparingRebalance");
});

test("a cooperative rebalance takes two rounds and never assigns a partition to two members", () => {
  const lab = new GroupLab();
  const protocols = ["cooperative-sticky", "range"];
  const [a, b] = [lab.member("a", { protocols }), lab.member("b", { protocols })];
  const first = a.join();
  lab.advance(3_000);
  assert.equal(first.value?.protocolName, "cooperative-sticky");
  const assigned = { a: assignmentOf(a.sync({ [a.memberId]: "0,1" })) ?? "", b: "" };
  // When member b joins, the leader revokes partition 1 from member a, but does not assign it to b
  // yet.
  const joinB = b.join();
  const joinA = a.join();
  assert.deepEqual([joinA.value?.generationId, joinB.value?.generationId], [2, 2]);
  const waiting = b.sync();
  assigned.a = assignmentOf(a.sync({ [a.memberId]: "0", [b.memberId]: "" })) ?? "";
  assigned.b = assignmentOf(waiting) ?? "";
  assert.deepEqual(assigned, { a: "0", b: "" });
  // Member b gets partition 1 once member a has revoked it and rejoined.
  const second = a.join();
  assert.equal(b.heartbeat(), "REBALANCE_IN_PROGRESS");
  b.join();
  assert.equal(second.value?.generationId, 3);
  const lastB = b.sync();
  const lastA = a.sync({ [a.memberId]: "0", [b.memberId]: "1" });
  assert.deepEqual([assignmentOf(lastA), assignmentOf(lastB)], ["0", "1"]);
});

test("the group picks the commonly supported protocol with the most votes", () => {
  const lab = new GroupLab();
  const a = lab.member("a", { protocols: ["range", "roundrobin", "sticky"] });
  const b = lab.member("b", { protocols: ["sticky", "roundrobin"] });
  const c = lab.member("c", { protocols: ["sticky", "roundrobin", "range"] });
  const joins = [a.join(), b.join(), c.join()];
  lab.advance(9_000);
  assert.deepEqual(
    joins.map(({ value }) => value?.protocolName),
    ["sticky", "sticky", "sticky"].map((name, i) => (i === 0 ? joins[0].value?.protocolName : name)),
  );
  assert.equal(joins[0].value?.protocolName, "sticky");
  const stranger = lab.member("d", { protocols: ["mine"] });
  assert.equal(errorOf(stranger.join()), "INCONSISTENT_GROUP_PROTOCOL");
});

test("a group has at most group.max.size members", () => {
  const lab = new GroupLab({ "group.max.size": "2" });
  const [a, b, c] = [lab.member("a"), lab.member("b"), lab.member("c")];
  stabilize(lab, a, b);
  assert.equal(errorOf(c.join()), "GROUP_MAX_SIZE_REACHED");
  assert.equal(lab.stateOf("g"), "Stable");
});

test("invalid requests to a classic group are rejected", () => {
  const lab = new GroupLab();
  assert.equal(errorOf(lab.member("a", { group: "" }).join()), "INVALID_GROUP_ID");
  assert.equal(errorOf(lab.member("a", { sessionMs: 5_999 }).join()), "INVALID_SESSION_TIMEOUT");
  assert.equal(errorOf(lab.member("a", { sessionMs: 1_800_001 }).join()), "INVALID_SESSION_TIMEOUT");
  assert.equal(errorOf(lab.member("a", { protocols: [] }).join()), "INCONSISTENT_GROUP_PROTOCOL");
  const ghost = lab.member("a", { group: "nothing" });
  ghost.memberId = "ghost";
  assert.equal(errorOf(ghost.join()), "UNKNOWN_MEMBER_ID");
  assert.equal(ghost.heartbeat(), "UNKNOWN_MEMBER_ID");
  assert.equal(assignmentOf(ghost.sync()), "UNKNOWN_MEMBER_ID");
  assert.equal(ghost.leave(), "UNKNOWN_MEMBER_ID");
});

test("heartbeats, commits and SyncGroup requests from an old generation are rejected", () => {
  const lab = new GroupLab();
  const [a, b] = [lab.member("a"), lab.member("b")];
  stabilize(lab, a, b);
  const stale = a.generation;
  a.join();
  assert.equal(lab.stateOf("g"), "PreparingRebalance");
  b.join();
  assert.equal(a.generation, stale + 1);
  const current = a.generation;
  assert.equal(a.commit("orders", { 0: 1 }), "REBALANCE_IN_PROGRESS", "the member has no assignment yet");
  a.generation = stale;
  assert.equal(a.heartbeat(), "ILLEGAL_GENERATION");
  assert.equal(a.commit("orders", { 0: 1 }), "ILLEGAL_GENERATION");
  assert.equal(assignmentOf(a.sync()), "ILLEGAL_GENERATION");
  a.generation = current;
  assert.deepEqual(lab.committedOffsets("g"), {});
});

test("a member that repeats its pending JoinGroup gets a response to each request", () => {
  const lab = new GroupLab();
  const a = lab.member("a");
  const first = a.join();
  const second = a.join();
  assert.equal(errorOf(first), "REBALANCE_IN_PROGRESS");
  lab.advance(3_000);
  assert.equal(errorOf(second), "NONE");
});

test("groups are listed and described", () => {
  const lab = new GroupLab();
  const a = lab.member("a", { instanceId: "one" });
  stabilize(lab, a);
  lab.commit("simple", "orders", { 0: 1 });
  const { groups } = lab.coordinator.list([], []);
  assert.deepEqual(
    groups.map(({ groupId, groupState, groupType, protocolType }) => [groupId, groupState, groupType, protocolType]),
    [
      ["g", "Stable", "classic", "consumer"],
      ["simple", "Empty", "classic", ""],
    ],
  );
  const names = (states: string[], types: string[]) =>
    lab.coordinator.list(states, types).groups.map(({ groupId }) => groupId);
  assert.deepEqual(names(["stable"], []), ["g"]);
  assert.deepEqual(names([" EMPTY "], ["Classic"]), ["simple"]);
  assert.deepEqual(names([], ["consumer"]), []);
  const [described] = lab.coordinator.describe(["g"], 5);
  assert.equal(described.protocolData, "range");
  assert.deepEqual(
    described.members.map(({ memberId, groupInstanceId, clientId, clientHost }) => [
      memberId,
      groupInstanceId,
      clientId,
      clientHost,
    ]),
    [[a.memberId, "one", "a", "/127.0.0.1"]],
  );
  assert.equal(String.fromCharCode(...described.members[0].memberAssignment), "part 0");
  const states = [5, 6].map((version) => {
    const [missing] = lab.coordinator.describe(["nothing"], version);
    return [missing.groupState, missing.errorCode];
  });
  assert.deepEqual(states, [
    ["Dead", 0],
    ["Dead", 69],
  ]);
});
