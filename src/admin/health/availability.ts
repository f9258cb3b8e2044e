// Counts the partitions that clients can read and write. The metadata alone does not show that, because it changes
// only after a failure has been noticed, and not at all without a controller.

import { nameOf } from "../../core/base/topic-partition.ts";
import { GROUP_COORDINATOR, isInternalTopic } from "../../core/metadata/coordinator-types.ts";
import { Apis } from "../../core/protocol/apis.ts";
import type { PartitionFacts } from "../../core/server/health/cluster-findings.ts";
import { Failure } from "../../runtime/failure.ts";
import type { Admin } from "../admin.ts";
import type { Availability, PartitionCounts } from "../reports.ts";

/** Maximum number of brokers that are asked for the metadata of all topics. */
const MAX_ASKED_BROKERS = 5;
const TIMEOUT_MS = 3_000;

type Verdict = keyof PartitionCounts;

export interface AvailabilityFacts {
  readonly partitions: readonly PartitionFacts[];
  readonly underMinIsr: readonly string[];
  readonly hasController: boolean;
  /** Ids of the brokers that have just responded. */
  readonly responding: ReadonlySet<number>;
}

export async function fetchAvailability(admin: Admin, facts: AvailabilityFacts): Promise<Availability> {
  const { partitions, hasController, responding } = facts;
  const underMinIsr = new Set(facts.underMinIsr);
  const responds = (id: number): boolean => responding.has(id);
  const served = hasController ? null : await fetchServedPartitions(admin, [...responding]);
  const reading = (each: PartitionFacts): Verdict => {
    const { leader, isr } = each;
    if (served !== null) {
      const candidates = isr.filter(responds);
      if (candidates.some((id) => served.get(id)?.has(nameOf(each)))) return "working";
      return candidates.every((id) => served.has(id)) ? "failing" : "unknown";
    }
    if (leader === null || !isr.some(responds)) return "failing";
    // The controller may be about to replace a silent leader, or may still reach it.
    return responds(leader) ? "working" : "unknown";
  };
  const writing = (each: PartitionFacts): Verdict => {
    const ofReading = reading(each);
    if (ofReading === "failing" || underMinIsr.has(nameOf(each))) return "failing";
    if (each.isr.every(responds)) return ofReading;
    // The leader waits for a silent replica until a controller removes that replica from the ISR.
    return hasController ? "unknown" : "failing";
  };
  const ofUsers = partitions.filter(({ topic }) => !isInternalTopic(topic));
  const ofGroups = partitions.filter(({ topic }) => topic === GROUP_COORDINATOR.topic);
  return { read: count(ofUsers, reading), write: count(ofUsers, writing), commit: count(ofGroups, writing) };
}

function count(partitions: readonly PartitionFacts[], judge: (partition: PartitionFacts) => Verdict): PartitionCounts {
  const counts = { working: 0, failing: 0, unknown: 0 };
  for (const each of partitions) counts[judge(each)]++;
  return counts;
}

/**
 * Returns the names of the partitions for which each broker names itself as the leader. Without a controller, only the
 * broker itself knows whether it has stepped down, or serves reads in place of a dead leader.
 */
async function fetchServedPartitions(admin: Admin, brokers: readonly number[]): Promise<Map<number, Set<string>>> {
  const served = new Map<number, Set<string>>();
  const ask = async (id: number): Promise<void> => {
    try {
      const request = { topics: null, allowAutoTopicCreation: false };
      const { topics } = await (await admin.broker(id)).call(Apis.Metadata, request, TIMEOUT_MS);
      const names = topics.flatMap(({ name, partitions }) =>
        partitions
          .filter(({ leaderId }) => leaderId === id)
          .map(({ partitionIndex }) => nameOf({ topic: name ?? "", partition: partitionIndex })),
      );
      served.set(id, new Set(names));
    } catch (error) {
      // This broker's partitions count as unknown.
      if (!(error instanceof Failure)) throw error;
    }
  };
  await Promise.all(brokers.slice(0, MAX_ASKED_BROKERS).map(ask));
  return served;
}
