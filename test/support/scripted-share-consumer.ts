import assert from "node:assert/strict";
import type { Admin } from "../../src/admin/admin.ts";
import type { BrokerLink } from "../../src/admin/client/broker-link.ts";
import { callCoordinator } from "../../src/admin/groups/groups.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { until } from "./cluster.ts";

/** A member of a share group that sends each request when the test says so. It reads partition 0 of one topic. */
export class ScriptedShareConsumer {
  epoch = 0;
  private readonly admin: Admin;
  private readonly ids: { readonly groupId: string; readonly memberId: string };
  private readonly topic: string;
  private readonly leader: BrokerLink;
  private topicId: string | undefined;
  private sessionEpoch = 0;

  private constructor(admin: Admin, groupId: string, topic: string, memberId: string, leader: BrokerLink) {
    this.admin = admin;
    this.ids = { groupId, memberId };
    this.topic = topic;
    this.leader = leader;
  }

  /** Resolves once the member has the partition. */
  static async join(admin: Admin, group: string, topic: string, memberId: string): Promise<ScriptedShareConsumer> {
    const [{ partitions }] = (await admin.metadata([topic])).topics;
    const member = new ScriptedShareConsumer(admin, group, topic, memberId, await admin.broker(partitions[0].leaderId));
    await until(`${memberId} has a partition`, 60_000, async () => {
      await member.heartbeat(member.epoch);
      return member.topicId !== undefined;
    });
    return member;
  }

  /** Waits for records, and returns them as "OFFSET#DELIVERY-COUNT". */
  async fetch(): Promise<string[]> {
    const limits = { maxWaitMs: 25_000, minBytes: 1, maxRecords: 100, batchSize: 100 };
    const { errorCode, responses } = await this.leader.call(Apis.ShareFetch, { ...this.nextRequest([]), ...limits });
    assert.equal(errorCode, 0);
    return responses[0].partitions[0].acquiredRecords.flatMap(({ firstOffset, lastOffset, deliveryCount }) =>
      Array.from({ length: lastOffset - firstOffset + 1 }, (_, i) => `${firstOffset + i}#${deliveryCount}`),
    );
  }

  /** Acknowledges the records from `firstOffset` on, each with its type. */
  async acknowledge(firstOffset: number, acknowledgeTypes: readonly number[]): Promise<void> {
    const batch = { firstOffset, lastOffset: firstOffset + acknowledgeTypes.length - 1, acknowledgeTypes };
    const { errorCode, responses } = await this.leader.call(Apis.ShareAcknowledge, this.nextRequest([batch]));
    assert.deepEqual([errorCode, responses[0]?.partitions[0].errorCode], [0, 0]);
  }

  async leave(): Promise<void> {
    await this.leader.call(Apis.ShareAcknowledge, { ...this.ids, shareSessionEpoch: -1 });
    await this.heartbeat(-1);
  }

  private nextRequest<Batch>(acknowledgementBatches: readonly Batch[]) {
    const topics = [{ topicId: this.topicId, partitions: [{ partitionIndex: 0, acknowledgementBatches }] }];
    return { ...this.ids, shareSessionEpoch: this.sessionEpoch++, topics };
  }

  private async heartbeat(memberEpoch: number): Promise<void> {
    const request = { ...this.ids, memberEpoch, subscribedTopicNames: [this.topic] };
    const response = await callCoordinator(this.admin, this.ids.groupId, async (link) => {
      const result = await link.call(Apis.ShareGroupHeartbeat, request);
      return { errorCode: result.errorCode, result };
    });
    this.epoch = response.memberEpoch;
    this.topicId ??= response.assignment?.topicPartitions[0]?.topicId;
  }
}
