import { counted } from "../../core/base/text.ts";
import { groupPartitionsByTopic, nameOf, type TopicPartition } from "../../core/base/topic-partition.ts";
import { Apis } from "../../core/protocol/apis.ts";
import { ErrorCode } from "../../core/protocol/errors.ts";
import { Failure } from "../../runtime/failure.ts";
import type { Admin } from "../admin.ts";
import { comparePartitions } from "./group-lags.ts";
import {
  byPartitionName,
  callCoordinator,
  expandTopics,
  groupPositions,
  planResets,
  type Reset,
  type ResetPlan,
} from "./groups.ts";
import type { SavedOffset } from "./offsets-file.ts";

const NAMED_PARTITIONS = 10;

/** Partitions of some topics; null for all. */
type Scope = readonly { readonly topic: string; readonly partitions: readonly number[] | null }[] | null;

/**
 * Returns a group's committed offsets within `scope`, and tells `onNote` of progress that they cannot express.
 * Throws a `Failure` if there are none, or if some are hidden and there is no `onNote`.
 */
export async function exportOffsets(
  admin: Admin,
  group: string,
  scope: Scope = null,
  onNote?: (text: string) => void,
): Promise<SavedOffset[]> {
  const positions = [...(await groupPositions(admin, group))].sort(comparePartitions);
  if (scope === null && (await hasHiddenOffsets(admin, group))) {
    const text = `Group ${group} also has offsets in topics on which this user lacks Describe.`;
    if (onNote === undefined || positions.length === 0) throw new Failure(text, "Ask for that right.");
    onNote(text);
  }
  if (positions.length === 0)
    throw new Failure(`Group ${group} has no committed offsets.`, "`holdfast group list` shows all groups.");
  return within(scope, positions).map(({ topic, partition, committed: offset, finishedAhead }) => {
    if (finishedAhead)
      onNote?.(
        `Group ${group} has finished up to ${counted(finishedAhead, "record")} of ${nameOf({ topic, partition })} from offset ${offset} on, which a reset to that offset delivers again.`,
      );
    return { topic, partition, offset };
  });
}

/** Returns false if the coordinator does not tell, like Apache Kafka. */
function hasHiddenOffsets(admin: Admin, groupId: string): Promise<boolean> {
  return callCoordinator(admin, groupId, async (link) => {
    if ((link.versionOf(Apis.DescribeCluster) ?? 0) < 2) return { errorCode: ErrorCode.NONE, result: false };
    const { errorCode, hiddenOffsets } = await link.call(Apis.DescribeCluster, { hiddenOffsetsOf: { groupId } });
    return { errorCode, result: hiddenOffsets?.exist === true };
  });
}

/** Plans a reset to the saved offsets within `scope`. `notes` names those that are outside their logs. */
export async function planImport(
  admin: Admin,
  group: string,
  saved: readonly SavedOffset[],
  scope: Scope,
): Promise<{ resets: ResetPlan[]; notes: string[] }> {
  const chosen = within(scope, saved);
  const topics = [...groupPartitionsByTopic(chosen)].map(([topic, partitions]) => ({ topic, partitions }));
  const wanted = new Map(chosen.map((each) => [nameOf(each), each.offset]));
  const plans = await planResets(admin, group, wanted, await expandTopics(admin, topics), { kind: "current" });
  const positions = await groupPositions(admin, group);
  const committed = byPartitionName(positions);
  const isWholeTopic = (name: string): boolean =>
    scope?.some(({ topic, partitions }) => topic === name && partitions === null) ?? true;
  const untouched = positions.filter((each) => isWholeTopic(each.topic) && !wanted.has(nameOf(each)));
  return {
    resets: plans.map((each) => ({ ...each, before: committed.get(nameOf(each)) ?? null })),
    notes: [...describeClamped(plans), ...describeUntouched(untouched.toSorted(comparePartitions))],
  };
}

/** A partition that had no offset at the export keeps the one that a later reset gave it. */
function describeUntouched(places: readonly TopicPartition[]): string[] {
  if (places.length === 0) return [];
  const names = places.slice(0, NAMED_PARTITIONS).map(nameOf).join(", ");
  const more = places.length > NAMED_PARTITIONS ? ` and ${places.length - NAMED_PARTITIONS} more` : "";
  const advice = "`holdfast group delete GROUP --topic TOPIC:PARTITION` removes one.";
  return [`The source lacks ${names}${more}, where the group keeps its offsets. ${advice}`];
}

/** Names the saved offsets, which are the plans' `before`, that lie outside their logs. */
export function describeClamped(plans: readonly Reset[]): string[] {
  return plans.flatMap((each) =>
    each.before === each.after
      ? []
      : `Offset ${each.before} is outside ${nameOf(each)}, whose nearest offset is ${each.after}.`,
  );
}

function within<Offset extends TopicPartition>(scope: Scope, offsets: readonly Offset[]): Offset[] {
  const chosen = scope?.flatMap(({ topic, partitions }) =>
    (partitions ?? [null]).flatMap((partition) => {
      const found = offsets.filter((each) => each.topic === topic && (partition ?? each.partition) === each.partition);
      if (found.length > 0) return found;
      throw new Failure(`There is no saved offset for ${partition === null ? topic : nameOf({ topic, partition })}.`);
    }),
  );
  return [...new Set(chosen ?? offsets)];
}
