import { keyOf, type Manifest, type SavedLog } from "../admin/backup/manifest.ts";
import type { RecordPorts } from "../admin/client/client-runtime.ts";
import { nameOf } from "../core/base/topic-partition.ts";
import { GROUP_COORDINATOR, SHARE_COORDINATOR } from "../core/metadata/coordinator-types.ts";
import type { MetadataImage } from "../core/metadata/image.ts";
import {
  batchBytes,
  isControl,
  isTransactional,
  lastOffset,
  producerEpoch,
  producerId,
} from "../core/protocol/records/batch.ts";
import { buildEndTransactionMarker } from "../core/protocol/records/control.ts";
import { SCHEMAS_TOPIC } from "../core/replication/conditional-append.ts";
import type { EpochEntry } from "../core/storage/leader-epochs.ts";
import { decodeProducerSnapshot } from "../core/storage/producers/producer-snapshot.ts";
import { batchesOf } from "../core/tiers/saved/format.ts";
import { Positions } from "../core/tiers/saved/positions.ts";
import { SchemaIds } from "./schema-ids.ts";
import { SavedShareGroups } from "./share-groups.ts";

export type Contents = Pick<Manifest, "restoredClusterId" | "takenAt" | "logs">;

/** What a replica must know about records that stay in remote storage. */
export interface RemotePart {
  readonly epochs: readonly EpochEntry[];
  /** The producer snapshot at the log's end. */
  readonly producers: Uint8Array;
}

/** The epoch of each producer with an open transaction, and the offset after its last batch, by producer id. */
export type OpenTransactions = Record<number, { readonly epoch: number; readonly end: number }>;

export function trackTransaction(open: OpenTransactions, bytes: Uint8Array, at: number): void {
  if (isControl(bytes, at)) delete open[producerId(bytes, at)];
  else if (isTransactional(bytes, at))
    open[producerId(bytes, at)] = { epoch: producerEpoch(bytes, at), end: lastOffset(bytes, at) + 1 };
}

/** A copy of a log that has the offsets below `from`, and all that the rounds up to `afterRound` have. */
export interface LogTarget {
  readonly log: SavedLog;
  readonly from: number;
  readonly afterRound: number;
  /** Takes the next whole batches, which are valid only during the call. */
  append(batches: Uint8Array): Promise<void> | void;
}

type ReadLog = (log: SavedLog, visit: (batch: Uint8Array) => void) => Promise<void>;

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

  /** Gives each target the saved batches that it lacks. */
  abstract readMany(targets: readonly LogTarget[]): Promise<void>;

  /** Number of the round; 0 unless this is a moment of a continuous backup. */
  get round(): number {
    return 0;
  }

  /** Returns a value that two saved states share only if their logs have the same batches at the same offsets. */
  copyOf(_log: SavedLog): string {
    return this.manifest.restoredClusterId;
  }

  /** Returns null unless the log's records stay in remote storage. */
  remotePartOf(_log: SavedLog): RemotePart | null {
    return null;
  }

  /** Called when all files are written, and before any broker can use them. */
  async commit(): Promise<void> {}

  /** Calls `visit` with each batch of a restored log. A batch is valid only during the call. */
  async readRestored(log: SavedLog, visit: (batch: Uint8Array) => void): Promise<void> {
    const read: ReadLog = (each, take) => {
      const append = (bytes: Uint8Array): void => {
        for (let at = 0; at < bytes.length; at += batchBytes(bytes, at))
          take(bytes.subarray(at, at + batchBytes(bytes, at)));
      };
      return this.readMany([{ log: each, from: 0, afterRound: 0, append }]);
    };
    const open: OpenTransactions = {};
    if (log.topic !== GROUP_COORDINATOR.topic) {
      await read(log, (batch) => {
        trackTransaction(open, batch, 0);
        visit(batch);
      });
    }
    for (const batch of await this.addedBatches(log, open, read)) visit(batch);
  }

  /**
   * Returns the batches that follow the saved ones, or that replace them in `__consumer_offsets`. They depend only on
   * the saved state, so all replicas get the same ones.
   */
  async addedBatches(log: SavedLog, open: OpenTransactions, read: ReadLog): Promise<Uint8Array[]> {
    const { ports } = this;
    const added = { timestamp: this.manifest.takenAt, leaderEpoch: (this.leaderEpochs.get(keyOf(log)) ?? 0) + 1 };
    if (log.topic === GROUP_COORDINATOR.topic) {
      const positions = new Positions(ports);
      await read(log, (batch) => positions.replay(batch));
      const count = this.image.topics.byName.get(log.topic)?.partitions.length ?? 1;
      this.shareGroups ??= await this.readShareGroups(read);
      const shares = this.shareGroups.toRecords(
        this.image.topics,
        (group) => GROUP_COORDINATOR.partitionOf(group, count) === log.partition && !positions.hasGroup(group),
      );
      const records = [...shares, ...positions.toRecords((name) => this.logs.get(nameOf(name)), added.timestamp)];
      return batchesOf(records, { ...added, baseOffset: log.start }, ports);
    }
    const remote = this.remotePartOf(log);
    const epochs =
      remote === null
        ? Object.entries(open).map(([id, { epoch }]) => [Number(id), epoch])
        : [...openTransactions(remote.producers, ports)];
    const markers = epochs
      .sort(([a], [b]) => a - b)
      .map(([id, epoch], at) => {
        const marker = { producerId: id, producerEpoch: epoch, coordinatorEpoch: 0, commit: false };
        return buildEndTransactionMarker({ ...added, ...marker, baseOffset: log.end + at }, ports);
      });
    if (log.topic !== SCHEMAS_TOPIC || log.partition !== 0) return markers;
    const schemas = new SchemaIds(ports);
    await read(log, (batch) => schemas.replay(batch));
    return [...markers, ...batchesOf(schemas.toRecords(), { ...added, baseOffset: log.end + markers.length }, ports)];
  }

  private async readShareGroups(read: ReadLog): Promise<SavedShareGroups> {
    const groups = new SavedShareGroups(this.ports);
    for (const log of this.manifest.logs)
      if (log.topic === SHARE_COORDINATOR.topic) await read(log, (batch) => groups.replay(batch));
    return groups;
  }
}

/** Returns the epochs of the producers that have an open transaction in a snapshot, by producer id. */
export function openTransactions(snapshot: Uint8Array, { digest }: RecordPorts): Map<number, number> {
  const open = decodeProducerSnapshot(digest, snapshot)?.filter((entry) => entry.transactionFirstOffset >= 0);
  return new Map(open?.map((entry) => [entry.producerId, entry.epoch]));
}
