import { RECOVERED } from "../metadata/image.ts";
import type { Partition } from "./partition.ts";

/**
 * An ISR change that a leader requested from the controller. It may already be in effect, unless
 * the controller has rejected it.
 */
export class IsrProposal {
  readonly partition: Partition;
  readonly leaderEpoch: number;
  /** Partition epoch on which the change is based. The controller rejects an outdated epoch. */
  readonly partitionEpoch: number;
  readonly isr: readonly number[];
  /**
   * Broker epochs of the followers' last fetches before this proposal, in the order of `isr`; −1 if there is none. A
   * follower that restarts afterwards may have lost records, so a retry must not name its new epoch.
   */
  readonly fetchedEpochs: readonly number[];
  /**
   * Union of the current and the proposed ISR. The high watermark waits for all of these replicas.
   */
  readonly maximalIsr: readonly number[];
  readonly leaderRecoveryState: number = RECOVERED;
  /** Follower that should take over as leader; `NO_LEADER` if the leader stays. */
  readonly successor: number;

  constructor(partition: Partition, isr: readonly number[], maximalIsr: readonly number[], successor: number) {
    this.successor = successor;
    this.partition = partition;
    this.leaderEpoch = partition.leaderEpoch;
    this.partitionEpoch = partition.partitionEpoch;
    this.isr = isr;
    this.fetchedEpochs = isr.map((brokerId) => partition.replica(brokerId)?.brokerEpoch ?? -1);
    this.maximalIsr = maximalIsr;
  }

  get isCurrent(): boolean {
    return this.partition.proposal === this;
  }
}
