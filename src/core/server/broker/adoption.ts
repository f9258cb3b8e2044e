import type { ControllerChannel } from "../../client/controller-channel.ts";
import { ConfigResource } from "../../metadata/image.ts";
import { RETENTION_HOLD } from "../../metadata/retention-hold.ts";
import type { Ports, Timer } from "../../ports/index.ts";
import { Apis } from "../../protocol/apis.ts";
import { ErrorCode, errorName } from "../../protocol/errors.ts";
import type { ReplicaManager } from "../../replication/replica-manager.ts";
import { exceedsRetention, type SizeAndAge, sizeAndAgeOf } from "../../storage/deletion/retention-limits.ts";
import type { Log } from "../../storage/log.ts";

const RETRY_MS = 1000;
/** With the same limits, Apache Kafka would have deleted what exceeds them by this time or this factor. */
const OVERDUE_MS = 3_600_000;
const OVERDUE_FACTOR = 2;
/** Share of a partition's bytes whose expiry would be a surprise. */
const MUCH = 0.1;
const NAMED_TOPICS = 10;

export interface AgedSegment {
  readonly size: number;
  ageMs(): number;
}

/** Returns whether a partition's segments, oldest first, suggest that Apache Kafka has applied wider limits. */
export function wouldExpireMuch(segments: readonly AgedSegment[], limits: SizeAndAge): boolean {
  const overdue = {
    retentionMs: limits.retentionMs + OVERDUE_MS,
    retentionBytes: limits.retentionBytes * OVERDUE_FACTOR,
  };
  const totalBytes = segments.reduce((sum, { size }) => sum + size, 0);
  let laterBytes = totalBytes;
  for (const { size, ageMs } of segments) {
    laterBytes -= size;
    if (!exceedsRetention(overdue, ageMs, laterBytes)) return false;
    if (laterBytes < totalBytes * (1 - MUCH)) return true;
  }
  return false;
}

/**
 * Holds retention if a broker's configs would expire much of the data that it has taken over from Apache Kafka,
 * because a config may have been left behind. Nothing expires on this broker until that is decided.
 *
 * A majority cannot outvote a config that is missing on every node. The check needs the metadata, so `holdfast.version`
 * says that it is still due. It holds a cluster that was stopped for long without need. It sees only local segments, so
 * it misses a lost `offsets.retention.minutes`, and a default that turns compaction on.
 */
export class Adoption {
  private readonly ports: Ports;
  private readonly replicas: ReplicaManager;
  private readonly channel: ControllerChannel;
  private timer: Timer | null = null;
  private isStopped = false;
  private lastWarning = "";

  constructor(ports: Ports, replicas: ReplicaManager, channel: ControllerChannel) {
    this.ports = ports;
    this.replicas = replicas;
    this.channel = channel;
  }

  get isPending(): boolean {
    return this.replicas.options.logs.openDirectories.some(({ isAdopting }) => isAdopting);
  }

  /** Call this once the broker has opened its partitions. */
  decide(): void {
    if (!this.isPending || this.isStopped) return;
    const { context, openDirectories } = this.replicas.options.logs;
    const partitions = context.retention.isHeld ? [] : this.replicas.partitions();
    const topics = new Set(partitions.flatMap(({ topic, log }) => (log !== null && this.isOverdue(log) ? topic : [])));
    if (topics.size > 0) this.requestHold([...topics].slice(0, NAMED_TOPICS).join(","));
    else for (const directory of openDirectories) directory.endAdoption();
  }

  stop(): void {
    this.isStopped = true;
    this.timer?.cancel();
  }

  private isOverdue(log: Log): boolean {
    const nowMs = this.ports.clock.wallMs();
    const segments = log.segments.all.map((each) => ({
      size: each.size,
      ageMs: () => nowMs - each.retentionTimestamp(),
    }));
    let isOverdue = false;
    log.guard(() => {
      isOverdue = wouldExpireMuch(segments, sizeAndAgeOf(log.config));
    });
    return isOverdue;
  }

  private requestHold(topics: string): void {
    const configs = [{ name: RETENTION_HOLD, configOperation: 0, value: "true" }];
    const resources = [{ resourceType: ConfigResource.broker, resourceName: "", configs }];
    const decideAgain = (): void => {
      if (!this.isStopped) this.timer = this.ports.timers.schedule(RETRY_MS, { onTimer: () => this.decide() });
    };
    const onResponse = ({ responses: [{ errorCode }] }: { responses: readonly { errorCode: number }[] }): void => {
      const outcome =
        errorCode === ErrorCode.NONE
          ? "Retention is held. Compare the configs with Apache Kafka's, and see `holdfast retention`."
          : `Nothing expires on this broker until you correct them or run \`holdfast retention hold\`, which it may not do itself (${errorName(errorCode)}).`;
      if (outcome !== this.lastWarning)
        this.ports.logger.warn(`These configs would delete much that Apache Kafka was keeping. ${outcome}`, { topics });
      this.lastWarning = outcome;
      decideAgain();
    };
    this.channel.call(Apis.IncrementalAlterConfigs, { resources }, { onResponse, onNoResponse: decideAgain });
  }
}
