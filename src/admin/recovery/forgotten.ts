// Finds the records of the reassignments and tiered topics that a rebuilt quorum has forgotten.

import { nameOf, type TopicPartition } from "../../core/base/topic-partition.ts";
import { Apis } from "../../core/protocol/apis.ts";
import { ErrorCode } from "../../core/protocol/errors.ts";
import { NoResponseFailure } from "../../runtime/failure.ts";
import type { Admin } from "../admin.ts";
import type { BrokerHealth, HealthReports } from "../broker-health.ts";
import type { PartitionReport, RecoveryReport, ReplicaEvidence } from "../reports.ts";
import { type PartitionEvidence, UNKNOWN } from "./replica-evidence.ts";

type UnassignedLog = BrokerHealth["unassigned"][number] & { readonly broker: number };

/** Timeout for a broker that searches the remote store, in ms. It gives up after 5 s. */
const SEARCH_TIMEOUT_MS = 10_000;

function unassignedIn(reports: HealthReports): UnassignedLog[] {
  return [...reports].flatMap(([broker, health]) =>
    typeof health === "number" ? [] : health.unassigned.map((log) => ({ ...log, broker })),
  );
}

/** Adds the brokers that have the log of a leaderless partition without being its replicas, or that may have it. */
export function withUnassigned(evidence: PartitionEvidence, reports: HealthReports): PartitionEvidence {
  const { leader, replicas } = evidence;
  if (leader !== null) return evidence;
  const base = { isEligible: false, isUnassigned: true, ...UNKNOWN } as const;
  const silent = [...new Set(replicas.flatMap(({ movedTo = [] }) => movedTo))]
    .filter((broker) => !reports.has(broker))
    .map((broker): ReplicaEvidence => ({ ...base, broker, state: "no response" }));
  const found = unassignedIn(reports)
    .filter((log) => nameOf(log) === nameOf(evidence))
    .map(({ broker, logStartOffset: start, logEndOffset: end, lastEpoch, highWatermark }): ReplicaEvidence => {
      return { ...base, broker, state: "intact", start, end, lastEpoch, highWatermark };
    });
  const others = [...found, ...silent].filter((each) => replicas.every(({ broker }) => broker !== each.broker));
  return { ...evidence, replicas: [...replicas, ...others] };
}

/** Returns the records of unassigned logs that the leaders of these partitions lack. */
export async function findUnassignedRecords(
  admin: Admin,
  partitions: readonly (PartitionReport & TopicPartition)[],
  reports: HealthReports,
): Promise<NonNullable<RecoveryReport["unassigned"]>> {
  const leaders = new Map(partitions.map((each) => [nameOf(each), each.leader]));
  const found = unassignedIn(reports).map(async (log) => {
    const { topic, partition, broker, path, lastEpoch: leaderEpoch, logStartOffset, logEndOffset: to } = log;
    const leader = leaders.get(nameOf(log)) ?? null;
    if (leader === null || !reports.has(leader) || logStartOffset === to) return [];
    const request = { topics: [{ topic, partitions: [{ partition, leaderEpoch }] }] };
    const { topics } = await (await admin.broker(leader)).call(Apis.OffsetForLeaderEpoch, request);
    const [{ errorCode, endOffset }] = topics[0].partitions;
    // Without the leader's answer, all records count as missing.
    const from = Math.max(logStartOffset, errorCode === ErrorCode.NONE ? endOffset : 0);
    return from < to ? [{ topic, partition, broker, path, from, to }] : [];
  });
  return (await Promise.all(found)).flat();
}

/** Returns the remote records of topics that the metadata lacks, as the first responding broker sees them. */
export async function findForgottenTopics(admin: Admin, reports: HealthReports): Promise<BrokerHealth["forgotten"]> {
  for (const [broker, health] of reports) {
    if (typeof health === "number") continue;
    try {
      const request = { topics: [], includeHealth: true, includeForgotten: true };
      const link = await admin.broker(broker);
      return (await link.call(Apis.DescribeLogDirs, request, SEARCH_TIMEOUT_MS)).health?.forgotten ?? [];
    } catch (error) {
      if (!(error instanceof NoResponseFailure)) throw error;
    }
  }
  return [];
}
