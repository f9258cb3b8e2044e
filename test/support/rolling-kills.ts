import { coordinatorOf } from "../../src/admin/groups/groups.ts";
import type { LocalCluster } from "../../src/cluster/local-cluster.ts";
import { untilInSync, withAdmin } from "./cluster.ts";
import { untilCommitted } from "./records.ts";
import { sample } from "./variants.ts";

/**
 * Returns the brokers that a test of transactions kills in turn: the coordinator of the
 * transactional id, and with all variants the others too. The coordinator also leads a partition of
 * each topic with three partitions.
 */
export async function brokersToKill(cluster: LocalCluster, transactionalId: string): Promise<readonly number[]> {
  const { id } = await withAdmin(cluster, (admin) => coordinatorOf(admin, transactionalId, "transaction"));
  return sample([id, ...cluster.brokers.map(({ plan }) => plan.id).filter((other) => other !== id)]);
}

/**
 * Kills and restarts each of these brokers in turn. Before each kill, waits until more transactions
 * have been committed to the topic.
 */
export async function killEachInTurn(
  cluster: LocalCluster,
  topic: string,
  partitions: number,
  ids: readonly number[] = cluster.brokers.map(({ plan }) => plan.id),
): Promise<void> {
  for (const id of ids) {
    await untilCommitted(cluster, topic, partitions);
    await cluster.broker(id).kill();
    await cluster.restart(id);
    await untilInSync(cluster, topic);
  }
}
