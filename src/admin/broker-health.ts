import { offsetsText } from "../core/base/offset-ranges.ts";
import { groupPartitionsByTopic, type TopicPartition } from "../core/base/topic-partition.ts";
import { Apis } from "../core/protocol/apis.ts";
import type { DescribeLogDirsResponse } from "../core/protocol/messages/35-describe-log-dirs.ts";
import { type Finding, finding } from "../core/server/health/findings.ts";
import { COPY_KINDS, type CopyKind, type RetainedCopy, summaryOf } from "../core/storage/retained/retained-copy.ts";
import { Failure } from "../runtime/failure.ts";
import type { Admin } from "./admin.ts";
import type { ClusterStatus, ReplicaEvidence } from "./reports.ts";

export type BrokerHealth = NonNullable<DescribeLogDirsResponse["health"]>;
export type ReplicaHealth = BrokerHealth["replicas"][number];

/**
 * The reports of the brokers that responded, by id. A number is the error code of a broker that sent
 * no report. It is 0 for Apache Kafka, which does not know the request's tag.
 */
export type HealthReports = ReadonlyMap<number, BrokerHealth | number>;

export type DamageSummary = Pick<ClusterStatus, "damaged" | "repairs" | "setAside">;

const TIMEOUT_MS = 3_000;

/**
 * Asks brokers for their damaged replicas, repairs and set-aside data, and for the state of their
 * replicas of `partitions`.
 */
export async function fetchHealth(
  admin: Admin,
  brokers: readonly number[],
  partitions: readonly TopicPartition[],
  timeoutMs = TIMEOUT_MS,
  extras: { readonly includeRemote?: boolean; readonly includeCopies?: boolean } = {},
): Promise<HealthReports> {
  const topics = [...groupPartitionsByTopic(partitions)].map(([topic, indexes]) => ({ topic, partitions: indexes }));
  const ask = async (id: number): Promise<[number, BrokerHealth | number][]> => {
    try {
      const link = await admin.broker(id);
      if (link.versionOf(Apis.DescribeLogDirs) === null) return [[id, 0]];
      const { health, errorCode } = await link.call(
        Apis.DescribeLogDirs,
        { topics, includeHealth: true, ...extras },
        timeoutMs,
      );
      return [[id, health ?? errorCode]];
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      return [];
    }
  };
  return new Map((await Promise.all([...brokers].sort((a, b) => a - b).map(ask))).flat());
}

/** Returns the copies in a report. A kind that only a later release knows counts as set aside. */
export function copiesIn({ setAside }: BrokerHealth): (RetainedCopy & { readonly untilMs: number })[] {
  return setAside.map((copy) => ({
    ...copy,
    kind: Object.hasOwn(COPY_KINDS, copy.kind) ? (copy.kind as CopyKind) : "set-aside",
  }));
}

export function summarizeDamage(reports: HealthReports, listsCutTails = false): DamageSummary {
  const known = [...reports].flatMap(([broker, health]) => (typeof health === "number" ? [] : [{ broker, health }]));
  return {
    damaged: known
      .flatMap(({ broker, health }) =>
        health.replicas
          .filter(({ damage, holes }) => damage !== null || holes.length > 0)
          .map((each) => ({
            topic: each.topic,
            partition: each.partition,
            broker,
            detail: damageText(damageOf(each)),
          })),
      )
      .sort((a, b) => (a.topic === b.topic ? a.partition - b.partition : a.topic < b.topic ? -1 : 1)),
    repairs: known
      .map(({ broker, health }) => ({
        broker,
        ranges: health.holesRepaired,
        logs: health.logsRefetched,
        indexes: health.indexesRebuilt,
        recent: health.recentRepairs,
      }))
      .filter(({ ranges, logs, indexes, recent }) => ranges + logs + indexes + recent.length > 0),
    setAside: known.flatMap(({ broker, health }) =>
      copiesIn(health)
        .filter(({ kind }) => listsCutTails || kind !== "cut-tail")
        .map((each) => ({ broker, ...summaryOf(each) })),
    ),
  };
}

function hasKafka(reports: HealthReports): boolean {
  return [...reports.values()].includes(0);
}

/** Returns a warning if Holdfast's brokers wait for fsync, but share their cluster with Apache Kafka's, which never do. */
export function mixedDurabilityFindings(reports: HealthReports): Finding[] {
  const syncs = [...reports.values()].flatMap((each) => (typeof each === "number" ? [] : each.state?.acksAfterSync));
  if (!hasKafka(reports) || !syncs.includes(true) || syncs.includes(false)) return [];
  const message =
    "Some brokers run Apache Kafka, which acknowledges records before they are on disk. Until all run Holdfast, this cluster can lose records if its machines lose power together.";
  return [finding("not-durable", null, message)];
}

export function summarizeDisks(
  reports: HealthReports,
): Pick<ClusterStatus, "fullDisks" | "kept" | "wrongClocks" | "isRetentionHeld" | "ackAfter" | "backupAgeMs"> {
  const states = [...reports].flatMap(([broker, health]) =>
    typeof health === "number" || health.state === null ? [] : [{ broker, ...health.state }],
  );
  const backupAges = states.map(({ backupAgeMs }) => backupAgeMs).filter((ms) => ms >= 0);
  const ackAfter = states.every(({ acksAfterSync }) => acksAfterSync) && !hasKafka(reports) ? "fsync" : "write";
  return {
    fullDisks: states.flatMap(({ broker, fullDirectories }) => fullDirectories.map((path) => ({ broker, path }))),
    kept: [...reports].flatMap(([broker, health]) =>
      typeof health === "number" || health.keptBytes === 0 ? [] : { broker, bytes: health.keptBytes },
    ),
    wrongClocks: [...reports].flatMap(([id, health]) =>
      typeof health === "number" || health.isClockTrusted ? [] : id,
    ),
    isRetentionHeld: states.some(({ isRetentionHeld }) => isRetentionHeld),
    backupAgeMs: backupAges.length === 0 ? null : Math.min(...backupAges),
    ackAfter: states.length === 0 ? null : ackAfter,
  };
}

/** Returns whether a broker reports topics that this user may not describe. */
export function hidesTopics(reports: HealthReports): boolean {
  return [...reports.values()].some((health) => typeof health !== "number" && health.state?.hidesTopics === true);
}

type Damage = Pick<ReplicaEvidence, "damage" | "holes">;

export function damageOf({ damage, holes }: ReplicaHealth): Damage {
  return { damage: damage && { from: damage.offset, to: damage.expectedEnd, detail: damage.detail }, holes };
}

const MAX_LISTED_HOLES = 3;

/** Describes a replica's damage in one line. */
export function damageText({ damage, holes }: Damage): string {
  const parts = holes.slice(0, MAX_LISTED_HOLES).map((hole) => `${offsetsText([hole])}: ${hole.detail}`);
  if (holes.length > MAX_LISTED_HOLES) parts.push(`${holes.length - MAX_LISTED_HOLES} more ranges`);
  if (damage !== null) parts.push(`from offset ${damage.from} on: ${damage.detail}`);
  return parts.join("; ");
}
