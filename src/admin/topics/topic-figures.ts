import { nameOf } from "../../core/base/topic-partition.ts";
import { Failure } from "../../runtime/failure.ts";
import type { Admin } from "../admin.ts";
import { fetchGroupStates, fetchProgress, type GroupTotals, sumLags, topicsOf } from "../groups/group-lags.ts";
import { listGroups } from "../groups/groups.ts";
import { describeLogDirectories } from "../log-directories.ts";
import { type LogOffsets, logOffsets } from "../records/partition-offsets.ts";
import type { TopicFigures, TopicGroup, TopicGroups, TopicReport } from "../reports.ts";
import { topicConfigs } from "./topic-configs.ts";
import { describeTopics } from "./topics.ts";

/** Maximum number of groups that the topic list counts, because more would take too long. */
const MAX_GROUPS = 1_000;

/** Returns statistics for all topics. Unknown values are −1, "" or null. */
export async function topicFigures(admin: Admin): Promise<TopicFigures[]> {
  const topics = await describeTopics(admin, null);
  const partitionsOfTopics = topics.flatMap(({ name, partitions }) =>
    partitions.map((each) => ({ ...each, topic: name })),
  );
  const names = topics.map(({ name }) => name);
  const [offsets, { sizes }, policies, tiering, groups] = await Promise.all([
    logOffsets(admin, partitionsOfTopics),
    fetchLeaderSizes(admin, topics),
    topicConfigs(admin, names, "cleanup.policy"),
    topicConfigs(admin, names, "remote.storage.enable"),
    groupCounts(admin),
  ]);
  return topics.map((topic) => ({
    name: topic.name,
    ...sumTopic(topic, offsets, sizes),
    cleanupPolicy: policies.get(topic.name) ?? "",
    isTiered: tiering.get(topic.name) === "true",
    groups: groups === null ? null : (groups.get(topic.name) ?? 0),
  }));
}

/** Returns a topic's number of records and size, given the offsets and sizes by partition name. */
export function sumTopic(
  { name: topic, partitions }: TopicReport,
  offsets: ReadonlyMap<string, LogOffsets>,
  sizes: ReadonlyMap<string, number>,
): Pick<TopicFigures, "records" | "bytes"> {
  const names = partitions.map(({ partition }) => nameOf({ topic, partition }));
  const sum = (known: readonly number[]): number => (known.length === 0 ? -1 : known.reduce((a, b) => a + b));
  return {
    records: sum(names.flatMap((name) => offsets.get(name) ?? []).map(({ start, end }) => end - start)),
    bytes: sum(names.flatMap((name) => sizes.get(name) ?? [])),
  };
}

/**
 * Returns the groups that read a topic or have committed offsets in it, with their lag in that topic.
 * The lag is −1 if no leader responds.
 */
export async function fetchTopicGroups(
  admin: Admin,
  topic: string,
): Promise<Pick<TopicGroups, "unread"> & { readonly groups: readonly (GroupTotals & TopicGroup)[] }> {
  const [listed] = await Promise.all([listGroups(admin), describeTopics(admin, [topic])]);
  const states = new Map(listed.map(({ group, state }) => [group, state]));
  const totals = (await fetchProgress(admin, listed, topic)).map(sumLags);
  return {
    groups: totals
      .filter(({ partitions }) => partitions > 0)
      .map((each) => ({
        ...each,
        lag: each.unknown === each.partitions ? -1 : each.lag,
        state: states.get(each.group) ?? "",
      })),
    unread: totals.flatMap(({ group, problem }) => (problem === null ? [] : [{ group, problem }])),
  };
}

/**
 * Returns the size of the leader's log in bytes, by partition name. `failure` is the reason why a
 * leader did not report its sizes.
 */
export async function fetchLeaderSizes(
  admin: Admin,
  topics: readonly TopicReport[],
): Promise<{ sizes: Map<string, number>; failure: Failure | null }> {
  const leaders = new Map<string, number | null>();
  for (const { name, partitions } of topics)
    for (const { partition, leader } of partitions) leaders.set(nameOf({ topic: name, partition }), leader);
  const brokers = [...new Set(leaders.values())].filter((id) => id !== null);
  const sizes = new Map<string, number>();
  let failure: Failure | null = null;
  await Promise.all(
    brokers.map(async (id) => {
      try {
        for (const { logs } of await describeLogDirectories(await admin.broker(id)))
          for (const each of logs)
            if (!each.isFuture && leaders.get(nameOf(each)) === id) sizes.set(nameOf(each), each.bytes);
      } catch (error) {
        if (!(error instanceof Failure)) throw error;
        failure = error;
      }
    }),
  );
  return { sizes, failure };
}

/** Returns the number of groups that read each topic; null if there are too many groups, or some are unknown. */
async function groupCounts(admin: Admin): Promise<Map<string, number> | null> {
  const unlisted: string[] = [];
  const groups = await listGroups(admin, (note) => unlisted.push(note));
  if (unlisted.length > 0 || groups.length > MAX_GROUPS) return null;
  const counts = new Map<string, number>();
  for (const state of (await fetchGroupStates(admin, groups)).values()) {
    if (state instanceof Failure) continue;
    for (const topic of topicsOf(state)) counts.set(topic, (counts.get(topic) ?? 0) + 1);
  }
  return counts;
}
