import type { InProcessCluster } from "../../../src/cluster/in-process/in-process-cluster.ts";
import { latestImage } from "../../../src/cluster/in-process/restored-brokers.ts";
import type { BrokerEvent } from "../../../src/core/base/events.ts";

export interface RecordedEvent extends BrokerEvent {
  readonly broker: number;
}

/** A broker's end or pause. */
export interface Failure {
  readonly broker: number;
  /** The topics whose first partition it led. */
  readonly led: readonly string[];
}

/** What has happened in a cluster, taken from the brokers and not from the console's feed. */
export interface BrokerRecord {
  readonly events: readonly RecordedEvent[];
  readonly failures: readonly Failure[];
}

/** Returns a record that grows as long as the cluster runs. */
export function recordBrokers(cluster: InProcessCluster): BrokerRecord {
  const events: RecordedEvent[] = [];
  const failures: Failure[] = [];
  cluster.subscribe((broker, event) => void events.push({ ...event, broker }));
  for (const each of cluster.brokers)
    each.stateListeners.add(({ plan: { id }, state }) => {
      if (state === "running") return;
      const topics = [...(latestImage(cluster.brokers)?.topics.byName.values() ?? [])];
      failures.push({
        broker: id,
        led: topics.filter(({ partitions }) => partitions[0].leader === id).map(({ name }) => name),
      });
    });
  return { events, failures };
}
