import { createHash } from "node:crypto";
import { isUuid, type Uuid } from "../../core/base/uuid.ts";
import { topicNameError } from "../../core/metadata/topic-names.ts";

/** Size up to which batches are joined into one chunk. */
export const CHUNK_BYTES = 4 * 1024 * 1024;

/** An object in the store, which is named after its SHA-256. */
export interface StoredObject {
  readonly sha256: string;
  readonly bytes: number;
}

/** Consecutive record batches of one partition, unchanged. */
export interface Chunk extends StoredObject {
  /** Offset after the last batch. */
  readonly end: number;
  /** Leader epoch and CRC of the last batch. They show whether the cluster still has the same log. */
  readonly lastEpoch: number;
  readonly lastCrc: number;
  /** Number of offsets since the previous chunk that have no record; absent if there are none. */
  readonly gaps?: number;
  /** Present if compaction has marked a batch with the time at which its tombstones may go. */
  readonly hasHorizon?: true;
  /** In a log's first chunk, an offset below which it has no whole batch. Earlier releases lack this field. */
  readonly start?: number;
}

export interface LogName {
  readonly topic: string;
  readonly topicId: Uuid;
  readonly partition: number;
}

export interface SavedLog extends LogName {
  readonly start: number;
  readonly end: number;
  readonly chunks: readonly Chunk[];
  /** Present if the log was generated from the positions of another Kafka, so that it does not continue an earlier one. */
  readonly isGenerated?: true;
  /** How far the leader had compacted the log when its copy began; absent if not at all, and in earlier releases. */
  readonly compaction?: string;
  /** The leader's limits; −1 for none, and absent in the backups of earlier releases. */
  readonly retention?: { readonly ms: number; readonly bytes: number; readonly isHeld?: true };
}

/** The offsets `[from, to)` of a tiered partition that were only in remote storage, and that a backup lacks. */
export interface MissingRecords {
  readonly topic: string;
  readonly partition: number;
  readonly from: number;
  readonly to: number;
  /** `local-only` if the user chose to leave the records out. */
  readonly reason: "unreadable" | "local-only";
}

/** A backup that has something which the cluster lacks, although no request or retention is known to have deleted it. */
export interface Loss {
  readonly id: number;
  /** The things that the cluster lacks, as a noun phrase. */
  readonly what: string;
}

/** The last backup with records that were deleted earlier than the limits of its time allowed. */
export interface Deletion extends Loss {
  /** Time at which these records would have expired, in ms since 1970; null for never. */
  readonly until: number | null;
}

/** The description of one backup. It lists all its objects, including those it shares with other backups. */
export interface Manifest {
  readonly id: number;
  readonly release: string;
  /** Time of the cut, in ms since 1970. */
  readonly takenAt: number;
  readonly clusterId: string;
  /** Id of a cluster that is restored from this backup. Nodes from different backups reject each other. */
  readonly restoredClusterId: Uuid;
  /** Whether the brokers withheld the users' credentials. */
  readonly lacksUsers: boolean;
  /** The metadata, as a batch of metadata records. */
  readonly metadata: StoredObject;
  readonly logs: readonly SavedLog[];
  /** Whether the metadata has any SCRAM user. Manifests of earlier releases lack this and the following fields. */
  readonly hasUsers?: boolean;
  /** Whether the user chose to leave out remote records, even if there were none. */
  readonly isLocalOnly?: boolean;
  readonly missing?: readonly MissingRecords[];
  /** The losses that this backup or an earlier one found. */
  readonly losses?: readonly Loss[];
  /** The same for deletions, as long as their records would not have expired. */
  readonly deletions?: readonly Deletion[];
  /** Why the backup may lack records or split transactions, as a clause; absent if its cut was complete. */
  readonly flaw?: string;
  /** Present if `holdfast backup run` has made the backup, so that rounds may build on it. */
  readonly isBase?: true;
  /** The highest producer id in any batch that was copied. */
  readonly highestProducerId?: number;
  /** The key of the place's last round before the cut; empty if it had none. Format 1 lacks this field. */
  readonly after?: string;
  /** The position, from 0 to 1, at which the next backup continues to read back the objects that it reuses. */
  readonly readBackTo?: number;
}

export function sha256Of(data: Uint8Array | string): string {
  return createHash("sha256").update(data).digest("hex");
}

/** Returns an id that depends only on `text`. Like Kafka's ids, it does not begin with a dash. */
export function derivedUuid(text: string): Uuid {
  return Buffer.from(`4${sha256Of(text).slice(0, 31)}`, "hex").toString("base64url");
}

/** Returns a key for a partition. A recreated topic has other keys. */
export function keyOf({ topicId, partition }: Pick<SavedLog, "topicId" | "partition">): string {
  return `${topicId}:${partition}`;
}

export function objectsOf({ metadata, logs }: Manifest): StoredObject[] {
  return [metadata, ...logs.flatMap(({ chunks }) => chunks)];
}

/** Returns whether a backup lacks records for the given reason. */
export function lacks({ missing = [] }: Pick<Manifest, "missing">, reason: MissingRecords["reason"]): boolean {
  return missing.some((each) => each.reason === reason);
}

/** Returns why a backup is incomplete, as a clause; null if it is complete. */
export function flawOf(manifest: Pick<Manifest, "missing" | "flaw">): string | null {
  return manifest.flaw ?? (lacks(manifest, "unreadable") ? "remote records could not be read" : null);
}

export function sizeOf(objects: readonly StoredObject[]): number {
  return objects.reduce((sum, { bytes }) => sum + bytes, 0);
}

export function encodeManifest(backup: Manifest): Uint8Array {
  return Buffer.from(`${JSON.stringify({ sha256: sha256Of(JSON.stringify(backup)), backup })}\n`);
}

/** Returns the manifest in `bytes`, or null if it is damaged. */
export function parseManifest(bytes: Uint8Array): Manifest | null {
  try {
    const { sha256, backup } = JSON.parse(new TextDecoder().decode(bytes)) as { sha256: string; backup: Manifest };
    // Hashes and topic names become paths, so a correct checksum is not enough.
    const isValid =
      sha256 === sha256Of(JSON.stringify(backup)) &&
      areCounts(backup.id, backup.takenAt) &&
      isUuid(backup.restoredClusterId) &&
      typeof (backup.after ?? "") === "string" &&
      objectsOf(backup).every(isValidObject) &&
      backup.logs.every(isValidLog) &&
      (backup.missing ?? []).every(({ from, to }) => areCounts(from, to)) &&
      [...(backup.losses ?? []), ...(backup.deletions ?? [])].every(({ id }) => areCounts(id));
    return isValid ? backup : null;
  } catch {
    // The text is not JSON, or lacks a field.
    return null;
  }
}

export function isValidObject({ sha256, bytes }: StoredObject): boolean {
  return /^[0-9a-f]{64}$/.test(sha256) && areCounts(bytes);
}

export function isValidLog({ topic, topicId, partition, start, end }: Omit<SavedLog, "chunks">): boolean {
  const isNamed = typeof topic === "string" && topicNameError(topic) === null && isUuid(topicId);
  return isNamed && areCounts(partition, start, end, end - start);
}

export function areCounts(...values: readonly number[]): boolean {
  return values.every((value) => Number.isSafeInteger(value) && value >= 0);
}
