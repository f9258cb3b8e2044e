import type { Write } from "./final-log.ts";

/** Upper bound for the error of a good clock, plus the difference that brokers ignore, in ms. */
const CLOCK_ERROR_MS = 2000;
/** Time for which a broker that is cut off may still apply a replaced size limit, in ms. */
const OUTDATED_MS = 10_000;
const MIN_LAG = "min.compaction.lag.ms";

/** All reasons for which a promised record may be missing. */
export type Excuse =
  | "deleted by request"
  | "its topic was deleted by request"
  | "older than retention.ms"
  | "beyond retention.bytes"
  | "replaced by a later record with its key"
  | "a tombstone older than delete.retention.ms"
  | "a disk was damaged, and its topic has too few replicas"
  | "the cluster was restored to an earlier snapshot"
  | "not undone, and a fault may have destroyed the kept copies"
  | "restored as aborted, because the undo may not have known its outcome";

/** What the judge knows besides the clients' requests and responses. */
export interface Circumstances {
  /** True time without the skips, in ms since 1970. */
  nowMs(): number;
  skips(): readonly { readonly atMs: number; readonly ms: number }[];
  /** Returns whether a fault has ever been allowed to destroy the node's data. */
  wasDamaged(nodeId: number): boolean;
}

/** A config that a client has requested. It counts at once, because an error does not prove that it had no effect. */
export interface RequestedConfig {
  readonly name: string;
  readonly value: string;
  /** Time after which the request can no longer take effect; infinity if that is unknown. */
  settledMs: number;
  /** Time by which another value had certainly replaced this one; infinity if none has. */
  replacedMs: number;
}

export interface SeenTopic {
  readonly name: string;
  /** The lowest number of replicas that a client has requested for any of its partitions. */
  replicationFactor: number;
  readonly configs: RequestedConfig[];
  readonly partitions: SeenPartition[];
  /** Number of DeleteTopics requests that were not denied. */
  deletions: number;
}

export interface SeenPartition {
  readonly topic: SeenTopic;
  readonly name: string;
  readonly records: SentRecord[];
  /** The record that was acknowledged or read at each offset. */
  readonly placed: Map<number, SentRecord>;
  /** All brokers that a response has named as replicas. */
  readonly replicas: Set<number>;
  /** The DeleteRecords requests that were not denied. */
  deletions: readonly { readonly offset: number }[];
  /** Whether a client has requested an unclean election. */
  acceptsLoss: boolean;
  /** Highest log start offset in a response. */
  start: number;
}

export interface SentRecord extends Write {
  readonly partition: SeenPartition;
  readonly key?: string;
  readonly isTombstone?: boolean;
  readonly timestamp: number;
  /** The record's share of its batch's size. */
  readonly bytes: number;
  /** Offset at which a consumer got the record; null if none has. */
  readOffset: number | null;
  /** Whether it was acknowledged before any request let a single replica commit. */
  wasReplicated: boolean;
}

export function offsetOf({ offset, readOffset }: SentRecord): number | null {
  return offset ?? readOffset;
}

/** Returns whether one disk can be a majority of a partition, or may have committed records alone. */
export function isWeak(topic: SeenTopic): boolean {
  return topic.replicationFactor < 3 || limitsOf(topic, "min.insync.replicas").some(({ limit }) => limit < 2);
}

/** Returns whether the partition may have lost its latest records, and given their offsets to others. */
export function isUnprotected({ topic, replicas }: SeenPartition, { wasDamaged }: Circumstances): boolean {
  return isWeak(topic) && [...replicas].some(wasDamaged);
}

/** Returns why a fault may have destroyed the record; null if none may. A lower minimum ISR takes no promise back. */
export function excuseDamage(record: SentRecord, world: Circumstances): Excuse | null {
  const { partition, wasReplicated, key } = record;
  if (!isUnprotected(partition, world)) return null;
  // Nothing waits for the repair of such a partition before the next disk is damaged.
  const hasOneBadDisk = [...partition.replicas].filter(world.wasDamaged).length === 1;
  const mayBeReplaced =
    policyOf(partition.topic).includes("compact") &&
    recordsAfter(record).some((each) => each.key === key && !each.wasReplicated);
  const mustSurvive = wasReplicated && hasOneBadDisk && !partition.acceptsLoss && !mayBeReplaced;
  return mustSurvive ? null : "a disk was damaged, and its topic has too few replicas";
}

