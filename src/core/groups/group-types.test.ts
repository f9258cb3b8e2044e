import assert from "node:assert/strict";
import { test } from "node:test";
import { record, resultOf, tombstone } from "../coordinator/coordinator-result.ts";
import { decodeRecordKey } from "../protocol/coordinator-record.ts";
import { ErrorCode } from "../protocol/errors.ts";
import { GroupRecords } from "../protocol/group-records.ts";
import type { Group } from "./group.ts";
import type { GroupHost, GroupManager } from "./group-manager.ts";
import { GROUP_TYPES } from "./group-types.ts";
import { ModernGroup } from "./modern/group.ts";
import { GroupLab } from "./testing/group-lab.ts";

const TOY_RECORD = { ...GroupRecords.ShareGroupMetadata, type: 1000 };

class ToyGroup extends ModernGroup<object> implements Group {
  readonly type = "toy";
  readonly protocolType = "toy";
  readonly state = "Empty";
  isSubscribedTo = () => false;
  commitError = () => ErrorCode.GROUP_ID_NOT_FOUND;
  fetchError = () => 0;
  tombstones = () => [tombstone(TOY_RECORD, { groupId: this.groupId })];

  override get isReplaceable(): boolean {
    return false;
  }
}

class ToyGroups implements GroupManager<ToyGroup> {
  readonly type = "toy";
  readonly recordTypes = [TOY_RECORD];
  private readonly groups: Map<string, Group>;

  constructor({ groups }: GroupHost) {
    this.groups = groups;
  }

  create(groupId: string) {
    return resultOf([record(TOY_RECORD, { groupId }, 0, {})]);
  }

  replay(_type: number, key: Uint8Array, value: Uint8Array | null): void {
    const { groupId } = decodeRecordKey(TOY_RECORD, key);
    if (value === null) this.groups.delete(groupId);
    else this.groups.set(groupId, new ToyGroup(groupId));
  }
}

function labWithToyGroup(): GroupLab {
  const lab = new GroupLab();
  lab.types = [...GROUP_TYPES, ToyGroups];
  lab.moveCoordinator();
  lab.coordinator.write(
    "g",
    (shard) => shard.manager(ToyGroups).create("g"),
    () => {},
    assert.ifError,
  );
  lab.logs.settle();
  return lab;
}

const listedTypes = (lab: GroupLab) => lab.coordinator.list([], []).groups.map(({ groupType }) => groupType);

test("a group of a registered type survives a failover, is listed and can be deleted", () => {
  const lab = labWithToyGroup();
  lab.moveCoordinator();
  assert.deepEqual(listedTypes(lab), ["toy"]);
  assert.equal(lab.commit("g", "orders", { 0: 1 }), "GROUP_ID_NOT_FOUND");
  assert.equal(lab.deleteGroup("g"), "NONE");
  assert.deepEqual(listedTypes(lab), []);
});

test("members of other protocols cannot take over a group that is not replaceable", () => {
  const lab = labWithToyGroup();
  assert.equal(lab.member("a", { group: "g" }).join().value?.errorCode, ErrorCode.INCONSISTENT_GROUP_PROTOCOL);
  const unset = { instanceId: null, rackId: null, subscribedTopicRegex: null, serverAssignor: null };
  const member = { groupId: "g", memberId: "b", memberEpoch: 0, rebalanceTimeoutMs: 1000 };
  const errors: unknown[] = [];
  lab.coordinator.consumerHeartbeat(
    { clientId: "b", clientHost: "/b", version: 1 },
    { ...unset, ...member, subscribedTopicNames: ["orders"], topicPartitions: [] },
    ({ errorCode }) => errors.push(errorCode),
  );
  lab.logs.settle();
  assert.deepEqual([errors, listedTypes(lab)], [[ErrorCode.GROUP_ID_NOT_FOUND], ["toy"]]);
});

test("a coordinator skips the records of a group type that it does not support", () => {
  const lab = labWithToyGroup();
  lab.commit("other", "orders", { 0: 1 });
  lab.types = GROUP_TYPES;
  lab.moveCoordinator();
  assert.deepEqual(listedTypes(lab), ["classic"]);
});
