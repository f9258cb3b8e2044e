import { Admin } from "../../admin/admin.ts";
import type { ClientRuntime } from "../../admin/client/client-runtime.ts";
import type { Loss } from "../../admin/reports.ts";
import { fetchAllEligibleReplicas } from "../../admin/topics/replica-state.ts";
import { describeTopics } from "../../admin/topics/topics.ts";
import { Failure } from "../../runtime/failure.ts";

const RESPONSE_TIMEOUT_MS = 2_000;

/** The part of a cluster that `findSoleReplicas` uses. */
export interface InspectedCluster {
  readonly plan: { readonly host: string };
  /** Client runtime with credentials, if the brokers require authentication. */
  readonly runtime?: ClientRuntime | undefined;
  readonly brokers: readonly {
    readonly plan: { readonly id: number; readonly port: number };
    readonly state: string;
  }[];
  /**
   * Returns whether the broker's log for the partition has records. Works even while the broker is
   * down.
   */
  hasRecords(id: number, topic: string, partition: number): Promise<boolean>;
}

/**
 * Returns the non-empty partitions whose only complete replica is on `broker`. The list is empty if
 * no broker is running.
 */
export async function findSoleReplicas(cluster: InspectedCluster, broker: number): Promise<Loss[]> {
  const up = cluster.brokers.filter(({ state }) => state === "running");
  if (up.length === 0) return [];
  const found: Loss[] = [];
  let admin: Admin | null = null;
  try {
    admin = await Admin.connect(
      up.map(({ plan }) => `${cluster.plan.host}:${plan.port}`).join(),
      "holdfast-losses",
      RESPONSE_TIMEOUT_MS,
      cluster.runtime,
    );
    for (const { name: topic, topicId, partitions } of await describeTopics(admin, null)) {
      const atRisk = partitions.filter(
        ({ replicas, isr }) => replicas.includes(broker) && isr.every((id) => id === broker),
      );
      if (atRisk.length === 0) continue;
      const eligibleReplicas = await fetchAllEligibleReplicas(admin, topic);
      for (const { partition, isr } of atRisk) {
        const completeReplicas = [...isr, ...(eligibleReplicas.get(partition) ?? [])];
        if (completeReplicas.length === 0 || completeReplicas.some((id) => id !== broker)) continue;
        if (await cluster.hasRecords(broker, topic, partition)) found.push({ topicId, topic, partition, broker });
      }
    }
  } catch (error) {
    // If no broker responds, the losses stay unknown, but the disk is still wiped.
    if (!(error instanceof Failure)) throw error;
  } finally {
    admin?.close();
  }
  return found;
}
