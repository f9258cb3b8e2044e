import type { Admin } from "../../admin/admin.js";
import { configEntries } from "../../admin/configs.js";
import { Failure } from "../../admin/failure.js";
import { describeLogDirectories } from "../../admin/log-directories.js";
import { logOffsets } from "../../admin/partition-offsets.js";
import { fetchAllEligibleReplicas } from "../../admin/replica-state.js";
import { describeTopics } from "../../admin/topics.js";
import { nameOf } from "../../core/base/topic-partition.js";
import type { TopicDetail } from "../shapes.js";

/** Returns a topic with the offsets and size of each partition. Unknown values are −1. */
export async function fetchTopicDetail(admin: Admin, name: string): Promise<TopicDetail> {
  const [[topic], configs] = await Promise.all([
    describeTopics(admin, [name]),
    configEntries(admin, { type: "topic", name }, null, true),
  ]);
  const places = topic.partitions.map((each) => ({ ...each, topic: name }));
  const brokers = [...new Set(topic.partitions.map(({ leader }) => leader))].filter((id) => id !== null);
  const [offsets, elrs, ...sizes] = await Promise.all([
    logOffsets(admin, places),
    fetchAllEligibleReplicas(admin, name),
    ...brokers.map((id) => fetchPartitionSizes(admin, id, name)),
  ]);
  const byBroker = new Map(brokers.map((id, index) => [id, sizes[index]]));
  const partitions = topic.partitions.map((each) => {
    const { start, end } = offsets.get(nameOf({ topic: name, partition: each.partition })) ?? { start: -1, end: -1 };
    const bytes = (each.leader === null ? undefined : byBroker.get(each.leader)?.get(each.partition)) ?? -1;
    return { ...each, start, end, bytes, elr: elrs.get(each.partition) ?? [] };
  });
  return { ...topic, partitions, configs };
}

/** Returns the size in bytes of each of the topic's partitions on `broker`. */
async function fetchPartitionSizes(admin: Admin, broker: number, topic: string): Promise<Map<number, number>> {
  const found = new Map<number, number>();
  try {
    for (const { logs } of await describeLogDirectories(await admin.broker(broker)))
      for (const { topic: name, partition, bytes, isFuture } of logs)
        if (name === topic && !isFuture) found.set(partition, bytes);
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
  }
  return found;
}
