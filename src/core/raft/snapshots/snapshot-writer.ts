import { type DiskCompletion, DiskError, type DiskFile, type Ports, type TimerTask } from "../../ports/index.ts";
import { encode } from "../../protocol/codec.ts";
import { encodeMetadataRecord, type MetadataRecord } from "../../protocol/metadata-records.ts";
import { SnapshotFooterRecord } from "../../protocol/raft/snapshot-footer.ts";
import { SnapshotHeaderRecord } from "../../protocol/raft/snapshot-header.ts";
import { buildBatch, type RecordInput } from "../../protocol/records/builder.ts";
import { ControlType, controlKey } from "../../protocol/records/control.ts";
import { removeFile } from "../../storage/deletion/files.ts";
import { kraftVersionRecord, votersRecord } from "../control-records.ts";
import type { VoterSet } from "../voters/voter-set.ts";
import type { SnapshotId, SnapshotStore } from "./snapshot-store.ts";

export interface SnapshotWriteListener {
  onSnapshotWritten(id: SnapshotId, error: DiskError | null): void;
}

const SLICE_MS = 5;
const BATCH_BYTES = 256 * 1024;

/** Returns the records at the beginning of a snapshot. `voters` is null under kraft.version 0. */
function headerRecords(timestamp: number, kraftVersion: number, voters: VoterSet | null): RecordInput[] {
  const header = encode(SnapshotHeaderRecord, 0, { version: 0, lastContainedLogTimestamp: timestamp });
  const records: RecordInput[] = [{ key: controlKey(ControlType.SNAPSHOT_HEADER), value: header }];
  if (kraftVersion > 0) records.push(kraftVersionRecord(kraftVersion));
  if (kraftVersion > 0 && voters !== null) records.push(votersRecord(voters));
  return records;
}

function footerRecord(): RecordInput {
  return { key: controlKey(ControlType.SNAPSHOT_FOOTER), value: encode(SnapshotFooterRecord, 0, { version: 0 }) };
}

/** Builds consecutive batches, starting at offset 0. */
class SnapshotBatchBuilder {
  private readonly ports: Ports;
  private readonly epoch: number;
  private next = 0;

  constructor(ports: Ports, epoch: number) {
    this.ports = ports;
    this.epoch = epoch;
  }

  buildControl(records: readonly RecordInput[]): Uint8Array {
    return this.build(records, true);
  }

  buildData(values: readonly Uint8Array[]): Uint8Array {
    return this.build(
      values.map((value) => ({ key: null, value })),
      false,
    );
  }

  private build(records: readonly RecordInput[], isControl: boolean): Uint8Array {
    const timestamp = this.ports.clock.wallMs();
    const options = { baseOffset: this.next, leaderEpoch: this.epoch, timestamp, isControl };
    this.next += records.length;
    return buildBatch(options, records, this.ports);
  }
}

/**
 * Writes a snapshot to a partial file over several turns of the event loop, then syncs and renames
 * the file.
 */
export class SnapshotWriter implements TimerTask, DiskCompletion {
  readonly id: SnapshotId;
  private readonly ports: Ports;
  private readonly store: SnapshotStore;
  private readonly records: Iterator<MetadataRecord>;
  private readonly listener: SnapshotWriteListener;
  private readonly chain: SnapshotBatchBuilder;
  private readonly file: DiskFile;
  private position = 0;
  private step: "header" | "records" | "footer" | "sync" | "label" | "publish" = "header";
  private readonly header: readonly RecordInput[];
  private isStopped = false;

  /** Creates the partial file. Throws DiskError if that fails. */
  constructor(
    ports: Ports,
    store: SnapshotStore,
    id: SnapshotId,
    timestamp: number,
    kraftVersion: number,
    voters: VoterSet | null,
    records: Iterable<MetadataRecord>,
    listener: SnapshotWriteListener,
  ) {
    this.ports = ports;
    this.store = store;
    this.id = id;
    this.records = records[Symbol.iterator]();
    this.listener = listener;
    this.chain = new SnapshotBatchBuilder(ports, id.epoch);
    const path = store.partialPath(id);
    removeFile(ports.disk, path, "unfinished");
    this.file = ports.disk.open(path, true);
    this.header = headerRecords(timestamp, kraftVersion, voters);
  }

  start(): void {
    this.write(this.chain.buildControl(this.header));
  }

  stop(): void {
    this.isStopped = true;
  }

  private write(chunk: Uint8Array): void {
    const position = this.position;
    this.position += chunk.length;
    this.file.write(position, [chunk], this);
  }

  onDiskDone(error: DiskError | null): void {
    if (this.isStopped) {
      this.file.close();
      return;
    }
    if (error !== null) {
      this.file.close();
      this.listener.onSnapshotWritten(this.id, error);
      return;
    }
    switch (this.step) {
      case "header":
        this.step = "records";
        this.ports.timers.schedule(0, this);
        break;
      case "records":
        this.ports.timers.schedule(0, this);
        break;
      case "footer":
        this.step = "sync";
        this.file.sync(this);
        break;
      case "sync":
        this.file.close();
        this.step = "label";
        this.guard(() => this.store.label(this.id, this));
        break;
      case "label":
        this.step = "publish";
        this.guard(() => this.store.publish(this.id, this.position, this));
        break;
      case "publish":
        this.listener.onSnapshotWritten(this.id, null);
        break;
    }
  }

  private guard(work: () => void): void {
    try {
      work();
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.listener.onSnapshotWritten(this.id, error);
    }
  }

  onTimer(): void {
    if (this.isStopped) {
      this.file.close();
      return;
    }
    const until = this.ports.clock.monotonicMs() + SLICE_MS;
    const values: Uint8Array[] = [];
    let bytes = 0;
    while (values.length === 0 || (bytes < BATCH_BYTES && this.ports.clock.monotonicMs() < until)) {
      const next = this.records.next();
      if (next.done === true) {
        if (values.length > 0) break;
        this.step = "footer";
        this.write(this.chain.buildControl([footerRecord()]));
        return;
      }
      const value = encodeMetadataRecord(next.value);
      values.push(value);
      bytes += value.length;
    }
    this.write(this.chain.buildData(values));
  }
}
