import { checkedBatches } from "../../admin/backup/batches.ts";
import { keyOf, type SavedLog } from "../../admin/backup/manifest.ts";
import type { RecordPorts } from "../../admin/client/client-runtime.ts";
import { nameOf } from "../../core/base/topic-partition.ts";
import { REMOTE_METADATA_TOPIC } from "../../core/config/tiered-storage.ts";
import { SHARE_COORDINATOR } from "../../core/metadata/coordinator-types.ts";
import type { RemotePartition } from "../../core/ports/remote-store.ts";
import type { RecordInput } from "../../core/protocol/records/builder.ts";
import { batchesOf, logFolder, type SavedState } from "../../core/tiers/saved/format.ts";
import { SAVED_TOPICS } from "../../core/tiers/saved/internal-log.ts";
import { SharePositions } from "../../core/tiers/saved/share-positions.ts";
import { eventsOf, metadataPartitionOf } from "../../core/tiers/segment-events.ts";
import { requireRestorable } from "../restored-records.ts";
import { type LogTarget, type RemotePart, SavedCluster } from "../saved-cluster.ts";
import { type Plan, plannedState } from "./plan.ts";
import { imageIn, partitionsOf } from "./planner.ts";
import { segmentsIn } from "./remote-log.ts";

/** A cluster that is written from a plan. The records of its tiered topics stay in the store. */
export class Recovery extends SavedCluster {
  readonly plan: Plan;
  private readonly takeOver: () => Promise<void>;
  private readonly ends: ReadonlyMap<string, number>;

  /** `takeOver` makes the recovered cluster the store's owner. */
  constructor(plan: Plan, ports: RecordPorts, takeOver: () => Promise<void>) {
    const image = imageIn(plannedState(ports.digest, plan, "metadata") as SavedState, ports);
    requireRestorable(image);
    const logs = partitionsOf(image).map((name) => {
      const { start = 0, end = 0 } = plannedState(ports.digest, plan, logFolder(name)) ?? {};
      return { ...name, start, end, chunks: [] };
    });
    super({ restoredClusterId: plan.recoveredClusterId, takenAt: plan.plannedAt, logs }, image, ports);
    this.plan = plan;
    this.takeOver = takeOver;
    this.ends = new Map(logs.map((log) => [keyOf(log), log.end]));
  }

  override commit(): Promise<void> {
    return this.takeOver();
  }

  override remotePartOf(log: SavedLog): RemotePart | null {
    const producers = this.plan.producers[logFolder(log)];
    if (producers === undefined) return null;
    return { epochs: this.stateOf(log)?.epochs ?? [], producers: Buffer.from(producers, "base64") };
  }

  override async readMany(targets: readonly LogTarget[]): Promise<void> {
    for (const { log, append } of targets) await append(Buffer.concat(this.savedBatches(log)));
  }

  private savedBatches(log: SavedLog): Uint8Array[] {
    const { ports } = this;
    const first = { baseOffset: 0, leaderEpoch: 0, timestamp: this.plan.plannedAt };
    const state = SAVED_TOPICS.includes(log.topic) ? this.stateOf(log) : null;
    let batches = state === null ? [] : [...checkedBatches(state.batches, ports.digest, nameOf(log))];
    if (log.topic === REMOTE_METADATA_TOPIC) batches = batchesOf(this.segmentEvents(log.partition), first, ports);
    else if (log.topic === SHARE_COORDINATOR.topic) {
      const positions = new SharePositions(ports);
      for (const batch of batches) positions.replay(batch);
      const records = positions.toRecords((key) => this.ends.get(keyOf(key)));
      batches = batchesOf(records, first, ports);
    }
    return batches;
  }

  /** Returns the records of a partition of `__remote_log_metadata`. */
  private segmentEvents(index: number): RecordInput[] {
    const count = this.image.topics.byName.get(REMOTE_METADATA_TOPIC)?.partitions.length ?? 1;
    return this.manifest.logs.flatMap((log) => {
      const state = metadataPartitionOf(log, count) === index ? this.stateOf(log) : null;
      if (state === null || SAVED_TOPICS.includes(log.topic)) return [];
      return [...segmentsIn(log, state, this.ports).byId.values()].flatMap(eventsOf);
    });
  }

  private stateOf(name: RemotePartition): SavedState | null {
    return plannedState(this.ports.digest, this.plan, logFolder(name));
  }
}
