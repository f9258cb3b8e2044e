import type { NodeConfig } from "../config/node-config.ts";
import type { MetadataLoader } from "../metadata/loader.ts";
import { snapshotRecords } from "../metadata/snapshot.ts";
import type { Ports } from "../ports/index.ts";
import type { RaftNode } from "../raft/raft-node.ts";

/**
 * Decides when to write a metadata snapshot, based on the time elapsed and the bytes appended since
 * the last one (Kafka: SnapshotGenerator).
 */
export class MetadataSnapshots {
  private readonly ports: Ports;
  private readonly loader: MetadataLoader;
  private readonly maxBytes: number;
  private readonly intervalMs: number;
  private lastMs: number;
  private lastOffset = -1;
  /** The stored values of the forced configs at the last commit. */
  private hiddenValues = "[]";
  private hasNewHiddenValues = false;

  constructor(ports: Ports, config: NodeConfig, loader: MetadataLoader) {
    this.ports = ports;
    this.loader = loader;
    this.maxBytes = config.number("metadata.log.max.record.bytes.between.snapshots");
    this.intervalMs = config.number("metadata.log.max.snapshot.interval.ms");
    this.lastMs = ports.clock.monotonicMs();
  }

  /** Called after a snapshot from another node has been loaded. */
  onLoaded(): void {
    this.lastMs = this.ports.clock.monotonicMs();
    this.lastOffset = this.loader.image.offset;
  }

  /** Called after each commit. */
  onCommit(raft: RaftNode): void {
    const { image, inTransaction, lastAppendTimestamp } = this.loader;
    // During a metadata transaction, the image's offset may lie within a batch.
    if (inTransaction || image.offset <= this.lastOffset || image.features.metadataVersion === 0) return;
    const now = this.ports.clock.monotonicMs();
    const isOld = this.intervalMs > 0 && now - this.lastMs >= this.intervalMs;
    const { neededOffset } = raft.keeper.repair;
    const isRepair = neededOffset >= 0 && image.offset + 1 >= neededOffset;
    // A start replays the log after the last snapshot, which must not bring back a value that has been corrected.
    const hiddenValues = JSON.stringify(image.configs.forced.map((each) => image.configs.storedValueOf(each)));
    this.hasNewHiddenValues ||= hiddenValues !== this.hiddenValues;
    this.hiddenValues = hiddenValues;
    if (raft.bytesSinceSnapshot < this.maxBytes && !isOld && !isRepair && !this.hasNewHiddenValues) return;
    if (!raft.writeSnapshot(snapshotRecords(image), image.offset + 1, image.epoch, lastAppendTimestamp)) return;
    this.lastMs = now;
    this.hasNewHiddenValues = false;
    this.lastOffset = image.offset;
  }
}
