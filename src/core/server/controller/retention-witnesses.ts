import { type MajorityView, majorityView } from "../../base/majority.ts";
import type { NodeConfig } from "../../config/node-config.ts";
import { fileTopicDefaults } from "../../config/settings.ts";
import type { MetadataImage } from "../../metadata/image.ts";
import type { Retention } from "../../metadata/shortening.ts";
import type { Clock } from "../../ports/index.ts";
import type { BrokerHeartbeatRequest, Witness } from "../../protocol/messages/63-broker-heartbeat.ts";

/**
 * Passes each broker's clock and retention configs on to the others, which compare them with their
 * own (`RetentionAgreement`). No expiry depends on this controller's wall clock or configs.
 */
export class RetentionWitnesses {
  /** The default retention in each broker's config file, which only the broker itself can read. */
  readonly retentionInFiles = new Map<number, Retention>();
  private readonly clock: Clock;
  private readonly config: NodeConfig;
  private readonly maxAgeMs: number;
  /** The last heartbeat of each broker, with the monotonic and the skipped time at its arrival. */
  private readonly latest = new Map<number, Witness & { readonly receivedMs: number; readonly skippedMs: number }>();

  constructor(clock: Clock, config: NodeConfig) {
    this.clock = clock;
    this.config = config;
    this.maxAgeMs = config.number("broker.session.timeout.ms");
  }

  /** Forgets the files, because brokers may have restarted with others since this controller was last active. */
  onActivated(): void {
    const { config, retentionInFiles } = this;
    retentionInFiles.clear();
    if (config.isBroker) retentionInFiles.set(config.nodeId, fileTopicDefaults(config));
  }

  /** Records the heartbeat of a broker. A fenced one may have outdated metadata, so it is no witness. */
  onHeartbeat(heartbeat: BrokerHeartbeatRequest, isFenced: boolean): void {
    const { brokerId, timeMs, retentionDefaults: defaults, fileDefaults } = heartbeat;
    // Apache Kafka and earlier releases report nothing, so this node's file stands in for theirs.
    this.retentionInFiles.set(brokerId, fileDefaults ?? defaults ?? fileTopicDefaults(this.config));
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

  /** Returns the time by the known clocks, in ms since 1970. `hasMajority` says whether most brokers' are known. */
  time(ownId: number, image: MetadataImage): MajorityView {
    const reporting = this.listFor(ownId, image).filter(({ defaults }) => defaults !== null);
    const times = [this.clock.wallMs(), ...reporting.map(({ timeMs }) => timeMs + this.clock.skippedMs())];
    return { ...majorityView(times), hasMajority: majorityView(times, image.cluster.brokers.size).hasMajority };
  }
}
