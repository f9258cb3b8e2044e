import { Apis } from "../../core/protocol/apis.js";
import type { CheckedCluster } from "../checkers/cluster-checker.js";
import type { ClusterClient } from "../workload/client.js";

const INTERVAL_MS = 500;
const UNCLEAN = 1;

/**
 * Recovers the partitions that lost more than their replication tolerates, as `holdfast recover`
 * does. It never touches another partition, because those must recover without an operator.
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
      for (const { index, leader } of partitions) {
        if (!checker.checkerOf(id, name, index).tainted) continue;
        if (leader < 0) this.electUnclean(name, index);
        else this.world.later(0, () => checker.acceptLoss(leader, id, index));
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
