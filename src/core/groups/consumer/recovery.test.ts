import assert from "node:assert/strict";
import { test } from "node:test";
import { ErrorCode, errorName } from "../../protocol/errors.ts";
import type { ConsumerHeartbeatResponse } from "../group-request.ts";
import { GroupLab } from "../testing/group-lab.ts";

// These tests cover consumer groups during coordinator failovers and failed log writes.

const CONFIGS = {
  "group.consumer.min.session.timeout.ms": "1000",
  "group.consumer.session.timeout.ms": "6000",
  "group.consumer.heartbeat.interval.ms": "5000",
  "group.consumer.assignment.interval.ms": "0",
};
const SESSION_MS = 6000;
const GROUP = "g";

function heartbeat(
  lab: GroupLab,
  memberId: string,
  memberEpoch: number,
  topics: string[] = ["orders"],
): ConsumerHeartbeatResponse {
  let received: ConsumerHeartbeatResponse | undefined;
  const isFirst = memberEpoch === 0;
  const request = {
    groupId: GROUP,
    memberId,
    memberEpoch,
    instanceId: null,
    rackId: null,
    rebalanceTimeoutMs: isFirst ? 60_000 : -1,
    subscribedTopicNames: isFirst ? topics : null,
    subscribedTopicRegex: null,
    serverAssignor: null,
    topicPartitions: isFirst ? [] : null,
  };
  lab.coordinator.consumerHeartbeat(
    { clientId: memberId, clientHost: "/127.0.0.1", version: 1 },
    request,
    (response) => {
      received = response;
    },
  );
  lab.logs.settle();
  assert.ok(received !== undefined, "the heartbeat must get a response");
  return received;
}

/** Returns the group's state and members, or the error name if the request fails. */
function describeGroup(lab: GroupLab): string {
  const [{ errorCode = 0, groupState, members = [] }] = lab.coordinator.describeConsumerGroups([GROUP]);
  return errorCode === 0
    ? `${groupState}: ${members.map(({ memberId }) => memberId).join(", ")}`
    : errorName(errorCode);
}

test("a new coordinator keeps the members and their epochs", () => {
  const lab = new GroupLab(CONFIGS);
  heartbeat(lab, "a", 0);
  const { memberEpoch } = heartbeat(lab, "b", 0);
  assert.equal(heartbeat(lab, "a", 2).memberEpoch, memberEpoch);
  lab.moveCoordinator();
  assert.equal(describeGroup(lab), "Stable: a, b");
  assert.equal(heartbeat(lab, "a", 3).memberEpoch, memberEpoch);
});

test("a member whose session expires while log writes are failing is removed later", () => {
  const lab = new GroupLab(CONFIGS);
  heartbeat(lab, "a", 0);
  lab.logs.appendErrorCode = ErrorCode.NOT_ENOUGH_REPLICAS;
  lab.advance(SESSION_MS + 1000);
  assert.equal(describeGroup(lab), "Stable: a");
  lab.logs.appendErrorCode = 0;
  lab.advance(SESSION_MS);
  assert.equal(describeGroup(lab), "Empty: ");
});

test("a consumer group keeps its members if its conversion to a classic group cannot be written to the log", () => {
  const lab = new GroupLab(CONFIGS);
  const classic = lab.member("classic", { group: GROUP, sessionMs: 30_000 });
  heartbeat(lab, "a", 0);
  classic.join();
  classic.sync();
  lab.logs.appendErrorCode = ErrorCode.NOT_ENOUGH_REPLICAS;
  assert.equal(errorName(heartbeat(lab, "a", -1).errorCode ?? 0), "COORDINATOR_NOT_AVAILABLE");
  lab.logs.appendErrorCode = 0;
  assert.equal(describeGroup(lab), `Reconciling: a, ${classic.memberId}`);
  assert.equal(heartbeat(lab, "a", -1).errorCode ?? 0, ErrorCode.NONE);
  assert.equal(lab.stateOf(GROUP), "PreparingRebalance");
  assert.equal(classic.heartbeat(), "REBALANCE_IN_PROGRESS");
});

test("a group converted to a classic group stays classic after a coordinator failover", () => {
  const lab = new GroupLab(CONFIGS);
  const classic = lab.member("classic", { group: GROUP, sessionMs: 30_000 });
  heartbeat(lab, "a", 0);
  classic.join();
  classic.sync();
  heartbeat(lab, "a", -1);
  lab.moveCoordinator();
  assert.equal(describeGroup(lab), "GROUP_ID_NOT_FOUND");
  assert.equal(lab.stateOf(GROUP), "Stable");
  assert.equal(classic.heartbeat(), "NONE");
});

test("a classic group that becomes a consumer group during its first rebalance has an epoch above 0", () => {
  const lab = new GroupLab(CONFIGS);
  const classic = lab.member("classic", { group: GROUP, sessionMs: 30_000 });
  const joining = classic.join();
  const { memberEpoch = 0 } = heartbeat(lab, "a", 0, []);
  assert.ok(memberEpoch > 0, `the member is at epoch ${memberEpoch}`);
  assert.equal(errorName(joining.value?.errorCode ?? 0), "REBALANCE_IN_PROGRESS");
});
