import type { MetadataImage } from "../metadata/image.ts";
import { MetadataLoader } from "../metadata/loader.ts";
import type { Ports } from "../ports/index.ts";
import { decodeMetadataRecord, type MetadataRecord } from "../protocol/metadata-records.ts";
import { NewerReleaseError, ProtocolError } from "../protocol/protocol-error.ts";
import {
  baseOffset,
  batchBytes,
  batchFlaw,
  computeCrc,
  crc,
  isControl,
  lastOffset,
  maxTimestamp,
  partitionLeaderEpoch,
} from "../protocol/records/batch.ts";
import { RecordCursor } from "../protocol/records/cursor.ts";
import { readSnapshot } from "../raft/snapshots/snapshot-reader.ts";
import { SnapshotStore } from "../raft/snapshots/snapshot-store.ts";
import { LOG_SUFFIX, METADATA_TOPIC, parseOffsetName, partitionDirectoryName } from "../storage/files/file-names.ts";

/** The metadata in the files of a stopped node. */
export interface StoredMetadata {
  readonly image: MetadataImage;
  /** Epoch and offset of the last record in the log. */
  readonly lastEpoch: number;
  readonly lastOffset: number;
}

/**
 * Reads the metadata log in `directory`, up to its end or the first incomplete or damaged batch.
 * Includes records that may not be committed yet, because the node with the most up-to-date log
 * would be elected leader and commit them. Returns null if there is no metadata. Throws
 * NewerReleaseError.
 */
export function readStoredMetadata(ports: Ports, directory: string): StoredMetadata | null {
  const path = `${directory}/${partitionDirectoryName(METADATA_TOPIC, 0)}`;
  if (!ports.disk.exists(path)) return null;
  const loader = new MetadataLoader();
  const last = { epoch: -1, offset: -1 };
  const store = new SnapshotStore(ports, path);
  store.load();
  for (const stored of [...store.all].reverse()) {
    const content = readSnapshot(ports, ports.disk, stored);
    if (typeof content === "string") continue;
    const { offset, epoch } = content.id;
    if (offset > 0)
      loader.onLoadSnapshot({
        offset,
        epoch,
        timestamp: content.lastContainedLogTimestamp,
        records: content.records(),
      });
    last.epoch = epoch;
    last.offset = offset - 1;
    break;
  }
  for (const { name } of ports.disk.list(path)) {
    if (parseOffsetName(name, LOG_SUFFIX) < 0) continue;
    const bytes = ports.disk.readFile(`${path}/${name}`);
    for (let at = 0; isIntact(ports, bytes, at); at += batchBytes(bytes, at)) {
      if (lastOffset(bytes, at) <= last.offset) continue;
      // Records after a gap may refer to the missing ones.
      if (baseOffset(bytes, at) > last.offset + 1) break;
      const records = isControl(bytes, at) ? [] : decodeRecords(ports, bytes, at);
      if (records === null) break;
      last.epoch = partitionLeaderEpoch(bytes, at);
      last.offset = lastOffset(bytes, at);
      if (isControl(bytes, at)) continue;
      loader.onCommit({
        baseOffset: baseOffset(bytes, at),
        lastOffset: last.offset,
        epoch: last.epoch,
        appendTimestamp: maxTimestamp(bytes, at),
        records,
      });
    }
  }
  const { image } = loader;
  return image.offset < 0 ? null : { image, lastEpoch: last.epoch, lastOffset: last.offset };
}

function isIntact({ digest }: Ports, bytes: Uint8Array, at: number): boolean {
  return batchFlaw(bytes, at, bytes.length) === null && crc(bytes, at) === computeCrc(digest, bytes, at);
}

/** Returns the records of a batch; null if they are not metadata, as in another log's file. */
function decodeRecords({ compression }: Ports, bytes: Uint8Array, at: number): MetadataRecord[] | null {
  const records: MetadataRecord[] = [];
  const cursor = new RecordCursor(compression);
  cursor.reset(bytes, at);
  try {
    while (cursor.next()) {
      records.push(decodeMetadataRecord(cursor.bytes, cursor.valueAt, cursor.valueAt + cursor.valueLength));
    }
  } catch (error) {
    if (!(error instanceof ProtocolError) || error instanceof NewerReleaseError) throw error;
    return null;
  }
  return records;
}
