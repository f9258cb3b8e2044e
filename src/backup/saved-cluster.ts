import { keyOf, type Manifest, type SavedLog } from "../admin/backup/manifest.js";
import type { RecordPorts } from "../admin/client/client-runtime.js";
import { nameOf } from "../core/base/topic-partition.js";
import { GROUP_COORDINATOR, SHARE_COORDINATOR } from "../core/metadata/coordinator-types.js";
import type { MetadataImage } from "../core/metadata/image.js";
import { isControl, isTransactional, producerEpoch, producerId } from "../core/protocol/records/batch.js";
import { buildEndTransactionMarker } from "../core/protocol/records/control.js";
import { SCHEMAS_TOPIC } from "../core/replication/conditional-append.js";
import type { EpochEntry } from "../core/storage/leader-epochs.js";
import { decodeProducerSnapshot } from "../core/storage/producers/producer-snapshot.js";
import { batchesOf } from "../core/tiers/saved/format.js";
import { Positions } from "../core/tiers/saved/positions.js";
import { SchemaIds } from "./schema-ids.js";
import { SavedShareGroups } from "./share-groups.js";

export type Contents = Pick<Manifest, "restoredClusterId" | "takenAt" | "logs">;

/** What a replica must know about records that stay in remote storage. */
export interface RemotePart {
  readonly epochs: readonly EpochEntry[];
  /** The producer snapshot at the log's end. */
  readonly producers: Uint8Array;
}

/** The state of a cluster, from which the files of a new one are written. */
export abstract class SavedCluster<C extends Contents = Contents> {
  readonly manifest: C;
  readonly image: MetadataImage;
  protected readonly ports: RecordPorts;
  /** The logs by name. */
  protected readonly logs: ReadonlyMap<string, SavedLog>;
  private readonly leaderEpochs = new Map<string, number>();
  private shareGroups: SavedShareGroups | null = null;

  protected constructor(manifest: C, image: MetadataImage, ports: RecordPorts) {
    this.manifest = manifest;
    this.image = image;
    this.ports = ports;
    this.logs = new Map(manifest.logs.map((log) => [nameOf(log), log]));
    for (const { id: topicId, partitions } of image.topics.byId.values())
      for (const { index: partition, leaderEpoch } of partitions)
        this.leaderEpochs.set(keyOf({ topicId, partition }), leaderEpoch);
  }

  /** Calls `visit` with each saved batch of a log. `isRestoring` is false if the log is only read for another one. */
  protected abstract readSaved(log: SavedLog, visit: (batch: Uint8Array) => void, isRestoring: boolean): Promise<void>;

  /** Returns null unless the log's records stay in remote storage. */
  remotePartOf(_log: SavedLog): RemotePart | null {
    return null;
  }

  /** Called when all files are written, and before any broker can use them. */
  async commit(): Promise<void> {}

  /**
   * Calls `visit` with each batch of a restored log. The batches depend only on the saved state, so all
   * replicas get the same ones. A batch is valid only during the call.
   */
  async readRestored(log: SavedLog, visit: (batch: Uint8Array) => void): Promise<void> {
    const { ports } = this;
    const added = { timestamp: this.manifest.takenAt, leaderEpoch: (this.leaderEpochs.get(keyOf(log)) ?? 0) + 1 };
    if (log.topic === GROUP_COORDINATOR.topic) {
      const positions = new Positions(ports);
      await this.readSaved(log, (batch) => positions.replay(batch), true);
      const count = this.image.topics.byName.get(log.topic)?.partitions.length ?? 1;
      this.shareGroups ??= await this.readShareGroups();
      const shares = this.shareGroups.toRecords(
        this.image.topics,
        (group) => GROUP_COORDINATOR.partitionOf(group, count) === log.partition && !positions.hasGroup(group),
      );
      const records = [...shares, ...positions.toRecords((name) => this.logs.get(nameOf(name)), added.timestamp)];
      for (const batch of batchesOf(records, { ...added, baseOffset: log.start }, ports)) visit(batch);
      return;
    }
    const remote = this.remotePartOf(log);
    const openEpochs = remote === null ? new Map<number, number>() : openTransactions(remote.producers, ports);
    const schemas = log.topic === SCHEMAS_TOPIC && log.partition === 0 ? new SchemaIds(ports) : null;
    const track = (batch: Uint8Array): void => {
      if (isControl(batch, 0)) openEpochs.delete(producerId(batch, 0));
      else if (isTransactional(batch, 0)) openEpochs.set(producerId(batch, 0), producerEpoch(batch, 0));
      schemas?.replay(batch);
      visit(batch);
    };
    await this.readSaved(log, track, true);
    let offset = log.end;
    for (const [id, epoch] of openEpochs) {
      const marker = { producerId: id, producerEpoch: epoch, coordinatorEpoch: 0, commit: false };
      visit(buildEndTransactionMarker({ ...added, ...marker, baseOffset: offset++ }, ports));
    }
    for (const batch of batchesOf(schemas?.toRecords() ?? [], { ...added, baseOffset: offset }, ports)) visit(batch);
  }

  private async readShareGroups(): Promise<SavedShareGroups> {
    const groups = new SavedShareGroups(this.ports);
    for (const log of this.manifest.logs)
      if (log.topic === SHARE_COORDINATOR.topic) await this.readSaved(log, (batch) => groups.replay(batch), false);
    return groups;
  }
}

/** Returns the epochs of the producers that have an open transaction in a snapshot, by producer id. */
export function openTransactions(snapshot: Uint8Array, { digest }: RecordPorts): Map<number, number> {
  const open = decodeProducerSnapshot(digest, snapshot)?.filter((entry) => entry.transactionFirstOffset >= 0);
  return new Map(open?.map((entry) => [entry.producerId, entry.epoch]));
}
