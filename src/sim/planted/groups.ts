import { ShardLoader } from "../../core/coordinator/shard-loader.ts";
import { ClassicGroup } from "../../core/groups/classic/group.ts";
import type { CommitRequest } from "../../core/groups/group-request.ts";
import { GroupShard } from "../../core/groups/group-shard.ts";
import { type PlantedBug, replaceMethod } from "./plant.ts";

export const OLD_GENERATION_COMMITS: PlantedBug = {
  name: "old-generation-commits",
  what: "a coordinator accepts offsets from an old generation",
  invariants: [23],
  within: 5,
  plant: () =>
    replaceMethod(GroupShard, "commitError", (original) => {
      return function commitError(this: GroupShard, request: CommitRequest, version: number): unknown {
        const group = this.groups.get(request.groupId);
        const current =
          group instanceof ClassicGroup ? { ...request, generationIdOrMemberEpoch: group.generationId } : request;
        return original.call(this, current as never, version as never);
      };
    }),
};

export const BATCH_SKIPPED_AT_LOAD: PlantedBug = {
  name: "batch-skipped-at-load",
  what: "a coordinator skips batches while it loads its log, so offsets are lost on failover",
  invariants: [22, 23, 24],
  within: 5,
  plant: () =>
    replaceMethod(ShardLoader, "replayBatch", (original) => {
      let count = 0;
      return function replayBatch(this: unknown, ...args: never[]): unknown {
        return ++count % 5 === 0 || original.apply(this, args);
      };
    }),
};
