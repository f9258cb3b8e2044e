import type { CallHandler } from "../client/peer-link.ts";
import type { Timer, TimerTask, TurnTask } from "../ports/index.ts";
import { Apis, type RequestOf, type ResponseOf } from "../protocol/apis.ts";
import { ErrorCode } from "../protocol/errors.ts";
import type { IsrProposal } from "./isr-proposal.ts";
import type { ReplicaContext } from "./replica-context.ts";

type AlterPartition = typeof Apis.AlterPartition;
type PartitionResult = ResponseOf<AlterPartition>["topics"][number]["partitions"][number];

const RETRY_MS = 50;

/**
 * Requests ISR changes from the controller (AlterPartition, KIP-497). Pending changes are combined
 * into one request, and only one request is in flight at a time (Kafka: AlterPartitionManager).
 */
export class IsrProposals implements TurnTask, TimerTask, CallHandler<AlterPartition> {
  private readonly manager: ReplicaContext;
  private waiting: IsrProposal[] = [];
  private inFlight: IsrProposal[] = [];
  private isScheduled = false;
  private timer: Timer | null = null;
  private isStopped = false;

  constructor(manager: ReplicaContext) {
    this.manager = manager;
  }

  add(proposal: IsrProposal): void {
    this.waiting.push(proposal);
    this.schedule();
  }

  stop(): void {
    this.isStopped = true;
    this.timer?.cancel();
    this.timer = null;
  }

  private schedule(): void {
    if (this.isScheduled || this.isStopped || this.timer !== null) return;
    if (this.inFlight.length > 0 || this.waiting.length === 0) return;
    this.isScheduled = true;
    this.manager.ports.loop.atTurnEnd(this);
  }

  onTurnEnd(): void {
    this.isScheduled = false;
    if (this.isStopped || this.inFlight.length > 0) return;
    // Drop the changes that have become obsolete.
    this.inFlight = this.waiting.filter((proposal) => proposal.isCurrent);
    this.waiting = [];
    if (this.inFlight.length > 0) this.manager.options.controller.call(Apis.AlterPartition, this.request(), this);
  }

  onTimer(): void {
    this.timer = null;
    this.schedule();
  }

  private request(): RequestOf<AlterPartition> {
    const { manager } = this;
    const { brokers } = manager.image.cluster;
    const byTopic = new Map<
      string,
      NonNullable<NonNullable<RequestOf<AlterPartition>["topics"]>[number]["partitions"]>[number][]
    >();
    for (const proposal of this.inFlight) {
      const { partition } = proposal;
      let partitions = byTopic.get(partition.topicId);
      if (partitions === undefined) {
        partitions = [];
        byTopic.set(partition.topicId, partitions);
      }
      partitions.push({
        partitionIndex: partition.index,
        leaderEpoch: proposal.leaderEpoch,
        newIsrWithEpochs: proposal.isr.map((brokerId, at) => ({
          brokerId,
          brokerEpoch:
            brokerId === manager.nodeId
              ? manager.options.controller.brokerEpoch
              : fetchedEpoch(proposal.fetchedEpochs[at], brokers.get(brokerId)?.epoch),
        })),
        leaderRecoveryState: proposal.leaderRecoveryState,
        partitionEpoch: proposal.partitionEpoch,
      });
    }
    return {
      brokerId: manager.nodeId,
      brokerEpoch: manager.options.controller.brokerEpoch,
      topics: [...byTopic].map(([topicId, partitions]) => ({ topicId, partitions })),
      successors: this.inFlight
        .filter(({ successor }) => successor >= 0)
        .map(({ partition: { topicId, index }, successor }) => ({
          topicId,
          partitionIndex: index,
          brokerId: successor,
        })),
    };
  }

  onNoResponse(): void {
    this.retry();
  }

  onResponse(response: ResponseOf<AlterPartition>): void {
    if (this.isStopped) return;
    if (response.errorCode !== ErrorCode.NONE) {
      this.manager.ports.logger.info("The controller rejected a request to change ISRs; retrying.", {
        error: response.errorCode,
      });
      this.retry();
      return;
    }
    const proposals = this.inFlight;
    this.inFlight = [];
    const results = new Map<string, PartitionResult>();
    for (const topic of response.topics) {
      for (const result of topic.partitions) results.set(`${topic.topicId}-${result.partitionIndex}`, result);
    }
    let hasFailures = false;
    for (const proposal of proposals) {
      if (!proposal.isCurrent) continue;
      const result = results.get(`${proposal.partition.topicId}-${proposal.partition.index}`);
      if (result === undefined || isTransient(result.errorCode)) {
        this.waiting.push(proposal);
        hasFailures = true;
      } else {
        this.applyResult(proposal, result);
      }
    }
    if (hasFailures) this.scheduleRetry();
    else this.schedule();
  }

  private applyResult(proposal: IsrProposal, result: PartitionResult): void {
    const { partition } = proposal;
    switch (result.errorCode) {
      case ErrorCode.NONE:
        // A new ISR counts once the metadata has it, because `min.insync.replicas` may have risen just before it.
        if (result.partitionEpoch !== proposal.partitionEpoch) return;
        partition.dropProposal();
        partition.advanceHighWatermark();
        break;
      case ErrorCode.INELIGIBLE_REPLICA:
      case ErrorCode.OPERATION_NOT_ATTEMPTED:
        // Nothing changed. The ISR change is requested again when the follower fetches.
        partition.dropProposal();
        partition.advanceHighWatermark();
        break;
      default:
        // The controller has newer metadata than this broker. Until that metadata arrives, the high
        // watermark waits for all members of the maximal ISR.
        this.manager.ports.logger.info("The controller rejected an ISR change.", {
          topic: partition.topic,
          partition: partition.index,
          error: result.errorCode,
        });
    }
  }

  private retry(): void {
    this.waiting = this.inFlight.concat(this.waiting);
    this.inFlight = [];
    if (!this.isStopped) this.scheduleRetry();
  }

  private scheduleRetry(): void {
    this.timer ??= this.manager.ports.timers.schedule(RETRY_MS, this);
  }
}

function fetchedEpoch(fetched: number, registered: number | undefined): number {
  return fetched >= 0 ? fetched : (registered ?? -1);
}

function isTransient(error: number): boolean {
  switch (error) {
    case ErrorCode.NOT_CONTROLLER:
    case ErrorCode.REQUEST_TIMED_OUT:
    case ErrorCode.NETWORK_EXCEPTION:
    case ErrorCode.UNKNOWN_SERVER_ERROR:
    case ErrorCode.BROKER_NOT_AVAILABLE:
      return true;
    default:
      return false;
  }
}
