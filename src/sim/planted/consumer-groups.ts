import { ConsumerGroups } from "../../core/groups/consumer/consumer-groups.ts";
import { ConsumerGroup } from "../../core/groups/consumer/group.ts";
import { ConsumerHeartbeats } from "../../core/groups/consumer/heartbeat.ts";
import { GroupPlan } from "../../core/groups/consumer/plan.ts";
import { ConsumerTimeouts } from "../../core/groups/consumer/timeouts.ts";
import { GroupCoordinator } from "../../core/groups/group-coordinator.ts";
import { NO_PARTITIONS, type Partitions } from "../../core/groups/modern/partitions.ts";
import type { Scenario } from "../scenario.ts";
import { combineRemovals, type PlantedBug, replaceMethod } from "./plant.ts";

export const REVOCATION_NOT_AWAITED: PlantedBug = {
  name: "revocation-not-awaited",
  what: "a partition is assigned while its revocation is pending",
  invariants: [22],
  within: 20,
  plant: () =>
    replaceMethod(ConsumerGroup, "ownerOf", (original) => {
      return function ownerOf(this: ConsumerGroup, topicId: string, index: number): string | null {
        const owner = original.call(this, topicId as never, index as never) as string | null;
        return this.members
          .get(owner ?? "")
          ?.revoking.get(topicId)
          ?.has(index)
          ? null
          : owner;
      };
    }),
};

/**
 * A heartbeat omits the member's partitions if they have not changed. The bug treats a missing list
 * as an empty one.
 */
export const UNLISTED_TAKEN_FOR_NONE: PlantedBug = {
  name: "unlisted-taken-for-none",
  what: "a heartbeat without a list of partitions counts as one with an empty list",
  invariants: [22],
  within: 20,
  plant: () =>
    replaceMethod(ConsumerHeartbeats, "step", (original) => {
      return function step(
        this: unknown,
        plan: never,
        sender: never,
        updated: never,
        owned: Partitions | null,
      ): unknown {
        return original.call(this, plan, sender, updated, (owned ?? NO_PARTITIONS) as never);
      };
    }),
};

type Write = (groupId: string, decide: never, onCommitted: () => void, onFailed: (error: number) => void) => void;

/**
 * With this bug, the new coordinator after a failover may not know which partitions the members
 * own.
 */
export const HEARTBEAT_ANSWERED_EARLY: PlantedBug = {
  name: "heartbeat-answered-early",
  what: "the response to a heartbeat is sent before its records are committed",
  invariants: [22],
  within: 20,
  plant: () =>
    replaceMethod(GroupCoordinator, "consumerHeartbeat", (original) => {
      return function consumerHeartbeat(this: object, ...args: never[]): unknown {
        const { write } = this as { write: Write };
        const early: Write = (groupId, decide, onCommitted, onFailed) => {
          let hasFailed = false;
          const fail = (error: number) => {
            if (!hasFailed) onFailed(error);
            hasFailed = true;
          };
          write.call(this, groupId, decide, () => {}, fail);
          if (!hasFailed) onCommitted();
          hasFailed = true;
        };
        return original.apply(Object.create(this, { write: { value: early } }), args);
      };
    }),
};

/** With this bug, members treat the previous target assignment as the new one. */
export const EPOCH_WITHOUT_TARGETS: PlantedBug = {
  name: "epoch-without-targets",
  what: "the assignment epoch rises, but the target assignment is not computed",
  invariants: [31],
  within: 20,
  plant: () =>
    replaceMethod(GroupPlan, "assign", () => {
      return function assign(this: GroupPlan, _assignor: string, _image: unknown, nowMs: number): void {
        this.finishAssignment(nowMs);
      };
    }),
};

/**
 * With this bug, a member that lost a partition can overwrite the offsets of the partition's next
 * owner.
 */
export const OLD_EPOCH_COMMITS: PlantedBug = {
  name: "old-epoch-commits",
  what: "a member may commit offsets of partitions that it no longer has",
  invariants: [23],
  within: 20,
  plant: () =>
    replaceMethod(ConsumerGroup, "commitError", () => {
      return function commitError(): number {
        return 0;
      };
    }),
};

/**
 * Replaces a scenario's faults and groups, so that a member crashes at the same time as all
 * brokers.
 */
function crashMemberWithCoordinator(scenario: Scenario): Scenario {
  const atMs = scenario.chaosToMs - 5000;
  return {
    ...scenario,
    faults: [{ atMs, kind: "crash-all", target: "node", node: 0, durationMs: 1000, a: 0, b: 0 }],
    groups: [
      {
        name: "c0",
        protocol: "consumer",
        topics: scenario.topics.map(({ name }) => name),
        members: 2,
        staticMembers: 0,
        cooperative: true,
        sessionMs: 4000,
        rebalanceMs: 5000,
        heartbeatMs: 500,
        faults: [{ atMs, kind: "crash", member: 0, durationMs: 1000 }],
      },
    ],
  };
}

/**
 * With this bug, members that died together with the previous coordinator keep their partitions
 * forever.
 */
export const SESSIONS_LOST_AT_LOAD: PlantedBug = {
  name: "sessions-lost-at-load",
  what: "a new coordinator starts no session timeouts for the members that it loads",
  invariants: [31],
  within: 5,
  focus: crashMemberWithCoordinator,
  plant: () => {
    let isLoading = false;
    return combineRemovals([
      replaceMethod(ConsumerGroups, "onLoaded", (original) => {
        return function onLoaded(this: unknown): void {
          isLoading = true;
          original.call(this);
          isLoading = false;
        };
      }),
      replaceMethod(ConsumerTimeouts, "restartSessionTimeout", (original) => {
        return function restartSessionTimeout(this: unknown, ...args: never[]): void {
          if (!isLoading) original.apply(this, args);
        };
      }),
    ]);
  },
};
