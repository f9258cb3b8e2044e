import type { Admin } from "../../src/admin/admin.ts";
import { callCoordinator } from "../../src/admin/groups/groups.ts";
import { Apis } from "../../src/core/protocol/apis.ts";

/**
 * Sends one ConsumerGroupHeartbeat for a member that owns no partitions, and returns the member
 * epoch. Epoch 0 joins the group, and −1 leaves it.
 */
export function sendHeartbeat(
  admin: Admin,
  group: string,
  memberId: string,
  memberEpoch: number,
  topics: readonly string[],
): Promise<number> {
  const request = {
    groupId: group,
    memberId,
    memberEpoch,
    rebalanceTimeoutMs: 300_000,
    subscribedTopicNames: [...topics],
    topicPartitions: [],
  };
  return callCoordinator(admin, group, async (link) => {
    const { errorCode, memberEpoch: result } = await link.call(Apis.ConsumerGroupHeartbeat, request);
    return { errorCode, result };
  });
}