/** Returns why the log may now start after the record; null if it may not. */
export function excuseDeletion(record: SentRecord, offset: number, world: Circumstances): Excuse | null {
  const { partition } = record;
  if (partition.deletions.some((deletion) => offset < deletion.offset)) return "deleted by request";
  if (!policyOf(partition.topic).includes("delete")) return null;
  if (isOlderThan("retention.ms", record, world)) return "older than retention.ms";
  const isBeyond = limitsOf(partition.topic, "retention.bytes").some(({ limit, replacedMs }) => {
    const later = recordsAfter(record).filter(({ timestamp }) => timestamp < replacedMs + OUTDATED_MS);
    return later.reduce((sum, { bytes }) => sum + bytes, 0) >= limit;
  });
  return isBeyond ? "beyond retention.bytes" : null;
}

/** Returns why compaction may have removed the record; null if it may not. `survivor` is the last one left of its key. */
export function excuseCompaction(
  record: SentRecord,
  survivor: SentRecord | undefined,
  world: Circumstances,
): Excuse | null {
  const { topic } = record.partition;
  if (!policyOf(topic).includes("compact")) return null;
  if (limitsOf(topic, MIN_LAG).length > 0 && !isOlderThan(MIN_LAG, record, world)) return null;
  const later = recordsAfter(record).filter(
    ({ key, transaction }) => key === record.key && transaction?.committingAt !== null,
  );
  if (survivor !== undefined && later.includes(survivor)) return "replaced by a later record with its key";
  if (survivor !== undefined && !survivor.isTombstone) return null;
  const hasExpired = (each: SentRecord): boolean =>
    each.isTombstone === true && isOlderThan("delete.retention.ms", each, world);
  if (hasExpired(record)) return "a tombstone older than delete.retention.ms";
  return later.some(hasExpired) ? "replaced by a later record with its key" : null;
}

/** Returns whether compaction may have removed the record, so that it no longer keeps its segment from expiring. */
export function mayExpireEmptied(record: SentRecord, world: Circumstances): boolean {
  const { topic, records } = record.partition;
  if (!policyOf(topic).includes("delete")) return false;
  return records.some((each) => each.key === record.key && excuseCompaction(record, each, world) !== null);
}

/** Returns the records that follow this one in the log, or may do so because their outcome is unknown. */
function recordsAfter(record: SentRecord): SentRecord[] {
  const offset = offsetOf(record) ?? -1;
  return record.partition.records.filter(
    (each) => each !== record && (offsetOf(each) ?? Number.POSITIVE_INFINITY) > offset,
  );
}

function isOlderThan(config: string, { partition, timestamp }: SentRecord, world: Circumstances): boolean {
  const writtenMs = timestamp - CLOCK_ERROR_MS;
  const skippedMs = world.skips().reduce((sum, { atMs, ms }) => sum + (atMs > writtenMs ? ms : 0), 0);
  return limitsOf(partition.topic, config).some(
    ({ limit, replacedMs }) => Math.min(world.nowMs(), replacedMs) + skippedMs - writtenMs > limit,
  );
}

/** Returns the limits that were requested for a topic. The cluster's defaults are longer than any run. */
function limitsOf({ configs }: SeenTopic, config: string): { limit: number; replacedMs: number }[] {
  return configs.flatMap(({ name, value, replacedMs }) =>
    name === config && Number(value) >= 0 ? { limit: Number(value), replacedMs } : [],
  );
}

export function policyOf({ configs }: SeenTopic): string {
  return configs.find(({ name }) => name === "cleanup.policy")?.value ?? "delete";
}
