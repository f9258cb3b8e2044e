import { roleOf } from "../../metadata/election-verdict.ts";
import { NO_LEADER } from "../../metadata/image.ts";
import type { DescribeLogDirsResponse } from "../../protocol/messages/35-describe-log-dirs.ts";
import type { Input } from "../../protocol/schema.ts";
import type { Partition } from "../../replication/partition.ts";
import type { StoredRange } from "../../replication/tiers/tier-manager.ts";
import type { Log } from "../../storage/log.ts";
import type { BrokerScope } from "../front/scope.ts";

type Health = NonNullable<Input<typeof DescribeLogDirsResponse>["health"]>;
type ReplicaHealth = NonNullable<Health["replicas"]>[number];

/** Returns the `health` of a DescribeLogDirs response. It lists the requested and the damaged replicas. */
export function brokerHealth(
  { replicas, raft, health }: BrokerScope,
  isRequested: (topic: string, index: number) => boolean,
  hidesTopics: boolean,
  remote: ReadonlyMap<Log, StoredRange> = new Map(),
): Health {
  const { logs, controller, config } = replicas.options;
  const { holesRepaired, logsRefetched, indexesRebuilt } = logs.context.repairStats;
  const listed = replicas
    .partitions()
    .filter(
      ({ topic, index, log }) =>
        isRequested(topic, index) || (log !== null && (log.damage !== null || log.holes.all.length > 0)),
    );
  const moving = replicas.moves?.futureLogs() ?? [];
  return {
    findings: health.findings().map(({ node, ...rest }) => ({ ...rest, nodeId: node ?? -1 })),
    movingLogs: moving.length,
    movingBytes: moving.reduce((sum, { log, sizeInBytes }) => sum + Math.max(0, log.sizeInBytes - sizeInBytes), 0),
    replicas: listed.map((each) => ({
      ...replicaHealth(each),
      movedTo: replicas.changes.movedTo(each),
      remote: (each.log && remote.get(each.log)) ?? null,
    })),
    storeExclusion: replicas.tiers?.exclusion ?? null,
    store: replicas.tiers?.storeLocation ?? "",
    setAside: logs.setAsideData,
    keptBytes: logs.context.kept.bytes,
    unassigned: [...replicas.changes.unassigned]
      .filter(({ failure }) => failure === null)
      .map((log) => ({ topic: log.topic, partition: log.partition, path: log.directory, ...offsetsOf(log) })),
    holesRepaired,
    logsRefetched,
    indexesRebuilt,
    recentRepairs: logs.context.repairStats.recent,
    isClockTrusted: logs.context.isClockTrusted,
    standing: raft.standing.state,
    voterIds: raft.voterIds(),
    metadataEndOffset: raft.logEndOffset,
    metadataLastEpoch: raft.raftLog.lastFetchedEpoch,
    state: {
      brokerEpoch: controller.brokerEpoch,
      acksAfterSync: logs.context.flushAfterWrite,
      isTemporary: !config.boolean("holdfast.sync"),
      fullDirectories: logs.fullDirectories(),
      hidesTopics,
      backupAgeMs: Math.round(health.backupAgeMs() ?? -1),
      isRetentionHeld: logs.context.retention.isHeld,
    },
  };
}

function replicaHealth({ topic, index: partition, log, image, manager }: Partition): ReplicaHealth {
  if (log === null || log.failure !== null) return { topic, partition, isOffline: true };
  return {
    topic,
    partition,
    ...offsetsOf(log),
    isUnverified: log.isUnverified,
    // A log that only waits for its holes to be filled has a trustworthy end.
    damage: log.damage?.reason === "holes" ? null : log.damage,
    holes: log.holes.all.map((hole) => ({ ...hole, isIrreparable: log.holes.isIrreparableAt(hole.from) })),
    candidacy:
      image.leader === NO_LEADER
        ? { role: roleOf(image, manager.nodeId), lostEndOffset: log.damage?.expectedEnd ?? -1 }
        : null,
  };
}

function offsetsOf(log: Log): Pick<ReplicaHealth, "logStartOffset" | "logEndOffset" | "lastEpoch" | "highWatermark"> {
  return {
    logStartOffset: log.logStartOffset,
    logEndOffset: log.appendEndOffset,
    lastEpoch: log.epochs.epochForOffset(log.appendEndOffset - 1),
    highWatermark: log.highWatermark,
  };
}
