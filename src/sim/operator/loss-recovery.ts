import type { PartitionImage } from "../../core/metadata/image.ts";
import { Apis } from "../../core/protocol/apis.ts";
import type { CheckedCluster } from "../checkers/cluster-checker.ts";
import type { ClusterClient } from "../workload/client.ts";

const INTERVAL_MS = 500;
const UNCLEAN = 1;

/**
 * Recovers the partitions that lost more than their replication tolerates or that wait for a choice, as
 * `holdfast recover` does. It never touches another partition, because those must recover without an operator.
 */
export class LossRecovery {
  private readonly world: CheckedCluster;
  private readonly admin: ClusterClient;

  constructor(world: CheckedCluster, admin: ClusterClient) {
    this.world = world;
    this.admin = admin;
  }

  onTimer(): void {
    const { checker } = this.world;
    for (const { id, name, partitions } of checker.committed?.topics.byId.values() ?? []) {
      for (const partition of partitions) {
        const { index, leader } = partition;
        const logs = checker.checkerOf(id, name, index);
        const lastEpochOf = (broker: number): number | null =>
          checker.committed?.cluster.brokers.get(broker)?.fenced === false ? logs.shadow(broker).lastEpoch() : null;
        if (leader < 0 && (logs.tainted || waitsForChoice(partition, lastEpochOf))) this.electUnclean(name, index);
        else if (logs.tainted) this.world.later(0, () => checker.acceptLoss(leader, id, index));
      }
    }
    this.admin.ports.timers.schedule(INTERVAL_MS, this);
  }

  private electUnclean(topic: string, partition: number): void {
    this.admin.anyLink().send(
      Apis.ElectLeaders,
      2,
      { electionType: UNCLEAN, timeoutMs: 1000, topicPartitions: [{ topic, partitions: [partition] }] },
      2000,
      ({ replicaElectionResults: [result] }) => {
        if (result?.partitionResult[0]?.errorCode === 0) this.world.count("unclean election by an operator");
      },
      () => {},
    );
  }
}

/**
 * Returns whether a partition without a leader is in the one wait that needs an operator although no disk is damaged:
 * its only holder is not eligible, and another replica has a later epoch (docs/reliability.md). `lastEpochOf` returns
 * null for a broker that does not serve.
 */
export function waitsForChoice(
  { replicas, isr, elr, lastKnownElr }: Pick<PartitionImage, "replicas" | "isr" | "elr" | "lastKnownElr">,
  lastEpochOf: (broker: number) => number | null,
): boolean {
  if (isr.length > 0 || elr.length > 0 || lastKnownElr.length !== 1) return false;
  const epochs = replicas.map(lastEpochOf);
  const holderEpoch = epochs[replicas.indexOf(lastKnownElr[0])];
  return epochs.every((epoch) => epoch !== null) && epochs.some((epoch) => epoch > (holderEpoch ?? epoch));
}
