import { parseSkippedRecords, SKIP_RECORDS } from "../config/emergency/skipped-records.ts";
import type { NodeConfig } from "../config/node-config.ts";
import { resultOf } from "../coordinator/coordinator-result.ts";
import { CoordinatorRuntime } from "../coordinator/runtime.ts";
import type { HostOptions } from "../coordinator/shard-host.ts";
import { SHARE_COORDINATOR } from "../metadata/coordinator-types.ts";
import type { Ports } from "../ports/index.ts";
import type { ReplicaManager } from "../replication/replica-manager.ts";
import { ShareShard, type ShareShardSettings } from "./share-shard.ts";
import {
  coordinatorKey,
  failedResult,
  NO_STATE_RESULT,
  type ShareKey,
  type StateOperation,
  type StateResult,
} from "./state-operations.ts";

/**
 * The share coordinator of one broker (Kafka: ShareCoordinatorService). It stores the state of the
 * share partitions whose partitions of `__share_group_state` this broker leads.
 */
export class ShareCoordinator extends CoordinatorRuntime<ShareShard> {
  constructor(ports: Ports, config: NodeConfig, replicas: ReplicaManager) {
    const settings: ShareShardSettings = {
      updatesPerSnapshot: config.number("share.coordinator.snapshot.update.records.per.snapshot"),
      snapshotIntervalMs: config.number("share.coordinator.cold.partition.snapshot.interval.ms"),
      pruneIntervalMs: config.number("share.coordinator.state.topic.prune.interval.ms"),
      prune: (index, offset) => {
        const partition = replicas.partition(SHARE_COORDINATOR.topic, index);
        if (!partition?.isLeader || !partition.isUsable) return;
        partition.log?.advanceStart(Math.min(offset, partition.highWatermark), "share-state-pruned");
      },
    };
    const codec = config.number("share.coordinator.state.topic.compression.codec");
    super(ports, replicas.coordinatorPort, {
      topic: SHARE_COORDINATOR.topic,
      skipped: parseSkippedRecords(config.list(SKIP_RECORDS)),
      newShard: (context) => new ShareShard(context, settings),
      commitTimeoutMs: config.number("share.coordinator.write.timeout.ms"),
      codec: (codec >= 0 && codec <= 4 ? codec : 0) as HostOptions<ShareShard>["codec"],
    });
  }

  /** Returns the partition of the state topic that stores a share partition; −1 if the topic does not exist. */
  partitionFor(key: ShareKey): number {
    const topic = this.image.topics.byName.get(SHARE_COORDINATOR.topic);
    return topic === undefined ? -1 : SHARE_COORDINATOR.partitionOf(coordinatorKey(key), topic.partitions.length);
  }

  /** Runs an operation. `done` is called once its result is committed, which may be during this call. */
  run(key: ShareKey, operation: StateOperation, done: (result: StateResult) => void): void {
    let result = NO_STATE_RESULT;
    this.write(this.partitionFor(key), {
      decide: (shard) => {
        const decided = shard.decide(key, operation);
        result = decided.result;
        return resultOf(decided.records);
      },
      onCommitted: () => done(result),
      onFailed: (error) => done(failedResult(error)),
    });
  }
}
