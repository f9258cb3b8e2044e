import type { Ports } from "../ports/index.ts";
import { NewerReleaseError } from "../protocol/protocol-error.ts";
import type { Log } from "../storage/log.ts";
import { CommitDelivery, type DeliveryOwner } from "./commit-delivery.ts";
import type { Quorum } from "./quorum.ts";
import type { RaftListener } from "./raft-listener.ts";
import type { SnapshotContent } from "./snapshots/snapshot-reader.ts";
import type { Leader } from "./states/leader.ts";

/** The part of `RaftNode` that `QuorumReporter` uses. */
export interface QuorumReporterOwner {
  readonly ports: Ports;
  readonly log: Log;
  readonly quorum: Quorum;
  readonly isRunning: boolean;
  readonly leaderId: number | null;
  readonly epoch: number;
  readonly highWatermark: number;
  /** Called when this node no longer leads, before the listener is notified. */
  onLeadershipLost(): void;
  pollSoon(): void;
  fail(error: Error): void;
}

/** Reports leader changes and committed records to the listener. */
export class QuorumReporter implements DeliveryOwner {
  private readonly owner: QuorumReporterOwner;
  private readonly listener: RaftListener;
  private readonly delivery: CommitDelivery;
  /** Leader and epoch last reported to the listener. */
  private reportedLeaderId: number | null = null;
  private reportedEpoch = -1;
  /** Latest epoch in which the listener was notified of this node's leadership; −1 if none. */
  private leadingEpoch = -1;
  /** Leader state of this node at the time of the last report; null if it was not the leader. */
  private reportedLeaderState: Leader | null = null;
  private bytesAtSnapshot = 0;

  constructor(owner: QuorumReporterOwner, listener: RaftListener) {
    this.owner = owner;
    this.listener = listener;
    this.delivery = new CommitDelivery(owner.ports, owner.log, listener, this);
  }

  /** Total size of the batches delivered since the latest snapshot, in bytes. */
  get bytesSinceSnapshot(): number {
    return this.delivery.deliveredBytes - this.bytesAtSnapshot;
  }

  /** Called when this node starts to write a snapshot of all delivered records. */
  onSnapshot(): void {
    this.bytesAtSnapshot = this.delivery.deliveredBytes;
  }

  /**
   * Passes a snapshot to the listener. The snapshot replaces everything that was delivered before.
   */
  loadSnapshot(content: SnapshotContent): void {
    const { offset, epoch } = content.id;
    const { lastContainedLogTimestamp: timestamp } = content;
    try {
      this.listener.onLoadSnapshot({ offset, epoch, timestamp, records: content.records() });
    } catch (error) {
      if (!(error instanceof NewerReleaseError)) throw error;
      this.owner.fail(error);
      return;
    }
    this.delivery.startAt(offset, content.kraftVersion);
    this.onSnapshot();
  }

  /**
   * Notifies the listener of changes, in this order: this node's resignation, a new leader,
   * committed records, this node's leadership.
   */
  notifyListener(): void {
    const { owner } = this;
    const { state } = owner.quorum;
    const led = this.reportedLeaderState;
    if (led !== null && led !== state) {
      this.reportedLeaderState = null;
      owner.onLeadershipLost();
      if (this.leadingEpoch === led.epoch) this.listener.onResigned(led.epoch);
    }
    if (state.name === "leader") this.reportedLeaderState = state;
    const { leaderId, epoch } = owner;
    if (leaderId !== this.reportedLeaderId || epoch !== this.reportedEpoch) {
      this.reportedLeaderId = leaderId;
      this.reportedEpoch = epoch;
      this.listener.onLeaderChanged(leaderId, epoch);
    }
    if (!owner.isRunning) return;
    this.delivery.deliver(owner.highWatermark);
    if (!owner.isRunning || owner.quorum.state !== state || state.name !== "leader") return;
    if (this.leadingEpoch === state.epoch || this.delivery.nextDelivery <= state.epochStartOffset) return;
    this.leadingEpoch = state.epoch;
    this.listener.onLeading(state.epoch);
  }

  onDeliveryReady(): void {
    const { owner } = this;
    if (!owner.isRunning) return;
    // Continue in a later turn of the event loop, so that requests are handled in between.
    owner.ports.timers.schedule(0, { onTimer: () => owner.pollSoon() });
  }

  onDeliveryFailed(error: Error): void {
    this.owner.fail(error);
  }
}
