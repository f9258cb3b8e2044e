// Finds out before `consume` prints anything whether it can read what was asked for.

import type { Admin } from "../admin/admin.ts";
import { committedEnds } from "../admin/records/committed-ends.ts";
import { requireTopic } from "../admin/records/record-reader.ts";
import type { RecordSource } from "../admin/records/record-source.ts";
import type { ReplicaReads } from "../admin/records/replica-reads.ts";
import { heldPartitions, openTransactionNotes, searchBounds } from "../admin/search/search-records.ts";
import { Failure } from "../runtime/failure.ts";

/** Throws a `Failure` if the topic lacks one of the partitions. */
export async function requirePartitions(
  admin: RecordSource,
  topic: string,
  partitions: readonly number[],
): Promise<void> {
  const count = (await requireTopic(admin, topic)).partitions.length;
  const missing = partitions.filter((each) => each >= count);
  if (missing.length > 0)
    throw new Failure(`Topic ${topic} has no partition ${missing.join(" or ")}; its last partition is ${count - 1}.`);
}

/** Throws a `Failure` if a read from `offset` would begin elsewhere, because the log does not reach it. */
export async function requireOffset(
  source: ReplicaReads,
  topic: string,
  partition: number,
  offset: number,
): Promise<void> {
  const { next, ends } = await searchBounds(source, topic, { partitions: [partition] });
  const [start, end] = [next.get(partition) as number, ends.get(partition) as number];
  if (offset < start)
    throw new Failure(
      `--offset ${offset}: the records of ${topic}-${partition} before offset ${start} were deleted.`,
      "To read those that are left, use --from-beginning.",
    );
  if (offset > end && source.incomplete.length === 0)
    throw new Failure(
      `--offset ${offset}: the next offset of ${topic}-${partition} is only ${end}.`,
      "To wait for new records, leave out --offset.",
    );
}

/**
 * Returns a sentence for each partition in which an open transaction hides records. First waits for transactions that
 * their producers have ended, unless a partition is read from a replica, which gets no markers.
 */
export async function settledTransactionNotes(
  admin: Admin,
  source: RecordSource & Partial<Pick<ReplicaReads, "incomplete">>,
  topic: string,
  partitions: readonly number[] | null,
): Promise<string[]> {
  const held = await heldPartitions(source, topic, partitions);
  if (held.length === 0) return [];
  if (!source.incomplete?.length) await committedEnds(admin, held);
  return openTransactionNotes(
    source,
    topic,
    held.map(({ partition }) => partition),
  );
}
