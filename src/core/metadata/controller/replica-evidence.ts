import type { Uuid } from "../../base/uuid.ts";
import type { BrokerHeartbeatRequest } from "../../protocol/messages/63-broker-heartbeat.ts";

/** What a broker reports about one of its replicas. See `BrokerHeartbeatRequest.replicaReports`. */
export type ReplicaReport = NonNullable<BrokerHeartbeatRequest["replicaReports"]>[number];

/**
 * The latest reports from the brokers' heartbeats. The active controller keeps them only in memory.
 * Apache Kafka's brokers send none, so they are elected by Apache Kafka's rules.
 */
export class ReplicaEvidence {
  /** Whether this is the first controller of a cluster that was started from copies of its directories. */
  isClusterCopy = false;
  /** Reports by broker and partition; null for a broker that has sent this controller no heartbeat. */
  private readonly brokers = new Map<number, Map<string, ReplicaReport> | null>();

  /** Notes a broker that has just registered, or may have reported to an earlier controller. */
  expect(brokerId: number): void {
    this.brokers.set(brokerId, null);
  }

  onHeartbeat(brokerId: number, reports: readonly ReplicaReport[] | null): void {
    if (reports === null) this.brokers.delete(brokerId);
    else this.brokers.set(brokerId, new Map(reports.map((each) => [keyOf(each.topicId, each.partition), each])));
  }

  /** Returns whether the broker sends reports, or may turn out to. */
  isReporting(brokerId: number): boolean {
    return this.brokers.has(brokerId);
  }

  reportOf(brokerId: number, topicId: Uuid, partition: number): ReplicaReport | undefined {
    const reports = this.brokers.get(brokerId);
    return reports == null || reports.size === 0 ? undefined : reports.get(keyOf(topicId, partition));
  }

  /** Returns whether the replica may lack records although it is in the ELR. */
  isUnverified(brokerId: number, topicId: Uuid, partition: number): boolean {
    return this.brokers.get(brokerId) === null || this.reportOf(brokerId, topicId, partition)?.isUnverified === true;
  }
}

function keyOf(topicId: Uuid, partition: number): string {
  return `${topicId} ${partition}`;
}
