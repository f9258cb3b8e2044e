import { nameOf } from "../../core/base/topic-partition.ts";
import { HOW_TO_LIFT } from "../../core/metadata/protection.ts";
import { Apis } from "../../core/protocol/apis.ts";
import { ErrorCode } from "../../core/protocol/errors.ts";
import { Failure } from "../../runtime/failure.ts";
import { onTopic } from "../access/rights.ts";
import { type Admin, throwIfError } from "../admin.ts";
import type { RecordDeletion } from "../reports.ts";
import { protectedTopics } from "../topics/protection.ts";
import { topicConfigs } from "../topics/topic-configs.ts";
import { describeTopics } from "../topics/topics.ts";
import { EARLIEST, LATEST, offsetsAt } from "./partition-offsets.ts";

const RESPONSE_TIMEOUT_MS = 30_000;

/**
 * The records to delete: all records, those before an offset, or those before a timestamp (in ms
 * since 1970).
 */
export type DeletionTarget =
  | { readonly kind: "all" }
  | { readonly kind: "offset"; readonly offset: number }
  | { readonly kind: "time"; readonly ms: number };

/**
 * Returns the records that a deletion would remove from each partition. Omits unaffected
 * partitions. If `partitions` is null, all partitions are checked.
 */
export async function planDeletion(
  admin: Admin,
  topic: string,
  partitions: readonly number[] | null,
  target: DeletionTarget,
): Promise<RecordDeletion[]> {
  const [described] = await describeTopics(admin, [topic]);
  const existing = described.partitions.map(({ partition }) => partition);
  const unknown = partitions?.find((each) => !existing.includes(each));
  if (unknown !== undefined)
    throw new Failure(`Topic ${topic} has no partition ${unknown}; its last partition is ${existing.length - 1}.`);
  const topicPartitions = (partitions ?? existing).map((partition) => ({ topic, partition }));
  const [starts, ends, atTime] = await Promise.all([
    offsetsAt(admin, topicPartitions, EARLIEST),
    offsetsAt(admin, topicPartitions, LATEST),
    target.kind === "time" ? offsetsAt(admin, topicPartitions, target.ms) : null,
  ]);
  return topicPartitions.flatMap((topicPartition) => {
    const name = nameOf(topicPartition);
    const start = starts.get(name) as number;
    const end = ends.get(name) as number;
    let before = end;
    if (target.kind === "offset") before = Math.min(target.offset, end);
    // If no record has this timestamp or a later one, all records are deleted, so `before` remains
    // the log end offset.
    else if (atTime !== null && (atTime.get(name) as number) >= 0) before = atTime.get(name) as number;
    return before > start ? [{ ...topicPartition, start, before }] : [];
  });
}

/** Deletes the records below `before` in each partition, on all replicas. */
export async function deleteRecords(admin: Admin, deletions: readonly RecordDeletion[]): Promise<void> {
  const byTopic = new Map(
    (await describeTopics(admin, [...new Set(deletions.map(({ topic }) => topic))])).map((each) => [each.name, each]),
  );
  const byLeader = new Map<number, RecordDeletion[]>();
  for (const each of deletions) {
    const leader = byTopic.get(each.topic)?.partitions.find(({ partition }) => partition === each.partition)?.leader;
    if (leader === null || leader === undefined)
      throw new Failure(`${nameOf(each)} has no leader, so its records cannot be deleted.`);
    byLeader.set(leader, [...(byLeader.get(leader) ?? []), each]);
  }
  for (const [leader, leaderDeletions] of byLeader) {
    const link = await admin.broker(leader);
    const topics = [...new Set(leaderDeletions.map(({ topic }) => topic))].map((name) => ({
      name,
      partitions: leaderDeletions
        .filter(({ topic }) => topic === name)
        .map(({ partition, before }) => ({ partitionIndex: partition, offset: before })),
    }));
    const response = await link.call(
      Apis.DeleteRecords,
      { topics, timeoutMs: RESPONSE_TIMEOUT_MS },
      RESPONSE_TIMEOUT_MS,
    );
    for (const { name, partitions } of response.topics)
      for (const { partitionIndex, errorCode } of partitions) {
        throwIfError(
          errorCode,
          errorCode === ErrorCode.POLICY_VIOLATION ? await violatedPolicy(admin, name) : null,
          `Could not delete records from ${name}-${partitionIndex}`,
          onTopic("delete", name),
        );
      }
  }
}

/** Returns why a topic's records must not be deleted. The response has no message. Null if the configs do not tell. */
async function violatedPolicy(admin: Admin, topic: string): Promise<string | null> {
  if ((await protectedTopics(admin, [topic])).length > 0) return `Topic ${topic} is protected. ${HOW_TO_LIFT}`;
  if ((await topicConfigs(admin, [topic], "cleanup.policy")).get(topic) !== "compact") return null;
  return `Topic ${topic} has cleanup.policy=compact. Write a tombstone for each key instead, or add delete to that config.`;
}
