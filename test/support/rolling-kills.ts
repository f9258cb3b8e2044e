import type { LocalCluster } from "../../src/cluster/local-cluster.js";
import { untilInSync } from "./cluster.js";
import { untilCommitted } from "./records.js";

/**
 * Kills and restarts each broker in turn. Before each kill, waits until more transactions have been
 * committed to the topic.
 */
export async function killEachInTurn(cluster: LocalCluster, topic: string, partitions: number): Promise<void> {
  for (const { plan } of cluster.brokers) {
    await untilCommitted(cluster, topic, partitions);
    await cluster.broker(plan.id).kill();
    await cluster.restart(plan.id);
    await untilInSync(cluster, topic);
  }
}
