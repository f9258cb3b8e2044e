import { DIRECTORY_LOST, type Uuid } from "../base/uuid.ts";
import type { CallHandler } from "../client/peer-link.ts";
import type { Timer, TimerTask, TurnTask } from "../ports/index.ts";
import { Apis, type RequestOf, type ResponseOf } from "../protocol/apis.ts";
import { ErrorCode } from "../protocol/errors.ts";
import type { Partition } from "./partition.ts";
import type { ReplicaContext } from "./replica-context.ts";

type AssignReplicasToDirs = typeof Apis.AssignReplicasToDirs;
type TopicAssignment = NonNullable<
  NonNullable<RequestOf<AssignReplicasToDirs>["directories"]>[number]["topics"]
>[number];

const RETRY_MS = 500;

interface AssignmentsOwner extends ReplicaContext {
  /**
   * Called when the controller has recorded the replicas' directories or the damage to their logs.
   */
  onAssigned(): void;
}

/**
 * Reports a replica's log directory to the controller if it differs from the directory in the
 * metadata (KIP-858). Sends one request at a time.
 *
 * A damaged replica is assigned to the directory LOST, which removes it from the ISR and ELR. A starting broker does
 * that before it asks to be unfenced, or the replica could be elected. Registering without the previous broker epoch
 * would also prevent that, but one flipped bit would then cost the broker its place in every partition.
 */
export class DirectoryAssignments implements TurnTask, TimerTask, CallHandler<AssignReplicasToDirs> {
  private readonly manager: AssignmentsOwner;
  private waiting = new Map<Partition, Uuid>();
  private inFlight = new Map<Partition, Uuid>();
  private isScheduled = false;
  private timer: Timer | null = null;
  private isStopped = false;

  constructor(manager: AssignmentsOwner) {
    this.manager = manager;
  }

  assign(partition: Partition, directory: Uuid): void {
    this.waiting.set(partition, directory);
    this.schedule();
  }

  /** Returns whether the controller is about to get a directory for this replica. */
  isPending(partition: Partition): boolean {
    return this.waiting.has(partition);
  }

  /** Whether some damaged logs have not been reported to the controller yet. */
  get hasUnreportedLoss(): boolean {
    for (const assigned of [this.waiting, this.inFlight]) {
      for (const id of assigned.values()) if (id === DIRECTORY_LOST) return true;
    }
    return false;
  }

  stop(): void {
    this.isStopped = true;
    this.timer?.cancel();
    this.timer = null;
  }

  private schedule(): void {
    if (this.isScheduled || this.isStopped || this.timer !== null) return;
    if (this.inFlight.size > 0 || this.waiting.size === 0) return;
    this.isScheduled = true;
    this.manager.ports.loop.atTurnEnd(this);
  }

  onTurnEnd(): void {
    this.isScheduled = false;
    if (this.isStopped || this.inFlight.size > 0) return;
    const directories = new Map<Uuid, Map<Uuid, number[]>>();
    for (const [partition, id] of this.waiting) {
      if (partition.isRemoved) {
        this.waiting.delete(partition);
        continue;
      }
      let topics = directories.get(id);
      if (topics === undefined) {
        topics = new Map();
        directories.set(id, topics);
      }
      const indexes = topics.get(partition.topicId);
      if (indexes === undefined) topics.set(partition.topicId, [partition.index]);
      else indexes.push(partition.index);
    }
    if (this.waiting.size === 0) {
      this.manager.onAssigned();
      return;
    }
    this.inFlight = this.waiting;
    this.waiting = new Map();
    const { controller } = this.manager.options;
    const body: RequestOf<AssignReplicasToDirs> = {
      brokerId: this.manager.nodeId,
      brokerEpoch: controller.brokerEpoch,
      directories: [...directories].map(([id, topics]) => ({
        id,
        topics: [...topics].map(
          ([topicId, indexes]): TopicAssignment => ({
            topicId,
            partitions: indexes.map((partitionIndex) => ({ partitionIndex })),
          }),
        ),
      })),
    };
    controller.call(Apis.AssignReplicasToDirs, body, this);
  }

  onTimer(): void {
    this.timer = null;
    this.schedule();
  }

  onNoResponse(): void {
    this.retry();
  }

  onResponse(response: ResponseOf<AssignReplicasToDirs>): void {
    if (response.errorCode === ErrorCode.UNSUPPORTED_VERSION) this.inFlight = new Map();
    else if (response.errorCode !== ErrorCode.NONE) {
      this.retry();
      return;
    }
    // The controller rejects an individual partition only if its metadata has changed. This broker
    // will receive the change too, and will then check the partition again.
    this.inFlight = new Map();
    this.manager.onAssigned();
    this.schedule();
  }

  private retry(): void {
    for (const [partition, id] of this.inFlight) if (!this.waiting.has(partition)) this.waiting.set(partition, id);
    this.inFlight = new Map();
    if (!this.isStopped) this.timer ??= this.manager.ports.timers.schedule(RETRY_MS, this);
  }
}
