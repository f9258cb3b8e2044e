import type { Admin } from "../../admin/admin.ts";
import type { PlacedRecord } from "../../admin/records/key-placement.ts";
import { timestampCheck } from "../../admin/records/timestamp-check.ts";
import { expectedPartitions } from "../../admin/topics/topic-settings.ts";
import { Failure } from "../../runtime/failure.ts";
import type { ProduceOptions } from "../commands/produce.ts";

const ADVICE = {
  replaced: "Set the topic's message.timestamp.type to CreateTime, or accept the current time with --new-timestamps.",
  expired:
    "Give the topic a longer retention.ms, use --new-timestamps for the current time, or accept the loss with --accept-expiry.",
};

/**
 * Returns a function that throws a `Failure` if a topic would not keep a JSON record's timestamp or partition. It does
 * not create the topic.
 */
export async function importCheck(
  admin: Admin,
  topic: string,
  { keepPartitions, newTimestamps, acceptExpiry }: ProduceOptions,
): Promise<(record: Pick<PlacedRecord, "timestamp" | "partition">) => void> {
  const lossAt = newTimestamps ? null : await timestampCheck(admin, topic);
  const partitions = keepPartitions ? await expectedPartitions(admin, topic) : null;
  return ({ timestamp, partition = 0 }) => {
    if (partitions !== null && partition >= partitions)
      throw new Failure(
        `topic ${topic} has no partition ${partition}; its last partition is ${partitions - 1}.`,
        "Give the topic as many partitions as the source has.",
      );
    const loss = timestamp === undefined ? null : lossAt?.(timestamp);
    if (loss && !(acceptExpiry && loss.kind === "expired")) throw new Failure(loss.message, ADVICE[loss.kind]);
  };
}
