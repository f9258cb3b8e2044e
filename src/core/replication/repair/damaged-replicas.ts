import { DIRECTORY_LOST, type Uuid } from "../../base/uuid.ts";
import { supportsDirectories } from "../../metadata/feature-levels.ts";
import { directoryOf } from "../../metadata/partition.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import { recordRepair } from "../../storage/damage/repair-stats.ts";
import type { Log } from "../../storage/log.ts";
import type { Partition } from "../partition.ts";
import type { ReplicaContext } from "../replica-context.ts";

/** The part of `ReplicaManager` that `DamagedReplicas` uses. */
export interface DamagedReplicasOwner extends ReplicaContext {
  readonly assignments: { assign(partition: Partition, directory: Uuid): void };
  readonly repairs: { acceptLoss(partition: Partition, done: (error: number) => void): void };
  onChanged(partition: Partition): void;
}

/** The three ways in which a damaged replica returns to service: it is fetched again, repaired, or elected anyway. */
export class DamagedReplicas {
  private readonly manager: DamagedReplicasOwner;

  constructor(manager: DamagedReplicasOwner) {
    this.manager = manager;
  }

  /** Ends the damage of a log that has caught up with its leader. */
  clearIfRefetched(partition: Partition, log: Log): void {
    const { fetchState } = partition;
    if (log.damage === null || log.damage !== partition.truncatedDamage || log.holes.needsReplay) return;
    if (fetchState === null || !fetchState.isCaughtUp || fetchState.isWriting) return;
    // The leader's high watermark may be outdated, so the replica must have left the ISR and ELR.
    const isReported = directoryOf(partition.image, this.manager.nodeId) === DIRECTORY_LOST;
    if (!isReported && supportsDirectories(this.manager.image.features.metadataVersion)) return;
    this.manager.ports.logger.info("A damaged log was replaced.", {
      topic: partition.topic,
      partition: partition.index,
    });
    log.context.repairStats.logsRefetched++;
    const { offset: from, expectedEnd: to, detail: damage } = log.damage;
    const fields = { offset: log.appendEndOffset, leader: partition.leaderId };
    recordRepair(log, { from, to, damage, remedy: "fetched again from the leader" }, fields);
    log.clearDamage();
    partition.truncatedDamage = null;
    this.manager.assignments.assign(partition, log.directoryId);
  }

  onRepaired(partition: Partition, log: Log): void {
    if (log.damage === null) return;
    if (log.damage.reason === "holes") log.clearDamage();
    this.manager.onChanged(partition);
  }

  /** Lets a damaged replica lead, because an unclean election has accepted its loss. */
  onElectedDamaged(partition: Partition, log: Log): void {
    const { topic, index } = partition;
    const fields = {
      topic,
      partition: index,
      endOffset: log.appendEndOffset,
      lostEndOffset: log.damage?.expectedEnd ?? 0,
    };
    this.manager.ports.logger.error(
      "A damaged replica was elected as the most complete one; what it lacks is lost.",
      fields,
    );
    const { endOffset: from, lostEndOffset: to } = fields;
    if (log.damage !== null && to > from) {
      const remedy = "given up by an unclean election";
      recordRepair(log, { from, to, damage: log.damage.detail, remedy, lostOffsets: to - from });
    }
    if (!log.holes.needsReplay) {
      log.clearDamage();
      return;
    }
    // The producer state is unknown until the holes are filled or given up.
    this.manager.repairs.acceptLoss(partition, (error) => {
      if (error !== ErrorCode.NONE) return;
      if (partition.image.leader === this.manager.nodeId) log.clearDamage();
      partition.update(partition.image);
      this.manager.onChanged(partition);
    });
  }
}
