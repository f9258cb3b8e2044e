import { EMPTY_RESULT } from "../../core/coordinator/coordinator-result.ts";
import { ClassicGroups } from "../../core/groups/classic/classic-groups.ts";
import { ClassicGroup } from "../../core/groups/classic/group.ts";
import { ConsumerGroups } from "../../core/groups/consumer/consumer-groups.ts";
import { ConsumerGroup } from "../../core/groups/consumer/group.ts";
import { GroupPlan } from "../../core/groups/consumer/plan.ts";
import type { GroupCoordinator } from "../../core/groups/group-coordinator.ts";
import { StreamsGroup } from "../../core/groups/streams/group.ts";
import { StreamsGroups } from "../../core/groups/streams/streams-groups.ts";

const REASON = "a test forced a rebalance";

export type RebalanceOutcome = "started" | "no-members" | "not-coordinator";

/** Starts a new generation of a classic group, or a new epoch of a group with the consumer or streams protocol. */
export function forceRebalance(
  groups: GroupCoordinator,
  groupId: string,
  onDone: (outcome: RebalanceOutcome) => void,
): void {
  let outcome: RebalanceOutcome = "no-members";
  groups.write(
    groupId,
    (shard) => {
      const group = shard.groups.get(groupId);
      if (group === undefined || group.isEmpty) return EMPTY_RESULT;
      if (group instanceof ClassicGroup) {
        outcome = "started";
        return shard.manager(ClassicGroups).rebalance.rebalanceOrCompleteJoin(group, REASON);
      }
      if (group instanceof StreamsGroup) {
        outcome = "started";
        return shard.manager(StreamsGroups).rebalance(group, REASON);
      }
      if (!(group instanceof ConsumerGroup)) return EMPTY_RESULT;
      outcome = "started";
      const plan = new GroupPlan(group);
      plan.advanceEpoch(REASON, plan.hashOf(shard.context.image.topics));
      return shard.manager(ConsumerGroups).resultOf(plan);
    },
    () => onDone(outcome),
    () => onDone("not-coordinator"),
  );
}
