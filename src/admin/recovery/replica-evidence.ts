import { subtractRanges } from "../../core/base/offset-ranges.ts";
import { nameOf, type TopicPartition } from "../../core/base/topic-partition.ts";
import { rankedEpoch } from "../../core/metadata/election-verdict.ts";
import { Failure } from "../../runtime/failure.ts";
import type { Admin } from "../admin.ts";
import { damageOf, fetchHealth, type HealthReports, type ReplicaHealth } from "../broker-health.ts";
import type { OffsetRange, PartitionRecovery, PartitionReport, RemoteEvidence, ReplicaEvidence } from "../reports.ts";
import { fetchAllEligibleReplicas, fetchReplicaEndOffset } from "../topics/replica-state.ts";

export type PartitionEvidence = Pick<PartitionRecovery, "topic" | "partition" | "leader" | "replicas" | "remote">;

/** Timeout for brokers that look in the remote store, in ms. They give up after 20 s. */
const REMOTE_TIMEOUT_MS = 25_000;

export const UNKNOWN = {
  start: null,
  end: null,
  lastEpoch: null,
  highWatermark: null,
  damage: null,
  holes: [],
} as const;

/** Asks the brokers what each replica of the partitions contains, and by default what the remote store does. */
export async function fetchEvidence(
  admin: Admin,
  partitions: readonly (PartitionReport & TopicPartition)[],
  includesRemote = true,
): Promise<PartitionEvidence[]> {
  const reports = await fetchHealth(admin, [...new Set(partitions.flatMap(({ replicas }) => replicas))], partitions);
  const reported = new Map<string, ReplicaHealth>();
  for (const [broker, health] of reports)
    if (typeof health !== "number") for (const each of health.replicas) reported.set(`${broker} ${nameOf(each)}`, each);
  const remotes = includesRemote ? await fetchRemotes(admin, reports, partitions) : null;
  const elrs = new Map<string, Map<number, readonly number[]>>();
  for (const { topic } of partitions)
    if (!elrs.has(topic)) elrs.set(topic, await fetchAllEligibleReplicas(admin, topic));
  return Promise.all(
    partitions.map(async (place): Promise<PartitionEvidence> => {
      const { topic, partition, leader, isr, offlineReplicas } = place;
      const eligible = [...isr, ...(elrs.get(topic)?.get(partition) ?? [])];
      const replicas = place.replicas.map(async (broker): Promise<ReplicaEvidence> => {
        const base = { broker, state: "no response", isEligible: eligible.includes(broker), ...UNKNOWN } as const;
        if (!reports.has(broker)) return base;
        const found = reported.get(`${broker} ${nameOf(place)}`);
        if (found === undefined ? offlineReplicas.includes(broker) : found.isOffline)
          return { ...base, state: "offline" };
        if (found === undefined) return { ...base, state: "unknown", end: await fetchEnd(admin, broker, place) };
        const { logStartOffset: start, logEndOffset: end, lastEpoch, highWatermark } = found;
        const move = found.movedTo.length > 0 && { movedTo: found.movedTo };
        const log = { start, end, lastEpoch, highWatermark, ...damageOf(found) };
        const election = leader === null && { candidacy: candidacyOf(found, place.leaderEpoch) };
        return { ...base, state: stateOf(found), ...log, ...move, ...election };
      });
      const remote = remotes?.get(nameOf(place));
      return { topic, partition, leader, replicas: await Promise.all(replicas), ...(remote && { remote }) };
    }),
  );
}

/** Returns what the store has of each tiered partition, by its name. Only brokers that have just responded are asked. */
async function fetchRemotes(
  admin: Admin,
  reports: HealthReports,
  partitions: readonly TopicPartition[],
): Promise<Map<string, RemoteEvidence>> {
  const brokers = [...reports].flatMap(([broker, health]) => (typeof health === "number" ? [] : broker));
  const remotes = new Map<string, RemoteEvidence>();
  for (const health of (
    await fetchHealth(admin, brokers, partitions, REMOTE_TIMEOUT_MS, { includeRemote: true })
  ).values()) {
    for (const { remote, ...name } of typeof health === "number" ? [] : health.replicas) {
      const known = remotes.get(nameOf(name));
      if (
        remote !== null &&
        (known?.problem !== null || (remote.lastEpoch - known.lastEpoch || remote.to - known.to) > 0)
      )
        remotes.set(nameOf(name), remote);
    }
  }
  return remotes;
}

/** A broker reports no role while its own metadata still shows a leader. */
function candidacyOf(found: ReplicaHealth, leaderEpoch: number): ReplicaEvidence["candidacy"] {
  const { candidacy, lastEpoch, damage } = found;
  const role = candidacy?.role;
  return {
    role: role === "eligible" || role === "former" ? role : "outsider",
    lastEpoch: leaderEpoch < 0 ? lastEpoch : rankedEpoch(lastEpoch, leaderEpoch),
    lostEndOffset: candidacy?.lostEndOffset ?? damage?.expectedEnd ?? -1,
  };
}

function stateOf({ damage, holes, isUnverified }: ReplicaHealth): ReplicaEvidence["state"] {
  if (damage !== null) return "damaged";
  if (holes.length > 0) return "holes";
  return isUnverified ? "unverified" : "intact";
}

/** Returns the log end offset of a broker's replica, or null if the broker does not report it. */
async function fetchEnd(admin: Admin, broker: number, { topic, partition }: TopicPartition): Promise<number | null> {
  try {
    return await fetchReplicaEndOffset(await admin.broker(broker), topic, partition);
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    return null;
  }
}

/** Returns whether the replica's broker responds and can use its log. */
export function isAvailable({ state }: ReplicaEvidence): boolean {
  return state !== "no response" && state !== "offline";
}

/** Returns the offset up to which a replica's log can be trusted; −1 if unknown. */
export function trustedEnd({ end, damage }: ReplicaEvidence): number {
  return end === null ? -1 : Math.min(end, damage?.from ?? end);
}

/** Returns the parts of the leader's holes that no responding replica can fill. */
export function unreadableRanges(leader: ReplicaEvidence, replicas: readonly ReplicaEvidence[]): OffsetRange[] {
  const readable = replicas.flatMap((each) =>
    each.start === null ? [] : subtractRanges([{ from: each.start, to: trustedEnd(each) }], each.holes),
  );
  const unreadable = subtractRanges(leader.holes, readable);
  // A replica may have other records at the same offsets, which only the repair can find out.
  return unreadable.length > 0
    ? unreadable
    : leader.holes.filter((hole) => hole.isIrreparable).map(({ from, to }) => ({ from, to }));
}
