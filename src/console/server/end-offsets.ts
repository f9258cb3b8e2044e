import type { Admin } from "../../admin/admin.ts";
import { logOffsets } from "../../admin/records/partition-offsets.ts";
import { describeTopics } from "../../admin/topics/topics.ts";
import { nameOf } from "../../core/base/topic-partition.ts";
import type { TopicEndOffsets } from "../shapes.ts";

/**
 * Returns the sum of the end offsets of each topic's partitions, and the number of partitions in
 * the sum. Rates are computed from two such sums.
 */
export async function sumEndOffsetsByTopic(admin: Admin): Promise<TopicEndOffsets[]> {
  const topics = await describeTopics(admin, null);
  const places = topics.flatMap(({ name, partitions }) => partitions.map((each) => ({ ...each, topic: name })));
  const offsets = await logOffsets(admin, places);
  return topics.map(({ name, isInternal, partitions }) => {
    let ends = 0;
    let counted = 0;
    for (const { partition } of partitions) {
      const end = offsets.get(nameOf({ topic: name, partition }))?.end;
      if (end === undefined) continue;
      ends += end;
      counted++;
    }
    return { name, isInternal, ends, counted };
  });
}
