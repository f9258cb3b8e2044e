import type { ReplicaReport } from "../metadata/controller/replica-evidence.ts";
import type { Partition } from "./partition.ts";
import { mustReport } from "./replica-rules.ts";

export function needsReport({ log, image, manager }: Partition): boolean {
  return log !== null && log.failure === null && mustReport(image, manager.nodeId, log.isUnverified);
}

/** Returns the reports for a heartbeat. */
export function replicaReports(
  partitions: readonly Partition[],
  movedTo: (partition: Partition) => readonly number[],
): ReplicaReport[] {
  const reports: ReplicaReport[] = [];
  for (const partition of partitions) {
    const { log } = partition;
    if (log === null || !needsReport(partition)) continue;
    const endOffset = log.appendEndOffset;
    partition.hasReportedDamage = log.damage !== null;
    reports.push({
      topicId: partition.topicId,
      partition: partition.index,
      leaderEpoch: partition.leaderEpoch,
      directoryId: log.directoryId,
      lastEpoch: log.epochs.epochForOffset(endOffset - 1),
      endOffset,
      highWatermark: log.highWatermark,
      isUnverified: log.isUnverified,
      // A log that was empty when it moved away may have got records since.
      lostEndOffset: log.damage === null ? -1 : Math.max(log.damage.expectedEnd, movedTo(partition).length > 0 ? 1 : 0),
    });
  }
  return reports;
}
