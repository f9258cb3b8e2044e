import type { Disk, Ports } from "../../ports/index.ts";
import { decode, ProtocolError } from "../../protocol/codec.ts";
import { decodeMetadataRecord, type MetadataRecord } from "../../protocol/metadata-records.ts";
import { SnapshotHeaderRecord } from "../../protocol/raft/snapshot-header.ts";
import {
  baseOffset,
  batchBytes,
  batchFlaw,
  computeCrc,
  crc,
  isControl,
  lastOffset,
} from "../../protocol/records/batch.ts";
import { ControlType, parseControlType } from "../../protocol/records/control.ts";
import { RecordCursor } from "../../protocol/records/cursor.ts";
import { ControlRecordReader, type ControlRecordSink } from "../control-records.ts";
import type { VoterSet } from "../voters/voter-set.ts";
import { contradictsLabels } from "./snapshot-labels.ts";
import type { SnapshotId, StoredSnapshot } from "./snapshot-store.ts";

/** The content of an intact snapshot, meaning one with a header, a footer and valid CRCs. */
export class SnapshotContent implements ControlRecordSink {
  readonly id: SnapshotId;
  readonly lastContainedLogTimestamp: number;
  /** Voters at the end of the snapshot; null under kraft.version 0. */
  voters: VoterSet | null = null;
  kraftVersion = 0;
  private readonly ports: Ports;
  private readonly bytes: Uint8Array;

  constructor(ports: Ports, id: SnapshotId, bytes: Uint8Array, lastContainedLogTimestamp: number) {
    this.ports = ports;
    this.id = id;
    this.bytes = bytes;
    this.lastContainedLogTimestamp = lastContainedLogTimestamp;
  }

  addVoters(_offset: number, voters: VoterSet): void {
    this.voters = voters;
  }

  addKraftVersion(_offset: number, level: number): void {
    this.kraftVersion = level;
  }

  /**
   * Yields the metadata records. Throws ProtocolError for a record that this release cannot read.
   */
  *records(): Generator<MetadataRecord> {
    const cursor = new RecordCursor(this.ports.compression);
    const { bytes } = this;
    for (let at = 0; at < bytes.length; at += batchBytes(bytes, at)) {
      if (isControl(bytes, at)) continue;
      cursor.reset(bytes, at);
      while (cursor.next()) {
        if (cursor.valueLength < 0) throw new ProtocolError("a metadata record without a value");
        yield decodeMetadataRecord(cursor.bytes, cursor.valueAt, cursor.valueAt + cursor.valueLength);
      }
      if (cursor.flaw !== null) throw new ProtocolError(cursor.flaw);
    }
  }
}

/**
 * Reads and validates a snapshot. Returns a description of the damage if it is not intact. Throws
 * DiskError.
 */
export function readSnapshot(ports: Ports, disk: Disk, snapshot: StoredSnapshot): SnapshotContent | string {
  const content = parseSnapshot(ports, snapshot, disk.readFile(snapshot.path));
  const isOther = typeof content !== "string" && contradictsLabels(disk, snapshot.path);
  return isOther ? "the content of another snapshot" : content;
}

function parseSnapshot(ports: Ports, id: SnapshotId, bytes: Uint8Array): SnapshotContent | string {
  const cursor = new RecordCursor(ports.compression);
  let timestamp: number | null = null;
  let hasFooter = false;
  let next = 0;
  for (let at = 0; at < bytes.length; at += batchBytes(bytes, at)) {
    const flaw = batchFlaw(bytes, at, bytes.length);
    if (flaw !== null) return `an invalid batch at ${at} (${flaw})`;
    if (crc(bytes, at) !== computeCrc(ports.digest, bytes, at)) return `a batch at ${at} that does not match its CRC`;
    if (hasFooter) return "a batch after the footer";
    if (baseOffset(bytes, at) !== next) return `a batch at ${at} with a wrong offset`;
    next = lastOffset(bytes, at) + 1;
    if (!isControl(bytes, at)) {
      if (timestamp === null) return "no header";
      continue;
    }
    cursor.reset(bytes, at);
    while (cursor.next()) {
      const type = parseControlType(cursor.key);
      if (type === ControlType.SNAPSHOT_FOOTER) hasFooter = true;
      if (type !== ControlType.SNAPSHOT_HEADER) continue;
      const { value } = cursor;
      if (value === null) return "a header without content";
      try {
        timestamp = decode(SnapshotHeaderRecord, 0, value).lastContainedLogTimestamp;
      } catch (error) {
        if (!(error instanceof ProtocolError)) throw error;
        return error.message;
      }
    }
    if (cursor.flaw !== null) return cursor.flaw;
  }
  if (timestamp === null) return "no header";
  if (!hasFooter) return "no footer";
  const content = new SnapshotContent(ports, id, bytes, timestamp);
  return new ControlRecordReader(ports).read(bytes, content) ?? content;
}
