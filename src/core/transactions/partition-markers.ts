import type { GroupCoordinator } from "../groups/group-coordinator.ts";
import { GROUP_COORDINATOR } from "../metadata/coordinator-types.ts";
import type { Ports } from "../ports/index.ts";
import { ErrorCode } from "../protocol/errors.ts";
import { buildEndTransactionMarker } from "../protocol/records/control.ts";
import { AppendOperation } from "../replication/operations/append-operation.ts";
import type { ReplicaManager } from "../replication/replica-manager.ts";
import type { Marker } from "./ending.ts";
import type { MarkerWriter } from "./marker-sender.ts";

/**
 * Writes markers into the partitions that this broker leads. Markers for `__consumer_offsets` go
 * through the group coordinator.
 */
export class PartitionMarkers implements MarkerWriter {
  private readonly ports: Ports;
  private readonly replicas: ReplicaManager;
  private readonly groups: GroupCoordinator;
  private readonly timeoutMs: number;

  constructor(ports: Ports, replicas: ReplicaManager, groups: GroupCoordinator, timeoutMs: number) {
    this.ports = ports;
    this.replicas = replicas;
    this.groups = groups;
    this.timeoutMs = timeoutMs;
  }

  write(marker: Marker, topic: string, partition: number, reply: (errorCode: number) => void): void {
    const found = this.replicas.partition(topic, partition);
    if (found === null) {
      reply(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
    } else if (!found.isLeader) {
      reply(ErrorCode.NOT_LEADER_OR_FOLLOWER);
    } else if (found.isRestoring) {
      // The transaction wrote to an earlier topic with this name, and a marker would take a restored record's offset.
      reply(ErrorCode.NONE);
    } else if (topic === GROUP_COORDINATOR.topic) {
      this.groups.endTransaction(partition, marker, (errorCode) => reply(toPartitionError(errorCode)));
    } else {
      const operation = new MarkerOperation(this.timeoutMs, marker.transactionVersion, reply);
      const options = { ...marker, timestamp: this.ports.clock.wallMs() };
      operation.add(topic, partition, buildEndTransactionMarker(options, this.ports));
      this.replicas.operations.append(operation);
    }
  }
}

class MarkerOperation extends AppendOperation {
  private readonly reply: (errorCode: number) => void;

  constructor(timeoutMs: number, transactionVersion: number, reply: (errorCode: number) => void) {
    super(-1, timeoutMs, "coordinator", undefined, transactionVersion);
    this.reply = reply;
  }

  override onAppended(): void {
    this.reply(this.parts[0].error);
  }
}

/**
 * Maps a group coordinator error to the corresponding partition error, because `MarkerSender`
 * expects only partition errors.
 */
function toPartitionError(errorCode: number): number {
  switch (errorCode) {
    case ErrorCode.NOT_COORDINATOR:
    case ErrorCode.COORDINATOR_LOAD_IN_PROGRESS:
      return ErrorCode.NOT_LEADER_OR_FOLLOWER;
    case ErrorCode.COORDINATOR_NOT_AVAILABLE:
      return ErrorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND;
    default:
      return errorCode;
  }
}
