import { checkedBatches } from "../../admin/backup/batches.js";
import { keyOf, type Manifest, type SavedLog } from "../../admin/backup/manifest.js";
import type { RecordPorts } from "../../admin/client/client-runtime.js";
import { recordPorts } from "../../admin/client/record-ports.js";
import { Failure } from "../../admin/failure.js";
import { nameOf } from "../../core/base/topic-partition.js";
import { GROUP_COORDINATOR, SHARE_COORDINATOR } from "../../core/metadata/coordinator-types.js";
import type { MetadataImage } from "../../core/metadata/image.js";
import { imageFromSnapshot } from "../../core/metadata/snapshot.js";
import { ProtocolError } from "../../core/protocol/protocol-error.js";
import {
  baseOffset,
  isControl,
  isTransactional,
  lastOffset,
  producerEpoch,
  producerId,
} from "../../core/protocol/records/batch.js";
import { buildEndTransactionMarker } from "../../core/protocol/records/control.js";
import { decodeBootstrap } from "../../core/server/bootstrap-file.js";
import { Positions } from "./positions.js";
import { DAMAGE_ADVICE, Repository } from "./repository.js";
import { requireRestorable } from "./restored-records.js";
import { SavedShareGroups } from "./share-groups.js";
import type { BackupStore } from "./store.js";

/** One backup, opened for reading. */
export class Backup {
  readonly manifest: Manifest;
  readonly image: MetadataImage;
  /** Called with the size of each piece that was read. */
  onProgress: ((bytes: number) => void) | null = null;
  private readonly repository: Repository;
  private readonly ports: RecordPorts;
  private readonly logs: ReadonlyMap<string, SavedLog>;
  private readonly leaderEpochs = new Map<string, number>();
  private shareGroups: SavedShareGroups | null = null;

  private constructor(repository: Repository, manifest: Manifest, image: MetadataImage, ports: RecordPorts) {
    this.repository = repository;
    this.manifest = manifest;
    this.image = image;
    this.ports = ports;
    this.logs = new Map(manifest.logs.map((log) => [nameOf(log), log]));
    for (const { name: topic, id: topicId, partitions } of image.topics.byId.values()) {
      for (const { index: partition, leaderEpoch } of partitions) {
        if (this.logs.get(nameOf({ topic, partition }))?.topicId !== topicId)
          throw new Failure(`Backup ${manifest.id} lacks ${topic}-${partition}.`, DAMAGE_ADVICE);
        this.leaderEpochs.set(keyOf({ topicId, partition }), leaderEpoch);
      }
    }
  }

  /** Opens a backup, by default the newest. */
  static async open(store: BackupStore, id?: number): Promise<Backup> {
    const repository = await Repository.open(store);
    const manifest = await repository.choose(id);
    const ports = await recordPorts();
    // The image keeps views of these bytes.
    const bytes = new Uint8Array(await repository.read(manifest.metadata, "The metadata"));
    try {
      const image = imageFromSnapshot(decodeBootstrap(bytes, ports), 0, 0);
      requireRestorable(image);
      return new Backup(repository, manifest, image, ports);
    } catch (error) {
      if (!(error instanceof ProtocolError)) throw error;
      const advice = `Use Holdfast ${manifest.release}, which wrote it, or a newer release.`;
      throw new Failure(`The metadata of backup ${manifest.id} cannot be read: ${error.message}.`, advice);
    }
  }

  /**
   * Calls `visit` with each batch of a restored log. The batches depend only on the backup, so all
   * replicas get the same ones. A batch is valid only during the call.
   */
  async readRestored(log: SavedLog, visit: (batch: Uint8Array) => void): Promise<void> {
    const added = { timestamp: this.manifest.takenAt, leaderEpoch: (this.leaderEpochs.get(keyOf(log)) ?? 0) + 1 };
    if (log.topic === GROUP_COORDINATOR.topic) {
      const positions = new Positions(this.ports);
      await this.readSaved(log, (batch) => positions.replay(batch));
      const count = this.image.topics.byName.get(log.topic)?.partitions.length ?? 1;
      this.shareGroups ??= await this.readShareGroups();
      const shares = this.shareGroups.toRecords(
        this.image.topics,
        (group) => GROUP_COORDINATOR.partitionOf(group, count) === log.partition && !positions.hasGroup(group),
      );
      for (const batch of positions.toBatches(this.logs, { ...added, baseOffset: log.start }, shares)) visit(batch);
      return;
    }
    const openEpochs = new Map<number, number>();
    await this.readSaved(log, (batch) => {
      if (isControl(batch, 0)) openEpochs.delete(producerId(batch, 0));
      else if (isTransactional(batch, 0)) openEpochs.set(producerId(batch, 0), producerEpoch(batch, 0));
      visit(batch);
    });
    let offset = log.end;
    for (const [id, epoch] of openEpochs) {
      const marker = { producerId: id, producerEpoch: epoch, coordinatorEpoch: 0, commit: false };
      visit(buildEndTransactionMarker({ ...added, ...marker, baseOffset: offset++ }, this.ports));
    }
  }

  /** Reads everything that a restore would read. Returns the first problem of each damaged log. */
  async verify(): Promise<string[]> {
    const problems: string[] = [];
    for (const log of this.manifest.logs) {
      try {
        await this.readRestored(log, () => undefined);
      } catch (error) {
        if (!(error instanceof Failure)) throw error;
        problems.push(error.message);
      }
    }
    return [...new Set(problems)];
  }

  private async readShareGroups(): Promise<SavedShareGroups> {
    const groups = new SavedShareGroups(this.ports);
    // These logs count as progress when they are restored themselves.
    for (const log of this.manifest.logs)
      if (log.topic === SHARE_COORDINATOR.topic) await this.readSaved(log, (batch) => groups.replay(batch), null);
    return groups;
  }

  private async readSaved(
    log: SavedLog,
    visit: (batch: Uint8Array) => void,
    onProgress = this.onProgress,
  ): Promise<void> {
    const name = nameOf(log);
    let end = 0;
    for (const chunk of log.chunks) {
      for (const batch of checkedBatches(await this.repository.read(chunk, name), this.ports.digest, name)) {
        if (baseOffset(batch, 0) < end)
          throw new Failure(`${name}: the offsets fall back after ${end}.`, DAMAGE_ADVICE);
        end = lastOffset(batch, 0) + 1;
        if (end > log.start) visit(batch);
      }
      onProgress?.(chunk.bytes);
    }
    if (Math.max(end, log.start) !== log.end)
      throw new Failure(`${name}: the records end at offset ${end} instead of ${log.end}.`, DAMAGE_ADVICE);
  }
}
