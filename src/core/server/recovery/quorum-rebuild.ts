import { concatBytes } from "../../base/bytes.ts";
import type { MetadataImage } from "../../metadata/image.ts";
import { MetadataFloors } from "../../metadata/restored-metadata.ts";
import { withRetentionHold } from "../../metadata/retention-hold.ts";
import type { Ports } from "../../ports/index.ts";
import { encode } from "../../protocol/codec.ts";
import { encodeMetadataRecord, type MetadataRecord } from "../../protocol/metadata-records.ts";
import { SnapshotFooterRecord } from "../../protocol/raft/snapshot-footer.ts";
import { SnapshotHeaderRecord } from "../../protocol/raft/snapshot-header.ts";
import { buildBatch, type RecordInput } from "../../protocol/records/builder.ts";
import { ControlType, controlKey } from "../../protocol/records/control.ts";
import { kraftVersionRecord, votersRecord } from "../../raft/control-records.ts";
import { localEndpoints } from "../../raft/raft-options.ts";
import { setVoterClaim, trustVoter } from "../../raft/voters/voter-file.ts";
import { KRAFT_VERSIONS, VoterSet } from "../../raft/voters/voter-set.ts";
import { METADATA_TOPIC, offsetName, setAsideName } from "../../storage/files/file-names.ts";
import { StorageError } from "../../storage/storage-error.ts";
import { metadataLogPath } from "./metadata-salvage.ts";
import type { NodeContents, NodeFiles } from "./node-contents.ts";

/**
 * Amounts by which the rebuilt metadata raises epochs and producer ids. The lost metadata may have
 * used the next values, which then still appear in logs and clients. The quorum's epoch rises too,
 * so that the survivor wins the next election.
 */
const EPOCH_MARGIN = 1_000;
const PRODUCER_ID_MARGIN = 1_000_000;
const RECORDS_PER_BATCH = 500;

/**
 * Returns the voters of a dynamic quorum after the rebuild, or null for a static quorum. The
 * survivor becomes the only voter, because a replaced disk has another directory id and so cannot
 * vote. Throws StorageError if the node cannot be the survivor.
 */
export function rebuiltVoters({ files, directories, metadata }: NodeContents): VoterSet | null {
  const { id, config, metadataDirectory } = files;
  const unusable = (why: string): StorageError =>
    new StorageError("UNUSABLE", metadataDirectory, `The quorum cannot be rebuilt from node ${id}: ${why}`);
  const directoryId = directories.find(({ path }) => path === metadataDirectory)?.directoryId ?? null;
  if (metadata.image.features.metadataVersion === 0) throw unusable(`${metadataDirectory} contains no metadata.`);
  if (directoryId === null) throw unusable(`${metadataDirectory}/meta.properties is missing or damaged.`);
  const { controllers } = metadata.image.cluster;
  const isController =
    config?.isController ?? (controllers.size === 0 || controllers.has(id) || metadata.damage.length > 0);
  if (!isController)
    throw unusable(
      `it is not a controller. Copy its folder ${metadataLogPath(metadataDirectory)} to a controller, and rebuild from that node.`,
    );
  if (metadata.voters === null && (config === null || config.quorumVoters.length > 0)) return null;
  const endpoints = config === null ? (metadata.voters?.endpointsOf(id) ?? []) : localEndpoints(config);
  if (endpoints.length === 0)
    throw unusable("its metadata does not have its address. Use --config instead of --data-dir.");
  return new VoterSet([{ id, directoryId, endpoints, kraftVersions: KRAFT_VERSIONS }]);
}

/**
 * Replaces the survivor's metadata log with a snapshot of everything that it can still read. Returns
 * the path to which the old log was moved. Throws DiskError and StorageError.
 */
