import { type Admin, findController } from "../src/admin/admin.ts";
import { isInSync, waitOnEveryBroker } from "../src/admin/every-broker.ts";
import type { PartitionReport } from "../src/admin/reports.ts";
import { electLeaders } from "../src/admin/topics/elections.ts";
import { reassign } from "../src/admin/topics/reassignments.ts";
import { describeTopics } from "../src/admin/topics/topics.ts";
import { Apis } from "../src/core/protocol/apis.ts";
import { BROKER_IDS, type Testbed } from "./testbed.ts";

export async function describePartitions(
  admin: Admin,
  topics: readonly string[],
): Promise<(PartitionReport & { topic: string })[]> {
  const reports = await describeTopics(admin, topics);
  return reports.flatMap(({ name, partitions }) => partitions.map((each) => ({ ...each, topic: name })));
}

export function activeController(bed: Testbed): Promise<number> {
  return bed.query("an active controller", async (admin) => (await findController(admin)).id ?? false);
}

/** Waits until all brokers respond and all replicas are in sync, including the coordinators'. */
export async function untilInSync(bed: Testbed): Promise<void> {
  const topics = [...bed.checkedTopics, "__consumer_offsets", "__transaction_state"];
  await bed.query("all replicas to be in sync", async (admin) => {
    await admin.metadata([]);
    for (const id of BROKER_IDS) await (await admin.broker(id)).call(Apis.Metadata, { topics: [] });
    return (await waitOnEveryBroker(admin, topics, isInSync, 0)).length === 0;
  });
}

export async function untilOutOfSync(bed: Testbed, id: number): Promise<void> {
  await bed.query(`broker ${id} to leave the ISR`, async (admin) =>
    (await describePartitions(admin, bed.load.topics)).every(({ isr }) => !isr.includes(id)),
  );
}

/** Moves the topics' partitions to the given replicas, and makes the first of them the leader. */
export async function placeReplicas(
  bed: Testbed,
  replicasOf: (partition: number) => readonly number[],
  topics: readonly string[] = bed.load.topics,
): Promise<void> {
  await bed.query("the replicas and leaders to move", async (admin) => {
    const partitions = await describePartitions(admin, topics);
    const misplaced = partitions.filter(({ partition, replicas }) => replicas.join() !== replicasOf(partition).join());
    for (const topic of new Set(misplaced.map((each) => each.topic))) {
      const moved = misplaced.filter((each) => each.topic === topic);
      await reassign(
        admin,
        topic,
        moved.map(({ partition }) => ({ partition, replicas: replicasOf(partition) })),
      );
    }
    const misled = partitions.filter(({ partition, leader }) => leader !== replicasOf(partition)[0]);
    await electLeaders(admin, "preferred", misled);
    return misplaced.length + misled.length === 0;
  });
}

/** Returns all brokers, with `leader` first. */
export function ledBy(leader: number): number[] {
  return [leader, ...BROKER_IDS.filter((id) => id !== leader)];
}

/** Makes broker N the leader of partition N − 1, so that a fault on any broker hits leaders and followers. */
export function spreadLeaders(bed: Testbed): Promise<void> {
  return placeReplicas(bed, (partition) => ledBy(partition + 1));
}
