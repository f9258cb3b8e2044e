import { bootstrapRecords } from "../../metadata/bootstrap.ts";
import type { MetadataImage } from "../../metadata/image.ts";
import { DiskError, type Ports } from "../../ports/index.ts";
import { decodeMetadataRecord, type MetadataRecord } from "../../protocol/metadata-records.ts";
import { ProtocolError } from "../../protocol/protocol-error.ts";
import { isControl, lastOffset, partitionLeaderEpoch } from "../../protocol/records/batch.ts";
import { RecordCursor } from "../../protocol/records/cursor.ts";
import { ControlRecordReader, type ControlRecordSink } from "../../raft/control-records.ts";
import { readSnapshot } from "../../raft/snapshots/snapshot-reader.ts";
import type { StoredSnapshot } from "../../raft/snapshots/snapshot-store.ts";
import type { VoterSet } from "../../raft/voters/voter-set.ts";
import type { LogPosition } from "../../raft/voters/voter-verdict.ts";
import { METADATA_TOPIC, partitionDirectoryName } from "../../storage/files/file-names.ts";
import { readBootstrap } from "../bootstrap-file.ts";
import { LenientReplay } from "./lenient-replay.ts";
import { type FileDamage, offsetOfFile, segmentFiles, walkLog } from "./log-walk.ts";
import { scanSegment } from "./segment-scan.ts";

/** Everything that can still be read from the metadata log of a stopped node. */
export interface SalvagedMetadata {
  readonly image: MetadataImage;
  /** End offset (exclusive) and epoch of the last intact batch; 0 if there is none. */
  readonly endOffset: number;
  readonly lastEpoch: number;
  /** End of the last batch that changed the metadata, and so was not a control batch or a no-op. */
  readonly lastChange: LogPosition;
  /** Voters of a dynamic quorum; null if the log contains none. */
  readonly voters: VoterSet | null;
  readonly damage: readonly FileDamage[];
  /** Number of intact records that refer to something that was created in a damaged batch. */
  readonly droppedRecords: number;
}

const SNAPSHOT_NAME = /^(\d{20})-(\d{10})\.checkpoint$/;

export function metadataLogPath(metadataDirectory: string): string {
  return `${metadataDirectory}/${partitionDirectoryName(METADATA_TOPIC, 0)}`;
}

/**
 * Reads all intact batches of a metadata log, including those after damage and those that may not be
 * committed. Changes no file. Throws DiskError.
 */
export function salvageMetadata(ports: Ports, metadataDirectory: string): SalvagedMetadata {
  const path = metadataLogPath(metadataDirectory);
  const found = new Salvage(ports).read(path, []);
  if (found.image.features.metadataVersion > 0 || found.endOffset === 0 || found.damage.length === 0) return found;
  // The log's first records are lost, but the bootstrap file has a copy of them.
  return new Salvage(ports).read(path, initialRecords(ports, metadataDirectory));
}

/** Returns the metadata at the end of a log; null if it cannot be read, which the node's start reports. */
export function readNewestImage(ports: Ports, metadataDirectory: string): MetadataImage | null {
  try {
    return salvageMetadata(ports, metadataDirectory).image;
  } catch (error) {
    if (error instanceof DiskError || error instanceof ProtocolError) return null;
    throw error;
  }
}

function initialRecords(ports: Ports, metadataDirectory: string): MetadataRecord[] {
  try {
    return readBootstrap(metadataDirectory, ports) ?? bootstrapRecords();
  } catch (error) {
    if (!(error instanceof ProtocolError || error instanceof DiskError)) throw error;
    return bootstrapRecords();
  }
}

class Salvage implements ControlRecordSink {
  private readonly ports: Ports;
  private readonly replay = new LenientReplay();
  private readonly cursor: RecordCursor;
  private readonly controlRecords: ControlRecordReader;
  private readonly damage: FileDamage[] = [];
  private voters: VoterSet | null = null;
  private endOffset = 0;
  private lastEpoch = 0;
  private lastChange: LogPosition = { epoch: 0, offset: 0 };

  constructor(ports: Ports) {
    this.ports = ports;
    this.cursor = new RecordCursor(ports.compression);
    this.controlRecords = new ControlRecordReader(ports);
  }

