import type { Admin } from "../../admin/admin.ts";
import { configsWithFallbacks } from "../../admin/config-fallbacks.ts";
import { logOffsets } from "../../admin/records/partition-offsets.ts";
import { fetchAllEligibleReplicas } from "../../admin/topics/replica-state.ts";
import { withTiers } from "../../admin/topics/tiers.ts";
import { fetchLeaderSizes, sumTopic } from "../../admin/topics/topic-figures.ts";
import { describeTopics } from "../../admin/topics/topics.ts";
import { nameOf } from "../../core/base/topic-partition.ts";
import { Failure } from "../../runtime/failure.ts";
import type { Problem, TopicDetail } from "../shapes.ts";

/** Returns a topic with the offsets and size of each partition. Unknown values are −1. */
export async function fetchTopicDetail(admin: Admin, name: string): Promise<TopicDetail> {
  const [topic] = await describeTopics(admin, [name]);
  const places = topic.partitions.map((each) => ({ ...each, topic: name }));
  const [offsets, elrs, { sizes, failure }, configs] = await Promise.all([
    logOffsets(admin, places),
    fetchAllEligibleReplicas(admin, name),
    fetchLeaderSizes(admin, [topic]),
    // A user may be allowed to read a topic but not its configs.
    configsWithFallbacks(admin, { type: "topic", name }).catch((error: unknown) => {
      if (error instanceof Failure) return error;
      throw error;
    }),
  ]);
  // A leader may be slow to report its tiers, which would delay the requests above on the same connection.
  const [tiered] = await withTiers(admin, [topic], (_, config) =>
    configs instanceof Failure ? undefined : (configs.find((each) => each.name === config)?.value ?? null),
  );
  const partitions = tiered.partitions.map((each) => {
    const key = nameOf({ topic: name, partition: each.partition });
    const { start, end } = offsets.get(key) ?? { start: -1, end: -1 };
    return { ...each, start, end, bytes: sizes.get(key) ?? -1, elr: elrs.get(each.partition) ?? [] };
  });
  return {
    ...topic,
    ...sumTopic(topic, offsets, sizes),
    partitions,
    configs: configs instanceof Failure ? [] : configs,
    configsProblem: configs instanceof Failure ? toProblem(configs) : null,
    sizesProblem: failure && toProblem(failure),
  };
}

function toProblem({ message, code, advice }: Failure): Problem {
  return { error: message, code, advice };
}
