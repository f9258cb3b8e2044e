import { DiskError, type DiskFile, type DiskReadCompletion, type Ports } from "../../ports/index.ts";
import type { Apis } from "../../protocol/apis.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import type { Input } from "../../protocol/schema.ts";
import { METADATA_TOPIC } from "../../storage/files/file-names.ts";
import type { AwakeClock } from "../awake-clock.ts";
import type { DurableElection } from "../election/durable-election.ts";
import { hasClusterIdMismatch } from "../election/election-requests.ts";
import type { Quorum } from "../quorum.ts";
import type { QuorumPeers } from "../quorum-peers.ts";
import type { RaftLog } from "../raft-log.ts";
import type { RaftOptions } from "../raft-options.ts";
import type { RaftRequest } from "../raft-request.ts";
import type { SnapshotKeeper } from "./snapshot-keeper.ts";
import { contradictsLabels } from "./snapshot-labels.ts";
import { isBootstrapSnapshot, type StoredSnapshot } from "./snapshot-store.ts";

type SnapshotRequest = RaftRequest<typeof Apis.FetchSnapshot>;
type SnapshotPartition = SnapshotRequest["body"]["topics"][number]["partitions"][number];
type PartitionResponse = NonNullable<
  NonNullable<Input<typeof Apis.FetchSnapshot.response>["topics"]>[number]["partitions"]
>[number];

const MAX_PIECE_BYTES = 1024 * 1024;

/** The part of `RaftNode` that `serveFetchSnapshot` uses. */
export interface SnapshotServiceOwner {
  readonly keeper: SnapshotKeeper;
  readonly ports: Ports;
  readonly clock: AwakeClock;
  readonly options: RaftOptions;
  readonly quorum: Quorum;
  readonly raftLog: RaftLog;
  readonly peers: QuorumPeers;
  readonly election: DurableElection;
}

/**
 * Handles FetchSnapshot, which returns pieces of snapshots (Kafka: handleFetchSnapshotRequest).
 * Rejects a request without a partition (CVE-2026-83525).
 */
export function serveFetchSnapshot(node: SnapshotServiceOwner, request: SnapshotRequest): void {
  const { body } = request;
  if (hasClusterIdMismatch(node, body.clusterId)) {
    node.election.reply(request, { errorCode: ErrorCode.INCONSISTENT_CLUSTER_ID });
    return;
  }
  if (body.topics.length !== 1 || body.topics[0].partitions.length !== 1) {
    node.election.reply(request, { errorCode: ErrorCode.INVALID_REQUEST });
    return;
  }
  const [topic] = body.topics;
  const [partition] = topic.partitions;
  if (topic.name !== METADATA_TOPIC || partition.partition !== 0) {
    respond(node, request, { errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION }, topic.name, partition.partition);
    return;
  }
  const leaderError = node.election.leaderError(partition.currentLeaderEpoch);
  if (leaderError !== ErrorCode.NONE) {
    respond(node, request, { errorCode: leaderError });
    return;
  }
  const { endOffset, epoch } = partition.snapshotId;
  const id = { offset: endOffset, epoch };
  const snapshot = isBootstrapSnapshot(id) ? null : node.raftLog.snapshots.find(id);
  if (snapshot === null) {
    respond(node, request, { errorCode: ErrorCode.SNAPSHOT_NOT_FOUND });
    return;
  }
  if (partition.position < 0 || partition.position >= snapshot.bytes) {
    respond(node, request, { errorCode: ErrorCode.POSITION_OUT_OF_RANGE });
    return;
  }
  const { state } = node.quorum;
  if (state.name === "leader") {
    const replica = { id: body.replicaId, directoryId: partition.replicaDirectoryId };
    state.recordContact(replica, node.clock.nowMs());
  }
  SnapshotChunkRead.start(node, request, snapshot, partition);
}

function respond(
  node: SnapshotServiceOwner,
  request: SnapshotRequest,
  content: PartitionResponse,
  name = METADATA_TOPIC,
  index = 0,
): void {
  const { leaderId, epoch } = node.quorum.state;
  const currentLeader = { leaderId: leaderId ?? -1, leaderEpoch: epoch };
  node.election.reply(request, {
    topics: [
      { name, partitions: [{ ...content, index, currentLeader, unalignedRecords: content.unalignedRecords ?? [] }] },
    ],
    nodeEndpoints: request.version >= 1 ? node.peers.nodeEndpoints(request) : [],
  });
}

class SnapshotChunkRead implements DiskReadCompletion {
  private readonly node: SnapshotServiceOwner;
  private readonly request: SnapshotRequest;
  private readonly snapshot: StoredSnapshot;
  private readonly position: number;
  private readonly file: DiskFile;
  private readonly bytes: Uint8Array;

  private constructor(
    node: SnapshotServiceOwner,
    request: SnapshotRequest,
    snapshot: StoredSnapshot,
    position: number,
    file: DiskFile,
    bytes: Uint8Array,
  ) {
    this.node = node;
    this.request = request;
    this.snapshot = snapshot;
    this.position = position;
    this.file = file;
    this.bytes = bytes;
  }

  static start(
    node: SnapshotServiceOwner,
    request: SnapshotRequest,
    snapshot: StoredSnapshot,
    { position }: SnapshotPartition,
  ): void {
    if (position === 0) node.keeper.repair.onDownload(snapshot);
    const wanted = Math.max(1, Math.min(request.body.maxBytes, MAX_PIECE_BYTES));
    const bytes = new Uint8Array(Math.min(wanted, snapshot.bytes - position));
    const { disk } = node.ports;
    let file: DiskFile | null = null;
    try {
      // A follower notices any other damage by itself.
      if (position > 0 || !contradictsLabels(disk, snapshot.path)) file = disk.open(snapshot.path, false);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
    }
    if (file === null) {
      respond(node, request, { errorCode: ErrorCode.SNAPSHOT_NOT_FOUND });
      return;
    }
    const read = new SnapshotChunkRead(node, request, snapshot, position, file, bytes);
    file.read(position, bytes, read);
  }

  onDiskRead(error: DiskError | null, bytesRead: number): void {
    const { node, request, snapshot } = this;
    this.file.close();
    if (error !== null || bytesRead === 0) {
      respond(node, request, { errorCode: ErrorCode.SNAPSHOT_NOT_FOUND });
      return;
    }
    respond(node, request, {
      snapshotId: { endOffset: snapshot.offset, epoch: snapshot.epoch },
      size: snapshot.bytes,
      position: this.position,
      unalignedRecords: this.bytes.subarray(0, bytesRead),
    });
  }
}
