import { nameOf } from "../../core/base/topic-partition.ts";
import { REMOTE_METADATA_TOPIC } from "../../core/config/tiered-storage.ts";
import { isInternalTopic } from "../../core/metadata/coordinator-types.ts";
import { ErrorCode } from "../../core/protocol/errors.ts";
import type { Admin } from "../admin.ts";
import { EARLIEST_LOCAL, LATEST_TIERED, listOffsetsByLeader, logOffsets } from "../records/partition-offsets.ts";
import type { PartitionTiers, TopicReport } from "../reports.ts";
import { topicConfigs } from "./topic-configs.ts";
import { reportTopics } from "./topics.ts";

const TIERED_CONFIG = "remote.storage.enable";
/** First version of ListOffsets that has both special timestamps. An older broker would search for them as times. */
const MIN_VERSION = 9;
/** Timeout for a leader's response, in ms. It is short because a leader may wait long for its remote log metadata. */
const RESPONSE_TIMEOUT_MS = 1_500;

/** Like `describeTopics`, but adds `tiers` to the partitions of tiered topics. */
export async function describeTopicsWithTiers(admin: Admin, names: readonly string[] | null): Promise<TopicReport[]> {
  // A cluster without this topic has no tiered topics, which saves the request for their configs.
  const added = names === null || names.includes(REMOTE_METADATA_TOPIC) ? null : REMOTE_METADATA_TOPIC;
  const { topics: found } = await admin.metadata(names && added ? [...names, added] : names);
  const topics = reportTopics(found.filter(({ name }) => name !== added));
  if (found.some(({ name, errorCode }) => name === added && errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION))
    return topics;
  const values = await topicConfigs(
    admin,
    topics.map(({ name }) => name),
    TIERED_CONFIG,
  );
  return withTiers(admin, topics, (topic) => values.get(topic));
}

/**
 * Adds `tiers` to the partitions of tiered topics. `configOf` returns a topic's value of a config, or undefined if the
 * user may not read it. Such a topic counts as tiered if it has uploaded records.
 */
export async function withTiers(
  admin: Admin,
  topics: readonly TopicReport[],
  configOf: (topic: string, config: string) => string | null | undefined,
): Promise<TopicReport[]> {
  const isEnabled = (topic: string): boolean => configOf(topic, TIERED_CONFIG)?.toLowerCase() === "true";
  const candidates = topics
    // Brokers accept the config for their own topics, but ignore it.
    .filter(({ name }) => !isInternalTopic(name) && name !== REMOTE_METADATA_TOPIC)
    .filter(({ name }) => isEnabled(name) || configOf(name, TIERED_CONFIG) === undefined)
    .flatMap(({ name, partitions }) => partitions.map((each) => ({ ...each, topic: name })));
  const options = { minVersion: MIN_VERSION, timeoutMs: RESPONSE_TIMEOUT_MS };
  const uploaded = await listOffsetsByLeader(admin, candidates, LATEST_TIERED, options);
  const tiered = new Set(
    candidates
      .filter((each) => isEnabled(each.topic) || (uploaded.get(nameOf(each))?.offset ?? -1) >= 0)
      .map(({ topic }) => topic),
  );
  const responding = candidates.filter((each) => tiered.has(each.topic) && uploaded.has(nameOf(each)));
  const [localStarts, logs] = await Promise.all([
    listOffsetsByLeader(admin, responding, EARLIEST_LOCAL, options),
    logOffsets(admin, responding),
  ]);
  const tiersOf = (name: string): PartitionTiers | null => {
    const [log, localStart, last] = [logs.get(name), localStarts.get(name), uploaded.get(name)];
    if (log === undefined || localStart === undefined || last === undefined) return null;
    // The offsets are from different moments, and a new leader of Apache Kafka knows no uploads at first.
    const end = Math.max(log.start, log.end);
    const local = Math.min(Math.max(log.start, localStart.offset), end);
    const pending = Math.min(Math.max(local, last.offset + 1), end);
    return {
      remoteOnly: { from: log.start, to: local },
      both: { from: local, to: pending },
      localOnly: { from: pending, to: end },
    };
  };
  return topics.map((report) => {
    const { name: topic, partitions } = report;
    if (!tiered.has(topic)) return report;
    return {
      ...report,
      partitions: partitions.map((each) => ({ ...each, tiers: tiersOf(nameOf({ ...each, topic })) })),
    };
  });
}
