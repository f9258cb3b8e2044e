import type { Admin } from "../../admin/admin.js";
import { logOffsets } from "../../admin/records/partition-offsets.js";
import { describeTopics } from "../../admin/topics/topics.js";
import { nameOf } from "../../core/base/topic-partition.js";
import type { TopicEndOffsets } from "../shapes.js";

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
