import { REMOTE_METADATA_TOPIC } from "../config/tiered-storage.ts";
import { isInternalTopic } from "../metadata/coordinator-types.ts";
import { RECOVERING } from "../metadata/image.ts";
import type { FetchRequest } from "../protocol/messages/01-fetch.ts";
import { type DiskWriter, leavesTooLittle, spaceOf } from "../storage/directories/disk-reserve.ts";
import type { Log } from "../storage/log.ts";
import { shrinkIsr } from "./isr-changes.ts";
import type { Partition } from "./partition.ts";
import type { ReplicaContext } from "./replica-context.ts";

/** The part of `ReplicaManager` that `onFollowerSpace` uses. */
interface FollowerSpaceOwner extends ReplicaContext {
  readonly followersLowOnSpace: Set<number>;
  partitionById(topicId: string, index: number): Partition | null;
}

/** Minimum time between two attempts to hand over a partition, in ms. */
const HANDOVER_INTERVAL_MS = 2000;

/**
 * Returns whether the leader's disk has room for `bytes`. If not, asks the controller to elect an
 * in-sync follower whose disk has.
 */
export function admitOrHandOver(partition: Partition, log: Log, writer: DiskWriter, bytes: number): boolean {
  // Uploads free a full disk, but only if they can be recorded.
  if (log.reserve.hasRoom(log.topic === REMOTE_METADATA_TOPIC ? "coordinator" : writer, bytes)) return true;
  const { manager, isr } = partition;
  const nowMs = manager.activeMs();
  if (partition.proposal !== null || partition.recoveryState === RECOVERING) return false;
  if (!log.reserve.isLow || nowMs < partition.nextHandoverMs) return false;
  const successor = partition.replicas.find(
    ({ brokerId, endOffset }) =>
      isr.includes(brokerId) && endOffset === log.appendEndOffset && !manager.followersLowOnSpace.has(brokerId),
  );
  if (successor === undefined) return false;
  partition.nextHandoverMs = nowMs + HANDOVER_INTERVAL_MS;
  partition.propose(isr, isr, `the disk of broker ${manager.nodeId} is nearly full`, successor.brokerId);
  return false;
}

/** Returns whether a follower's disk has room for `bytes` of fetched records. */
export function hasRoomToFollow({ topic, reserve }: Log, bytes: number): boolean {
  const isInternal = isInternalTopic(topic) || topic === REMOTE_METADATA_TOPIC;
  return reserve.hasRoom("replica", bytes) || (isInternal && reserve.hasRoom("coordinator", bytes));
}

/**
 * Returns whether a hole may be filled with `bytes` of fetched records. Even without a reserve, a
 * repair must not take the room that the node has made in order to start.
 */
export function hasRoomToRepair(log: Log, bytes: number): boolean {
  const space = spaceOf(log.context.ports, log.parentDirectory);
  return hasRoomToFollow(log, bytes) && (space === null || !leavesTooLittle(space, bytes));
}

/**
 * Applies what a follower's fetch reports about its disks. A replica without room leaves the ISR
 * immediately, because producers would otherwise wait for `replica.lag.time.max.ms`.
 */
export function onFollowerSpace(manager: FollowerSpaceOwner, brokerId: number, request: FetchRequest): void {
  if (!request.isLowOnSpace) manager.followersLowOnSpace.delete(brokerId);
  else if (manager.image.cluster.brokers.has(brokerId)) manager.followersLowOnSpace.add(brokerId);
  for (const { topicId, partition: index, offset } of request.withoutRoom) {
    const partition = manager.partitionById(topicId, index);
    const replica = partition?.replica(brokerId) ?? null;
    if (partition === null || replica === null) continue;
    replica.fullAtOffset = offset;
    shrinkIsr(partition, manager.activeMs());
    partition.advanceHighWatermark();
  }
}
