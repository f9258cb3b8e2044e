import { assert } from "../base/assert.ts";
import { concatBytes } from "../base/bytes.ts";
import type { Uuid } from "../base/uuid.ts";
import type { HostPort } from "../config/node-config.ts";
import { bootstrapRecords } from "../metadata/bootstrap.ts";
import { unknownLevelIn } from "../metadata/feature-levels.ts";
import type { Compression, Digest, Disk, Ports } from "../ports/index.ts";
import { encode } from "../protocol/codec.ts";
import { decodeMetadataRecord, encodeMetadataRecord, type MetadataRecord } from "../protocol/metadata-records.ts";
import { NewerReleaseError, ProtocolError } from "../protocol/protocol-error.ts";
import { KRaftVersionRecord } from "../protocol/raft/kraft-version.ts";
import { SnapshotFooterRecord } from "../protocol/raft/snapshot-footer.ts";
import { SnapshotHeaderRecord } from "../protocol/raft/snapshot-header.ts";
import { VotersRecord } from "../protocol/raft/voters.ts";
import { BATCH_HEADER_BYTES, batchBytes, batchFlaw, computeCrc, crc, isControl } from "../protocol/records/batch.ts";
import { buildBatch, type RecordInput } from "../protocol/records/builder.ts";
import { ControlType, controlKey } from "../protocol/records/control.ts";
import { RecordCursor } from "../protocol/records/cursor.ts";
import { METADATA_TOPIC, partitionDirectoryName } from "../storage/files/file-names.ts";
import { StorageError } from "../storage/storage-error.ts";

/**
 * Name of the bootstrap file, which `format` writes to each log directory. The first active
 * controller copies the file's records into the metadata log.
 */
export const BOOTSTRAP_FILE = "bootstrap.checkpoint";

/** Path of the quorum's first snapshot, relative to the log directory. */
export const FIRST_SNAPSHOT = `${partitionDirectoryName(METADATA_TOPIC, 0)}/00000000000000000000-0000000000.checkpoint`;

export interface FilePorts {
  readonly disk: Disk;
  readonly digest: Digest;
  readonly compression: Compression;
}

/** A voter of a dynamic quorum, as `format` records it (KIP-853). */
export interface InitialVoter extends HostPort {
  readonly id: number;
  readonly directoryId: Uuid;
}

/** Encodes bootstrap.checkpoint, a snapshot whose records start at offset 0 in epoch 0. */
export function encodeBootstrap(
  records: readonly MetadataRecord[],
  timestamp: number,
  ports: Omit<FilePorts, "disk">,
): Uint8Array {
  const values = records.map((record) => ({ key: null, value: encodeMetadataRecord(record) }));
  return encodeFile([headerRecord(timestamp)], values, timestamp, ports);
}

/**
 * Encodes `00000000000000000000-0000000000.checkpoint`, the file in the metadata log's directory
 * that lists the initial voters. `listenerName` is the first controller listener.
 */
export function encodeInitialVoters(
  voters: readonly InitialVoter[],
  listenerName: string,
  timestamp: number,
  ports: FilePorts,
): Uint8Array {
  const controls = [
    headerRecord(timestamp),
    controlRecord(ControlType.KRAFT_VERSION, encode(KRaftVersionRecord, 0, { version: 0, kRaftVersion: 1 })),
    controlRecord(
      ControlType.KRAFT_VOTERS,
      encode(VotersRecord, 0, {
        version: 0,
        voters: voters.map(({ id, directoryId, host, port }) => ({
          voterId: id,
          voterDirectoryId: directoryId,
          endpoints: [{ name: listenerName, host, port }],
          kRaftVersionFeature: { minSupportedVersion: 0, maxSupportedVersion: 1 },
        })),
      }),
    ),
  ];
  return encodeFile(controls, [], timestamp, ports);
}

/**
 * Returns the initial records that the directory was formatted with, or null if it has none. Since
 * Kafka 4.4, they are in the quorum's first snapshot instead of the bootstrap file. Throws DiskError
 * if reading fails, and ProtocolError if a file is damaged or from a newer release.
 */
export function readBootstrap(directory: string, ports: FilePorts): MetadataRecord[] | null {
  const [snapshot, file] = [FIRST_SNAPSHOT, BOOTSTRAP_FILE].map((name) =>
    readIfExists(ports.disk, `${directory}/${name}`),
  );
  if (snapshot !== null) {
    const flaw = snapshotFlaw(snapshot, ports);
    if (flaw !== null && file === null) throw new ProtocolError(`${FIRST_SNAPSHOT} has ${flaw}`);
    const records = flaw === null ? decodeBootstrap(snapshot, ports) : [];
    if (records.length > 0) return records;
  }
  if (file === null) return null;
  const flaw = snapshotFlaw(file, ports);
  if (flaw !== null) throw new ProtocolError(`it has ${flaw}`);
  return decodeBootstrap(file, ports);
}

function readIfExists(disk: Disk, path: string): Uint8Array | null {
  return disk.exists(path) ? disk.readFile(path) : null;
}

