import { checkedBatches } from "../admin/backup/batches.ts";
import type { Cut } from "../admin/backup/cut.ts";
import { keyOf, type Manifest, type SavedLog, sizeOf } from "../admin/backup/manifest.ts";
import { nameOf } from "../core/base/topic-partition.ts";
import { SHARE_COORDINATOR } from "../core/metadata/coordinator-types.ts";
import { ConfigResource, type MetadataImage } from "../core/metadata/image.ts";
import { hasClusterHold } from "../core/metadata/retention-hold.ts";
import { baseOffset, maxTimestamp } from "../core/protocol/records/batch.ts";
import { loadDigest } from "../runtime/codecs/digest.ts";
import { Failure } from "../runtime/failure.ts";
import type { Repository } from "./repository.ts";

export interface EarlyDeletion {
  readonly what: string;
  /** Time at which the records would have expired, in ms since 1970; infinity for never. */
  readonly until: number;
}

/**
 * Returns the records of a backup that the cluster has deleted since, although the limits at the time of that backup
 * would have kept them. A switch to compaction counts at once, because the cleaner may run only after the next backup.
 * `logs` are those of the new backup, in the order of the cut's, and then the offline ones.
 */
export async function findEarlyDeletions(
  repository: Repository,
  older: Manifest & { readonly image: MetadataImage | null },
  cut: Cut,
  logs: readonly SavedLog[],
): Promise<EarlyDeletion[]> {
  const current = new Map(
    logs.map((log, at) => [keyOf(log), { ...log, first: cut.logs.at(at)?.logStartOffset ?? log.start }]),
  );
  const found: EarlyDeletion[] = [];
  for (const log of older.logs) {
    const now = current.get(keyOf(log));
    const isNewlyCompacted =
      now !== undefined &&
      older.image !== null &&
      !isCompacted(older.image, log.topic) &&
      isCompacted(cut.image, log.topic);
    const to = isNewlyCompacted ? log.end : Math.min(now?.first ?? log.end, log.end);
    const retention = log.retention ?? now?.retention;
    if (to <= log.start || retention === undefined || (now !== undefined && isPurgedRoutinely(log.topic))) continue;
    const part = isNewlyCompacted ? "before its compaction" : `from offset ${log.start} to ${to - 1}`;
    const what = now === undefined ? `the topic ${log.topic}` : `${nameOf(log)} ${part}`;
    // Nothing expires during a hold, however old or large the log is.
    if (log.retention?.isHeld && hasClusterHold(cut.image)) {
      found.push({ what, until: Number.POSITIVE_INFINITY });
      continue;
    }
    const deleted = await deletedPart(repository, log, to);
    if (now !== undefined && !isNewlyCompacted && retention.bytes >= 0) {
      const size = sizeOf(now.chunks) - (now.chunks[0]?.sha256 === deleted.sha256 ? deleted.bytes : 0);
      // Retention leaves at least `retention.bytes`. The size is unknown if the backup lacks remote records.
      if (size >= retention.bytes || now.start > now.first) continue;
    }
    const until = retention.ms < 0 ? Number.POSITIVE_INFINITY : (deleted.newestMs ?? older.takenAt) + retention.ms;
    if (until > cut.earliestMs) found.push({ what, until });
  }
  return found;
}

/** A default in the brokers' files is not known here. */
export function isCompacted({ configs }: MetadataImage, topic: string): boolean {
  const policy =
    configs.of(ConfigResource.topic, topic).get("cleanup.policy") ??
    configs.of(ConfigResource.broker, "").get("log.cleanup.policy");
  return policy?.includes("compact") === true;
}

/** Kafka Streams and the share coordinator delete the records that they have processed. */
export function isPurgedRoutinely(topic: string): boolean {
  return topic.endsWith("-repartition") || topic === SHARE_COORDINATOR.topic;
}

/** Describes the batches below `offset` in the last object that has any. `newestMs` is null if it cannot be read. */
async function deletedPart(
  repository: Repository,
  log: SavedLog,
  offset: number,
): Promise<{ sha256: string; bytes: number; newestMs: number | null }> {
  const chunk = log.chunks.find(({ end }) => end >= offset) ?? log.chunks.at(-1);
  const part = { sha256: chunk?.sha256 ?? "", bytes: 0, newestMs: Number.NEGATIVE_INFINITY };
  if (chunk === undefined) return part;
  try {
    for (const batch of checkedBatches(await repository.read(chunk, nameOf(log)), loadDigest(), nameOf(log))) {
      if (baseOffset(batch, 0) >= offset) break;
      part.bytes += batch.length;
      part.newestMs = Math.max(part.newestMs, maxTimestamp(batch, 0));
    }
    return part;
  } catch (error) {
    // Damage to an old backup must not prevent a new one.
    if (error instanceof Failure) return { ...part, newestMs: null };
    throw error;
  }
}
