import type { MetadataImage } from "../../metadata/image.ts";
import type { Timer, Timers } from "../../ports/index.ts";
import type { HighWatermarkListener } from "../../raft/fetch-service.ts";

/** Maximum time to wait for the brokers, in ms. */
export const PROPAGATION_WAIT_MS = 1000;

interface Wait {
  /** Offset of the last metadata record that the brokers must have applied. */
  readonly offset: number;
  readonly timer: Timer;
  readonly onDone: () => void;
}

interface BrokerProgress {
  /** High watermark that the broker reported in its last fetch of the metadata log. */
  highWatermark: number;
  /** Offset of the last wait that timed out because of this broker; −1 if there was none. */
  missedOffset: number;
}

/**
 * Lets the active controller wait until the unfenced brokers have applied a change, so that the
 * client that made the change sees it on every broker. A broker applies committed records before it
 * reports their high watermark in its next fetch (KIP-1166).
 *
 * A broker that caused a wait to time out is not waited for again until it has caught up.
 *
 * Tests create a topic, user or ACL and use it in the next line, which on Apache Kafka fails now and then on a busy
 * machine. The wait costs an admin request one round trip. It does not cover changes that the cluster makes by itself,
 * or requests that are sent directly to a controller.
 */
export class MetadataPropagation implements HighWatermarkListener {
  private readonly timers: Timers;
  private readonly nodeId: number;
  /** Progress of the other unfenced brokers, by id. */
  private readonly brokers = new Map<number, BrokerProgress>();
  private readonly waits = new Set<Wait>();

  constructor(timers: Timers, nodeId: number) {
    this.timers = timers;
    this.nodeId = nodeId;
  }

  /**
   * Calls `onDone` once the brokers have applied the record at `offset`, which may be immediately,
   * or after `limitMs`.
   */
  wait(offset: number, limitMs: number, onDone: () => void): void {
    if (this.brokersBehind(offset).length === 0) {
      onDone();
      return;
    }
    const timer = this.timers.schedule(limitMs, { onTimer: () => this.onTimeout(wait) });
    const wait = { offset, timer, onDone };
    this.waits.add(wait);
  }

  onBrokersChanged({ cluster }: MetadataImage): void {
    for (const id of this.brokers.keys()) if (cluster.brokers.get(id)?.fenced !== false) this.brokers.delete(id);
    for (const { id, fenced } of cluster.brokers.values()) {
      if (fenced || id === this.nodeId || this.brokers.has(id)) continue;
      this.brokers.set(id, { highWatermark: -1, missedOffset: -1 });
    }
    this.completeWaits();
  }

  onHighWatermarkReported(nodeId: number, highWatermark: number): void {
    const progress = this.brokers.get(nodeId);
    if (progress === undefined) return;
    progress.highWatermark = highWatermark;
    this.completeWaits();
  }

  /** Ends all waits, because the brokers no longer fetch from this node. */
  onResigned(): void {
    for (const wait of this.waits) this.complete(wait);
  }

  private brokersBehind(offset: number): BrokerProgress[] {
    return [...this.brokers.values()].filter(
      ({ highWatermark, missedOffset }) =>
        highWatermark <= offset && (missedOffset < 0 || highWatermark > missedOffset),
    );
  }

  private onTimeout(wait: Wait): void {
    for (const progress of this.brokersBehind(wait.offset)) progress.missedOffset = wait.offset;
    this.completeWaits();
  }

  private completeWaits(): void {
    for (const wait of this.waits) if (this.brokersBehind(wait.offset).length === 0) this.complete(wait);
  }

  private complete(wait: Wait): void {
    this.waits.delete(wait);
    wait.timer.cancel();
    wait.onDone();
  }
}
