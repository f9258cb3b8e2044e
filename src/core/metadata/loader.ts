import { assert } from "../base/assert.ts";
import type { ForcedConfig } from "../config/emergency/forced-configs.ts";
import type { MetadataRecord } from "../protocol/metadata-records.ts";
import { MetadataDelta } from "./delta.ts";
import { emptyImage, type MetadataImage } from "./image.ts";
import { imageFromSnapshot } from "./snapshot.ts";
import { deltaToSnapshot } from "./snapshot-delta.ts";

/** A committed batch of the metadata log. Raft delivers each batch once, in log order. */
export interface CommittedBatch {
  readonly baseOffset: number;
  readonly lastOffset: number;
  readonly epoch: number;
  readonly appendTimestamp: number;
  readonly records: readonly MetadataRecord[];
}

export interface LoadedSnapshot {
  /** End offset of the snapshot (exclusive), as in its file name. */
  readonly offset: number;
  readonly epoch: number;
  readonly timestamp: number;
  readonly records: Iterable<MetadataRecord>;
}

export interface MetadataPublisher {
  /**
   * Called when the metadata has changed. `delta.image` is the previous image, and `image` is the
   * new image. If a snapshot was loaded, `delta` contains the differences from the previous image.
   */
  onMetadata(delta: MetadataDelta, image: MetadataImage): void;
}

/**
 * Creates a new image from each committed batch (Kafka: MetadataLoader). The changes in a metadata
 * transaction (KIP-868) become visible together when the transaction ends, and are discarded if it
 * is aborted.
 */
export class MetadataLoader {
  private current: MetadataImage;
  private appendTimestamp = -1;
  private readonly publishers: MetadataPublisher[] = [];
  /** Records of the open metadata transaction; null if there is none. */
  private transaction: MetadataRecord[] | null = null;
  private transactionStart = -1;

  constructor(forced: readonly ForcedConfig[] = []) {
    this.current = emptyImage(forced);
  }

  get image(): MetadataImage {
    return this.current;
  }

  /** Append time of the last batch, in ms since 1970; −1 before the first batch. */
  get lastAppendTimestamp(): number {
    return this.appendTimestamp;
  }

  /** Whether a metadata transaction is open at the end of the log. */
  get inTransaction(): boolean {
    return this.transaction !== null;
  }

  /** Adds a publisher. Publishers are called in the order in which they were added. */
  addPublisher(publisher: MetadataPublisher): void {
    this.publishers.push(publisher);
  }

  onCommit(batch: CommittedBatch): void {
    const delta = new MetadataDelta(this.current);
    let offset = batch.baseOffset;
    for (const record of batch.records) this.replay(delta, record, offset++);
    this.appendTimestamp = batch.appendTimestamp;
    // While a metadata transaction is open, the image's offset stays before the transaction.
    // Otherwise, a snapshot of the image would skip the transaction's records.
    const visible = this.transaction === null ? batch.lastOffset : this.transactionStart - 1;
    if (visible > this.current.offset) this.publish(delta, delta.apply(visible, batch.epoch));
  }

  onLoadSnapshot(snapshot: LoadedSnapshot): void {
    this.transaction = null;
    const before = this.current;
    const loaded = imageFromSnapshot(snapshot.records, snapshot.offset - 1, snapshot.epoch);
    const delta = deltaToSnapshot(before, loaded);
    this.appendTimestamp = snapshot.timestamp;
    // Applying the delta reuses the unchanged parts of the previous image, so publishers and later
    // deltas can recognize them.
    const image = delta.apply(loaded.offset, loaded.epoch);
    this.publish(delta, image);
  }

  /**
   * Called when the level of kraft.version changes. That level is stored in control records, not in
   * metadata records.
   */
  onKraftVersion(level: number): void {
    const delta = new MetadataDelta(this.current);
    delta.setKraftVersion(level);
    if (delta.featuresChanged) this.publish(delta, delta.apply(this.current.offset, this.current.epoch));
  }

  private replay(delta: MetadataDelta, record: MetadataRecord, offset: number): void {
    switch (record.kind) {
      case "BeginTransactionRecord":
        assert(this.transaction === null, "metadata transactions must not be nested");
        this.transaction = [];
        this.transactionStart = offset;
        break;
      case "EndTransactionRecord": {
        const records = this.transaction;
        assert(records !== null, "a metadata transaction ends without a start");
        this.transaction = null;
        for (const waiting of records) delta.replay(waiting);
        break;
      }
      case "AbortTransactionRecord":
        assert(this.transaction !== null, "a metadata transaction is aborted without a start");
        this.transaction = null;
        break;
      default:
        if (this.transaction === null) delta.replay(record);
        else this.transaction.push(record);
    }
  }

  private publish(delta: MetadataDelta, image: MetadataImage): void {
    this.current = image;
    for (const publisher of this.publishers) publisher.onMetadata(delta, image);
  }
}