/** Returns what is wrong with the batches of a snapshot, or null if they are intact and complete. */
function snapshotFlaw(bytes: Uint8Array, { digest }: FilePorts): string | null {
  let controlBatches = 0;
  for (let at = 0; at < bytes.length; at += batchBytes(bytes, at)) {
    if (batchFlaw(bytes, at, bytes.length) !== null || crc(bytes, at) !== computeCrc(digest, bytes, at))
      return `a damaged batch at ${at}`;
    if (isControl(bytes, at)) controlBatches++;
  }
  return controlBatches < 2 ? "no footer" : null;
}

/** The records with which a controller would begin a cluster. */
export interface Bootstrap {
  /** Empty if there is a problem. */
  readonly records: readonly MetadataRecord[];
  /** The reason why this controller cannot begin a cluster; null if it can. It can always join one. */
  readonly problem: StorageError | null;
}

/**
 * Returns the initial records of the metadata log. If the directory has none, returns the defaults,
 * and writes them to the bootstrap file if `isNew` is true. Throws StorageError if a newer release
 * has formatted a new directory.
 */
export function loadBootstrap(directory: string, ports: Ports, isNew: boolean): Bootstrap {
  const found = readUsableBootstrap(directory, ports);
  if (found instanceof StorageError) {
    if (found.code === "LATER_RELEASE" && isNew) throw found;
    if (found.code === "DAMAGED")
      ports.logger.warn(`${BOOTSTRAP_FILE} is damaged, but only a controller that begins a cluster needs it.`);
    return { records: [], problem: found };
  }
  const records = found ?? bootstrapRecords();
  if (found === null && isNew) {
    const bytes = encodeBootstrap(records, ports.clock.wallMs(), ports);
    ports.disk.writeFileAtomically(`${directory}/${BOOTSTRAP_FILE}`, bytes, {
      onDiskDone: (error) => {
        if (error !== null) ports.logger.warn(`Failed to write ${BOOTSTRAP_FILE}.`, { error: error.message });
      },
    });
  }
  return { records, problem: null };
}

/** Returns the initial records, the reason why they are unusable, or null if the directory has none. */
function readUsableBootstrap(directory: string, ports: Ports): readonly MetadataRecord[] | StorageError | null {
  let records: MetadataRecord[] | null;
  try {
    records = readBootstrap(directory, ports);
  } catch (error) {
    if (!(error instanceof ProtocolError)) throw error;
    if (error instanceof NewerReleaseError)
      return new StorageError(
        "LATER_RELEASE",
        directory,
        `${directory} was formatted by a newer release. ${error.message}`,
      );
    const hasFile = ports.disk.exists(`${directory}/${BOOTSTRAP_FILE}`);
    const message = `${hasFile ? `${directory}/${BOOTSTRAP_FILE}` : directory} cannot be read: ${error.message}. Restore the file, or format the node again into an empty directory.`;
    return new StorageError("DAMAGED", directory, message);
  }
  const problem = unknownLevelIn(records ?? []);
  if (problem === null) return records;
  const message = `${directory} was formatted for a newer release. ${problem}. Format an empty directory with a lower level, using --feature or --release-version.`;
  return new StorageError("LATER_RELEASE", directory, message);
}

/** Decodes the metadata records of a bootstrap file. Throws ProtocolError if `bytes` is damaged. */
export function decodeBootstrap(bytes: Uint8Array, ports: Pick<FilePorts, "compression">): MetadataRecord[] {
  const records: MetadataRecord[] = [];
  const cursor = new RecordCursor(ports.compression);
  let at = 0;
  while (at < bytes.length) {
    const size = at + BATCH_HEADER_BYTES <= bytes.length ? batchBytes(bytes, at) : -1;
    if (size < BATCH_HEADER_BYTES || at + size > bytes.length)
      throw new ProtocolError("the file ends in the middle of a batch");
    if (!isControl(bytes, at)) {
      cursor.reset(bytes, at);
      while (cursor.next()) {
        records.push(decodeMetadataRecord(cursor.bytes, cursor.valueAt, cursor.valueAt + cursor.valueLength));
      }
      if (cursor.flaw !== null) throw new ProtocolError(cursor.flaw);
    }
    at += size;
  }
  return records;
}

function encodeFile(
  controls: readonly RecordInput[],
  values: readonly RecordInput[],
  timestamp: number,
  ports: Omit<FilePorts, "disk">,
): Uint8Array {
  assert(controls.length > 0, "a snapshot starts with its header");
  let baseOffset = 0;
  const batch = (records: readonly RecordInput[], isControl: boolean): Uint8Array => {
    const bytes = buildBatch({ baseOffset, leaderEpoch: 0, timestamp, isControl }, records, ports);
    baseOffset += records.length;
    return bytes;
  };
  const chunks = [batch(controls, true)];
  if (values.length > 0) chunks.push(batch(values, false));
  chunks.push(
    batch([controlRecord(ControlType.SNAPSHOT_FOOTER, encode(SnapshotFooterRecord, 0, { version: 0 }))], true),
  );
  return concatBytes(chunks);
}

function headerRecord(timestamp: number): RecordInput {
  const value = encode(SnapshotHeaderRecord, 0, { version: 0, lastContainedLogTimestamp: timestamp });
  return controlRecord(ControlType.SNAPSHOT_HEADER, value);
}

function controlRecord(type: number, value: Uint8Array): RecordInput {
  return { key: controlKey(type), value };
}
