import assert from "node:assert/strict";
import type { Admin } from "../../src/admin/admin.ts";
import { callCoordinator } from "../../src/admin/groups/groups.ts";
import { encodeAssignment, encodeSubscription } from "../../src/core/client/consumer-protocol.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { ErrorCode } from "../../src/core/protocol/errors.ts";

export const PROTOCOLS = ["classic", "classic-static", "consumer", "consumer-static", "manual"] as const;
export type Protocol = (typeof PROTOCOLS)[number];

/** Longer than any test takes in virtual time, so that members need no heartbeats. */
const TIMEOUTS = { sessionTimeoutMs: 1_800_000, rebalanceTimeoutMs: 1_800_000 };
const LAST_COMMIT_WITH_NAMES = 9;

/** A consumer of partition 0 that sends only the group requests that a test calls for. */
export class ScriptedConsumer {
  private readonly admin: Admin;
  private readonly protocol: Protocol;
  private readonly group: string;
  private readonly instanceId: string | null;
  private memberId: string;
  private epoch = -1;

  constructor(admin: Admin, protocol: Protocol, group: string, name: string) {
    this.admin = admin;
    this.protocol = protocol;
    this.group = group;
    this.instanceId = protocol.endsWith("static") ? name : null;
    this.memberId = protocol.startsWith("consumer") ? name : "";
  }

  /** Joins the group and takes its assignment. In a classic group, waits for the other members to rejoin. */
  async join(topic: string, assignment = encodeAssignment([{ topic, partition: 0 }])): Promise<void> {
    const { group: groupId, instanceId: groupInstanceId } = this;
    if (this.protocol === "manual") return;
    if (this.protocol.startsWith("consumer")) {
      const first = await this.heartbeat(0, [topic], []);
      await this.heartbeat(this.epoch, [topic], first.assignment?.topicPartitions ?? []);
      return;
    }
    const protocols = [{ name: "range", metadata: encodeSubscription({ topics: [topic], owned: [], generation: -1 }) }];
    await callCoordinator(this.admin, groupId, async (link) => {
      const request = { groupId, groupInstanceId, protocolType: "consumer", protocols, ...TIMEOUTS };
      const join = () =>
        link.call(Apis.JoinGroup, { ...request, memberId: this.memberId }, TIMEOUTS.rebalanceTimeoutMs);
      let joined = await join();
      this.memberId = joined.memberId;
      if (joined.errorCode === ErrorCode.MEMBER_ID_REQUIRED) joined = await join();
      if (joined.errorCode !== ErrorCode.NONE) return { errorCode: joined.errorCode, result: null };
      const { memberId, generationId } = joined;
      this.epoch = generationId;
      const assignments = [{ memberId, assignment }];
      const sync = { groupId, groupInstanceId, memberId, generationId, assignments };
      const { errorCode } = await link.call(Apis.SyncGroup, {
        ...sync,
        protocolType: "consumer",
        protocolName: "range",
      });
      return { errorCode, result: null };
    });
  }

  async commit(topic: string, committedOffset: number): Promise<void> {
    const request = {
      ...{ groupId: this.group, memberId: this.memberId, groupInstanceId: this.instanceId },
      generationIdOrMemberEpoch: this.epoch,
      topics: [{ name: topic, partitions: [{ partitionIndex: 0, committedOffset }] }],
    };
    await callCoordinator(this.admin, this.group, async (link) => {
      const { topics } = await link.call(Apis.OffsetCommit, request, undefined, LAST_COMMIT_WITH_NAMES);
      return { errorCode: topics[0].partitions[0].errorCode, result: null };
    });
  }

  /** Closes the consumer as a client library would. A static member stays in its group. */
  async close(reason: string | null = null): Promise<void> {
    if (this.protocol.startsWith("consumer")) await this.heartbeat(this.instanceId === null ? -1 : -2, null, null);
    if (this.protocol !== "classic") return;
    await callCoordinator(this.admin, this.group, async (link) => {
      const { members } = await link.call(Apis.LeaveGroup, {
        groupId: this.group,
        members: [{ memberId: this.memberId, reason }],
      });
      assert.equal(members.length, 1);
      return { errorCode: members[0].errorCode, result: null };
    });
  }

  private heartbeat(
    memberEpoch: number,
    subscribedTopicNames: string[] | null,
    topicPartitions: readonly { topicId: string; partitions: readonly number[] }[] | null,
  ) {
    const request = {
      ...{ groupId: this.group, memberId: this.memberId, instanceId: this.instanceId, memberEpoch },
      ...{ rebalanceTimeoutMs: TIMEOUTS.rebalanceTimeoutMs, subscribedTopicNames, topicPartitions },
    };
    return callCoordinator(this.admin, this.group, async (link) => {
      const result = await link.call(Apis.ConsumerGroupHeartbeat, request);
      this.epoch = result.memberEpoch;
      return { errorCode: result.errorCode, result };
    });
  }
}