export function rebuildFrom(ports: Ports, survivor: NodeContents): string | null {
  const { disk } = ports;
  const { files, metadata, knownEnd, knownEpoch } = survivor;
  const epoch = knownEpoch + EPOCH_MARGIN;
  const snapshot = encodeSnapshot(ports, rebuiltRecords(metadata.image, files.id), rebuiltVoters(survivor), epoch);
  // The new log is complete before the old one moves, so a full disk changes nothing.
  const prepared = newSetAsidePath(ports, files);
  disk.makeDirectory(prepared);
  disk.writeFileAtomicallySync(
    `${prepared}/${offsetName(knownEnd + 1)}-${String(epoch).padStart(10, "0")}.checkpoint`,
    snapshot,
  );
  const moved = setMetadataAside(ports, files);
  disk.rename(prepared, metadataLogPath(files.metadataDirectory));
  disk.syncDirectorySync(files.metadataDirectory);
  trustVoter(ports, files.metadataDirectory);
  return moved;
}

/**
 * Prepares a node to copy the survivor's metadata. Returns the path to which its own metadata log was
 * moved, or null if it had none. Throws DiskError.
 */
export function followSurvivor(ports: Ports, files: NodeFiles): string | null {
  const moved = setMetadataAside(ports, files);
  setVoterClaim(ports, files.metadataDirectory, { epoch: EPOCH_MARGIN, offset: 1 }, "trusted");
  return moved;
}

function setMetadataAside(ports: Ports, files: NodeFiles): string | null {
  const path = metadataLogPath(files.metadataDirectory);
  if (!ports.disk.exists(path)) return null;
  const target = newSetAsidePath(ports, files);
  ports.disk.rename(path, target);
  ports.disk.syncDirectorySync(files.metadataDirectory);
  return target;
}

function newSetAsidePath({ random }: Ports, files: NodeFiles): string {
  return `${files.metadataDirectory}/${setAsideName(METADATA_TOPIC, 0, random, "stray")}`;
}

function* rebuiltRecords(image: MetadataImage, survivorId: number): Generator<MetadataRecord> {
  const nextProducerId = image.producerIds.nextProducerId + PRODUCER_ID_MARGIN;
  const restored = new MetadataFloors().restore({ ...image, producerIds: { nextProducerId } });
  for (const record of withRetentionHold(restored)) {
    if (record.kind === "PartitionRecord") {
      const { isr, eligibleLeaderReplicas: elr, lastKnownElr: former, leaderEpoch } = record.value;
      const lastKnownElr = [...new Set([...(elr ?? []), ...(former ?? [])])];
      // The survivor may have left the ISR since, so the replicas must be compared before one leads.
      const unproven = isr.length === 0 && elr?.length ? { eligibleLeaderReplicas: [], lastKnownElr } : {};
      yield { ...record, value: { ...record.value, ...unproven, leaderEpoch: leaderEpoch + EPOCH_MARGIN } };
    } else if (record.kind === "RegisterBrokerRecord" && record.value.brokerId !== survivorId) {
      // A broker that has run in another cluster may have been given the same epoch there, and would
      // then count as having lost nothing. No broker ever gets epoch 0.
      yield { ...record, value: { ...record.value, brokerEpoch: 0 } };
    } else yield record;
  }
}

function encodeSnapshot(
  ports: Ports,
  records: Iterable<MetadataRecord>,
  voters: VoterSet | null,
  leaderEpoch: number,
): Uint8Array {
  const timestamp = ports.clock.wallMs();
  const batches: Uint8Array[] = [];
  let baseOffset = 0;
  const add = (inputs: readonly RecordInput[], isControl: boolean): void => {
    batches.push(buildBatch({ baseOffset, leaderEpoch, timestamp, isControl }, inputs, ports));
    baseOffset += inputs.length;
  };
  const header = encode(SnapshotHeaderRecord, 0, { version: 0, lastContainedLogTimestamp: timestamp });
  const quorum = voters === null ? [] : [kraftVersionRecord(1), votersRecord(voters)];
  add([{ key: controlKey(ControlType.SNAPSHOT_HEADER), value: header }, ...quorum], true);
  const inputs = Array.from(records, (record) => ({ key: null, value: encodeMetadataRecord(record) }));
  for (let at = 0; at < inputs.length; at += RECORDS_PER_BATCH) add(inputs.slice(at, at + RECORDS_PER_BATCH), false);
  add([{ key: controlKey(ControlType.SNAPSHOT_FOOTER), value: encode(SnapshotFooterRecord, 0, { version: 0 }) }], true);
  return concatBytes(batches);
}
