import { nameOf } from "../core/base/topic-partition.js";
import type { Admin } from "./admin.js";
import type { CommittedOffset } from "./committed-offsets.js";
import { Failure } from "./failure.js";
import { committedOffsetsByGroup, type RequestedGroup } from "./group-lags.js";
import { listGroups } from "./groups.js";
import { describeLogDirectories } from "./log-directories.js";
import { logOffsets } from "./partition-offsets.js";
import type { TopicFigures, TopicGroups, TopicReport } from "./reports.js";
import { topicConfigs } from "./topic-configs.js";
import { describeTopics } from "./topics.js";

/**
 * Maximum number of groups whose committed offsets are read in one round of requests. The topic
 * list uses only one round, because more rounds would take too long.
 */
const MAX_GROUPS = 1_000;

/** Returns statistics for all topics. Unknown values are −1, "" or null. */
export async function topicFigures(admin: Admin): Promise<TopicFigures[]> {
  const topics = await describeTopics(admin, null);
  const partitionsOfTopics = topics.flatMap(({ name, partitions }) =>
    partitions.map((each) => ({ ...each, topic: name })),
  );
  const [offsets, sizes, policies, groups] = await Promise.all([
    logOffsets(admin, partitionsOfTopics),
    leaderSizes(admin, topics),
    topicConfigs(
      admin,
      topics.map(({ name }) => name),
      "cleanup.policy",
    ),
    groupCounts(admin),
  ]);
  return topics.map(({ name, partitions }) => {
    const logs = partitions.map(({ partition }) => offsets.get(nameOf({ topic: name, partition })));
    const known = logs.flatMap((log) => (log === undefined ? [] : [log.end - log.start]));
    return {
      name,
      records: known.length === 0 ? -1 : known.reduce((sum, each) => sum + each, 0),
      bytes: sizes.get(name) ?? -1,
      cleanupPolicy: policies.get(name) ?? "",
      groups: groups === null ? null : (groups.get(name) ?? 0),
    };
  });
}

/** Returns the groups that have committed offsets in a topic, with their lag in that topic. */
export async function fetchTopicGroups(admin: Admin, topic: string): Promise<TopicGroups> {
  const [[{ partitions }], groups] = await Promise.all([describeTopics(admin, [topic]), listGroups(admin)]);
  const [ends, committed] = await Promise.all([
    logOffsets(
      admin,
      partitions.map((each) => ({ ...each, topic })),
      false,
    ),
    committedInTopic(admin, groups, topic),
  ]);
  const unread: TopicGroups["unread"][number][] = [];
  const found = groups.flatMap(({ group, state }) => {
    const inTopic = committed.get(group) ?? [];
    if (inTopic instanceof Failure) unread.push({ group, problem: inTopic.message });
    if (inTopic instanceof Failure || inTopic.length === 0) return [];
    const lags = inTopic.flatMap((each) => {
      const end = ends.get(nameOf(each))?.end;
      return end === undefined ? [] : [Math.max(0, end - each.committed)];
    });
    const lag = lags.length === 0 ? -1 : lags.reduce((sum, each) => sum + each, 0);
    return [{ group, state, lag, partitions: inTopic.length }];
  });
  return { groups: found, unread };
}

/** Returns each group's committed offsets in a topic, or the reason why they are unknown. */
async function committedInTopic(
  admin: Admin,
  groups: readonly RequestedGroup[],
  topic: string,
): Promise<Map<string, CommittedOffset[] | Failure>> {
  const found = new Map<string, CommittedOffset[] | Failure>();
  for (let at = 0; at < groups.length; at += MAX_GROUPS) {
    for (const [group, offsets] of await committedOffsetsByGroup(admin, groups.slice(at, at + MAX_GROUPS))) {
      found.set(group, offsets instanceof Failure ? offsets : offsets.filter((each) => each.topic === topic));
    }
  }
  return found;
}

/** Returns the total size of the leaders' logs for each topic, in bytes. */
async function leaderSizes(admin: Admin, topics: readonly TopicReport[]): Promise<Map<string, number>> {
  const leaders = new Map<string, number | null>();
  for (const { name, partitions } of topics)
    for (const { partition, leader } of partitions) leaders.set(nameOf({ topic: name, partition }), leader);
  const brokers = [...new Set(leaders.values())].filter((id) => id !== null);
  const sizes = new Map<string, number>();
  await Promise.all(
    brokers.map(async (id) => {
      try {
        for (const { logs } of await describeLogDirectories(await admin.broker(id)))
          for (const each of logs)
            if (!each.isFuture && leaders.get(nameOf(each)) === id)
              sizes.set(each.topic, (sizes.get(each.topic) ?? 0) + each.bytes);
      } catch (error) {
        if (!(error instanceof Failure)) throw error;
      }
    }),
  );
  return sizes;
}

/**
 * Returns the number of groups that have committed offsets in each topic; null if there are too
 * many groups.
 */
async function groupCounts(admin: Admin): Promise<Map<string, number> | null> {
  const groups = await listGroups(admin);
  if (groups.length > MAX_GROUPS) return null;
  const counts = new Map<string, number>();
  for (const offsets of (await committedOffsetsByGroup(admin, groups)).values()) {
    if (offsets instanceof Failure) continue;
    for (const topic of new Set(offsets.map((each) => each.topic))) counts.set(topic, (counts.get(topic) ?? 0) + 1);
  }
  return counts;
}