  addVoters(_offset: number, voters: VoterSet): void {
    this.voters = voters;
  }

  addKraftVersion(): void {}

  read(path: string, initial: readonly MetadataRecord[]): SalvagedMetadata {
    for (const record of initial) this.replay.add(record);
    if (this.ports.disk.exists(path)) {
      const files = segmentFiles(this.ports.disk, path);
      const logStart = files.length === 0 ? Number.POSITIVE_INFINITY : offsetOfFile(files[0]);
      const snapshot = this.chooseSnapshot(path, logStart);
      if (snapshot !== null) this.readSnapshot(snapshot);
      if (files.length > 0 && logStart > this.endOffset) this.addGap(files[0], this.endOffset, logStart);
      this.readLog(files);
    }
    const { endOffset, lastEpoch, lastChange, voters, damage, replay } = this;
    const image = replay.image(endOffset - 1, lastEpoch);
    return { image, endOffset, lastEpoch, lastChange, voters, damage, droppedRecords: replay.dropped };
  }

  /**
   * Returns the newest intact snapshot that the log continues. Without one, returns null if the log
   * is complete, and the newest snapshot otherwise.
   */
  private chooseSnapshot(path: string, logStart: number): StoredSnapshot | null {
    const { ports } = this;
    const snapshots = ports.disk
      .list(path)
      .map(({ name }) => SNAPSHOT_NAME.exec(name))
      .filter((match) => match !== null)
      .map(([name, offset, epoch]) => ({ path: `${path}/${name}`, offset: +offset, epoch: +epoch, bytes: 0 }))
      .reverse();
    const intact = snapshots.find(
      (each) => each.offset >= logStart && typeof readSnapshot(ports, ports.disk, each) !== "string",
    );
    return intact ?? (logStart === 0 ? null : (snapshots[0] ?? null));
  }

  private readSnapshot(snapshot: StoredSnapshot): void {
    const { path: file } = snapshot;
    const flaw = readSnapshot(this.ports, this.ports.disk, snapshot);
    if (typeof flaw === "string")
      this.damage.push({ file, position: -1, from: -1, to: -1, detail: `the snapshot has ${flaw}` });
    for (const { batch } of scanSegment(this.ports, file)) if (batch !== null) this.readBatch(batch);
    this.endOffset = snapshot.offset;
    this.lastEpoch = snapshot.epoch;
    this.lastChange = { epoch: snapshot.epoch, offset: snapshot.offset };
  }

  private readLog(files: readonly string[]): void {
    const covered = this.endOffset;
    for (const part of walkLog(this.ports, files, true)) {
      if (part.kind === "gap") {
        if (part.to > covered) this.addGap(part.file, Math.max(covered, part.from), part.to);
      } else if (part.kind === "damage") {
        const { from, to } = part.damage;
        if (to >= 0 && to <= covered && from < covered) continue;
        this.damage.push({ ...part.damage, from: Math.max(covered, from) });
        // Damage at the end is usually a torn write, which leaves a transaction unfinished.
        if (to > from) this.replay.skipDamage();
      } else if (lastOffset(part.bytes, 0) >= covered) {
        this.readBatch(part.bytes);
        this.endOffset = lastOffset(part.bytes, 0) + 1;
        this.lastEpoch = partitionLeaderEpoch(part.bytes, 0);
      }
    }
  }

  private addGap(file: string, from: number, to: number): void {
    this.damage.push({ file, position: -1, from, to, detail: "the segments before this file are missing" });
    this.replay.skipDamage();
  }

  /** Replays a batch. Throws ProtocolError for a record that this release cannot read. */
  private readBatch(bytes: Uint8Array): void {
    if (isControl(bytes, 0)) {
      this.controlRecords.readBatch(bytes, 0, this);
      return;
    }
    const { cursor } = this;
    cursor.reset(bytes, 0);
    while (cursor.next()) {
      const record = decodeMetadataRecord(cursor.bytes, cursor.valueAt, cursor.valueAt + cursor.valueLength);
      this.replay.add(record);
      if (record.kind !== "NoOpRecord")
        this.lastChange = { epoch: partitionLeaderEpoch(bytes, 0), offset: lastOffset(bytes, 0) + 1 };
    }
  }
}
