import { comparableTimeMs } from "../../metadata/controller/broker-clocks.js";
import type { MetadataImage } from "../../metadata/image.js";
import type { Clock } from "../../ports/index.js";
import type { BrokerHeartbeatRequest, Witness } from "../../protocol/messages/63-broker-heartbeat.js";

/**
 * Passes each broker's clock and retention configs on to the others, which compare them with their
 * own (`RetentionAgreement`). Nothing depends on this controller's wall clock or configs.
 */
export class RetentionWitnesses {
  private readonly clock: Clock;
  private readonly maxAgeMs: number;
  /** The last heartbeat of each broker, with the monotonic and the skipped time at its arrival. */
  private readonly latest = new Map<number, Witness & { readonly receivedMs: number; readonly skippedMs: number }>();

  constructor(clock: Clock, maxAgeMs: number) {
    this.clock = clock;
    this.maxAgeMs = maxAgeMs;
  }

  /** Records the heartbeat of a broker. A fenced one may have outdated metadata, so it is no witness. */
  onHeartbeat({ brokerId, timeMs, retentionDefaults: defaults }: BrokerHeartbeatRequest, isFenced: boolean): void {
    const arrival = { receivedMs: this.clock.monotonicMs(), skippedMs: this.clock.skippedMs() };
    if (isFenced) this.latest.delete(brokerId);
    else this.latest.set(brokerId, { brokerId, timeMs, defaults, ...arrival });
  }

  /** Returns the witnesses for a broker. Their times are lower bounds of what their clocks show now. */
  listFor(askingId: number, image: MetadataImage): Witness[] {
    const nowMs = this.clock.monotonicMs();
    return [...this.latest.values()].flatMap(({ brokerId, timeMs, defaults, receivedMs, skippedMs }) => {
      const ageMs = Math.floor(nowMs - receivedMs);
      const isRecent = ageMs <= this.maxAgeMs && skippedMs === this.clock.skippedMs();
      const isCurrent = isRecent && image.cluster.brokers.get(brokerId)?.fenced === false;
      return isCurrent && brokerId !== askingId ? [{ brokerId, timeMs: timeMs + ageMs, defaults }] : [];
    });
  }

  /** Returns by how much the clock of this node, `ownId`, is ahead of a majority of the clocks, in ms. */
  clockLeadMs(ownId: number, image: MetadataImage): number {
    const ownMs = comparableTimeMs(this.clock);
    const reporting = this.listFor(ownId, image).filter(({ defaults }) => defaults !== null);
    const leads = [0, ...reporting.map(({ timeMs }) => ownMs - timeMs)].sort((a, b) => a - b);
    return Math.max(0, leads[Math.floor(leads.length / 2)]);
  }
}
