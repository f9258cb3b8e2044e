import type { Admin } from "../../admin/admin.ts";
import { configEntries } from "../../admin/configs.ts";
import { logOffsets } from "../../admin/records/partition-offsets.ts";
import { fetchEligibleReplicas, fetchReplicaEndOffset } from "../../admin/topics/replica-state.ts";
import { describeTopics } from "../../admin/topics/topics.ts";
import { nameOf } from "../../core/base/topic-partition.ts";
import { Failure, NoResponseFailure } from "../../runtime/failure.ts";
import type { PartitionView } from "../event.ts";

/**
 * Returns the state of a partition as the Kafka protocol reports it. Throws a `Failure` if the
 * partition does not exist or no broker responds.
 */
export async function fetchPartitionView(admin: Admin, topic: string, partition: number): Promise<PartitionView> {
  const [found] = await describeTopics(admin, [topic]);
  const each = found.partitions.find((candidate) => candidate.partition === partition);
  if (each === undefined) throw new Failure(`${topic} has no partition ${partition}.`);
  const [offsets, ends, elr, minInsync] = await Promise.all([
    logOffsets(admin, [{ topic, partition, leader: each.leader }]),
    fetchReplicaEndOffsets(admin, each.replicas, topic, partition),
    fetchEligibleReplicas(admin, topic, partition),
    fetchNumericConfig(admin, topic, "min.insync.replicas"),
  ]);
  const { start = -1, end = -1 } = offsets.get(nameOf({ topic, partition })) ?? {};
  return {
    topic,
    partition,
    leader: each.leader,
    epoch: each.leaderEpoch,
    replicas: each.replicas,
    isr: each.isr,
    elr,
    start,
    highWatermark: end,
    ends,
    minInsync,
  };
}

/** Returns the end offset of each replica that responds. */
async function fetchReplicaEndOffsets(
  admin: Admin,
  replicas: readonly number[],
  topic: string,
  partition: number,
): Promise<Record<string, number>> {
  const ends: Record<string, number> = {};
  await Promise.all(
    replicas.map(async (id) => {
      try {
        const end = await fetchReplicaEndOffset(await admin.broker(id), topic, partition);
        if (end !== null) ends[id] = end;
      } catch (error) {
        if (!(error instanceof Failure)) throw error;
      }
    }),
  );
  return ends;
}

/** Returns the effective value of a numeric topic config, or −1 if it is unknown. */
async function fetchNumericConfig(admin: Admin, topic: string, name: string): Promise<number> {
  try {
    const [found] = await configEntries(admin, { type: "topic", name: topic }, [name]);
    const value = Number(found?.value ?? Number.NaN);
    return Number.isFinite(value) ? value : -1;
  } catch (error) {
    if (!(error instanceof Failure) || error instanceof NoResponseFailure) throw error;
    return -1;
  }
}
